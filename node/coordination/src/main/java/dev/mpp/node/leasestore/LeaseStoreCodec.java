package dev.mpp.node.leasestore;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import dev.mpp.core.lease.ActingInstance;
import dev.mpp.core.lease.CommandOrigin;
import dev.mpp.core.lease.FailsafeGrant;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseCommandResult;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LeaseStoreState;
import dev.mpp.core.lease.ManagementState;
import dev.mpp.core.lease.OperatorSettings;
import dev.mpp.core.lease.RestartGrace;
import dev.mpp.core.lease.SiteMaintenance;
import dev.mpp.core.lease.SwitchoverEntry;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.RelayLogId;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.node.wire.FeatureLevel;
import dev.mpp.node.wire.ProtoMessages;
import dev.mpp.node.wire.StoredTextRedactor;
import dev.mpp.proto.v1.FailsafeRecord;
import dev.mpp.proto.v1.HeldLease;
import dev.mpp.proto.v1.LeaseCommandOrigin;
import dev.mpp.proto.v1.LeaseCommandReply;
import dev.mpp.proto.v1.LeaseRecord;
import dev.mpp.proto.v1.LeaseStoreSnapshot;
import dev.mpp.proto.v1.ManagementRecord;
import dev.mpp.proto.v1.RestartRecord;
import dev.mpp.proto.v1.SeenView;
import dev.mpp.proto.v1.SiteMaintenanceRecord;
import dev.mpp.proto.v1.SwitchoverOutcomeRecord;
import dev.mpp.proto.v1.SwitchoverRecord;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;

/**
 * Converts between the {@code core.lease} types and the bytes of log entries, replies and
 * snapshots. Encoding is deterministic. Decoding rejects anything unknown, because a replica that
 * skipped an entry or field would silently diverge.
 */
public final class LeaseStoreCodec {
  /**
   * The newest format that this version reads. Data is written in the oldest format that can hold
   * it, so that older nodes can read everything until a newer {@link FeatureLevel} is active.
   */
  public static final int FORMAT = FeatureLevel.CURRENT.leaseStoreFormat();

  private static final int FIRST_FORMAT = FeatureLevel.V0_1.leaseStoreFormat();

  private LeaseStoreCodec() {}

  /**
   * Returns the level that must be active before the command is proposed, which also determines its
   * format. Whatever an earlier release can do must stay at that release's level, so that an
   * outdated or unreachable node never blocks it.
   */
  public static FeatureLevel requiredLevel(LeaseCommand command) {
    return switch (command) {
      case LeaseCommand.Claim _,
          LeaseCommand.Renew _,
          LeaseCommand.Release _,
          LeaseCommand.ConfirmActive _,
          LeaseCommand.SetInSyncSites _,
          LeaseCommand.NoOp _,
          LeaseCommand.Pause _,
          LeaseCommand.TakeOverInstance _,
          LeaseCommand.StartSwitchover _,
          LeaseCommand.CancelSwitchover _,
          LeaseCommand.Handover _,
          LeaseCommand.SetSiteMaintenance _,
          LeaseCommand.SetPreferredSite _,
          LeaseCommand.SetManagementMode _,
          LeaseCommand.CompleteUnmanage _,
          LeaseCommand.ExtendForRestart _,
          LeaseCommand.ResumeAfterRestart _,
          LeaseCommand.SetFailsafe _,
          LeaseCommand.ResumeFromFailsafe _ ->
          FeatureLevel.V0_1;
    };
  }

