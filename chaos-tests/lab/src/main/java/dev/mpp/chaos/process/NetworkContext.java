package dev.mpp.chaos.process;

import java.util.List;
import java.util.function.Supplier;

/** Runs processes and code inside a site's network. */
public interface NetworkContext {
  /** The caller's own network. */
  NetworkContext CURRENT = new NetworkContext() {};

  /** Prefixes a command so that its process starts in this network. */
  default List<String> wrapCommand(List<String> command) {
    return command;
  }

  /**
   * Runs the action in this network and waits for it. Sockets and platform threads that it creates
   * stay in the network; virtual threads do not.
   */
  default <T> T runInside(Supplier<T> action) {
    return action.get();
  }
}
