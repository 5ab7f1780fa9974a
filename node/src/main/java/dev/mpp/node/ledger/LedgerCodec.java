package dev.mpp.node.ledger;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import dev.mpp.core.lease.Acting;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LedgerCommand;
import dev.mpp.core.lease.LedgerOutcome;
import dev.mpp.core.lease.LedgerState;
import dev.mpp.core.lease.Management;
import dev.mpp.core.lease.OperatorSettings;
import dev.mpp.core.lease.Origin;
import dev.mpp.core.lease.Restart;
import dev.mpp.core.lease.SiteOrder;
import dev.mpp.core.lease.SwitchoverEntry;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.RelayLog;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.proto.v1.HeardView;
import dev.mpp.proto.v1.HeldService;
import dev.mpp.proto.v1.LedgerEntry;
import dev.mpp.proto.v1.LedgerGrant;
import dev.mpp.proto.v1.LedgerManagement;
import dev.mpp.proto.v1.LedgerMove;
import dev.mpp.proto.v1.LedgerMoveOutcome;
import dev.mpp.proto.v1.LedgerOrigin;
import dev.mpp.proto.v1.LedgerReply;
import dev.mpp.proto.v1.LedgerRestart;
import dev.mpp.proto.v1.LedgerSiteOrder;
import dev.mpp.proto.v1.LedgerSnapshot;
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
 * Between {@code core.lease} and the bytes of the log, the replies and the snapshots. Equal values
 * have equal bytes. Reading is strict: what this version does not know it refuses, because a
 * replica that skips an entry, or a part of one, has silently left the others.
 */
public final class LedgerCodec {
  /**
   * Of all that is written, by the first release on. A lower one is read the same way; a higher one
   * is refused. Whoever raises it has to write this one until every voter reads the next: {@link
   * Agreement#reads}.
   */
  public static final int FORMAT = 5;

  private LedgerCodec() {}

  /**
   * Whether it keeps a service alive. Such an entry stays one of the first release and never waits
   * for an upgrade: nobody holds it up by what he says of his version.
   */
  public static boolean essential(LedgerCommand command) {
    return switch (command) {
      case LedgerCommand.Claim c -> true;
      case LedgerCommand.Renew r -> true;
      case LedgerCommand.Release r -> true;
      case LedgerCommand.ConfirmActive s -> true;
      case LedgerCommand.SetInSyncSites i -> true;
      case LedgerCommand.NoOp b -> true;
      default -> false;
    };
  }

  public static byte[] encode(LedgerCommand command) {
    LedgerEntry.Builder entry =
        LedgerEntry.newBuilder().setFormat(FORMAT).setOrigin(origin(command.origin()));
    switch (command) {
      case LedgerCommand.Claim c ->
          entry
              .getClaimBuilder()
              .setService(c.service().name())
              .setExpectedEpoch(c.expectedEpoch())
              .setExpectedRenewal(c.expectedRenewal());
      case LedgerCommand.Renew r -> {
        LedgerEntry.Renew.Builder renew = entry.getRenewBuilder();
        r.held().forEach(h -> renew.addHeld(held(h.service(), h.epoch())));
        r.heard().forEach(h -> renew.addHeard(heard(h)));
      }
      case LedgerCommand.Release r ->
          entry.getReleaseBuilder().setHeld(held(r.service(), r.epoch()));
      case LedgerCommand.ConfirmActive s ->
          entry
              .getServeBuilder()
              .setHeld(held(s.service(), s.epoch()))
              .setWriter(server(s.writer()));
      case LedgerCommand.SetInSyncSites i ->
          entry
              .getInSyncBuilder()
              .setHeld(held(i.service(), i.epoch()))
              .addAllSites(names(i.sites()))
              .setRelayLog(i.relayLog().toString())
              .setWriter(server(i.writer()));
      case LedgerCommand.Pause p ->
          entry
              .getPauseBuilder()
              .setService(p.service().name())
              .setOn(p.on())
              .setBy(p.by())
              .setReason(p.reason());
      case LedgerCommand.TakeOverInstance a ->
          entry.getAdoptBuilder().setExpectedTerm(a.expectedTerm());
      case LedgerCommand.Extend e -> {
        LedgerEntry.Extend.Builder extend =
            entry.getExtendBuilder().setHeld(held(e.service(), e.epoch()));
        e.restart().ifPresent(r -> extend.setRestart(restart(r)));
      }
      case LedgerCommand.Follow f -> entry.getFollowBuilder().setHeld(held(f.service(), f.epoch()));
      case LedgerCommand.StartSwitchover m ->
          entry
              .getBeginMoveBuilder()
              .setService(m.service().name())
              .setEpoch(m.epoch())
              .setMove(move(m.switchover()));
      case LedgerCommand.CancelSwitchover m ->
          entry
              .getEndMoveBuilder()
              .setService(m.service().name())
              .setId(m.id())
              .setReason(m.reason());
      case LedgerCommand.Handover h ->
          entry
              .getHandoverBuilder()
              .setHeld(held(h.service(), h.epoch()))
              .setId(h.id())
              .setPosition(h.position().toString());
      case LedgerCommand.Prefer p ->
          entry
              .getPreferBuilder()
              .setService(p.service().name())
              .setSite(p.site().map(SiteId::name).orElse(""))
              .setBy(p.by())
              .setReason(p.reason());
      case LedgerCommand.OrderSite o -> {
        LedgerEntry.OrderSite.Builder order =
            entry
                .getOrderSiteBuilder()
                .setSite(o.site().name())
                .setBy(o.by())
                .setReason(o.reason());
        o.order().ifPresent(given -> order.setOrder(order(o.site(), given)));
      }
      case LedgerCommand.Manage m ->
          entry.getManageBuilder().setService(m.service().name()).setNext(management(m.next()));
      case LedgerCommand.LetGo l ->
          entry.getLetGoBuilder().setHeld(held(l.service(), l.epoch())).setForced(l.forced());
      case LedgerCommand.NoOp b -> entry.setBeat(LedgerEntry.Beat.getDefaultInstance());
    }
    return entry.build().toByteArray();
  }

