package dev.mpp.node.admin.copy;

import dev.mpp.node.admin.AdminSessionFactory;
import dev.mpp.node.mysql.check.ApplicationTable;
import dev.mpp.node.mysql.check.ApplicationTable.Contents;
import dev.mpp.node.mysql.check.ApplicationTable.Storage;
import dev.mpp.node.mysql.check.EmptyTableComparison;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Refuses a copy that would lack rows of the application's tables. Such a copy has the donor's GTID
 * position, so nothing else would keep it from being promoted. Methods block, change nothing, and
 * take administrators' sessions.
 */
public record CopyCompleteness(ServerReseeder reseeder, CopyMethod method) {
  private static final String MANUAL = "docs/how-to/rejoin-server.md#tables-that-a-copy-omits";

  /** The table option, which SHOW CREATE TABLE prints once the counter has advanced. */
  private static final Pattern USED_COUNTER =
      Pattern.compile("\n\\) ENGINE=\\w+ AUTO_INCREMENT=\\d+");

  /** Throws an {@link IOException} with the tables and the remedy if the method would omit any. */
  public void checkBeforeErase() throws IOException {
    try (ServerSession donor = reseeder.openAdminSession(reseeder.donor())) {
      List<ApplicationTable> omitted = findOmitted(donor, List.of());
      if (!omitted.isEmpty()) {
        throw new IOException(
            "%s would not copy these tables of %s completely, so nothing was erased: %s. %s"
                .formatted(
                    method.description(),
                    donor.address(),
                    ApplicationTable.describe(omitted),
                    describeRemedy(omitted)));
      }
    }
  }

  /** Repeats the check, because tables may have been created or filled during the copy. */
  void checkAfterCopy(ServerSession copy, ServerSession donor) throws IOException {
    List<ApplicationTable> omitted = findOmitted(donor, ApplicationTable.list(copy));
    if (!omitted.isEmpty()) {
      throw new IOException(
          "these tables were created or changed during the copy, and %s may have omitted their rows: %s. %s"
              .formatted(
                  method.description(),
                  ApplicationTable.describe(omitted),
                  describeRemedy(omitted)));
    }
  }

  /**
   * @param copiedTables the definitions that arrived, which the donor may have changed since
   */
  private List<ApplicationTable> findOmitted(
      ServerSession donor, List<ApplicationTable> copiedTables) throws IOException {
    if (!ApplicationTable.canListAll(donor)) {
      requireNoHiddenOmissions();
      return List.of();
    }
    Map<String, ApplicationTable> donorTables = new HashMap<>();
    Set<ApplicationTable> tables = new LinkedHashSet<>(ApplicationTable.list(donor));
    tables.forEach(table -> donorTables.put(table.quoted(), table));
    tables.addAll(copiedTables);
    List<ApplicationTable> omitted = new ArrayList<>();
    for (ApplicationTable table : tables) {
      if (mayOmit(table.engine(), table.storage())
          && !(table.equals(donorTables.get(table.quoted())) && hasNothingToCopy(table, donor))) {
        omitted.add(table);
      }
    }
    return omitted;
  }

  private boolean mayOmit(String engine, Storage storage) {
    return storage != Storage.ELSEWHERE
        && !method.copiesRowsOf(engine)
        && !(storage == Storage.MEMORY && reseeder.allowsEmptyMemoryTables());
  }

  /** Returns false for a MEMORY table, which must not be opened. */
  private boolean hasNothingToCopy(ApplicationTable table, ServerSession donor) throws IOException {
    if (!method.createsEmptyTableOf(table.engine())
        || table.readContents(donor) != Contents.EMPTY) {
      return false;
    }
    // The copy would issue the same AUTO_INCREMENT values again after its promotion.
    Map<String, String> definition =
        donor.query(connection -> Rows.queryRow(connection, "SHOW CREATE TABLE " + table.quoted()));
    return !USED_COUNTER.matcher(Rows.text(definition, "Create Table")).find();
  }

  /** Lets an account that can only copy proceed if MPP's procedure finds no table to examine. */
  private void requireNoHiddenOmissions() throws IOException {
    try (ServerSession manager =
        ServerSession.open(reseeder.donor(), reseeder.manager(), reseeder.connectTimeout())) {
      List<String> names =
          manager.query(connection -> Rows.query(connection, "CALL mpp.describe_server()")).stream()
              .flatMap(List::stream)
              .filter(row -> Rows.text(row, "kind").equals("ENGINE"))
              .filter(row -> mayOmit(Rows.text(row, "value"), Storage.of(Rows.text(row, "value"))))
              .map(row -> Rows.text(row, "name") + " (" + Rows.text(row, "value") + ")")
              .toList();
      if (!names.isEmpty()) {
        throw new IOException(
            "%s: the specified account needs SELECT ON *.* to check whether %s omits rows of tables such as %s (%s)"
                .formatted(reseeder.donor(), method.description(), names.getFirst(), MANUAL));
      }
    }
  }

