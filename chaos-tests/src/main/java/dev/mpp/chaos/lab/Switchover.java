package dev.mpp.chaos.lab;

import dev.mpp.chaos.process.Child;
import dev.mpp.chaos.process.Deadline;
import dev.mpp.chaos.process.Folder;
import dev.mpp.chaos.process.Mpp;
import dev.mpp.chaos.process.Trouble;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;

/** Something breaks in the middle of a planned switchover. */
final class Switchover {
  private static final Duration PHASE_LIMIT = Duration.ofSeconds(45);
  private static final int LATEST_MILLIS = 400;

  /** How far it is, as the journals of the data sites tell it (decision 11). */
  enum Phase {
    CATCH_UP("switchover (?:\\S+ )?(?:\\S+ -> )?CATCH_UP"),
    FENCE("switchover (?:\\S+ )?(?:\\S+ -> )?FENCE"),
    HANDOVER("switchover (?:\\S+ )?(?:\\S+ -> )?HANDOVER"),
    /** The target claims the role. */
    TAKE_OVER("claim \\S+ — the role was handed over to this site"),
    /** The ledger knows that the target is writable; the answers of all sites are to follow. */
    ACKNOWLEDGE("ledger \\S+ ConfirmActive");

    private final Pattern line;

    Phase(String entry) {
      line = Pattern.compile("mpp\\.journal - \\S+ " + entry);
    }

    /** Whether it begins with this line of a node's log. */
    boolean begins(String text) {
      return line.matcher(text).find();
    }
  }

  private Switchover() {}

  /**
   * The fault comes when a phase begins, in each run another one, and after that at any instant of
   * the first 0.4 s.
   */
  static Injury meanwhile(Scene s, Injury fault) {
    boolean inTurn = s.turn() < Phase.values().length;
    Phase phase = inTurn ? Phase.values()[s.turn()] : Phase.CATCH_UP;
    int delay = inTurn ? 0 : new Random(s.seed()).nextInt(LATEST_MILLIS);
    List<Child> commands = new ArrayList<>();
    Runnable order =
        () -> {
          until(s, phase, commands);
          Deadline.pause(Duration.ofMillis(delay));
        };
    String what = "%s at %s + %d ms".formatted(fault.what(), phase, delay);
    return new Injury(
        what, fault.severed(), order, fault.make(), () -> commands.forEach(Child::kill));
  }

  /** Orders it at a witness, and returns when the phase begins; the command goes on. */
  private static void until(Scene s, Phase phase, List<Child> commands) {
    Lab lab = s.own();
    Mpp asked = lab.node(s.witness(0));
    Path log = Folder.write(asked.log().resolveSibling("switchover.log"), "");
    long now = System.nanoTime();
    try (LogWatch journals = new LogWatch(lab.data(), site -> lab.node(site).log())) {
      commands.add(asked.start(log, lab.production().switchover(s.standby(), "campaign")));
      if (journals.await(PHASE_LIMIT, now, line -> phase.begins(line.text())).isEmpty()) {
        throw new Trouble("it did not come to " + phase, Folder.tail(log, 6));
      }
    }
  }
}
