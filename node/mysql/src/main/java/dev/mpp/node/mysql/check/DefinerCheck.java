package dev.mpp.node.mysql.check;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.check.Finding.Fix;
import dev.mpp.core.text.PlainText;
import dev.mpp.node.mysql.check.AdministratorRoles.Administrator;
import dev.mpp.node.mysql.check.ServerCheck.Requirements;
import dev.mpp.node.mysql.sql.PrepareSql;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.sql.StoredProcedures;
import java.sql.SQLException;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Warns about MariaDB procedures and events that have {@code READ_ONLY ADMIN} from their definer.
 * They write on a fenced server, whoever calls them, and those commits are lost. {@link
 * AdministratorRoles} normally remove the cause.
 */
final class DefinerCheck implements Check {
  private static final CheckId DEFINERS = new CheckId("DEFINERS");

  /** What ends a program's bypass. */
  private enum Remedy {
    /** The definer is a role, PUBLIC has the privilege, or the account must keep its grant. */
    OTHER_DEFINER,
    PREPARE,
    REVOCATION_BY_NODE
  }

  @Override
  public CheckId id() {
    return DEFINERS;
  }

  @Override
  public void run(CheckContext context, Requirements requirements) throws SQLException {
    List<Map<String, String>> programs =
        context.isMariaDb() ? listPrograms(context, requirements) : List.of();
    if (programs.isEmpty()) {
      return;
    }
    AdministratorRoles roles = AdministratorRoles.read(context, requirements.managerUser());
    Map<Remedy, Set<String>> namesByRemedy = new EnumMap<>(Remedy.class);
    for (Map<String, String> program : programs) {
      namesByRemedy
          .computeIfAbsent(chooseRemedy(program, roles, requirements), _ -> new TreeSet<>())
          .add(Rows.text(program, "name"));
    }
    for (Map.Entry<Remedy, Set<String>> entry : namesByRemedy.entrySet()) {
      String names = PlainText.sanitizeLine(String.join(", ", entry.getValue()), 400);
      context.add(describe(context, entry.getKey(), names));
    }
  }

  private static Remedy chooseRemedy(
      Map<String, String> program, AdministratorRoles roles, Requirements requirements) {
    String holder = Rows.text(program, "user") + "@" + Rows.text(program, "host");
    if (!AdministratorRolePlanner.isEligible(holder, requirements)) {
      // An older schema does not name the holder.
      return program.containsKey("user") ? Remedy.OTHER_DEFINER : Remedy.PREPARE;
    }
    return roles.hasRepairAccount()
            && roles.find(holder).filter(Administrator::isSupplied).isPresent()
        ? Remedy.REVOCATION_BY_NODE
        : Remedy.PREPARE;
  }

  private static Finding describe(CheckContext context, Remedy remedy, String names)
      throws SQLException {
    String problem =
        "these procedures and events can write on a fenced server with their definers' privileges: "
            + names;
    return switch (remedy) {
      case OTHER_DEFINER ->
          Finding.warning(
              DEFINERS,
              problem,
              "use a definer that is an ordinary account, or ALTER PROCEDURE … SQL SECURITY"
                  + " INVOKER. If PUBLIC has READ_ONLY ADMIN, revoke it");
      case PREPARE ->
          Finding.warning(DEFINERS, problem, CheckContext.PREPARE_REMEDY).withFix(Fix.PREPARE);
      case REVOCATION_BY_NODE ->
          context.inspection().isPresent() || StoredProcedures.hasBeenManaged(context.connection())
              ? Finding.warning(
                  DEFINERS,
                  problem,
                  "MPP corrects this while it manages the service: resume a paused service, and"
                      + " finish any upgrade of the nodes")
              : Finding.passed(
                  DEFINERS,
                  "these procedures and events will obey read_only once MPP manages the service: "
                      + names);
    };
  }

  /** Other checks report an outdated schema, and an account that cannot read the grant tables. */
  private static List<Map<String, String>> listPrograms(
      CheckContext context, Requirements requirements) throws SQLException {
    if (context.inspection().isPresent()) {
      return ServerError.UNKNOWN_PROCEDURE.defaultOnError(
          List.of(),
          () -> Rows.queryRows(context.connection(), "CALL mpp.describe_bypassing_procedures()"));
    }
    return new ServerAccounts(context, requirements.managerUser()).canListAccounts()
        ? Rows.queryRows(context.connection(), PrepareSql.bypassingProgramsQuery())
        : List.of();
  }
}
