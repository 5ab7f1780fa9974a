package dev.mpp.chaos.bench;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabPorts;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.lab.ResultTable;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabHost;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.chaos.process.UncheckedIo;
import dev.mpp.chaos.process.Waits;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** Measures the resource use of a lab's nodes from two readings of kernel counters. */
record NodeResourceMeter(Lab lab, FleetServers servers) {
  private static final String SESSIONS_QUERY =
      "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE HOST LIKE '%s:%%' AND USER <> 'repl'";

  /** Blocks for the duration of the window and returns one row per node. */
  List<ObjectNode> measure(Duration window) {
    lab.console().log("measuring for " + window.toSeconds() + " s");
    long startNanos = System.nanoTime();
    var before = lab.sites().stream().map(this::counters).toList().iterator();
    Waits.pause(window);
    double elapsedSeconds = Waits.secondsSince(startNanos);
    var after = lab.sites().stream().map(this::counters).toList().iterator();
    List<ObjectNode> rows = new ArrayList<>();
    for (LabSite site : lab.sites()) {
      ObjectNode row = ResultTable.row("site", site.label());
      String status = readProcFile(site, "status");
      row.put("rssMib", sumMatches("VmRSS:\\s+(\\d+) kB", status) / 1024);
      row.put("threads", (int) sumMatches("Threads:\\s+(\\d+)", status));
      row.put("databaseConnections", countDatabaseConnections(site));
      Map<String, Double> current = after.next();
      before
          .next()
          .forEach(
              (name, old) ->
                  row.put(name, (current.getOrDefault(name, old) - old) / elapsedSeconds));
      rows.add(row);
    }
    return rows;
  }

  /** Counts the sessions that the site's node has open on the servers of all sites. */
  private int countDatabaseConnections(LabSite site) {
    return lab.dataSites().stream()
        .flatMap(serverSite -> servers.at(serverSite).stream())
        .map(server -> server.queryValue(SESSIONS_QUERY.formatted(site.address())).orElseThrow())
        .mapToInt(Integer::parseInt)
        .sum();
  }

  /**
   * Reads a node's cumulative counters. Each counter is scaled so that its increase per second has
   * the unit in its key, such as percent or bytes per hour.
   */
  private Map<String, Double> counters(LabSite site) {
    Map<String, Double> all = new LinkedHashMap<>();
    LabHost host = lab.hostOf(site);
    // Percent of one core.
    all.put("cpuPercent", 100 * lab.node(site).running().orElseThrow().cpuSeconds());
    all.put(
        "serverCpuPercent",
        100
            * servers.at(site).stream()
                .mapToDouble(server -> server.running().orElseThrow().cpuSeconds())
                .sum());
    // All uplink traffic in both directions, including checkpoints, replication and headers.
    String link =
        SystemCommands.tryRun(host.network(), "ip", "-s", "-j", "link", "show", "wan").orElse("");
    all.put("wanBytesPerSecond", sumMatches("\"bytes\":(\\d+)", link));
    all.put("raftBytesPerSecond", tcpPayloadBytes(host, LabPorts.DEFAULT.leaseStore()));
    all.put("exchangeBytesPerSecond", tcpPayloadBytes(host, LabPorts.DEFAULT.exchange()));
    // Bytes that the process wrote to storage.
    all.put(
        "writtenBytesPerHour",
        3600 * sumMatches("(?m)^write_bytes: (\\d+)$", readProcFile(site, "io")));
    // Growth is negative when old logs were deleted.
    all.put("grownBytesPerHour", 3600.0 * LabDirectory.totalBytes(host.folder().resolve("data")));
    return all;
  }

  /** Returns the contents of a file in the {@code /proc} directory of the site's MPP process. */
  private String readProcFile(LabSite site, String file) {
    return UncheckedIo.read(Path.of("/proc/" + lab.node(site).running().orElseThrow().pid(), file));
  }

  /**
   * Returns the payload bytes sent and received on all connections from or to the port; see ss(8).
   */
  private static double tcpPayloadBytes(LabHost host, int port) {
    String filter = "( sport = :%1$d or dport = :%1$d )".formatted(port);
    String all = SystemCommands.tryRun(host.network(), "ss", "-tinH", filter).orElse("");
    return sumMatches("\\bbytes_(?:sent|received):(\\d+)", all);
  }

  /** Sums the integers captured by group 1 of every match of the pattern. */
  private static double sumMatches(String numberPattern, String text) {
    return Pattern.compile(numberPattern)
        .matcher(text)
        .results()
        .mapToLong(found -> Long.parseLong(found.group(1)))
        .sum();
  }
}
