package dev.mpp.node.replica;

import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.model.ErrantInspection;
import dev.mpp.core.model.LossEvidence;
import dev.mpp.core.model.LossReport;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.ReseedAdvice;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.readiness.ServerProfile;
import dev.mpp.core.readiness.StandbyReadiness;
import dev.mpp.node.admin.RepairRefusedException;
import dev.mpp.node.admin.binlog.BinlogArchive;
import dev.mpp.node.admin.rejoin.Divergence;
import dev.mpp.node.admin.rejoin.KeptFiles;
import dev.mpp.node.admin.rejoin.Rejoin;
import dev.mpp.node.admin.rejoin.RejoinOptions;
import dev.mpp.node.admin.rejoin.RejoinStep;
import dev.mpp.node.admin.revert.ErrantTransactionExport;
import dev.mpp.node.admin.revert.ErrantTransactionInspector;
import dev.mpp.node.admin.server.DivergedReplicaCheck;
import dev.mpp.node.admin.server.RepairServers;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.loop.RunningNode;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.binlog.BinlogReader;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.replica.RejoinJobs.Job;
import dev.mpp.node.store.NodeStore;
import dev.mpp.node.wiring.ServiceWiring;
import dev.mpp.scheduling.PeriodicWorker;
import dev.mpp.view.snapshot.NodeSnapshot;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Inspects the errant transactions of this site's servers for the ACTIVE site's loss report, and
 * implements {@code auto-rejoin}: reverts them if that report expects no loss, and clears errant
 * transactions that change no rows at any time. The controller then restarts replication as it does
 * after {@code mpp rejoin}. Handles one server at a time, on its own thread.
 */
public final class AutoRejoinWorker extends PeriodicWorker {
  private static final Logger LOG = LoggerFactory.getLogger(AutoRejoinWorker.class);
  private static final int RUNS_PER_CLEANUP = 600;
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final Duration INITIAL_RETRY_DELAY = Duration.ofSeconds(15);
  private static final Duration MAX_RETRY_DELAY = Duration.ofHours(1);
  private static final Duration STORE_TIMEOUT = Duration.ofSeconds(30);

  /** The last attempt at a job; {@code problem} is empty if it succeeded. */
  record Attempt(long endedAtNanos, Duration retryAfter, Optional<RejoinProblem> problem) {
    /** A final refusal stands until the report changes. */
    boolean isRetryDue(long nowNanos) {
      return nowNanos - endedAtNanos >= retryAfter.toNanos()
          && problem.filter(RejoinProblem::isFinal).isEmpty();
    }
  }

  /** Runs the operator's archive hooks; see {@code RoleHooks.archiveBinaryLogs}. */
  public interface BinaryLogArchiver {
    boolean archive(ServiceName service, ServerAddress server, List<String> files)
        throws IOException;
  }

  private final RunningNode node;
  private final NodeStore store;
  private final StandbyReadiness.ProfileSource profiles;
  private final BinaryLogArchiver archiver;
  private final DivergedReplicaWarnings divergedReplicas;
  private final Map<Job, Attempt> attempts = new ConcurrentHashMap<>();
  private final PendingComparisons comparisons;
  private final Map<ServiceName, XaRepair> xaRepairs = new HashMap<>();
  private int runsUntilCleanup;

  public AutoRejoinWorker(
      RunningNode node,
      NodeStore store,
      BinaryLogArchiver archiver,
      DivergedReplicaWarnings divergedReplicas,
      StandbyReadiness.ProfileSource profiles) {
    super(Thread.ofVirtual().name("auto-rejoin"));
    this.node = node;
    this.store = store;
    this.profiles = profiles;
    this.archiver = archiver;
    this.divergedReplicas = divergedReplicas;
    this.comparisons = new PendingComparisons(node);
  }

  /** Returns the reasons for failed rejoins, for {@code mpp status}. Thread-safe. */
  public List<NodeWarning> warnings() {
    return attempts.values().stream()
        .flatMap(attempt -> attempt.problem().stream())
        .map(RejoinProblem::warning)
        .sorted(Comparator.comparing(NodeWarning::message))
        .toList();
  }

  @Override
  protected Duration runOnce() {
    deleteExpiredArchives();
    List<Job> jobs = findJobs();
    attempts.keySet().retainAll(jobs);
    for (Job job : jobs) {
      Attempt last = attempts.get(job);
      if (last == null || last.isRetryDue(node.nanos())) {
        attempts.put(job, attempt(job, last));
      }
    }
    resumeComparisons();
    repairXaCommits();
    return INTERVAL;
  }

