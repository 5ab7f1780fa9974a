package dev.mpp.node.leasestore.ratis;

import dev.mpp.core.model.HostName;
import dev.mpp.node.leasestore.LeaseStoreConfig;
import dev.mpp.node.leasestore.RaftStorageDirectory;
import dev.mpp.tls.CertificateIdentity;
import dev.mpp.tls.MutualTls;
import dev.mpp.tls.PeerAuthorizer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.client.RaftClientConfigKeys;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys.Log;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslProvider;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/** Builds the Ratis configuration. Comments explain where a default is unsuitable. */
final class RatisSettings {
  /** The size limit for a batch of entries, and therefore for a single entry. */
  static final int MAX_BATCH_BYTES = 256 << 10;

  /** The inbound message limit: one batch plus Ratis's overhead. */
  static final int MAX_MESSAGE_BYTES = MAX_BATCH_BYTES + (64 << 10);

  private RatisSettings() {}

  static RaftProperties properties(LeaseStoreConfig config, RaftStorageDirectory storage) {
    RaftProperties properties = new RaftProperties();
    RaftConfigKeys.Rpc.setType(properties, new EagerCommitRpcType());
    RaftServerConfigKeys.setStorageDir(properties, List.of(storage.raftDirectory().toFile()));
    GrpcConfigKeys.Server.setPort(properties, config.localMember().port());
    GrpcConfigKeys.Server.setHost(properties, config.listenAddress());

    LeaseStoreConfig.Timings timings = config.timings();
    RaftServerConfigKeys.Rpc.setTimeoutMin(properties, toTimeDuration(timings.electionMin()));
    RaftServerConfigKeys.Rpc.setTimeoutMax(properties, toTimeDuration(timings.electionMax()));
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(
        properties, toTimeDuration(timings.electionMin().dividedBy(2)));
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(
        properties, toTimeDuration(timings.electionMin()));
    RaftServerConfigKeys.Rpc.setRequestTimeout(properties, toTimeDuration(timings.electionMin()));
    RaftServerConfigKeys.LeaderElection.setPreVote(properties, true);
    // A leader that was paused for longer than an election must step down when it resumes.
    RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(
        properties, toTimeDuration(timings.electionMax()));
    // By default Ratis silently closes the server after a 60 s pause, but a resumed machine is a
    // healthy follower.
    RaftServerConfigKeys.setCloseThreshold(properties, TimeDuration.valueOf(3650, TimeUnit.DAYS));
    // The default backs off to 5 s, which keeps a recovered member stale. Each entry that a former
    // leader must roll back also costs one wait.
    Log.Appender.setRetryPolicy(properties, "20ms,20, 50ms,1000000");
    Log.Appender.setBufferElementLimit(properties, 100);

    // The other policy would drop acknowledged entries after any damage, not just a torn write.
    Log.setCorruptionPolicy(properties, Log.CorruptionPolicy.EXCEPTION);
    Log.setUnsafeFlushEnabled(properties, false);
    Log.setAsyncFlushEnabled(properties, false);
    // That queue can acknowledge entries that it never writes. DurableAppendProxy orders appends
    // instead.
    Log.setAppendEntriesComposeEnabled(properties, false);
    // EagerCommitRpcType announces commits, so no extra log entry is needed.
    Log.setLogMetadataEnabled(properties, false);
    Log.setSegmentSizeMax(properties, SizeInBytes.valueOf(2 * MAX_BATCH_BYTES));
    // Linux accounts for, and some file systems write, the whole folio that a write touches. A 64
    // KiB preallocation creates 64 KiB folios, but a 90-byte entry should cost at most one page.
    Log.setPreallocatedSize(properties, SizeInBytes.valueOf("4KB"));
    Log.setWriteBufferSize(properties, SizeInBytes.valueOf(MAX_BATCH_BYTES + 64));
    Log.setSegmentCacheNumMax(properties, 1);
    Log.Appender.setBufferByteLimit(properties, SizeInBytes.valueOf(MAX_BATCH_BYTES));

    RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(properties, true);
    RaftServerConfigKeys.Snapshot.setAutoTriggerThreshold(properties, config.snapshotEvery());
    RaftServerConfigKeys.Snapshot.setCreationGap(properties, 1);
    RaftServerConfigKeys.Snapshot.setRetentionFileNum(properties, 2);
    // Replaying the log after a planned restart took 15 to 30 s on a loaded host.
    RaftServerConfigKeys.Snapshot.setTriggerWhenStopEnabled(properties, true);
    Log.setPurgeUptoSnapshotIndex(properties, true);
    Log.setPurgeGap(properties, 1);

    RaftClientConfigKeys.Rpc.setRequestTimeout(
        properties, toTimeDuration(timings.proposeTimeout()));
    // This limits replies, and Ratis requires it to exceed the batch size by 1 MB.
    // MAX_MESSAGE_BYTES limits requests.
    GrpcConfigKeys.setMessageSizeMax(properties, SizeInBytes.valueOf(MAX_BATCH_BYTES + (1 << 20)));
    Log.Appender.setSnapshotChunkSizeMax(properties, SizeInBytes.valueOf(MAX_BATCH_BYTES));
    return properties;
  }

