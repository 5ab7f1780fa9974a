package dev.mpp.node.admin.copy;

import dev.mpp.core.model.HoldPurpose;
import dev.mpp.core.model.PromotionPurpose;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.node.admin.FenceRetry;
import dev.mpp.node.admin.RepairRefusedException;
import dev.mpp.node.admin.RepairRefusedException.Reason;
import dev.mpp.node.admin.server.ErrantTransactionCheck;
import dev.mpp.node.admin.server.RepairServers;
import dev.mpp.node.mysql.ErrantGtidSet;
import dev.mpp.node.mysql.check.ServerSession;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Replaces a server's data with a copy from a donor, for {@code Rejoin} and {@code mpp server add}.
 * The caller selects a donor, runs the checks of the resulting {@link Copy}, obtains consent, and
 * runs the copy. Methods block; use an instance from one thread.
 *
 * <p>The recipient is held out of service from before its data is erased until it replicates. An
 * interrupted reseed keeps that hold, and starts its copy again when it is run again.
 */
public final class Reseed {
  private static final String DONOR_REMEDY = "use mpp status to choose another --donor";
  private static final Duration REASSIGNMENT_TIMEOUT = Duration.ofSeconds(15);

  private final RepairServers servers;
  private final ServerAddress recipient;
  private final ReseedOptions requested;
  private final ReseedSupervisor supervisor;

  /** Creates a reseed without connecting to a server. */
  public Reseed(RepairServers servers, ReseedOptions options, ReseedSupervisor supervisor) {
    this.servers = servers;
    this.recipient = servers.server();
    this.requested = options;
    this.supervisor = supervisor;
  }

  /**
   * Makes a held recipient read-only. After an interrupted copy it may have restarted writable, and
   * MPP's fencing procedure is missing. A held server is never ACTIVE.
   */
  public void fenceAfterInterruptedCopy() throws IOException {
    if (FenceRetry.runWithRetry(servers.observerSessions(recipient), ServerSession::isWritable)
        && supervisor.findServerView(recipient).filter(ServerView::isForcedFailed).isPresent()) {
      try (ServerSession session = servers.privilegedSessions(recipient).open()) {
        ServerReseeder.ensureReadOnly(session);
      }
      supervisor.report(recipient + " was writable, and is read-only now");
    }
  }

  /**
   * Selects the method and the donor, without yet checking that a copy is possible.
   *
   * @param active a session of MPP's account on the ACTIVE server, open until the copy has ended
   */
  public Copy selectDonor(ServerSession active) throws IOException {
    ReseedOptions options = new CopyMethodSelector(servers, supervisor).select(requested, active);
    supervisor.checkReplicationSettings(active, options.seedCommand().isPresent());
    var donors = new DonorSelector(servers, options, supervisor);
    return new Copy(
        active,
        donors,
        new ServerReseeder(
            recipient,
            donors.select(active),
            servers.privilegedAccount(),
            servers.observer(),
            servers.connectTimeout(),
            options.requiresTls(),
            options.allowsEmptyMemoryTables()));
  }

  /** A reseed from one donor. Only {@link #run} and {@link #restart} change anything. */
  public final class Copy {
    private final ServerSession active;
    private final DonorSelector donors;
    private final ReseedOptions options;
    private ServerReseeder reseeder;

    private Copy(ServerSession active, DonorSelector donors, ServerReseeder reseeder) {
      this.active = active;
      this.donors = donors;
      this.options = donors.options();
      this.reseeder = reseeder;
    }

    public ServerReseeder reseeder() {
      return reseeder;
    }

    /** Like {@link ServerReseeder#checkPreconditions}, for the selected copy method. */
    public void checkPreconditions(ServerSession session) throws IOException {
      if (options.seedCommand().isPresent()) {
        new PhysicalCopy(reseeder, options.seedCommand().get())
            .checkPreconditions(session, options.copyTimeout());
      } else {
        try (var _ = supervisor.startActivity(() -> "checking the tables of " + reseeder.donor())) {
          reseeder = reseeder.checkPreconditions(session);
        }
      }
    }

    /** Rejects a donor that MPP does not know to be consistent. */
    public void requireConsistentDonor() throws IOException {
      donors.requireConsistent(reseeder.donor(), active.address(), DONOR_REMEDY);
    }

    public void requireReachableNode() {
      supervisor.requireReachableNode();
    }