  private Attempt attempt(Job job, @Nullable Attempt last) {
    boolean repeated = last != null;
    Duration delay = last == null ? INITIAL_RETRY_DELAY : last.retryAfter().multipliedBy(2);
    Optional<RejoinProblem> problem = Optional.empty();
    LossReport report = job.report().orElse(null);
    if (report != null) {
      problem =
          report.needsInspection() ? inspect(job, report, repeated) : rejoin(job, report, repeated);
    } else {
      try {
        delay = healIfHarmless(job) ? delay : MAX_RETRY_DELAY;
      } catch (IOException | UncheckedIOException e) {
        problem = Optional.of(reportProblem(job, e, repeated));
      }
    }
    return new Attempt(
        node.nanos(), delay.compareTo(MAX_RETRY_DELAY) < 0 ? delay : MAX_RETRY_DELAY, problem);
  }

  private boolean healIfHarmless(Job job) throws IOException {
    boolean isHealed;
    try (ServerSession active = job.target().sessions(job.target().active()).open()) {
      isHealed = createRejoin(job, Optional.empty(), new JobSupervisor(job)).healIfHarmless(active);
    }
    if (isHealed) {
      journalHealed(job);
    }
    return isHealed;
  }

  private void journalHealed(Job job) {
    job.target()
        .journal(
            node,
            "HEALED",
            "cleared errant transactions that change no rows: " + job.errantGtids());
  }

  private Rejoin createRejoin(Job job, Optional<Path> exportFile, JobSupervisor supervisor) {
    return new Rejoin(
        repairServers(job),
        new RejoinOptions(RejoinOptions.Repair.REVERT, exportFile, Optional.of(archive())),
        supervisor,
        Optional.empty());
  }

  /** Also covers the archives of {@code mpp rejoin}, so it runs without {@code auto-rejoin}. */
  private void deleteExpiredArchives() {
    if (runsUntilCleanup-- == 0) {
      runsUntilCleanup = RUNS_PER_CLEANUP;
      try {
        archive().deleteExpired(now());
      } catch (IOException | UncheckedIOException e) {
        LOG.warn(
            "expired binary logs in {} could not be deleted: {}", archive().root(), e.toString());
      }
    }
  }

  private BinlogArchive archive() {
    return BinlogArchive.inDataDirectory(node.config().dataDir());
  }

  private Instant now() {
    return Instant.ofEpochMilli(node.time().wallMillis());
  }

  private List<Job> findJobs() {
    NodeSnapshot snapshot = node.snapshot();
    if (snapshot == null) {
      return List.of();
    }
    return node.config().services().stream()
        .flatMap(config -> RejoinJobs.find(snapshot, config, node.nanos()).stream())
        .toList();
  }

  private void repairXaCommits() {
    for (ServiceConfig service : node.config().services()) {
      if (service.autoRejoin().isPresent()) {
        xaRepairs.computeIfAbsent(service.name(), _ -> new XaRepair(node, service)).run();
      }
    }
  }

  private void resumeComparisons() {
    NodeSnapshot snapshot = node.snapshot();
    if (snapshot == null) {
      return;
    }
    for (ServiceConfig service : node.config().services()) {
      if (service.autoRejoin().isPresent()) {
        RejoinJobs.findTargets(snapshot, service, node.nanos()).forEach(comparisons::resumeIfDue);
      }
    }
  }

  /**
   * Publishes what the binary log shows. Returns why it could not be read, if it could not.
   *
   * @param repeated whether an earlier attempt failed; a single failure raises no alarm
   */
  private Optional<RejoinProblem> inspect(Job job, LossReport report, boolean repeated) {
    ErrantInspection inspection = ErrantInspection.unreadable(report.server(), report.position());
    Optional<RejoinProblem> problem = Optional.empty();
    if (job.target().service().autoRejoin().isPresent()) {
      try (ServerSession active = job.target().sessions(job.target().active()).open()) {
        inspection =
            ErrantTransactionInspector.inspect(
                report, job.target().sessions(report.server()), active);
      } catch (IOException e) {
        problem = Optional.of(reportProblem(job, e, repeated));
      }
    }
    if (problem.isEmpty() || repeated) {
      var _ =
          node.submitRequest(
              new SiteEvent.RecordInspection(job.target().service().name(), inspection));
    }
    return problem;
  }

  /** Journals why an attempt has ended. */
  private RejoinProblem reportProblem(Job job, Exception failure, boolean repeated) {
    SiteId site = node.config().site();
    ServerAddress server = job.target().server();
    var advice =
        profiles
            .findProfile(site, job.target().service().name(), server)
            .map(ServerProfile::reseedAdvice)
            .orElse(ReseedAdvice.NONE);
    var problem = RejoinProblem.of(site, server, advice, failure, repeated);
    job.target()
        .journal(node, problem.needsOperator() ? "REFUSED" : "FAILED", problem.warning().message());
    return problem;
  }

