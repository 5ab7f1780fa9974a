package dev.mpp.core.pool;

import dev.mpp.core.model.FailureThresholds;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.ServerAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Formats a test case as a script for {@link PoolScriptRunner}. */
final class PoolScriptPrinter {
  static final String NO_LEASE = "This site holds no lease.";

  private PoolScriptPrinter() {}

  static String print(PoolTestCase testCase) {
    List<String> lines = new ArrayList<>();
    PoolConfig c = testCase.config();
    lines.add("pool " + c.toSpec());
    if (c.roles() instanceof RoleRule.Failover r && r.failback() != Failback.AUTO) {
      lines.add("set failback " + r.failback().name().toLowerCase(Locale.ROOT));
    }
    if (!c.autoRecovery()) {
      lines.add("set recovery manual");
    }
    if (!c.thresholds().equals(FailureThresholds.DEFAULT)) {
      lines.add("set failure-thresholds " + c.thresholds());
    }
    if (c.failAt() != HealthLevel.FAIL) {
      lines.add("set fail-at " + c.failAt());
    }
    lines.add("set answers manual");
    testCase.actions().forEach(a -> lines.add(line(a, c)));
    return String.join("\n", lines) + "\n";
  }

  private static String line(PoolAction action, PoolConfig config) {
    return switch (action) {
      case PoolAction.Dispatch a -> line(a.event(), config);
      case PoolAction.Override a -> "server set " + host(a.server()) + " " + a.additional();
      case PoolAction.Restart _ -> "restart";
    };
  }

  private static String line(PoolEvent event, PoolConfig config) {
    return switch (event) {
      case PoolEvent.Polled e -> poll(e.results(), config);
      case PoolEvent.WritePermission e -> "lease " + (e.allowed() ? "on" : "off");
      case PoolEvent.Promoted e -> "promoted " + host(e.server());
      case PoolEvent.Adopted e -> "adopted " + host(e.server());
      case PoolEvent.PromotionFailed e ->
          "promotion-failed " + host(e.server()) + " " + quoted(e.error());
      case PoolEvent.Fenced e -> "fenced " + host(e.server());
      case PoolEvent.ProvenClean e -> "proven " + host(e.server()) + " " + quoted(e.proof());
      case PoolEvent.PoolRecovered e -> "returned " + quoted(e.proof());
      case PoolEvent.Paused e -> e.paused() ? "pause" : "resume";
      case PoolEvent.Recover e -> "recover " + host(e.server());
      case PoolEvent.RecoverPool _ -> "recover --pool";
      case PoolEvent.Activate e ->
          e.server().map(n -> "activate " + host(n)).orElse("activate-primary");
      case PoolEvent.SetOverride e -> {
        if (!e.override().isNone()) {
          throw new IllegalArgumentException("write an override as Act.Override: " + e);
        }
        yield "server unset " + host(e.server());
      }
    };
  }

  private static String poll(Map<ServerAddress, PollResult> results, PoolConfig config) {
    boolean all = results.size() == config.servers().size();
    StringBuilder line = new StringBuilder(all ? "poll" : "poll-only");
    for (PoolConfig.Member member : config.servers()) {
      PollResult result = results.get(member.address());
      if (result == null || (all && result.equals(PollResult.HEALTHY))) {
        continue;
      }
      line.append(' ').append(host(member.address()));
      switch (result) {
        case PollResult.Healthy h -> {
          if (!h.warning().isEmpty()) {
            line.append("=healthy:").append(quoted(h.warning()));
          }
        }
        case PollResult.ConnectFailure f ->
            line.append(f.reasonToKeep().isEmpty() ? "=connect:" : "=vouched:")
                .append(quoted(f.error()));
        case PollResult.NeverReached f -> line.append("=unanswered:").append(quoted(f.error()));
        case PollResult.ReplicationFailure f ->
            line.append("=replication:").append(quoted(f.error()));
      }
    }
    return line.toString();
  }

  private static String quoted(String text) {
    return '"' + text.replace('"', '\'') + '"';
  }

  private static String host(ServerAddress server) {
    return PoolConfig.formatAddress(server);
  }
}
