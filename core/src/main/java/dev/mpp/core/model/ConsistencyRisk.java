package dev.mpp.core.model;

import java.util.Map;
import java.util.stream.Collectors;

/**
 * A reason why a server may lack rows of the ACTIVE server even though its GTID position includes
 * every transaction. A server with a risk is not added to the in-sync set and is not promoted under
 * {@code rpo: zero}.
 *
 * <pre>
 * risk                  detected when                                  cleared by
 * --------------------  ---------------------------------------------  ---------------------------
 * FILTERING_CHANGES     a poll shows a setting that omits changes      a poll without it; becomes
 *                                                                      SKIPPED_CHANGES
 * SKIPPED_CHANGES       an earlier poll showed that, a skip or a row   declaration, or promotion
 *                       conflict, of this server or of the replica it
 *                       replicates from
 * GTID_REUSE            the ACTIVE server has far fewer transactions   declaration, or promotion
 *                       than before, commits without logging, or is
 *                       promoted with out-of-order transactions or
 *                       with writes from after its crash; its site
 *                       reports this until all sites know
 * REPLICATION_DELAY     a poll shows a configured replication delay    a poll without it
 * FORCED_RECOVERY       a poll shows forced InnoDB recovery            declaration, or promotion
 * BINLOG_GAP            a MariaDB replica applies without logging,     declaration, or promotion
 *                       and a third server may replicate from it
 * GTID_STRICT_MODE_OFF  MariaDB replicates without gtid_strict_mode    declaration, or promotion
 * RECOVERED_XA          XA RECOVER lists transactions after a          the same node seeing them
 *                       MariaDB start                                  end, or a declaration
 * OLDER_COPY            the server lacks transactions that it had      regaining them, or another
 *                       while ACTIVE                                   server becoming ACTIVE
 * UNLOGGED_WRITES       the server has recorded that it was writable   declaration, or promotion
 *                       without its binary log; it has extra rows
 * UNVERIFIED_REVERT     the server has recorded a revert whose rows    that comparison, a reseed,
 *                       await a comparison with the ACTIVE server      or promotion
 * REVERT_MISMATCH       the server has recorded that they differ       a reseed, or promotion
 * </pre>
 *
 * <p>A declaration is a {@link DataDeclaration} other than NONE.
 *
 * <p>A new risk needs a row here, code that detects it, and an injected fault in the simulator.
 */
public enum ConsistencyRisk {
  FILTERING_CHANGES(
      "does not apply every replicated transaction unchanged (%s), so its data may differ from the ACTIVE server's",
      Remedy.of(
          "remove any setting that causes this, then reseed the server:", MppCommand.reseed())),
  SKIPPED_CHANGES(
      "may not have applied every replicated transaction unchanged (%s), so its data may differ from the ACTIVE server's",
      Remedy.of(
          "compare its tables with the ACTIVE server, restore any missing rows, then run",
          MppCommand.forServer("recover HOST:PORT --data-complete"))),
  GTID_REUSE(
      "may have different data than the ACTIVE server under the same GTIDs: %s",
      Remedy.of("reseed the server:", MppCommand.reseed())),
  FORCED_RECOVERY(
      "was started with %s: its data may be damaged",
      Remedy.of("reseed the server:", MppCommand.reseed())
          .then(
              "or check its tables and then run",
              MppCommand.forServer("recover HOST:PORT --data-complete"))),
  BINLOG_GAP(
      "applied writes that are not in its binary log (%s): a lagging replica would silently miss them",
      Remedy.of(
          "fix the cause, wait until all other servers are running and have caught up, then run",
          MppCommand.forServer("recover HOST:PORT --data-complete"))),
  GTID_STRICT_MODE_OFF(
      "has replicated with %s: it may have transactions that its source lost in a crash",
      Remedy.of(
              "turn that setting ON, also in my.cnf",
              "if any server crashed while it was off, compare this server's tables with the ACTIVE server")
          .then("then run", MppCommand.forServer("recover HOST:PORT --data-complete"))),
  RECOVERED_XA(
      "has %s: a crash may have undone their commit or rollback",
      Remedy.of(
              "never commit or roll them back on the standby",
              "if XA RECOVER also lists them on the ACTIVE server, they complete through replication")
          .then(
              "if this warning then persists, run",
              MppCommand.forServer("recover HOST:PORT --data-complete"))
          .then(
              "if the ACTIVE server does not list them, reseed the server:", MppCommand.reseed())),
  REPLICATION_DELAY(
      "has a replication delay of %s s configured, which would delay a failover",
      Remedy.of("set its replication delay to 0")),
  OLDER_COPY(
      "lacks %s transactions that it had when it was ACTIVE: its data was replaced by an older copy",
      Remedy.of("restore its latest data, or bring back a server that has that data")),
  UNLOGGED_WRITES(
      "accepted writes after an error had disabled its binary log (at %s), so only its tables hold those rows",
      Remedy.of("restart the server if its binary log is still disabled")
          .then(
              "if another server has taken over, first back up its tables, then run",
              MppCommand.reseed())),
  UNVERIFIED_REVERT(
      "has reverted rows that may differ from the ACTIVE server's (%s)",
      Remedy.of("wait for the comparison")
          .then(
              "without automatic rejoin, or if this persists, run",
              MppCommand.forServer("rejoin HOST:PORT --admin root"))),
  REVERT_MISMATCH(
      "has rows that differ from the ACTIVE server's, according to %s",
      Remedy.of(MppCommand.reseed())),
  /** A risk reported or stored by a newer version of MPP. */
  OTHER(
      "may be missing writes from the ACTIVE server: %s",
      Remedy.of("check that server with the MPP version that runs at its site"));

