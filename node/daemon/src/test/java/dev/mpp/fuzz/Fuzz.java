package dev.mpp.fuzz;

import dev.mpp.checkpoints.CheckpointFuzz;
import dev.mpp.mysqlguard.PacketFuzz;
import dev.mpp.node.leasestore.LeaseStoreFuzz;
import dev.mpp.node.mysql.sql.WordsFuzz;
import dev.mpp.node.wiring.ControllerFuzz;
import java.util.Map;
import java.util.Objects;

/**
 * Fuzz targets for the parsers of untrusted input other than DNS. {@code chaos-tests/bench/fuzz.sh}
 * searches for failing inputs, and {@link FuzzCorpusTest} replays the stored corpus.
 */
public final class Fuzz {
  /** Throws if the input exposes a bug. Must keep no state between inputs. */
  interface FuzzTarget {
    void run(byte[] input) throws Exception;
  }

  static final Map<String, FuzzTarget> TARGETS =
      Map.ofEntries(
          Map.entry("packets", PacketFuzz::answers),
          Map.entry("greeting", CheckpointFuzz::greeting),
          Map.entry("http", CheckpointFuzz::http),
          Map.entry("dns-answer", CheckpointFuzz::dns),
          Map.entry("gtid", MessageFuzz::gtid),
          Map.entry("view", MessageFuzz::view),
          Map.entry("traits", MessageFuzz::serverProfile),
          Map.entry("instance", MessageFuzz::instanceHeartbeat),
          Map.entry("controller", ControllerFuzz::run),
          Map.entry("lease-store", LeaseStoreFuzz::entries),
          Map.entry("snapshot", LeaseStoreFuzz::snapshot),
          Map.entry("pair", LeaseStoreFuzz::pair),
          Map.entry("words", WordsFuzz::run),
          Map.entry("config", FileFuzz::config));

  private static final FuzzTarget SELECTED_TARGET = TARGETS.get(System.getProperty("mpp.fuzz", ""));

  private Fuzz() {}

  /** Jazzer's entry point. The system property {@code mpp.fuzz} selects the target. */
  public static void fuzzerTestOneInput(byte[] input) throws Exception {
    Objects.requireNonNull(SELECTED_TARGET, "mpp.fuzz names no target").run(input);
  }
}