  public static byte[] encode(LeaseCommand command) {
    dev.mpp.proto.v1.LeaseCommand.Builder entry =
        dev.mpp.proto.v1.LeaseCommand.newBuilder()
            .setFormat(requiredLevel(command).leaseStoreFormat());
    CommandOrigin origin = command.origin();
    entry
        .getOriginBuilder()
        .setSite(origin.site().name())
        .setIncarnation(origin.incarnation())
        .setSequence(origin.sequence());
    String service =
        command instanceof LeaseCommand.ServiceCommand serviceCommand
            ? serviceCommand.service().name()
            : "";
    switch (command) {
      case LeaseCommand.Claim c -> {
        var claim = entry.getClaimBuilder().setService(service);
        claim.setExpectedEpoch(c.expectedEpoch()).setExpectedRenewalCount(c.expectedRenewalCount());
      }
      case LeaseCommand.Renew r -> {
        var renew = entry.getRenewBuilder();
        r.heldLeases()
            .forEach(held -> renew.addHeld(encodeHeldLease(held.service().name(), held.epoch())));
        r.seenViews().forEach(seenView -> renew.addSeenViews(encodeSeenView(seenView)));
      }
      case LeaseCommand.Release r ->
          entry.getReleaseBuilder().setHeld(encodeHeldLease(service, r.epoch()));
      case LeaseCommand.ConfirmActive s ->
          entry
              .getConfirmActiveBuilder()
              .setHeld(encodeHeldLease(service, s.epoch()))
              .setWriter(addressOrEmpty(s.writer()));
      case LeaseCommand.SetInSyncSites i -> {
        var inSync = entry.getSetInSyncSitesBuilder().setHeld(encodeHeldLease(service, i.epoch()));
        inSync.addAllSites(sortedSiteNames(i.sites())).setRelayLogId(i.relayLog().toString());
        inSync.setWriter(addressOrEmpty(i.writer()));
      }
      case LeaseCommand.Pause p ->
          entry
              .getPauseBuilder()
              .setService(service)
              .setPaused(p.paused())
              .setRequestedBy(p.requestedBy())
              .setReason(p.reason());
      case LeaseCommand.TakeOverInstance a ->
          entry.getTakeOverInstanceBuilder().setExpectedTerm(a.expectedTerm());
      case LeaseCommand.ExtendForRestart e -> {
        var extend =
            entry.getExtendForRestartBuilder().setHeld(encodeHeldLease(service, e.epoch()));
        e.restart().ifPresent(r -> extend.setRestart(encodeRestart(r)));
      }
      case LeaseCommand.ResumeAfterRestart f ->
          entry.getResumeAfterRestartBuilder().setHeld(encodeHeldLease(service, f.epoch()));
      case LeaseCommand.SetFailsafe f -> {
        var update = entry.getSetFailsafeBuilder().setHeld(encodeHeldLease(service, f.epoch()));
        f.grant().ifPresent(grant -> update.setFailsafe(encodeFailsafe(grant)));
      }
      case LeaseCommand.ResumeFromFailsafe f ->
          entry
              .getResumeFromFailsafeBuilder()
              .setService(service)
              .setExpectedEpoch(f.expectedEpoch())
              .setExpectedRenewalCount(f.expectedRenewalCount());
      case LeaseCommand.StartSwitchover m -> {
        var begin = entry.getStartSwitchoverBuilder().setService(service);
        begin.setEpoch(m.epoch()).setSwitchover(encodeSwitchover(m.switchover()));
      }
      case LeaseCommand.CancelSwitchover m ->
          entry
              .getCancelSwitchoverBuilder()
              .setService(service)
              .setId(m.id())
              .setReason(m.reason());
      case LeaseCommand.Handover completion -> {
        var handover =
            entry.getHandoverBuilder().setHeld(encodeHeldLease(service, completion.epoch()));
        handover.setId(completion.id()).setPosition(completion.position().toString());
      }
      case LeaseCommand.SetPreferredSite p -> {
        var prefer = entry.getSetPreferredSiteBuilder().setService(service);
        prefer
            .setSite(siteNameOrEmpty(p.site()))
            .setRequestedBy(p.requestedBy())
            .setReason(p.reason());
      }
      case LeaseCommand.SetSiteMaintenance o -> {
        var maintenance = entry.getSetSiteMaintenanceBuilder().setSite(o.site().name());
        maintenance.setRequestedBy(o.requestedBy()).setReason(o.reason());
        o.maintenance()
            .ifPresent(value -> maintenance.setMaintenance(encodeMaintenance(o.site(), value)));
      }
      case LeaseCommand.SetManagementMode m ->
          entry
              .getSetManagementModeBuilder()
              .setService(service)
              .setManagement(encodeManagement(m.management()));
      case LeaseCommand.CompleteUnmanage l ->
          entry
              .getCompleteUnmanageBuilder()
              .setHeld(encodeHeldLease(service, l.epoch()))
              .setForced(l.forced());
      case LeaseCommand.NoOp b ->
          entry.setNoOp(dev.mpp.proto.v1.LeaseCommand.NoOp.getDefaultInstance());
    }
    return entry.build().toByteArray();
  }

