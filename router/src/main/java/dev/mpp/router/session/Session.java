package dev.mpp.router.session;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import dev.mpp.router.protocol.Conversation;
import dev.mpp.router.protocol.Conversation.Hazard;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One client's connection, and the connection to its server. Event-loop thread only.
 *
 * <p>In the MySQL protocol the server speaks first. Until its greeting arrives, the client is
 * unharmed and can be sent to another server. The greeting <em>attaches</em> the session to that
 * server for good, so no byte is ever sent twice.
 */
public final class Session {
  private static final System.Logger LOG = System.getLogger(Session.class.getName());

  /** A younger connection may serve one web request, and a drain lets it end by itself. */
  private static final long YOUNG_NANOS = MILLISECONDS.toNanos(500);

  /** An opaque reply counts as complete after at least this much silence. */
  private static final long QUIET_NANOS = MILLISECONDS.toNanos(100);

  /**
   * The pause that a drain waits for shrinks to nothing during this time. A connection is therefore
   * closed in one of its longer pauses, when it is most likely back in its pool.
   */
  private static final long PATIENCE_NANOS = MILLISECONDS.toNanos(300);

  /**
   * The login barrier refuses only after a pause of 250 ms; other errors of init_connect do not.
   */
  private static final long BARRIER_PAUSE_NANOS = MILLISECONDS.toNanos(200);

  /** More bytes without a reply can fill the server's receive window. */
  private static final int UPLOAD_BYTES = 32 * 1_024;

  private final Port port;
  private final Buffers buffers;
  private final Channel client;
  private final long acceptedAtNanos = System.nanoTime();
  private final long generation;
  private final Conversation conversation = new Conversation(this::withholds);

  private @Nullable Channel server;
  private String serverAddress = "";
  private boolean attached;
  private boolean closed;
  private long attachedAtNanos;
  private long lastResponseNanos;
  private long longestPauseInReplyNanos;
  private CloseReason withholdReason = CloseReason.READ_ONLY;

  private @Nullable ByteBuf heldRequests;
  private int pendingRequestWrites;
  private int pendingResponseWrites;
  private long exchangeBytes;
  private boolean uploading;

  private boolean draining;
  private long drainStartNanos;

  /** Whether a drain has chosen this moment, after which no further request passes. */
  private boolean drained;

  Session(Port port, Buffers buffers, Channel client, long generation) {
    this.port = port;
    this.buffers = buffers;
    this.client = client;
    this.generation = generation;
    Sockets.configureClient(client, buffers);
    client.pipeline().addLast(new ClientHandler());
  }

  /** Returns the {@code host:port} to which the session is attached or was last dialled. */
  public String serverAddress() {
    return serverAddress;
  }

  /** Returns whether the router cannot read this session, as under TLS. */
  public boolean isOpaque() {
    return conversation.isOpaque();
  }

  long acceptedAtNanos() {
    return acceptedAtNanos;
  }

  long generation() {
    return generation;
  }

  boolean isDialling() {
    return server != null && !attached;
  }

  void dial(Dialer dialer, String address) {
    var handler = new ServerHandler();
    serverAddress = address;
    server = dialer.dial(address, handler, handler::onFailure);
    handler.channel = server;
  }

  void cancelDial() {
    Channel attempt = server;
    server = null;
    if (attempt != null) {
      var _ = attempt.close();
    }
  }

  /** Forwards the held requests, unless they must still wait. */
  void resumeRequests() {
    ByteBuf held = heldRequests;
    if (held != null && !holdsRequests()) {
      heldRequests = null;
      buffers.addKeptBytes(-held.readableBytes());
      forwardRequest(held);
      updateClientReading();
    }
  }

  /** Closes the session at its next idle moment. Call it repeatedly, to notice pauses. */
  void drain(long nowNanos) {
    if (!draining) {
      draining = true;
      drainStartNanos = nowNanos;
    }
    long quietNanos = nowNanos - lastResponseNanos;
    long patienceNanos = Math.max(0, PATIENCE_NANOS - (nowNanos - drainStartNanos));
    boolean idle = conversation.isIdle() && (!isOpaque() || pendingResponseWrites == 0);
    drained |=
        idle
            && nowNanos - attachedAtNanos >= YOUNG_NANOS
            && quietNanos >= QUIET_NANOS * patienceNanos / PATIENCE_NANOS;
    if (drained && idle && (!isOpaque() || quietNanos >= silenceAfterReplyNanos())) {
      close(CloseReason.DRAINED);
    }
  }

  /**
   * Returns the silence after which an opaque reply counts as complete. A procedure with several
   * results, or a pipelined batch, answers in pieces and may commit after the first piece.
   */
  private long silenceAfterReplyNanos() {
    boolean clientMovedOn = heldRequests != null;
    return clientMovedOn ? QUIET_NANOS : Math.max(QUIET_NANOS, 2 * longestPauseInReplyNanos);
  }

  void cancelDrain() {
    if (draining) {
      draining = false;
      drained = false;
      resumeRequests();
    }
  }

  /** Closes both connections at once, whatever is unsent. */
  void reset(CloseReason reason) {
    if (server != null) {
      Sockets.reset(server);
    }
    close(reason);
    var _ = client.close();
  }

