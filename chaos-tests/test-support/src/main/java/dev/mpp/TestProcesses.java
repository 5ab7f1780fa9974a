package dev.mpp;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;

/** Helpers for running child processes and writing the files they need. */
public final class TestProcesses {
  public static final String JAVA =
      Path.of(System.getProperty("java.home"), "bin", "java").toString();

  private TestProcesses() {}

  /**
   * Prepares a JVM with the class path of the current JVM.
   *
   * @param jvmOptions options separated by spaces
   */
  public static ProcessBuilder javaProcess(String jvmOptions, Class<?> mainClass, String... args) {
    ProcessBuilder builder = new ProcessBuilder(JAVA, "-cp", System.getProperty("java.class.path"));
    builder.command().addAll(List.of(jvmOptions.split(" ")));
    builder.command().add(mainClass.getName());
    builder.command().addAll(List.of(args));
    return builder;
  }

  /** Runs a main method under the heap limit of {@code bin/mpp}, and asserts that it succeeds. */
  public static void runWithShippedHeap(Class<?> mainClass, String... args) throws Exception {
    String options =
        "-Xmx256m -XX:+UseSerialGC -XX:+ExitOnOutOfMemoryError -XX:TieredStopAtLevel=1";
    runForOutput(0, javaProcess(options, mainClass, args));
  }

  /** Runs the program, asserts its exit code, and returns its merged stdout and stderr. */
  public static String runForOutput(int expectedExitCode, ProcessBuilder program) throws Exception {
    Process process = program.redirectErrorStream(true).start();
    String out = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertEquals(expectedExitCode, process.waitFor(), out);
    return out;
  }

  /** Writes a file that only its owner can access. */
  public static Path writeSecret(Path file, String text) throws IOException {
    return write(file, text, "rw-------");
  }

  /** Writes an executable shell script, adding the interpreter line, and returns its path. */
  public static Path writeScript(Path file, String text) throws IOException {
    return write(file, "#!/bin/sh\n" + text, "rwx------");
  }

  /**
   * Writes the file, creating its parent directories, and returns its path.
   *
   * @param permissions POSIX permissions such as {@code rw-------}
   */
  public static Path write(Path file, String text, String permissions) throws IOException {
    Files.createDirectories(file.getParent());
    Files.writeString(file, text);
    return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(permissions));
  }
}
