package dev.mpp.cli.show;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import dev.mpp.cli.client.CliContexts;
import dev.mpp.cli.client.CliContexts.Context;
import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.client.OperatorClient;
import dev.mpp.cli.client.Subcommand;
import dev.mpp.cli.terminal.CliText;
import dev.mpp.cli.terminal.Json;
import dev.mpp.cli.terminal.LiveScreen;
import dev.mpp.cli.terminal.TextTable;
import dev.mpp.core.text.ElapsedTime;
import dev.mpp.proto.v1.MembersReply;
import dev.mpp.proto.v1.MembersRequest;
import dev.mpp.proto.v1.PoolView;
import dev.mpp.proto.v1.PoolsReply;
import dev.mpp.proto.v1.PoolsRequest;
import dev.mpp.proto.v1.ServerState;
import dev.mpp.proto.v1.ServerView;
import dev.mpp.proto.v1.StatusReply;
import dev.mpp.proto.v1.StatusRequest;
import dev.mpp.proto.v1.TestCheckpointRequest;
import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Read-only commands that print rows or a single line for operators and scripts. */
public final class ShowCommands {
  private ShowCommands() {}

  @Command(
      name = "list",
      description = {
        "List sites, pools, servers and checkpoints.",
        "Arguments filter the rows by site, service, pool, server, state or kind"
            + " (site, witness, pool, primary, secondary, read-only, checkpoint, former).",
      },
      footer =
          """

          Site rows show connectivity to other sites. A ? marks stale data. REQ is the number of \
          consecutive failed polls. The kind "former" is a server that was removed from mpp.yml; \
          delete its state with mpp service forget POOL.

          Exit status: 0 rows found, 1 no match, 2 usage error, 3 no node can be \
          reached.

          Examples:
            mpp list site                    # connectivity between sites
            mpp list 10.1.0.2:3306 --all     # everything about one server
            mpp list primary ACTIVE -o json""")
  public static final class ListRows extends Subcommand.WithOutput {
    private static final String DEFAULT_COLUMNS = "site kind name state status message";
    private static final String WIDE_COLUMNS =
        "site service pool kind name state status req last lag message";

    @Parameters(
        paramLabel = "NAME",
        arity = "0..*",
        description = "Filters. A row must match all of them.")
    private List<String> filters = List.of();

    @Option(
        names = {"-w", "--wide"},
        description = "Show all columns without wrapping.")
    private boolean wide;

    @Option(
        names = {"-a", "--all"},
        description = "Show all details of each row.")
    private boolean all;

    @Override
    public Integer call() {
      OperatorClient client = client();
      StatusReply reply = client.status();
      cli().warnIfInsecure(reply);
      PoolsReply pools =
          client
              .pinToLastResponder()
              .query(stub -> stub.listPools(PoolsRequest.getDefaultInstance()));
      ArrayNode rows = Json.array();
      new StatusRows(reply, pools, terminal())
          .rows().stream()
              .filter(row -> filters.stream().allMatch(word -> matchesFilter(row, word)))
              .forEach(rows::add);
      if (rows.isEmpty()) {
        throw CliFailure.refused("no row matches " + filters + "; run mpp list to see all rows");
      }
      output.print(terminal(), () -> rows, () -> all ? Json.toYaml(rows) : renderTable(rows));
      return 0;
    }

    /**
     * Returns whether the word equals one of the row's identifying or status fields, ignoring case
     * and allowing the default MySQL port to be omitted.
     */
    private static boolean matchesFilter(JsonNode row, String word) {
      return Stream.of("site", "service", "pool", "kind", "name", "state", "status")
          .map(field -> row.path(field).asText())
          .anyMatch(text -> text.equalsIgnoreCase(word) || text.equalsIgnoreCase(word + ":3306"));
    }

    /** Renders the rows, wrapping lines only on an interactive terminal. */
    private String renderTable(ArrayNode rows) {
      int width =
          wide || !terminal().interactive() ? Integer.MAX_VALUE : LiveScreen.size().columns();
      return TextTable.of(
          rows,
          List.of((wide ? WIDE_COLUMNS : DEFAULT_COLUMNS).split(" ")),
          width,
          terminal().paint());
    }
  }

  @Command(
      name = "is-active",
      description = {
        "Check whether a server is ACTIVE. Only a node at the server's own site can"
            + " confirm this, and only while it holds the lease.",
        "Stale data, a stalled node or an expired lease yields \"not ACTIVE\".",
      },
      footer =
          """

          Example, in a cron job on the database's host:
            mpp server is-active 10.1.0.1:3306 --quiet && run-the-backup

          Exit status: 0 yes, 1 no, 2 usage error, 3 no node can be reached.""")
  public static final class IsActive extends Subcommand {

    @Parameters(
        paramLabel = "HOST:PORT",
        description = "The server; the port 3306 may be left out.")
    private String serverAddress = "";

    @Option(
        names = {"-q", "--quiet"},
        description = "Print nothing; only the exit status.")
    private boolean quiet;

    @Override
    public Integer call() {
      String address = OperatorClient.Address.parse(serverAddress, 3306).toString();
      String reason =
          client()
              .forServer(address)
              .query(
                  stub ->
                      notActiveReason(stub.getStatus(StatusRequest.getDefaultInstance()), address));
      if (!quiet) {
        out()
            .println(
                CliText.sanitize(
                    address + (reason.isEmpty() ? " is ACTIVE" : " is not ACTIVE: " + reason)));
      }
      return reason.isEmpty() ? 0 : CliFailure.REFUSED;
    }

