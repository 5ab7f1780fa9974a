package dev.mpp.cli.show;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.client.Nodes;
import dev.mpp.cli.client.Subcommand;
import dev.mpp.cli.terminal.Json;
import dev.mpp.cli.terminal.LiveScreen;
import dev.mpp.cli.terminal.Paint;
import dev.mpp.cli.terminal.Table;
import dev.mpp.cli.terminal.Terminal;
import dev.mpp.proto.v1.PoolsReply;
import dev.mpp.proto.v1.PoolsRequest;
import dev.mpp.proto.v1.StatusReply;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "list",
    description = {
      "Lists sites, pools, MySQL servers and checkpoints, one a line.",
      "With words only the rows that have all of them: a site, a service, a pool, a server, a state,"
          + " or a kind (site, witness, pool, primary, secondary, read-only, checkpoint, former).",
    },
    footer = {
      "",
      "A site says which other sites it hears. What is old has ? behind it. REQ: consecutive failed"
          + " polls. former: a server that is not in mpp.yml any more; mpp forget POOL forgets it.",
      "",
      "Exit status: 0 there are such rows, 1 there are none, 2 wrong usage, 3 no node can be reached.",
      "",
      "Examples:",
      "  mpp list site                    # who hears whom",
      "  mpp list 10.1.0.2:3306 --all     # everything about one server",
      "  mpp list primary ACTIVE -o json",
    })
public final class ListCommand extends Subcommand.Showing {
  private static final List<String> NARROW =
      List.of("site", "kind", "name", "state", "status", "message");
  private static final List<String> WIDE =
      List.of(
          "site", "service", "pool", "kind", "name", "state", "status", "req", "last", "lag",
          "message");

  @Parameters(paramLabel = "NAME", arity = "0..*", description = "What the rows have to have.")
  private List<String> wanted = List.of();

  @Option(
      names = {"-w", "--wide"},
      description = "All columns; a row is one line, however long.")
  private boolean wide;

  @Option(
      names = {"-a", "--all"},
      description = "All that is known of each, a fact a line.")
  private boolean all;

  @Override
  public Integer call() {
    Terminal terminal = terminal();
    ArrayNode rows = Json.object().putArray("rows");
    Nodes nodes = nodes();
    StatusReply reply = nodes.status();
    cli().warnInsecure(reply);
    PoolsReply pools = nodes.answered().ask(stub -> stub.pools(PoolsRequest.getDefaultInstance()));
    new Listing(reply, pools, terminal)
        .rows()
        .filter(row -> wanted.stream().allMatch(word -> has(row, word)))
        .forEach(rows::add);
    if (rows.isEmpty()) {
      throw CliFailure.refused("nothing has all of " + wanted + "; mpp list shows what there is");
    }
    output.print(
        terminal, () -> rows, () -> all ? Json.yaml(rows) : table(rows, wide ? WIDE : NARROW));
    return 0;
  }

  private static boolean has(JsonNode row, String word) {
    return Stream.of("site", "service", "pool", "kind", "name", "state", "status")
        .map(field -> row.path(field).asText())
        .anyMatch(text -> text.equalsIgnoreCase(word) || text.equalsIgnoreCase(word + ":3306"));
  }

  /** For programs nothing is broken. */
  private String table(ArrayNode rows, List<String> columns) {
    Terminal terminal = terminal();
    int width = wide || !terminal.live() ? Integer.MAX_VALUE : LiveScreen.size().columns();
    return Table.of(rows, columns, width, new Paint(terminal.colour()));
  }
}