  /**
   * @throws UnreadableLedgerException when the entry is damaged or of a newer version
   */
  public static LedgerCommand command(byte[] bytes) {
    return read("entry", bytes, LedgerEntry.parser(), LedgerEntry::getFormat, LedgerCodec::command);
  }

  private static LedgerCommand command(LedgerEntry entry) {
    LedgerOrigin by = entry.getOrigin();
    Origin origin = new Origin(new SiteId(by.getSite()), by.getIncarnation(), by.getSequence());
    return switch (entry.getKindCase()) {
      case CLAIM -> {
        LedgerEntry.Claim c = entry.getClaim();
        yield new LedgerCommand.Claim(
            origin, new ServiceName(c.getService()), c.getExpectedEpoch(), c.getExpectedRenewal());
      }
      case RENEW ->
          new LedgerCommand.Renew(
              origin,
              entry.getRenew().getHeldList().stream()
                  .map(h -> new LedgerCommand.Held(service(h), h.getEpoch()))
                  .toList(),
              entry.getRenew().getHeardList().stream().map(LedgerCodec::heard).toList());
      case RELEASE -> {
        HeldService h = entry.getRelease().getHeld();
        yield new LedgerCommand.Release(origin, service(h), h.getEpoch());
      }
      case SERVE -> {
        HeldService h = entry.getServe().getHeld();
        yield new LedgerCommand.ConfirmActive(
            origin, service(h), h.getEpoch(), server(entry.getServe().getWriter()));
      }
      case IN_SYNC -> {
        HeldService h = entry.getInSync().getHeld();
        yield new LedgerCommand.SetInSyncSites(
            origin,
            service(h),
            h.getEpoch(),
            sites(entry.getInSync().getSitesList()),
            RelayLog.parse(entry.getInSync().getRelayLog()),
            server(entry.getInSync().getWriter()));
      }
      case PAUSE -> {
        LedgerEntry.Pause p = entry.getPause();
        yield new LedgerCommand.Pause(
            origin, new ServiceName(p.getService()), p.getOn(), p.getBy(), p.getReason());
      }
      case ADOPT -> new LedgerCommand.TakeOverInstance(origin, entry.getAdopt().getExpectedTerm());
      case EXTEND -> {
        LedgerEntry.Extend e = entry.getExtend();
        yield new LedgerCommand.Extend(
            origin,
            service(e.getHeld()),
            e.getHeld().getEpoch(),
            e.hasRestart() ? Optional.of(restart(e.getRestart())) : Optional.empty());
      }
      case FOLLOW -> {
        HeldService h = entry.getFollow().getHeld();
        yield new LedgerCommand.Follow(origin, service(h), h.getEpoch());
      }
      case BEGIN_MOVE -> {
        LedgerEntry.BeginMove b = entry.getBeginMove();
        yield new LedgerCommand.StartSwitchover(
            origin, new ServiceName(b.getService()), b.getEpoch(), move(b.getMove()));
      }
      case END_MOVE -> {
        LedgerEntry.EndMove e = entry.getEndMove();
        yield new LedgerCommand.CancelSwitchover(
            origin, new ServiceName(e.getService()), e.getId(), e.getReason());
      }
      case HANDOVER -> {
        HeldService h = entry.getHandover().getHeld();
        yield new LedgerCommand.Handover(
            origin,
            service(h),
            h.getEpoch(),
            entry.getHandover().getId(),
            GtidSet.parse(entry.getHandover().getPosition()));
      }
      case PREFER -> {
        LedgerEntry.Prefer p = entry.getPrefer();
        yield new LedgerCommand.Prefer(
            origin, new ServiceName(p.getService()), site(p.getSite()), p.getBy(), p.getReason());
      }
      case ORDER_SITE -> {
        LedgerEntry.OrderSite o = entry.getOrderSite();
        yield new LedgerCommand.OrderSite(
            origin,
            new SiteId(o.getSite()),
            o.hasOrder() ? Optional.of(order(o.getOrder())) : Optional.empty(),
            o.getBy(),
            o.getReason());
      }
      case MANAGE ->
          new LedgerCommand.Manage(
              origin,
              new ServiceName(entry.getManage().getService()),
              management(entry.getManage().getNext()));
      case LET_GO -> {
        HeldService h = entry.getLetGo().getHeld();
        yield new LedgerCommand.LetGo(
            origin, service(h), h.getEpoch(), entry.getLetGo().getForced());
      }
      case BEAT -> new LedgerCommand.NoOp(origin);
      case KIND_NOT_SET -> throw new IllegalArgumentException("its kind is missing");
    };
  }