  /**
   * @throws UnreadableLeaseDataException when the entry is damaged or of a newer version
   */
  public static LeaseCommand decodeCommand(byte[] bytes) {
    return parseStrictly(
        "entry",
        bytes,
        dev.mpp.proto.v1.LeaseCommand.parser(),
        dev.mpp.proto.v1.LeaseCommand::getFormat,
        LeaseStoreCodec::decodeCommand);
  }

  private static LeaseCommand decodeCommand(dev.mpp.proto.v1.LeaseCommand entry) {
    LeaseCommandOrigin wireOrigin = entry.getOrigin();
    CommandOrigin origin =
        new CommandOrigin(
            new SiteId(wireOrigin.getSite()),
            wireOrigin.getIncarnation(),
            wireOrigin.getSequence());
    return switch (entry.getKindCase()) {
      case CLAIM -> {
        dev.mpp.proto.v1.LeaseCommand.Claim c = entry.getClaim();
        ServiceName service = new ServiceName(c.getService());
        yield new LeaseCommand.Claim(
            origin, service, c.getExpectedEpoch(), c.getExpectedRenewalCount());
      }
      case RENEW ->
          new LeaseCommand.Renew(
              origin,
              entry.getRenew().getHeldList().stream()
                  .map(held -> new LeaseCommand.HeldLease(serviceOf(held), held.getEpoch()))
                  .toList(),
              entry.getRenew().getSeenViewsList().stream()
                  .map(LeaseStoreCodec::decodeSeenView)
                  .toList());
      case RELEASE -> {
        HeldLease held = entry.getRelease().getHeld();
        yield new LeaseCommand.Release(origin, serviceOf(held), held.getEpoch());
      }
      case CONFIRM_ACTIVE -> {
        HeldLease held = entry.getConfirmActive().getHeld();
        yield new LeaseCommand.ConfirmActive(
            origin,
            serviceOf(held),
            held.getEpoch(),
            parseOptionalAddress(entry.getConfirmActive().getWriter()));
      }
      case SET_IN_SYNC_SITES -> {
        dev.mpp.proto.v1.LeaseCommand.SetInSyncSites i = entry.getSetInSyncSites();
        yield new LeaseCommand.SetInSyncSites(
            origin,
            serviceOf(i.getHeld()),
            i.getHeld().getEpoch(),
            parseSites(i.getSitesList()),
            RelayLogId.parse(i.getRelayLogId()),
            parseOptionalAddress(i.getWriter()));
      }
      case PAUSE -> {
        dev.mpp.proto.v1.LeaseCommand.Pause p = entry.getPause();
        yield new LeaseCommand.Pause(
            origin,
            new ServiceName(p.getService()),
            p.getPaused(),
            p.getRequestedBy(),
            p.getReason());
      }
      case TAKE_OVER_INSTANCE ->
          new LeaseCommand.TakeOverInstance(origin, entry.getTakeOverInstance().getExpectedTerm());
      case EXTEND_FOR_RESTART -> {
        dev.mpp.proto.v1.LeaseCommand.ExtendForRestart e = entry.getExtendForRestart();
        var restart =
            optionalField(e.hasRestart(), e.getRestart()).map(LeaseStoreCodec::decodeRestart);
        yield new LeaseCommand.ExtendForRestart(
            origin, serviceOf(e.getHeld()), e.getHeld().getEpoch(), restart);
      }
      case RESUME_AFTER_RESTART -> {
        HeldLease held = entry.getResumeAfterRestart().getHeld();
        yield new LeaseCommand.ResumeAfterRestart(origin, serviceOf(held), held.getEpoch());
      }
      case SET_FAILSAFE -> {
        dev.mpp.proto.v1.LeaseCommand.SetFailsafe f = entry.getSetFailsafe();
        Optional<FailsafeGrant> grant =
            optionalField(f.hasFailsafe(), f.getFailsafe()).map(LeaseStoreCodec::decodeFailsafe);
        yield new LeaseCommand.SetFailsafe(
            origin, serviceOf(f.getHeld()), f.getHeld().getEpoch(), grant);
      }
      case RESUME_FROM_FAILSAFE -> {
        dev.mpp.proto.v1.LeaseCommand.ResumeFromFailsafe f = entry.getResumeFromFailsafe();
        yield new LeaseCommand.ResumeFromFailsafe(
            origin,
            new ServiceName(f.getService()),
            f.getExpectedEpoch(),
            f.getExpectedRenewalCount());
      }
      case START_SWITCHOVER -> {
        dev.mpp.proto.v1.LeaseCommand.StartSwitchover b = entry.getStartSwitchover();
        yield new LeaseCommand.StartSwitchover(
            origin,
            new ServiceName(b.getService()),
            b.getEpoch(),
            decodeSwitchover(b.getSwitchover()));
      }
      case CANCEL_SWITCHOVER -> {
        dev.mpp.proto.v1.LeaseCommand.CancelSwitchover e = entry.getCancelSwitchover();
        yield new LeaseCommand.CancelSwitchover(
            origin,
            new ServiceName(e.getService()),
            e.getId(),
            StoredTextRedactor.redact(e.getReason()));
      }
      case HANDOVER -> {
        dev.mpp.proto.v1.LeaseCommand.Handover o = entry.getHandover();
        HeldLease held = o.getHeld();
        yield new LeaseCommand.Handover(
            origin, serviceOf(held), held.getEpoch(), o.getId(), GtidSet.parse(o.getPosition()));
      }
      case SET_PREFERRED_SITE -> {
        dev.mpp.proto.v1.LeaseCommand.SetPreferredSite p = entry.getSetPreferredSite();
        yield new LeaseCommand.SetPreferredSite(
            origin,
            new ServiceName(p.getService()),
            parseOptionalSite(p.getSite()),
            p.getRequestedBy(),
            p.getReason());
      }
      case SET_SITE_MAINTENANCE -> {
        dev.mpp.proto.v1.LeaseCommand.SetSiteMaintenance o = entry.getSetSiteMaintenance();
        var maintenance =
            optionalField(o.hasMaintenance(), o.getMaintenance())
                .map(LeaseStoreCodec::decodeMaintenance);
        yield new LeaseCommand.SetSiteMaintenance(
            origin, new SiteId(o.getSite()), maintenance, o.getRequestedBy(), o.getReason());
      }
      case SET_MANAGEMENT_MODE -> {
        dev.mpp.proto.v1.LeaseCommand.SetManagementMode m = entry.getSetManagementMode();
        yield new LeaseCommand.SetManagementMode(
            origin, new ServiceName(m.getService()), decodeManagement(m.getManagement()));
      }
      case COMPLETE_UNMANAGE -> {
        HeldLease held = entry.getCompleteUnmanage().getHeld();
        yield new LeaseCommand.CompleteUnmanage(
            origin, serviceOf(held), held.getEpoch(), entry.getCompleteUnmanage().getForced());
      }
      case NO_OP -> new LeaseCommand.NoOp(origin);
      case KIND_NOT_SET -> throw new IllegalArgumentException("its kind is missing");
    };
  }

