package dev.mpp.chaos.check;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Checks a client history against an expectation. Stateless and deterministic. */
public final class HistoryChecker {
  private HistoryChecker() {}

  /**
   * Checks the clients' observations for lost writes, split brain and unmet expectations, and
   * measures the outage.
   */
  public static RunFindings check(ClientHistory history, Expectation expectation) {
    OptionalLong outage = outageMillis(history.acks(), history.faultAtNanos());
    List<String> failoverTarget = List.of(history.failoverTarget());
    List<String> mayServe =
        expectation.requiresFailover()
            ? failoverTarget
            : history.servers().stream().map(ServerProbeHistory::server).toList();
    OptionalLong firstWriteMillis = millisToFirstWrite(history, mayServe);
    List<AcknowledgedWrite> lost = findLostWrites(history.allAcks(), history.finalRows());
    SplitBrainDetector.Result writeOverlap =
        SplitBrainDetector.measure(
            history.servers().stream().map(ServerProbeHistory::probes).toList(),
            history.allAcks().stream().map(AcknowledgedWrite::toAttempt).toList());
    SplitBrainDetector.Result flagOverlap =
        SplitBrainDetector.measure(
            history.servers().stream().map(ServerProbeHistory::flags).toList(), List.of());
    int changes = countRoleChanges(history.probes());

    List<String> violations = new ArrayList<>();
    if (history.acks().isEmpty()) {
      violations.add("no write was acknowledged: nothing was tested");
    }
    if (!lost.isEmpty()) {
      violations.add(lost.size() + " acknowledged rows lost, the first: " + lost.getFirst().row());
    }
    if (writeOverlap.millis() > 0) {
      violations.add(
          "two servers accepted writes at the same time for at least %d ms (%d certain writes)"
              .formatted(writeOverlap.millis(), writeOverlap.hits()));
    }
    if (expectation.checkReadOnlyFlags() && flagOverlap.millis() > 0) {
      violations.add("two servers were not read-only for %d ms".formatted(flagOverlap.millis()));
    }
    int allowed = expectation.maxRoleChanges().orElse(Integer.MAX_VALUE);
    if (changes > allowed) {
      violations.add("the role changed %d times, allowed: %d".formatted(changes, allowed));
    }
    if (expectation.activeMustStayWritable()) {
      violations.addAll(checkStayedWritable(history));
    }
    if (firstWriteMillis.isEmpty()) {
      violations.add("no server accepted a write after the fault");
    }
    if (outage.isEmpty()) {
      violations.add("the writers never got an acknowledgement after the fault");
    }
    if (millisToFirstDnsAnswer(history, mayServe).isEmpty()) {
      violations.add("DNS never gave the address of the new server");
    }
    expectation
        .fencedFromNanos()
        .ifPresent(fromNanos -> violations.addAll(checkStayedFenced(history, fromNanos)));
    return new RunFindings(
        outage,
        millisToFirstDnsAnswer(history, failoverTarget),
        millisToFirstWrite(history, failoverTarget),
        history.allAcks().size(),
        lost.size(),
        expectation.checkReadOnlyFlags()
            ? Math.max(writeOverlap.millis(), flagOverlap.millis())
            : writeOverlap.millis(),
        changes,
        violations);
  }

  /**
   * Returns the acknowledged writes whose rows are missing. Unacknowledged rows may be present or
   * absent.
   *
   * @param present all rows of this run on the current ACTIVE server
   */
  public static List<AcknowledgedWrite> findLostWrites(
      List<AcknowledgedWrite> acks, Set<RowKey> present) {
    return acks.stream().filter(ack -> !present.contains(ack.row())).toList();
  }

  /**
   * The longest gap between consecutive acknowledgements, over all writers together, that ended
   * after the fault. Empty when nothing was acknowledged after it, or nothing before it: then the
   * gap's start is unknown.
   */
  public static OptionalLong outageMillis(List<AcknowledgedWrite> acks, long faultAtNanos) {
    long[] done = acks.stream().mapToLong(AcknowledgedWrite::doneNanos).sorted().toArray();
    return IntStream.range(1, done.length)
        .filter(i -> done[0] <= faultAtNanos && done[i] > faultAtNanos)
        .mapToLong(i -> millis(done[i] - done[i - 1]))
        .max();
  }

  /** Counts how often consecutive accepted probes were at different servers. */
  private static int countRoleChanges(List<WriteAttempt> probes) {
    List<String> writableServers =
        probes.stream()
            .filter(WriteAttempt::accepted)
            .sorted(Comparator.comparingLong(WriteAttempt::doneNanos))
            .map(WriteAttempt::server)
            .toList();
    return (int)
        IntStream.range(1, writableServers.size())
            .filter(i -> !writableServers.get(i).equals(writableServers.get(i - 1)))
            .count();
  }

  /**
   * Returns the time from the fault until one of the servers accepted a probe write, or empty if
   * none did.
   */
  private static OptionalLong millisToFirstWrite(ClientHistory history, List<String> servers) {
    return history.probes().stream()
        .filter(probe -> servers.contains(probe.server()))
        .filter(probe -> probe.accepted() && probe.sentNanos() >= history.faultAtNanos())
        .mapToLong(probe -> millis(probe.doneNanos() - history.faultAtNanos()))
        .min();
  }

  /**
   * Returns the time from the fault until DNS returned one of the addresses, or empty if it never
   * did.
   */
  private static OptionalLong millisToFirstDnsAnswer(ClientHistory history, List<String> servers) {
    return history.dnsAnswers().stream()
        .filter(observation -> observation.atNanos() >= history.faultAtNanos())
        .filter(observation -> servers.contains(observation.answer()))
        .mapToLong(observation -> millis(observation.atNanos() - history.faultAtNanos()))
        .min();
  }

  /**
   * Returns a violation message if the original ACTIVE server was read-only after the fault,
   * otherwise an empty list.
   */
  private static List<String> checkStayedWritable(ClientHistory history) {
    return Stream.concat(history.oldActiveProbes().stream(), history.oldActiveFlags().stream())
        .filter(
            attempt ->
                attempt.outcome() == WriteAttempt.Outcome.REFUSED
                    && attempt.sentNanos() >= history.faultAtNanos())
        .mapToLong(attempt -> millis(attempt.doneNanos() - history.faultAtNanos()))
        .min()
        .stream()
        .mapToObj(ms -> "the ACTIVE server was read-only %d ms after the fault".formatted(ms))
        .toList();
  }

  /**
   * Returns a violation message if the old ACTIVE server accepted a probe write sent at or after
   * {@code fromNanos}, otherwise an empty list.
   */
  private static List<String> checkStayedFenced(ClientHistory history, long fromNanos) {
    long count =
        history.oldActiveProbes().stream()
            .filter(probe -> probe.accepted() && probe.sentNanos() >= fromNanos)
            .count();
    return count == 0
        ? List.of()
        : List.of("the old ACTIVE accepted " + count + " writes when it should have stayed fenced");
  }

  private static long millis(long nanos) {
    return Math.round(nanos / 1e6);
  }
}
