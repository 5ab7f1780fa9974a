package dev.mpp.chaos.process;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Starts processes that die with this one, even after SIGKILL. It uses PR_SET_PDEATHSIG if setpriv
 * is installed, and otherwise a watchdog shell that waits for a pipe to close. Children get their
 * own session, so Ctrl-C reaches only the supervisor, which stops them in order.
 *
 * @param identityDirectory holds each child's {@link ProcessIdentity}
 */
public record ProcessLauncher(Path identityDirectory) {
  private static final Optional<Path> SETPRIV = SystemCommands.onPath("setpriv");
  private static final List<String> SETSID =
      SystemCommands.onPath("setsid").map(Path::toString).stream().toList();

  /**
   * PR_SET_PDEATHSIG fires when the parent <i>thread</i> exits, so one permanent thread starts all
   * children.
   */
  private static final ExecutorService SPAWNER =
      Executors.newSingleThreadExecutor(Thread.ofPlatform().daemon().name("spawner").factory());

  /**
   * Starts a child process that is killed when this JVM exits.
   *
   * @param folder the working directory
   * @param log the file to which standard output and standard error are appended
   */
  public ChildProcess start(
      String name, List<String> command, Map<String, String> environment, Path folder, Path log) {
    List<String> line = new ArrayList<>(SETSID);
    SETPRIV.ifPresent(tool -> line.addAll(List.of(tool.toString(), "--pdeathsig", "KILL", "--")));
    line.addAll(command);
    ProcessBuilder builder = new ProcessBuilder(line).directory(folder.toFile());
    builder.redirectErrorStream(true).environment().putAll(environment);
    builder.redirectInput(Path.of("/dev/null").toFile());
    builder.redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
    try {
      return SPAWNER.submit(() -> spawn(name, builder)).get();
    } catch (ExecutionException e) {
      throw new LabException("cannot start " + name + ": " + e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new LabException("interrupted while starting " + name);
    }
  }

  /**
   * Starts the process and saves its identity under the name. If {@code setpriv} is unavailable,
   * also starts a watchdog that kills the process when this JVM exits.
   */
  private ChildProcess spawn(String name, ProcessBuilder builder) throws IOException {
    Process process = builder.start();
    Path identityFile = identityDirectory.resolve(name);
    ProcessIdentity.of(process.pid())
        .ifPresent(identity -> LabDirectory.write(identityFile, identity.format()));
    List<String> watchdog = new ArrayList<>(SETSID);
    watchdog.addAll(List.of("/bin/sh", "-c", "read -r line; kill -KILL " + process.pid()));
    Optional<Process> watchdogProcess =
        SETPRIV.isPresent() ? Optional.empty() : Optional.of(new ProcessBuilder(watchdog).start());
    return new ChildProcess(name, process, identityFile, watchdogProcess);
  }

  /**
   * Kills the surviving children of an earlier supervisor, deletes all identity files and returns
   * the killed processes' names.
   */
  public List<String> killLeftovers() {
    List<String> killed = new ArrayList<>();
    for (Path file : LabDirectory.files(identityDirectory)) {
      for (ProcessIdentity leftover :
          ProcessIdentity.read(file).filter(ProcessIdentity::isAlive).stream().toList()) {
        leftover.kill();
        killed.add(file.getFileName() + " (pid " + leftover.pid() + ")");
      }
    }
    LabDirectory.deleteRecursively(identityDirectory);
    return killed;
  }
}
