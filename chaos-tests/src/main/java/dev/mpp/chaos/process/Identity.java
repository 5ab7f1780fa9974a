package dev.mpp.chaos.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/**
 * One process for certain: a pid alone may have been given to another one since.
 *
 * @param startTicks field 22 of /proc/pid/stat, clock ticks since boot
 * @param boot the kernel's random id of this boot
 */
public record Identity(long pid, long startTicks, String boot) {
  /** Empty when no such process exists (a zombie counts as none). */
  public static Optional<Identity> of(long pid) {
    String boot = Io.read(Path.of("/proc/sys/kernel/random/boot_id")).strip();
    return stat(pid)
        .filter(fields -> !fields[0].equals("Z"))
        .map(fields -> new Identity(pid, Long.parseLong(fields[19]), boot));
  }

  public static Identity self() {
    return of(ProcessHandle.current().pid()).orElseThrow();
  }

  /** The fields of /proc/pid/stat from the third on, which is its state; empty when it is gone. */
  static Optional<String[]> stat(long pid) {
    try {
      String stat = Files.readString(Path.of("/proc/" + pid + "/stat"));
      return Optional.of(stat.substring(stat.lastIndexOf(')') + 2).split(" "));
    } catch (IOException gone) {
      return Optional.empty();
    }
  }

  public boolean alive() {
    return of(pid).filter(this::equals).isPresent();
  }

  /** SIGKILL, and waits until it is gone. */
  public void kill() {
    Signals.KILL.send(pid);
    Deadline.await(Duration.ofSeconds(10), () -> !alive());
  }

  public String format() {
    return pid + " " + startTicks + " " + boot + "\n";
  }

  public static Optional<Identity> read(Path file) {
    try {
      String[] parts = Files.readString(file).strip().split(" ");
      long pid = Long.parseLong(parts[0]);
      return Optional.of(new Identity(pid, Long.parseLong(parts[1]), parts[2]));
    } catch (IOException | NumberFormatException | ArrayIndexOutOfBoundsException unreadable) {
      return Optional.empty();
    }
  }
}
