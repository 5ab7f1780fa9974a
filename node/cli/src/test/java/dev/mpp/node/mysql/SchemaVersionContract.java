package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mpp.core.check.Finding;
import dev.mpp.core.model.ServiceKind;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.readiness.ServerProfileBuilder;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.check.FragmentState;
import dev.mpp.node.mysql.check.RequirementsBuilder;
import dev.mpp.node.mysql.check.SchemaDowngradeException;
import dev.mpp.node.mysql.check.ServerCheck;
import dev.mpp.node.mysql.check.ServerInspector;
import dev.mpp.node.mysql.check.ServerPreparation;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.SchemaVersion;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the poll, the checks and the preparation on the schemas of other releases. */
abstract class SchemaVersionContract extends RealServerTestBase {
  private static final int CURRENT = SchemaVersion.PACKAGED.number();
  private static final int PREVIOUS_RELEASE = 34;
  private static final String NEW_COLUMN =
      "information_schema.COLUMNS WHERE TABLE_SCHEMA = 'mpp' AND COLUMN_NAME = 'note'";

  private ServerProcess other;
  private ServerProcess db;
  private MppCliFixture mpp;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    other = startPrepared(31);
    db = startPrepared(32);
    mpp = new MppCliFixture(directory, other, db);
    restoreCurrentSchema();
  }

  @AfterEach
  void restoreCurrentSchema() {
    mpp.runAsRoot("mysql", "prepare", "--all", "--allow-downgrade").assertExit(0);
  }

  /** Makes the changes that a later release could make. */
  private void installNewerSchema() throws SQLException {
    db.executeLocally(
        """
        ALTER TABLE mpp.armed ADD note VARCHAR(64) NOT NULL DEFAULT '';
        DROP PROCEDURE mpp.reschedule_dead_man;
        CREATE DEFINER = mppfence@localhost PROCEDURE mpp.reschedule_dead_man() DO 0;
        SET time_zone = '+00:00';
        ALTER DEFINER = mppfence@localhost EVENT mpp.dead_man DO SET @newer = 1;
        REVOKE DELETE ON mpp.pacing FROM mppfence@localhost;
        UPDATE mpp.version SET version = version + 1\
        """);
  }

  private static int versionOf(ServerProcess server) throws SQLException {
    return Integer.parseInt(server.queryValue("SELECT version FROM mpp.version"));
  }

  @Test
  void prepareChangesNoServerIfOneHasNewerSchema() throws Exception {
    installNewerSchema();
    other.executeLocally("UPDATE mpp.version SET version = 30");

    mpp.runAsRoot("mysql", "prepare", "--all")
        .assertExit(1)
        .assertErrContains(db.name(), "version " + (CURRENT + 1), "--allow-downgrade");
    mpp.prepare(db, "--dry-run").assertExit(1);
    mpp.prepare(db, "--narrow").assertExit(1);

    assertEquals(30, versionOf(other));
    assertEquals(CURRENT + 1, versionOf(db));
    assertEquals(1, db.countRows(NEW_COLUMN));
  }

  @Test
  void plansOfOtherCommandsRefuseNewerSchema() throws Exception {
    installNewerSchema();
    var choices =
        new ServerPreparation.Choices(
            List.of(), List.of("%"), false, Optional.empty(), false, false, false);
    try (ServerSession root = open(new Credentials("root", () -> ""))) {
      for (ServerCheck.ServerUsage usage : ServerCheck.ServerUsage.values()) {
        assertThrows(
            SchemaDowngradeException.class,
            () -> ServerPreparation.plan(root, MANAGER, requirements(usage), true, choices));
        assertThrows(
            SchemaDowngradeException.class,
            () ->
                ServerPreparation.planNodeAccounts(
                    root, MANAGER, requirements(usage), List.of("192.0.2.1")));
      }
    }
  }

  @Test
  void explicitDowngradeRestoresSchemaAndKeepsDeadManArmed() throws Exception {
    db.executeLocally("INSERT INTO mpp.armed (id, semi_sync) VALUES (1, 'saved')");
    installNewerSchema();

    mpp.prepare(db, "--allow-downgrade").assertExit(0);

    assertEquals(CURRENT, versionOf(db));
    assertEquals(0, db.countRows(NEW_COLUMN));
    assertEquals("saved", db.queryValue("SELECT semi_sync FROM mpp.armed"));
    assertEquals(List.of(), schemaFindings());
    db.executeLocally("DELETE FROM mpp.armed");
  }

  @Test
  void checksAcceptNewerSchemaButNotDisabledDeadMan() throws Exception {
    installNewerSchema();
    assertEquals(List.of("NOT_CHECKED MPP_SCHEMA"), schemaFindings());
    mpp.check(db).assertOutContains("were not compared").assertExit(0);

    db.executeLocally("ALTER DEFINER = mppfence@localhost EVENT mpp.dead_man DISABLE");
    mpp.check(db).assertOutContains("mpp.dead_man is DISABLED").assertExit(1);
  }

  @Test
  void pollReportsChangedTableOnlyInSchemaOfItsOwnVersion() throws Exception {
    db.executeLocally("ALTER TABLE mpp.armed ADD note INT");
    ManagedServerFixture server = manage(db);
    awaitPollProblem(server, "mpp.armed has [note int]");

    db.executeLocally("UPDATE mpp.version SET version = version + 1");
    server.awaitFacts("the table is accepted", facts -> facts.vitals().login().problem().isEmpty());
    assertTrue(server.facts().deadManWorking());

    db.executeLocally("DROP TABLE mpp.armed");
    awaitPollProblem(server, "mpp.armed is missing");
    assertFalse(server.facts().deadManWorking());
  }

  private static void awaitPollProblem(ManagedServerFixture server, String text) throws Exception {
    server.awaitFacts(text, facts -> facts.vitals().login().problem().contains(text));
  }

  /** Only an error of {@code MPP_SCHEMA} makes MPP say that a failover would not work. */
  @Test
  void readinessAcceptsPreviousSchemaForFailover() throws Exception {
    assumeTrue(CURRENT > PREVIOUS_RELEASE, "the previous release has the same schema");
    db.executeLocally("UPDATE mpp.version SET version = " + PREVIOUS_RELEASE);
    assertEquals(List.of("ERROR MPP_SCHEMA_VERSION"), schemaFindings());
    mpp.check(db).assertExit(1).assertOutContains("has version " + PREVIOUS_RELEASE);
  }

  @Test
  void readinessRejectsSchemaOlderThanPreviousRelease() throws Exception {
    db.executeLocally("UPDATE mpp.version SET version = " + (PREVIOUS_RELEASE - 1));
    assertEquals(List.of("ERROR MPP_SCHEMA"), schemaFindings());
  }

  /** Returns the severity and name of each readiness finding about the schema. */
  private List<String> schemaFindings() throws IOException {
    var expected =
        new ServerInspector.Expectations(
            requirements(ServerCheck.ServerUsage.CANDIDATE),
            MANAGER,
            Optional.empty(),
            Map.of(),
            Optional::empty,
            FragmentState.INSTALLED);
    var profile =
        ServerProfileBuilder.builder()
            .service(new ServiceName("db.example.com"))
            .address(db.address())
            .version("")
            .sections(Map.of())
            .build();
    try (ServerSession session = open(MANAGER)) {
      List<Finding> findings =
          new ServerInspector().inspect(session, profile, expected, System.nanoTime()).findings();
      return findings.stream()
          .filter(finding -> finding.check().name().startsWith("MPP_SCHEMA"))
          .map(finding -> finding.severity() + " " + finding.check())
          .toList();
    }
  }

  private ServerSession open(Credentials account) throws IOException {
    return ServerSession.open(db.address(), account, DEFAULT_TIMEOUT);
  }

  private ServerCheck.Requirements requirements(ServerCheck.ServerUsage usage) {
    return RequirementsBuilder.builder()
        .managerUser(MANAGER.user())
        .semiSync(true)
        .rpoZero(true)
        .blocksAccounts(false)
        .kind(ServiceKind.FAILOVER)
        .servers(Set.of(other.address()))
        .usage(usage)
        .allowedUntestedSeries(List.of())
        .adminAccounts(List.of())
        .outsideChannels(List.of())
        .build();
  }
}
