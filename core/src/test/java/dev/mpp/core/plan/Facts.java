package dev.mpp.core.plan;

import dev.mpp.core.model.Doubt;
import dev.mpp.core.model.GtidGap;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.MariaDbGtidSet;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.RelayLog;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerFacts.SemiSync;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * What a poll finds at a server, in words: {@code replica("0-1-12").from(NODE).noDeadMan()}. Unless
 * something else is said it has executed and received {@code 0-1-10}, its source is {@link
 * HandPlay#OTHER}, its dead-man works and semi-sync is off. Each word changes this object.
 */
public final class Facts {
  private static final String USUAL = "0-1-10";

  private final boolean readOnly;
  private final GtidSet executed;
  private List<GtidGap> gaps = List.of();
  private GtidSet received;
  private String source = HandPlay.OTHER.toString();
  private boolean started;
  private boolean connected;
  private boolean applies;
  private String error = "";
  private OptionalLong lag = OptionalLong.of(0);
  private boolean deadMan = true;
  private boolean refusing;
  private String unlogged = "";
  private Doubt doubt = Doubt.OTHER;
  private String version = "11.4-MariaDB";
  private SemiSync semiSync = SemiSync.OFF;
  private RelayLog relayLog = RelayLog.UNKNOWN;
  private String leavesOut = "";
  private String harmless = "";
  private long delay;
  private final Map<String, Boolean> named = new HashMap<>();
  private ServerFacts.Vitals vitals = ServerFacts.Vitals.NONE;

  private Facts(boolean readOnly, String executed) {
    this.readOnly = readOnly;
    this.executed = GtidSet.parse(executed);
    this.received = this.executed;
  }

  /** Takes writes; its replication is stopped. */
  public static Facts writable(String executed) {
    return new Facts(false, executed);
  }

  public static Facts writable() {
    return writable(USUAL);
  }

  /** Read-only; its replication is stopped. */
  public static Facts stopped(String executed) {
    return new Facts(true, executed);
  }

  public static Facts stopped() {
    return stopped(USUAL);
  }

  /** Read-only; it receives and applies. */
  public static Facts replica(String executed) {
    return stopped(executed).replicating();
  }

  public static Facts replica() {
    return replica(USUAL);
  }

  public Facts replicating() {
    return threads(true, true, true);
  }

  /** Its receiver was started and has no connection. */
  public Facts connecting() {
    return threads(true, false, true);
  }

  public Facts threads(boolean receiverStarted, boolean receiverConnected, boolean applierRuns) {
    started = receiverStarted;
    connected = receiverConnected;
    applies = applierRuns;
    return this;
  }

  public Facts from(NodeAddress node) {
    source = node.toString();
    return this;
  }

  public Facts named(NodeAddress source, boolean receives) {
    named.put(source.toString(), receives);
    return this;
  }

  public Facts noSource() {
    source = "";
    return this;
  }

  public Facts received(String gtids) {
    received = GtidSet.parse(gtids);
    return this;
  }

  /** Its openings left these numbers out. */
  public Facts gap(String gap) {
    gaps = List.of(GtidGap.parse(gap));
    return this;
  }

  public Facts error(String ofReplication) {
    error = ofReplication;
    return this;
  }

  public Facts lag(OptionalLong seconds) {
    lag = seconds;
    return this;
  }

  public Facts version(String said) {
    version = said;
    return this;
  }

  /** MySQL with {@code read_only} alone, as most replicas are. */
  public Facts forAdministrators() {
    refusing = true;
    return this;
  }

  public Facts noDeadMan() {
    deadMan = false;
    return this;
  }

  public Facts acknowledging() {
    return with(new SemiSync(false, 0, 0, false, true));
  }

  /** Its commits wait for one of so many replicas that acknowledge. */
  public Facts waitingFor(int replicas) {
    return with(new SemiSync(true, replicas, 0, true, true));
  }

  public Facts with(SemiSync other) {
    semiSync = other;
    return this;
  }

  public Facts with(ServerFacts.Vitals other) {
    vitals = other;
    return this;
  }

  public Facts with(RelayLog other) {
    relayLog = other;
    return this;
  }

  public Facts leavingOut(String filter) {
    leavesOut = filter;
    return this;
  }

  public Facts lateOnPurpose(long seconds) {
    delay = seconds;
    return this;
  }

  public Facts doubted(Doubt why) {
    doubt = why;
    return this;
  }

  public Facts unlogged(String filter) {
    unlogged = filter;
    return this;
  }

  /** Of what it executed, these changed no row. */
  public Facts harmless(String gtids) {
    harmless = gtids;
    return this;
  }

  public ServerFacts build() {
    var channel =
        new ServerFacts.Replication(source, started, connected, applies, error, lag, received);
    var replication = Optional.of(channel).filter(r -> !r.source().isEmpty());
    var copying = new ServerFacts.Copying(relayLog, leavesOut, delay, unlogged, "").named(named);
    var facts = new ServerFacts(version, readOnly, executed, replication, semiSync, deadMan);
    GtidSet known = executed instanceof MariaDbGtidSet set ? set.withGaps(gaps) : executed;
    return facts
        .refusing(refusing)
        .withExecuted(known)
        .with(vitals)
        .with(copying.and(doubt, doubt == Doubt.OTHER ? "" : "it was told"))
        .harmless(harmless);
  }
}
