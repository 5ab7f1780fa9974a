package dev.mpp.chaos.process;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;

/**
 * A child process of a deployment, which distinguishes deliberate termination from crashes.
 * Thread-safe.
 */
public final class ChildProcess {
  private final String name;
  private final Process process;
  private final Path identityFile;
  private final Optional<Process> watchdog;
  private volatile boolean exitExpected;

  ChildProcess(String name, Process process, Path identityFile, Optional<Process> watchdog) {
    this.name = name;
    this.process = process;
    this.identityFile = identityFile;
    this.watchdog = watchdog;
  }

  public String name() {
    return name;
  }

  public long pid() {
    return process.pid();
  }

  public boolean isAlive() {
    return process.isAlive();
  }

  public boolean exitedUnexpectedly() {
    return !isAlive() && !exitExpected;
  }

  /** Returns whether the process has exited after {@link #kill} or {@link #stop}. */
  public boolean wasKilled() {
    return exitExpected && !isAlive();
  }

  /** Returns the exit code. The process must have exited. */
  public int exitCode() {
    return process.exitValue();
  }

  /**
   * Passes the exit code to the action on an unspecified thread if the process exits on its own.
   */
  public void onUnexpectedExit(IntConsumer action) {
    Runnable callback =
        () -> {
          if (!exitExpected) {
            action.accept(exitCode());
          }
        };
    var unused = process.onExit().thenRun(callback);
  }

  /** Runs the action on an unspecified thread when the process has exited, for any reason. */
  public void onExit(Runnable action) {
    var unused = process.onExit().thenRun(action);
  }

  /** Whether the kernel keeps it stopped. */
  public boolean isFrozen() {
    return ProcessIdentity.stat(pid()).filter(fields -> fields[0].equals("T")).isPresent();
  }

  /** Returns the CPU time used so far: utime plus stime in proc(5). */
  public double cpuSeconds() {
    return process.info().totalCpuDuration().orElseThrow().toMillis() / 1e3;
  }

  /** Waits for the condition. Returns false on timeout or if the process has exited. */
  public boolean awaitWhileAlive(Duration limit, BooleanSupplier condition) {
    return Waits.await(limit, () -> !isAlive() || condition.getAsBoolean()) && isAlive();
  }

  public void sendSighup() {
    PosixSignal.HUP.send(pid());
  }

  /** Suspends the process with SIGSTOP. */
  public void freeze() {
    PosixSignal.STOP.send(pid());
  }

  /** Resumes the process with SIGCONT. */
  public void thaw() {
    PosixSignal.CONT.send(pid());
  }

  /** SIGKILL, and waits until the kernel has reaped it. */
  public void kill() {
    exitExpected = true;
    if (process.isAlive()) {
      PosixSignal.KILL.send(pid());
    }
    awaitExit(Duration.ofSeconds(10));
    cleanUp();
  }

  /** Sends SIGTERM, then SIGKILL after the timeout, and kills any remaining descendants. */
  public void stop(Duration timeout) {
    exitExpected = true;
    List<ProcessHandle> descendants = process.descendants().toList();
    if (process.isAlive()) {
      PosixSignal.TERM.send(pid());
      PosixSignal.CONT.send(pid());
    }
    if (!awaitExit(timeout)) {
      PosixSignal.KILL.send(pid());
      awaitExit(Duration.ofSeconds(10));
    }
    descendants.forEach(ProcessHandle::destroyForcibly);
    cleanUp();
  }

  /** Returns false if the process did not exit in time. */
  public boolean awaitExit(Duration limit) {
    return Waits.await(limit, () -> !process.isAlive());
  }

  private void cleanUp() {
    watchdog.ifPresent(Process::destroyForcibly);
    // A record of a dead process does no harm: its start time will not match again.
    UncheckedIo.tryRun(() -> Files.deleteIfExists(identityFile));
  }
}
