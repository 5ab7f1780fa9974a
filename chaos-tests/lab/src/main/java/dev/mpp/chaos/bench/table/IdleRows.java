package dev.mpp.chaos.bench.table;

import static dev.mpp.chaos.bench.table.BenchDeployment.SITE1;

import dev.mpp.chaos.bench.table.Table.Baseline;
import dev.mpp.chaos.bench.table.Table.Target;
import dev.mpp.chaos.bench.table.TableCommand.Size;
import dev.mpp.chaos.process.ChildProcess;
import dev.mpp.chaos.process.UncheckedIo;
import dev.mpp.chaos.process.Waits;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Measures the ACTIVE site's idle node beside the MariaDB servers of that site. Both sizes run at
 * once, because CPU time hardly depends on other processes.
 */
record IdleRows(TableCommand options) {
  void run(Build build, Duration age) {
    List<BenchDeployment> deployments = new ArrayList<>();
    try {
      for (Size size : List.of(Size.large, Size.small)) {
        if (options.includes(size)) {
          options.reportFailure("Idle node, " + size, () -> deployments.add(deploy(build, size)));
        }
      }
      Duration window = age.dividedBy(5);
      Waits.pause(age.minus(window));
      List<Usage> before = deployments.stream().map(Usage::of).toList();
      Waits.pause(window);
      for (int i = deployments.size() - 1; i >= 0; i--) {
        print(deployments.get(i), before.get(i), age);
      }
    } finally {
      deployments.forEach(BenchDeployment::close);
    }
  }

  private BenchDeployment deploy(Build build, Size size) {
    BenchDeployment deployment = options.createHosts("idle-" + size, build);
    try {
      deployment.startServers(options.mariaDb(), size == Size.small ? 1 : 10);
      deployment.adopt();
      return deployment;
    } catch (RuntimeException e) {
      deployment.close();
      throw e;
    }
  }

  private record Usage(long atNanos, double nodeCpuSeconds, double serverCpuSeconds) {
    static Usage of(BenchDeployment deployment) {
      return new Usage(
          System.nanoTime(),
          deployment.node(SITE1).cpuSeconds(),
          findServers(deployment).stream().mapToDouble(ChildProcess::cpuSeconds).sum());
    }
  }

  private void print(BenchDeployment deployment, Usage before, Duration age) {
    Usage after = Usage.of(deployment);
    deployment.awaitOk();
    List<ChildProcess> servers = findServers(deployment);
    String input =
        "%d %s, after %d s"
            .formatted(
                servers.size(), servers.size() == 1 ? "service" : "services", age.toSeconds());
    double toPercent = 100 * 1e9 / (after.atNanos - before.atNanos);
    double cpu = (after.nodeCpuSeconds - before.nodeCpuSeconds) * toPercent;
    var serverCpu =
        new Baseline(
            "The site's servers", (after.serverCpuSeconds - before.serverCpuSeconds) * toPercent);
    options.table.print(
        "Idle node, CPU",
        input,
        cpu,
        "%",
        Optional.of(serverCpu),
        new Target("2% of a core", cpu <= 2));
    double memory = readResidentMib(deployment.node(SITE1));
    var serverMemory =
        new Baseline(
            "The site's servers", servers.stream().mapToDouble(IdleRows::readResidentMib).sum());
    options.table.print(
        "Idle node, memory",
        input,
        memory,
        "MiB",
        Optional.of(serverMemory),
        new Target("200 MiB", memory <= 200));
  }

  private static List<ChildProcess> findServers(BenchDeployment deployment) {
    return deployment.serversAt(SITE1).stream().map(s -> s.running().orElseThrow()).toList();
  }

  private static double readResidentMib(ChildProcess process) {
    String status = UncheckedIo.read(Path.of("/proc/" + process.pid(), "status"));
    return Long.parseLong(status.replaceFirst("(?s).*VmRSS:\\s+(\\d+).*", "$1")) / 1024.0;
  }
}
