package dev.mpp.core.model;

import java.util.List;
import java.util.Optional;

/**
 * A polled fact that rules out a server's promotion without exception. The promotion rule, observe
 * mode and the choice of a successor or semi-sync replica all call {@link #findIn}, and operators
 * see the result as a {@link PromotionBlocker}.
 *
 * @param cause completes "the server cannot be promoted, because"
 */
public record BlockingFact(String cause, String remedy) {
  /** Returns the blocking facts of a server's last successful poll. */
  public static List<BlockingFact> findIn(ServerFacts facts) {
    return facts.vitals().login().refused()
        ? List.of(
            new BlockingFact(
                "MPP cannot open a new connection: " + facts.vitals().login().problem(),
                "fix the cause; MPP retries within seconds"))
        : List.of();
  }

  public PromotionBlocker toBlocker(ServerAddress server) {
    return new PromotionBlocker(
        PromotionBlocker.Kind.SERVER_INELIGIBLE,
        server + " cannot be promoted, because " + cause,
        Remedy.of(remedy),
        Optional.of(server));
  }
}