  public static byte[] encode(LeaseCommandResult outcome) {
    LeaseCommandReply.Builder reply = LeaseCommandReply.newBuilder().setFormat(FIRST_FORMAT);
    switch (outcome) {
      case LeaseCommandResult.Accepted a ->
          reply
              .getAcceptedBuilder()
              .addAllServices(a.services().stream().map(ServiceName::name).toList());
      case LeaseCommandResult.Refused r -> reply.getRefusedBuilder().setReason(r.reason());
    }
    return reply.build().toByteArray();
  }

  /**
   * @throws UnreadableLeaseDataException when the reply is damaged or of a newer version
   */
  public static LeaseCommandResult decodeResult(byte[] bytes) {
    return parseStrictly(
        "reply",
        bytes,
        LeaseCommandReply.parser(),
        LeaseCommandReply::getFormat,
        LeaseStoreCodec::decodeResult);
  }

  private static LeaseCommandResult decodeResult(LeaseCommandReply reply) {
    return switch (reply.getOutcomeCase()) {
      case ACCEPTED ->
          new LeaseCommandResult.Accepted(
              reply.getAccepted().getServicesList().stream().map(ServiceName::new).toList());
      case REFUSED -> new LeaseCommandResult.Refused(reply.getRefused().getReason());
      case OUTCOME_NOT_SET -> throw new IllegalArgumentException("its outcome is missing");
    };
  }

