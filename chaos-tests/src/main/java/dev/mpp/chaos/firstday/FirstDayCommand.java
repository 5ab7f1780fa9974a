package dev.mpp.chaos.firstday;

import static dev.mpp.chaos.lab.LabOptions.ANSWER;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mpp.chaos.firstday.Day.Figure;
import dev.mpp.chaos.lab.LabOptions;
import dev.mpp.chaos.lab.Listed;
import dev.mpp.chaos.lab.Table;
import dev.mpp.chaos.process.Console;
import dev.mpp.chaos.process.Deadline;
import dev.mpp.chaos.process.Folder;
import dev.mpp.chaos.process.Machine;
import dev.mpp.chaos.process.Trouble;
import dev.mpp.servers.InstalledServer;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code ./mpp chaos first-day}. */
@Command(
    name = "first-day",
    mixinStandardHelpOptions = true,
    description = {
      "A production pair that MPP has never touched, ten writers, and what people do with MPP on"
          + " the first day. Needs neither root nor namespaces: everything is on loopback.",
      "Exit status: 0 every case passed, 1 one failed, 2 it could not start."
    })
public final class FirstDayCommand implements Callable<Integer> {
  public static final List<? extends Listed> CASES = Scenario.ALL;

  @Parameters(paramLabel = "CASE", description = "of those that --list has (default: all)")
  private List<String> cases = List.of();

  @Option(names = "--list", description = "the cases: what each does, and what must come of it")
  private boolean list;

  @Option(
      names = "--server",
      paramLabel = "DIR",
      description = LabOptions.SERVER + "; may be given several times")
  private List<Path> servers = List.of();

  @Option(
      names = "--folder",
      paramLabel = "DIR",
      description = "for servers, logs and evidence (default: .mpp-lab/first-day)")
  private Path folder = Folder.HOME.resolve(".mpp-lab/first-day");

  @Option(
      names = "--minutes",
      paramLabel = "MINUTES",
      description = "how long the faults of observe go on (default: 5)")
  private int minutes = 5;

  @Option(names = "--json", description = "one JSON object a case and line on stdout, nothing else")
  private boolean json;

  private final Console console = new Console();

  @Override
  public Integer call() throws IOException {
    if (list) {
      CASES.forEach(one -> ANSWER.println(one.listing()));
      return 0;
    }
    List<Scenario> chosen = Trouble.unlessNamed("case", Scenario.ALL, Scenario::label, cases);
    List<InstalledServer> all =
        servers.isEmpty()
            ? List.of(Machine.server(Optional.empty()))
            : servers.stream().map(named -> Machine.server(Optional.of(named))).toList();
    Folder root = new Folder(folder.toAbsolutePath().normalize());
    int passed = 0;
    try (Closeable _ = root.claim("first day", "give this one a --folder of its own", console)) {
      for (InstalledServer server : all) {
        for (Scenario scenario : chosen) {
          passed += play(scenario, server, root.root()) ? 1 : 0;
        }
      }
    }
    if (!json) {
      ANSWER.printf("%d of %d passed%n", passed, all.size() * chosen.size());
    }
    return passed == all.size() * chosen.size() ? 0 : 1;
  }

  /** Says what came of it. The folder of a case that failed stays, with all logs. */
  private boolean play(Scenario scenario, InstalledServer server, Path root) {
    long begun = System.nanoTime();
    console.say(scenario.label() + ": " + scenario.text());
    Day day = new Day(root, scenario.label(), server, Duration.ofMinutes(minutes), console);
    String version;
    try (day) {
      try {
        scenario.script().accept(day);
      } catch (Trouble e) {
        day.check("the case", String.valueOf(e.getMessage()), false);
      }
      day.oneWriter();
      version =
          Optional.of(day.lab.stage().version()).filter(v -> !v.isEmpty()).orElse(server.version());
    }
    boolean passed = day.figures.stream().allMatch(Figure::right);
    if (passed) {
      Folder.wipe(day.folder.root());
    } else {
      console.say("the logs are in " + day.folder.root());
    }
    long seconds = Deadline.millisSince(begun) / 1_000;
    if (json) {
      ObjectNode line = Table.row("name", scenario.label()).put("server", version);
      line.put("verdict", passed ? "pass" : "fail").put("seconds", seconds);
      ANSWER.println(line.putPOJO("figures", day.figures));
    } else {
      String verdict = passed ? "PASS" : "FAIL";
      ANSWER.printf("%s  %s, %s, %d s%n", verdict, scenario.label(), version, seconds);
      day.figures.forEach(figure -> ANSWER.println("      " + figure));
    }
    ANSWER.flush();
    return passed;
  }
}
