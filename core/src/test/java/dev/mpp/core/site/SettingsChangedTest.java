package dev.mpp.core.site;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.SiteSettings;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LeaseTiming;
import dev.mpp.core.lease.LedgerCommand;
import dev.mpp.core.lease.LedgerState;
import dev.mpp.core.lease.Origin;
import dev.mpp.core.model.Answer;
import dev.mpp.core.model.Ladder;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.NodeType;
import dev.mpp.core.model.PollTrouble;
import dev.mpp.core.model.Reach;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.State;
import dev.mpp.core.plan.Former;
import dev.mpp.core.plan.HandPlay;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.reach.CheckpointSpec;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** A running site goes on with other settings. */
final class SettingsChangedTest extends HandPlay {
  private static final long SECOND = 1000 * MS;

  private SiteSettings with(String hash, LeaseTiming timing, Ladder ladder, long pollInterval) {
    SiteSettings.Service s = settings.services().getFirst();
    return new SiteSettings(
        A,
        settings.incarnation(),
        false,
        settings.version(),
        hash,
        timing,
        Map.of(
            A, new SiteSettings.Member(false, 1),
            B, new SiteSettings.Member(false, 900),
            W, new SiteSettings.Member(true, 0)),
        List.of(
            SiteSettings.Service.of(
                s.name(),
                new PoolConfig(
                    s.pool().name(),
                    s.pool().nodes(),
                    s.pool().roles(),
                    ladder,
                    s.pool().failAt(),
                    false),
                s.pools(),
                draft -> {
                  draft.rpoZero = !s.rpoZero();
                  draft.semiSync = s.semiSync();
                  draft.requireReach = Reach.NONE;
                  draft.classicPolicy = true;
                  draft.lagLimit = 5;
                  draft.holdDown = 7 * SECOND;
                  draft.stallFails = true;
                  draft.managed = s.managed();
                  draft.pollInterval = pollInterval;
                  draft.retryInterval = pollInterval / 4;
                })),
        settings.observed(),
        Optional.empty(),
        Set.of());
  }

  private Answer change(SiteSettings next, CheckpointSpec... checkpoints) {
    event(new SiteEvent.SettingsChanged(next, List.of(checkpoints), false));
    return take(SiteCommand.Answered.class).getFirst().answers().getFirst();
  }

  private static CheckpointSpec checkpoint(String host) {
    return CheckpointSpec.parse("external:simple:" + host + ":7", Map.of());
  }

  private SiteView view() {
    return controller.view(now, Map.of());
  }

  @Test
  void theActiveServerStaysWhatItIsAndIsJudgedByTheNewSettings() {
    becomeActive();
    long epoch = ledger.entry(S).epoch();
    SiteSettings next = with("new", TIMING, Ladder.parse("1,1,1,2"), 9 * SECOND);
    assertInstanceOf(Answer.Done.class, change(next));
    assertEquals("new", view().configHash());
    assertEquals(State.ACTIVE, state());
    assertTrue(
        commands.stream()
            .noneMatch(
                c ->
                    c instanceof SiteCommand.FenceNode
                        || c instanceof SiteCommand.SetReadOnly
                        || c instanceof SiteCommand.DropDeadMan),
        commands::toString);
    commit();
    assertEquals(epoch, ledger.entry(S).epoch());
    assertTrue(ledger.entry(S).serving());

    commands.clear();
    poll(facts(false, true, false));
    assertEquals(9 * SECOND, take(SiteCommand.PollWithin.class).getLast().delay());
    for (int i = 0; i < 2; i++) {
      event(new SiteEvent.NodeUnreachable(S, NODE, PollTrouble.REFUSED, "refused", 0));
    }
    assertEquals(State.FAILED_OFFLINE, state(), "the ladder ends at two now, and not at four");
  }

  @Test
  void whatARunningSiteCannotTakeChangesNothing() {
    becomeActive();
    LeaseTiming longer = new LeaseTiming(9 * SECOND, 500 * MS, 1500 * MS, 0.001, 300 * MS, SECOND);
    assertInstanceOf(Answer.Refused.class, change(with("new", longer, Ladder.DEFAULT, SECOND)));
    SiteSettings moved =
        SiteSettings.of(new SiteId("b"), settings.incarnation(), "", TIMING, Map.of(), List.of());
    assertInstanceOf(Answer.Refused.class, change(moved));
    assertEquals("", view().configHash());
    assertEquals(State.ACTIVE, state());
  }

  /** The same settings with other servers here, the PRIMARY first. */
  private SiteSettings with(NodeAddress... servers) {
    return with(false, servers);
  }

