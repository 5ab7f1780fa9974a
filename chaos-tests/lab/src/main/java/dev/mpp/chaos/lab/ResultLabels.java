package dev.mpp.chaos.lab;

import java.util.Locale;

/** Translates the JSON keys of results into labels for text and Markdown reports. */
final class ResultLabels {
  private ResultLabels() {}

  /** Returns the label with its unit. Other keys, such as client names, are split into words. */
  static String of(String key) {
    return switch (key) {
      case "fault" -> "Fault";
      case "did" -> "MPP action";
      case "told" -> "Alert";
      case RunResult.FALSE_ALARM_KEY -> "False \"may be lost\"";
      case RunResult.UNKNOWN_LOSS_KEY -> "Reported as \"data loss is unknown\"";
      case RunResult.OPERATOR_KEY -> "Operator needed";
      case "why" -> "Reason";
      case "tookOver" -> "New ACTIVE site";
      case "copied" -> "Repair";
      case "newActiveMs" -> "Fault to new ACTIVE server writable (ms)";
      case "dnsChangeMs" -> "Fault to DNS update (ms)";
      case "byNameMs" -> "Fault to first client writing again (ms)";
      case "byNameAllMs" -> "Fault to all clients writing again (ms)";
      case "lastWriteMs" -> "Fault to last commit on old server (ms)";
      case "readOnlyMs" -> "Fault to old server read-only (ms)";
      case "fencedMs" -> "Fault to old server fenced (ms)";
      case "namedMs" -> "Fault to alert (ms)";
      case "returnedReadOnlyMs" -> "Repair to old server read-only (ms)";
      case "backMs" -> "Repair to service writable (ms)";
      case "leaseStoreCaughtUpMs" -> "Repair to lease store caught up (ms)";
      case "peersConnectedMs" -> "Repair to all nodes connected (ms)";
      case "outageMs" -> "Write outage seen by clients (ms)";
      case "clientPauseMs" -> "Longest pause of one DNS client (ms)";
      case "clientFailedWrites" -> "Failed writes of one DNS client";
      case "manualRejoins" -> "Servers that an operator had to rejoin";
      case "pooledMs" -> "Write outage on pooled connections (ms)";
      case "pauseMs" -> "Longest time without a writable server (ms)";
      case "takeoverMs" -> "Failover time (ms)";
      case "tookMs" -> "Fault to replicas in sync (ms)";
      case "clientsKeptMs" -> "Client resolver: lease expiry to cache expiry (ms)";
      case "clientsSaidMs" -> "Client resolver: lease expiry to last old answer (ms)";
      case "clientsNewMs" -> "Client resolver: lease expiry to first new answer (ms)";
      case "siteKeptMs" -> "Site resolver: lease expiry to cache expiry (ms)";
      case "siteSaidMs" -> "Site resolver: lease expiry to last old answer (ms)";
      case "siteNewMs" -> "Site resolver: lease expiry to first new answer (ms)";
      case "rssMib" -> "RSS (MiB)";
      case "siteLossMs" -> "Site loss to last service writable (ms)";
      case "managedTps" -> "With MPP (transactions/s)";
      case "plainTps" -> "Plain semi-sync (transactions/s)";
      case "serverCpuPercent" -> "Database server CPU (%)";
      case "cpuPercent" -> "CPU (%)";
      case "wanBytesPerSecond" -> "WAN (B/s)";
      case "raftBytesPerSecond" -> "Raft (B/s)";
      case "exchangeBytesPerSecond" -> "Peer exchange (B/s)";
      case "writtenBytesPerHour" -> "Disk writes (B/h)";
      case "grownBytesPerHour" -> "Disk growth (B/h)";
      default -> key.contains(" ") ? key : splitWords(key);
    };
  }

  private static String splitWords(String key) {
    return key.replaceAll("(?<=[a-z0-9])(?=[A-Z])", " ")
        .toLowerCase(Locale.ROOT)
        .replaceFirst(" kb$", " (KiB)");
  }
}
