package dev.mpp.node.admin.rejoin;

import dev.mpp.node.admin.ProgressReporter;
import dev.mpp.node.admin.RepairRefusedException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Decides what a {@link Rejoin} may do, and records what it does. The command line asks the
 * operator, and a node consults the loss report. Any exception stops the rejoin. Methods block.
 */
public interface RejoinSupervisor extends ProgressReporter {
  /** A change that needs consent. */
  enum Change {
    /** Deleting unapplied errant transactions, which cannot be exported. */
    DELETE_RELAY_LOG,
    /** Planning a reseed that the options did not ask for. {@link #RESEED} follows. */
    UNREQUESTED_RESEED,
    /** Continuing with an incomplete export. {@link #REVERT} or {@link #RESEED} follows. */
    DISCARD_UNEXPORTED,
    /** Clearing errant GTIDs without comparing or changing rows. */
    ASSUME_SAME_ROWS,
    /** Deleting the binary logs without changing rows. */
    DELETE_BINARY_LOGS,
    /** Reverting the errant transactions, and deleting the binary logs. */
    REVERT,
    /** Replacing all data, and deleting the binary logs. */
    RESEED
  }

  /**
   * What a repair is about to discard.
   *
   * @param binlogNote which binary logs are deleted, and where a recovery finds their transactions
   * @param isArchived whether this process has archived binary logs
   * @param revertedRows the export, if application rows will be reverted
   */
  record Discard(String binlogNote, boolean isArchived, Optional<Path> revertedRows) {}

  /** The server's binary logs. */
  interface BinaryLogs {
    /** Starts a new binary log if necessary, and returns the complete files, oldest first. */
    List<String> close() throws IOException;
  }

  /** Returns whether an operator may read the output before confirming a change. */
  boolean isInteractive();

  /** Called before each step. */
  default void beginStep(RejoinStep step) {}

  /** Checks that the read-only server may be repaired. Called before any change. */
  void admit(Divergence divergence) throws IOException;

  /**
   * Returns if the change may be made.
   *
   * @throws RepairRefusedException otherwise
   */
  void confirm(Change change, Divergence divergence) throws IOException;

  /**
   * Called before the errant transactions are exported. They are not reverted yet, and a revert has
   * found all of them in the binary log.
   *
   * @return whether an earlier attempt has saved the same transactions in this file
   */
  default boolean prepareExport(Path file) throws IOException {
    return false;
  }

  /** Runs the operator's {@code archive-binary-logs} hooks, if there are any. */
  void runArchiveHooks(BinaryLogs logs) throws IOException;

  /**
   * Checks that the repair is still allowed. During a prompt or an archive, the ACTIVE server may
   * have failed, and the repaired server may now be needed.
   */
  void requireUnchanged(Divergence divergence) throws IOException;

  /** Records the discard. Called immediately before the change, so that no crash can hide it. */
  void journal(Discard discard) throws IOException;
}
