package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.base.InjectedBug;
import dev.mpp.chaos.sim.base.SimRandom;
import dev.mpp.core.event.FenceDoneBuilder;
import dev.mpp.core.event.FenceOutcome;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.LossReport;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.WriteLoss;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Executes a site controller's commands against the simulated servers and reports the results as
 * events. Simulation thread only.
 */
final class SimCommandExecutor {
  private static final long MS = SimWorld.MS;
  private static final long CHANGE_TIMEOUT_NANOS = 2_000 * MS;

  /** One in this many promotions times out just after its GTID jump. */
  private static final int TIMEOUT_AFTER_GTID_JUMP_ONE_IN = 16;

  private final SimWorld world;
  private final SimRandom random;
  private final SimSite site;
  private final Map<ServerAddress, SimDeadManLock> locks = new LinkedHashMap<>();

  private final CommandRateChecker commandRates = new CommandRateChecker();

  /** Whether every change except a fence fails at once, while polls still succeed. */
  boolean rejectsChanges;

  SimCommandExecutor(SimWorld world, SimSite site) {
    this.world = world;
    this.random = world.randomStream("statements");
    this.site = site;
  }

  /** Returns this node's dead-man lock session for the server, creating the object on first use. */
  SimDeadManLock lock(ServerAddress address) {
    return locks.computeIfAbsent(address, n -> new SimDeadManLock(world, site, world.server(n)));
  }

  /**
   * Notifies the dead-man locks that the MPP process has died.
   *
   * @param hostLost whether the whole host failed rather than only the process
   */
  void onProcessKilled(boolean hostLost) {
    locks.values().forEach(l -> l.onProcessKilled(hostLost));
  }

  void onProcessFrozen() {
    locks.values().forEach(SimDeadManLock::onProcessFrozen);
  }

  void onProcessThawed() {
    locks.values().forEach(SimDeadManLock::onProcessThawed);
  }

