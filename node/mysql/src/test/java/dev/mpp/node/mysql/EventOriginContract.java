package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.node.mysql.account.OutsideChannels;
import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import dev.mpp.node.mysql.statements.ScheduledEventStatements;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/** Tests which events MPP enables, and the rows of {@code mpp.canary} in which it records that. */
abstract class EventOriginContract extends RealServerPairTestBase {
  /** Begins like the keys of the markers. */
  private static final String SERVICE = "events.example.com";

  private static final String MARKERS = "mpp.canary WHERE service LIKE 'event %'";
  private static final Duration HEARTBEAT = millis(500);

  /** Several of the rounds in which MPP checks the events. */
  private static final Duration TIMEOUT = seconds(60);

  private ServerProcess source;
  private volatile List<String> channels = List.of();
  private long epoch;

  @Test
  void outsideEventsStayDisabledUntilTheyAreTakenOver() throws Exception {
    startService(HEARTBEAT);
    pollUntil(
        firstManaged,
        "the record exists",
        () -> second.countRows("mpp.canary WHERE service = 'events'") == 1);
    source.execute(
        "CREATE EVENT app.booking ON SCHEDULE EVERY 1 SECOND DO"
            + " INSERT INTO app.fees VALUES (UUID(), @@server_id);"
            + createDaily("old_name"));
    first.execute(createDaily("tidy"));
    pollUntil(
        firstManaged,
        "MPP has seen the events",
        () -> second.countRows(MARKERS) == 2 || enabledEvents(first).contains("booking"));
    assertEquals("inherited,tidy", enabledEvents(first));
    assertEquals("", problem(firstManaged));

    // These changes follow the record. The channel has never seen the source's new ID.
    source.execute("SET GLOBAL server_id = 10");
    source.execute(createDaily("late") + "; ALTER EVENT app.old_name RENAME TO app.new_name");
    first.execute(createDaily("fresh"));
    awaitEvents(second, "booking,fresh,inherited,late,new_name,tidy");
    first.kill();
    source.execute(createDaily("outage"));
    secondManaged.preparePromotion();
    promote(secondManaged);
    pollUntil(secondManaged, "the channel resumes", () -> allEvents(second).contains("outage"));
    pollUntil(secondManaged, "all four are marked", () -> second.countRows(MARKERS) == 4);
    awaitEnabled(second, "fresh,inherited,tidy");
    assertEquals("", problem(secondManaged));
    pollUntil(secondManaged, "the source books", () -> second.countRows("app.fees") > 0);
    assertEquals(0, second.countRows("app.fees WHERE booked_by < 9"));

    channels = List.of();
    second.controlChannel("STOP", "feed");
    second.execute(byFlavor("RESET SLAVE 'feed' ALL", "RESET REPLICA ALL FOR CHANNEL 'feed'"));
    second.execute("ALTER EVENT app.booking ENABLE");
    await(
        TIMEOUT,
        "only the three other markers are left of the outside source",
        () -> second.countRows("mpp.canary WHERE epoch = 0 AND service <> 'events'") == 3);
    secondManaged.fence();
    promote(secondManaged);
    awaitEnabled(second, "booking,fresh,inherited,tidy");
  }

  /** The first server has what release 0.1.0 leaves behind, and its node records nothing. */
  @Test
  void switchoverDisablesOutsideEventThatWasEnabledWrongly() throws Exception {
    startService(Duration.ZERO);
    first.execute("INSERT INTO mpp.canary (service, epoch, site) VALUES ('events', 0, '')");
    source.execute(createDaily("booking"));
    pollUntil(firstManaged, "it arrives", () -> allEvents(second).equals("booking,inherited"));
    first.executeUnlogged("ALTER EVENT app.booking ENABLE");
    firstManaged.fence();
    secondManaged.awaitCaughtUpWith(firstManaged);
    secondManaged.preparePromotion();
    promote(secondManaged);
    pollUntil(secondManaged, "it is marked", () -> second.countRows(MARKERS) == 1);
    awaitEnabled(second, "inherited");

    if (mariaDb) {
      source.execute(createDaily("late"));
      awaitEvents(second, "booking,inherited,late");
      try (Connection olderNode = second.connectAs(MANAGER)) {
        Rows.query(olderNode, "CALL mpp.switch_events(1)");
      }
      assertEquals("inherited", enabledEvents(second));
    }
  }

