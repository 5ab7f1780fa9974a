package dev.mpp.chaos.onboarding;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.chaos.onboarding.OnboardingFixture.Host;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests extraction of shell commands from a Markdown guide. */
class GuidePageTest {
  @Test
  void parsesShellBlocksWithTargetHosts() {
    GuidePage page =
        GuidePage.parse(
            """
            # A page
            ## Look
            ```sh
            mpp init --from 10.1.0.1:3306 \\
              --out mpp.yml
            mpp config check
            ```
            ```yaml
            observe: true
            ```
            ## Start
            ```sh
            # on every host, as a service
            mpp node --config mpp.yml
            ```
            """
                .lines()
                .toList());
    assertEquals(2, page.blocks().size());
    assertEquals("Look", page.blocks().getFirst().heading());
    assertEquals(List.of(Host.SITE1), page.blocks().getFirst().hosts());
    assertEquals(List.of(Host.values()), page.blocks().getLast().hosts());
    assertEquals(3, page.commandCount());
  }
}