  private static SwitchoverEntry.Outcome decodeSwitchoverOutcome(SwitchoverOutcomeRecord outcome) {
    return new SwitchoverEntry.Outcome(
        outcome.getId(),
        new SiteId(outcome.getTarget()),
        outcome.getCompleted(),
        StoredTextRedactor.redact(outcome.getReason()));
  }

  public static byte[] encode(LeaseStoreState state) {
    LeaseStoreSnapshot.Builder snapshot = LeaseStoreSnapshot.newBuilder().setFormat(FIRST_FORMAT);
    state
        .siteMaintenance()
        .forEach(
            (site, maintenance) ->
                snapshot.addSiteMaintenance(encodeMaintenance(site, maintenance)));
    for (var instance : state.actingInstances().entrySet()) {
      var acting = snapshot.addActingInstancesBuilder().setSite(instance.getKey().name());
      acting.setIncarnation(instance.getValue().incarnation()).setTerm(instance.getValue().term());
    }
    for (LeaseEntry lease : state.entries().values()) {
      LeaseRecord.Builder leaseRecord =
          snapshot
              .addLeasesBuilder()
              .setService(lease.service().name())
              .setEpoch(lease.epoch())
              .setHolder(siteNameOrEmpty(lease.holder()))
              .setIncarnation(lease.incarnation())
              .setRenewalCount(lease.renewalCount())
              .setActiveConfirmed(lease.serving())
              .setLastActiveSite(siteNameOrEmpty(lease.lastActiveSite()))
              .addAllInSyncSites(sortedSiteNames(lease.inSyncSites()))
              .setInSyncSequence(lease.inSyncSequence())
              .setPossiblyPromotedSite(siteNameOrEmpty(lease.promotingSite()))
              .setRelayLogId(lease.relayLog().toString())
              .setWriter(addressOrEmpty(lease.writer()));
      lease.failsafe().ifPresent(grant -> leaseRecord.setFailsafe(encodeFailsafe(grant)));
      lease
          .paused()
          .ifPresent(
              p ->
                  leaseRecord
                      .getPausedBuilder()
                      .setRequestedBy(p.requestedBy())
                      .setReason(p.reason()));
      lease.switchover().ifPresent(m -> leaseRecord.setSwitchover(encodeSwitchover(m)));
      leaseRecord.setPreferredSite(siteNameOrEmpty(lease.settings().preferredSite()));
      SwitchoverEntry.Outcome lastOutcome = lease.settings().lastSwitchover().orElse(null);
      if (lastOutcome != null) {
        var last =
            leaseRecord
                .getLastSwitchoverBuilder()
                .setId(lastOutcome.id())
                .setTarget(lastOutcome.target().name());
        last.setCompleted(lastOutcome.succeeded()).setReason(lastOutcome.reason());
      }
      lease.settings().management().ifPresent(m -> leaseRecord.setManagement(encodeManagement(m)));
      lease.settings().restart().ifPresent(r -> leaseRecord.setRestart(encodeRestart(r)));
    }
    return snapshot.build().toByteArray();
  }

  /**
   * @throws UnreadableLeaseDataException when the snapshot is damaged or of a newer version
   */
  public static LeaseStoreState decodeState(byte[] bytes) {
    return parseStrictly(
        "snapshot",
        bytes,
        LeaseStoreSnapshot.parser(),
        LeaseStoreSnapshot::getFormat,
        LeaseStoreCodec::decodeState);
  }

  private static LeaseStoreState decodeState(LeaseStoreSnapshot snapshot) {
    Map<ServiceName, LeaseEntry> leases = new TreeMap<>();
    snapshot
        .getLeasesList()
        .forEach(lease -> leases.put(new ServiceName(lease.getService()), decodeLease(lease)));
    Map<SiteId, SiteMaintenance> sites = new TreeMap<>();
    snapshot
        .getSiteMaintenanceList()
        .forEach(o -> sites.put(new SiteId(o.getSite()), decodeMaintenance(o)));
    Map<SiteId, ActingInstance> acting = new TreeMap<>();
    for (var a : snapshot.getActingInstancesList()) {
      acting.put(new SiteId(a.getSite()), new ActingInstance(a.getIncarnation(), a.getTerm()));
    }
    return new LeaseStoreState(leases, sites, acting);
  }