  private final String descriptionFormat;
  private final Remedy remedy;

  ConsistencyRisk(String descriptionFormat, Remedy remedy) {
    this.descriptionFormat = descriptionFormat;
    this.remedy = remedy;
  }

  /**
   * Describes the risk as a clause that follows the server's name.
   *
   * @param cause the setting, event or number that caused the risk
   */
  public String describe(String cause) {
    return descriptionFormat.formatted(cause);
  }

  /** Returns whether the risk must be remembered because later polls no longer reveal it. */
  public boolean isPersistent() {
    return this != FILTERING_CHANGES
        && this != REPLICATION_DELAY
        && this != OTHER
        && !followsRevert();
  }

  /** Returns whether polls report the risk for as long as a setting of the server causes it. */
  public boolean isCausedBySetting() {
    return this == FILTERING_CHANGES
        || this == FORCED_RECOVERY
        || this == BINLOG_GAP
        || this == GTID_STRICT_MODE_OFF;
  }

  /**
   * Returns whether the risk comes from a revert. The server itself stores such a risk, no
   * declaration clears it, and it blocks promotion with any {@code rpo}.
   */
  public boolean followsRevert() {
    return this == UNVERIFIED_REVERT || this == REVERT_MISMATCH;
  }

  /**
   * Returns whether the risk also affects the server's own commits, not only replicated
   * transactions.
   */
  public boolean affectsOwnWrites() {
    return this == FORCED_RECOVERY || this == OLDER_COPY;
  }

  /** Returns the remedy, with placeholders for the server and its site. */
  public Remedy remedy() {
    return remedy;
  }

  /** Returns the reply to {@code mpp recover} for a server that keeps its risks. */
  public static String remainingRiskNotice(ServerAddress server) {
    return ("%s may still be missing rows (see mpp status); once you have verified its data, run mpp recover %1$s --data-complete")
        .formatted(server);
  }

  /**
   * Returns the warning shown when {@code mpp recover} clears a server's risks without
   * verification.
   */
  public static String recoverWarning(Object server) {
    return ("MPP cannot verify that %s has every row of the ACTIVE server and relies on your confirmation: if it is promoted, any missing rows are lost, including acknowledged commits")
        .formatted(server);
  }

  /**
   * Describes all risks as a clause that follows the server's name. Returns an empty string if
   * there are none.
   */
  public static String describe(Map<ConsistencyRisk, String> risks) {
    return risks.entrySet().stream()
        .map(risk -> risk.getKey().describe(risk.getValue()))
        .collect(Collectors.joining("; it also "));
  }
}