  /**
   * Starts executing a command.
   *
   * @return whether the site's view should be sent to its peers immediately
   */
  boolean perform(SiteCommand command) {
    commandRates
        .findViolation(command, world.time.now())
        .ifPresent(world.checker::recordClientViolation);
    switch (command) {
      case SiteCommand.Propose p -> propose(p.command());
      case SiteCommand.PollWithin p ->
          site.poller(p.server())
              .ifPresent(poller -> poller.pollWithin(site.clock.toTrueDuration(p.delayNanos())));
      case SiteCommand.HoldDeadManLock h -> lock(h.server()).holdUntil(h.untilNanos());
      case SiteCommand.TakeOverDeadManLock t -> lock(t.server()).takeOverUntil(t.untilNanos());
      case SiteCommand.ReleaseDeadManLock d -> lock(d.server()).drop();
      case SiteCommand.SetDeadManGrace t -> tolerateMissingLock(t);
      case SiteCommand.ExitProcess e -> site.restart.persistLeasesAndExit(e.keptLeases());
      case SiteCommand.CancelRestart stay -> site.restart.cancel();
      case SiteCommand.FenceServer f -> {
        if (world.bugs.isEnabled(InjectedBug.EARLY_RELEASE)) {
          site.releaseNow(f.service());
        }
        world.needlessFences.onFenceStarted(world.server(f.server()), f.reason());
        fence(f.server(), f.commandId(), f.budgetNanos());
      }
      case SiteCommand.FenceRemoteServer f -> {
        if (world.bugs.isEnabled(InjectedBug.STOP_BEFORE_FENCE)) {
          world.serversAt(site).forEach(SimServer::stopIoThread);
        }
        fenceRemote(f);
      }
      case SiteCommand.CheckRemoteServer c -> checkRemote(c);
      case SiteCommand.PreparePromotion p -> prepare(p);
      case SiteCommand.MakeWritable w -> makeWritable(w);
      case SiteCommand.AdoptServer a -> adopt(a);
      case SiteCommand.PrepareFailsafe p ->
          sendChange(p.server(), p.commandId(), server -> server.failsafe.noteConnections());
      case SiteCommand.SetReadOnly r -> sendChange(r.server(), r.commandId(), SimServer::fence);
      case SiteCommand.StartReplication r ->
          sendChange(
              r.server(),
              r.commandId(),
              server ->
                  server.startReplication(r.ackMode(), () -> world.startReplication(site, server)));
      case SiteCommand.StopIoThread r ->
          sendChange(r.server(), r.commandId(), SimServer::handleStopIoThreadCommand);
      case SiteCommand.StopReplication r -> {
        Consumer<SimServer> stop =
            world.deployment.managed() ? SimServer::stopReplication : SimServer::stopIoThread;
        sendChange(r.server(), r.commandId(), stop);
      }
      case SiteCommand.KeepWritableUnattended l -> enableContinuity(l);
      case SiteCommand.ChangeSource r ->
          sendChange(
              r.server(),
              r.commandId(),
              server ->
                  server.startReplication(
                      r.ackMode(), () -> server.replicateFrom(world.server(r.source()))));
      case SiteCommand.SetSemiSync c ->
          sendChange(c.server(), c.commandId(), server -> server.setSemiSync(c));
      case SiteCommand.PreferLeadership p -> world.leaseStore.requestLeadership(site);
      case SiteCommand.YieldLeadership y -> world.leaseStore.transferLeadership(site, y.member());
      case SiteCommand.AppendJournal j -> journal(j);
      case SiteCommand.PersistServerState r -> site.persistServerState(r);
      case SiteCommand.PersistClusterHistory _ ->
          throw new IllegalStateException("the simulator has no Galera services");
      case SiteCommand.ReleaseServer r -> sendChange(r.server(), r.commandId(), SimServer::release);
      case SiteCommand.SetFailsafe f -> setFailsafe(f);
      case SiteCommand.RepeatHeartbeats r ->
          sendChange(r.server(), r.commandId(), server -> server.failsafe.repeat(r.gtids()));
      case SiteCommand.PersistOverride _, SiteCommand.MarkRepaired _ -> {}
      case SiteCommand.PublishSnapshot _, SiteCommand.SetManaged _ -> {}
      case SiteCommand.RunFenceHooks r -> Objects.requireNonNull(world.hooks).run(site, r);
      case SiteCommand.ReportReach r -> {
        if (world.pair != null) {
          world.pair.side(site).reportExternalReach(r.confirmedAtNanos());
        }
      }
      case SiteCommand.ForceTakeover f -> {
        if (world.pair != null) {
          world.pair.side(site).force(f.service(), f.requestedBy(), f.reason());
        }
      }
      case SiteCommand.ReplyToOperator a -> {
        site.lastCommandAccepted = a.results().stream().allMatch(OperatorResult::isAccepted);
        world.log(site.name() + " answers: " + OperatorResult.toLines(a.results()));
      }
    }
    return !(command instanceof SiteCommand.Propose
        || command instanceof SiteCommand.PollWithin
        || command instanceof SiteCommand.HoldDeadManLock
        || command instanceof SiteCommand.TakeOverDeadManLock
        || command instanceof SiteCommand.PersistServerState);
  }

  /**
   * Passes a journal entry's claims about lost or unacknowledged writes to the checker, and adds
   * the entry to the trace.
   */
  private void journal(SiteCommand.AppendJournal j) {
    if (j.writeLoss().isPresent()) {
      SimService service = world.server(ServerAddress.parse(j.subject())).service;
      WriteLoss replyLost = j.writeLoss().get();
      world.checker.recordLossReport(
          service.index,
          replyLost instanceof WriteLoss.None || replyLost instanceof WriteLoss.Unverified);
    }
    if (j.from().equals(LossReport.Verdict.UNACKNOWLEDGED.name())) {
      SimServer errant = world.server(ServerAddress.parse(j.subject()));
      errant
          .service
          .writer()
          .filter(active -> active.site == site.index)
          .ifPresent(active -> world.checker.checkErrantWritesUnacknowledged(errant, active));
    }
    if (world.isTracing()) {
      world.log(
          "%s %s %s %s %s %s"
              .formatted(site.name(), j.kind(), j.subject(), j.from(), j.to(), j.reason()));
    }
  }

