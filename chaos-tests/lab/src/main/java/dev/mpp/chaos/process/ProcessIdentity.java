package dev.mpp.chaos.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/**
 * Identifies a process uniquely, even if its PID is later reused.
 *
 * @param startTicks field 22 of /proc/pid/stat, in clock ticks since boot
 * @param bootId the kernel's random boot ID
 */
public record ProcessIdentity(long pid, long startTicks, String bootId) {
  /** Empty when no such process exists (a zombie counts as none). */
  public static Optional<ProcessIdentity> of(long pid) {
    String bootId = UncheckedIo.read(Path.of("/proc/sys/kernel/random/boot_id")).strip();
    return stat(pid)
        .filter(fields -> !fields[0].equals("Z"))
        .map(fields -> new ProcessIdentity(pid, Long.parseLong(fields[19]), bootId));
  }

  public static ProcessIdentity self() {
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

  /**
   * Returns whether this process still exists. A different process that reuses the PID does not
   * count.
   */
  public boolean isAlive() {
    return of(pid).filter(this::equals).isPresent();
  }

  /** SIGKILL, and waits until it is gone. */
  public void kill() {
    PosixSignal.KILL.send(pid);
    Waits.await(Duration.ofSeconds(10), () -> !isAlive());
  }

  /** Returns the PID, start time in clock ticks and boot ID as one space-separated line. */
  public String format() {
    return pid + " " + startTicks + " " + bootId + "\n";
  }

  /** Reads a saved identity, or returns empty if the file is unreadable or malformed. */
  public static Optional<ProcessIdentity> read(Path file) {
    try {
      String[] parts = Files.readString(file).strip().split(" ");
      long pid = Long.parseLong(parts[0]);
      return Optional.of(new ProcessIdentity(pid, Long.parseLong(parts[1]), parts[2]));
    } catch (IOException | NumberFormatException | ArrayIndexOutOfBoundsException unreadable) {
      return Optional.empty();
    }
  }
}
