package dev.mpp.core.service.consistency;

import static dev.mpp.core.model.MppCommand.mpp;

import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.MppCommand;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.WriteLoss;
import dev.mpp.core.service.server.ErrantTransactionDetector;
import dev.mpp.core.service.server.ServerObservation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Chooses the first ACTIVE server of a service that has never had one in this lease store, or
 * reports what prevents the choice (R12). The servers may already be in production, so nothing is
 * promoted until all have been observed, and a writable server is adopted unchanged.
 *
 * <pre>
 * state of all servers at all sites                      result
 * -----------------------------------------------------  --------------------------------------
 * one is unobserved, rejects MPP or is not prepared      wait, naming the server and remedy
 * none is writable                                       any server with all data is promotable
 * none is writable, and none has all data                wait for an operator to choose
 * none is writable, the complete one filtered rows       wait for an operator to choose
 * none is writable, the complete one has unknown source  wait: the source is not in mpp.yml
 * one is writable and has all data                       adopt it, whatever its priority
 * one is writable but replicates or lacks data           wait: it may not be the real source
 * several are writable, all but one are replicas         make the replicas read-only first
 * one is writable only by administrators (MySQL)         not a writer; make it read-only first
 * several are writable otherwise                         wait for an operator to choose
 * </pre>
 *
 * <p>With {@code mpp takeover --force}, an operator confirms that unobserved servers are gone and
 * accepts the loss of data that only other servers have. Not thread-safe.
 */
public final class FirstActiveSelector {
  private static final String CHOOSE_WRITER_REMEDY =
      "make every server read-only except the one your application writes to: ";

  /**
   * The result of an evaluation.
   *
   * @param toAdopt writable servers that stay writable
   * @param toMakeReadOnly other servers that must be made read-only first
   * @param promotable if no server is writable, the servers that have all data
   * @param blockers why nothing can be done yet, most important first. A takeover that any site
   *     could run names the placeholder for a site
   */
  public record Verdict(
      List<ServerObservation> toAdopt,
      List<ServerObservation> toMakeReadOnly,
      List<ServerAddress> promotable,
      List<PromotionBlocker> blockers) {
    public Verdict {
      toAdopt = List.copyOf(toAdopt);
      toMakeReadOnly = List.copyOf(toMakeReadOnly);
      promotable = List.copyOf(promotable);
      blockers = List.copyOf(blockers);
    }

    static Verdict blocked(List<PromotionBlocker> blockers) {
      return new Verdict(List.of(), List.of(), List.of(), blockers);
    }

    static Verdict promotableOf(List<ServerAddress> addresses) {
      return new Verdict(List.of(), List.of(), addresses, List.of());
    }

    /** Returns a verdict to make these already writable servers ACTIVE as they are. */
    static Verdict adopt(List<ServerObservation> writers) {
      return new Verdict(writers, List.of(), List.of(), List.of());
    }

    static Verdict blocked(String description, String remedy) {
      return blocked(List.of(blocker(description, remedy)));
    }
  }

  private final boolean canForceTakeover;
  private final LongSupplier settleTimeNanos;

  /** Tells an operator how to proceed without a server. */
  private final Remedy abandonServerRemedy;

  private final Map<ServerAddress, ErrantTransactionDetector> errantDetectors = new HashMap<>();

  /**
   * Creates a selector.
   *
   * @param observed whether MPP only observes the service, so that a takeover cannot be forced
   * @param settleTimeNanos supplies the time after which an observation of one server is certain to
   *     be newer than a poll of another
   */
  public FirstActiveSelector(String service, boolean observed, LongSupplier settleTimeNanos) {
    this.abandonServerRemedy =
        observed
            ? Remedy.of("remove it from mpp.yml")
            : Remedy.of(MppCommand.takeover(service, MppCommand.SITE));
    this.canForceTakeover = !observed;
    this.settleTimeNanos = settleTimeNanos;
  }

