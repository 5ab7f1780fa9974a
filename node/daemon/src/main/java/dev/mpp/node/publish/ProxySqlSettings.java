package dev.mpp.node.publish;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerVersion;
import dev.mpp.node.config.PublishConfig;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Finds the runtime settings with which ProxySQL repeats or loses writes, or stops carrying them.
 * Changes nothing, because most of these settings also apply to other services. Not thread-safe.
 * See docs/concepts/routing.md#publishers.
 *
 * <p>Unsafe settings are reported and not changed, because the instance may serve other databases.
 */
final class ProxySqlSettings {
  private static final String RETRIES = "mysql-query_retries_on_failure";
  private static final String KILL = "mysql-kill_backend_connection_when_disconnect";
  private static final String TIMEOUT = "mysql-default_query_timeout";
  private static final String VERSION = "mysql-server_version";
  private static final String NULL_LAG = "mysql-monitor_slave_lag_when_null";

  /** Twice the default lease. By then, a server that waits for an ACK has been fenced. */
  private static final int MIN_TIMEOUT_MILLIS = 12_000;

  private final ProxySqlAdminSession session;
  private final int writerHostgroup;
  private final Map<String, String> variables = new HashMap<>();
  private final List<String> findings = new ArrayList<>();

  private ProxySqlSettings(ProxySqlAdminSession session, int writerHostgroup) {
    this.session = session;
    this.writerHostgroup = writerHostgroup;
  }

  /**
   * Returns each unsafe setting with its consequence and remedy.
   *
   * @param version the version of the service's servers; empty if unknown
   * @param servers the servers that need a row in one of the hostgroups
   */
  static List<String> findUnsafe(
      ProxySqlAdminSession session,
      PublishConfig.ProxySql config,
      Optional<ServerVersion> version,
      List<ServerAddress> servers)
      throws IOException {
    var settings = new ProxySqlSettings(session, config.writerHostgroup());
    settings.readVariables();
    settings.checkRetries();
    if (version.filter(ServerVersion::mariaDb).isPresent()) {
      settings.checkKills();
    }
    settings.checkReplicationHostgroup();
    settings.checkLagLimit();
    version.ifPresent(settings::checkAnnouncedVersion);
    settings.checkRows(servers, config.readerHostgroup());
    return List.copyOf(settings.findings);
  }

  /** Names the variables, because the table also holds passwords. */
  private void readVariables() throws IOException {
    session
        .execute(
            "SELECT variable_name, variable_value FROM runtime_global_variables WHERE variable_name IN ('%s')"
                .formatted(String.join("', '", RETRIES, KILL, TIMEOUT, VERSION, NULL_LAG)))
        .forEach(row -> variables.put(row.getFirst(), row.getLast()));
  }

  private void checkRetries() throws IOException {
    if (!variables.getOrDefault(RETRIES, "0").equals("0")) {
      findings.add("a crash can store a write twice (set " + RETRIES + "=0)");
    }
    findWriterRule("retries > 0")
        .ifPresent(
            rule ->
                findings.add("query rule " + rule + " can store a write twice (set retries=0)"));
  }

  /** MariaDB acknowledges other waiting commits when a session that waits for an ACK is killed. */
  private void checkKills() throws IOException {
    String loss = " sends KILL, which can lose acknowledged commits ";
    if (!variables.getOrDefault(KILL, "false").equals("false")) {
      findings.add("a disconnect" + loss + "(set " + KILL + "=false)");
    }
    String remedy = " to at least " + MIN_TIMEOUT_MILLIS + ")";
    String timeout = variables.getOrDefault(TIMEOUT, "");
    if (timeout.matches("\\d{1,9}") && Integer.parseInt(timeout) < MIN_TIMEOUT_MILLIS) {
      findings.add("the query timeout" + loss + "(raise " + TIMEOUT + remedy);
    }
    findWriterRule("timeout BETWEEN 1 AND " + (MIN_TIMEOUT_MILLIS - 1))
        .ifPresent(rule -> findings.add("query rule " + rule + loss + "(raise timeout" + remedy));
  }

  private Optional<String> findWriterRule(String condition) throws IOException {
    return session
        .execute(
            "SELECT rule_id FROM runtime_mysql_query_rules WHERE destination_hostgroup = %s AND %s LIMIT 1"
                .formatted(writerHostgroup, condition))
        .stream()
        .map(List::getFirst)
        .findFirst();
  }

  private void checkReplicationHostgroup() throws IOException {
    if (exists(
        "runtime_mysql_replication_hostgroups WHERE writer_hostgroup = " + writerHostgroup)) {
      findings.add(
          ("the monitor sends writes to a hung former ACTIVE server"
                  + " (delete hostgroup %s from mysql_replication_hostgroups)")
              .formatted(writerHostgroup));
    }
  }

  /** The ACTIVE server keeps a stopped replication channel, whose lag is NULL. */
  private void checkLagLimit() throws IOException {
    String inHostgroup = " WHERE hostgroup_id = " + writerHostgroup;
    if (variables.getOrDefault(NULL_LAG, "0").equals("0")
        || !exists("runtime_mysql_servers" + inHostgroup + " AND max_replication_lag > 0")) {
      return;
    }
    boolean overridden =
        exists("sqlite_master WHERE type = 'table' AND sql LIKE '%hostgroup_settings%'")
            && exists(
                "runtime_mysql_hostgroup_attributes"
                    + inHostgroup
                    + " AND REPLACE(hostgroup_settings, ' ', '') LIKE '%lag_when_null\":0%'");
    if (!overridden) {
      findings.add(
          "the lag check shuns the ACTIVE server (set max_replication_lag=0 in hostgroup %s)"
              .formatted(writerHostgroup));
    }
  }

  /**
   * Connector/J reads {@code transaction_isolation} from a server that announces version 8 or
   * later, which MariaDB has only since 11.1. From an older one, it reads variables that MySQL 8
   * has removed.
   */
  private void checkAnnouncedVersion(ServerVersion server) {
    String announced = variables.getOrDefault(VERSION, server.greetingText());
    boolean announcesOld = announced.startsWith("5.");
    if (server.mariaDb() ? server.major() < 11 && !announcesOld : announcesOld) {
      findings.add(
          "Java drivers cannot connect (set %s='%s')".formatted(VERSION, server.greetingText()));
    }
  }

  /** SAVE MYSQL SERVERS FROM RUNTIME deletes the rows of unfit readers. */
  private void checkRows(List<ServerAddress> servers, int readerHostgroup) throws IOException {
    List<List<String>> rows =
        session.execute(
            "SELECT hostname, port FROM mysql_servers WHERE hostgroup_id IN (%s, %s)"
                .formatted(writerHostgroup, readerHostgroup));
    for (ServerAddress server : servers) {
      if (!rows.contains(List.of(server.host(), Integer.toString(server.port())))) {
        findings.add(
            "writes cannot follow a failover to %s (add it to hostgroup %s)"
                .formatted(server, readerHostgroup));
      }
    }
  }

  private boolean exists(String rows) throws IOException {
    return !session.execute("SELECT 1 AS found FROM " + rows + " LIMIT 1").isEmpty();
  }
}
