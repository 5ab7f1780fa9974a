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
 * Starts processes that do not outlive this one, even when it gets SIGKILL: the kernel kills them
 * (PR_SET_PDEATHSIG) where setpriv is installed; elsewhere a shell beside each of them waits for
 * the end of a pipe from here. They have a session of their own, so that Ctrl-C reaches only the
 * supervisor and things end in order.
 *
 * @param records a folder with the {@link Identity} of each
 */
public record Children(Path records) {
  private static final Optional<Path> SETPRIV = Tool.onPath("setpriv");
  private static final List<String> SETSID =
      Tool.onPath("setsid").map(Path::toString).stream().toList();

  /**
   * The kernel looks at the <i>thread</i> that started the child, so all are started by one that
   * never ends.
   */
  private static final ExecutorService SPAWNER =
      Executors.newSingleThreadExecutor(Thread.ofPlatform().daemon().name("spawner").factory());

  public Child start(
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
      throw new Trouble("cannot start " + name + ": " + e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new Trouble("interrupted while starting " + name);
    }
  }

  private Child spawn(String name, ProcessBuilder builder) throws IOException {
    Process process = builder.start();
    Path record = records.resolve(name);
    Identity.of(process.pid()).ifPresent(identity -> Folder.write(record, identity.format()));
    List<String> watchdog = new ArrayList<>(SETSID);
    watchdog.addAll(List.of("/bin/sh", "-c", "read -r line; kill -KILL " + process.pid()));
    Optional<Process> beside =
        SETPRIV.isPresent() ? Optional.empty() : Optional.of(new ProcessBuilder(watchdog).start());
    return new Child(name, process, record, beside);
  }

  /**
   * Kills what is still alive of an earlier supervisor that did not end properly, and forgets all
   * records; returns what was killed.
   */
  public List<String> endStale() {
    List<String> killed = new ArrayList<>();
    for (Path file : Folder.files(records)) {
      for (Identity left : Identity.read(file).filter(Identity::alive).stream().toList()) {
        left.kill();
        killed.add(file.getFileName() + " (pid " + left.pid() + ")");
      }
    }
    Folder.wipe(records);
    return killed;
  }
}