  /**
   * Evaluates the servers of all sites.
   *
   * @param forced whether an operator has declared all unobserved servers gone and accepted the
   *     loss; this does not cover a running server that rejects MPP
   */
  public Verdict evaluate(List<ServerObservation> servers, boolean forced, long nowNanos) {
    List<PromotionBlocker> blockers = new ArrayList<>();
    checkAllObserved(servers, forced, blockers);
    List<ServerObservation> reachable =
        servers.stream().filter(ServerObservation::isReachable).toList();
    reachable.stream()
        .filter(server -> !server.requireFacts().deadManWorking())
        .forEach(server -> blockers.add(noDeadManBlocker(server)));
    if (!blockers.isEmpty()) {
      return Verdict.blocked(blockers);
    }
    List<ServerObservation> notReadOnly =
        reachable.stream().filter(server -> !server.requireFacts().isReadOnly()).toList();
    List<ServerObservation> writers =
        notReadOnly.stream().filter(ServerObservation::isWritable).toList();
    List<ServerObservation> withFacts =
        servers.stream().filter(server -> server.facts().isPresent()).toList();
    Verdict verdict =
        writers.isEmpty()
            ? evaluateWithoutWriter(servers, withFacts, reachable, forced)
            : evaluateWriters(writers, withFacts, forced, nowNanos);
    List<ServerObservation> otherWritable =
        notReadOnly.stream().filter(server -> !verdict.toAdopt().contains(server)).toList();
    return otherWritable.isEmpty() || !verdict.blockers().isEmpty()
        ? verdict
        : requireReadOnly(otherWritable, forced);
  }

  /**
   * Returns a verdict that blocks the first promotion until the servers are read-only.
   *
   * @param forced whether this is a forced takeover, in which case the operator rather than MPP
   *     must make them read-only
   */
  private static Verdict requireReadOnly(List<ServerObservation> writable, boolean forced) {
    String qualifier =
        writable.stream().allMatch(ServerObservation::hasConfiguredSource)
            ? "though it is a replica"
            : "for administrators";
    String description = "not read-only " + qualifier + ": " + formatServers(writable);
    // The server's own site does not know of the forced takeover and would not change it.
    return forced
        ? Verdict.blocked(
            description,
            readOnlyStatement(writable.getFirst()) + " on that server, then repeat the command")
        : new Verdict(
            List.of(),
            writable,
            List.of(),
            List.of(blocker(description, "wait for MPP to make it read-only")));
  }

  // No writable server

  /**
   * Returns whether {@code other} is at the same site and has strictly more data. A forced takeover
   * chooses a site, and means its most complete server.
   */
  private static boolean isBetterAtSameSite(ServerObservation other, ServerObservation server) {
    boolean better =
        !describeMissing(server, other).isEmpty()
            || (hasNoMissingRows(other) && !hasNoMissingRows(server));
    return other.site().equals(server.site()) && better && describeMissing(other, server).isEmpty();
  }

  private static boolean hasNoMissingRows(ServerObservation server) {
    return server.requireFacts().integrity().missingRowCauses().isEmpty();
  }

  /**
   * Finds the promotable servers when none is writable.
   *
   * @param withFacts the servers whose position is known, reachable or not
   */
  private Verdict evaluateWithoutWriter(
      List<ServerObservation> servers,
      List<ServerObservation> withFacts,
      List<ServerObservation> reachable,
      boolean forced) {
    List<ServerObservation> complete =
        reachable.stream()
            .filter(
                server ->
                    withFacts.stream().allMatch(other -> describeMissing(server, other).isEmpty()))
            .toList();
    // Block only if all of them have an unknown source, because one server may know another by an
    // alias.
    List<ServerObservation> bestServers = complete.isEmpty() ? reachable : complete;
    List<PromotionBlocker> unknownSourceBlockers =
        bestServers.stream()
            .flatMap(item -> findUnknownSources(item, servers).stream())
            .filter(item -> !forced || item.connected())
            .map(this::unknownSourceBlocker)
            .distinct()
            .toList();
    if (!unknownSourceBlockers.isEmpty()
        && bestServers.stream()
            .noneMatch(server -> findUnknownSources(server, servers).isEmpty())) {
      return Verdict.blocked(unknownSourceBlockers);
    }
    if (forced) {
      return Verdict.promotableOf(
          reachable.stream()
              .filter(
                  server ->
                      reachable.stream().noneMatch(other -> isBetterAtSameSite(other, server)))
              .map(ServerObservation::address)
              .toList());
    }
    List<ServerAddress> promotable =
        complete.stream()
            .filter(FirstActiveSelector::hasNoMissingRows)
            .map(ServerObservation::address)
            .toList();
    if (!promotable.isEmpty() || reachable.isEmpty()) {
      return Verdict.promotableOf(promotable);
    }
    List<PromotionBlocker> blockers = new ArrayList<>();
    complete.forEach(server -> blockers.add(missingRowsBlocker(server)));
    for (ServerObservation server : reachable) {
      withFacts.stream()
          .filter(other -> !describeMissing(server, other).isEmpty())
          .findFirst()
          .ifPresent(
              other ->
                  blockers.add(
                      blocker(
                          "no server has every transaction: %s lacks %s, which %s has"
                              .formatted(server, describeMissing(server, other), other),
                          Remedy.of("let them replicate").or(chooseData(server)))));
    }
    return Verdict.blocked(blockers);
  }

