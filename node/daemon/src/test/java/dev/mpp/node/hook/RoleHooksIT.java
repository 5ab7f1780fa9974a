package dev.mpp.node.hook;

import static dev.mpp.Records.with;
import static dev.mpp.TextAssertions.assertContains;
import static dev.mpp.TextAssertions.assertStartsWith;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.lease.CommandOrigin;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.ManagementState;
import dev.mpp.core.lease.OperatorSettings;
import dev.mpp.core.lease.SwitchoverEntryBuilder;
import dev.mpp.core.model.FailsafeState;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.node.config.HookConfig;
import dev.mpp.node.config.HookConfig.When;
import dev.mpp.view.snapshot.FailsafeSnapshots;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.SnapshotFixtures;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the hooks that run around role changes, using real processes. */
class RoleHooksIT {
  private static final SiteId SITE1 = new SiteId("site1");
  private static final SiteId SITE2 = new SiteId("site2");

  @TempDir Path dir;
  private final BlockingQueue<SiteCommand.AppendJournal> journal = new LinkedBlockingQueue<>();
  private volatile NodeSnapshot snapshot = snapshot(ServerState.STANDBY, false);

  private static NodeSnapshot snapshot(ServerState state, boolean holding) {
    return SnapshotFixtures.snapshot(
        List.of(SnapshotFixtures.healthyServer(SnapshotFixtures.SITE1_PRIMARY, state)), holding);
  }

  private static HookConfig hook(When when, String script) {
    return new HookConfig(
        when,
        List.of("/bin/sh", "-c", script),
        Duration.ofSeconds(60),
        Set.of(SnapshotFixtures.SERVICE));
  }

  private RoleHooks hooks(HookConfig... configs) {
    return new RoleHooks(SITE1, List.of(configs), () -> snapshot, journal::add);
  }

  private String nextJournalEntry() throws InterruptedException {
    SiteCommand.AppendJournal entry = journal.poll(60, TimeUnit.SECONDS);
    return entry == null ? "nothing" : entry.subject() + " " + entry.to() + " " + entry.reason();
  }

  @Test
  void runsHooksOnPromotionAndDemotion() throws Exception {
    String printEnvironment = "echo $MPP_HOOK $MPP_SERVICE $MPP_SITE $MPP_SERVER $MPP_EPOCH";
    try (RoleHooks hooks =
        hooks(
            hook(When.AFTER_PROMOTION, printEnvironment),
            hook(When.AFTER_DEMOTION, printEnvironment + "; exit 3"))) {
      hooks.detectRoleChanges(snapshot);
      snapshot = snapshot(ServerState.ACTIVE, true);
      hooks.start();
      assertEquals(
          "after-promotion DONE /bin/sh exited with status 0: after-promotion"
              + " mysql.eraser.com site1 10.1.0.1:3306 7",
          nextJournalEntry());
      snapshot = snapshot(ServerState.STANDBY, false);
      assertEquals(
          "after-demotion FAILED /bin/sh exited with status 3: after-demotion"
              + " mysql.eraser.com site1 10.1.0.1:3306 7",
          nextJournalEntry());
      hooks.close();
      assertEquals(1, hooks.warnings().size());
      NodeWarning warning = hooks.warnings().getFirst();
      assertEquals(FaultCode.HOOK_FAILED, warning.problem().code());
      assertEquals("mysql.eraser.com", warning.subject());
      assertEquals(
          "mysql.eraser.com: the hook /bin/sh failed at site1", warning.problem().description());
      assertEquals(
          "read its output: mpp journal --kind hook --at site1; run it manually, then clear this"
              + " warning: mpp reload --at site1",
          warning.problem().remedy().toString());
      hooks.configure(List.of());
      assertEquals(List.of(), hooks.warnings());
    }
  }

  @Test
  void passiveInstanceRunsDemotionHookOnlyAfterFence() throws Exception {
    snapshot =
        snapshot(ServerState.ACTIVE, true)
            .withOtherInstance(SnapshotFixtures.withTwoInstances(false, true).otherInstance());
    try (RoleHooks hooks = hooks(hook(When.AFTER_DEMOTION, "echo $MPP_EPOCH"))) {
      hooks.detectRoleChanges(snapshot);
      NodeSnapshot handedOver =
          SnapshotFixtures.withServiceChanges(snapshot, service -> service.withHoldsLease(false))
              .withLocalView(snapshot.localView().withPassive(true));
      hooks.detectRoleChanges(handedOver);
      hooks.detectRoleChanges(
          withLeaseChange(snapshot, lease -> lease.epoch(8L))); // the instance is acting again
      Awaitility.await("it is demoted")
          .atMost(Duration.ofSeconds(20))
          .until(
              () -> {
                hooks.detectRoleChanges(
                    handedOver.withLocalView(
                        snapshot(ServerState.STANDBY, false).localView().withPassive(true)));
                return !journal.isEmpty();
              });
      assertContains(nextJournalEntry(), "after-demotion DONE", "status 0: 8");
    }
  }

