package dev.mpp.node.admin.rejoin;

import dev.mpp.node.admin.binlog.BinlogArchive;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The choices for one {@link Rejoin}.
 *
 * @param exportFile a new file for the errant transactions; without it, none are discarded
 * @param archive where to archive binary logs; empty to delete them without an archive or hook
 */
public record RejoinOptions(
    Repair repair, Optional<Path> exportFile, Optional<BinlogArchive> archive) {

  /** The repairs that a rejoin may use. */
  public enum Repair {
    /** The least destructive repair that works, up to a reseed. */
    ANY,
    /** Clears old errant GTIDs, on the assurance that the tables equal the ACTIVE server's. */
    SAME_ROWS,
    /** Reverts the errant transactions, or refuses. */
    REVERT,
    /** Reseeds the server, even if it has no errant transactions. */
    RESEED
  }
}
