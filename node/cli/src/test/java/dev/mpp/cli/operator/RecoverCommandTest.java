package dev.mpp.cli.operator;

import static dev.mpp.Records.with;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.cli.OperatorServerFixture;
import dev.mpp.cli.TestTerminals;
import dev.mpp.cli.terminal.Terminal;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.node.api.FakeNodeControl;
import java.io.StringWriter;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests {@code mpp recover} and the other generated commands that can lose data. Interactive users
 * must confirm them; scripts need not.
 */
final class RecoverCommandTest {
  @ParameterizedTest
  @CsvSource({"true, yes, 0", "true, y, 1", "false, '', 0"})
  void confirmsReseedOnlyWhenInteractive(boolean interactive, String typed, int exit)
      throws Exception {
    try (OperatorServerFixture fixture = new OperatorServerFixture()) {
      fixture.control.nextResults = FakeNodeControl.started("MPP relies on your confirmation");
      StringWriter out = new StringWriter();
      Terminal terminal =
          with(TestTerminals.withInput(out, out, typed + "\n"), "interactive", interactive);
      String[] args = {"--node", fixture.address(), "recover", "10.1.0.2:3306", "--reseeded"};
      assertEquals(exit, TestTerminals.run(terminal, args), out::toString);
      assertEquals(
          interactive, out.toString().contains("MPP relies on your confirmation\nType yes"));
      assertEquals(
          exit == 0,
          fixture.control.submittedEvents.getLast() instanceof SiteEvent.OperatorRecover);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "recover 10.1.0.2:3306 --force, true",
    "recover 10.1.0.2:3306 --data-complete, true",
    "service allow-async, true",
    "service forget 10.1.0.9:3306, true",
    "recover 10.1.0.2:3306, false"
  })
  void showsConsequencesBeforeAskingOnlyIfDestructive(String command, boolean destructive)
      throws Exception {
    try (OperatorServerFixture fixture = new OperatorServerFixture()) {
      fixture.control.nextResults = FakeNodeControl.started("rows are lost");
      StringWriter out = new StringWriter();
      Terminal terminal = with(TestTerminals.withInput(out, out, "no\n"), "interactive", true);
      String line = "--timeout 60 --node " + fixture.address() + " " + command + " --reason test";
      assertEquals(
          destructive ? 1 : 0, TestTerminals.run(terminal, line.split(" ")), out::toString);
      assertEquals(destructive, out.toString().contains("rows are lost\nType yes"), out::toString);
      assertEquals(
          destructive, fixture.control.submittedEvents.getLast() instanceof SiteEvent.DryRun);
    }
  }
}
