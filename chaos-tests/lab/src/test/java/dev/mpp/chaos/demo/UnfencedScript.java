package dev.mpp.chaos.demo;

import dev.mpp.chaos.lab.CaseReport;
import dev.mpp.chaos.lab.ChaosCases;
import dev.mpp.chaos.lab.ChaosScript;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.lab.ProcessKind;
import dev.mpp.chaos.lab.ScriptRunner;
import dev.mpp.chaos.lab.Workload;
import dev.mpp.chaos.process.LabConsole;
import dev.mpp.chaos.process.UncheckedIo;
import java.util.List;
import java.util.Optional;

/**
 * Demonstrates that the checker detects split brain. Runs the node-kill script while an
 * administrator session undoes every fence of the first ACTIVE server by disabling the dead-man
 * event, semi-sync and read_only. Exits with 0 if the script failed because two servers were
 * writable.
 */
final class UnfencedScript {
  private static final String UNFENCE =
      "SET GLOBAL event_scheduler=OFF; SET GLOBAL read_only=0;"
          + " SET GLOBAL rpl_semi_sync_master_enabled=0;";

  private UnfencedScript() {}

  public static void main(String[] args) {
    System.setProperty("logback.configurationFile", "demo/logback-demo.xml");
    try (Lab demo = Demo.prepare(Demo.folder(), 0, Optional.empty(), new LabConsole(System.err))) {
      demo.startAll();
      Thread.ofPlatform().daemon().start(() -> undoFences(demo));
      ChaosScript script =
          ChaosCases.named(ChaosCases.DEMO, "node-kill")
              .toScriptWithoutTargets(new Workload.Clients(10, 0, true), context -> List.of());
      CaseReport report = new ScriptRunner(demo, script, 1, false).run(0, 1);
      System.out.println(report.toJson());
      boolean splitBrainDetected =
          report.runs().stream().anyMatch(run -> run.findings().dualWritableMs() > 0);
      System.exit(splitBrainDetected ? 0 : 1);
    }
  }

  /** Waits until the ACTIVE site's node has exited, then keeps that site's server writable. */
  private static void undoFences(Lab demo) {
    Optional<LabSite> victim = Optional.empty();
    while (!demo.isClosed()) {
      for (LabSite site : demo.dataSites()) {
        if (victim.isEmpty()
            && !demo.server(site).isReadOnly()
            && demo.running(ProcessKind.NODE, site).isEmpty()) {
          victim = Optional.of(site);
        }
      }
      // Fencing also kills this session; the next iteration retries.
      victim.ifPresent(site -> UncheckedIo.tryRun(() -> demo.server(site).run(UNFENCE)));
    }
  }
}