  private String describeRemedy(List<ApplicationTable> omitted) {
    return "Run ALTER TABLE … ENGINE=InnoDB for each of them on the ACTIVE server, and repeat the command"
        + (method == CopyMethod.PHYSICAL
                && omitted.stream().allMatch(t -> CopyMethod.LOGICAL.copiesRowsOf(t.engine()))
            ? "; or make a logical copy with --seed-command ''"
            : "; or restore a backup instead")
        + (omitted.stream().anyMatch(table -> table.storage() == Storage.MEMORY)
            ? ". If the MEMORY tables may be empty, as after a restart, add --allow-empty-memory-tables"
            : "")
        + " ("
        + MANUAL
        + ")";
  }

  /** Lists the tables that have rows, for {@link #requireArrived}. Call this before the copy. */
  static List<ApplicationTable> listFilledTables(ServerSession donor) throws IOException {
    List<ApplicationTable> filled = new ArrayList<>();
    for (ApplicationTable table : ApplicationTable.list(donor)) {
      if (table.readContents(donor) == Contents.ROWS) {
        filled.add(table);
      }
    }
    return filled;
  }

  /**
   * Rejects a copy that lacks a table which had rows on the donor both before and after the copy.
   * An operator's seed command can leave out any file. An InnoDB table only has to be readable,
   * because a queue may well have been empty at the moment of the backup.
   */
  static void requireArrived(
      List<ApplicationTable> filledBefore, ServerSession copy, ServerSession donor)
      throws IOException {
    Set<ApplicationTable> donorTables = Set.copyOf(ApplicationTable.list(donor));
    Set<ApplicationTable> copiedTables = Set.copyOf(ApplicationTable.list(copy));
    List<ApplicationTable> missing = new ArrayList<>();
    for (ApplicationTable table : filledBefore) {
      if (donorTables.contains(table)
          && !(copiedTables.contains(table) && hasArrived(table, copy))
          && table.readContents(donor) == Contents.ROWS) {
        missing.add(table);
      }
    }
    if (!missing.isEmpty()) {
      throw new IOException(
          "these tables have rows on the donor, but are missing, empty or unreadable in the copy: %s. Make the seed command copy their files, or make a logical copy with --seed-command ''"
              .formatted(ApplicationTable.describe(missing)));
    }
  }

  private static boolean hasArrived(ApplicationTable table, ServerSession copy) throws IOException {
    return switch (table.readContents(copy)) {
      case ROWS, UNKNOWN -> true;
      case EMPTY -> table.uses("InnoDB");
      case UNREADABLE -> false;
    };
  }

  /**
   * Rejects a standby as the donor if it may itself lack rows of the ACTIVE server: after a restart
   * has emptied its MEMORY tables, or because it is an incomplete copy.
   *
   * @param activeSessions opens an administrator's session on the ACTIVE server
   */
  public static void requireCompleteStandby(
      CopyMethod method, ServerSession standby, AdminSessionFactory activeSessions)
      throws IOException {
    List<ApplicationTable> tables = ApplicationTable.list(standby);
    List<ApplicationTable> inMemory =
        tables.stream().filter(table -> table.storage() == Storage.MEMORY).toList();
    if (method == CopyMethod.LOGICAL && !inMemory.isEmpty()) {
      throw new IOException(
          "%s is a standby, and only the ACTIVE server is known to have the rows of %s: use the ACTIVE server as the donor"
              .formatted(standby.address(), ApplicationTable.describe(inMemory)));
    }
    ServerSession active;
    try {
      active = activeSessions.open();
    } catch (IOException e) {
      if (tables.stream().allMatch(table -> table.uses("InnoDB"))) {
        return; // Such a copy needs no administrator on the ACTIVE server.
      }
      throw e;
    }
    try (active) {
      // InnoDB tables count too, because converting an empty table does not bring its rows back.
      List<ApplicationTable> empty =
          new EmptyTableComparison(standby, active).findEmptyTables(_ -> true);
      if (!empty.isEmpty()) {
        throw new IOException(
            "these tables are empty or unreadable on %s, but not on ACTIVE %s: %s; use the ACTIVE server as the donor. Unless replication lag explains this, reseed %1$s too"
                .formatted(standby.address(), active.address(), ApplicationTable.describe(empty)));
      }
    }
  }
}
