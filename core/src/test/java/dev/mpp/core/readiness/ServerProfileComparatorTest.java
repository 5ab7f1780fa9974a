package dev.mpp.core.readiness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.check.Finding;
import dev.mpp.core.check.Severity;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.readiness.ServerProfile.Kind;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Tests which differences between the ACTIVE server and a standby are reported, and their wording.
 */
final class ServerProfileComparatorTest {
  private static ServerProfile server(
      int id, String version, Map<Kind, Map<String, String>> sections) {
    return ServerProfileBuilder.builder()
        .service(new ServiceName("mysql.eraser.test"))
        .address(new ServerAddress("10.0.0." + id, 3306))
        .version(version)
        .sections(sections)
        .build();
  }

  private static List<Finding> compareSettings(
      String version, Map<String, String> active, Map<String, String> other) {
    return ServerProfileComparator.compare(
        server(1, "11.4.5-MariaDB-log", Map.of(Kind.SETTING, active)),
        server(2, version, Map.of(Kind.SETTING, other)));
  }

  private static List<Finding> compare(
      Kind kind, Map<String, String> active, Map<String, String> other) {
    return ServerProfileComparator.compare(
        server(1, "8.0.33", sectionsWith(kind, active)),
        server(2, "8.0.33", sectionsWith(kind, other)));
  }

  private static Map<Kind, Map<String, String>> sectionsWith(
      Kind kind, Map<String, String> values) {
    Map<Kind, Map<String, String>> sections = new HashMap<>();
    sections.put(Kind.ACCOUNT, Map.of("'a'@'%'", ""));
    sections.put(kind, values);
    return sections;
  }

  private static List<String> describe(List<Finding> findings) {
    return findings.stream()
        .map(d -> d.severity() + " " + d.check() + " " + d.description())
        .toList();
  }

  @Test
  void reportsAuthenticationPluginMissingInOtherVersion() {
    var accounts = Map.of("'a'@'%'", "login=native;TLS=", "'b'@'%'", "login=sha2;TLS=");
    var before = Map.of("native", "authentication", "sha2", "authentication", "other", "audit");
    List<Finding> findings =
        ServerProfileComparator.compare(
            server(1, "8.0.33", Map.of(Kind.ACCOUNT, accounts, Kind.PLUGIN, before)),
            server(2, "8.4.2", Map.of(Kind.ACCOUNT, accounts, Kind.PLUGIN, Map.of("sha2", ""))));
    assertEquals(
        List.of(
            "ERROR ACCOUNT 'a'@'%' cannot log in to the standby, because native is not"
                + " active there",
            "NOTICE VERSION it runs 8.4.2, but the ACTIVE server runs 8.0.33"),
        describe(findings));
  }

  @Test
  void ignoresSettingsExpectedToDiffer() {
    Map<String, String> active = new HashMap<>();
    Map<String, String> standby = new HashMap<>();
    for (String name :
        List.of(
            "read_only",
            "super_read_only",
            "server_id",
            "server_uuid",
            "hostname",
            "report_host",
            "datadir",
            "pid_file",
            "gtid_slave_pos",
            "gtid_binlog_state",
            "slave_connections_needed_for_purge",
            "rpl_semi_sync_master_enabled",
            "rpl_semi_sync_source_enabled",
            "relay_log_basename",
            "auto_increment_offset",
            "innodb_buffer_pool_load_at_startup",
            "system_time_zone")) {
      active.put(name, "1");
      standby.put(name, "2");
    }
    assertEquals(List.of(), describe(compareSettings("11.4.5-MariaDB-log", active, standby)));
  }

  @Test
  void ignoresFlushSettingThatPromotionChanges() {
    String flush = "innodb_flush_log_at_trx_commit";
    String version = "11.4.5-MariaDB-log";
    assertEquals(List.of(), compareSettings(version, Map.of(flush, "3"), Map.of(flush, "1")));
    assertEquals(1, compare(Kind.SETTING, Map.of(flush, "3"), Map.of(flush, "1")).size());
    assertEquals(1, compareSettings(version, Map.of(flush, "3"), Map.of(flush, "2")).size());
    assertEquals(1, compareSettings(version, Map.of(flush, "1"), Map.of(flush, "3")).size());
  }

  @Test
  void reportsDuplicateServerId() {
    Map<String, String> same = Map.of("server_id", "7", "server_uuid", "");
    List<String> lines = describe(compareSettings("11.4.5-MariaDB-log", same, same));
    assertEquals(1, lines.size(), lines::toString);
    assertTrue(
        lines
            .getFirst()
            .startsWith("ERROR SERVER_ID it has the same server_id as the ACTIVE server (7)"));
  }