  private void propose(LeaseCommand command) {
    world.bugInjector.recordProposal(site, command);
    if (world.bugs.isEnabled(InjectedBug.PAIR_LETS_GO)
        && command instanceof LeaseCommand.SetInSyncSites list
        && site.pollers.stream().noneMatch(p -> world.server(p.address).up)) {
      site.releaseNow(list.service());
    } else if (world.bugs.isEnabled(InjectedBug.ENABLED_BEFORE_RECORD)
        && command instanceof LeaseCommand.SetFailsafe update
        && update.grant().isPresent()) {
      SimFailsafe failsafe = world.server(update.grant().get().server()).failsafe;
      failsafe.noteConnections();
      var _ = failsafe.enable();
      site.after(3_000 * MS, () -> world.leaseStore.propose(site, command));
    } else {
      world.leaseStore.propose(site, command);
    }
  }

  // Statements

  /** Decides at random whether a statement fails or loses its reply. */
  private boolean drawFailure() {
    int failing = world.deployment.statementFailureOneIn();
    return failing > 0 && !world.faultsEnded && random.oneIn(failing);
  }

  /**
   * Delivers a statement to the server, and its reply to this process, with random delays and
   * failures.
   *
   * @param timeoutNanos how long to wait for an unresponsive server
   * @param effect applies the statement and returns whether it succeeded
   */
  private void sendStatement(
      ServerAddress address,
      long timeoutNanos,
      Predicate<SimServer> effect,
      Consumer<Boolean> answer) {
    SimServer server = world.server(address);
    long bootCount = server.bootCount;
    boolean replyLost = drawFailure();
    boolean neverArrives = replyLost && random.oneIn(2);
    world.time.after(
        random.nanosBetweenMillis(1, 12)
            + (random.oneIn(20) ? random.nanosBetweenMillis(0, 400) : 0),
        () -> {
          if (neverArrives
              || rejectsChanges
              || !server.up
              || server.rejectsMpp
              || server.bootCount != bootCount) {
            reply(random.nanosBetweenMillis(1, neverArrives ? 700 : 5), false, answer);
          } else if (server.frozen || site.losesPacketsTo(server)) {
            reply(timeoutNanos, false, answer);
          } else {
            boolean ok = effect.test(server);
            reply(random.nanosBetweenMillis(0, 10), ok && !replyLost, answer);
          }
        });
  }

  /** Passes {@code ok} to the callback after the simulated delay. */
  private void reply(long delayNanos, boolean ok, Consumer<Boolean> answer) {
    site.after(delayNanos, () -> answer.accept(ok));
  }

  /**
   * Runs the statement once the dead-man lock is held, the deadline has passed or the process has
   * exited.
   */
  private void runWhenLockHeld(
      ServerAddress address, long deadlineNanos, long processGeneration, Runnable statement) {
    if (site.processGeneration == processGeneration
        && !lock(address).isHeld()
        && site.now() < deadlineNanos) {
      world.time.after(
          random.nanosBetweenMillis(10, 40),
          () -> runWhenLockHeld(address, deadlineNanos, processGeneration, statement));
    } else {
      statement.run();
    }
  }

  private ServiceName service(ServerAddress address) {
    return world.server(address).service.name;
  }

  /** Returns a callback that reports the result of a change, including the reason if it failed. */
  private Consumer<Boolean> changeCallback(ServerAddress address, long id, String failureReason) {
    return ok ->
        site.dispatch(
            new SiteEvent.ChangeDone(service(address), address, id, ok, ok ? "" : failureReason));
  }

  /**
   * Simulates a statement that applies the effect to the server, and reports its completion to the
   * controller.
   *
   * @param id the command ID to report
   */
  private void sendChange(ServerAddress address, long id, Consumer<SimServer> effect) {
    Predicate<SimServer> succeeds =
        server -> {
          effect.accept(server);
          return true;
        };
    sendStatement(
        address, CHANGE_TIMEOUT_NANOS, succeeds, changeCallback(address, id, "no answer"));
  }

