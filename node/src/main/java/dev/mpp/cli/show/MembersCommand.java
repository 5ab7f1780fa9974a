package dev.mpp.cli.show;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mpp.cli.client.Subcommand;
import dev.mpp.cli.terminal.Json;
import dev.mpp.proto.v1.MembersReply;
import dev.mpp.proto.v1.MembersRequest;
import picocli.CommandLine.Command;

@Command(
    name = "list",
    description = {
      "Lists the voters of the ledger as agreed, and what does not fit the asked node's mpp.yml.",
      "ID is the name under which a site's disk votes: another disk has another name.",
    })
public final class MembersCommand extends Subcommand.Showing {

  @Override
  public Integer call() {
    MembersReply reply = nodes().ask(stub -> stub.members(MembersRequest.getDefaultInstance()));
    JsonNode voters = Json.of(reply).path("voters");
    show(voters);
    return 0;
  }
}
