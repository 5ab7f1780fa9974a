package dev.mpp.core.lease;

import dev.mpp.core.model.RelayLogId;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import java.util.Collections;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The replicated lease state of one service.
 *
 * @param epoch the fencing token; increases by one with every claim
 * @param holder the site that holds the lease; empty while the lease is vacant
 * @param incarnation identifies the holder's process; empty while the lease is vacant
 * @param renewalCount increases with every renewal, within and across epochs
 * @param serving whether the holder has confirmed a verified writable server in this epoch
 * @param lastActiveSite the site that last confirmed a writable server, in this or an earlier epoch
 * @param inSyncSites the sites that have every acknowledged commit, as last recorded by a holder;
 *     empty before the first promotion
 * @param inSyncSequence the origin sequence of the last update of the in-sync set or the failsafe
 *     record in this epoch, or 0; an older update that arrives late is refused
 * @param promotingSite a site that may have become writable since {@code lastActiveSite} confirmed,
 *     while that site stayed in the in-sync set. Its server then has every acknowledged commit,
 *     whereas the server of {@code lastActiveSite} may lose unapplied relay log events in a restart
 * @param relayLog the relay log of the semi-sync replica, which is at the in-sync standby site or
 *     local to the ACTIVE server. The replica keeps what it had received on joining the in-sync set
 *     for as long as this relay log continues. Unknown if there is no semi-sync replica or the
 *     ACTIVE site did not know its relay log
 * @param writer the current or most recent writable server, which has every acknowledged commit;
 *     recorded before promotion, once the server has applied all earlier transactions
 * @param failsafe present while the writer may be kept writable by failsafe heartbeats (R28)
 * @param settings the operator commands in force
 */
