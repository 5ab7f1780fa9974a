package dev.mpp.node.operator;

import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.NodeType;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.pool.RoleRule;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.config.yaml.Durations;
import dev.mpp.proto.v1.ConfiguredPool;
import dev.mpp.proto.v1.Setting;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** The configured pools as text, with the keys and values of {@code mpp.yml}. Pure. */
final class PoolTexts {
  private PoolTexts() {}

  static List<ConfiguredPool> of(MppConfig config) {
    List<ConfiguredPool> all = new ArrayList<>();
    for (ServiceConfig s : config.services()) {
      for (ServiceConfig.ServiceSite at : s.sites()) {
        PoolConfig p = at.pool();
        all.add(
            ConfiguredPool.newBuilder()
                .setSite(at.site().name())
                .setService(s.name().name())
                .setName(p.name())
                .setLogic(logic(p.roles()))
                .setLine(p.text())
                .setYaml(yaml(p))
                .addAllPolicies(policies(s, p))
                .addAllNodes(p.nodes().stream().map(m -> m.address().toString()).toList())
                .build());
      }
    }
    return all;
  }

  private static String logic(RoleRule roles) {
    return switch (roles) {
      case RoleRule.Failover f -> "failover";
      case RoleRule.Cluster c -> "cluster";
    };
  }

  /** Addresses are quoted: an IPv6 literal has to be. */
  private static String yaml(PoolConfig p) {
    String never = list(p, NodeType.READ_ONLY);
    return "pool:\n  name: %s\n  primary: %s\n  secondary: %s\n%s"
        .formatted(
            p.name(),
            quoted(p.nodes().getFirst().address()),
            list(p, NodeType.SECONDARY),
            never.equals("[]") ? "" : "  read-only: " + never + "\n");
  }

  private static String list(PoolConfig p, NodeType type) {
    return p.nodes().stream()
        .filter(m -> m.type() == type)
        .map(m -> quoted(m.address()))
        .collect(Collectors.joining(", ", "[", "]"));
  }

  private static String quoted(NodeAddress address) {
    return '"' + address.toString() + '"';
  }

  private static List<Setting> policies(ServiceConfig s, PoolConfig p) {
    List<Setting> all = new ArrayList<>();
    all.add(setting("logic", logic(p.roles())));
    switch (p.roles()) {
      case RoleRule.Failover f -> all.add(setting("node-failback", word(f.failback())));
      case RoleRule.Cluster c -> all.add(setting("active", c.min() + ".." + c.max()));
    }
    all.add(setting("recovery", p.provenRecovery() ? "proven" : "manual"));
    all.add(setting("site-failback", word(s.siteFailback())));
    all.add(setting("hold-down", s.holdDown()));
    all.add(setting("ladder", p.ladder().toString()));
    all.add(setting("fail-at", p.failAt().name()));
    all.add(setting("poll.interval", s.poll().interval()));
    all.add(setting("poll.retry-interval", s.poll().retryInterval()));
    all.add(setting("poll.timeout", s.poll().timeout()));
    all.add(setting("lag-limit", s.lagLimit()));
    all.add(setting("heartbeat.interval", s.heartbeat().interval()));
    all.add(setting("heartbeat.on-stall", word(s.heartbeat().onStall())));
    all.add(setting("rpo", s.bound().map(b -> "bounded " + b).orElse(word(s.rpo()))));
    all.add(setting("semi-sync", Boolean.toString(s.semiSync())));
    all.add(setting("require-reach", word(s.requireReach())));
    all.add(setting("checkpoint-policy", word(s.checkpointPolicy())));
    return all;
  }

  private static Setting setting(String key, Duration value) {
    return setting(key, Durations.print(value));
  }

  private static Setting setting(String key, String value) {
    return Setting.newBuilder().setKey(key).setValue(value).build();
  }

  private static String word(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }
}
