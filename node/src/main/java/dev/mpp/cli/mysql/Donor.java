package dev.mpp.cli.mysql;

import dev.mpp.cli.client.Cli;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.node.mysql.Lacking;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.admin.CloneRebuild;
import dev.mpp.node.mysql.admin.Comparing;
import dev.mpp.node.mysql.admin.MariaDbCopy;
import dev.mpp.node.mysql.admin.Rebuild;
import dev.mpp.node.mysql.admin.TakeBack;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.wiring.ConfiguredServers.Server;
import dev.mpp.proto.v1.Order;
import dev.mpp.proto.v1.State;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Option;

/** Whose data a diverged server gets, and the copying. */
final class Donor {
  /** The journal keeps 500 characters of a reason. */
  private static final int ENTRY = 380;

  @Option(
      names = "--donor",
      paramLabel = "HOST:PORT",
      description =
          "The server to copy from, a STANDBY for example; it must have nothing that the"
              + " ACTIVE lacks (default: the ACTIVE).")
  private String donor = "";

  @Option(
      names = "--clone-limit",
      paramLabel = "MINUTES",
      defaultValue = "720",
      description = "How long the copy may take (default: ${DEFAULT-VALUE}).")
  private int limit = 720;

  @Option(
      names = "--restart-limit",
      paramLabel = "MINUTES",
      defaultValue = "30",
      description =
          "MySQL: how long the server may take to be up again after it (default:"
              + " ${DEFAULT-VALUE}).")
  private int restart = 30;

  /**
   * A copy that can be made.
   *
   * @param server the administrator's session on the server that is replaced
   */
  record Copy(Donor limits, ServerSession server, NodeAddress from, Rebuild rebuild)
      implements AutoCloseable {

    /** What is given up, exactly: in as many orders to MPP of its site as it takes. */
    void journal(Cli cli, Lacking lacking) {
      List<String> parts = parts(lacking.items());
      if (parts.isEmpty()) {
        hold(cli, "rejoin: gets a new copy from " + from);
      }
      for (int i = 0; i < parts.size(); i++) {
        hold(
            cli,
            "rejoin: rebuilt from %s, discards%s %s"
                .formatted(
                    from,
                    parts.size() == 1 ? "" : " (" + (i + 1) + "/" + parts.size() + ")",
                    parts.get(i)));
      }
    }

    /** At FAILED_ONLINE; its site's journal has the reason before this returns. */
    private void hold(Cli cli, String reason) {
      Order.SetServer.Builder held =
          Order.SetServer.newBuilder()
              .setServer(server.address().toString())
              .setWhat(dev.mpp.proto.v1.Override.newBuilder().setState(State.STATE_FAILED_ONLINE));
      cli.order(Order.newBuilder().setSetServer(held), reason);
    }

    /** Copies, and returns a session of MPP's account on the read-only server with the data. */
    ServerSession run(Cli cli, Server which, Duration timeout) throws IOException {
      PrintWriter out = cli.terminal().out();
      out.printf("copying the data of %s to %s%n", from, server.address());
      out.flush();
      Rebuild.End end = rebuild.run(Duration.ofMinutes(limits.limit));
      server.close();
      out.println(
          switch (end) {
            case READY -> server.address() + " has the data of " + from;
            case RESTARTS -> server.address() + " restarts with the data of " + from;
            case ENDED ->
                server.address()
                    + " has the data and has ended, as nothing supervises it: start it now (for"
                    + " example systemctl start mysql); this goes on then";
          });
      out.flush();
      return CloneRebuild.await(
          server.address(), which.manager(), timeout, Duration.ofMinutes(limits.restart));
    }

    @Override
    public void close() {
      server.close();
    }
  }

  /**
   * Looks whether it can be done.
   *
   * @param account on both servers
   */
  Copy plan(Server server, ServerSession active, Credentials account, Duration timeout, boolean tls)
      throws IOException {
    NodeAddress from = from(server, active, timeout);
    TakeBack.Sessions own = () -> ServerSession.open(server.address(), account, timeout).staying();
    TakeBack.Sessions other = () -> ServerSession.open(from, account, timeout).staying();
    ServerSession here = own.open();
    try (ServerSession there = other.open()) {
      Rebuild rebuild =
          here.mariaDb()
              ? MariaDbCopy.plan(own, other, account, !tls)
              : CloneRebuild.plan(
                  here, server.manager(), timeout, there, account, tls && there.offersTls());
      return new Copy(this, here, from, rebuild);
    } catch (IOException e) {
      here.close();
      throw e;
    }
  }

  private NodeAddress from(Server server, ServerSession active, Duration timeout)
      throws IOException {
    if (donor.isEmpty()) {
      return active.address();
    }
    NodeAddress from;
    try {
      from = NodeAddress.parse(donor);
    } catch (IllegalArgumentException e) {
      throw new IOException("--donor: " + e.getMessage() + "; write HOST:PORT", e);
    }
    if (!server.others().contains(from)) {
      throw new IOException("--donor " + from + " is no other server of this service");
    }
    if (!from.equals(active.address())) {
      try (ServerSession session = ServerSession.open(from, server.manager(), timeout)) {
        Lacking errant = Comparing.of(session, active).lacking();
        if (!errant.isEmpty()) {
          throw new IOException(
              "--donor %s has transactions that ACTIVE %s lacks: %s"
                  .formatted(from, active.address(), String.join(", ", errant.items())));
        }
      }
    }
    return from;
  }

  /** The items in texts of a bounded length. */
  static List<String> parts(List<String> items) {
    List<String> parts = new ArrayList<>();
    StringBuilder part = new StringBuilder();
    for (String item : items) {
      if (!part.isEmpty() && part.length() + item.length() > ENTRY) {
        parts.add(part.toString());
        part.setLength(0);
      }
      part.append(part.isEmpty() ? "" : ", ").append(item);
    }
    if (!part.isEmpty()) {
      parts.add(part.toString());
    }
    return List.copyOf(parts);
  }
}