  /**
   * Simulates stopping the I/O thread and applying the relay log before a promotion, with random
   * failures.
   */
  private void prepare(SiteCommand.PreparePromotion p) {
    Predicate<SimServer> applies =
        server -> {
          server.stopIoThread();
          return !drawFailure() && server.applyAll();
        };
    Consumer<Boolean> answer =
        ok -> {
          SiteEvent result = readPrepareResult(p, ok);
          world.time.after(random.nanosBetweenMillis(0, 150), () -> site.dispatch(result));
        };
    sendStatement(p.server(), p.budgetNanos(), applies, answer);
  }

  private SiteEvent readPrepareResult(SiteCommand.PreparePromotion p, boolean ok) {
    SimServer server = world.server(p.server());
    Optional<GtidSet> executedGtids = ok ? Optional.of(server.executed()) : Optional.empty();
    String failureReason = ok ? "" : "the applier is slow";
    String busy = !ok && server.isApplyingLargeTransaction() ? "is applying its relay log" : "";
    return new SiteEvent.PrepareDone(
        p.service(),
        p.server(),
        p.commandId(),
        ok,
        executedGtids,
        failureReason,
        "",
        busy,
        server.restartPosition());
  }

  /**
   * Promotes the server, provided that this process holds the dead-man lock and the deadline has
   * not passed.
   */
  private void makeWritable(SiteCommand.MakeWritable w) {
    long deadlineNanos =
        Math.min(site.now() + w.budgetNanos(), lock(w.server()).permittedUntilNanos());
    Runnable promote =
        () ->
            sendStatement(
                w.server(),
                w.budgetNanos(),
                server -> tryMakeWritable(server, w, deadlineNanos),
                ok -> reportWritableDone(w, ok));
    long processGeneration = site.processGeneration;
    if (world.server(w.server()).promotionTimesOut) {
      reply(w.budgetNanos(), false, ok -> reportWritableDone(w, ok));
    } else if (world.bugs.isEnabled(InjectedBug.UNCONDITIONAL_PROMOTION)) {
      world.time.after(random.oneIn(2) ? random.nanosBetweenMillis(0, 12_000) : 0, promote);
    } else {
      world.time.after(
          0, () -> runWhenLockHeld(w.server(), deadlineNanos, processGeneration, promote));
    }
  }

  /**
   * Simulates a promotion, which requires the dead-man lock and must precede the deadline.
   *
   * @return whether success is reported; after an injected late failure, the server is writable
   *     even though this is false
   */
  private boolean tryMakeWritable(
      SimServer server, SiteCommand.MakeWritable w, long deadlineNanos) {
    boolean permitted =
        lock(w.server()).isHeld()
            && site.now() < deadlineNanos
            && !server.fencePending
            && !server.isDiskHung();
    if (server.promotionFailsEarly
        || (w.requiresSemiSync() && !server.semiSync)
        || !(permitted || world.bugs.isEnabled(InjectedBug.UNCONDITIONAL_PROMOTION))) {
      return false;
    }
    if (w.commandId() % TIMEOUT_AFTER_GTID_JUMP_ONE_IN == 0 && !world.faultsEnded) {
      server.writeGtidJump(w.epoch());
      return false;
    }
    server.promote(w.epoch());
    return !server.promotionFailsLate;
  }

  private void reportWritableDone(SiteCommand.MakeWritable w, boolean ok) {
    if (ok && world.bugs.isEnabled(InjectedBug.EARLY_DNS)) {
      world.reportUnconfirmedDnsAnswer(site, w.service(), w.epoch());
    }
    String failureReason = ok ? "" : "no lock";
    site.dispatch(
        new SiteEvent.MakeWritableDone(w.service(), w.server(), w.commandId(), ok, failureReason));
  }

