package dev.mpp.cli.show;

import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.client.Subcommand;
import dev.mpp.cli.terminal.Text;
import dev.mpp.proto.v1.TestCheckpointReply;
import dev.mpp.proto.v1.TestCheckpointRequest;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
    name = "checkpoint",
    description = {
      "Probes a checkpoint once, now, from the asked site; the result counts nowhere.",
      "It prints OK or FAIL, the time it took and what answered.",
    },
    footer = {
      "",
      "It takes the checkpoint's time-out and a second at most, whatever --timeout says.",
      "",
      "Example:",
      "  mpp checkpoint external:http:www.example.com:default",
      "",
      "Exit status: 0 OK, 1 FAIL or refused, 2 wrong usage, 3 no node can be reached.",
    })
public final class CheckpointCommand extends Subcommand.Showing {
  /** The longest time-out a profile may have, the probe's own second, and the way back. */
  private static final long LONGEST_PROBE_SECONDS = 63;

  @Parameters(
      paramLabel = "CHECKPOINT",
      description = "class:method:target:profile, as mpp list checkpoint prints it, or any other.")
  private String checkpoint = "";

  @Override
  public Integer call() {
    TestCheckpointRequest request =
        TestCheckpointRequest.newBuilder().setCheckpoint(checkpoint).build();
    TestCheckpointReply reply =
        nodes()
            .on(
                stub ->
                    stub.withDeadlineAfter(LONGEST_PROBE_SECONDS, TimeUnit.SECONDS)
                        .testCheckpoint(request));
    show(reply, () -> line(reply));
    return reply.getOk() ? 0 : CliFailure.REFUSED;
  }

  private static String line(TestCheckpointReply r) {
    String said = r.getMessage().isEmpty() ? "" : ": " + r.getMessage();
    String how = r.getOk() ? "OK" : "FAIL";
    double millis = r.getMicros() / 1e3;
    return Text.clean(
            String.format(
                Locale.ROOT, "%s %s after %.1f ms%s", how, r.getCheckpoint(), millis, said))
        + "\n";
  }
}