  /**
   * Builds the non-string settings: TLS, authorization and the keep-alive that drops dead
   * connections.
   */
  static Parameters parameters(
      LeaseStoreConfig config,
      RaftPeerId localMemberId,
      RaftServerSocket serverSocket,
      RaftAdmissionPolicy policy,
      RollbackDetector rollbackDetector) {
    Parameters parameters = new Parameters();
    parameters.put(EagerCommitRpcType.DETECTOR_PARAMETER, rollbackDetector, RollbackDetector.class);
    GrpcConfigKeys.Server.setServicesCustomizer(
        parameters,
        (builder, types) -> {
          builder.keepAliveTime(10, TimeUnit.SECONDS).keepAliveTimeout(5, TimeUnit.SECONDS);

          // The interceptor that is added last runs first.
          builder.intercept(new RollbackInterceptor(rollbackDetector));
          builder.intercept(new RaftAuthorizationInterceptor(localMemberId, config.tls(), policy));
          builder.maxInboundMessageSize(MAX_MESSAGE_BYTES);
          serverSocket.install(builder);
          return builder;
        });

    MutualTls tls = config.tls().orElse(null);
    if (tls != null) {
      GrpcTlsConfig.Builder mutual = GrpcTlsConfig.newBuilder();
      mutual.setKeyManager(tls.site().keyManager());
      mutual.setTrustManager(
          tls.site()
              .trustManager(
                  (peerIdentity, host, port) ->
                      checkPeerCertificate(config, policy, peerIdentity, host, port)));
      mutual.setMutualTls(true);
      mutual.setSslProvider(SslProvider.JDK);
      mutual.setProtocols("TLSv1.3");
      GrpcTlsConfig conf = mutual.build();
      GrpcConfigKeys.TLS.setConf(parameters, conf);
      GrpcConfigKeys.Server.setTlsConf(parameters, conf);
      GrpcConfigKeys.Admin.setTlsConf(parameters, conf);
      GrpcConfigKeys.Client.setTlsConf(parameters, conf);
    }
    return parameters;
  }

  /**
   * Returns why a certificate is rejected, or empty. It must belong to a site of this deployment
   * and, when dialing a member's address, to that member. {@link RaftAuthorizationInterceptor}
   * matches inbound requests against the certificate.
   */
  private static Optional<String> checkPeerCertificate(
      LeaseStoreConfig config,
      RaftAdmissionPolicy policy,
      CertificateIdentity peerIdentity,
      String host,
      int port) {
    // An IPv6 address arrives in brackets, spelled as it is stored in the Raft configuration.
    String address = HostName.canonical(host.replaceAll("[\\[\\]]", ""));
    Optional<PeerAuthorizer> dialedMemberRule =
        policy.configuredMembers().stream()
            .filter(
                candidate ->
                    HostName.canonical(candidate.address()).equals(address)
                        && candidate.port() == port)
            .findFirst()
            .map(candidate -> PeerAuthorizer.site(config.deployment(), candidate.site().name()));
    Optional<String> deploymentMismatch =
        PeerAuthorizer.anySite(config.deployment()).rejectionReason(peerIdentity, host, port);
    return deploymentMismatch.or(
        () -> dialedMemberRule.flatMap(member -> member.rejectionReason(peerIdentity, host, port)));
  }

  private static TimeDuration toTimeDuration(Duration duration) {
    return TimeDuration.valueOf(duration.toMillis(), TimeUnit.MILLISECONDS);
  }
}
