package dev.mpp.core.lease;

import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.RelayLog;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import java.util.Collections;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * The ledger's entry for one service.
 *
 * @param epoch grows by one with every claim; the fencing token
 * @param holder empty when the role is vacant
 * @param incarnation of the holder, empty when vacant
 * @param renewal grows with every renewal, within and across epochs
 * @param serving whether the holder has confirmed a verified writable server in this epoch
 * @param servedBy the site that last confirmed, in this epoch or before
 * @param inSync the sites that have every acknowledged write, as the last writable holder stated
 *     them; empty before there was one
 * @param stated origin sequence of the statement of {@code inSync} in this epoch, 0 before one: an
 *     older statement that arrives late is refused
 * @param openedBy the site that may have been opened since {@code servedBy} confirmed, with that
 *     one still in sync: its server has every acknowledged write then, and that of {@code servedBy}
 *     may lack those that it had received and not executed when it restarted
 * @param relayLog of the one server that acknowledges, at the listed site that does not write or
 *     beside the ACTIVE: what it had received when it was listed is there for as long as its relay
 *     log goes on; unknown when nobody acknowledges, or when the ACTIVE's site did not know it
 * @param writer the server that takes the writes, or took them last: it has every acknowledged one;
 *     stated before it is opened, when it has executed everything from before
 * @param settings what operators ordered
 */
public record LeaseEntry(
    ServiceName service,
    long epoch,
    Optional<SiteId> holder,
    String incarnation,
    long renewal,
    boolean serving,
    Optional<SiteId> servedBy,
    Set<SiteId> inSync,
    long stated,
    Optional<SiteId> openedBy,
    RelayLog relayLog,
    Optional<NodeAddress> writer,
    OperatorSettings settings) {

  /**
   * Renewals are not each on disk before they count. Of {@code renewal} a power cut at every site
   * leaves at least the last multiple of this, so who measures time by it must count in these.
   */
  public static final long RENEWALS_KEPT = 1000;

  /** An operator's order that the roles stay where they are. */
  public record Paused(String by, String reason) {}

  public LeaseEntry {
    // In order, so that every replica writes the same.
    inSync = Collections.unmodifiableSortedSet(new TreeSet<>(inSync));
  }

  /** The next entry: as this one, but for what is set. */
  public Change change() {
    return new Change(this);
  }

  /** Whose server has every acknowledged write even after a restart; empty when that is unknown. */
  public Optional<SiteId> written() {
    return openedBy.isPresent() ? openedBy : servedBy;
  }

  /** The one site that has every acknowledged write; it may have been opened, and not said so. */
  public Optional<SiteId> alone() {
    return inSync.stream().findFirst().filter(site -> inSync.size() == 1);
  }

  /**
   * The site that names lead to: the one that confirmed last, or while the service is only observed
   * the one whose server takes writes, as the sites agreed.
   */
  public Optional<SiteId> named() {
    return settings.is(Management.Mode.OBSERVED)
        ? settings.management().flatMap(Management::primary)
        : servedBy;
  }

  public Optional<Paused> paused() {
    return settings.paused();
  }

  public Optional<SwitchoverEntry> switchover() {
    return settings.switchover();
  }

  /** Nanoseconds that everybody but the holder waits beyond the lease. */
  public long grace() {
    return settings.restart().isPresent() ? settings.restart().get().grace() : 0;
  }

  public LeaseEntry with(OperatorSettings next) {
    return change().settings(next).build();
  }

  /** The entry of a service that nobody ever claimed. */
  public static LeaseEntry none(ServiceName service) {
    return new Change(service).build();
  }

  /** Whether that site executed every acknowledged write itself. */
  public boolean wroteLast(SiteId site) {
    return written().equals(Optional.of(site)) || alone().equals(Optional.of(site));
  }

  /** Whether a switchover is under way, or the holder has no writable server yet. */
  public boolean changesHands() {
    return switchover().isPresent() || (holder.isPresent() && !serving);
  }

  /** By whichever of its processes. */
  public boolean heldAt(SiteId site) {
    return holder.isPresent() && holder.get().equals(site);
  }

  public boolean heldBy(SiteId site, String byIncarnation) {
    return heldAt(site) && incarnation.equals(byIncarnation);
  }

  boolean heldBy(Origin origin, long inEpoch) {
    return epoch == inEpoch && heldBy(origin.site(), origin.incarnation());
  }

  /** Makes the next entry of a service: as the one before, but for what is set. */
  public static final class Change {
    private final ServiceName service;
    private long epoch;
    private Optional<SiteId> holder = Optional.empty();
    private String incarnation = "";
    private long renewal;
    private boolean serving;
    private Optional<SiteId> servedBy = Optional.empty();
    private Set<SiteId> inSync = Set.of();
    private long stated;
    private Optional<SiteId> openedBy = Optional.empty();
    private RelayLog relayLog = RelayLog.UNKNOWN;
    private Optional<NodeAddress> writer = Optional.empty();
    private OperatorSettings settings = OperatorSettings.NONE;

    private Change(ServiceName service) {
      this.service = service;
    }

    private Change(LeaseEntry from) {
      this(from.service());
      epoch = from.epoch();
      holder = from.holder();
      incarnation = from.incarnation();
      renewal = from.renewal();
      serving = from.serving();
      servedBy = from.servedBy();
      inSync = from.inSync();
      stated = from.stated();
      openedBy = from.openedBy();
      relayLog = from.relayLog();
      writer = from.writer();
      settings = from.settings();
    }

    public Change epoch(long next) {
      epoch = next;
      return this;
    }

    /**
     * @param run incarnation of the holder's process
     */
    public Change holder(SiteId site, String run) {
      return holder(Optional.of(site), run);
    }

    /**
     * @param site empty for a vacant role
     */
    public Change holder(Optional<SiteId> site, String run) {
      holder = site;
      incarnation = run;
      return this;
    }

    public Change vacant() {
      return holder(Optional.empty(), "").serving(false);
    }

    public Change renewal(long next) {
      renewal = next;
      return this;
    }

    Change renewed() {
      return renewal(renewal + 1);
    }

    /** The fencing token grows, and with it what claims compare. */
    Change nextEpoch() {
      return epoch(epoch + 1).renewed();
    }

    public Change serving(boolean is) {
      serving = is;
      return this;
    }

    public Change servedBy(Optional<SiteId> site) {
      servedBy = site;
      return this;
    }

    public Change inSync(Set<SiteId> sites) {
      inSync = sites;
      return this;
    }

    public Change stated(long sequence) {
      stated = sequence;
      return this;
    }

    public Change openedBy(Optional<SiteId> site) {
      openedBy = site;
      return this;
    }

    public Change relayLog(RelayLog replica) {
      relayLog = replica;
      return this;
    }

    public Change writer(Optional<NodeAddress> server) {
      writer = server;
      return this;
    }

    public Change settings(OperatorSettings next) {
      settings = next;
      return this;
    }

    public LeaseEntry build() {
      return new LeaseEntry(
          service,
          epoch,
          holder,
          incarnation,
          renewal,
          serving,
          servedBy,
          inSync,
          stated,
          openedBy,
          relayLog,
          writer,
          settings);
    }
  }
}
