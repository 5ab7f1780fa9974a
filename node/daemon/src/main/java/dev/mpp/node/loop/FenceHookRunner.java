package dev.mpp.node.loop;

import dev.mpp.checkpoints.ReachabilityProbe;
import dev.mpp.core.event.FenceOutcome;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.pair.PeerProbeTarget;
import dev.mpp.node.config.FenceConfig.Hook;
import dev.mpp.node.config.FenceConfig.HookWhen;
import dev.mpp.node.config.yaml.Durations;
import dev.mpp.node.hook.HookProcess;
import dev.mpp.node.mysql.MySqlServer;
import dev.mpp.node.mysql.MySqlServer.CommandResult;
import dev.mpp.node.mysql.ServerCommand;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Runs the operator's fence hooks (fence tier 4). A hook's exit status alone proves nothing: the
 * server counts as fenced only if it then refuses writes or connections. Blocks the calling virtual
 * thread for at most each hook's deadline plus {@link #VERIFY_TIMEOUT}.
 */
record FenceHookRunner(SiteId self) {
  /** The timeout of the fence that verifies the server after a hook. */
  static final Duration VERIFY_TIMEOUT = Duration.ofMillis(1500);

  /**
   * If the other tiers failed, runs the hooks in order until one has fenced the server. Otherwise
   * runs all hooks configured to always run.
   */
  SiteEvent.HookDone run(SiteCommand.RunFenceHooks request, List<Hook> hooks, MySqlServer server) {
    List<String> messages = new ArrayList<>();
    FenceOutcome outcome = FenceOutcome.FAILED;
    for (Hook hook : hooks) {
      boolean applies = request.fenceFailed() || hook.when() == HookWhen.ALWAYS;
      if (applies && !(outcome.isSafe() && request.fenceFailed())) {
        HookResult result = runAndVerify(request, hook, server);
        outcome = result.outcome();
        messages.add(hook.command().getFirst() + " " + result.text());
      }
    }
    return new SiteEvent.HookDone(
        request.service(),
        request.server(),
        request.commandId(),
        outcome,
        String.join("; ", messages));
  }

  /**
   * @param text the outcome, as the rest of a sentence that starts with the hook's name
   */
  private record HookResult(FenceOutcome outcome, String text) {}

  private HookResult runAndVerify(
      SiteCommand.RunFenceHooks request, Hook hook, MySqlServer server) {
    HookProcess.Result process;
    try {
      process = HookProcess.run(hook.command(), environment(request), hook.deadline());
    } catch (IOException e) {
      return new HookResult(FenceOutcome.FAILED, "could not be started: " + e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return new HookResult(FenceOutcome.FAILED, "was interrupted");
    }
    String output = process.output().isEmpty() ? "" : ", output: " + process.output();
    if (process.exitCode().isEmpty()) {
      String deadline = Durations.format(hook.deadline());
      return new HookResult(
          FenceOutcome.FAILED,
          "ran longer than " + deadline + " and was killed with its children" + output);
    }
    if (process.exitCode().getAsInt() != 0) {
      return new HookResult(
          FenceOutcome.FAILED, "exited with status " + process.exitCode().getAsInt() + output);
    }
    String exitText =
        String.format(
            Locale.ROOT, "exited with status 0 (%.0f ms), ", process.elapsedNanos() / 1e6);
    String reason = "after " + hook.command().getFirst();
    CommandResult verification =
        server.execute(new ServerCommand.Fence(reason, false), VERIFY_TIMEOUT);
    if (verification.outcome() == CommandResult.Outcome.FENCED
        || verification.outcome() == CommandResult.Outcome.DOWN) {
      return new HookResult(
          verification.fenceOutcome(), exitText + "verified: " + verification.detail() + output);
    }
    if (hook.unreachableIsFenced()
        && IntStream.range(0, 2).allMatch(_ -> isUnreachable(request.server()))) {
      return new HookResult(
          FenceOutcome.FENCED, exitText + "and the server does not answer" + output);
    }
    String detail = verification.outcome() + ": " + verification.detail();
    return new HookResult(
        FenceOutcome.FAILED, exitText + "but the server is not fenced (" + detail + ")" + output);
  }

  /** Returns the hook's environment variables, none of which is secret. */
  private Map<String, String> environment(SiteCommand.RunFenceHooks request) {
    Map<String, String> env = new TreeMap<>();
    env.put("MPP_SERVICE", request.service().name());
    env.put("MPP_SITE", request.site().name());
    env.put("MPP_SERVER", request.server().toString());
    env.put("MPP_HOST", request.server().host());
    env.put("MPP_PORT", Integer.toString(request.server().port()));
    env.put("MPP_EPOCH", Long.toString(request.epoch()));
    env.put("MPP_RESULT", request.fenceResult().code());
    env.put("MPP_BY", self.name());
    return env;
  }

  /**
   * Probes the server's port and returns true only if nothing responds. A refused connection counts
   * as reachable.
   */
  private static boolean isUnreachable(ServerAddress server) {
    try {
      return ReachabilityProbe.probe(server.host(), server.port())
          == PeerProbeTarget.Response.SILENT;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