  /**
   * Allows the server to stay writable without MPP. The new setting is first persisted alongside
   * the previous ones.
   */
  private void enableContinuity(SiteCommand.KeepWritableUnattended l) {
    var entry = new SiteEvent.UnattendedWriterRestored(l.service(), l.server(), l.replicas());
    site.persistedContinuity.add(entry);
    sendStatement(
        l.server(),
        CHANGE_TIMEOUT_NANOS,
        server ->
            lock(l.server()).isHeld()
                && server.enableContinuity(l.replicas().stream().map(world::server).toList()),
        ok -> {
          site.persistedContinuity.removeIf(
              e -> ok && e.service().equals(l.service()) && !e.equals(entry));
          site.dispatch(new SiteEvent.ChangeDone(l.service(), l.server(), l.commandId(), ok, ""));
        });
  }

  /** Enables or disables failsafe mode in the session that holds the dead-man lock. */
  private void setFailsafe(SiteCommand.SetFailsafe f) {
    Predicate<SimServer> changes =
        server -> {
          if (!lock(f.server()).isHeld() || server.isDiskHung()) {
            return false;
          }
          if (!f.enabled() && !world.bugs.isEnabled(InjectedBug.RECORD_REMOVED_EARLY)) {
            server.failsafe.disable();
          }
          return !f.enabled() || server.failsafe.enable();
        };
    var answer = changeCallback(f.server(), f.commandId(), "no lock or no single replica");
    Runnable send = () -> sendStatement(f.server(), CHANGE_TIMEOUT_NANOS, changes, answer);
    runWhenLockHeld(f.server(), site.now() + CHANGE_TIMEOUT_NANOS, site.processGeneration, send);
  }

  /** Adopts an already writable server by arming its dead-man switch while the lock is held. */
  private void adopt(SiteCommand.AdoptServer a) {
    SimDeadManLock lock = lock(a.server());
    long deadlineNanos = Math.min(site.now() + a.budgetNanos(), lock.permittedUntilNanos());
    Predicate<SimServer> adopts =
        server -> lock.isHeld() && site.now() < deadlineNanos && server.adopt(a.epoch());
    var answer = changeCallback(a.server(), a.commandId(), "no lock");
    runWhenLockHeld(
        a.server(),
        deadlineNanos,
        site.processGeneration,
        () -> sendStatement(a.server(), a.budgetNanos(), adopts, answer));
  }

  /**
   * Suspends the dead-man switch through the session that holds the lock. The period counts from
   * the request, so a delayed statement cannot extend it.
   */
  private void tolerateMissingLock(SiteCommand.SetDeadManGrace t) {
    long excessNanos =
        world.bugs.isEnabled(InjectedBug.LONG_TOLERANCE)
            ? random.nanosBetweenMillis(5_000, 30_000)
            : 0;
    long remainingNanos = Math.max(0, t.untilNanos() - site.now());
    long untilNanos =
        remainingNanos == 0
            ? Long.MIN_VALUE
            : world.time.now() + world.server(t.server()).toTrueNanos(remainingNanos) + excessNanos;
    Predicate<SimServer> tolerates =
        server -> {
          boolean held = lock(t.server()).isHeld();
          if (held) {
            server.tolerateMissingLock(untilNanos);
          }
          return held;
        };
    var answer = changeCallback(t.server(), t.commandId(), "no lock");
    Runnable send = () -> sendStatement(t.server(), CHANGE_TIMEOUT_NANOS, tolerates, answer);
    runWhenLockHeld(t.server(), site.now() + CHANGE_TIMEOUT_NANOS, site.processGeneration, send);
  }

  // Fencing

  private void checkRemote(SiteCommand.CheckRemoteServer c) {
    SimServer server = world.server(c.server());
    world.time.after(
        world.net.drawDelayNanos(site.index, server.site),
        () -> {
          server.service.catchUp();
          boolean answers =
              server.isResponsive()
                  && !server.rejectsMpp
                  && !site.losesPacketsTo(server)
                  && world.net.canConnect(site.index, server.site);
          var result =
              new SiteEvent.RemoteServerChecked(
                  c.service(),
                  c.server(),
                  c.commandId(),
                  answers && !server.readOnly,
                  answers && server.readOnly ? Optional.of(server.executed()) : Optional.empty(),
                  answers
                      && server.hasRecordedUnloggedWrites()
                      && !world.bugs.isEnabled(InjectedBug.UNLOGGED_UNSEEN));
          site.after(
              answers ? world.net.drawDelayNanos(server.site, site.index) : c.budgetNanos(),
              () -> site.dispatch(result));
        });
  }

