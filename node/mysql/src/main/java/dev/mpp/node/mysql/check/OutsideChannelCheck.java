package dev.mpp.node.mysql.check;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.node.mysql.check.ServerCheck.Requirements;
import dev.mpp.node.mysql.check.ServerCheck.ServerUsage;
import dev.mpp.node.mysql.statements.OutsideChannelRules;
import dev.mpp.node.mysql.statements.ReplicationChannel;
import java.sql.SQLException;
import java.util.List;

/** Checks that a promotable server could run every channel in {@code outside-channels}. */
final class OutsideChannelCheck implements Check {
  @Override
  public CheckId id() {
    return CheckId.OUTSIDE_CHANNEL;
  }

  @Override
  public void run(CheckContext context, Requirements requirements) throws SQLException {
    if (requirements.outsideChannels().isEmpty() || requirements.usage() == ServerUsage.READ_ONLY) {
      return;
    }
    List<ReplicationChannel> channels =
        ReplicationChannel.readAll(context.connection(), context.dialect());
    for (String name : requirements.outsideChannels()) {
      ReplicationChannel channel = OutsideChannelRules.find(channels, name).orElse(null);
      if (channel == null) {
        String definition =
            context
                .dialect()
                .choose(
                    "CHANGE MASTER '%s' TO … MASTER_USE_GTID=slave_pos",
                    "CHANGE REPLICATION SOURCE TO … SOURCE_AUTO_POSITION=1 FOR CHANNEL '%s'");
        context.add(
            Finding.error(
                id(),
                "the outside channel '" + name + "' is not defined on this server",
                "run " + definition.formatted(name) + ", and do not start the channel"));
        continue;
      }
      context.add(
          OutsideChannelRules.check(context.connection(), channel, requirements.servers())
              .map(
                  r ->
                      Finding.error(id(), "channel " + channel + " " + r.description(), r.remedy()))
              .orElse(Finding.passed(id(), "channel " + channel + " can follow the ACTIVE role")));
    }
  }
}
