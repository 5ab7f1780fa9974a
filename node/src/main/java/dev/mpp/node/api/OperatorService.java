package dev.mpp.node.api;

import dev.mpp.core.journal.JournalHead;
import dev.mpp.core.journal.JournalQuery;
import dev.mpp.core.model.SiteId;
import dev.mpp.node.api.control.NodeControl;
import dev.mpp.node.wire.ViewCodec;
import dev.mpp.proto.v1.CheckpointView;
import dev.mpp.proto.v1.CheckpointsReply;
import dev.mpp.proto.v1.CheckpointsRequest;
import dev.mpp.proto.v1.CompareConfigurationsReply;
import dev.mpp.proto.v1.CompareConfigurationsRequest;
import dev.mpp.proto.v1.JournalPage;
import dev.mpp.proto.v1.JournalRequest;
import dev.mpp.proto.v1.ListedCheckpoint;
import dev.mpp.proto.v1.MeasuredReply;
import dev.mpp.proto.v1.MeasuredRequest;
import dev.mpp.proto.v1.MembersReply;
import dev.mpp.proto.v1.MembersRequest;
import dev.mpp.proto.v1.OperatorGrpc;
import dev.mpp.proto.v1.Order;
import dev.mpp.proto.v1.OrderReply;
import dev.mpp.proto.v1.PlanFailoverReply;
import dev.mpp.proto.v1.PlanFailoverRequest;
import dev.mpp.proto.v1.PoolsReply;
import dev.mpp.proto.v1.PoolsRequest;
import dev.mpp.proto.v1.ReadyReply;
import dev.mpp.proto.v1.ReadyRequest;
import dev.mpp.proto.v1.ReloadReply;
import dev.mpp.proto.v1.ReloadRequest;
import dev.mpp.proto.v1.StatusReply;
import dev.mpp.proto.v1.StatusRequest;
import dev.mpp.proto.v1.SwitchoverEvent;
import dev.mpp.proto.v1.SwitchoverRequest;
import dev.mpp.proto.v1.TestCheckpointReply;
import dev.mpp.proto.v1.TestCheckpointRequest;
import dev.mpp.proto.v1.VerifyJournalReply;
import dev.mpp.proto.v1.VerifyJournalRequest;
import dev.mpp.proto.v1.WatchEvent;
import dev.mpp.proto.v1.WatchRequest;
import dev.mpp.proto.v1.WhyNotReply;
import dev.mpp.proto.v1.WhyNotRequest;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The operator API. Its executor may block; it never blocks the loop. */
public final class OperatorService extends OperatorGrpc.OperatorImplBase {
  private static final Logger LOG = LoggerFactory.getLogger(OperatorService.class);
  private static final int MAX_PAGE = 1_000;

  /** How long a pause is waited for; less when the asker has less time. */
  private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(8);

  /** What an answer needs to reach an asker that is about to give up. */
  private static final long ANSWER_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

  private final NodeControl control;
  private final LongSupplier nanos;
  private final LongSupplier wallMillis;
  private final Executor executor;

  /**
   * @param nanos the monotonic clock of the snapshots
   * @param wallMillis wall clock, for display only
   * @param executor sends to followers
   */
  public OperatorService(
      NodeControl control, LongSupplier nanos, LongSupplier wallMillis, Executor executor) {
    this.control = control;
    this.nanos = nanos;
    this.wallMillis = wallMillis;
    this.executor = executor;
  }

  @Override
  public void status(StatusRequest request, StreamObserver<StatusReply> out) {
    StatusCodec status =
        new StatusCodec(
            control.snapshot(), control.chronicle(), nanos.getAsLong(), wallMillis.getAsLong());
    run("status", out, () -> status.encode(control.alarms(), control.outbound(), control.traits()));
  }

  @Override
  public void journal(JournalRequest request, StreamObserver<JournalPage> out) {
    run("journal", out, () -> page(JournalCodec.query(request, wallMillis.getAsLong())));
  }

  private JournalPage page(JournalQuery query) {
    JournalHead head = control.journalHead();
    return JournalCodec.page(site(), head, query, control.journal(query));
  }

  @Override
  public void followJournal(JournalRequest request, StreamObserver<JournalPage> out) {
    JournalQuery first = JournalCodec.query(request, wallMillis.getAsLong());
    FollowStream stream = new FollowStream(out, control, executor, first);
    var unused = stream.watch(control);
    stream.wake();
  }

  @Override
  public void verifyJournal(VerifyJournalRequest request, StreamObserver<VerifyJournalReply> out) {
    run("journal verify", out, () -> verified(request));
  }

  private VerifyJournalReply verified(VerifyJournalRequest request) {
    List<JournalHead> known = request.getKnownList().stream().map(ViewCodec::decode).toList();
    return JournalCodec.encode(site().name(), control.verifyJournal(known));
  }

  @Override
  public void whyNot(WhyNotRequest request, StreamObserver<WhyNotReply> out) {
    WhyNot why =
        new WhyNot(control.snapshot(), control.chronicle(), nanos.getAsLong(), control.traits());
    run("why-not", out, () -> why.answer(request));
  }

  @Override
  public void ready(ReadyRequest request, StreamObserver<ReadyReply> out) {
    run("ready", out, () -> forecast().ready(request));
  }

  @Override
  public void planFailover(PlanFailoverRequest request, StreamObserver<PlanFailoverReply> out) {
    run("plan failover", out, () -> forecast().plan(request));
  }