  private static LeaseEntry decodeLease(LeaseRecord lease) {
    return new LeaseEntry(
        new ServiceName(lease.getService()),
        lease.getEpoch(),
        parseOptionalSite(lease.getHolder()),
        lease.getIncarnation(),
        lease.getRenewalCount(),
        lease.getActiveConfirmed(),
        parseOptionalSite(lease.getLastActiveSite()),
        parseSites(lease.getInSyncSitesList()),
        lease.getInSyncSequence(),
        parseOptionalSite(lease.getPossiblyPromotedSite()),
        RelayLogId.parse(lease.getRelayLogId()),
        parseOptionalAddress(lease.getWriter()),
        optionalField(lease.hasFailsafe(), lease.getFailsafe())
            .map(LeaseStoreCodec::decodeFailsafe),
        new OperatorSettings(
            optionalField(lease.hasPaused(), lease.getPaused())
                .map(p -> new LeaseEntry.Paused(p.getRequestedBy(), p.getReason())),
            parseOptionalSite(lease.getPreferredSite()),
            optionalField(lease.hasSwitchover(), lease.getSwitchover())
                .map(LeaseStoreCodec::decodeSwitchover),
            optionalField(lease.hasLastSwitchover(), lease.getLastSwitchover())
                .map(LeaseStoreCodec::decodeSwitchoverOutcome),
            optionalField(lease.hasManagement(), lease.getManagement())
                .map(LeaseStoreCodec::decodeManagement),
            optionalField(lease.hasRestart(), lease.getRestart())
                .map(LeaseStoreCodec::decodeRestart)));
  }

  private static <T> Optional<T> optionalField(boolean present, T field) {
    return present ? Optional.of(field) : Optional.empty();
  }

  private static String siteNameOrEmpty(Optional<SiteId> site) {
    return site.map(SiteId::name).orElse("");
  }

  private static String addressOrEmpty(Optional<ServerAddress> address) {
    return address.map(ServerAddress::toString).orElse("");
  }

  private static Optional<ServerAddress> parseOptionalAddress(String address) {
    return address.isEmpty() ? Optional.empty() : Optional.of(ServerAddress.parse(address));
  }

  private static RestartRecord encodeRestart(RestartGrace restart) {
    var builder =
        RestartRecord.newBuilder()
            .setGraceNanos(restart.graceNanos())
            .setSequence(restart.sequence());
    return builder.setRequestedBy(restart.requestedBy()).setReason(restart.reason()).build();
  }

  private static RestartGrace decodeRestart(RestartRecord restart) {
    return new RestartGrace(
        restart.getGraceNanos(),
        restart.getSequence(),
        restart.getRequestedBy(),
        restart.getReason());
  }

  private static ManagementRecord encodeManagement(ManagementState management) {
    var builder =
        ManagementRecord.newBuilder()
            .setConfigured(management.configured())
            .setMode(management.mode().externalName())
            .setWritableSite(siteNameOrEmpty(management.writableSite()));
    return builder.setRequestedBy(management.requestedBy()).setReason(management.reason()).build();
  }

  private static ManagementState decodeManagement(ManagementRecord management) {
    return new ManagementState(
        ManagementState.Mode.fromExternalName(management.getMode()),
        parseOptionalSite(management.getWritableSite()),
        management.getRequestedBy(),
        management.getReason(),
        management.getConfigured());
  }

  private static SwitchoverRecord encodeSwitchover(SwitchoverEntry switchover) {
    var builder =
        SwitchoverRecord.newBuilder().setId(switchover.id()).setTarget(switchover.target().name());
    switchover.position().ifPresent(p -> builder.setPosition(p.toString()));
    return builder
        .setCatchUpBudgetNanos(switchover.catchUpBudgetNanos())
        .setRequestedBy(switchover.requestedBy())
        .setReason(switchover.reason())
        .setAutomatic(switchover.automatic())
        .setInterruptsWork(switchover.interruptsWork())
        .build();
  }

