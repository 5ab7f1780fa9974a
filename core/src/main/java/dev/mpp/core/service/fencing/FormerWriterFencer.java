package dev.mpp.core.service.fencing;

import dev.mpp.core.event.CommandIds;
import dev.mpp.core.event.FenceOutcome;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.LossEvidence;
import dev.mpp.core.model.NetworkAlert;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SwitchoverPhase;
import dev.mpp.core.service.command.CommandTracker;
import dev.mpp.core.service.continuity.FormerWriterMonitor;
import dev.mpp.core.service.network.SplitBrainTracker;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.server.PersistentServerStates;
import dev.mpp.core.service.server.ServerObservation;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.ServerDirectory;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceJournal;
import dev.mpp.core.service.state.ServiceOwnership;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Fences another site's former ACTIVE server in place of that site's node (R34).
 *
 * <ul>
 *   <li>After a claim, a writer that is still running is fenced first, and a local replica receives
 *       its final position before any promotion stops an I/O thread. The writer is then left
 *       without errant transactions, as in a switchover.
 *   <li>After the promotion, a former writer that its own site does not poll is checked until it is
 *       read-only, and fenced for as long as it is seen writable.
 * </ul>
 *
 * <p>A fence names no epoch, so commands are sent only while the lease outlasts them. No promotion
 * relies on this class for its safety. Event-loop thread only.
 */
public final class FormerWriterFencer {
  /** The limit for fencing a running writer, and again for receiving its final position. */
  private static final long STAGE_LIMIT_NANOS = 5_000_000_000L;

  private static final long RETRY_NANOS = 150_000_000L;
  private static final long QUICK_POLL_NANOS = 20_000_000L;
  private static final long CHECK_INTERVAL_NANOS = 2_000_000_000L;

  /** The progress of a takeover from a running writer. */
  private enum Stage {
    /** No promotion is waiting. */
    NONE,
    FENCING,
    /** The fence is verified, and the final position is being read and received. */
    CATCHING_UP
  }

  /** A former writer, and what this site has learned about it in the current epoch. */
  private static final class Target {
    private final SiteId site;
    private final ServerAddress address;
    private final CommandTracker command = new CommandTracker();

    /** The position that a check read while the server was read-only; null before that. */
    private @Nullable GtidSet finalPosition;

    /** The number of consecutive checks that showed the server writable. */
    private int writableChecks;

    private boolean fenceDue;

    Target(SiteId site, ServerAddress address) {
      this.site = site;
      this.address = address;
    }

    /**
     * A server that has just resumed is fenced by its own node, whose evidence for the loss report
     * a concurrent fence would spoil. The first check therefore does not count.
     */
    boolean isStillWritable() {
      return writableChecks > 1;
    }
  }

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final CommandIds commandIds;
  private final PersistentServerStates persistentStates;
  private final ServiceOwnership ownership;
  private final ServiceJournal journal;
  private final LocalPoolState localPool;
  private final ServerDirectory directory;
  private final FormerWriterMonitor formerWriter;

  private final Map<ServerAddress, Target> watched = new LinkedHashMap<>();

  /** The servers that were seen writable after a promotion that did not stop their ACKs. */
  private final Set<ServerAddress> splitBrainWriters = new LinkedHashSet<>();

  private long epoch;

  /** The writer that was running at the claim of the current epoch, if any. */
  private @Nullable Target runningWriter;

  private Stage stage = Stage.NONE;
  private long stageDeadlineNanos = LeaseClock.NEVER;