  private SiteSettings with(boolean rpoZero, NodeAddress... servers) {
    SiteSettings.Service s = settings.services().getFirst();
    List<PoolConfig.Member> nodes = new ArrayList<>();
    for (NodeAddress a : servers) {
      nodes.add(new PoolConfig.Member(a, nodes.isEmpty() ? NodeType.PRIMARY : NodeType.SECONDARY));
    }
    Map<SiteId, List<NodeAddress>> pools = new LinkedHashMap<>(s.pools());
    pools.put(A, List.of(servers));
    return new SiteSettings(
        A,
        settings.incarnation(),
        false,
        settings.version(),
        "",
        TIMING,
        settings.members(),
        List.of(
            SiteSettings.Service.of(
                S,
                PoolConfig.failover("p", nodes),
                pools,
                draft -> {
                  draft.rpoZero = rpoZero;
                  draft.semiSync = s.semiSync();
                  draft.managed = s.managed();
                })),
        settings.observed(),
        Optional.empty(),
        Set.of());
  }

  @Test
  void aNewServerIsFencedIfItTakesWritesAndTheActiveOneStaysThoughAnotherIsPrimary() {
    becomeActive();
    NodeAddress added = NodeAddress.parse("10.0.0.2:3306");
    assertInstanceOf(Answer.Done.class, change(with(added, NODE)));
    assertEquals(List.of(added), polledAtOnce());
    assertEquals(List.of(), take(SiteCommand.FenceNode.class));

    poll(added, facts(false, true, false));
    assertEquals(
        List.of(added),
        take(SiteCommand.FenceNode.class).stream().map(SiteCommand.FenceNode::node).toList());
    for (int i = 0; i < 5; i++) {
      now += SECOND;
      poll(added, facts(true, true, true));
      poll(facts(false, true, false));
      commit();
    }
    assertEquals(State.ACTIVE, controller.pool(S).node(NODE).orElseThrow().state());
    assertTrue(take(SiteCommand.FenceNode.class).stream().noneMatch(f -> f.node().equals(NODE)));
  }

  private List<NodeAddress> polledAtOnce() {
    return take(SiteCommand.PollWithin.class).stream()
        .filter(p -> p.delay() == 0)
        .map(SiteCommand.PollWithin::node)
        .toList();
  }

  @Test
  void theActiveServerIsNotTakenOut() {
    becomeActive();
    NodeAddress other = NodeAddress.parse("10.0.0.2:3306");
    Answer.Refused refused = assertInstanceOf(Answer.Refused.class, change(with(other)));
    assertEquals(NODE + " is ACTIVE and cannot be taken out of pool p", refused.why());
    assertEquals(List.of(NODE), servers());

    event(new SiteEvent.SettingsChanged(with(NODE, other), List.of(), true));
    assertEquals(List.of(NODE), servers(), "a trial changes nothing");
    assertInstanceOf(Answer.Done.class, change(with(NODE, other)));
    assertInstanceOf(Answer.Done.class, change(with(NODE)));
    assertEquals(List.of(NODE), servers());
    poll(other, facts(true, true, true)); // of a poll that was under way
    assertEquals(State.ACTIVE, state());
  }

  @Test
  void aServerThatMayHaveTheOnlyCopyOfAcknowledgedWritesIsNotReplaced() {
    LeaseEntry last = Former.active(S, A).entry(S).change().inSync(Set.of(A)).build();
    ledger = LedgerState.EMPTY.with(List.of(last));
    event(new SiteEvent.LedgerRestored(ledger));
    commit();
    fenced(true);
    poll(facts(true, false, false)); // without a dead-man it is not opened
    poll(facts(true, false, false));
    SiteSettings next = with(true, NodeAddress.parse("10.0.0.2:3306"));
    Answer.Refused only = assertInstanceOf(Answer.Refused.class, change(next));
    assertTrue(only.why().startsWith(NODE + " has acknowledged writes"), only::why);

    apply(new LedgerCommand.Claim(new Origin(B, "b1", 1), S, 0, 0));
    apply(new LedgerCommand.SetInSyncSites(new Origin(B, "b1", 2), S, 1, Set.of(B)));
    poll(facts(true, true, true));
    Answer.Refused receives = assertInstanceOf(Answer.Refused.class, change(next));
    assertTrue(receives.why().startsWith(NODE + " receives"), receives::why);
    apply(new LedgerCommand.Pause(new Origin(B, "b1", 3), S, true, "dba", "a new server"));
    poll(facts(true, true, false));
    assertInstanceOf(Answer.Done.class, change(next));
  }

