package dev.mpp.node.instance;

import dev.mpp.core.event.InstanceHeartbeat;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.node.wire.FeatureLevel;
import dev.mpp.node.wire.InstanceHeartbeatCodec;
import dev.mpp.tls.MutualTls;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import org.jgroups.BytesMessage;
import org.jgroups.JChannel;
import org.jgroups.Message;
import org.jgroups.Receiver;
import org.jgroups.View;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects the two instances of a site in a JGroups group over TCP on the site's LAN. It reports
 * whether the peer instance is present and exchanges heartbeats. This is only evidence: the lease
 * store decides which instance acts.
 *
 * <p>Thread-safe. Only the latest unsent heartbeat is retained. A failed channel is closed and
 * replaced after {@link #RETRY_NANOS}, and the peer counts as absent until then.
 */
public final class InstanceGroup implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(InstanceGroup.class);
  private static final long RETRY_NANOS = 500_000_000L;

  /** Sized for the heartbeat of a site with up to a thousand services. */
  private static final int MAX_MESSAGE_BYTES = 8 << 20;

  private final InstanceGroupConfig config;
  private final Optional<MutualTls> tls;
  private final Consumer<SiteEvent> events;
  private final AtomicReference<@Nullable InstanceHeartbeat> latestHeartbeat =
      new AtomicReference<>();
  private final Thread thread;
  private volatile @Nullable JChannel channel;
  private volatile boolean closed;
  private volatile Consumer<OptionalInt> featureLevelListener = _ -> {};
  private volatile IntSupplier activeFeatureLevel = FeatureLevel.V0_1::number;
  private boolean peerConnected;

  /**
   * Creates the group without joining it.
   *
   * @param tls if present, all traffic is encrypted and only this site's certificates are accepted
   * @param events called on the group's threads; must not block
   */
  public InstanceGroup(
      InstanceGroupConfig config, Optional<MutualTls> tls, Consumer<SiteEvent> events) {
    this.config = config;
    this.tls = tls;
    this.events = events;
    this.thread = Thread.ofPlatform().daemon().name("instance").unstarted(this::run);
  }

  /**
   * Connects the group to the feature gate. Neither argument may block.
   *
   * @param listener receives the other instance's highest feature level, which is empty when that
   *     instance disconnects
   */
  public void connectFeatureGate(IntSupplier activeLevel, Consumer<OptionalInt> listener) {
    activeFeatureLevel = activeLevel;
    featureLevelListener = listener;
  }

  /** Ignores a heartbeat that arrives after the other instance has left the group. */
  private synchronized void reportFeatureLevel(int level) {
    if (peerConnected) {
      featureLevelListener.accept(OptionalInt.of(level));
    }
  }

  /** Joins the group in the background, so an absent peer does not delay startup. */
  public InstanceGroup start() {
    thread.start();
    return this;
  }

  /** Queues a heartbeat for the peer instance without blocking, replacing any unsent heartbeat. */
  public void publish(InstanceHeartbeat heartbeat) {
    latestHeartbeat.set(heartbeat);
    LockSupport.unpark(thread);
  }

  /**
   * Sends each new heartbeat to the site's other instance, reconnecting as needed, until closed.
   */
  private void run() {
    InstanceHeartbeat lastSent = null;
    while (!closed) {
      JChannel current = channel;
      if (current == null || !current.isConnected()) {
        current = join();
        lastSent = null;
      }
      InstanceHeartbeat heartbeat = latestHeartbeat.get();
      if (current == null || heartbeat == null || heartbeat == lastSent) {
        LockSupport.parkNanos(this, RETRY_NANOS);
      } else {
        lastSent = send(current, heartbeat) ? heartbeat : lastSent;
      }
    }
    leave();
  }

  /**
   * Broadcasts the heartbeat to the group, pausing briefly after a failure.
   *
   * @return whether it was sent
   */
  private boolean send(JChannel current, InstanceHeartbeat heartbeat) {
    try {
      current.send(
          new BytesMessage(
              null,
              InstanceHeartbeatCodec.encode(config.deployment(), heartbeat, activeFeatureLevel)));
      return true;
    } catch (Exception e) {
      LOG.debug("instance group: heartbeat not sent: {}", e.toString());
      LockSupport.parkNanos(this, RETRY_NANOS);
      return false;
    }
  }

  /**
   * Closes any current JGroups channel and joins the group through which the site's two MPP
   * instances exchange heartbeats.
   *
   * @return the new, connected channel, or null after logging a failure
   */
  private @Nullable JChannel join() {
    leave();
    JChannel newChannel = null;
    try {
      newChannel = new JChannel(protocolStackXml());
      if (tls.isPresent()) {
        var sockets =
            InstanceTlsSocketFactory.of(config.deployment(), config.site().name(), tls.get());
        newChannel.getProtocolStack().getTransport().setSocketFactory(sockets);
      }
      newChannel.setName(config.site() + "." + config.instance());
      newChannel.setDiscardOwnMessages(true);
      newChannel.setReceiver(new HeartbeatReceiver(newChannel));
      channel = newChannel;
      newChannel.connect(config.deployment() + "/" + config.site());
      return newChannel;
    } catch (Exception e) {
      String reason = e.getMessage() == null ? e.toString() : e.getMessage();
      LOG.warn(
          "instance group: cannot join the group of {} on {}: {}",
          config.site(),
          config.localAddress(),
          reason);
      if (newChannel != null) {
        newChannel.close();
      }
      channel = null;
      return null;
    }
  }

  /** Closes the JGroups channel and marks the other instance as disconnected. */
  private void leave() {
    JChannel current = channel;
    channel = null;
    if (current != null) {
      current.close();
    }
    setPeerConnected(false);
  }

  /**
   * Records whether the site's other instance is connected, and notifies the controller of a
   * change.
   */
  private synchronized void setPeerConnected(boolean connected) {
    if (connected != peerConnected) {
      peerConnected = connected;
      if (!connected) {
        featureLevelListener.accept(OptionalInt.empty());
      }
      LOG.info(
          "instance group: the other instance of {} is {}",
          config.site(),
          connected ? "connected" : "disconnected");
      events.accept(new SiteEvent.InstanceLinkChanged(connected));
    }
  }

  private InputStream protocolStackXml() {
    InetSocketAddress local = config.localAddress();
    InetSocketAddress peer = config.peerAddress();
    String xml =
        PROTOCOL_STACK.formatted(
            local.getHostString(), local.getPort(), peer.getHostString(), peer.getPort());
    return new ByteArrayInputStream(xml.getBytes(StandardCharsets.UTF_8));
  }

  /**
   * A two-member stack without multicast. A member is suspected immediately when its connection
   * closes, or after four missed heartbeats. The suspicion is verified once, so an unresponsive
   * peer is removed after about a second.
   */
  private static final String PROTOCOL_STACK =
      """
      <config xmlns="urn:org:jgroups">
        <TCP bind_addr="%1$s" bind_port="%2$s" port_range="0" sock_conn_timeout="300"
          tcp_nodelay="true" enable_suspect_events="true" non_blocking_sends="true"
          max_send_queue="256" diag.enabled="false"
          thread_pool.min_threads="1" thread_pool.max_threads="8"/>
        <RED/>
        <TCPPING initial_hosts="%1$s[%2$s],%3$s[%4$s]" port_range="0" async_discovery="true"
          return_entire_cache="true"/>
        <MERGE3 min_interval="500" max_interval="1000"/>
        <FD_ALL3 interval="200" timeout="800"/>
        <VERIFY_SUSPECT2 timeout="250"/>
        <pbcast.NAKACK2 use_mcast_xmit="false" xmit_interval="200"/>
        <UNICAST3 xmit_interval="200"/>
        <pbcast.STABLE desired_avg_gossip="5000" max_bytes="1M"/>
        <pbcast.GMS print_local_addr="false" join_timeout="500" view_ack_collection_timeout="300"
          merge_timeout="1000"/>
        <UFC max_credits="4M"/>
        <MFC max_credits="4M"/>
        <FRAG4 frag_size="60K"/>
      </config>
      """;

  /** Receives the events of one channel, and ignores them once that channel has been replaced. */
  private final class HeartbeatReceiver implements Receiver {
    private final JChannel ownerChannel;
    private final AtomicReference<String> lastProblem = new AtomicReference<>("");

    HeartbeatReceiver(JChannel ownerChannel) {
      this.ownerChannel = ownerChannel;
    }

    @Override
    public void viewAccepted(View view) {
      if (ownerChannel == channel) {
        LOG.debug("instance group: {}", view);
        setPeerConnected(view.size() > 1);
      }
    }

    @Override
    public void receive(Message message) {
      if (ownerChannel != channel
          || message.getLength() > MAX_MESSAGE_BYTES
          || !message.hasArray()) {
        return;
      }
      InstanceHeartbeat heartbeat;
      try {
        var parsed =
            InstanceHeartbeatCodec.parse(
                config.deployment(), message.getArray(), message.getOffset(), message.getLength());
        if (!parsed.getView().getSite().equals(config.site().name())
            || parsed.getView().getInstance().equals(config.instance())) {
          return;
        }
        reportFeatureLevel(parsed.getSupportedFeatureLevel());
        heartbeat = InstanceHeartbeatCodec.decode(parsed);
      } catch (IllegalArgumentException e) {
        String problem = message.getSrc() + ": " + e.getMessage();
        if (!problem.equals(lastProblem.getAndSet(problem))) {
          LOG.warn("instance group: ignored a message from {}", problem);
        }
        return;
      }
      events.accept(new SiteEvent.InstanceHeartbeatReceived(heartbeat));
    }
  }

  /** Leaves the group and stops delivering events. Waits up to two seconds. */
  @Override
  public void close() {
    closed = true;
    LockSupport.unpark(thread);
    try {
      if (thread.isAlive() && !thread.join(java.time.Duration.ofSeconds(2))) {
        LOG.info("instance group: still leaving in the background");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