  @Test
  void sortsBySeverityAndFormatsSizes() {
    List<Finding> findings =
        compareSettings(
            "11.4.5-MariaDB-log",
            Map.of(
                "innodb_buffer_pool_size",
                "68719476736",
                "sql_mode",
                "A,B",
                "long_query_time",
                "1"),
            Map.of(
                "innodb_buffer_pool_size", "134217728", "sql_mode", "B,C", "long_query_time", "2"));
    assertEquals(
        List.of(
            "ERROR SQL_MODE sql_mode lacks A, and has C in addition: statements may"
                + " fail or store different values after a failover",
            "WARNING INNODB_BUFFER_POOL_SIZE innodb_buffer_pool_size is 128 MiB, but 64"
                + " GiB on the ACTIVE server: the standby may need more disk reads",
            "NOTICE LONG_QUERY_TIME long_query_time is 2, but 1 on the ACTIVE server"),
        describe(findings));
  }

  @Test
  void comparesOnlyImportantSettingsAcrossVersions() {
    List<Finding> findings =
        compareSettings(
            "10.11.6-MariaDB",
            Map.of("max_connections", "500", "eq_range_index_dive_limit", "200"),
            Map.of("max_connections", "100", "eq_range_index_dive_limit", "0"));
    assertEquals(
        List.of("VERSION", "MAX_CONNECTIONS"),
        findings.stream().map(finding -> finding.check().name()).toList());
    assertEquals(Severity.ERROR, findings.getFirst().severity());
  }

  @Test
  void treatsSaltedPasswordsAsIncomparable() {
    List<Finding> findings =
        compare(
            Kind.ACCOUNT,
            Map.of("'a'@'%'", "login=caching_sha2_password;salted=123", "'b'@'%'", "password=1"),
            Map.of("'a'@'%'", "login=caching_sha2_password;salted=456", "'b'@'%'", "password=2"));
    assertEquals(
        List.of("ACCOUNT", "PASSWORD"),
        findings.stream().map(finding -> finding.check().name()).toList());
    assertEquals(
        "'b'@'%' has a different password on the standby", findings.getFirst().description());
    assertEquals(Severity.NOT_CHECKED, findings.getLast().severity());
  }

  @Test
  void ignoresEventThatIsEnabledOnPromotion() {
    Map<String, String> on = Map.of("app.e", "state=ENABLED;text=1");
    assertEquals(
        List.of(),
        describe(compare(Kind.EVENT, on, Map.of("app.e", "state=ENABLED_ON_PROMOTION;text=1"))));
    assertEquals(
        List.of(
            "ERROR EVENT the event app.e is replica-side disabled on the standby,"
                + " but enabled on the ACTIVE server: it would not run the same way after a failover"),
        describe(compare(Kind.EVENT, on, Map.of("app.e", "state=REPLICA_SIDE_DISABLED;text=1"))));
  }

  /** An outside source's event keeps the state in which it has reached each server. */
  @Test
  void ignoresStateOfEventThatRunsNowhere() {
    Map<String, String> off = Map.of("app.e", "state=DISABLED;text=1");
    assertEquals(
        List.of(), compare(Kind.EVENT, Map.of("app.e", "state=ENABLED_ON_PROMOTION;text=1"), off));
    assertEquals(
        List.of(), compare(Kind.EVENT, off, Map.of("app.e", "state=REPLICA_SIDE_DISABLED;text=1")));
    assertEquals(1, compare(Kind.EVENT, off, Map.of("app.e", "state=ENABLED;text=1")).size());
  }

  @Test
  void reportsDefinitionRatherThanExpectedStateOfEvent() {
    assertEquals(
        List.of(
            "ERROR EVENT the event app.e is defined differently on the standby: it would not run the same way after a failover"),
        describe(
            compare(
                Kind.EVENT,
                Map.of("app.e", "state=ENABLED;text=1"),
                Map.of("app.e", "state=ENABLED_ON_PROMOTION;text=2"))));
  }

  @Test
  void ignoresSaltedPasswordOfLocalAccount() {
    String root = "'root'@'localhost'";
    assertEquals(
        List.of(), compare(Kind.ACCOUNT, Map.of(root, "salted=1"), Map.of(root, "salted=2")));
  }

  @Test
  void groupsManyFindingsOfOneKind() {
    Map<String, String> events = new HashMap<>();
    for (int i = 0; i < 100; i++) {
      events.put("app.e" + i, "state=ENABLED;text=x");
    }
    List<Finding> findings = compare(Kind.EVENT, events, Map.of());
    assertEquals(1, findings.size());
    assertTrue(
        findings.getFirst().description().startsWith("100 occurrences: event app.e0, "),
        describe(findings).toString());
  }

