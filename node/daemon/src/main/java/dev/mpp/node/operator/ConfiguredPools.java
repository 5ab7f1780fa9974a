package dev.mpp.node.operator;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteView.OverrideView;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.pool.RoleRule;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.config.yaml.Durations;
import dev.mpp.node.loop.ServerStatePersistence;
import dev.mpp.node.mysql.check.ServerCheck;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.store.OverrideRecord;
import dev.mpp.node.store.ServerRecord;
import dev.mpp.node.wire.ViewCodec;
import dev.mpp.node.wiring.ConfiguredServers;
import dev.mpp.proto.v1.ConfiguredPool;
import dev.mpp.proto.v1.PoolsReply;
import dev.mpp.proto.v1.StoredServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Gatherers;

/** Answers operator queries about the pools configured in {@code mpp.yml}. */
record ConfiguredPools(MppConfig config) {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);

  /** The checks that must pass before a server can be adopted, promoted or fenced. */
  private static final Set<CheckId> REQUIRED_CHECKS =
      Set.of(
          CheckId.MANAGER,
          CheckId.FENCE_ACCOUNT,
          CheckId.DEAD_MAN,
          CheckId.PREPARED,
          CheckId.PROCEDURES,
          CheckId.EVENT_SCHEDULER,
          CheckId.LOG_BIN,
          CheckId.GTID_MODE);

  /**
   * Lists the pools of all sites, and the stored state of servers that are no longer in a local
   * pool.
   */
  PoolsReply listPools(List<ServerRecord> storedServers, List<OverrideRecord> overrides) {
    PoolsReply.Builder reply = PoolsReply.newBuilder();
    config
        .services()
        .forEach(
            service -> service.sites().forEach(site -> reply.addPools(toProto(service, site))));
    var orphanedOverrides =
        overrides.stream()
            .filter(override -> !ServerStatePersistence.isServerConfigured(config, override))
            .toList();
    var orphanedServers =
        storedServers.stream().filter(storedServer -> !isConfigured(storedServer)).toList();
    for (ServerRecord storedServer : orphanedServers) {
      var stored =
          storedServerBuilder(
              storedServer.service(),
              storedServer.pool(),
              storedServer.address(),
              storedServer.state(),
              storedServer.status());
      orphanedOverrides.stream()
          .filter(override -> belongsTo(override, storedServer))
          .forEach(override -> stored.setOverride(describeOverride(override)));
      reply.addRemovedServers(stored.setLastWallMillis(storedServer.lastWallMillis()));
    }
    for (OverrideRecord override : orphanedOverrides) {
      if (orphanedServers.stream().noneMatch(storedServer -> belongsTo(override, storedServer))) {
        var stored =
            storedServerBuilder(
                override.service(),
                override.service().name(),
                override.server(),
                ServerState.UNKNOWN,
                HealthLevel.OK);
        reply.addRemovedServers(stored.setOverride(describeOverride(override)));
      }
    }
    return reply.build();
  }

  /** Describes a pool with the keys and values used in {@code mpp.yml}. */
  private static ConfiguredPool toProto(ServiceConfig service, ServiceConfig.ServiceSite site) {
    PoolConfig pool = site.pool();
    String logic =
        switch (pool.roles()) {
          case RoleRule.Failover failover -> "failover";
          case RoleRule.Cluster cluster -> "cluster";
        };
    var builder =
        ConfiguredPool.newBuilder().setSite(site.site().name()).setService(service.name().name());
    builder.setName(pool.name()).setLogic(logic).setSpec(pool.toSpec());
    BiConsumer<String, String> policy =
        (k, v) -> builder.addPoliciesBuilder().setKey(k).setValue(v);
    policy.accept("logic", logic);
    switch (pool.roles()) {
      case RoleRule.Failover failover ->
          policy.accept("server-failback", lowerCaseName(failover.failback()));
      case RoleRule.Cluster cluster ->
          policy.accept("active", cluster.min() + ".." + cluster.max());
    }
    policy.accept("recovery", pool.autoRecovery() ? "proven" : "manual");
    policy.accept("site-failback", lowerCaseName(service.siteFailback()));
    policy.accept("hold-down", Durations.format(service.holdDown()));
    policy.accept("failure-thresholds", pool.thresholds().toString());
    policy.accept("fail-at", pool.failAt().name());
    policy.accept("poll.interval", Durations.format(service.poll().interval()));
    policy.accept("poll.retry-interval", Durations.format(service.poll().retryInterval()));
    policy.accept("poll.timeout", Durations.format(service.poll().timeout()));
    if (service.kind().usesBinlogReplication()) {
      policy.accept("lag-limit", Durations.format(service.lagLimit()));
      policy.accept("heartbeat.interval", Durations.format(service.heartbeat().interval()));
      policy.accept("heartbeat.on-stall", lowerCaseName(service.heartbeat().onStall()));
      policy.accept(
          "rpo",
          service.bound().map(bound -> "bounded " + bound).orElse(lowerCaseName(service.rpo())));
      policy.accept("semi-sync", Boolean.toString(service.semiSync()));
    }
    policy.accept("require-reachability", lowerCaseName(service.requireReachability()));
    policy.accept("checkpoint-policy", lowerCaseName(service.checkpointPolicy()));
    return builder.build();
  }

  private static String lowerCaseName(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }

  // ---- servers that are no longer configured ----

  private static StoredServer.Builder storedServerBuilder(
      ServiceName service,
      String pool,
      ServerAddress address,
      ServerState state,
      HealthLevel status) {
    var builder = StoredServer.newBuilder().setService(service.name()).setPool(pool);
    builder.setServer(address.toString());
    return builder.setState(ViewCodec.encode(state)).setStatus(ViewCodec.encode(status));
  }

  /**
   * Returns whether the stored server still belongs to the same local pool in the configuration.
   */
  private boolean isConfigured(ServerRecord storedServer) {
    return config
        .service(storedServer.service())
        .flatMap(service -> service.findSite(config.site()))
        .stream()
        .anyMatch(
            site ->
                site.pool().name().equals(storedServer.pool())
                    && site.servers().contains(storedServer.address()));
  }

  private static boolean belongsTo(OverrideRecord override, ServerRecord storedServer) {
    return override.service().equals(storedServer.service())
        && override.server().equals(storedServer.address());
  }

  private static String describeOverride(OverrideRecord stored) {
    OverrideView override = stored.override();
    return override.settings()
        + " by "
        + override.requestedBy()
        + (override.reason().isEmpty() ? "" : ": " + override.reason());
  }

  // ---- whether MPP can manage the servers ----

  /**
   * Lists, with remedies, what prevents MPP from managing the service's servers with its own
   * account from this host. Changes nothing and blocks for a few seconds.
   */
  static List<String> findManagementBlockers(ServiceConfig service) {
    return service.servers().stream()
        .gather(
            Gatherers.mapConcurrent(Integer.MAX_VALUE, address -> checkServer(address, service)))
        .flatMap(List::stream)
        .toList();
  }

  /**
   * Logs in with MPP's account and returns a message for each problem that prevents managing the
   * server, including a failed login.
   */
  private static List<String> checkServer(ServerAddress address, ServiceConfig service) {
    var server = new ConfiguredServers.Server(address, service);
    try (ServerSession session =
        ServerSession.open(address, server.mppCredentials(), CONNECT_TIMEOUT)) {
      return ServerCheck.run(session, server.checkRequirements()).findings().stream()
          .filter(finding -> finding.isError() && REQUIRED_CHECKS.contains(finding.check()))
          .map(finding -> formatFinding(address, finding))
          .toList();
    } catch (IOException | UncheckedIOException e) {
      String remedy = "start the server or repair the network; if the login is refused, run: ";
      return List.of(e.getMessage() + " — " + remedy + "mpp mysql prepare " + address);
    }
  }

  private static String formatFinding(ServerAddress address, Finding finding) {
    return "%s %s: %s%s"
        .formatted(
            address,
            finding.check(),
            finding.description(),
            finding.remedy().isEmpty() ? "" : " — " + finding.remedy());
  }
}
