package dev.mpp.chaos.process;

import java.util.List;
import java.util.function.Supplier;

/** How a process, or a socket of this one, gets to where a site's network is. */
public interface Entrance {
  /** The network this process is in itself. */
  Entrance HERE = new Entrance() {};

  /** The command with what has to come before it so that its process starts there. */
  default List<String> before(List<String> command) {
    return command;
  }

  /**
   * Runs the action there and waits for it. Sockets and platform threads that it makes stay there;
   * virtual threads do not.
   */
  default <T> T inside(Supplier<T> action) {
    return action.get();
  }
}
