package dev.mpp.cli;

import dev.mpp.cli.terminal.Terminal;
import dev.mpp.node.mysql.server.MySqlServers;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine;

/** The entry point of {@code mpp}, for both the daemon and the operator commands. */
@NullMarked
public final class Main {
  private static final String CARRIER_COUNT_PROPERTY = "jdk.virtualThreadScheduler.parallelism";
  private static final int MIN_CARRIERS = 16;

  private Main() {}

  public static void main(String[] args) {
    System.exit(run(args, MySqlServers::open));
  }

  /**
   * Runs one command. For {@code mpp node}, blocks until the daemon stops.
   *
   * @param servers creates the daemon's database connections
   * @return the exit status
   */
  public static int run(String[] args, MySqlServers.Factory servers) {
    ensureMinimumCarrierThreads();
    return CommandTree.commandLine(Terminal.system(), () -> new NodeCommand(servers), args)
        .execute(args);
  }

  /**
   * Prevents a startup deadlock. A virtual thread that blocks during class loading pins its
   * carrier. On two cores, two such logins waited forever for a lock whose next owner had no
   * carrier. Must run before the first virtual thread is created.
   */
  public static void ensureMinimumCarrierThreads() {
    if (System.getProperty(CARRIER_COUNT_PROPERTY) == null) {
      int cores = Runtime.getRuntime().availableProcessors();
      System.setProperty(CARRIER_COUNT_PROPERTY, Integer.toString(Math.max(MIN_CARRIERS, cores)));
    }
  }

  /** Builds the parser for these arguments; see {@link CommandTree#commandLine}. */
  public static CommandLine commandLine(Terminal terminal, String... args) {
    return CommandTree.commandLine(terminal, () -> new NodeCommand(MySqlServers::open), args);
  }
}
