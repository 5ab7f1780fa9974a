package dev.mpp.node.mysql.check;

import static dev.mpp.core.model.MppCommand.mpp;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.text.Digests;
import dev.mpp.node.mysql.check.ServerCheck.Requirements;
import dev.mpp.node.mysql.sql.PrepareSql;
import dev.mpp.node.mysql.sql.Privileges;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.SchemaVersion;
import dev.mpp.node.mysql.sql.ServerCallException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Verifies everything that {@code mpp mysql prepare} installs. The version number alone proves
 * nothing after an interrupted run or a restored dump. One instance per server, confined to one
 * thread.
 */
final class InstalledSchemaCheck implements Check {
  private static final CheckId MPP_SCHEMA_VERSION = new CheckId("MPP_SCHEMA_VERSION");

  /** Digest of the last definitions that passed. Parsing the packaged SQL is the expensive part. */
  private String verifiedDigest = "";

  @Override
  public CheckId id() {
    return CheckId.MPP_SCHEMA;
  }

  /**
   * Reports errors if the {@code mpp} schema is missing, outdated or damaged. A newer schema is
   * reported as not checked. The previous release's schema has its own identifier, because an error
   * of {@link CheckId#MPP_SCHEMA} means that a failover would not work.
   */
  @Override
  public void run(CheckContext context, Requirements requirements) throws SQLException {
    SchemaVersion version = SchemaVersion.read(context.connection());
    switch (version.compatibility()) {
      case UNUSABLE -> reportProblem(context, "it is missing, or from an older version of MPP");
      case OLDER ->
          context.add(
              Finding.error(
                  MPP_SCHEMA_VERSION,
                  version.describe(),
                  CheckContext.PREPARE_REMEDY.withPrefix("on a host that has the new release,")));
      case CURRENT -> verifyObjects(context, requirements);
      case NEWER ->
          context.add(
              Finding.notChecked(
                  CheckId.MPP_SCHEMA,
                  "a newer version of MPP installed the mpp schema, so this node cannot verify it",
                  SchemaObjectCheck.NEWER_SCHEMA_REMEDY));
    }
  }

  private void verifyObjects(CheckContext context, Requirements requirements) throws SQLException {
    try {
      findProblems(context, requirements).forEach(problem -> reportProblem(context, problem));
    } catch (SQLException e) {
      ServerCallException failure = ServerCallException.of(e);
      if (failure.failure() != PollFailure.MISSING_PRIVILEGES) {
        throw e;
      }
      reportProblem(context, failure.getMessage());
    }
  }

  private static void reportProblem(CheckContext context, String problem) {
    context.add(
        Finding.error(
            CheckId.MPP_SCHEMA,
            "the mpp schema is incomplete: " + problem,
            Remedy.of(mpp("mysql prepare", context.address()))));
  }

  /**
   * Returns descriptions of missing or changed MPP objects and privileges. Skips the comparison if
   * nothing has changed since the last successful check.
   */
  private List<String> findProblems(CheckContext context, ServerCheck.Requirements requirements)
      throws SQLException {
    List<List<Map<String, String>>> installed =
        Rows.query(context.connection(), "CALL mpp.describe_schema()");
    Privileges manager = Privileges.readGranted(context.connection(), "");
    Map<String, String> event = new HashMap<>(SchemaObjects.readDeadManEvent(context));
    event.keySet().removeAll(Set.of("age", "since"));
    String digest = sha256Hex(List.of(installed, manager, event).toString());
    if (digest.equals(verifiedDigest)) {
      return List.of();
    }

    PrepareSql sql = requirements.prepareSql(context.isMariaDb());
    Set<String> damaged = new TreeSet<>(sql.tableDefinitions().keySet());
    installed.get(1).forEach(row -> damaged.remove(Rows.text(row, "name")));
    damaged.addAll(SchemaObjects.findChangedProcedures(installed.get(0), sql));
    Privileges definer =
        Privileges.parse(
            installed.get(2).stream()
                .map(
                    row ->
                        "GRANT %s ON %s TO mppfence"
                            .formatted(Rows.text(row, "privilege"), Rows.text(row, "object")))
                .toList());

    List<String> problems = new ArrayList<>();
    addUnlessEmpty(problems, "missing or changed: ", String.join(", ", damaged));
    addUnlessEmpty(
        problems, "", SchemaObjects.findEventProblem(event, sql, SchemaVersion.PACKAGED));
    addUnlessEmpty(
        problems,
        requirements.managerUser() + " lacks ",
        ServerAccounts.missingPrivileges(manager, sql, requirements.managerUser()));
    addUnlessEmpty(
        problems, "mppfence lacks ", ServerAccounts.missingPrivileges(definer, sql, "mppfence"));
    verifiedDigest = problems.isEmpty() ? digest : "";
    return problems;
  }

  private static void addUnlessEmpty(List<String> problems, String prefix, String detail) {
    if (!detail.isEmpty()) {
      problems.add(prefix + detail);
    }
  }

  private static String sha256Hex(String text) {
    return HexFormat.of().formatHex(Digests.sha256(text));
  }
}
