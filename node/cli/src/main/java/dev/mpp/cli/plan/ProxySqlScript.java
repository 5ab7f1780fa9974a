package dev.mpp.cli.plan;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerVersion;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.PublishConfig;
import dev.mpp.node.config.ServiceConfig;
import java.util.List;
import java.util.Optional;

/**
 * Generates {@code proxysql.sql}. Unlike the other integration files, its statements depend on the
 * servers' version and on whether a service has a ProxySQL publisher. See
 * docs/concepts/routing.md#publishers.
 *
 * <p>With a publisher, ProxySQL's monitor must select no servers: a server whose disk hangs keeps
 * read_only off, so the two would undo each other's changes.
 *
 * @param version the oldest version of the services' servers; empty if unknown
 */
record ProxySqlScript(
    MppConfig config, List<ServiceConfig> services, Optional<ServerVersion> version) {
  static final String FILE_NAME = "proxysql.sql";

  private static final int FIRST_WRITER_HOSTGROUP = 3306;
  private static final int HOSTGROUPS_PER_SERVICE = 10;

  private static final String HEADER =
      """
      -- Run this script on the admin port (6032) of ProxySQL 2.7 or later. See docs/how-to/proxysql.md.
      -- First create a monitor account on the ACTIVE server, with the host pattern of your network:
      --   CREATE USER 'proxysql'@'10.%' IDENTIFIED BY '...';
      -- If ProxySQL has no monitor account yet:
      --   SET mysql-monitor_username='proxysql'; SET mysql-monitor_password='...';

      -- ProxySQL would repeat a write that a crash has interrupted, and could store it twice.
      SET mysql-query_retries_on_failure=0;
      -- On MariaDB, killing a session that waits for its semi-sync ACK can lose other acknowledged commits.
      SET mysql-kill_backend_connection_when_disconnect='false';
      -- New queries wait for a writer for longer than a failover or a switchover takes.
      SET mysql-connect_timeout_server_max=15000;
      SET mysql-connect_retries_on_failure=10;
      -- Clients that keep their connection drain in a switchover only with the following setting. A separate
      -- SELECT LAST_INSERT_ID() outside a transaction may then return a wrong value.
      --   SET mysql-auto_increment_delay_multiplex=0;
      -- Java drivers read system variables when they connect, which would tie them to a server connection.
      INSERT OR IGNORE INTO mysql_query_rules (rule_id, active, match_digest, multiplex, comment)
        VALUES (0, 1, '^ *SELECT +(@@[^@]+)+$', 2, 'MPP: reading system variables keeps multiplexing');
      -- Drivers choose their set-up queries by the version that ProxySQL announces.
      """;

  private static final String UNKNOWN_VERSION =
      """
      -- Set it to the version of your servers:
      --   MariaDB 10: SET mysql-server_version='5.5.5-10.11.0-MariaDB';
      --   MariaDB 11: SET mysql-server_version='11.4.0-MariaDB';
      --   MySQL:      SET mysql-server_version='8.4.0';
      """;

  private static final String MONITOR_SETTINGS =
      """

      -- Without a publisher, ProxySQL finds the writer by polling read_only. It then keeps sending writes to a
      -- former ACTIVE server whose disk hangs, and reads to drained or errant standbys. We recommend that you add
      -- a publisher to mpp.yml (publish-proxysql.yml) and generate this script again. Otherwise:
      --   GRANT SLAVE MONITOR ON *.* TO 'proxysql'@'10.%';          -- MySQL: REPLICATION CLIENT
      -- ProxySQL notices a fence within this interval (ms). An unresponsive server counts as read-only after three timeouts.
      SET mysql-monitor_read_only_interval=500;
      SET mysql-monitor_read_only_timeout=400;
      SET mysql-monitor_read_only_max_timeout_count=3;
      SET mysql-monitor_writer_is_also_reader='false';
      """;

  private static final String SERVICE_HEADER =
      """

      -- %1$s: hostgroup %2$s writes, %3$s reads.
      -- Accounts: INSERT INTO mysql_users (username, password, default_hostgroup) VALUES ('app', '...', %2$s);
      -- Send reads to hostgroup %3$s with query rules. Set retries=2 in those rules, and in no others.
      DELETE FROM mysql_servers WHERE hostgroup_id IN (%2$s, %3$s);
      DELETE FROM mysql_replication_hostgroups WHERE writer_hostgroup = %2$s;
      """;

  private static final String WITH_PUBLISHER =
      """
      -- MPP's publisher selects the writer and the readers, unless the service is in observe mode.
      """;

  private static final String WITH_MONITOR =
      """
      -- Never check super_read_only: MariaDB has no such variable.
      INSERT INTO mysql_replication_hostgroups VALUES (%2$s, %3$s, 'read_only', '%1$s');
      -- The ACTIVE server keeps a stopped replication channel. Its NULL lag would count as 60 s and stop all writes.
      INSERT OR IGNORE INTO mysql_hostgroup_attributes (hostgroup_id) VALUES (%2$s);
      UPDATE mysql_hostgroup_attributes SET hostgroup_settings = JSON_SET(COALESCE(NULLIF(hostgroup_settings, ''), '{}'), '$.monitor_slave_lag_when_null', 0) WHERE hostgroup_id = %2$s;
      """;

  private static final String FOOTER =
      """

      LOAD MYSQL VARIABLES TO RUNTIME;
      LOAD MYSQL SERVERS TO RUNTIME;
      LOAD MYSQL USERS TO RUNTIME;
      LOAD MYSQL QUERY RULES TO RUNTIME;
      SAVE MYSQL VARIABLES TO DISK;
      SAVE MYSQL SERVERS TO DISK;
      SAVE MYSQL USERS TO DISK;
      SAVE MYSQL QUERY RULES TO DISK;
      """;

  String render() {
    StringBuilder script = new StringBuilder(HEADER);
    script.append(
        version
            .map(known -> "SET mysql-server_version='" + known.greetingText() + "';\n")
            .orElse(UNKNOWN_VERSION));
    if (services.stream().anyMatch(service -> findPublisher(service).isEmpty())) {
      script.append(MONITOR_SETTINGS);
    }
    for (int i = 0; i < services.size(); i++) {
      script.append(renderService(services.get(i), defaultWriterHostgroup(i)));
    }
    return script.append(FOOTER).toString();
  }

  /** Skips hostgroups that another service's publisher uses. */
  private int defaultWriterHostgroup(int serviceIndex) {
    int writers = FIRST_WRITER_HOSTGROUP + HOSTGROUPS_PER_SERVICE * serviceIndex;
    while (isPublishedTo(writers) || isPublishedTo(writers + 1)) {
      writers += HOSTGROUPS_PER_SERVICE * services.size();
    }
    return writers;
  }

  private boolean isPublishedTo(int hostgroup) {
    return config.publish().stream()
        .anyMatch(
            target ->
                target.settings() instanceof PublishConfig.ProxySql proxy
                    && (proxy.writerHostgroup() == hostgroup
                        || proxy.readerHostgroup() == hostgroup));
  }

  private String renderService(ServiceConfig service, int defaultWriters) {
    Optional<PublishConfig.ProxySql> publisher = findPublisher(service);
    int writers = publisher.map(PublishConfig.ProxySql::writerHostgroup).orElse(defaultWriters);
    int readers = publisher.map(PublishConfig.ProxySql::readerHostgroup).orElse(writers + 1);
    StringBuilder text =
        new StringBuilder(
            (SERVICE_HEADER + (publisher.isPresent() ? WITH_PUBLISHER : WITH_MONITOR))
                .formatted(service.name().name(), writers, readers));
    long lagLimitSeconds = publisher.isPresent() ? 0 : config.readLagLimit().toSeconds();
    if (publisher.isEmpty() && version.filter(ProxySqlScript::lacksShowSlaveStatus).isPresent()) {
      text.append("-- ProxySQL 2.7 cannot check the lag of MySQL 8.4 and later.\n");
      lagLimitSeconds = 0;
    }
    for (ServerAddress server : serversOf(service)) {
      text.append(
          "INSERT INTO mysql_servers (hostgroup_id, hostname, port, max_replication_lag) VALUES (%s, '%s', %s, %s);\n"
              .formatted(readers, server.host(), server.port(), lagLimitSeconds));
    }
    return text.toString();
  }

  private static boolean lacksShowSlaveStatus(ServerVersion version) {
    return !version.mariaDb() && (version.major() > 8 || version.minor() >= 4);
  }

  /** Returns the settings of the service's first ProxySQL publisher. */
  private Optional<PublishConfig.ProxySql> findPublisher(ServiceConfig service) {
    return config.publish().stream()
        .filter(target -> target.service().equals(service.name()))
        .map(PublishConfig::settings)
        .filter(PublishConfig.ProxySql.class::isInstance)
        .map(PublishConfig.ProxySql.class::cast)
        .findFirst();
  }

  static List<ServerAddress> serversOf(ServiceConfig service) {
    return service.sites().stream()
        .flatMap(site -> site.pool().servers().stream())
        .map(PoolConfig.Member::address)
        .toList();
  }
}