  public static byte[] encode(LedgerOutcome outcome) {
    LedgerReply.Builder reply = LedgerReply.newBuilder().setFormat(FORMAT);
    switch (outcome) {
      case LedgerOutcome.Accepted a -> {
        LedgerReply.Accepted.Builder accepted = reply.getAcceptedBuilder();
        a.services().forEach(s -> accepted.addServices(s.name()));
      }
      case LedgerOutcome.Refused r -> reply.getRefusedBuilder().setReason(r.reason());
    }
    return reply.build().toByteArray();
  }

  /**
   * @throws UnreadableLedgerException when the reply is damaged or of a newer version
   */
  public static LedgerOutcome outcome(byte[] bytes) {
    return read("reply", bytes, LedgerReply.parser(), LedgerReply::getFormat, LedgerCodec::outcome);
  }

  private static LedgerOutcome outcome(LedgerReply reply) {
    return switch (reply.getOutcomeCase()) {
      case ACCEPTED ->
          new LedgerOutcome.Accepted(
              reply.getAccepted().getServicesList().stream().map(ServiceName::new).toList());
      case REFUSED -> new LedgerOutcome.Refused(reply.getRefused().getReason());
      case OUTCOME_NOT_SET -> throw new IllegalArgumentException("its outcome is missing");
    };
  }

  private static LedgerMoveOutcome outcome(SwitchoverEntry.Outcome o) {
    return LedgerMoveOutcome.newBuilder()
        .setId(o.id())
        .setTarget(o.target().name())
        .setDone(o.done())
        .setReason(o.reason())
        .build();
  }

  private static SwitchoverEntry.Outcome outcome(LedgerMoveOutcome o) {
    return new SwitchoverEntry.Outcome(
        o.getId(), new SiteId(o.getTarget()), o.getDone(), o.getReason());
  }

