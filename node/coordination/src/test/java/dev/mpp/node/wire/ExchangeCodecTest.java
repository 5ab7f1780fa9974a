package dev.mpp.node.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.check.Severity;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.Reach;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.readiness.ServerProfile;
import dev.mpp.proto.v1.PoolView;
import dev.mpp.proto.v1.ServerView;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests the protobuf encoding of site views. */
final class ExchangeCodecTest {

  @Test
  void decodesUnknownEnumValueAsLeastHealthy() {
    var message =
        dev.mpp.proto.v1.SiteView.newBuilder()
            .setSite("site1")
            .setReachValue(99)
            .addPools(
                PoolView.newBuilder()
                    .setService("db.example.org")
                    .setStatusValue(99)
                    .addServers(ServerView.newBuilder().setHost("h").setPort(1).setStateValue(99)))
            .build();
    SiteView view = ViewCodec.decode(message);
    assertEquals(Reach.NONE, view.reach());
    assertEquals(HealthLevel.FAIL, view.pools().getFirst().status());
    assertEquals(ServerState.UNKNOWN, view.pools().getFirst().servers().getFirst().state());
    assertEquals(HealthLevel.FAIL, view.pools().getFirst().servers().getFirst().status());
  }

  @Test
  void aMalformedNameIsRefused() {
    var message = dev.mpp.proto.v1.SiteView.newBuilder().setSite("Not A Site").build();
    assertThrows(IllegalArgumentException.class, () -> ViewCodec.decode(message));
  }

  @Test
  void findingsKeepTheirSeverityAndUnknownSeverityNeitherPassesNorBlocks() {
    List<Finding> findings =
        Stream.of(Severity.values())
            .map(
                severity -> new Finding(severity, new CheckId("FROM_NEWER_NODE"), "text", "remedy"))
            .toList();
    var profile =
        new ServerProfile(
            new ServiceName("db.example.com"),
            new ServerAddress("10.0.0.1", 3306),
            "",
            Map.of(),
            findings);
    var message = ViewCodec.encode(profile).toBuilder();
    assertEquals(profile, ViewCodec.decode(message.build()));

    message.getFindingsBuilder(0).setSeverityValue(999);
    assertEquals(
        Severity.NOTICE, ViewCodec.decode(message.build()).findings().getFirst().severity());
  }
}
