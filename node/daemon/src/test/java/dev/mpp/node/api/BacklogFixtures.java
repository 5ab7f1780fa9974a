package dev.mpp.node.api;

import static dev.mpp.view.snapshot.SnapshotFixtures.SITE1_PRIMARY;
import static dev.mpp.view.snapshot.SnapshotFixtures.SITE1_SECONDARY;

import dev.mpp.core.model.ApplyBacklog;
import dev.mpp.core.model.CommitPacing;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.read.ConfigFile;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.SnapshotFixtures;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** A service whose ACTIVE server has a local standby with a backlog. */
public final class BacklogFixtures {
  private BacklogFixtures() {}

  /** Loads a configuration for the service, with additional lines such as a budget. */
  public static MppConfig config(Path dir, String serviceKey) throws Exception {
    String text =
        """
        deployment: demo
        site: site1
        insecure: true
        sites:
          - {name: site1, address: 10.1.0.9}
          - {name: site2, address: 10.2.0.9}
          - {name: site3, address: 10.3.0.9, witness: true}
        services:
          - name: mysql.eraser.com
            %s
            mysql: {user: mpp, password-env: PATH}
            sites:
              - {site: site1, addresses: [10.1.0.1], pool: "name:a;primary:10.1.0.1:3306"}
              - {site: site2, addresses: [10.2.0.1], pool: "name:b;primary:10.2.0.1:3306"}
        """
            .formatted(serviceKey);
    return ConfigFile.load(Files.writeString(dir.resolve("mpp.yml"), text), Optional.empty())
        .config();
  }

  /** Returns a backlog that is applied at 1,000 transactions per second. */
  public static ApplyBacklog backlog(long catchUpMillis) {
    return new ApplyBacklog(
        ApplyBacklog.State.ESTIMATED, catchUpMillis, catchUpMillis, false, 1_000);
  }

  public static ServerView active(CommitPacing pacing) {
    ServerView server = SnapshotFixtures.healthyServer(SITE1_PRIMARY, ServerState.ACTIVE);
    return server.withFacts(
        server
            .facts()
            .map(f -> f.withDeadManWorking(true).withVitals(f.vitals().withPacing(pacing))));
  }

  public static ServerView standby(ApplyBacklog backlog) {
    return SnapshotFixtures.healthyServer(SITE1_SECONDARY, ServerState.STANDBY)
        .withBacklog(backlog);
  }

  /** Returns a snapshot in which site1 holds the lease, and site2 cannot take over. */
  public static NodeSnapshot snapshot(ServerView... servers) {
    return SnapshotFixtures.withoutEligibleStandby(
        SnapshotFixtures.snapshot(List.of(servers), true));
  }
}
