package dev.mpp.chaos.process;

import dev.mpp.servers.SteppableClock;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A site's database server or node across restarts. Tracks its most recent process. Thread-safe.
 */
public abstract sealed class RestartableProcess permits DatabaseServer, LabNode {
  final LabHost host;
  private final ProcessLauncher launcher;
  private volatile Optional<ChildProcess> latest = Optional.empty();
  private volatile Optional<SteppableClock> clock = Optional.empty();

  /** Where the process listens if a relay occupies its configured address. */
  volatile Optional<String> backendAddress = Optional.empty();

  RestartableProcess(LabHost host, ProcessLauncher launcher) {
    this.host = host;
    this.launcher = launcher;
  }

  /** From its next start, the process listens at this address, behind a relay. */
  public final void listenAt(String address) {
    backendAddress = Optional.of(address);
  }

  /** From its next start, the process reads this wall clock instead of the machine's. */
  public final void useClock(SteppableClock ownClock) {
    clock = Optional.of(ownClock);
  }

  /** Returns the clock that was passed to {@link #useClock}. */
  public final Optional<SteppableClock> clock() {
    return clock;
  }

  abstract ChildProcess launch();

  public abstract Path log();

  /** Starts a process on this host, named like {@code kind-site1}. */
  final ChildProcess spawn(
      String kind, List<String> command, Map<String, String> environment, Path log) {
    List<String> wrapped = host.network().wrapCommand(command);
    Map<String, String> variables = new HashMap<>(environment);
    clock.ifPresent(ownClock -> variables.putAll(ownClock.environment()));
    ChildProcess child =
        launcher.start(kind + "-" + host.label(), wrapped, variables, host.folder(), log);
    clock.ifPresent(_ -> SteppableClock.cleanUpOnExit(child.pid()));
    return child;
  }

  /** Starts the process. For a database server, waits until it accepts connections. */
  public final ChildProcess start() {
    return adopt(launch());
  }

  /** Tracks a process that was started elsewhere. */
  public final ChildProcess adopt(ChildProcess child) {
    latest = Optional.of(child);
    return child;
  }

  /** Returns the most recent process, even if it has exited. */
  public final Optional<ChildProcess> latest() {
    return latest;
  }

  /** Returns the process if it is running or frozen. */
  public final Optional<ChildProcess> running() {
    return latest.filter(ChildProcess::isAlive);
  }

  /** Sends SIGKILL. Does nothing if no process was started. */
  public final void kill() {
    latest.ifPresent(ChildProcess::kill);
  }

  /** Returns the configured listen address. */
  public final String address() {
    return host.address();
  }
}