    /**
     * Reports what the copy deletes and how it affects the service. Call this before any prompt.
     *
     * @throws RepairRefusedException if strict mode would end the copy after the recipient has been
     *     erased
     */
    public void reportConsequences() throws IOException {
      Optional<ServerView> view = supervisor.findServerView(recipient);
      List<ServerView> others = donors.listOtherViews();
      if (options.isStrict()
          && reseeder.donor().equals(active.address())
          && !supervisor.isSuspendedActive(active.address())
          && view.filter(v -> DonorRanking.isOnlySemiSyncReplica(v, others)).isPresent()) {
        throw new RepairRefusedException(
            Reason.UNUSABLE_DONOR,
            recipient
                + " is the only semi-sync replica. Without it, strict mode would fence the donor"
                + " and end the copy. Nothing was erased; set semi-sync-strict: false and run mpp"
                + " reload --all for the duration of the copy");
      }
      CopyMethod method = options.copyMethod(active.isMariaDb());
      CopyEstimate estimate;
      try (ServerSession donor = reseeder.openAdminSession(reseeder.donor())) {
        estimate = CopyEstimate.of(donor, method);
      }
      new CopyConsequences(
              recipient, reseeder.donor(), active.address(), method, options.isStrict())
          .describe(view, others, estimate)
          .forEach(supervisor::report);
      if (method == CopyMethod.PHYSICAL
          && !new SeedCommand(options.seedCommand().orElseThrow()).hasCheckMode()) {
        supervisor.report(
            "MPP cannot check the seed command, because it is not a plain call of this version's"
                + " mpp-seed-ssh. If it fails, the server stays out of service until a copy succeeds");
      }
    }

    /**
     * Replaces the recipient's data, and returns it to service once it replicates. The caller has
     * checked the preconditions and obtained any confirmation.
     *
     * @param session an administrator's session on the recipient, which this method closes
     * @param errant the recipient's errant transactions, whose GTIDs are reserved
     */
    public void run(ServerSession session, ErrantGtidSet errant, HoldPurpose purpose)
        throws IOException {
      boolean isNewServer = purpose != HoldPurpose.RESEED;
      reservation().beforeCopy(errant, session, active.address(), reseeder.donor(), isNewServer);
      copyAndReplicate(Optional.of(session), errant.rangeStrings(), purpose);
    }

    /**
     * Runs the seed command again on a recipient that an interrupted copy has left stopped. The
     * operator gave up its data in the interrupted run.
     */
    public void restart(HoldPurpose purpose) throws IOException {
      if (options.seedCommand().isEmpty()) {
        throw new IOException(
            recipient
                + " does not accept MPP's login: start it, and run the command again with --seed-command ''");
      }
      copyAndReplicate(Optional.empty(), List.of(), purpose);
    }

    private void copyAndReplicate(
        Optional<ServerSession> session, List<String> errantRanges, HoldPurpose purpose)
        throws IOException {
      // The recipient's own lock is lost while it restarts. Lock names have at most 64 characters.
      if (!active.tryNamedLock("mpp_seed_" + recipient.toString().hashCode(), 2)) {
        throw new RepairRefusedException(
            Reason.STATE_CHANGED,
            recipient
                + ": another mpp rejoin or mpp server add is running: wait for it or stop it");
      }
      requireConsistentDonor(); // A prompt may have been waiting.
      var hold = new ReseedHold(recipient, supervisor);
      copyData(session, () -> takeOutOfService(hold, errantRanges, purpose));
      try (ServerSession reseeded = awaitRestart();
          // A copy from a standby can outlast a failover or switchover.
          ServerSession source = supervisor.connectToActive()) {
        replicate(reseeded, source, hold);
      }
    }

    private void copyData(Optional<ServerSession> session, Runnable beforeErase)
        throws IOException {
      String outcome;
      try {
        if (options.seedCommand().isPresent()) {
          var copy = new PhysicalCopy(reseeder, options.seedCommand().get());
          try (var _ = supervisor.startActivity(() -> "copying" + copy.describeProgress())) {
            outcome =
                copy.run(session, options.copyTimeout(), options.restartTimeout(), beforeErase);
          }
        } else {
          var rate = new CopyRate();
          try (var _ =
              supervisor.startActivity(
                  () -> "copying" + rate.describe(reseeder.readCopiedBytes(), System.nanoTime()))) {
            outcome = reseeder.reseed(session.orElseThrow(), options.copyTimeout(), beforeErase);
          }
        }
      } catch (UncheckedIOException e) {
        throw Objects.requireNonNull(e.getCause());
      }
      session.ifPresent(ServerSession::close);
      supervisor.report(recipient + " " + outcome);
    }

