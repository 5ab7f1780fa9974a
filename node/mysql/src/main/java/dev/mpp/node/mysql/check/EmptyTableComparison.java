package dev.mpp.node.mysql.check;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.model.GtidSet;
import dev.mpp.node.mysql.check.ApplicationTable.Contents;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;

/**
 * Finds tables that are empty or unreadable on one server although they have rows on another. A
 * copy that omits a storage engine leaves such tables behind, and GTID positions do not reveal
 * them. Methods block and change nothing. Confined to one thread.
 */
public final class EmptyTableComparison {
  /** The identifier of the findings. */
  public static final CheckId EMPTY_TABLE = new CheckId("EMPTY_TABLE");

  /** A table that is filled and emptied all the time can differ at any one moment. */
  private static final int CONFIRMATIONS = 3;

  private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

  private final ServerSession server;
  private final ServerSession reference;
  private final Map<String, ApplicationTable> referenceTables = new HashMap<>();
  private final List<ApplicationTable> uncompared = new ArrayList<>();

  /** Both sessions belong to an administrator. */
  public EmptyTableComparison(ServerSession server, ServerSession reference) {
    this.server = server;
    this.reference = reference;
  }

  /** Returns whether {@link #check} would have anything to compare on this server. */
  public static boolean hasTablesToCheck(ServerSession server) throws IOException {
    return ApplicationTable.list(server).stream().anyMatch(EmptyTableComparison::isChecked);
  }

  private static boolean isChecked(ApplicationTable table) {
    return table.storage() == ApplicationTable.Storage.DISK && !table.uses("InnoDB");
  }

  /** Returns the findings of {@code mpp mysql check}, which reads no InnoDB tables. */
  public List<Finding> check() throws IOException {
    List<Finding> findings = new ArrayList<>();
    List<ApplicationTable> empty = findEmptyTables(EmptyTableComparison::isChecked);
    if (!empty.isEmpty()) {
      findings.add(
          Finding.error(
              EMPTY_TABLE,
              "these tables are empty or unreadable here, but not on %s: %s"
                  .formatted(reference.address(), ApplicationTable.describe(empty)),
              "unless replication lag explains this, a copy has omitted them: keep the data of "
                  + reference.address()
                  + " and follow docs/how-to/rejoin-server.md#repair-an-incomplete-copy"));
    }
    if (!uncompared.isEmpty()) {
      findings.add(
          Finding.notChecked(
              EMPTY_TABLE,
              "these tables are locked or not accessible, and were not compared with %s: %s"
                  .formatted(reference.address(), ApplicationTable.describe(uncompared)),
              "repeat the check when they are idle, with SELECT ON *.* on both servers"));
    }
    return findings;
  }

  /**
   * Returns the selected tables of the server that lack the reference's rows. If one server lags
   * behind the other, InnoDB tables are left out, because the lag is then the likely cause.
   */
  public List<ApplicationTable> findEmptyTables(Predicate<ApplicationTable> selection)
      throws IOException {
    List<ApplicationTable> tables =
        ApplicationTable.list(server).stream()
            .filter(table -> table.storage() == ApplicationTable.Storage.DISK)
            .filter(selection)
            .toList();
    if (tables.isEmpty()) {
      return tables;
    }
    ApplicationTable.list(reference).forEach(table -> referenceTables.put(table.quoted(), table));
    tables = retainDifferent(tables);
    for (int round = 0; round < CONFIRMATIONS && !tables.isEmpty(); round++) {
      if (!awaitPosition(server, reference) || !awaitPosition(reference, server)) {
        return retainDifferent(tables.stream().filter(table -> !table.uses("InnoDB")).toList());
      }
      tables = retainDifferent(tables);
    }
    return tables;
  }

  private List<ApplicationTable> retainDifferent(List<ApplicationTable> tables) throws IOException {
    List<ApplicationTable> different = new ArrayList<>();
    for (ApplicationTable table : tables) {
      Contents here = table.readContents(server);
      ApplicationTable counterpart = referenceTables.get(table.quoted());
      if (here == Contents.ROWS || counterpart == null) {
        continue;
      }
      Contents there = counterpart.readContents(reference);
      if (here == Contents.UNKNOWN || there == Contents.UNKNOWN) {
        uncompared.add(table);
      } else if (there != here && there != Contents.UNREADABLE) {
        different.add(table);
      }
    }
    return different;
  }

  /** Returns whether {@code follower} soon has all that {@code leader} has now. */
  private static boolean awaitPosition(ServerSession follower, ServerSession leader)
      throws IOException {
    GtidSet position = leader.query(leader.dialect()::readExecutedGtids);
    long deadlineNanos = System.nanoTime() + CATCH_UP_TIMEOUT.toNanos();
    // MASTER_GTID_WAIT would ignore the transactions that a MariaDB server wrote itself.
    while (!follower.query(follower.dialect()::readExecutedGtids).hasReached(position)) {
      if (System.nanoTime() > deadlineNanos) {
        return false;
      }
      LockSupport.parkNanos(POLL_INTERVAL.toNanos());
    }
    return true;
  }
}