public record LeaseEntry(
    ServiceName service,
    long epoch,
    Optional<SiteId> holder,
    String incarnation,
    long renewalCount,
    boolean serving,
    Optional<SiteId> lastActiveSite,
    Set<SiteId> inSyncSites,
    long inSyncSequence,
    Optional<SiteId> promotingSite,
    RelayLogId relayLog,
    Optional<ServerAddress> writer,
    Optional<FailsafeGrant> failsafe,
    OperatorSettings settings) {

  /**
   * Renewals take effect before they are on disk. After a power failure at every site, only the
   * last multiple of this number is guaranteed to survive of {@code renewalCount}. Code that
   * measures time by renewals must count in these units.
   */
  public static final long RENEWAL_PERSIST_INTERVAL = 1000;

  /** An operator's pause, during which the ACTIVE role does not move. */
  public record Paused(String requestedBy, String reason) {}

  public LeaseEntry {
    // Sorted, so that every member serializes the entry identically.
    inSyncSites = Collections.unmodifiableSortedSet(new TreeSet<>(inSyncSites));
  }

  /** Returns a builder initialized from this entry. */
  public Builder toBuilder() {
    return new Builder(this);
  }

  /**
   * Returns the site whose server has every acknowledged commit even after a restart, or empty if
   * that is unknown.
   */
  public Optional<SiteId> lastWriterSite() {
    return promotingSite.isPresent() ? promotingSite : lastActiveSite;
  }

  /** Names the members of the in-sync set, as in "site1 and site2". */
  public String describeInSyncSites() {
    return inSyncSites().stream().map(SiteId::name).sorted().collect(Collectors.joining(" and "));
  }

  /**
   * Returns the only member of the in-sync set, if it has exactly one. That site may have become
   * writable without confirming it yet.
   */
  public Optional<SiteId> soleInSyncSite() {
    return inSyncSites.stream().findFirst().filter(site -> inSyncSites.size() == 1);
  }

  /**
   * Returns the site that DNS answers point to: the last ACTIVE site or, for an observed service,
   * the site that all sites agree has the writable server.
   */
  public Optional<SiteId> publishedSite() {
    return settings.hasMode(ManagementState.Mode.OBSERVED)
        ? settings.management().flatMap(ManagementState::writableSite)
        : lastActiveSite;
  }

  public Optional<Paused> paused() {
    return settings.paused();
  }

  public Optional<SwitchoverEntry> switchover() {
    return settings.switchover();
  }

  /**
   * Returns how long other nodes wait beyond the lease for a planned restart of the holder, or 0.
   */
  public long restartGraceNanos() {
    return settings.restart().isPresent() ? settings.restart().get().graceNanos() : 0;
  }

  public LeaseEntry withSettings(OperatorSettings newSettings) {
    return toBuilder().settings(newSettings).build();
  }

  /** Returns the entry of a service that has never been claimed. */
  public static LeaseEntry unclaimed(ServiceName service) {
    return new Builder(service).build();
  }

  /** Returns whether the site's server executed every acknowledged commit itself. */
  public boolean wasLastWriter(SiteId site) {
    return lastWriterSite().equals(Optional.of(site)) || soleInSyncSite().equals(Optional.of(site));
  }

  /**
   * Returns whether a switchover is in progress or the holder has not confirmed a writable server
   * yet.
   */
  public boolean isChangingHolder() {
    return switchover().isPresent() || (holder.isPresent() && !serving);
  }

  /** Returns whether the recorded writer may stay writable after the lease has ended (R28). */
  public boolean canWriterOutliveLease() {
    return failsafe.isPresent();
  }

  /** Returns whether any process of the site is recorded as the holder. */
  public boolean isHeldBySite(SiteId site) {
    return holder.isPresent() && holder.get().equals(site);
  }

  /**
   * Returns whether a specific MPP process at the site holds the lease.
   *
   * @param holderIncarnation the ID that distinguishes the process from earlier and later ones
   */
  public boolean isHeldBy(SiteId site, String holderIncarnation) {
    return isHeldBySite(site) && incarnation.equals(holderIncarnation);
  }

  /** Returns whether the process that proposed a command holds the lease in the expected epoch. */
  boolean isHeldBy(CommandOrigin origin, long expectedEpoch) {
    return epoch == expectedEpoch && isHeldBy(origin.site(), origin.incarnation());
  }

  /** Builds a modified copy of a lease entry. */
  public static final class Builder {
    private final ServiceName service;
    private long epoch;
    private Optional<SiteId> holder = Optional.empty();
    private String incarnation = "";
    private long renewalCount;
    private boolean serving;
    private Optional<SiteId> lastActiveSite = Optional.empty();
    private Set<SiteId> inSyncSites = Set.of();
    private long inSyncSequence;
    private Optional<SiteId> promotingSite = Optional.empty();
    private RelayLogId relayLog = RelayLogId.UNKNOWN;
    private Optional<ServerAddress> writer = Optional.empty();
    private Optional<FailsafeGrant> failsafe = Optional.empty();
    private OperatorSettings settings = OperatorSettings.NONE;

    private Builder(ServiceName service) {
      this.service = service;
    }

    private Builder(LeaseEntry original) {
      this(original.service());
      epoch = original.epoch();
      holder = original.holder();
      incarnation = original.incarnation();
      renewalCount = original.renewalCount();
      serving = original.serving();
      lastActiveSite = original.lastActiveSite();
      inSyncSites = original.inSyncSites();
      inSyncSequence = original.inSyncSequence();
      promotingSite = original.promotingSite();
      relayLog = original.relayLog();
      writer = original.writer();
      failsafe = original.failsafe();
      settings = original.settings();
    }

    public Builder epoch(long value) {
      epoch = value;
      return this;
    }

    public Builder holder(SiteId site, String holderIncarnation) {
      return holder(Optional.of(site), holderIncarnation);
    }

    /** Sets the holder. An empty site makes the lease vacant. */
    public Builder holder(Optional<SiteId> site, String holderIncarnation) {
      holder = site;
      incarnation = holderIncarnation;
      return this;
    }

    /** Clears the lease holder and its ACTIVE confirmation. */
    public Builder vacant() {
      return holder(Optional.empty(), "").serving(false);
    }

    public Builder renewalCount(long value) {
      renewalCount = value;
      return this;
    }

    Builder incrementRenewalCount() {
      return renewalCount(renewalCount + 1);
    }

    /** Increments the epoch and the renewal count, both of which a claim must match. */
    Builder incrementEpoch() {
      return epoch(epoch + 1).incrementRenewalCount();
    }

    public Builder serving(boolean value) {
      serving = value;
      return this;
    }

    public Builder lastActiveSite(Optional<SiteId> site) {
      lastActiveSite = site;
      return this;
    }

    public Builder inSyncSites(Set<SiteId> sites) {
      inSyncSites = sites;
      return this;
    }

    public Builder inSyncSequence(long sequence) {
      inSyncSequence = sequence;
      return this;
    }

    public Builder promotingSite(Optional<SiteId> site) {
      promotingSite = site;
      return this;
    }

    public Builder relayLog(RelayLogId replicaRelayLog) {
      relayLog = replicaRelayLog;
      return this;
    }

    public Builder writer(Optional<ServerAddress> server) {
      writer = server;
      return this;
    }

    public Builder failsafe(Optional<FailsafeGrant> grant) {
      failsafe = grant;
      return this;
    }

    public Builder settings(OperatorSettings value) {
      settings = value;
      return this;
    }

    public LeaseEntry build() {
      return new LeaseEntry(
          service,
          epoch,
          holder,
          incarnation,
          renewalCount,
          serving,
          lastActiveSite,
          inSyncSites,
          inSyncSequence,
          promotingSite,
          relayLog,
          writer,
          failsafe,
          settings);
    }
  }
}