  @Test
  void reportsOutsideEventThatRunsAndRespectsDisabledEventOfDump() throws Exception {
    startService(HEARTBEAT);
    source.execute(createDaily("booking"));
    pollUntil(firstManaged, "it is marked", () -> second.countRows(MARKERS) == 1);
    first.executeUnlogged("ALTER EVENT app.booking ENABLE");
    first.execute(
        "CREATE EVENT app.dumped ON SCHEDULE EVERY 1 DAY DISABLE ON %s DO DO 1"
            .formatted(
                first.queryValue("SELECT VERSION()").matches("8\\.0\\..*|.*MariaDB.*")
                    ? "SLAVE"
                    : "REPLICA"));
    await(
        TIMEOUT,
        "the standby reports it",
        () -> problem(secondManaged).contains("ACTIVE server: app.booking"));
    first.execute("ALTER EVENT app.booking DISABLE");
    await(TIMEOUT, "it is solved", () -> problem(secondManaged).isEmpty());
    assertEquals("inherited", enabledEvents(first));
  }

  @Test
  void recordLeavesTheRowsOfServicesAlone() throws Exception {
    ServerProcess db = startPrepared(1);
    allowSwitching(db);
    db.executeLocally(
        """
        INSERT INTO mpp.canary (service, epoch, site) VALUES ('event.example.com', 7, 'events'),
          ('enabled.example.com', 7, 'a'), ('server.example.com', 7, 'a'), ('event dropped', 0, '');
        CREATE EVENT app.off ON SCHEDULE EVERY 1 DAY DISABLE DO DO 1\
        """);
    promote(manage(db, HEARTBEAT));
    await(
        TIMEOUT,
        "the obsolete marker is deleted",
        () -> db.countRows("mpp.canary WHERE service = 'event dropped'") == 0);
    assertEquals(
        "enabled.example.com,event.example.com,events.example.com,server.example.com",
        db.queryValue(
            "SELECT GROUP_CONCAT(service ORDER BY CAST(service AS BINARY)) FROM mpp.canary WHERE epoch > 0"));
    assertEquals(1, db.countRows(MARKERS));
  }

  @Test
  void enablesFirstEventOfServiceAlthoughItWasNotRecorded() throws Exception {
    ServerProcess db = startPrepared(1);
    allowSwitching(db);
    // The deletion of this row shows that MPP has seen the service without events.
    db.executeLocally("INSERT INTO mpp.canary (service, epoch, site) VALUES ('server 5', 0, '')");
    ManagedServerFixture managed = manage(db, HEARTBEAT);
    promote(managed);
    await(
        TIMEOUT,
        "MPP has looked",
        () -> db.countRows("mpp.canary WHERE service = 'server 5'") == 0);
    db.execute("DELETE FROM mpp.canary WHERE service = 'events';" + createDaily("tidy"));
    managed.facts();
    managed.fence();
    if (mariaDb) {
      awaitEnabled(db, "");
    }
    promote(managed);
    awaitEnabled(db, "tidy");
  }

  /** The first server is lost before MPP's first periodic check of the events. */
  @Test
  void failoverDirectlyAfterAdoptionEnablesOnlyOwnEvents() throws Exception {
    startServersWithSource();
    first.execute(
        "SET GLOBAL read_only = 0; CREATE EVENT app.off ON SCHEDULE EVERY 1 DAY DISABLE DO DO 1");
    first.controlChannel("START", "feed");
    source.execute(createDaily("booking"));
    manageServers(HEARTBEAT);
    awaitEvents(second, "booking,inherited,off");
    adoptFirst();
    failOverToSecond();
    awaitEnabled(second, "inherited");
    assertEquals("", problem(secondManaged));
  }

  @Test
  void failoverDirectlyAfterAdoptionEnablesFirstEventOfService() throws Exception {
    startServers();
    allowSwitching(first);
    allowSwitching(second);
    first.execute("SET GLOBAL read_only = 0");
    second.execute("SET GLOBAL log_output = 'TABLE', GLOBAL general_log = ON");
    manageServers(HEARTBEAT);
    String inventories = "mysql.general_log WHERE argument LIKE 'SELECT @@global.server_id AS id%'";
    await(TIMEOUT, "the standby has listed its events", () -> second.countRows(inventories) > 0);
    second.execute("SET GLOBAL general_log = OFF");
    adoptFirst();
    secondManaged.awaitCaughtUpWith(firstManaged);
    assertEquals(0, first.countRows("mpp.canary WHERE epoch = 0"), "nothing had to be recorded");
    first.execute(createDaily("tidy"));
    failOverToSecond();
    awaitEnabled(second, "tidy");
  }

