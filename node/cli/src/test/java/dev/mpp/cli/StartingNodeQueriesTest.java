package dev.mpp.cli;

import static dev.mpp.cli.CliRunner.mpp;

import dev.mpp.view.snapshot.NodeSnapshot.Peer;
import dev.mpp.view.snapshot.SnapshotFixtures;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** Tests the queries against a node that has just started and has not heard from its peers. */
final class StartingNodeQueriesTest extends CliTestBase {
  @Test
  void showsSilentPeersAsConnecting() {
    List<Peer> peers =
        control.snapshot.peers().stream()
            .map(p -> new Peer(p.site(), p.witness(), false, Long.MIN_VALUE, -1, Optional.empty()))
            .toList();
    var startedAtNanos = OptionalLong.of(SnapshotFixtures.NOW_NANOS);
    control.snapshot = control.snapshot.withPeers(peers).withStartedAtNanos(startedAtNanos);

    mpp("list site").assertOutContains("CONNECTING").assertOutOmits("UNREACHABLE");
    mpp("ready --blockers %s site2", SERVICE).assertOutContains("site2 is not connected yet");
    mpp("status").assertOutContains("node-starting").assertOutOmits("unreachable");
  }
}
