package dev.mpp.core.pair;

import dev.mpp.core.model.ServiceName;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * How one side of a pair stands.
 *
 * @param heard the peer was heard lately, on any way
 * @param acknowledged it acknowledged lately; otherwise this site goes on alone where it may
 * @param cut the peer is silent on every way for so long that reach decides
 * @param held per service why this site could not claim it now; absent when it could, or when it
 *     holds it
 * @param met this site's ledger knows what the peer's knew once, or is about to, as the peer is
 *     heard: else no order lets it claim alone
 * @param behind services that the peer may have served alone, whatever the list here says
 * @param independentPathsDown the peer is heard, but all its independent paths are broken
 */
public record PairSnapshot(
    boolean heard,
    boolean acknowledged,
    boolean cut,
    Map<ServiceName, String> held,
    boolean met,
    Set<ServiceName> behind,
    boolean independentPathsDown) {
  public PairSnapshot {
    held = Map.copyOf(held);
    behind = Set.copyOf(behind);
  }

  /** Of two that have met. */
  public PairSnapshot(
      boolean heard, boolean acknowledged, boolean cut, Map<ServiceName, String> held) {
    this(heard, acknowledged, cut, held, true, Set.of(), false);
  }

  /** Why the agreement would not grant this site the service's role now; empty when it could. */
  public Optional<String> claimBlocker(ServiceName service) {
    return Optional.ofNullable(held.get(service));
  }

  /** One word for screens: heard, silent or alone. */
  public String word() {
    return acknowledged ? "heard" : cut ? "silent" : "unanswered";
  }
}