    /** Holds the recipient, and gives MPP time to choose another semi-sync replica. */
    private void takeOutOfService(ReseedHold hold, List<String> errantRanges, HoldPurpose purpose) {
      requireStillActive("check mpp status and run the command again");
      hold.acquire(purpose, reseeder.donor(), errantRanges);
      if (donors.listOtherViews().stream()
          .anyMatch(other -> other.blockersFor(PromotionPurpose.SWITCHOVER).isEmpty())) {
        // After the timeout, MPP replaces the replica when the copy disconnects it.
        var _ =
            supervisor.await(
                REASSIGNMENT_TIMEOUT,
                () ->
                    supervisor
                        .findServerView(recipient)
                        .filter(DonorRanking::isSendingAcks)
                        .map(_ -> "it still sends semi-sync ACKs"));
        requireStillActive(
            "if the server's data was complete and is needed, run mpp recover %s --reseeded"
                .formatted(recipient));
      }
      supervisor.report(
          "copying the data of %s to %s; if interrupted, run the command again%s"
              .formatted(
                  reseeder.donor(),
                  recipient,
                  purpose == HoldPurpose.RESEED ? " with --reseed" : ""));
    }

    /**
     * If the ACTIVE server failed during the checks, the recipient may have the only copy of a
     * commit. The refusal is unchecked, so that the copy does not report it as its own failure.
     */
    private void requireStillActive(String remedy) {
      String problem = active.address() + " is no longer ACTIVE";
      try {
        if (active.isWritable() || supervisor.isSuspendedActive(active.address())) {
          return;
        }
      } catch (IOException e) {
        problem += " (" + e.getMessage() + ")";
      }
      throw new UncheckedIOException(
          new RepairRefusedException(
              Reason.STATE_CHANGED, problem + ", so nothing was erased; " + remedy));
    }

    private ServerSession awaitRestart() throws IOException {
      try (var _ = supervisor.startActivity(() -> "waiting for " + recipient + " to start")) {
        return reseeder.awaitReadOnly(options.restartTimeout());
      }
    }

    private void replicate(ServerSession reseeded, ServerSession source, ReseedHold hold)
        throws IOException {
      var _ = ErrantTransactionCheck.of(reseeded, source); // Rejects a copy of another flavor.
      reseeder.acquireRejoinLock(reseeded); // The hold that is released could be another run's.
      requireNoErrant(reseeded, source, "reseeding failed; check the server's error log");
      supervisor.afterCopy();
      Optional<ReseedReservation.Pending> pending = reserveDiscardedGtids(source);
      List<String> problems = new ArrayList<>();
      supervisor.startReplication(reseeded, source).ifPresent(problems::add);
      // Without skip_replica_start, a clone starts to replicate from the donor's former source.
      requireNoErrant(reseeded, source, "it replicated from another server; run the command again");
      if (pending.isPresent()) {
        reservation().keepUnpromotable(pending.get().reusable());
      }
      if (problems.isEmpty()) {
        donors.requireConsistent(
            reseeder.donor(),
            source.address(),
            ("%s is replicating but remains out of service. If mpp status shows no problem with"
                    + " the donor, run mpp recover %1$s --reseeded; otherwise reseed from another"
                    + " donor")
                .formatted(recipient));
        hold.release();
      }
      if (pending.isPresent()) {
        pending.get().awaited().forEach((other, reason) -> supervisor.report(other + " " + reason));
        problems.add(
            ("%s has its new data, but counts as errant until the discarded GTIDs are reserved."
                    + " Run mpp rejoin for each server listed above, then mpp rejoin %1$s"
                    + " --discard-errant (without --reseed) if needed. Remove permanently lost"
                    + " servers from mpp.yml")
                .formatted(recipient));
      }
      if (!problems.isEmpty()) {
        throw new RepairRefusedException(Reason.NOT_IN_SERVICE, String.join(". ", problems));
      }
    }
  }

  /** Returns the GTIDs that cannot be reserved yet. MariaDB's were reserved before the copy. */
  private Optional<ReseedReservation.Pending> reserveDiscardedGtids(ServerSession active)
      throws IOException {
    if (active.isMariaDb()) {
      return Optional.empty();
    }
    try (var _ = supervisor.startActivity(() -> "reserving the discarded GTIDs")) {
      return Optional.of(reservation().afterCopy(active.address()))
          .filter(pending -> !pending.reusable().isEmpty());
    }
  }

  private ReseedReservation reservation() {
    return new ReseedReservation(
        recipient, servers.all(), servers::privilegedSessions, servers.externalReplicas());
  }

  private static void requireNoErrant(ServerSession reseeded, ServerSession active, String remedy)
      throws IOException {
    List<String> errant = ErrantTransactionCheck.of(reseeded, active).errant().rangeStrings();
    if (!errant.isEmpty()) {
      throw new RepairRefusedException(
          Reason.NEEDS_RESEED,
          "%s has %s, which ACTIVE %s lacks: %s"
              .formatted(reseeded.address(), String.join(", ", errant), active.address(), remedy));
    }
  }
}
