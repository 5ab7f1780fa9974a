package dev.mpp.chaos.process;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A program of one site that dies and comes back; knows its newest process. Thread-safe. */
public abstract sealed class Daemon permits DatabaseServer, Mpp {
  final Place place;
  private final Children children;
  private volatile Optional<Child> newest = Optional.empty();

  /** Where the process listens if a relay occupies its configured address. */
  volatile Optional<String> backendAddress = Optional.empty();

  Daemon(Place place, Children children) {
    this.place = place;
    this.children = children;
  }

  /** From its next start, the process listens at this address, behind a relay. */
  public final void listenAt(String address) {
    backendAddress = Optional.of(address);
  }

  abstract Child launch();

  public abstract Path log();

  /** A process at its place, named as {@code kind-site1}. */
  final Child spawn(String kind, List<String> command, Map<String, String> environment, Path log) {
    List<String> there = place.entrance().before(command);
    return children.start(kind + "-" + place.label(), there, environment, place.folder(), log);
  }

  /** Returns when it is there; a server answers then. */
  public final Child start() {
    return adopt(launch());
  }

  /** Somebody else has started it. */
  public final Child adopt(Child child) {
    newest = Optional.of(child);
    return child;
  }

  /** Its newest process, also when that has ended. */
  public final Optional<Child> newest() {
    return newest;
  }

  /** Empty when it does not run; a frozen one does. */
  public final Optional<Child> running() {
    return newest.filter(Child::alive);
  }

  /** SIGKILL; nothing when it was never started. */
  public final void kill() {
    newest.ifPresent(Child::kill);
  }

  /** That it listens at. */
  public final String address() {
    return place.address();
  }
}