  private static SwitchoverEntry decodeSwitchover(SwitchoverRecord switchover) {
    SiteId target = new SiteId(switchover.getTarget());
    Optional<GtidSet> position =
        optionalField(switchover.hasPosition(), switchover.getPosition()).map(GtidSet::parse);
    return new SwitchoverEntry(
        switchover.getId(),
        target,
        switchover.getCatchUpBudgetNanos(),
        switchover.getRequestedBy(),
        switchover.getReason(),
        position,
        switchover.getAutomatic(),
        switchover.getInterruptsWork());
  }

  private static SiteMaintenanceRecord encodeMaintenance(SiteId site, SiteMaintenance maintenance) {
    var builder =
        SiteMaintenanceRecord.newBuilder().setSite(site.name()).setMode(maintenance.mode().name());
    return builder
        .setRequestedBy(maintenance.requestedBy())
        .setReason(maintenance.reason())
        .build();
  }

  private static SiteMaintenance decodeMaintenance(SiteMaintenanceRecord maintenance) {
    return new SiteMaintenance(
        SiteMaintenance.Mode.valueOf(maintenance.getMode()),
        maintenance.getRequestedBy(),
        maintenance.getReason());
  }

  private static HeldLease encodeHeldLease(String service, long epoch) {
    return HeldLease.newBuilder().setService(service).setEpoch(epoch).build();
  }

  private static SeenView encodeSeenView(LeaseCommand.SeenView seenView) {
    var builder = SeenView.newBuilder().setSite(seenView.site().name());
    return builder.setIncarnation(seenView.incarnation()).setSequence(seenView.sequence()).build();
  }

  private static LeaseCommand.SeenView decodeSeenView(SeenView seenView) {
    return new LeaseCommand.SeenView(
        new SiteId(seenView.getSite()), seenView.getIncarnation(), seenView.getSequence());
  }

  private static ServiceName serviceOf(HeldLease held) {
    return new ServiceName(held.getService());
  }

  private static Optional<SiteId> parseOptionalSite(String name) {
    return name.isEmpty() ? Optional.empty() : Optional.of(new SiteId(name));
  }

  private static Iterable<String> sortedSiteNames(Set<SiteId> sites) {
    return new TreeSet<>(sites).stream().map(SiteId::name).toList();
  }

  private static Set<SiteId> parseSites(Collection<String> names) {
    return names.stream().map(SiteId::new).collect(Collectors.toSet());
  }

  /**
   * Parses and decodes a protobuf message, rejecting unknown fields and unsupported format
   * versions.
   *
   * @param messageKind the message's description, for errors
   * @param format extracts the format version
   */
  private static <M extends Message, T> T parseStrictly(
      String messageKind,
      byte[] bytes,
      Parser<M> parser,
      ToIntFunction<M> format,
      Function<M, T> decode) {
    try {
      M message = parser.parseFrom(bytes);
      int writtenFormat = format.applyAsInt(message);
      String unknown =
          ProtoMessages.hasOnlyKnownFields(message) ? "" : "; it has fields unknown here";
      if (writtenFormat > FORMAT || writtenFormat < FIRST_FORMAT || !unknown.isEmpty()) {
        throw new UnreadableLeaseDataException.UnsupportedFormat(
            "a lease store %s was written by another version (format %d, this version reads %d%s)"
                .formatted(messageKind, writtenFormat, FORMAT, unknown));
      }
      return decode.apply(message);
    } catch (InvalidProtocolBufferException e) {
      throw new UnreadableLeaseDataException(
          "a lease store " + messageKind + " is damaged: " + e.getMessage(), e);
    } catch (IllegalArgumentException e) {
      throw new UnreadableLeaseDataException(
          "a lease store " + messageKind + " is invalid: " + e.getMessage(), e);
    }
  }

  private static FailsafeRecord encodeFailsafe(FailsafeGrant grant) {
    return FailsafeRecord.newBuilder()
        .setServer(grant.server().toString())
        .setReplica(grant.replica().toString())
        .build();
  }

  private static FailsafeGrant decodeFailsafe(FailsafeRecord grant) {
    return new FailsafeGrant(
        ServerAddress.parse(grant.getServer()), ServerAddress.parse(grant.getReplica()));
  }
}