  /** Names the export after the server's transactions, so that all attempts share one file. */
  private static String exportFileName(LossReport report) {
    String transactions = report.position() + " " + report.errant().gtids();
    UUID digest = UUID.nameUUIDFromBytes(transactions.getBytes(StandardCharsets.UTF_8));
    return "%s-%d-%s.sql"
        .formatted(
            report.server().host(), report.server().port(), digest.toString().substring(0, 13));
  }

  /** Returns what keeps the server from replicating; empty if nothing does. */
  private Optional<RejoinProblem> rejoin(Job job, LossReport report, boolean repeated) {
    ServerAddress server = job.target().server();
    try {
      Path directory =
          Files.createDirectories(new KeptFiles(node.config().dataDir()).exportDirectory());
      try (FileChannel parent = FileChannel.open(node.config().dataDir())) {
        parent.force(true); // The export syncs only its files and their own directory.
      }
      Path file = directory.resolve(exportFileName(report));
      var supervisor = new JobSupervisor(job);
      Rejoin.Outcome outcome;
      try (ServerSession active = job.target().sessions(job.target().active()).open()) {
        outcome = createRejoin(job, Optional.of(file), supervisor).run(active);
      }
      if (!(outcome instanceof Rejoin.Outcome.Reverted result)) {
        if (supervisor.hasBegunRepair) {
          journalHealed(job);
        }
        return Optional.empty();
      }
      if (!result.plan().isAlreadyReverted()) {
        job.target()
            .journal(
                node,
                "REVERTED",
                "reverted the errant transactions and saved them in %s; %s"
                    .formatted(file, report.describe()));
      }
      if (result.awaited().isEmpty()) {
        comparisons.start(job.target());
        return Optional.empty();
      }
      return Optional.of(RejoinProblem.waitingFor(server, result.awaited().keySet()));
    } catch (IOException | UncheckedIOException e) {
      return Optional.of(reportProblem(job, e, repeated));
    }
  }

  private RepairServers repairServers(Job job) {
    ServiceConfig service = job.target().service();
    Credentials account = job.target().account();
    return new RepairServers(
        job.target().server(),
        List.copyOf(service.servers()),
        account,
        Optional.of(() -> account),
        new RejoinConnector(service, job.target().server()),
        RejoinTarget.CONNECT_TIMEOUT,
        new DivergedReplicaCheck(
            service.externalReplicas(),
            ServiceWiring.mppCredentials(service.mysql()),
            RejoinTarget.CONNECT_TIMEOUT,
            (replica, finding) ->
                await(divergedReplicas.record(service.name(), replica, finding))));
  }

  /** Connects a rejoin to this node's hooks, journal and controller. */
  private final class JobSupervisor extends LossReportSupervisor {
    private final Job job;
    private String hookNote = "";
    private boolean hasBegunRepair;

    JobSupervisor(Job job) {
      super(job.report());
      this.job = job;
    }

    @Override
    public void beginStep(RejoinStep step) {
      hasBegunRepair |= step == RejoinStep.REPAIR;
      LOG.info("automatic rejoin of {}: step {}", job.target().server(), step);
    }

    /** Keeps a finished export, because the binary logs may expire before another one ends. */
    @Override
    public boolean prepareExport(Path file) throws IOException {
      if (ErrantTransactionExport.isFinished(file)) {
        return true;
      }
      ErrantTransactionExport.delete(file);
      return false;
    }

    @Override
    public void runArchiveHooks(BinaryLogs logs) throws IOException {
      List<String> files = logs.close();
      if (archiver.archive(job.target().service().name(), job.target().server(), files)) {
        hookNote = "; the hook has archived " + BinlogReader.describeFiles(files);
      }
    }

    @Override
    public void requireUnchanged(Divergence divergence) throws IOException {
      requireCurrent();
    }

    @Override
    public void journal(Discard discard) throws IOException {
      if (discard.revertedRows().isPresent()) {
        recordRevert(discard.revertedRows().get());
      }
      job.target().journal(node, "DELETING_BINARY_LOGS", discard.binlogNote() + hookNote);
      var _ = await(store.flushAsync());
      requireCurrent();
    }

    private void recordRevert(Path file) throws IOException {
      LossReport report = job.report().orElseThrow();
      var revert =
          new LossEvidence.Revert(
              report.server(), report.errant(), file.toString(), node.time().wallMillis());
      if (OperatorResult.noneAccepted(
          await(
              node.submitRequest(
                  new SiteEvent.RecordRevert(job.target().service().name(), revert))))) {
        throw new IOException("this node could not record the revert");
      }
    }

    private void requireCurrent() throws RepairRefusedException {
      if (!findJobs().contains(job)) {
        throw new RepairRefusedException(
            RepairRefusedException.Reason.STATE_CHANGED, "the state of the service changed");
      }
    }
  }

  private static <T> T await(Future<T> write) throws IOException {
    try {
      return write.get(STORE_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw new IOException("this node could not write to its data directory: " + e, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("this node is stopping", e);
    }
  }
}
