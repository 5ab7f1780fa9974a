package dev.mpp.cli.install;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.cli.install.FragmentInstaller.Mode;
import dev.mpp.proto.v1.StatusReply;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** Tests which answers of the local node {@code mpp config install} accepts. */
class ServiceModeReaderTest {
  private long nowMillis;

  @Test
  void waitsForNodeThatIsStarting() {
    assertEquals(Mode.MANAGED, read(() -> nowMillis < 3_000 ? Optional.empty() : reply(false, 0)));
  }

  @Test
  void waitsForNodeThatHasNotYetLearnedOfTheAdoption() {
    assertEquals(Mode.MANAGED, read(() -> reply(nowMillis == 0, 400)));
  }

  @Test
  void acceptsObservedOnlyFromNodeWithCurrentData() {
    assertEquals(Mode.OBSERVED, read(() -> reply(true, 400)));
    assertEquals(Mode.UNKNOWN, read(() -> reply(true, nowMillis + 400)));
  }

  private Mode read(Supplier<Optional<StatusReply>> node) {
    return new ServiceModeReader(
            node, () -> nowMillis * 1_000_000, () -> nowMillis += 1_000, Duration.ofSeconds(15))
        .read("orders");
  }

  private static Optional<StatusReply> reply(boolean isObserved, long stalenessMillis) {
    StatusReply.Builder reply = StatusReply.newBuilder();
    reply.getLeaseStoreBuilder().setStalenessMillis(stalenessMillis);
    reply.addServicesBuilder().setService("orders").setObserved(isObserved);
    return Optional.of(reply.build());
  }
}
