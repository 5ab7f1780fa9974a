package dev.mpp.chaos.process;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;

/** One running process of a deployment. */
public final class Child {
  private final String name;
  private final Process process;
  private final Path record;
  private final Optional<Process> watchdog;
  private volatile boolean expected;

  Child(String name, Process process, Path record, Optional<Process> watchdog) {
    this.name = name;
    this.process = process;
    this.record = record;
    this.watchdog = watchdog;
  }

  public String name() {
    return name;
  }

  public long pid() {
    return process.pid();
  }

  public boolean alive() {
    return process.isAlive();
  }

  /** It is gone, and nobody wanted that. */
  public boolean endedByItself() {
    return !alive() && !expected;
  }

  /** Somebody ended it on purpose, and it is gone. */
  public boolean killed() {
    return expected && !alive();
  }

  /** Only when it has ended. */
  public int exitCode() {
    return process.exitValue();
  }

  /** Gives its exit code to the action, on some thread, should it end by itself. */
  public void onUnexpectedExit(IntConsumer action) {
    Runnable tell =
        () -> {
          if (!expected) {
            action.accept(exitCode());
          }
        };
    var unused = process.onExit().thenRun(tell);
  }

  /** Runs the action on an unspecified thread when the process has exited, for any reason. */
  public void onExit(Runnable action) {
    var unused = process.onExit().thenRun(action);
  }

  /** Whether the kernel keeps it stopped. */
  public boolean frozen() {
    return Identity.stat(pid()).filter(fields -> fields[0].equals("T")).isPresent();
  }

  /** Of a processor, so far: utime and stime of proc(5). */
  public double processorSeconds() {
    return process.info().totalCpuDuration().orElseThrow().toMillis() / 1e3;
  }

  /** Waits until something that it does is so; false when it has ended, or the time is over. */
  public boolean comesTo(Duration limit, BooleanSupplier condition) {
    return Deadline.await(limit, () -> !alive() || condition.getAsBoolean()) && alive();
  }

  /** SIGHUP. */
  public void hangUp() {
    Signals.HUP.send(pid());
  }

  public void freeze() {
    Signals.STOP.send(pid());
  }

  public void thaw() {
    Signals.CONT.send(pid());
  }

  /** SIGKILL, and waits until the kernel has reaped it. */
  public void kill() {
    expected = true;
    if (process.isAlive()) {
      Signals.KILL.send(pid());
    }
    await(Duration.ofSeconds(10));
    forget();
  }

  /** SIGTERM; SIGKILL for it and what it started when it does not end in time. */
  public void stop(Duration patience) {
    expected = true;
    List<ProcessHandle> below = process.descendants().toList();
    if (process.isAlive()) {
      Signals.TERM.send(pid());
      Signals.CONT.send(pid());
    }
    if (!await(patience)) {
      Signals.KILL.send(pid());
      await(Duration.ofSeconds(10));
    }
    below.forEach(ProcessHandle::destroyForcibly);
    forget();
  }

  /** For its end; false when that did not come in time. */
  public boolean await(Duration limit) {
    return Deadline.await(limit, () -> !process.isAlive());
  }

  private void forget() {
    watchdog.ifPresent(Process::destroyForcibly);
    // A record of a dead process does no harm: its start time will not match again.
    Io.quietly(() -> Files.deleteIfExists(record));
  }
}