  public static byte[] encode(LedgerState state) {
    LedgerSnapshot.Builder snapshot = LedgerSnapshot.newBuilder().setFormat(FORMAT);
    state.sites().forEach((site, order) -> snapshot.addSites(order(site, order)));
    state
        .acting()
        .forEach(
            (site, acting) ->
                snapshot
                    .addActingBuilder()
                    .setSite(site.name())
                    .setIncarnation(acting.incarnation())
                    .setTerm(acting.term()));
    for (LeaseEntry g : state.entries().values()) {
      LedgerGrant.Builder grant =
          LedgerGrant.newBuilder()
              .setService(g.service().name())
              .setEpoch(g.epoch())
              .setHolder(g.holder().map(SiteId::name).orElse(""))
              .setIncarnation(g.incarnation())
              .setRenewal(g.renewal())
              .setServing(g.serving())
              .setServedBy(g.servedBy().map(SiteId::name).orElse(""))
              .addAllInSync(names(g.inSync()))
              .setStated(g.stated())
              .setOpenedBy(g.openedBy().map(SiteId::name).orElse(""))
              .setRelayLog(g.relayLog().toString())
              .setWriter(server(g.writer()));
      g.paused().ifPresent(p -> grant.getPausedBuilder().setBy(p.by()).setReason(p.reason()));
      g.switchover().ifPresent(m -> grant.setMove(move(m)));
      g.settings().preferred().ifPresent(p -> grant.setPreferred(p.name()));
      g.settings().lastSwitchover().ifPresent(o -> grant.setLastMove(outcome(o)));
      g.settings().management().ifPresent(m -> grant.setManagement(management(m)));
      g.settings().restart().ifPresent(r -> grant.setRestart(restart(r)));
      snapshot.addGrants(grant);
    }
    return snapshot.build().toByteArray();
  }

  /**
   * @throws UnreadableLedgerException when the snapshot is damaged or of a newer version
   */
  public static LedgerState state(byte[] bytes) {
    return read(
        "snapshot", bytes, LedgerSnapshot.parser(), LedgerSnapshot::getFormat, LedgerCodec::state);
  }

  private static LedgerState state(LedgerSnapshot snapshot) {
    Map<ServiceName, LeaseEntry> grants = new TreeMap<>();
    snapshot.getGrantsList().stream()
        .map(LedgerCodec::entry)
        .forEach(e -> grants.put(e.service(), e));
    Map<SiteId, SiteOrder> sites = new TreeMap<>();
    snapshot.getSitesList().forEach(o -> sites.put(new SiteId(o.getSite()), order(o)));
    Map<SiteId, Acting> acting = new TreeMap<>();
    for (var a : snapshot.getActingList()) {
      acting.put(new SiteId(a.getSite()), new Acting(a.getIncarnation(), a.getTerm()));
    }
    return new LedgerState(grants, sites, acting);
  }

  private static LeaseEntry entry(LedgerGrant g) {
    return new LeaseEntry(
        new ServiceName(g.getService()),
        g.getEpoch(),
        site(g.getHolder()),
        g.getIncarnation(),
        g.getRenewal(),
        g.getServing(),
        site(g.getServedBy()),
        sites(g.getInSyncList()),
        g.getStated(),
        site(g.getOpenedBy()),
        RelayLog.parse(g.getRelayLog()),
        server(g.getWriter()),
        directives(g));
  }

  private static String server(Optional<NodeAddress> node) {
    return node.map(NodeAddress::toString).orElse("");
  }

  private static Optional<NodeAddress> server(String node) {
    return node.isEmpty() ? Optional.empty() : Optional.of(NodeAddress.parse(node));
  }

  private static OperatorSettings directives(LedgerGrant g) {
    return new OperatorSettings(
        g.hasPaused()
            ? Optional.of(new LeaseEntry.Paused(g.getPaused().getBy(), g.getPaused().getReason()))
            : Optional.empty(),
        site(g.getPreferred()),
        g.hasMove() ? Optional.of(move(g.getMove())) : Optional.empty(),
        g.hasLastMove() ? Optional.of(outcome(g.getLastMove())) : Optional.empty(),
        g.hasManagement() ? Optional.of(management(g.getManagement())) : Optional.empty(),
        g.hasRestart() ? Optional.of(restart(g.getRestart())) : Optional.empty());
  }

  private static LedgerRestart restart(Restart r) {
    return LedgerRestart.newBuilder()
        .setGraceNanos(r.grace())
        .setSequence(r.sequence())
        .setBy(r.by())
        .setReason(r.reason())
        .build();
  }

  private static Restart restart(LedgerRestart r) {
    return new Restart(r.getGraceNanos(), r.getSequence(), r.getBy(), r.getReason());
  }

