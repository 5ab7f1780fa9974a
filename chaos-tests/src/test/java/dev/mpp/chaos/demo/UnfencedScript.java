package dev.mpp.chaos.demo;

import dev.mpp.chaos.lab.Cases;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.Load;
import dev.mpp.chaos.lab.Part;
import dev.mpp.chaos.lab.Report;
import dev.mpp.chaos.lab.Runner;
import dev.mpp.chaos.lab.Script;
import dev.mpp.chaos.lab.Site;
import dev.mpp.chaos.process.Console;
import dev.mpp.chaos.process.Io;
import java.util.List;
import java.util.Optional;

/**
 * Shows that the judge sees a violation: the same node-kill script, while somebody with the
 * administrator's account undoes every fence of the first ACTIVE server (no dead-man event, no
 * waiting for a replica, writable again at once). Ends with 0 when the script FAILED because two
 * servers were writable.
 */
final class UnfencedScript {
  private static final String UNFENCE =
      "SET GLOBAL event_scheduler=OFF; SET GLOBAL read_only=0;"
          + " SET GLOBAL rpl_semi_sync_master_enabled=0;";

  private UnfencedScript() {}

  public static void main(String[] args) {
    System.setProperty("logback.configurationFile", "demo/logback-demo.xml");
    try (Lab demo = Demo.prepare(Demo.folder(), 0, Optional.empty(), new Console(System.err))) {
      demo.up();
      Thread.ofPlatform().daemon().start(() -> undoFences(demo));
      Script script =
          Cases.named(Cases.DEMO, "node-kill")
              .tried(new Load.Clients(10, 0, true), scene -> List.of());
      Report report = new Runner(demo, script, 1, false).run(0, 1);
      System.out.println(report.toJson());
      boolean seen = report.runs().stream().anyMatch(run -> run.findings().dualWritableMs() > 0);
      System.exit(seen ? 0 : 1);
    }
  }

  /** Waits until the first ACTIVE has lost its node, then keeps its server writable. */
  private static void undoFences(Lab demo) {
    Optional<Site> victim = Optional.empty();
    while (!demo.closed()) {
      for (Site site : demo.data()) {
        if (victim.isEmpty()
            && !demo.server(site).readOnly()
            && demo.running(Part.NODE, site).isEmpty()) {
          victim = Optional.of(site);
        }
      }
      // A fence kills this session too: then it is done again.
      victim.ifPresent(site -> Io.quietly(() -> demo.server(site).run(UNFENCE)));
    }
  }
}