  /** A replica's source that is not a server of the service. */
  private record UnknownSource(ServerObservation replica, String source, boolean connected) {}

  /**
   * Follows the server's sources transitively, over all channels, and returns those that are not
   * configured.
   */
  private static List<UnknownSource> findUnknownSources(
      ServerObservation server, List<ServerObservation> servers) {
    List<UnknownSource> found = new ArrayList<>();
    List<ServerObservation> chain = new ArrayList<>(List.of(server));
    for (int i = 0; i < chain.size(); i++) {
      ServerObservation current = chain.get(i);
      if (current.facts().isPresent()) {
        Map<String, Boolean> sources =
            new TreeMap<>(current.requireFacts().integrity().namedChannelSources());
        current
            .requireFacts()
            .replication()
            .filter(status -> !status.source().isEmpty())
            .ifPresent(
                status ->
                    sources.merge(status.source(), status.ioThreadConnected(), Boolean::logicalOr));
        for (var source : sources.entrySet()) {
          var listed =
              servers.stream()
                  .filter(other -> other.address().matches(source.getKey()))
                  .findFirst();
          listed.filter(other -> !chain.contains(other)).ifPresent(chain::add);
          if (listed.isEmpty()) {
            found.add(new UnknownSource(current, source.getKey(), source.getValue()));
          }
        }
      }
    }
    return found;
  }

  private PromotionBlocker unknownSourceBlocker(UnknownSource unknown) {
    Remedy alternative =
        unknown.connected()
            ? abandonServerRemedy.withPrefix(
                "to abandon that source, make it read-only, let %s catch up, stop replication there, then"
                    .formatted(unknown.replica().address()))
            : abandon("it");
    if (unknown
        .replica()
        .requireFacts()
        .integrity()
        .namedChannelSources()
        .containsKey(unknown.source())) {
      alternative =
          alternative.then("if that named channel only imports data, stop it and do the same");
    }
    return blocker(
        ("%s replicates from %s, which is not in mpp.yml and may be writable or have"
                + " more transactions")
            .formatted(unknown.replica(), unknown.source()),
        Remedy.of(
                "add the source to every mpp.yml",
                "if it is listed under another name, replicate from that name")
            .then(canForceTakeover ? alternative.forSite(unknown.replica().site()) : Remedy.NONE));
  }

  /** Returns the step that keeps the data of this server. */
  private Remedy chooseData(ServerObservation kept) {
    return (canForceTakeover
            ? abandonServerRemedy.forSite(kept.site())
            : Remedy.of("remove the other server from mpp.yml"))
        .withPrefix("to continue with the data of " + kept.address() + ",");
  }

  private PromotionBlocker missingRowsBlocker(ServerObservation server) {
    return blocker(
        ("%s may not have applied every replicated transaction unchanged (%s), and no other server"
                + " has every transaction")
            .formatted(server, server.requireFacts().integrity().missingRowCauses()),
        Remedy.of("let its former source catch up, or compare the tables")
            .then(chooseData(server)));
  }

  /**
   * Describes what promoting the server as the first ACTIVE server may lose, or returns an empty
   * string.
   *
   * @param servers all servers of the service
   */
  static String describeRisks(List<ServerObservation> servers, ServerAddress address) {
    Optional<ServerObservation> candidate =
        servers.stream().filter(server -> server.address().equals(address)).findFirst();
    return Stream.concat(
            servers.stream()
                .map(
                    other ->
                        describeRisk(other, candidate.filter(item -> item.facts().isPresent()))),
            candidate.stream()
                .flatMap(item -> findUnknownSources(item, servers).stream())
                .map(item -> "the GTID position of " + item.source() + " is unknown"))
        .filter(text -> !text.isEmpty())
        .collect(Collectors.joining("; "));
  }

  /**
   * Describes which data of {@code other} could be lost by promoting the candidate, or the
   * candidate's own missing rows if both are the same server. Returns an empty string if there is
   * no risk.
   */
  private static String describeRisk(
      ServerObservation other, Optional<ServerObservation> candidate) {
    if (candidate.filter(server -> server.address().equals(other.address())).isPresent()) {
      String causes = other.requireFacts().integrity().missingRowCauses();
      return causes.isEmpty()
          ? ""
          : other + " may not have applied every replicated transaction unchanged (" + causes + ")";
    }
    if (other.facts().isEmpty() || candidate.isEmpty()) {
      return "the GTID position of " + other + " is unknown";
    }
    String lacking = describeMissing(candidate.get(), other);
    if (!lacking.isEmpty()) {
      return other + " has " + lacking;
    }
    return other.isReachable() || other.requireFacts().isReadOnly()
        ? ""
        : other + " was writable when last seen";
  }

