package dev.mpp.node.leasestore.ratis;

import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.ReadIndexRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.thirdparty.com.google.protobuf.Message;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;

/**
 * Applies {@link RollbackDetector} to incoming calls, after {@link RaftAuthorizationInterceptor}
 * has admitted them. Checks the marks in requests, adds marks to replies, answers probes, and fails
 * all other calls while this member must not participate. Thread-safe.
 */
final class RollbackInterceptor implements ServerInterceptor {
  private final RollbackDetector detector;

  RollbackInterceptor(RollbackDetector detector) {
    this.detector = detector;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    ServerCall<Q, R> markingCall =
        new SimpleForwardingServerCall<>(call) {
          @Override
          public void sendMessage(R reply) {
            super.sendMessage(addMarks(reply));
          }
        };
    return new CheckingListener<>(next.startCall(markingCall, headers), call);
  }

  @SuppressWarnings("unchecked") // The marked reply has the type of the original.
  private <R> R addMarks(R reply) {
    if (reply instanceof AppendEntriesReplyProto append) {
      boolean acknowledged = append.getResult() == AppendResult.SUCCESS;
      detector.recordProgress(append.getTerm(), acknowledged ? append.getMatchIndex() : -1);
      return (R) detector.attachMarks(append);
    }
    if (reply instanceof RequestVoteReplyProto vote) {
      detector.recordProgress(vote.getTerm(), -1);
      return (R) detector.attachMarks(vote);
    }
    return reply;
  }

  private final class CheckingListener<Q, R> extends SimpleForwardingServerCallListener<Q> {
    private final ServerCall<Q, R> call;
    private boolean closed;
    private boolean receivedEntries;

    CheckingListener(ServerCall.Listener<Q> next, ServerCall<Q, R> call) {
      super(next);
      this.call = call;
    }

    @Override
    public void onMessage(Q request) {
      if (closed) {
        return;
      }
      RaftRpcRequestProto header = RaftAuthorizationInterceptor.serverRequestHeader(request);
      if (header == null) {
        super.onMessage(request); // Only a leader acts on proposals and leadership requests.
        return;
      }
      RaftPeerId sender = RaftPeerId.valueOf(header.getRequestorId());
      detector.checkMarks(sender, (Message) request);
      if (detector.isRolledBack()) {
        close(Status.FAILED_PRECONDITION.withDescription("the node's data was rolled back"));
      } else if (request instanceof ReadIndexRequestProto probe
          && RollbackDetector.hasMarks(probe)) {
        answerProbe();
      } else if (!detector.canParticipate()) {
        close(Status.UNAVAILABLE.withDescription("the node is checking that its data is current"));
      } else if (request instanceof RequestVoteRequestProto vote && !detector.mayVoteFor(vote)) {
        close(Status.UNAVAILABLE.withDescription("another voter may have a later entry"));
      } else if (request instanceof AppendEntriesRequestProto append
          && !admitEntries(sender, append)) {
        close(Status.ABORTED.withDescription("the leader has already sent a later state"));
      } else {
        if (request instanceof AppendEntriesRequestProto append) {
          detector.onAppend(append);
        }
        super.onMessage(request);
      }
    }

    /**
     * Refuses the entries of a leader whose memory was rolled back. Such a leader reuses indexes
     * within its term, and Raft would acknowledge its entries as duplicates. It needs new
     * connections, so only a stream's first entries are checked: later ones are often overtaken by
     * heartbeats. The leader learns of its rollback from the reply to a heartbeat.
     */
    private boolean admitEntries(RaftPeerId leader, AppendEntriesRequestProto request) {
      if (receivedEntries || request.getEntriesCount() == 0) {
        return true;
      }
      receivedEntries = true;
      return !detector.isOutdated(leader, request);
    }

    @SuppressWarnings("unchecked") // R is the reply type of ReadIndex.
    private void answerProbe() {
      call.sendHeaders(new Metadata());
      call.sendMessage((R) detector.createProbeReply());
      close(Status.OK);
    }

    private void close(Status status) {
      closed = true;
      call.close(status, new Metadata());
    }

    @Override
    public void onHalfClose() {
      if (!closed) {
        super.onHalfClose();
      }
    }
  }
}
