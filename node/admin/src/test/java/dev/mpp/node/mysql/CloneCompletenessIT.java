package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.fail;

import dev.mpp.node.admin.copy.ServerReseeder;
import dev.mpp.node.admin.copy.ServerReseederBuilder;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.check.ApplicationTable;
import dev.mpp.node.mysql.check.EmptyTableComparison;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that MySQL's CLONE, which copies only InnoDB data, is complete or refused. */
@WithMySql
class CloneCompletenessIT extends RealServerTestBase {
  private static final Duration COPY_TIMEOUT = Duration.ofMinutes(2);

  private ServerProcess donor;
  private ServerProcess recipient;

  CloneCompletenessIT() {
    super(COPY_TIMEOUT);
  }

  @BeforeEach
  void startServers() throws Exception {
    donor = startPrepared(1, "--federated");
    recipient = startPrepared(2, "--federated");
    donor.execute("SET GLOBAL read_only = 0");
  }

  @Test
  void namesExactlyTheTablesThatWouldBeDamaged() throws Exception {
    donor.execute(
        """
        USE app; CREATE TABLE unused (v INT) ENGINE = MyISAM; CREATE TABLE sink (v INT) ENGINE = BLACKHOLE;
        CREATE TABLE remote (v INT) ENGINE = FEDERATED CONNECTION = 'mysql://nobody@127.0.0.1:%d/app/t';
        CREATE VIEW v AS SELECT 1"""
            .formatted(donor.address().port()));
    checkPreconditions(ServerProcess.ROOT);

    donor.execute(
        """
        USE app; CREATE TABLE `a``b` (v INT) ENGINE = MyISAM; INSERT INTO `a``b` VALUES (1);
        CREATE TABLE archived (v INT) ENGINE = ARCHIVE; CREATE TABLE cache (v INT) ENGINE = MEMORY;
        CREATE TABLE counted (id SERIAL) ENGINE = MyISAM; INSERT INTO counted VALUES (); DELETE FROM counted;
        CREATE TABLE merged (v INT) ENGINE = MERGE UNION (unused)""");
    assertContains(
        assertThrows(IOException.class, () -> checkPreconditions(ServerProcess.ROOT)).getMessage(),
        ": app.a`b (MyISAM), app.archived (ARCHIVE), app.cache (MEMORY), app.counted (MyISAM), app.merged (MRG_MYISAM).");

    var cloner = new Credentials("cloner", () -> "c", ServerProcess.TLS);
    for (ServerProcess server : List.of(donor, recipient)) {
      server.executeLocally(
          "CREATE USER cloner IDENTIFIED BY 'c';"
              + " GRANT CLONE_ADMIN, SYSTEM_VARIABLES_ADMIN, BACKUP_ADMIN ON *.* TO cloner");
    }
    for (String grants :
        List.of(
            "DO 0",
            "SET GLOBAL partial_revokes = ON; GRANT SELECT ON *.* TO cloner; REVOKE SELECT ON app.* FROM cloner")) {
      donor.executeLocally(grants);
      assertContains(
          assertThrows(IOException.class, () -> checkPreconditions(cloner)).getMessage(),
          "needs SELECT ON *.*");
    }
  }

  @Test
  void rejectsCloneOfTablesThatAppearedAfterTheLastCheck() throws Exception {
    ServerReseeder reseeder = createReseeder(ServerProcess.ROOT);
    var _ =
        reseeder.reseed(closeLater(recipient.openAdminSession()), COPY_TIMEOUT, this::addTables);
    await("the clone has shut down", () -> !recipient.isAlive());
    recipient.restart();
    assertEquals(0, recipient.countRows("app.late"));
    var comparison =
        new EmptyTableComparison(
            closeLater(recipient.openAdminSession()), closeLater(donor.openAdminSession()));
    assertEquals(
        "app.archived (ARCHIVE), app.late (MyISAM), app.merged (MRG_MYISAM)",
        ApplicationTable.describe(comparison.findEmptyTables(_ -> true)));

    // The copy stays incomplete even if the donor no longer has such tables.
    donor.execute(
        "ALTER TABLE app.merged ENGINE = InnoDB; ALTER TABLE app.late ENGINE = InnoDB; DROP TABLE app.archived");
    assertContains(
        assertThrows(IOException.class, () -> reseeder.awaitReadOnly(COPY_TIMEOUT)).getMessage(),
        "stays out of service",
        "app.archived (ARCHIVE), app.late (MyISAM)");

    var _ = reseeder.reseed(closeLater(recipient.openAdminSession()), COPY_TIMEOUT, () -> {});
    await("the clone has shut down", () -> !recipient.isAlive());
    recipient.restart();
    reseeder.awaitReadOnly(COPY_TIMEOUT).close();
    assertEquals(1, recipient.countRows("app.late"));
    assertEquals(1, recipient.countRows("app.merged"));
  }

  @Test
  void refusesWhatCloneWouldRejectBeforeTouchingTheRecipient() throws Exception {
    donor.execute("SET GLOBAL character_set_server = latin2");
    assertRefusedEarly("character_set_server");
    donor.execute("SET GLOBAL character_set_server = DEFAULT");
    recipient.execute("SET GLOBAL max_allowed_packet = 1048576");
    assertRefusedEarly("max_allowed_packet");
    recipient.execute("SET GLOBAL max_allowed_packet = DEFAULT");

    checkPreconditions(ServerProcess.ROOT);
    assertEquals("", recipient.queryValue("SELECT COALESCE(@@clone_valid_donor_list, '')"));
    assertEquals(3, recipient.countRows("app.locks"));
  }

  /** Both the first checks and those after a prompt must refuse. */
  private void assertRefusedEarly(String reason) throws Exception {
    try (ServerSession session = recipient.openAdminSession()) {
      ServerReseeder reseeder = createReseeder(ServerProcess.ROOT);
      Runnable takeOut = () -> fail("the recipient was taken out of service");
      assertContains(
          assertThrows(IOException.class, () -> reseeder.reseed(session, COPY_TIMEOUT, takeOut))
              .getMessage(),
          "nothing was erased",
          reason);
      assertContains(
          assertThrows(IOException.class, () -> reseeder.checkPreconditions(session)).getMessage(),
          reason);
    }
  }

  private void addTables() {
    assertDoesNotThrow(
        () ->
            donor.execute(
                "CREATE TABLE app.late (v INT) ENGINE = MyISAM; INSERT INTO app.late VALUES (1);"
                    + " CREATE TABLE app.archived (v INT) ENGINE = ARCHIVE;"
                    + " CREATE TABLE app.merged (v INT) ENGINE = MERGE UNION (app.late)"));
  }

  private ServerReseeder createReseeder(Credentials account) {
    return ServerReseederBuilder.builder()
        .server(recipient.address())
        .donor(donor.address())
        .adminAccount(account)
        .manager(MANAGER)
        .connectTimeout(DEFAULT_TIMEOUT)
        .requireTls(false)
        .build();
  }

  private void checkPreconditions(Credentials account) throws IOException {
    ServerReseeder reseeder = createReseeder(account);
    try (ServerSession session = reseeder.openAdminSession(recipient.address())) {
      assertEquals(donor.address(), reseeder.checkPreconditions(session).donor());
    }
  }
}
