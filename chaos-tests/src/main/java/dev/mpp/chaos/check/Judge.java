package dev.mpp.chaos.check;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** From a history to a verdict. Pure: the same history gives the same findings. */
public final class Judge {
  private Judge() {}

  public static Findings judge(History history, Expectation expectation) {
    OptionalLong outage = outageMillis(history.acks(), history.faultAt());
    List<String> other = List.of(history.other());
    List<String> mayServe =
        expectation.takeover() ? other : history.servers().stream().map(Watched::server).toList();
    OptionalLong served = firstWrite(history, mayServe);
    List<Ack> lost = lost(history.allAcks(), history.present());
    DualWritable.Result dual =
        DualWritable.measure(
            history.servers().stream().map(Watched::probes).toList(),
            history.allAcks().stream().map(Ack::attempt).toList());
    DualWritable.Result flags =
        DualWritable.measure(history.servers().stream().map(Watched::flags).toList(), List.of());
    int changes = roleChanges(history.probes());

    List<String> violations = new ArrayList<>();
    if (history.acks().isEmpty()) {
      violations.add("no write was acknowledged: nothing was tested");
    }
    if (!lost.isEmpty()) {
      violations.add(lost.size() + " acknowledged rows lost, the first: " + lost.getFirst().row());
    }
    if (dual.millis() > 0) {
      violations.add(
          "two servers accepted writes at the same time for at least %d ms (%d certain writes)"
              .formatted(dual.millis(), dual.hits()));
    }
    if (expectation.flagsCount() && flags.millis() > 0) {
      violations.add("two servers were not read-only for %d ms".formatted(flags.millis()));
    }
    int allowed = expectation.roleChanges().orElse(Integer.MAX_VALUE);
    if (changes > allowed) {
      violations.add("the role changed %d times, allowed: %d".formatted(changes, allowed));
    }
    if (expectation.holderStays()) {
      violations.addAll(fenced(history));
    }
    if (served.isEmpty()) {
      violations.add("no server accepted a write after the fault");
    }
    if (outage.isEmpty()) {
      violations.add("the writers never got an acknowledgement after the fault");
    }
    if (firstAnswer(history, mayServe).isEmpty()) {
      violations.add("DNS never gave the address of the new server");
    }
    long took = served.orElse(0);
    long limit = expectation.newActiveWithin().map(Duration::toMillis).orElse(Long.MAX_VALUE);
    if (took > limit) {
      violations.add("the new ACTIVE took %d ms, allowed are %d".formatted(took, limit));
    }
    expectation.fencedFrom().ifPresent(from -> violations.addAll(unfenced(history, from)));
    return new Findings(
        outage,
        firstAnswer(history, other),
        firstWrite(history, other),
        history.allAcks().size(),
        lost.size(),
        expectation.flagsCount() ? Math.max(dual.millis(), flags.millis()) : dual.millis(),
        changes,
        violations);
  }

  /**
   * Acknowledged rows that are not there. A row nobody acknowledged may be there or not: that is no
   * loss.
   *
   * @param present every row of this run found at the server that is ACTIVE now
   */
  public static List<Ack> lost(List<Ack> acks, Set<Row> present) {
    return acks.stream().filter(ack -> !present.contains(ack.row())).toList();
  }

  /**
   * The longest gap between consecutive acknowledgements, over all writers together, that ended
   * after the fault. Empty when nothing was acknowledged after it, or nothing before it: then the
   * gap's start is unknown.
   */
  public static OptionalLong outageMillis(List<Ack> acks, long faultAt) {
    long[] done = acks.stream().mapToLong(Ack::done).sorted().toArray();
    return IntStream.range(1, done.length)
        .filter(i -> done[0] <= faultAt && done[i] > faultAt)
        .mapToLong(i -> millis(done[i] - done[i - 1]))
        .max();
  }

  /** One for every accepted probe at another server than the accepted probe before it. */
  private static int roleChanges(List<Attempt> probes) {
    List<String> at =
        probes.stream()
            .filter(Attempt::accepted)
            .sorted(Comparator.comparingLong(Attempt::done))
            .map(Attempt::server)
            .toList();
    return (int)
        IntStream.range(1, at.size()).filter(i -> !at.get(i).equals(at.get(i - 1))).count();
  }

  private static OptionalLong firstWrite(History history, List<String> servers) {
    return history.probes().stream()
        .filter(probe -> servers.contains(probe.server()))
        .filter(probe -> probe.accepted() && probe.sent() >= history.faultAt())
        .mapToLong(probe -> millis(probe.done() - history.faultAt()))
        .min();
  }

  private static OptionalLong firstAnswer(History history, List<String> servers) {
    return history.sightings().stream()
        .filter(seen -> seen.at() >= history.faultAt())
        .filter(seen -> servers.contains(seen.answer()))
        .mapToLong(seen -> millis(seen.at() - history.faultAt()))
        .min();
  }

  private static List<String> fenced(History history) {
    return Stream.concat(history.probesBefore().stream(), history.flagsBefore().stream())
        .filter(
            look -> look.outcome() == Attempt.Outcome.REFUSED && look.sent() >= history.faultAt())
        .mapToLong(look -> millis(look.done() - history.faultAt()))
        .min()
        .stream()
        .mapToObj(ms -> "the ACTIVE was read-only %d ms after the fault".formatted(ms))
        .toList();
  }

  private static List<String> unfenced(History history, long from) {
    long count =
        history.probesBefore().stream()
            .filter(probe -> probe.accepted() && probe.sent() >= from)
            .count();
    return count == 0
        ? List.of()
        : List.of("the old ACTIVE accepted " + count + " writes when it should have stayed fenced");
  }

  private static long millis(long nanos) {
    return Math.round(nanos / 1e6);
  }
}