  private FailoverCodec forecast() {
    return new FailoverCodec(control, control.snapshot(), nanos.getAsLong());
  }

  private SiteId site() {
    return control.snapshot().local().site();
  }

  @Override
  public void watch(WatchRequest request, StreamObserver<WatchEvent> out) {
    WatchStream stream = new WatchStream(out, executor, wallMillis);
    NodeControl.Subscription subscription = stream.watch(control);
    try {
      stream.begin(
          request.hasAfter()
              ? control.journal(JournalQuery.after(request.getAfter(), MAX_PAGE))
              : List.of());
    } catch (RuntimeException e) {
      subscription.close();
      refuse(out, "watch", e);
      return;
    }
    stream.snapshot(control.snapshot());
  }

  @Override
  public void give(Order order, StreamObserver<OrderReply> out) {
    long within = within();
    run("the order", out, () -> answer(order, false, within));
  }

  @Override
  public void preview(Order order, StreamObserver<OrderReply> out) {
    run("the dry run", out, () -> answer(order, true, 0));
  }

  private OrderReply answer(Order order, boolean dry, long within) {
    return new GivenOrder(control, order, dry, nanos, wallMillis.getAsLong(), within).answer();
  }

  /** How long an order may be waited for. */
  private static long within() {
    Deadline asked = Context.current().getDeadline();
    return asked == null
        ? PAUSE_NANOS
        : Math.clamp(asked.timeRemaining(TimeUnit.NANOSECONDS) - ANSWER_NANOS, 0, PAUSE_NANOS);
  }

  @Override
  public void switchover(SwitchoverRequest request, StreamObserver<SwitchoverEvent> responses) {
    var out = (ServerCallStreamObserver<SwitchoverEvent>) responses;
    // Without a handler a message to an asker who left would throw.
    out.setOnCancelHandler(() -> {});
    try {
      var unused =
          new SwitchoverFollower(control, request, nanos, out::onNext, out::isCancelled).run();
    } catch (RuntimeException e) {
      refuse(out, "switchover", e);
      return;
    }
    out.onCompleted();
  }

  @Override
  public void pools(PoolsRequest request, StreamObserver<PoolsReply> out) {
    run("pools", out, this::configuredAndStored);
  }

  private PoolsReply configuredAndStored() {
    PoolsReply.Builder b = PoolsReply.newBuilder().addAllPools(control.pools());
    for (NodeControl.Stored s : control.stored()) {
      b.addStoredBuilder()
          .setService(s.service().name())
          .setPool(s.pool())
          .setNode(s.node().toString())
          .setState(ViewCodec.encode(s.state()))
          .setStatus(ViewCodec.encode(s.status()))
          .setLastWallMillis(s.lastWallMillis())
          .setOverride(s.override());
    }
    return b.build();
  }

  @Override
  public void checkpoints(CheckpointsRequest request, StreamObserver<CheckpointsReply> out) {
    run("checkpoints", out, this::checkpointsWithResults);
  }

  private CheckpointsReply checkpointsWithResults() {
    List<CheckpointView> results =
        ViewCodec.encode(control.snapshot().local()).getCheckpointsList();
    var b = CheckpointsReply.newBuilder().addAllCheckpoints(control.checkpoints().list());
    for (ListedCheckpoint.Builder each : b.getCheckpointsBuilderList()) {
      for (CheckpointView v : results) {
        if (v.getSpec().equals(each.getView().getSpec())) {
          each.setView(v);
          if (v.getLastWallMillis() > 0) {
            each.setAgeMillis(Math.max(0, wallMillis.getAsLong() - v.getLastWallMillis()));
          }
        }
      }
    }
    return b.build();
  }

  @Override
  public void testCheckpoint(
      TestCheckpointRequest request, StreamObserver<TestCheckpointReply> out) {
    run("checkpoint test", out, () -> control.checkpoints().test(request.getCheckpoint()));
  }

  @Override
  public void measured(MeasuredRequest request, StreamObserver<MeasuredReply> out) {
    run("measured", out, control::times);
  }

  @Override
  public void reload(ReloadRequest request, StreamObserver<ReloadReply> out) {
    String by = Targets.clean(request.getUser());
    String reason = Targets.clean(request.getReason());
    run("reload", out, () -> control.configuration().reload(request.getDryRun(), by, reason));
  }

  @Override
  public void compareConfigurations(
      CompareConfigurationsRequest request, StreamObserver<CompareConfigurationsReply> out) {
    run("config diff", out, () -> control.configuration().compare());
  }

  @Override
  public void members(MembersRequest request, StreamObserver<MembersReply> out) {
    run("member list", out, () -> MembersReply.newBuilder().addAllVoters(control.voters()).build());
  }

  private static <T> void run(String what, StreamObserver<T> out, Supplier<T> work) {
    T reply;
    try {
      reply = work.get();
    } catch (RuntimeException e) {
      refuse(out, what, e);
      return;
    }
    out.onNext(reply);
    out.onCompleted();
  }

  private static void refuse(StreamObserver<?> out, String what, RuntimeException cause) {
    if (cause instanceof StatusRuntimeException) {
      out.onError(cause);
    } else if (cause instanceof IllegalArgumentException
        || cause instanceof IllegalStateException) {
      String why = String.valueOf(cause.getMessage());
      out.onError(Status.FAILED_PRECONDITION.withDescription(why).asRuntimeException());
    } else {
      LOG.error("{} failed", what, cause);
      out.onError(Status.INTERNAL.withDescription(what + " failed: " + cause).asRuntimeException());
    }
  }
}
