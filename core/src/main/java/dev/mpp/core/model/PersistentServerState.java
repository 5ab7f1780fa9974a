package dev.mpp.core.model;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.TreeMap;

/**
 * Facts about a local server that polls no longer reveal. The site stores them on disk so that they
 * survive a restart of MPP.
 *
 * @param risks the consistency risks and the cause of each
 * @param harmlessGtids transactions that the server wrote while read-only and that change no rows;
 *     empty if none
 * @param unnotifiedServers see {@link ServerFacts.ReplicationIntegrity}
 * @param lastActivePosition what the server had executed while ACTIVE; kept until another server
 *     becomes ACTIVE
 * @param positionDurable whether that position was certainly on the server's disk, so that no crash
 *     can lose part of it
 * @param positionWallMillis when the position was read, by the site's wall clock; for display only
 * @param fencePending whether the fence and the operator's hooks are still outstanding for an
 *     unreachable server that may have been writable and whose dead-man timeout has passed
 * @param splitBrain the period of a split brain whose commits on this server are not reconciled yet
 * @param losses the server's part of the site's evidence; see {@link LossEvidence#storedWith}
 */
public record PersistentServerState(
    Map<ConsistencyRisk, String> risks,
    String harmlessGtids,
    List<ServerAddress> unnotifiedServers,
    Optional<GtidSet> lastActivePosition,
    boolean positionDurable,
    long positionWallMillis,
    boolean fencePending,
    Optional<String> splitBrain,
    LossEvidence losses) {
  public static final PersistentServerState EMPTY = parse("");

  public PersistentServerState {
    risks = Collections.unmodifiableMap(new TreeMap<>(risks));
    unnotifiedServers = List.copyOf(unnotifiedServers);
  }

  /**
   * Returns a copy with the consistency risks and harmless GTIDs replaced.
   *
   * @param newRisks the detail text for each risk
   */
  public PersistentServerState withRisks(
      Map<ConsistencyRisk, String> newRisks, String newHarmlessGtids) {
    return new PersistentServerState(
        newRisks,
        newHarmlessGtids,
        unnotifiedServers,
        lastActivePosition,
        positionDurable,
        positionWallMillis,
        fencePending,
        splitBrain,
        losses);
  }

  public PersistentServerState withUnnotifiedServers(List<ServerAddress> servers) {
    return new PersistentServerState(
        risks,
        harmlessGtids,
        servers,
        lastActivePosition,
        positionDurable,
        positionWallMillis,
        fencePending,
        splitBrain,
        losses);
  }

  /**
   * Returns a copy with the GTID position last seen while the server was ACTIVE.
   *
   * @param durable whether the server's settings made those transactions crash-safe
   * @param atWallMillis when the position was recorded, in milliseconds since the Unix epoch
   */
  public PersistentServerState withLastActivePosition(
      Optional<GtidSet> executed, boolean durable, long atWallMillis) {
    return new PersistentServerState(
        risks,
        harmlessGtids,
        unnotifiedServers,
        executed,
        durable,
        atWallMillis,
        fencePending,
        splitBrain,
        losses);
  }

  public PersistentServerState withFencePending(boolean pending) {
    return new PersistentServerState(
        risks,
        harmlessGtids,
        unnotifiedServers,
        lastActivePosition,
        positionDurable,
        positionWallMillis,
        pending,
        splitBrain,
        losses);
  }

  /** Returns a copy with that split-brain period; empty clears the record. */
  public PersistentServerState withSplitBrain(Optional<String> period) {
    return new PersistentServerState(
        risks,
        harmlessGtids,
        unnotifiedServers,
        lastActivePosition,
        positionDurable,
        positionWallMillis,
        fencePending,
        period,
        losses);
  }

  public PersistentServerState withLosses(LossEvidence evidence) {
    return new PersistentServerState(
        risks,
        harmlessGtids,
        unnotifiedServers,
        lastActivePosition,
        positionDurable,
        positionWallMillis,
        fencePending,
        splitBrain,
        evidence);
  }

  /** Returns the stored form, with one line per fact. It is empty for {@link #EMPTY}. */
  public String serialize() {
    StringJoiner lines = new StringJoiner("\n");
    risks.forEach((risk, cause) -> lines.add(risk.storedName() + " " + cause.replace('\n', ' ')));
    if (!harmlessGtids.isEmpty()) {
      lines.add("harmless " + harmlessGtids);
    }
    if (fencePending) {
      lines.add("fence-pending");
    }
    splitBrain.ifPresent(period -> lines.add("split-brain " + period));
    unnotifiedServers.forEach(server -> lines.add("unnotified " + server));
    lastActivePosition.ifPresent(
        position ->
            lines.add(
                (positionDurable ? "durable-position " : "position ")
                    + positionWallMillis
                    + " "
                    + position));
    if (lastActivePosition.orElse(null) instanceof MariaDbGtidSet mariaDbSet) {
      mariaDbSet.gaps().forEach(gap -> lines.add("gap " + gap));
    }
    losses.serialize().forEach(line -> lines.add("loss " + line));
    return lines.toString();
  }

  /**
   * Parses the output of {@link #serialize}.
   *
   * @throws IllegalArgumentException if the text is malformed
   */
  public static PersistentServerState parse(String text) {
    Map<ConsistencyRisk, String> risks = new TreeMap<>();
    List<GtidGap> gaps = new ArrayList<>();
    List<ServerAddress> unnotifiedServers = new ArrayList<>();
    String harmlessGtids = "";
    GtidSet lastActivePosition = null;
    boolean durable = false;
    boolean fencePending = false;
    Optional<String> splitBrain = Optional.empty();
    long atWallMillis = 0;
    LossEvidence losses = LossEvidence.NONE;
    for (String line : text.lines().toList()) {
      String[] parts = line.split(" ", 3);
      String rest = line.substring(parts[0].length()).strip();
      switch (parts[0]) {
        case "harmless" -> harmlessGtids = rest;
        case "fence-pending" -> fencePending = true;
        case "split-brain" -> splitBrain = Optional.of(rest);
        case "unnotified" -> unnotifiedServers.add(ServerAddress.parse(rest));
        case "position", "durable-position" -> {
          durable = parts[0].equals("durable-position");
          atWallMillis = Long.parseLong(parts[1]);
          lastActivePosition = GtidSet.parse(parts.length < 3 ? "" : parts[2]);
        }
        case "loss" -> losses = losses.plus(LossEvidence.parse(rest));
        case "gap" -> gaps.add(GtidGap.parse(rest));
        default -> risks.put(ConsistencyRisk.of(parts[0]), rest);
      }
    }
    GtidSet positionWithGaps =
        lastActivePosition instanceof MariaDbGtidSet mariaDbSet
            ? mariaDbSet.withGaps(gaps)
            : lastActivePosition;
    return new PersistentServerState(
        risks,
        harmlessGtids,
        unnotifiedServers,
        Optional.ofNullable(positionWithGaps),
        durable,
        atWallMillis,
        fencePending,
        splitBrain,
        losses);
  }
}