  @Test
  void omitsGrantsOfMissingAccount() {
    assertEquals(
        List.of("ERROR GRANT 'a'@'%' on app.*: privileges are missing on the standby"),
        describe(
            compare(
                Kind.GRANT,
                Map.of("'a'@'%' on app.*", "1", "'gone'@'%' on app.*", "1"),
                Map.of())));
  }

  @Test
  void reportsUnreadSectionAsNotCompared() {
    ServerProfile active = server(1, "8.0.33", Map.of(Kind.ACCOUNT, Map.of("'a'@'%'", "")));
    ServerProfile standby =
        server(2, "8.0.33", Map.of()).withSkippedCheck("accounts", "mpp mysql prepare");
    assertEquals(
        List.of("NOT_CHECKED COMPARISON 10.0.0.2:3306: accounts not compared"),
        describe(ServerProfileComparator.compare(active, standby)));
  }

  @Test
  void reportsLagAndLowDiskSpace() {
    ServerProfile active =
        server(1, "8.0.33", Map.of()).withMeasurement(ServerProfile.DISK, 500L << 30);
    ServerProfile standby =
        server(2, "8.0.33", Map.of())
            .withMeasurement(ServerProfile.DISK, 20L << 30)
            .withMeasurement(ServerProfile.LAG, 340);
    assertEquals(
        List.of("LAG", "DISK"),
        ServerProfileComparator.compare(active, standby).stream()
            .map(finding -> finding.check().name())
            .toList());
    assertEquals(
        List.of(),
        describe(
            ServerProfileComparator.compare(active, active.withMeasurement(ServerProfile.LAG, 3))));
  }

  @Test
  void warnsOnlyAboutMuchEmptierBufferPool() {
    assertEquals(
        List.of(
            "WARNING COLD_CACHE its buffer pool holds about 32 MiB, compared with 288 MiB on the"
                + " ACTIVE server, so reads may be slow after a promotion"),
        compareCachedMebibytes(288, 32));
    assertEquals(List.of(), compareCachedMebibytes(96, 0));
    assertEquals(List.of(), compareCachedMebibytes(8_192, 5_120));
    assertEquals(List.of(), compareCachedMebibytes(32, 288));
  }

  private static List<String> compareCachedMebibytes(long active, long standby) {
    return describe(
        ServerProfileComparator.compare(
            server(1, "8.0.33", Map.of()).withMeasurement(ServerProfile.CACHED, active << 20),
            server(2, "8.0.33", Map.of()).withMeasurement(ServerProfile.CACHED, standby << 20)));
  }

  @Test
  void blocksWhenDemotedServerWouldNotVerifyItsSource() {
    var verifying = new ChannelOptions("repl", true, "/etc/ca.pem", true, false).toProfileSection();
    var trusting = new ChannelOptions("repl", true, "", false, false).toProfileSection();
    assertEquals(List.of(), compare(Kind.CHANNEL_OPTIONS, verifying, verifying));
    assertEquals(
        List.of(
            "ERROR REPLICATION_TLS certificate verification for replication is VERIFY_IDENTITY, but would be NONE on the ACTIVE server after a demotion"),
        describe(compare(Kind.CHANNEL_OPTIONS, trusting, verifying)));
    assertTrue(compare(Kind.CHANNEL_OPTIONS, Map.of(), trusting).getFirst().isError());
  }

  @Test
  void reportsOutsideChannelWithOtherFilters() {
    Map<String, String> filtered = Map.of("feed", "replicate_do_db=shop");
    assertEquals(List.of(), compare(Kind.OUTSIDE_CHANNEL, filtered, filtered));
    assertTrue(compare(Kind.OUTSIDE_CHANNEL, filtered, Map.of("feed", "")).getFirst().isError());
  }

  @Test
  void doesNotBlockSwitchoverToStandbyWithSaferSettings() {
    var unsafe = Map.of("log_slave_updates", "OFF", "sync_binlog", "0");
    var safe = Map.of("log_slave_updates", "ON", "sync_binlog", "1");
    assertTrue(compare(Kind.SETTING, unsafe, safe).stream().noneMatch(Finding::isError));
    assertTrue(
        compare(Kind.SETTING, unsafe, safe)
            .getFirst()
            .remedy()
            .toString()
            .startsWith("keep this value"));
    assertEquals(2, compare(Kind.SETTING, safe, unsafe).stream().filter(Finding::isError).count());
  }
}
