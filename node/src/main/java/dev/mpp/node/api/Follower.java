package dev.mpp.node.api;

import dev.mpp.node.api.control.NodeControl;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;

/** One stream to an operator. It is fed on the executor, and only as fast as it is read. */
abstract class Follower<T> implements NodeControl.Watcher {
  final ServerCallStreamObserver<T> out;
  private final Executor executor;
  private final AtomicBoolean queued = new AtomicBoolean();

  Follower(StreamObserver<T> out, Executor executor) {
    this.out = (ServerCallStreamObserver<T>) out;
    this.executor = executor;
  }

  /**
   * Sends what is next; called with this object's lock, so that one thread sends at a time.
   *
   * @return whether there may be more
   */
  abstract boolean sendNext();

  /** Watches the node until the stream ends. */
  NodeControl.Subscription watch(NodeControl control) {
    NodeControl.Subscription subscription = control.subscribe(this);
    out.setOnCancelHandler(subscription::close);
    out.setOnCloseHandler(subscription::close);
    out.setOnReadyHandler(this::wake);
    return subscription;
  }

  void wake() {
    if (queued.compareAndSet(false, true)) {
      try {
        executor.execute(this::drain);
      } catch (RejectedExecutionException e) {
        // The server is closing: nobody follows any more, and the caller may be the loop.
      }
    }
  }

  private synchronized void drain() {
    queued.set(false);
    boolean more = true;
    while (more && !out.isCancelled() && out.isReady()) {
      more = sendNext();
    }
  }
}