  private void fenceRemote(SiteCommand.FenceRemoteServer f) {
    world.checker.checkRemoteFence(world.server(f.server()), site.index, world.time.now());
    if (world.bugs.isEnabled(InjectedBug.FENCE_WITHOUT_LEASE)) {
      site.after(10_000 * MS, () -> fenceRemote(f));
    }
    int other = world.server(f.server()).site;
    world.time.after(
        world.net.drawDelayNanos(site.index, other),
        () -> {
          if (world.net.canSend(site.index, other)) {
            world.needlessFences.onFenceStarted(
                world.server(f.server()), "another site claimed the role");
            fence(f.server(), f.commandId(), f.budgetNanos());
          } else {
            site.after(f.budgetNanos(), () -> reportFenceDone(f.server(), f.commandId(), false));
          }
        });
  }

  /**
   * Simulates fencing the server with a random delay, and reports the outcome to the controller
   * within the timeout.
   */
  private void fence(ServerAddress address, long commandId, long timeoutNanos) {
    SimServer server = world.server(address);
    long durationNanos =
        world.deployment.slowFences() && !world.faultsEnded && random.oneIn(3)
            ? random.nanosBetweenMillis(100, 2500)
            : random.nanosBetweenMillis(1, 160);
    long bootCount = server.bootCount;
    boolean replyArrives = server.site == site.index || world.net.canSend(server.site, site.index);
    if (site.losesPacketsTo(server)) {
      reply(timeoutNanos, false, ok -> reportFenceDone(address, commandId, ok));
      return;
    }
    if (server.rejectsMpp) {
      reply(
          Math.min(durationNanos, timeoutNanos),
          replyArrives,
          ok -> reportFenceDone(address, commandId, ok));
      return;
    }
    if (world.bugs.isEnabled(InjectedBug.FALSE_FENCE) && server.isResponsive()) {
      reply(durationNanos, replyArrives, ok -> reportFenceDone(address, commandId, ok));
      world.time.after(
          durationNanos + random.nanosBetweenMillis(500, 4000),
          () -> fenceUnlessRestarted(server, bootCount));
      return;
    }
    if (server.isResponsive()) {
      server.fencePending = durationNanos > 5 * MS;
      world.time.after(durationNanos, () -> fenceUnlessRestarted(server, bootCount));
    } else if (server.frozen) {
      server.fencePending |= random.oneIn(2);
    }
    reply(
        Math.min(durationNanos + 1, timeoutNanos),
        replyArrives,
        ok ->
            reportFenceDone(
                address,
                commandId,
                ok
                    && (!server.up
                        || server.isResponsive()
                            && server.bootCount == bootCount
                            && server.isReadOnlyForAll())));
  }

  private static void fenceUnlessRestarted(SimServer server, long bootCount) {
    if (server.bootCount == bootCount) {
      server.fence();
    }
  }

  /**
   * Reports the outcome of a fence to the controller.
   *
   * @param safe true if the server was fenced or refused the connection, false if the attempt
   *     failed
   */
  private void reportFenceDone(ServerAddress address, long commandId, boolean safe) {
    SimServer server = world.server(address);
    boolean refused =
        (!server.up || server.rejectsMpp) && !world.bugs.isEnabled(InjectedBug.REFUSAL_IS_FENCE);
    FenceOutcome outcome =
        !safe
            ? (server.site == site.index && server.isQuiesced()
                ? FenceOutcome.QUIESCED
                : FenceOutcome.FAILED)
            : refused ? FenceOutcome.DOWN : FenceOutcome.FENCED;
    site.dispatch(
        FenceDoneBuilder.builder()
            .service(service(address))
            .server(address)
            .commandId(commandId)
            .outcome(outcome)
            .micros(1000)
            .detail("sim")
            .build());
  }
}
