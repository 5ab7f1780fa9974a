package dev.mpp.cli.show;

import com.fasterxml.jackson.databind.node.ArrayNode;
import dev.mpp.cli.client.Contexts;
import dev.mpp.cli.client.Contexts.Context;
import dev.mpp.cli.client.Subcommand;
import dev.mpp.cli.terminal.Json;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
    name = "context",
    description = {
      "Lists the contexts: names for the nodes and the certificate of a deployment.",
      "With a NAME every later command asks the nodes of that one, unless it says otherwise.",
      "They are in ~/.config/mpp/contexts.yml, which you write yourself:",
    },
    footer = {
      "",
      "  current: shop",
      "  contexts:",
      "    shop: {nodes: [10.1.0.10, 10.2.0.10], tls: /home/ann/mpp/shop}",
      "    test: {nodes: [127.0.0.1]}",
    })
public final class ContextCommand extends Subcommand.Showing {

  @Parameters(paramLabel = "NAME", arity = "0..1", description = "The one that shall be current.")
  private Optional<String> name = Optional.empty();

  @Override
  public Integer call() {
    name.ifPresent(cli().contexts()::use);
    Contexts contexts = cli().contexts();
    if (contexts.all().isEmpty()) {
      terminal().err().println("mpp: no contexts in " + contexts.file() + " (mpp context --help)");
    }
    ArrayNode rows = Json.object().putArray("contexts");
    for (Context c : contexts.all()) {
      rows.addObject()
          .put("name", c.name())
          .put("current", c.name().equals(contexts.current()) ? "*" : "")
          .put("nodes", String.join(",", c.nodes()))
          .put("tls", c.tls().map(Object::toString).orElse(""));
    }
    show(rows);
    return 0;
  }
}
