package dev.mpp.chaos.bench.table;

import static dev.mpp.chaos.bench.table.BenchDeployment.SITE1;

import dev.mpp.chaos.bench.table.Table.Baseline;
import dev.mpp.chaos.bench.table.Table.Target;
import dev.mpp.chaos.process.LabDirectory;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Measures the peak rate of {@code mpp dns} and of gdnsd on one core, with dnsperf on another. */
record DnsRows(TableCommand options) {
  private static final Path FILES = LabDirectory.HOME.resolve("chaos-tests/bench/dns");
  private static final int GDNSD_PORT = 5303;
  private static final int MPP_PORT = 5306;

  void run(Build build) {
    List.of("gdnsd", "dnsperf").forEach(TableCommand::requireProgram);
    try (BenchDeployment deployment = options.createHosts("dns", build)) {
      deployment.startScript(
          "gdnsd",
          "PATH+=:/usr/sbin WORK=$PWD exec '%s/peers/start.sh' gdnsd 1 0".formatted(FILES));
      deployment.startScript(
          "mpp",
          "exec taskset -c 0 '%s/bin/mpp' dns --zone '%s/peers/zone.db' --listen 127.0.0.1:%d --workers 1"
              .formatted(build.root(), FILES, MPP_PORT));
      deployment.runScript(
          SITE1,
          "timeout 60 bash -c 'until : </dev/tcp/127.0.0.1/%d; do sleep 0.2; done'"
              .formatted(MPP_PORT));
      for (String mode : List.of("udp", "tcp")) {
        measureRate(deployment, MPP_PORT, mode, 5); // Lets Java compile the code.
        double gdnsd =
            Table.median(options.runs, () -> measureRate(deployment, GDNSD_PORT, mode, 2));
        double mpp = Table.median(options.runs, () -> measureRate(deployment, MPP_PORT, mode, 2));
        options.table.print(
            "DNS answers",
            mode.toUpperCase(Locale.ROOT),
            mpp,
            "per s",
            Optional.of(new Baseline("gdnsd", gdnsd)),
            Target.NONE);
      }
    }
  }

  private static double measureRate(
      BenchDeployment deployment, int port, String mode, int seconds) {
    String script =
        "taskset -c 1 dnsperf -s 127.0.0.1 -p %d -m %s -l %d -c 4 -t 1 -d '%s/q.txt' | awk '/Queries per second/ {print $4}'";
    return Double.parseDouble(
        deployment.runScript(SITE1, script.formatted(port, mode, seconds, FILES)));
  }
}
