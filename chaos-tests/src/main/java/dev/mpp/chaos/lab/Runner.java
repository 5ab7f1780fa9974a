package dev.mpp.chaos.lab;

import dev.mpp.chaos.process.Trouble;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs a script on a deployment that is up, again and again. Each run begins with a deployment that
 * is whole and has its own clients; a server that diverged gets new data before the next one. A
 * failing run does not end the script, a deployment that does not become whole does.
 *
 * @param firstSeed of run 0; the others have the numbers after it
 * @param disposable nothing is repaired after a run that failed: it is the last on this deployment
 */
public record Runner(Deployment lab, Script script, long firstSeed, boolean disposable) {
  /**
   * @param first number of the first run, from 0
   */
  public Report run(int first, int runs) {
    List<Run> results = new ArrayList<>();
    for (int turn = first; turn < first + runs; turn++) {
      long seed = firstSeed + turn;
      String number = "run %d of %d, seed %d".formatted(turn - first + 1, runs, seed);
      lab.console().say(script.label() + ": " + number);
      try {
        Run result = one(turn, seed);
        results.add(result);
        lab.console().say(result.text());
        if (spoilt(result)) {
          break;
        }
      } catch (RuntimeException e) {
        // What follows would only meet the same; what was run before is reported.
        results.add(Run.notRun(seed, message(e)));
        break;
      }
    }
    return new Report(
        script.label(), lab.stage().version(), lab.sites().size(), runs, script.targets(), results);
  }

  private boolean spoilt(Run run) {
    return disposable && !run.findings().passed();
  }

  private Run one(int turn, long seed) {
    Stage stage = script.fromOutside() ? lab.stage().fromOutside() : lab.stage();
    if (lab instanceof Lab own && own.several()) {
      own.awaitQuietStart();
    }
    Run result;
    try (Load load = new Load(stage, seed, script.clients());
        Trial trial = script.trial().apply(Scene.begin(lab, load, turn, seed))) {
      if (lab instanceof Lab own) {
        own.confirmBootstrap(); // it is whole: the next start must not make its ledger anew
      }
      result = trial.run();
      if (trial.alike) {
        return result;
      }
    }
    try {
      return spoilt(result) ? result : result.and(new Run.Repairs(0, lab.repair()));
    } catch (Trouble e) {
      return result.with(List.of("a server got no new copy of the data: " + message(e)));
    }
  }

  /** For the report; the stack trace of what nobody foresaw is on standard error. */
  static String message(Exception e) {
    if (e instanceof Trouble) {
      return String.valueOf(e.getMessage());
    }
    e.printStackTrace();
    return e.toString();
  }
}
