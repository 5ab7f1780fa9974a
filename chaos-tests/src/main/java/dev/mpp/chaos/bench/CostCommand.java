package dev.mpp.chaos.bench;

import static dev.mpp.chaos.lab.LabOptions.ANSWER;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mpp.chaos.lab.Gauges;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.Ports;
import dev.mpp.chaos.lab.Production;
import dev.mpp.chaos.lab.Site;
import dev.mpp.chaos.lab.Table;
import dev.mpp.chaos.process.Deadline;
import dev.mpp.chaos.process.Folder;
import dev.mpp.chaos.process.Io;
import dev.mpp.chaos.process.Mpp.Program;
import dev.mpp.chaos.process.Place;
import dev.mpp.chaos.process.Tool;
import dev.mpp.chaos.process.Trouble;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code ./mpp chaos cost}: reads what the kernel counts, twice. */
@Command(
    name = "cost",
    mixinStandardHelpOptions = true,
    description =
        "What agreement costs when nothing happens: processor time, bytes between the sites and on"
            + " disk, memory. No load on the servers.")
public final class CostCommand implements Callable<Integer> {
  private static final Duration SETTLED_LIMIT = Duration.ofMinutes(10);
  private static final Duration WARM_UP = Duration.ofSeconds(60);

  @Option(
      names = "--services",
      description =
          "how many, 1 to 1000 (default: 1); with more than one the MySQL servers are stand-ins in"
              + " the nodes' memory, polled every 10 s")
  private int services = 1;

  @Option(names = "--sites", description = "3 to 7 (default: 3)")
  private int sites = 3;

  @Option(names = "--seconds", description = "measured (default: 60)")
  private int seconds = 60;

  @Option(names = "--json", description = "one JSON object on stdout, nothing else")
  private boolean json;

  @Override
  public Integer call() {
    if (services < 1 || services > 1000 || seconds < 5 || sites < 3 || sites > 7) {
      throw new Trouble("1 to 1000 --services, 3 to 7 --sites, 5 --seconds or more");
    }
    Production one = Production.network(sites);
    Production production = services == 1 ? one : one.withServices(services);
    try (Lab lab = Lab.inNamespaces(production, Optional.empty(), site -> program(one, site))) {
      List<ObjectNode> costs = measure(lab);
      ObjectNode all = Table.row("servers", services == 1 ? "real" : "stand-ins");
      all.put("services", services).putArray("nodes").addAll(costs);
      String what =
          services == 1
              ? "1 service, real servers, nothing happens\n"
              : services
                  + " services, nothing happens. NO REAL SERVERS: stand-ins in the nodes' memory;"
                  + " the rest is real\n";
      ANSWER.println(json ? all : what + Table.text(costs));
      return 0;
    }
  }

  private Program program(Production production, Site site) {
    if (site.witness() || services == 1) {
      return Program.installed(List.of());
    }
    List<String> hosts = production.data().stream().map(Site::address).toList();
    String heap = services > 100 ? "-Xmx1g" : "-Xmx256m";
    var options = List.of("-Xshare:auto", heap, "-Dmpp.stand-in=" + String.join(",", hosts));
    return Program.of(StandInServer.class.getName(), options);
  }

  /** Waits until every service is served and for the compiler to finish, then measures. */
  private List<ObjectNode> measure(Lab lab) {
    Predicate<Gauges> served = gauges -> (int) gauges.sum("mpp_service_serving") == services;
    BooleanSupplier settled =
        () -> lab.leader().isPresent() && lab.sites().stream().allMatch(s -> lab.says(s, served));
    if (!Deadline.await(SETTLED_LIMIT, Duration.ofMillis(200 + 5L * services), settled)) {
      throw new Trouble("not every service got its ACTIVE within " + SETTLED_LIMIT, lab.describe());
    }
    lab.console().say("settled; warming up for " + WARM_UP.toSeconds() + " s");
    Deadline.pause(WARM_UP);
    long begun = System.nanoTime();
    var before = lab.sites().stream().map(site -> counters(lab, site)).toList().iterator();
    lab.console().say("measuring for " + seconds + " s");
    Deadline.pause(Duration.ofSeconds(seconds));
    List<ObjectNode> costs = new ArrayList<>();
    for (Site site : lab.sites()) {
      ObjectNode row = Table.row("site", site.label()).put("witness", site.witness());
      row.put("rssMib", sum("VmRSS:\\s+(\\d+) kB", process(lab, site, "status")) / 1024);
      Map<String, Double> now = counters(lab, site);
      double passed = Deadline.secondsSince(begun);
      before
          .next()
          .forEach((name, old) -> row.put(name, (now.getOrDefault(name, old) - old) / passed));
      costs.add(row);
    }
    return costs;
  }

  /** Of one node; each is named as what it grows by in a second. */
  private static Map<String, Double> counters(Lab lab, Site site) {
    Map<String, Double> all = new LinkedHashMap<>();
    Place place = lab.place(site);
    // Of one core.
    all.put("cpuPercent", 100 * lab.node(site).running().orElseThrow().processorSeconds());
    // Over the site's uplink, both directions, everything: checkpoints, replication, headers.
    String link = Tool.ask(place.entrance(), "ip", "-s", "-j", "link", "show", "wan").orElse("");
    all.put("wanBytesPerSecond", sum("\"bytes\":(\\d+)", link));
    all.put("ledgerBytesPerSecond", streams(place, Ports.USUAL.ledger()));
    all.put("exchangeBytesPerSecond", streams(place, Ports.USUAL.exchange()));
    // Given to the disk by the process.
    all.put(
        "writtenBytesPerHour", 3600 * sum("(?m)^write_bytes: (\\d+)$", process(lab, site, "io")));
    // Negative when old logs went away.
    all.put("grownBytesPerHour", 3600.0 * Folder.bytes(place.folder().resolve("data")));
    return all;
  }

  private static String process(Lab lab, Site site, String file) {
    return Io.read(Path.of("/proc/" + lab.node(site).running().orElseThrow().pid(), file));
  }

  /** Payload of all connections from or to this port, both directions (ss(8)). */
  private static double streams(Place place, int port) {
    String filter = "( sport = :%1$d or dport = :%1$d )".formatted(port);
    String all = Tool.ask(place.entrance(), "ss", "-tinH", filter).orElse("");
    return sum("\\bbytes_(?:sent|received):(\\d+)", all);
  }

  private static double sum(String number, String text) {
    return Pattern.compile(number)
        .matcher(text)
        .results()
        .mapToLong(found -> Long.parseLong(found.group(1)))
        .sum();
  }
}