  /**
   * Formats what {@code other} has executed or received and {@code server} has not, or returns an
   * empty string.
   */
  private static String describeMissing(ServerObservation server, ServerObservation other) {
    GtidSet wanted = executedOrReceived(other);
    GtidSet available = executedOrReceived(server);
    return !available.isComparableTo(wanted)
        ? "transactions of a different flavor (MySQL or MariaDB)"
        : available.contains(wanted) ? "" : wanted.formatMissingFrom(available);
  }

  /** Includes received transactions, because a replica applies them before its promotion. */
  private static GtidSet executedOrReceived(ServerObservation server) {
    GtidSet executed = server.requireFacts().executed();
    return server.isIoThreadStarted()
        ? executed.union(server.requireFacts().replication().orElseThrow().received())
        : executed;
  }

  // Writable servers

  /**
   * Finds the single writable server to adopt.
   *
   * @param withFacts the servers whose position is known, reachable or not
   */
  private Verdict evaluateWriters(
      List<ServerObservation> writers,
      List<ServerObservation> withFacts,
      boolean forced,
      long nowNanos) {
    List<ServerObservation> nonReplicas =
        writers.stream().filter(server -> !server.hasConfiguredSource()).toList();
    List<ServerObservation> sources =
        nonReplicas.size() == 1
            ? nonReplicas
            : writers.stream().filter(server -> !server.isIoThreadStarted()).toList();
    if (sources.size() > 1 || (sources.isEmpty() && writers.size() > 1)) {
      return Verdict.blocked(
          "%d servers are writable%s: %s"
              .formatted(
                  writers.size(),
                  sources.isEmpty() ? " and replicate from each other" : "",
                  formatServers(writers)),
          CHOOSE_WRITER_REMEDY + readOnlyStatement(writers.getFirst()));
    }
    ServerObservation writer = sources.isEmpty() ? writers.getFirst() : sources.getFirst();
    if (sources.isEmpty()
        && withFacts.stream().noneMatch(server -> isCircularWithReadOnly(writer, server))) {
      return Verdict.blocked(
          "%s is writable but replicates from %s; it may be a replica without read_only"
              .formatted(writer, writer.requireFacts().replication().orElseThrow().source()),
          "if your application writes there, stop its replication (STOP SLAVE or STOP REPLICA); otherwise "
              + readOnlyStatement(writer));
    }
    List<PromotionBlocker> blockers = new ArrayList<>();
    for (ServerObservation other : withFacts) {
      if (!forced && !other.address().equals(writer.address())) {
        checkErrantTransactions(other, writer, nowNanos, blockers);
      }
    }
    return blockers.isEmpty() ? Verdict.adopt(List.of(writer)) : Verdict.blocked(blockers);
  }

  /** Returns whether the two servers replicate from each other and {@code other} is read-only. */
  private static boolean isCircularWithReadOnly(ServerObservation writer, ServerObservation other) {
    return !other.isWritable() && writer.hasSource(other) && other.hasSource(writer);
  }

  private void checkErrantTransactions(
      ServerObservation other,
      ServerObservation writer,
      long nowNanos,
      List<PromotionBlocker> blockers) {
    if (!other.requireFacts().executed().isComparableTo(writer.requireFacts().executed())) {
      blockers.add(
          blocker(
              "%s runs %s and %s runs %s: replication between MySQL and MariaDB is not supported"
                  .formatted(
                      other,
                      other.requireFacts().version(),
                      writer,
                      writer.requireFacts().version()),
              "remove one of them from mpp.yml"));
      return;
    }
    ErrantTransactionDetector detector =
        errantDetectors.computeIfAbsent(
            other.address(), n -> new ErrantTransactionDetector(settleTimeNanos));
    switch (detector.compare(other.requireFacts(), writer, nowNanos)) {
      case WriteLoss.None _ -> {}
      case WriteLoss.Unknown _, WriteLoss.ProtectedByCluster _, WriteLoss.Unverified _ ->
          blockers.add(
              blocker(
                  "the transactions of %s and %s are being compared".formatted(other, writer),
                  "wait"));
      case WriteLoss.Known lacking -> {
        String firstStep =
            other.isReachable() && !other.requireFacts().isReadOnly()
                ? "run " + readOnlyStatement(other) + " on " + other.address()
                : "";
        blockers.add(
            blocker(
                "%s is writable but is missing transactions that %s has: %s"
                    .formatted(writer, other, lacking.missing().gtids()),
                Remedy.of("inspect them:", mpp("server errant", other.address()))
                    .then(firstStep)
                    .then(chooseData(writer))));
      }
    }
  }