  /** A released server must keep its virtual IP address. */
  @Test
  void skipsDemotionHookForReleasedServer() {
    snapshot = snapshot(ServerState.ACTIVE, true);
    try (RoleHooks hooks = hooks(hook(When.AFTER_DEMOTION, "true"))) {
      hooks.detectRoleChanges(snapshot);
      var observed = Optional.of(new ManagementState(ManagementState.Mode.OBSERVED, "ann", ""));
      snapshot =
          withLeaseChange(
              snapshot(ServerState.ACTIVE, false),
              lease -> lease.settings(OperatorSettings.NONE.withManagement(observed)));
    }
    assertEquals(List.of(), List.copyOf(journal));
  }

  @Test
  void abortsPromotionHooksOnRoleLossAndRerunsOnReturn() throws Exception {
    String blockingScript = "touch %s/a; until [ -e %1$s/b ]; do sleep 0.05; done".formatted(dir);
    try (RoleHooks hooks =
        hooks(
            hook(When.AFTER_PROMOTION, blockingScript),
            hook(When.AFTER_PROMOTION, "echo $MPP_EPOCH"),
            hook(When.AFTER_DEMOTION, "true"))) {
      hooks.detectRoleChanges(snapshot);
      snapshot = snapshot(ServerState.ACTIVE, true);
      hooks.start();
      Awaitility.await("it runs")
          .atMost(Duration.ofSeconds(20))
          .until(() -> Files.exists(dir.resolve("a")));
      snapshot = snapshot(ServerState.STANDBY, false);
      Files.createFile(dir.resolve("b"));
      assertStartsWith(nextJournalEntry(), "after-promotion");
      assertStartsWith(nextJournalEntry(), "after-demotion");
      // for epoch 11, the role was lost and regained between two snapshots
      for (long epoch : List.of(9L, 11L)) {
        snapshot = withLeaseChange(snapshot(ServerState.ACTIVE, true), lease -> lease.epoch(epoch));
        assertStartsWith(nextJournalEntry(), "after-promotion");
        assertContains(nextJournalEntry(), "status 0: " + epoch);
      }
    }
  }

  private static NodeSnapshot withLeaseChange(
      NodeSnapshot s, UnaryOperator<LeaseEntry.Builder> change) {
    return SnapshotFixtures.mapLeases(s, entry -> change.apply(entry.toBuilder()).build());
  }

  @Test
  void runsMissedDemotionHookAndCompletesItOnShutdown() throws Exception {
    try (RoleHooks hooks = hooks(hook(When.AFTER_DEMOTION, "sleep 0.3; echo $MPP_SERVER"))) {
      hooks.markPreviouslyActive(SnapshotFixtures.SERVICE, SnapshotFixtures.SITE1_PRIMARY);
    }
    assertEquals(
        "after-demotion DONE /bin/sh exited with status 0: 10.1.0.1:3306", nextJournalEntry());
  }

  @Test
  @Timeout(10)
  void shutdownDoesNotWaitForPromotionHook() throws Exception {
    try (RoleHooks hooks = hooks(hook(When.AFTER_PROMOTION, "sleep 50"))) {
      hooks.detectRoleChanges(snapshot);
      snapshot = snapshot(ServerState.ACTIVE, true);
      hooks.detectRoleChanges(snapshot);
    }
  }

