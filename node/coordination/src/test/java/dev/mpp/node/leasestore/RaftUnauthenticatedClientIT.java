package dev.mpp.node.leasestore;

import static dev.mpp.TextAssertions.assertContains;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mpp.core.model.SiteId;
import dev.mpp.node.leasestore.ratis.RatisCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.apache.ratis.client.RaftClientRpc;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.GroupListRequest;
import org.apache.ratis.protocol.GroupManagementRequest;
import org.apache.ratis.protocol.LeaderElectionManagementRequest;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.SnapshotManagementRequest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sends Ratis's administrative requests from an unauthenticated client to a lease store without
 * TLS.
 */
final class RaftUnauthenticatedClientIT {
  @TempDir private Path dir;

  private final ClientId clientId = ClientId.randomId();
  private long callId;

  @Test
  void rejectsRemoteAdministrativeRequests() throws Exception {
    try (RatisCluster cluster = new RatisCluster(dir, 3, 1000).startAll(true)) {
      SiteId site = cluster.leader();
      cluster.commitNoOp(site);
      List<LeaseStore.Member> before = cluster.member(site).leaseStore.voters();
      LeaseStoreConfig config = cluster.config(site, false);
      RaftGroupId groupId =
          RaftGroupId.valueOf(
              UUID.nameUUIDFromBytes(("mpp-lease-store:" + config.deployment()).getBytes(UTF_8)));
      RaftPeerId leaderId = RaftMemberIds.initialId(config.localMember());
      RaftPeer leader =
          RaftPeer.newBuilder().setId(leaderId).setAddress(config.localMember().endpoint()).build();
      try (RaftClientRpc rpc =
          new GrpcFactory(new Parameters()).newRaftClientRpc(clientId, new RaftProperties())) {
        rpc.addRaftPeers(List.of(leader));
        for (RaftClientRequest request :
            List.of(
                new SetConfigurationRequest(
                    clientId,
                    leaderId,
                    groupId,
                    ++callId,
                    SetConfigurationRequest.Arguments.newBuilder()
                        .setServersInNewConf(List.of(leader))
                        .build()),
                GroupManagementRequest.newRemove(
                    clientId, leaderId, ++callId, groupId, true, false),
                SnapshotManagementRequest.newCreate(clientId, leaderId, groupId, ++callId, 1000),
                LeaderElectionManagementRequest.newPause(clientId, leaderId, groupId, ++callId),
                new GroupListRequest(clientId, leaderId, groupId, ++callId),
                RaftClientRequest.newBuilder()
                    .setClientId(clientId)
                    .setServerId(leaderId)
                    .setGroupId(groupId)
                    .setCallId(++callId)
                    .setMessage(Message.valueOf("what do you know"))
                    .setType(RaftClientRequest.staleReadRequestType(0))
                    .build())) {
          Exception refused =
              assertThrows(Exception.class, () -> rpc.sendRequest(request), request::toString);
          assertContains(refused.toString(), "request type not allowed between nodes");
        }
      }
      assertEquals(before, cluster.member(site).leaseStore.voters());
      cluster.sites().forEach(cluster::commitNoOp);
      cluster.sites().forEach(s -> assertEquals(List.of(), cluster.member(s).fatalErrors()));
    }
  }
}