  private void adoptFirst() {
    firstManaged.holdDeadManLock();
    firstManaged.assertSucceeds(new ServerCommand.Adopt(SERVICE, ++epoch, "a"));
  }

  private void failOverToSecond() throws Exception {
    secondManaged.awaitCaughtUpWith(firstManaged);
    first.kill();
    secondManaged.preparePromotion();
    promote(secondManaged);
  }

  /**
   * Starts a source and an ACTIVE server with a standby. The event {@code inherited} was created on
   * a server that no longer exists.
   */
  private void startService(Duration heartbeatOfFirst) throws Exception {
    startServersWithSource();
    manageServers(heartbeatOfFirst);
    promote(firstManaged);
  }

  private void startServersWithSource() throws Exception {
    source = startPrepared(9, byFlavor("--gtid-domain-id=9", ""));
    source.execute(
        "SET GLOBAL read_only = 0; CREATE TABLE app.fees (id CHAR(36) PRIMARY KEY, booked_by INT)");
    startServers();
    for (ServerProcess server : List.of(first, second)) {
      allowSwitching(server);
      server.defineChannel("feed", source);
    }
    first.execute("SET GLOBAL read_only = 0, GLOBAL server_id = 77");
    first.execute(createDaily("inherited"));
    first.execute("SET GLOBAL server_id = 1;" + first.setReadOnlySql());
    channels = List.of("feed");
  }

  private void manageServers(Duration heartbeatOfFirst) throws Exception {
    firstManaged = manage(first, heartbeatOfFirst);
    secondManaged = manage(second, HEARTBEAT);
    secondManaged.startReplication();
  }

  private void allowSwitching(ServerProcess server) throws SQLException {
    if (!mariaDb) {
      try (Connection root = server.connectAsRoot()) {
        server.executeLocally(
            "GRANT EVENT, SESSION_VARIABLES_ADMIN, %s ON *.* TO mpp@'%%'"
                .formatted(ScheduledEventStatements.definerPrivilege(root)));
      }
    }
  }

  /** MPP starts the channel only on a server that it has promoted. */
  private ManagedServerFixture manage(ServerProcess server, Duration heartbeat) throws Exception {
    return manage(
            ServerOptions.of(server.address(), SERVICE, MANAGER, seconds(2))
                .withHeartbeat(heartbeat)
                .withOutsideChannels(() -> new OutsideChannels(channels, true, false)))
        .awaitReachable();
  }

  private void promote(ManagedServerFixture server) {
    server.holdDeadManLock();
    server.assertSucceeds(new ServerCommand.MakeWritable(SERVICE, ++epoch, "a", false));
  }

  /** Polls while waiting, as a node does. */
  private void pollUntil(ManagedServerFixture server, String description, Callable<Boolean> done)
      throws Exception {
    await(
        TIMEOUT,
        description,
        () -> {
          server.poll();
          return done.call();
        });
  }

  private static String problem(ManagedServerFixture server) throws Exception {
    return server.vitals().login().problem();
  }

  private static String createDaily(String name) {
    return "CREATE EVENT app." + name + " ON SCHEDULE EVERY 1 DAY DO DO 1";
  }

  private static void awaitEvents(ServerProcess server, String names) {
    Awaitility.await().atMost(TIMEOUT).until(() -> allEvents(server), names::equals);
  }

  private static void awaitEnabled(ServerProcess server, String names) {
    Awaitility.await().atMost(TIMEOUT).until(() -> enabledEvents(server), names::equals);
  }

  private static String allEvents(ServerProcess server) throws SQLException {
    return listEvents(server, "TRUE");
  }

  private static String enabledEvents(ServerProcess server) throws SQLException {
    return listEvents(server, "STATUS = 'ENABLED'");
  }

  private static String listEvents(ServerProcess server, String condition) throws SQLException {
    return server.queryValue(
        "SELECT COALESCE(GROUP_CONCAT(EVENT_NAME ORDER BY EVENT_NAME), '')"
            + " FROM information_schema.EVENTS WHERE EVENT_SCHEMA = 'app' AND "
            + condition);
  }
}