  /** Discards the held requests, and closes each connection after its pending writes. */
  private void close(CloseReason reason) {
    if (closed) {
      return;
    }
    closed = true;
    ByteBuf held = heldRequests;
    heldRequests = null;
    if (held != null) {
      buffers.addKeptBytes(-held.readableBytes());
      held.release();
    }
    if (!attached) {
      cancelDial();
    } else if (server != null) {
      boolean complete = reason == CloseReason.CLIENT && !holdsRequests();
      closeAfterWriting(server, complete ? conversation.finishRequests() : Unpooled.EMPTY_BUFFER);
    }
    closeAfterWriting(client, conversation.finishResponses());
    port.onClosed(this, reason);
  }

  private static void closeAfterWriting(Channel channel, ByteBuf last) {
    // Unread bytes would turn the close into a reset, which discards what is still being sent.
    channel.config().setAutoRead(true);
    var _ = channel.writeAndFlush(last).addListener(ChannelFutureListener.CLOSE);
  }

  private boolean holdsRequests() {
    return !attached || drained || port.isPaused();
  }

  private void onRequest(ByteBuf data) {
    if (draining) {
      drain(System.nanoTime());
    }
    if (closed) {
      data.release();
    } else if (holdsRequests()) {
      hold(data);
    } else {
      forwardRequest(data);
    }
  }

  /** Keeps reading within limits, because only a read shows that the client has given up. */
  private void hold(ByteBuf data) {
    if (heldRequests == null) {
      heldRequests = Buffers.ALLOCATOR.directBuffer(data.readableBytes());
    }
    try {
      int size = data.readableBytes();
      heldRequests.writeBytes(data);
      buffers.addKeptBytes(size);
    } finally {
      data.release();
    }
    updateClientReading();
  }

  private void updateClientReading() {
    ByteBuf held = heldRequests;
    boolean full =
        held != null
            && (held.readableBytes() >= Buffers.LARGE_READ_BYTES || buffers.isOverBudget());
    client.config().setAutoRead(closed || (pendingRequestWrites == 0 && !full));
  }

  private void forwardRequest(ByteBuf data) {
    Channel to = Objects.requireNonNull(server);
    // A reply in the middle of an upload, such as a progress report, does not end that upload.
    exchangeBytes = (conversation.isAnswered() ? 0 : exchangeBytes) + data.readableBytes();
    if (uploading != exchangeBytes > UPLOAD_BYTES) {
      uploading = !uploading;
      Sockets.limitUnsentTime(to, !uploading);
    }
    port.countRequestBytes(data.readableBytes());
    write(to, conversation.scanRequest(data));
  }

  private void onResponse(ByteBuf data) {
    boolean greeting = !attached;
    attached = true;
    port.countResponseBytes(data.readableBytes());
    long nowNanos = System.nanoTime();
    if (isOpaque() && conversation.isAnswered()) {
      longestPauseInReplyNanos = Math.max(longestPauseInReplyNanos, nowNanos - lastResponseNanos);
    }
    ByteBuf passed = conversation.scanResponse(data);
    lastResponseNanos = nowNanos;
    if (greeting) {
      attachedAtNanos = lastResponseNanos;
      port.onAttached(this, attachedAtNanos);
    }
    write(client, passed);
    if (greeting) {
      resumeRequests();
    }
  }

  /** Stops reading from the other side for as long as the kernel has not taken all bytes. */
  private void write(Channel to, ByteBuf data) {
    int capacity = data.capacity();
    ChannelFuture written = to.writeAndFlush(data);
    if (!written.isDone()) {
      countPendingWrite(to, 1, capacity);
      var _ = written.addListener(_ -> countPendingWrite(to, -1, -capacity));
    }
    if (conversation.hasWithheld()) {
      close(withholdReason);
    }
  }

  private void countPendingWrite(Channel to, int change, int bytes) {
    buffers.addKeptBytes(bytes);
    if (to != client) {
      pendingRequestWrites += change;
      updateClientReading();
    } else if (server != null) {
      pendingResponseWrites += change;
      server.config().setAutoRead(closed || pendingResponseWrites == 0);
      lastResponseNanos = System.nanoTime();
    }
  }

  private boolean withholds(Hazard hazard) {
    withholdReason =
        switch (hazard) {
          case KILL -> CloseReason.LATE_KILL;
          case READ_ONLY_ERROR -> CloseReason.READ_ONLY;
          case LOGIN_ABORTED -> CloseReason.LOGIN_BARRIER;
        };
    return switch (hazard) {
      case KILL -> port.mayKillOnOtherServer(this);
      case READ_ONLY_ERROR -> port.hidesRefusals();
      case LOGIN_ABORTED ->
          port.hidesRefusals() && System.nanoTime() - lastResponseNanos >= BARRIER_PAUSE_NANOS;
    };
  }

  private static void logUnexpected(Throwable cause) {
    if (!(cause instanceof IOException)) {
      LOG.log(Level.ERROR, "closing a connection after an internal error", cause);
    }
  }

  private final class ClientHandler extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      onRequest((ByteBuf) message);
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      close(CloseReason.CLIENT);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      logUnexpected(cause);
      var _ = context.close();
    }
  }

  /** Serves one attempt to reach a server, and ignores the events of an abandoned attempt. */
  private final class ServerHandler extends ChannelInboundHandlerAdapter {
    private @Nullable Channel channel;

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      if (closed || channel != server) {
        ((ByteBuf) message).release();
      } else {
        onResponse((ByteBuf) message);
      }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      onFailure(new IOException("closed before the greeting"));
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      logUnexpected(cause);
      onFailure(cause);
      var _ = context.close();
    }

    void onFailure(Throwable cause) {
      if (closed || channel != server) {
        return;
      }
      if (attached) {
        close(CloseReason.SERVER);
      } else {
        cancelDial();
        port.onDialFailed(serverAddress, cause);
      }
    }
  }
}