  @Test
  void runsHooksOfServicesIndependently() throws Exception {
    ServiceName other = new ServiceName("other.test");
    String script = "[ $MPP_SERVICE = other.test ] || until [ -e %s ]; do sleep 0.05; done";
    Path ended = dir.resolve("ended");
    HookConfig hookForAllServices =
        with(hook(When.AFTER_DEMOTION, script.formatted(ended)), "services", Set.of());
    try (RoleHooks hooks = hooks(hookForAllServices)) {
      for (NodeSnapshot s :
          List.of(snapshot(ServerState.ACTIVE, true), snapshot(ServerState.STANDBY, false))) {
        hooks.detectRoleChanges(s);
        hooks.detectRoleChanges(withServiceName(other, s));
      }
      assertEquals(other.name(), journal.poll(60, TimeUnit.SECONDS).service());
      Files.createFile(ended);
      assertEquals(SnapshotFixtures.SERVICE.name(), journal.poll(60, TimeUnit.SECONDS).service());
    }
  }

  @Test
  void hookCanVetoSwitchover() throws Exception {
    Path calls = dir.resolve("calls");
    try (RoleHooks hooks =
        hooks(
            hook(
                When.BEFORE_SWITCHOVER,
                "echo x >> %s; [ $MPP_TO = site2 ] || { echo batch runs; exit 1; }"
                    .formatted(calls)))) {
      Optional<String> vetoReason =
          hooks.runBeforeSwitchover(SnapshotFixtures.SERVICE, "1", SITE1, "anna", "racks");
      assertContains(vetoReason.orElseThrow(), "status 1: batch runs");
      assertEquals(
          Optional.empty(),
          hooks.runBeforeSwitchover(SnapshotFixtures.SERVICE, "2", SITE2, "anna", "racks"));
      assertEquals(
          Optional.empty(),
          hooks.runBeforeSwitchover(SnapshotFixtures.SERVICE, "2", SITE2, "anna", "racks"));
      assertEquals(2, Files.readAllLines(calls).size(), "each is asked about once");
    }
  }

  /** The hook waits for a batch job, while the site drain plans a new switchover every minute. */
  @Test
  void slowHookRunsOnceAndApprovesNextAttempt() throws Exception {
    Path calls = dir.resolve("calls");
    Path idle = dir.resolve("idle");
    String script = "echo x >> %s; until [ -e %s ]; do sleep 0.05; done".formatted(calls, idle);
    BlockingQueue<String> started = new LinkedBlockingQueue<>();
    try (RoleHooks hooks = hooks(hook(When.BEFORE_SWITCHOVER, script))) {
      hooks.startIfApproved(startSwitchover("1"), () -> started.add("1"), 0);
      hooks.startIfApproved(startSwitchover("2"), () -> started.add("2"), 0);
      Files.createFile(idle);
      assertStartsWith(nextJournalEntry(), "before-switchover DONE");
      AtomicInteger plan = new AtomicInteger(3);
      Awaitility.await("a later plan begins")
          .atMost(Duration.ofSeconds(20))
          .until(
              () -> {
                String id = Integer.toString(plan.getAndIncrement());
                hooks.startIfApproved(startSwitchover(id), () -> started.add("later"), 0);
                return !started.isEmpty();
              });
      assertEquals("later", started.take(), "the first may have been called off");
      assertEquals(1, Files.readAllLines(calls).size());
    }
  }

  private static NodeSnapshot withServiceName(ServiceName service, NodeSnapshot s) {
    NodeSnapshot renamed = SnapshotFixtures.withServiceChanges(s, each -> each.withName(service));
    return renamed.withLocalView(
        SnapshotFixtures.withPoolChanges(s.localView(), pool -> pool.withService(service)));
  }

  private static LeaseCommand.StartSwitchover startSwitchover(String id) {
    return new LeaseCommand.StartSwitchover(
        new CommandOrigin(SITE1, "1", 1),
        SnapshotFixtures.SERVICE,
        7,
        SwitchoverEntryBuilder.builder()
            .id(id)
            .target(SITE2)
            .catchUpBudgetNanos(1)
            .requestedBy("mpp")
            .reason("site1 is drained")
            .build());
  }

  @Test
  void expiredLeaseIsNoDemotionInFailsafeMode() {
    NodeSnapshot running =
        FailsafeSnapshots.expired(FailsafeSnapshots.writerSite(FailsafeState.RUNNING));
    NodeSnapshot fenced = FailsafeSnapshots.expired(FailsafeSnapshots.fencedWriterSite());
    assertEquals(
        Optional.of(SnapshotFixtures.SITE1_PRIMARY),
        RoleHooks.localActiveServer(running, running.service(SnapshotFixtures.SERVICE)));
    assertEquals(
        Optional.empty(),
        RoleHooks.localActiveServer(fenced, fenced.service(SnapshotFixtures.SERVICE)));
  }
}
