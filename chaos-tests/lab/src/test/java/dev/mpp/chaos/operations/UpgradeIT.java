package dev.mpp.chaos.operations;

import dev.mpp.servers.InstalledServer.Vendor;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The rolling upgrade that CI runs. {@link UpgradeVariantsIT} has the other cases. */
@Tag("safety-deadline")
@Timeout(1_200) // The first run builds the release.
class UpgradeIT extends UpgradeScenario {
  @Test
  void rollingUpgradeFailsNoWriteAndLosesNoRow() throws IOException {
    runRollingUpgrade(Vendor.MARIADB);
  }
}
