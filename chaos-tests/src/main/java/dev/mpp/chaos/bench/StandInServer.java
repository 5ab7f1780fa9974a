package dev.mpp.chaos.bench;

import dev.mpp.core.event.SiteCommand.SemiSync.Waiting;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerFacts.Replication;
import dev.mpp.core.model.ServerFacts.SemiSync;
import dev.mpp.node.Main;
import dev.mpp.node.mysql.MySqlServer;
import dev.mpp.node.mysql.MySqlServer.Done;
import dev.mpp.node.mysql.MySqlServer.Poll;
import dev.mpp.node.mysql.ServerCommand;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A MySQL server in memory that does at once what it is told and always answers: read-only it is a
 * healthy replica of its peer, writable a healthy source. Guards nothing and proves nothing about
 * failover; it is there so that agreement about a thousand services can be measured without a
 * thousand servers. Thread-safe.
 */
public final class StandInServer implements MySqlServer {
  private static final GtidSet POSITION = GtidSet.parse("0-1-1000");

  private final NodeAddress address;

  /** {@code host:port} that it replicates from while it is read-only. */
  private final String source;

  private volatile boolean readOnly = true;
  private volatile boolean receives = true;
  private volatile boolean waits;

  private StandInServer(NodeAddress address) {
    this.address = address;
    String[] hosts = System.getProperty("mpp.stand-in", "").split(",", 2);
    source = hosts[hosts[0].equals(address.host()) ? 1 : 0] + ":" + address.port();
  }

  /**
   * {@code mpp node} as it is, but for its MySQL servers, which are these: the ledger, the
   * exchange, the loop, DNS, HTTP and the store are the real ones. The property {@code
   * mpp.stand-in} has the hosts of the two sites with servers, separated by a comma.
   */
  public static void main(String[] args) {
    Map<NodeAddress, StandInServer> all = new ConcurrentHashMap<>();
    System.exit(
        Main.run(args, (options, _) -> all.computeIfAbsent(options.address(), StandInServer::new)));
  }

  @Override
  public NodeAddress address() {
    return address;
  }

  @Override
  public Poll poll() {
    boolean replica = readOnly;
    return new Poll.Answered(
        new ServerFacts(
            "11.4.5-MariaDB-stand-in",
            replica,
            POSITION,
            replica ? Optional.of(replication()) : Optional.empty(),
            new SemiSync(waits, waits ? 1 : 0, 0, waits, replica),
            true));
  }

  private Replication replication() {
    return new Replication(source, receives, receives, receives, "", OptionalLong.of(0), POSITION);
  }

  @Override
  public void dropDeadMan() {
    readOnly = true;
  }

  @Override
  public Done perform(ServerCommand command, Duration budget) {
    switch (command) {
      case ServerCommand.Fence _ -> {
        readOnly = true;
        return Done.of(Done.Outcome.FENCED, 0, "stand-in");
      }
      case ServerCommand.Prepare _ -> {
        receives = false;
        return new Done(Done.Outcome.DONE, "stand-in", 0, "", Optional.of(POSITION), "", "");
      }
      case ServerCommand.Adopt _ -> {
        return Done.of(!readOnly, "stand-in");
      }
      case ServerCommand.Open _ -> readOnly = false;
      case ServerCommand.StartReplication _, ServerCommand.Follow _ -> receives = true;
      case ServerCommand.StopReplication _, ServerCommand.StopReceiver _ -> receives = false;
      case ServerCommand.Acknowledged a ->
          waits = a.what() == Waiting.ON || (waits && a.what() != Waiting.OFF);
      default -> {}
    }
    return Done.of(true, "stand-in");
  }

  @Override
  public void close() {}
}