  /**
   * Returns the statement that makes the server read-only. MySQL needs {@code super_read_only} to
   * stop administrators too.
   */
  private static String readOnlyStatement(ServerObservation server) {
    return "SET GLOBAL " + (server.requireFacts().isMariaDb() ? "" : "super_") + "read_only=1";
  }

  private static String formatServers(List<ServerObservation> servers) {
    return servers.stream().map(ServerObservation::toString).collect(Collectors.joining(", "));
  }

  private static PromotionBlocker blocker(String description, String remedy) {
    return blocker(description, Remedy.of(remedy));
  }

  private static PromotionBlocker blocker(String description, Remedy remedy) {
    return new PromotionBlocker(PromotionBlocker.Kind.FIRST_ACTIVE, description, remedy);
  }

  // Unobserved servers
  /**
   * Adds a blocker for each server or site whose state is unknown.
   *
   * @param forced whether an operator has declared them gone, which does not apply to servers that
   *     are evidently running
   */
  private void checkAllObserved(
      List<ServerObservation> servers, boolean forced, List<PromotionBlocker> blockers) {
    for (SiteId site : servers.stream().map(ServerObservation::site).distinct().toList()) {
      List<ServerObservation> siteServers =
          servers.stream().filter(server -> server.site().equals(site)).toList();
      if (siteServers.getFirst().siteReachable()) {
        siteServers.stream()
            .filter(
                server ->
                    !forced
                        || server.pollFailure().filter(PollFailure::provesServerAlive).isPresent())
            .forEach(server -> checkObserved(server, blockers));
      } else if (!forced) {
        String addresses =
            siteServers.stream()
                .map(server -> server.address().toString())
                .collect(Collectors.joining(", "));
        blockers.add(
            blocker(
                "%s is unreachable, so MPP cannot tell whether %s is writable"
                    .formatted(site, addresses),
                Remedy.of(
                        "start MPP at %s, or repair the link:".formatted(site),
                        MppCommand.LIST_SITES)
                    .then(abandon(addresses))));
      }
    }
  }

  private void checkObserved(ServerObservation server, List<PromotionBlocker> blockers) {
    PollFailure failure = server.pollFailure().orElse(null);
    Remedy startRemedy = Remedy.of("start that server").then(abandon(server.address()));
    if (failure == null && server.facts().isEmpty()) {
      blockers.add(
          blocker(
              server + " has not been polled yet",
              Remedy.of("wait")
                  .then(
                      "if this persists, %s has a different mpp.yml:".formatted(server.site()),
                      mpp("config diff"))));
    } else if (failure != null && failure != PollFailure.REFUSED) {
      Remedy remedy =
          failure == PollFailure.AUTHENTICATION
              ? Remedy.of("run", mpp("mysql prepare", server.address()))
              : Remedy.of(
                  "fix the error that this check reports:", mpp("mysql check", server.address()));
      blockers.add(
          blocker(
              "%s may be writable, but MPP cannot check it: %s"
                  .formatted(server, failure.description()),
              remedy.then(
                  failure.provesServerAlive()
                      ? Remedy.of("or stop that server")
                      : abandon(server.address()))));
    } else if (failure != null && server.facts().isEmpty()) {
      blockers.add(
          blocker(
              "%s refuses connections, and its GTID position is unknown".formatted(server),
              startRemedy));
    } else if (failure != null && !server.requireFacts().isReadOnly()) {
      blockers.add(
          blocker(
              "%s refuses connections and was writable when last seen".formatted(server),
              startRemedy));
    }
  }

  /** Returns the step that proceeds without a permanently lost server or site. */
  private Remedy abandon(Object subject) {
    return abandonServerRemedy.withPrefix("if " + subject + " is permanently lost,");
  }

  private static PromotionBlocker noDeadManBlocker(ServerObservation server) {
    return blocker(
        server + " has no working dead-man switch (event mpp.dead_man, event_scheduler=ON)",
        Remedy.of("run", mpp("mysql prepare", server.address())));
  }
}