  @Test
  void itsNeighbourIs() {
    NodeAddress second = NodeAddress.parse("10.0.0.2:3306");
    NodeAddress third = NodeAddress.parse("10.0.0.3:3306");
    assertInstanceOf(Answer.Done.class, change(with(true, NODE, second)));
    LeaseEntry last =
        Former.active(S, A).entry(S).change().inSync(Set.of(A)).writer(Optional.of(NODE)).build();
    ledger = LedgerState.EMPTY.with(List.of(last));
    event(new SiteEvent.LedgerRestored(ledger));
    commit();
    fenced(true);
    poll(facts(true, false, false));
    poll(second, facts(true, false, false));
    assertInstanceOf(Answer.Refused.class, change(with(true, second, third)));
    assertInstanceOf(Answer.Done.class, change(with(true, NODE, third)));
  }

  /** The application wrote there before MPP came, and it is read-only since its restart. */
  @Test
  void beforeTheFirstActiveNoServerIsTakenOutThatHasMoreThanTheOthers() {
    NodeAddress other = NodeAddress.parse("10.0.0.2:3306");
    assertInstanceOf(Answer.Done.class, change(with(NODE, other)));
    poll(facts("0-1-20", true, true, false));
    poll(other, facts("0-1-10", true, true, false));
    Answer answer = change(with(other));
    assertInstanceOf(Answer.Refused.class, answer);
    assertTrue(answer.line().contains("nobody was ACTIVE yet"), answer.line());
    poll(other, facts("0-1-20", true, true, false));
    assertInstanceOf(Answer.Done.class, change(with(other)));
  }

  @Test
  void aServerThatAnotherSiteHasIsNotTakenFromIt() {
    standby(facts(true, true, true));
    viewOfB(1, true, facts(false, true, false), State.ACTIVE);
    Answer.Refused refused = assertInstanceOf(Answer.Refused.class, change(with(NODE, OTHER)));
    assertEquals(OTHER + " is still a server of " + B, refused.why());
    assertEquals(List.of(NODE), servers());
  }

  @Test
  void aNewServiceBeginsAsAtTheStartOfTheProcess() {
    becomeActive();
    ServiceName added = new ServiceName("log.eraser.test");
    NodeAddress server = NodeAddress.parse("10.0.0.9:3306");
    Origin b = new Origin(B, "b1", 1);
    apply(new LedgerCommand.Claim(b, added, 0, 0));
    apply(new LedgerCommand.ConfirmActive(new Origin(B, "b1", 2), added, 1));
    List<SiteSettings.Service> services = new ArrayList<>(settings.services());
    services.add(
        SiteSettings.Service.of(
            added,
            PoolConfig.failover("q", List.of(new PoolConfig.Member(server, NodeType.PRIMARY))),
            Map.of(A, List.of(server), B, List.of(NodeAddress.parse("10.0.1.9:3306"))),
            draft -> {}));
    assertInstanceOf(Answer.Done.class, change(of(services)));
    assertEquals(List.of(server), polledAtOnce().stream().distinct().toList());
    assertEquals(List.of(), take(SiteCommand.FenceNode.class), "the ledger is not known yet");
    at(now / MS + 600);
    commit();
    at(now / MS + 300);
    assertEquals(
        List.of(server),
        take(SiteCommand.FenceNode.class).stream().map(SiteCommand.FenceNode::node).toList());
    at(now / MS + 5000);
    assertTrue(
        take(SiteCommand.Propose.class).stream()
            .noneMatch(
                p -> p.command() instanceof LedgerCommand.Claim c && c.service().equals(added)),
        "another site has it");
    assertEquals(State.ACTIVE, state());

    assertInstanceOf(Answer.Done.class, change(of(settings.services())));
    event(new SiteEvent.NodeAnswered(added, server, facts(true, true, true), now, 0));
    assertFalse(controller.has(added));
    Answer.Refused refused = assertInstanceOf(Answer.Refused.class, change(of(List.of())));
    assertTrue(refused.why().contains("cannot be taken out"), refused::why);
  }

  private SiteSettings of(List<SiteSettings.Service> services) {
    return new SiteSettings(
        A,
        settings.incarnation(),
        false,
        settings.version(),
        "",
        TIMING,
        settings.members(),
        services,
        settings.observed(),
        Optional.empty(),
        Set.of());
  }

  private List<NodeAddress> servers() {
    return view().pool(S).orElseThrow().nodes().stream().map(SiteView.NodeView::address).toList();
  }

  @Test
  void checkpointsThatStayKeepWhatWasFound() {
    CheckpointSpec one = checkpoint("192.0.2.1");
    CheckpointSpec two = checkpoint("192.0.2.2");
    assertInstanceOf(Answer.Done.class, change(settings, one));
    event(new SiteEvent.CheckpointResult(one.toString(), false, "silent", now, 77));
    assertInstanceOf(Answer.Done.class, change(settings, two, one));
    assertEquals(
        List.of(two + " 0", one + " 77"),
        view().checkpoints().stream().map(c -> c.spec() + " " + c.lastWallMillis()).toList());
  }
}