    /**
     * Returns why the server is not ACTIVE, or an empty string if it is. Throws NOT_FOUND for
     * another site's server so that the client tries the next node.
     */
    private static String notActiveReason(StatusReply reply, String address) {
      for (PoolView pool : reply.getLocal().getPoolsList()) {
        for (ServerView server : pool.getServersList()) {
          if (ReportedSiteView.address(server).equals(address)) {
            return notActiveReason(reply, pool, server);
          }
        }
      }
      String site = reply.getLocal().getSite();
      String reason =
          address + " is not a server of " + site + ": ask a node of its own site (--node)";
      throw Status.NOT_FOUND.withDescription(reason).asRuntimeException();
    }

    /**
     * Returns why the server does not count as ACTIVE, or an empty string if it is ACTIVE in a
     * healthy pool under a valid lease.
     */
    private static String notActiveReason(StatusReply reply, PoolView pool, ServerView server) {
      if (reply.getStale()) {
        return "the contacted node has been stalled for "
            + ElapsedTime.formatMillis(reply.getAgeMillis());
      }
      if (server.getState() != ServerState.SERVER_STATE_ACTIVE) {
        return "it is " + CliText.enumName(server.getState());
      }
      if (StatusSummary.isPoolFailed(pool)) {
        return "its pool is FAIL";
      }
      boolean holdsLease =
          reply.getServicesList().stream()
              .filter(s -> s.getService().equals(pool.getService()))
              .anyMatch(s -> s.getHoldsLease() && s.getOwnLeaseRemainingMillis() > 0);
      return holdsLease ? "" : reply.getLocal().getSite() + " does not hold the lease";
    }
  }

  @Command(
      name = "checkpoint",
      description = {
        "Probe a checkpoint once from the contacted node. The result does not affect"
            + " the site's status.",
        "Prints OK or FAIL, the latency and the response.",
      },
      footer =
          """

          The probe takes at most the checkpoint's timeout plus one second; --timeout is ignored.

          Example:
            mpp site checkpoint external:http:www.example.com:default

          Exit status: 0 OK, 1 FAIL or refused, 2 usage error, 3 no node can be reached.""")
  public static final class Checkpoint extends Subcommand.WithOutput {
    /** Covers the maximum profile timeout, the probe's extra second and the reply. */
    private static final Duration PROBE_DEADLINE = Duration.ofSeconds(63);

    @Parameters(
        paramLabel = "CHECKPOINT",
        description =
            "Checkpoint as class:method:target:profile (see mpp list checkpoint). It"
                + " does not have to be in mpp.yml.")
    private String checkpoint = "";

    @Override
    public Integer call() {
      var request = TestCheckpointRequest.newBuilder().setCheckpoint(checkpoint).build();
      var reply = client().queryWithTimeout(PROBE_DEADLINE, stub -> stub.testCheckpoint(request));
      String detail = reply.getMessage().isEmpty() ? "" : ": " + reply.getMessage();
      String latency = String.format(Locale.ROOT, " after %.1f ms", reply.getMicros() / 1e3);
      show(
          reply,
          page ->
              page.line(
                  (reply.getOk() ? "OK " : "FAIL ") + reply.getCheckpoint() + latency + detail));
      return reply.getOk() ? 0 : CliFailure.REFUSED;
    }
  }

  @Command(
      name = "list",
      description = {
        "List the nodes that vote in the lease store, and any mismatch with the contacted"
            + " node's mpp.yml.",
        "The node ID belongs to a site's data directory. A new data directory gets a new ID.",
      })
  public static final class ListNodes extends Subcommand.WithOutput {

    @Override
    public Integer call() {
      MembersReply reply =
          client().query(stub -> stub.listMembers(MembersRequest.getDefaultInstance()));
      output.print(terminal(), Json.of(reply).path("voters"));
      return 0;
    }
  }

  @Command(
      name = "context",
      description = {
        "List or select contexts. A context stores a deployment's node addresses and"
            + " your certificate directory.",
        "With NAME, make that context the default for later commands.",
        "Define contexts in ~/.config/mpp/contexts.yml, as in the example below.",
      },
      footer = {
        "",
        "  current: shop",
        "  contexts:",
        "    shop: {nodes: [10.1.0.10, 10.2.0.10], tls: /home/ann/mpp/shop}",
        "    test: {nodes: [127.0.0.1]}",
      })
  public static final class ListContexts extends Subcommand.WithOutput {

    @Parameters(paramLabel = "NAME", arity = "0..1", description = "Context to make current.")
    private Optional<String> name = Optional.empty();

    @Override
    public Integer call() {
      name.ifPresent(cli().contexts()::setCurrent);
      CliContexts contexts = cli().contexts();
      if (contexts.all().isEmpty()) {
        err().println("mpp: no contexts in " + contexts.file() + " (mpp config context --help)");
      }
      ArrayNode rows = Json.array();
      for (Context c : contexts.all()) {
        rows.addObject()
            .put("name", c.name())
            .put("current", c.name().equals(contexts.current()) ? "*" : "")
            .put("nodes", String.join(",", c.nodes()))
            .put("tls", c.tls().map(Object::toString).orElse(""));
      }
      output.print(terminal(), rows);
      return 0;
    }
  }
}
