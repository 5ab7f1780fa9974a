package dev.mpp.cli.mysql;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.wiring.ConfiguredServers.Server;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Gatherers;

/**
 * The results of a step that has run on several servers at once, for a command that then reports on
 * one server after another. Not thread-safe.
 */
final class ServerResults<T> {
  static final int CONCURRENT_SERVERS = 8;

  /** Called on several threads. */
  interface Step<T> {
    T run(Server server) throws IOException;
  }

  private sealed interface Outcome<T> {}

  private record Success<T>(T value) implements Outcome<T> {}

  private record Failure<T>(IOException exception) implements Outcome<T> {}

  private final Map<ServerAddress, Outcome<T>> outcomes = new HashMap<>();

  /** Runs the step for each server, and blocks until all have finished. */
  void collect(List<Server> servers, Step<T> step) {
    servers.stream()
        .gather(
            Gatherers.mapConcurrent(
                CONCURRENT_SERVERS, server -> Map.entry(server.address(), attempt(step, server))))
        .forEach(entry -> outcomes.put(entry.getKey(), entry.getValue()));
  }

  private Outcome<T> attempt(Step<T> step, Server server) {
    try {
      return new Success<>(step.run(server));
    } catch (IOException e) {
      return new Failure<>(e);
    } catch (UncheckedIOException e) {
      return new Failure<>(new IOException(e.getMessage(), e));
    }
  }

  /** Returns the server's result, or throws its failure. */
  T get(Server server) throws IOException {
    return switch (Objects.requireNonNull(outcomes.get(server.address()))) {
      case Success<T> success -> success.value();
      case Failure<T> failure -> throw failure.exception();
    };
  }

  void forEachSuccess(Consumer<T> action) {
    for (Outcome<T> outcome : outcomes.values()) {
      if (outcome instanceof Success<T> success) {
        action.accept(success.value());
      }
    }
  }
}