  private static LedgerManagement management(Management m) {
    return LedgerManagement.newBuilder()
        .setMode(m.mode().name())
        .setPrimary(m.primary().map(SiteId::name).orElse(""))
        .setBy(m.by())
        .setReason(m.reason())
        .build();
  }

  private static Management management(LedgerManagement m) {
    return new Management(
        Management.Mode.valueOf(m.getMode()), site(m.getPrimary()), m.getBy(), m.getReason());
  }

  private static LedgerMove move(SwitchoverEntry m) {
    LedgerMove.Builder move =
        LedgerMove.newBuilder()
            .setId(m.id())
            .setTarget(m.target().name())
            .setBudgetNanos(m.budget())
            .setBy(m.by())
            .setReason(m.reason());
    m.position().ifPresent(p -> move.setPosition(p.toString()));
    return move.build();
  }

  private static SwitchoverEntry move(LedgerMove m) {
    return new SwitchoverEntry(
        m.getId(),
        new SiteId(m.getTarget()),
        m.getBudgetNanos(),
        m.getBy(),
        m.getReason(),
        m.hasPosition() ? Optional.of(GtidSet.parse(m.getPosition())) : Optional.empty());
  }

  private static LedgerSiteOrder order(SiteId site, SiteOrder o) {
    return LedgerSiteOrder.newBuilder()
        .setSite(site.name())
        .setMode(o.mode().name())
        .setBy(o.by())
        .setReason(o.reason())
        .build();
  }

  private static SiteOrder order(LedgerSiteOrder o) {
    return new SiteOrder(SiteOrder.Mode.valueOf(o.getMode()), o.getBy(), o.getReason());
  }

  private static LedgerOrigin origin(Origin o) {
    return LedgerOrigin.newBuilder()
        .setSite(o.site().name())
        .setIncarnation(o.incarnation())
        .setSequence(o.sequence())
        .build();
  }

  private static HeldService held(ServiceName service, long epoch) {
    return HeldService.newBuilder().setService(service.name()).setEpoch(epoch).build();
  }

  private static HeardView heard(LedgerCommand.Heard h) {
    return HeardView.newBuilder()
        .setSite(h.site().name())
        .setIncarnation(h.incarnation())
        .setSequence(h.sequence())
        .build();
  }

  private static LedgerCommand.Heard heard(HeardView h) {
    return new LedgerCommand.Heard(new SiteId(h.getSite()), h.getIncarnation(), h.getSequence());
  }

  private static ServiceName service(HeldService held) {
    return new ServiceName(held.getService());
  }

  private static Optional<SiteId> site(String name) {
    return name.isEmpty() ? Optional.empty() : Optional.of(new SiteId(name));
  }

  private static Iterable<String> names(Set<SiteId> sites) {
    return new TreeSet<>(sites).stream().map(SiteId::name).toList();
  }

  private static Set<SiteId> sites(Collection<String> names) {
    return names.stream().map(SiteId::new).collect(Collectors.toSet());
  }

  private static <M extends Message, T> T read(
      String what, byte[] bytes, Parser<M> parser, ToIntFunction<M> format, Function<M, T> decode) {
    try {
      M message = parser.parseFrom(bytes);
      requireKnown(what, format.applyAsInt(message), message);
      return decode.apply(message);
    } catch (InvalidProtocolBufferException e) {
      throw new UnreadableLedgerException("a ledger " + what + " is damaged: " + e.getMessage(), e);
    } catch (IllegalArgumentException e) {
      throw new UnreadableLedgerException("a ledger " + what + " is invalid: " + e.getMessage(), e);
    }
  }

  private static void requireKnown(String what, int format, Message message) {
    if (format > FORMAT || format < 1 || !onlyKnownFields(message)) {
      throw new UnreadableLedgerException(
          "a ledger %s was written by another version (format %d, this version reads %d%s)"
              .formatted(
                  what,
                  format,
                  FORMAT,
                  onlyKnownFields(message) ? "" : "; it has fields unknown here"));
    }
  }

  private static boolean onlyKnownFields(Message message) {
    return message.getUnknownFields().asMap().isEmpty()
        && message.getAllFields().values().stream()
            .flatMap(v -> v instanceof Collection<?> c ? c.stream() : java.util.stream.Stream.of(v))
            .allMatch(v -> !(v instanceof Message m) || onlyKnownFields(m));
  }
}
