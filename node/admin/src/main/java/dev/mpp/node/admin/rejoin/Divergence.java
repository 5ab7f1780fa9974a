package dev.mpp.node.admin.rejoin;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.admin.server.ErrantTransactionCheck;
import dev.mpp.node.mysql.ErrantGtidSet;
import dev.mpp.node.mysql.check.ServerSession;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The comparison of a server with the ACTIVE server, and its description for operators. */
public record Divergence(
    ServerAddress server, ServerAddress active, ErrantTransactionCheck comparison) {

  /** Compares the GTID sets of both servers. Blocks. */
  public static Divergence of(ServerSession server, ServerSession active) throws IOException {
    return new Divergence(
        server.address(), active.address(), ErrantTransactionCheck.of(server, active));
  }

  /** Returns the GTIDs that the server has and the ACTIVE server lacks. */
  public ErrantGtidSet errant() {
    return comparison.errant();
  }

  /** Returns lines that list the errant GTID ranges, or say that there are none. */
  public List<String> describe() {
    if (errant().isEmpty()) {
      return List.of(
          "%s has no transaction that ACTIVE %s lacks (%s)"
              .formatted(server, active, comparison.executed()));
    }
    List<String> lines = new ArrayList<>();
    lines.add("%s has transactions that ACTIVE %s lacks:".formatted(server, active));
    String note = errant() instanceof ErrantGtidSet.OfMariaDb ? " (the range may have gaps)" : "";
    errant()
        .rangeStrings()
        .forEach(range -> lines.add("  " + range + (range.contains("..") ? note : "")));
    return lines;
  }

  /**
   * Returns the warning about unapplied errant transactions, which no export includes.
   *
   * @param gtids the result of {@link ErrantTransactionCheck#errantIncludingRelayLog}
   */
  public String describeRelayLog(List<String> gtids) {
    return ("%s has received but not fully applied %s, which the ACTIVE server lacks. These"
            + " commits may have been acknowledged to clients: save the relay log files")
        .formatted(server, String.join(", ", gtids));
  }

  /**
   * Returns the command that exports the errant transactions as an administrator, since MPP's
   * account cannot.
   */
  public String exportCommandLine(@Nullable Path file) {
    return "mpp server errant %s --out %s --admin root"
        .formatted(server, file == null ? "errant.sql" : file);
  }
}