  public FormerWriterFencer(ServiceContext context, FormerWriterMonitor formerWriter) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.commandIds = context.commandIds();
    this.persistentStates = context.persistentStates();
    this.ownership = context.ownership();
    this.journal = context.journal();
    this.localPool = context.localPool();
    this.directory = context.directory();
    this.formerWriter = formerWriter;
  }

  /** Begins the takeover from a writer that is still running, after this site's claim. */
  public void onClaimGranted(StepContext step) {
    reset();
    runningWriter =
        formerWriter
            .findRunningWriter(step)
            .flatMap(
                writer ->
                    remoteServers(step).filter(server -> isKnownAs(server, writer)).findFirst())
            .map(server -> new Target(server.site(), server.address()))
            .orElse(null);
    if (runningWriter != null) {
      enter(Stage.FENCING, step);
    }
  }

  /** Returns whether promotions must wait, so that the replicas keep receiving. */
  public boolean delaysPromotion() {
    return stage != Stage.NONE;
  }

  /** Sends the commands that are due; called in every evaluation. */
  public void update(StepContext step) {
    if (epoch != lease.entry().epoch()
        || !lease.holdsLease(step.nowNanos())
        || ownership.isReleasing()) {
      reset();
    } else if (runningWriter != null && delaysPromotion()) {
      advanceTakeover(runningWriter, step);
    } else if (localPool.activeServer() != null) {
      watchFormerWriters(step);
    }
  }

  private void reset() {
    epoch = lease.entry().epoch();
    runningWriter = null;
    stage = Stage.NONE;
    watched.clear();
    splitBrainWriters.clear();
  }

  private void enter(Stage next, StepContext step) {
    stage = next;
    stageDeadlineNanos = step.nowNanos() + STAGE_LIMIT_NANOS;
  }

  // Before the promotion

  private void advanceTakeover(Target writer, StepContext step) {
    boolean timedOut = step.nowNanos() >= stageDeadlineNanos;
    GtidSet position = writer.finalPosition;
    if (stage == Stage.FENCING) {
      if (timedOut || formerWriter.findRunningWriter(step).isEmpty()) {
        String cause = timedOut ? "it was not fenced in time" : "its replica stopped receiving";
        abandonTakeover(writer, cause, step);
      } else if (maySend(writer, step)) {
        sendFence(writer, step);
      }
    } else if (position != null && localFacts().anyMatch(facts -> facts.hasReached(position))) {
      endTakeover(step);
    } else if (timedOut || localFacts().noneMatch(ServerFacts::isConnectedToSource)) {
      abandonTakeover(writer, "no local replica has received its final position", step);
    } else if (position != null) {
      localPool.pollAll(QUICK_POLL_NANOS, step);
    } else if (maySend(writer, step)) {
      sendCheck(writer, step);
    }
  }

  private Stream<ServerFacts> localFacts() {
    return localPool.localServers().stream()
        .filter(server -> server.polls.pollFailure() == null)
        .flatMap(server -> server.polls.facts().stream());
  }

  private void abandonTakeover(Target writer, String cause, StepContext step) {
    String lastFailure = writer.command.lastOutcome();
    String reason =
        "the takeover continues, and may leave this server with errant transactions: "
            + cause
            + (lastFailure.isEmpty() ? "" : " (" + lastFailure + ")");
    String outcome = stage == Stage.FENCING ? "NOT FENCED" : "NOT CAUGHT UP";
    journal.append(step, JournalKind.FENCE, writer.address, outcome, reason);
    endTakeover(step);
  }

  private void endTakeover(StepContext step) {
    stage = Stage.NONE;
    localPool.pollAll(0, step);
  }

  // After the promotion

  /** The replaced writers are stored with the loss evidence, so a restart forgets none. */
  private void watchFormerWriters(StepContext step) {
    List<LossEvidence.Replacement> replacements =
        persistentStates.lossEvidence(localPool.pool()).replacements();
    splitBrainWriters.retainAll(
        replacements.stream().map(LossEvidence.Replacement::former).toList());
    if (replacements.isEmpty()) {
      watched.clear();
      return;
    }
    LocalServerState active = Objects.requireNonNull(localPool.activeServer());
    remoteServers(step)
        .filter(server -> server.isWritable() && server.requireFacts().failsafe().permitValid())
        .filter(server -> server.polledAfterNanos() > active.writability.promotedAtNanos())
        .forEach(server -> reportSplitBrain(server.address(), step));
    List<ServerObservation> unattended =
        remoteServers(step)
            .filter(server -> !server.isReachable())
            .filter(server -> replacements.stream().anyMatch(r -> isKnownAs(server, r.former())))
            .toList();
    watched.keySet().retainAll(unattended.stream().map(ServerObservation::address).toList());
    for (ServerObservation server : unattended) {
      Target target =
          watched.computeIfAbsent(server.address(), address -> new Target(server.site(), address));
      if (target.finalPosition == null && maySend(target, step)) {
        if (target.fenceDue) {
          sendFence(target, step);
        } else {
          sendCheck(target, step);
        }
      }
    }
  }

  /**
   * Returns whether a forced takeover replaced the server while its semi-sync replica may have kept
   * acknowledging, so that the server commits whenever it is writable.
   */
  private boolean wasReplacedByForce(ServerAddress server) {
    return topology.service().rpoZero()
        && topology.hasMoreThanTwoServers()
        && persistentStates.lossEvidence(localPool.pool()).replacements().stream()
            .anyMatch(
                r -> r.former().equals(server) && r.basis() == LossEvidence.Basis.NOT_IN_SYNC);
  }

  private void reportSplitBrain(ServerAddress writer, StepContext step) {
    if (wasReplacedByForce(writer) && splitBrainWriters.add(writer)) {
      journal.append(
          step,
          JournalKind.SPLIT_BRAIN,
          topology.localSite(),
          "",
          epoch,
          ("split brain: %s was still writable after the forced takeover. The commits that it"
                  + " acknowledged meanwhile are missing here; list them with mpp server errant")
              .formatted(writer));
    }
  }

  /** Returns an alert for each former writer that is still writable, or was in a split brain. */
  public List<NetworkAlert> alerts() {
    return Stream.concat(
            splitBrainWriters.stream()
                .map(
                    writer ->
                        SplitBrainTracker.alertFor(
                            topology.localSite(), writer, "after the forced takeover")),
            writableAlerts())
        .toList();
  }

  private Stream<NetworkAlert> writableAlerts() {
    return watched.values().stream()
        .filter(Target::isStillWritable)
        .map(
            target ->
                new NetworkAlert(
                    NetworkAlert.Kind.FORMER_WRITER_WRITABLE,
                    target.address + " at " + target.site,
                    Remedy.of(
                        "start MPP at %s, or kill the server at %s with SIGKILL"
                            .formatted(target.site, target.address),
                        "a normal shutdown could acknowledge its unreplicated commits"),
                    "MPP keeps trying to fence it"
                        + (target.command.lastOutcome().isEmpty()
                            ? ""
                            : ": " + target.command.lastOutcome())));
  }

  // Commands and results

  private Stream<ServerObservation> remoteServers(StepContext step) {
    return topology
        .otherSites()
        .flatMap(
            site ->
                directory.observationsAt(site, step).stream()
                    .filter(server -> isConfiguredOnlyAt(site, server.address())));
  }

  private boolean isConfiguredOnlyAt(SiteId site, ServerAddress server) {
    return topology.service().pools().getOrDefault(site, List.of()).contains(server)
        && localPool.localServerOrNull(server) == null;
  }

  /** With two servers, the sites may know the writer under different addresses. */
  private boolean isKnownAs(ServerObservation server, ServerAddress writer) {
    return server.address().equals(writer)
        || (!topology.hasMoreThanTwoServers() && localPool.localServerOrNull(writer) == null);
  }

  /** A command ends within the fence budget, and so before another site can hold the role. */
  private boolean maySend(Target target, StepContext step) {
    return lease.canActAsHolder(step.nowNanos())
        && ownership.switchoverPhase() == SwitchoverPhase.NONE
        && !target.command.isPending()
        && target.command.isDue(step.nowNanos());
  }

  private void sendFence(Target target, StepContext step) {
    target.fenceDue = false;
    step.emit(
        new SiteCommand.FenceRemoteServer(
            topology.name(),
            target.site,
            target.address,
            target.command.begin(commandIds, step.nowNanos()),
            topology.config().timing().fenceBudgetNanos(),
            false,
            describeReason()));
  }

  private String describeReason() {
    return "epoch " + epoch + " belongs to " + topology.localSite();
  }

  private void sendCheck(Target target, StepContext step) {
    step.emit(
        new SiteCommand.CheckRemoteServer(
            topology.name(),
            target.address,
            target.command.begin(commandIds, step.nowNanos()),
            topology.config().timing().fenceBudgetNanos()));
  }

  /** Ends the command with this ID, and returns its target, or null if it belongs to none. */
  private @Nullable Target completeCommand(long commandId, StepContext step) {
    return Stream.concat(Stream.ofNullable(runningWriter), watched.values().stream())
        .filter(target -> target.command.complete(commandId, step.nowNanos()))
        .findFirst()
        .orElse(null);
  }

  /** Handles the result of a fence, if this class requested the fence. */
  public void onFenceDone(SiteEvent.FenceDone result, StepContext step) {
    Target target = completeCommand(result.commandId(), step);
    if (target == null) {
      return;
    }
    boolean isTakeover = target == runningWriter && stage == Stage.FENCING;
    if (result.outcome() == FenceOutcome.FENCED) {
      var _ = target.command.recordOutcome("");
      target.writableChecks = 0;
      String reason = describeReason() + " — " + result.detail();
      journal.append(step, JournalKind.FENCE, target.address, "FENCED", reason);
      if (target == runningWriter) {
        formerWriter.onRunningWriterFenced();
      }
      if (isTakeover) {
        enter(Stage.CATCHING_UP, step);
      }
      return;
    }
    var _ = target.command.recordOutcome(result.outcome().code() + ": " + result.detail());
    target.command.scheduleAt(step.nowNanos() + (isTakeover ? RETRY_NANOS : CHECK_INTERVAL_NANOS));
    if (isTakeover && lease.wasClaimedAfterRelease()) {
      abandonTakeover(target, "neither its own node nor this node could fence it", step);
    }
  }

  /** Handles the result of a check. */
  public void onServerChecked(SiteEvent.RemoteServerChecked result, StepContext step) {
    Target target = completeCommand(result.commandId(), step);
    if (target == null) {
      return;
    }
    if (result.writable() && target != runningWriter && wasReplacedByForce(target.address)) {
      reportSplitBrain(target.address, step);
      target.writableChecks++; // Its commits count as lost in any case, so the fence does not wait.
    }
    boolean wasStillWritable = target.isStillWritable();
    target.finalPosition = result.finalPosition().orElse(null);
    target.writableChecks = result.writable() ? target.writableChecks + 1 : 0;
    target.fenceDue = target.isStillWritable();
    if (!target.fenceDue) {
      long delayNanos = target == runningWriter ? RETRY_NANOS : CHECK_INTERVAL_NANOS;
      target.command.scheduleAt(step.nowNanos() + delayNanos);
    } else if (!wasStillWritable && target != runningWriter) {
      String reason = "it was replaced but is still writable, and its own site does not poll it";
      journal.append(step, JournalKind.FENCE, target.address, "NOT FENCED", reason);
    }
  }
}
