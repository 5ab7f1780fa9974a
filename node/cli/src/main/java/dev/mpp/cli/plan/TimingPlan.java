package dev.mpp.cli.plan;

import static dev.mpp.node.config.yaml.Durations.format;
import static java.time.Duration.ZERO;

import dev.mpp.core.model.ServiceName;
import dev.mpp.core.pool.RoleRule;
import dev.mpp.node.config.DnsConfig;
import dev.mpp.node.config.LeaseConfig;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.ServiceConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The worst-case outage for one kind of failure, as a sum of terms computed from the configuration
 * alone. See docs/concepts/guarantees.md.
 *
 * @param unboundedDelays describes further delays that no setting limits
 */
record TimingPlan(ServiceName service, String failure, List<Term> terms, String unboundedDelays) {
  private static final String RELAY_LOG_DELAY = "applying the relay log on the new ACTIVE server";
  private static final String CROSS_SITE_DELAYS =
      "lease store commits (one round trip between sites each) and applying the relay log";

  /**
   * One contribution to the outage.
   *
   * @param stage the matching stage that nodes measure; empty if there is none
   * @param formula the calculation, with {@code mpp.yml} keys and their values
   */
  record Term(String name, String stage, String formula, Duration worstCase) {}

  /** The sum of the terms. */
  Duration worstCase() {
    return terms.stream().map(Term::worstCase).reduce(ZERO, Duration::plus);
  }

  /** The plans of every service that has a pool at the configured site. */
  static List<TimingPlan> of(MppConfig config) {
    List<TimingPlan> plans = new ArrayList<>();
    for (ServiceConfig s : config.services()) {
      s.findSite(config.site())
          .ifPresent(localSite -> new PlanBuilder(config, s).addPlans(plans, localSite));
    }
    return plans;
  }

  /** Builds the plans for one service. */
  private record PlanBuilder(MppConfig config, ServiceConfig service) {
    private static final String CRASH = "the ACTIVE server crashes";
    private static final String HOST_UNREACHABLE = "the ACTIVE server's host becomes unreachable";

    /** Adds a plan per applicable failure. Failover within a site has no lease release stage. */
    void addPlans(List<TimingPlan> plans, ServiceConfig.ServiceSite localSite) {
      switch (service.roles()) {
        case RoleRule.Failover _ -> addFailoverPlans(plans, localSite);
        case RoleRule.Cluster _ -> addClusterPlans(plans);
      }
    }

    private void addClusterPlans(List<TimingPlan> plans) {
      plans.add(writerChange(CRASH, detectionTerm(false)));
      plans.add(writerChange(HOST_UNREACHABLE, detectionTerm(true)));
      if (service.sites().size() > 1) {
        plans.add(
            writerChange(
                "the ACTIVE site or its MPP node is lost", electionTerm(), leaseExpiryTerm()));
      }
    }

    private void addFailoverPlans(List<TimingPlan> plans, ServiceConfig.ServiceSite localSite) {
      boolean hasLocalReplica = localSite.pool().servers().size() > 1;
      if (hasLocalReplica) {
        String next = ", another server of the pool takes over";
        plans.add(localFailover(CRASH + next, detectionTerm(false), immediateFenceTerm("")));
        plans.add(localFailover(HOST_UNREACHABLE + next, detectionTerm(true), deadManTerm("")));
      }
      if (service.sites().size() < 2) {
        return;
      }
      String alone =
          hasLocalReplica ? ", no local replica is available" : ", the site has no other server";
      plans.add(siteFailover(CRASH + alone, detectionTerm(false), immediateFenceTerm("release")));
      plans.add(
          siteFailover(HOST_UNREACHABLE + alone, detectionTerm(true), deadManTerm("release")));
      String killed =
          "MPP killed or frozen at the ACTIVE site (its servers fence themselves: %s, before the lease ends)"
              .formatted(deadManTerm("").formula());
      if (service.failsafe() && config.sites().size() >= 3) {
        Duration delay = service.failsafeTakeoverDelay();
        plans.add(
            siteFailover(
                "MPP killed or frozen at the ACTIVE site (writes continue in failsafe mode until the takeover)",
                electionTerm(),
                leaseExpiryTerm(),
                new Term(
                    "failsafe mode", "", "failsafe-takeover-delay = " + format(delay), delay)));
      } else {
        plans.add(siteFailover(killed, electionTerm(), leaseExpiryTerm()));
      }
      Duration budget = config.lease().fenceBudget();
      String fences = "it fences itself " + format(budget) + " before its lease ends";
      plans.add(
          siteFailover(
              "the ACTIVE site is isolated (" + fences + ")", electionTerm(), leaseExpiryTerm()));
      Term fence = new Term("fence", "", "lease.fence-budget = " + format(budget), budget);
      plans.add(siteFailover("planned stop of MPP at the ACTIVE site", fence));
    }

    /** Plans a change of a Galera cluster's writer, which needs no fence or promotion. */
    private TimingPlan writerChange(String failure, Term... initialTerms) {
      List<Term> terms = new ArrayList<>(List.of(initialTerms));
      config
          .dns()
          .ifPresent(
              dns -> terms.add(new Term("DNS", "", "dns.ttl = " + format(dns.ttl()), dns.ttl())));
      return new TimingPlan(
          service.name(),
          failure,
          List.copyOf(terms),
          "lease store commits and Galera's eviction of the member (evs.suspect_timeout)");
    }

    /** Builds a plan in which the site keeps the lease. */
    private TimingPlan localFailover(String failure, Term detection, Term fence) {
      Term promotion = new Term("takeover", "takeover", "the next server is made writable", ZERO);
      Term dnsDelay = new Term("DNS", "", "the site's address stays the same", ZERO);
      return new TimingPlan(
          service.name(), failure, List.of(detection, fence, promotion, dnsDelay), RELAY_LOG_DELAY);
    }

    /** Builds a plan in which another site takes over after the given terms. */
    private TimingPlan siteFailover(String failure, Term... initialTerms) {
      List<Term> terms = new ArrayList<>(List.of(initialTerms));
      terms.add(claimTerm());
      String fenced = "the former site's servers are fenced directly, at most 500ms";
      terms.add(new Term("promotion", "promotion", fenced, Duration.ofMillis(500)));
      Optional<Duration> ttl = config.dns().map(DnsConfig::ttl);
      String dnsDelay = ttl.map(t -> "dns.ttl = " + format(t)).orElse("DNS is not configured");
      terms.add(new Term("DNS", "", dnsDelay, ttl.orElse(ZERO)));
      return new TimingPlan(service.name(), failure, List.copyOf(terms), CROSS_SITE_DELAYS);
    }

    /**
     * Assumes that the failure occurs just after a successful poll and that further polls follow at
     * the retry interval.
     *
     * @param hostUnreachable whether each poll also runs into its timeout
     */
    private Term detectionTerm(boolean hostUnreachable) {
      ServiceConfig.Poll poll = service.poll();
      int failures = service.failureThresholds().thresholdFor(service.failAt());
      String formula =
          "poll.interval + %d x poll.retry-interval = %s + %1$d x %s"
              .formatted(failures - 1, format(poll.interval()), format(poll.retryInterval()));
      Duration worstCase = poll.interval().plus(poll.retryInterval().multipliedBy(failures - 1L));
      if (hostUnreachable) {
        formula +=
            ", and %d polls that wait poll.timeout = %s"
                .formatted(failures, format(poll.timeout()));
        worstCase = worstCase.plus(poll.timeout().multipliedBy(failures));
      }
      return new Term("detection", "detection", formula, worstCase);
    }

    /**
     * Returns a zero-duration fencing step for a server that refuses connections.
     *
     * @param stage the name used to find the measured duration
     */
    private static Term immediateFenceTerm(String stage) {
      return new Term(
          "fence", stage, "the port is closed, which confirms the fence immediately", ZERO);
    }

    /** The wait for the dead-man switch when a fence cannot be confirmed. */
    private Term deadManTerm(String stage) {
      LeaseConfig.DeadMan d = config.deadMan();
      String formula =
          "dead-man.timeout + period + kill-budget = %s + %s + %s"
              .formatted(format(d.timeout()), format(d.period()), format(d.killBudget()));
      return new Term(
          "dead-man", stage, formula, d.timeout().plus(d.period()).plus(d.killBudget()));
    }

    private Term leaseExpiryTerm() {
      LeaseConfig l = config.lease();
      long nanos = l.duration().toNanos();
      String formula =
          "lease.duration x (1 + drift) = " + format(l.duration()) + " x " + (1 + l.drift());
      Duration worstCase = Duration.ofNanos(nanos + (long) Math.ceil(nanos * l.drift()));
      return new Term("lease expiry", "", formula, worstCase);
    }

    /**
     * The lease holder is usually the Raft leader. Followers apply its last committed but
     * unannounced renewal only after an election, and count the lease from then.
     */
    private Term electionTerm() {
      Duration max = config.election().max();
      String explanation =
          "if the lease holder was the Raft leader, its last renewal is applied after"
              + " the election";
      return new Term("election", "", "election.max = " + format(max) + ": " + explanation, max);
    }

    private Term claimTerm() {
      int others = service.sites().size() - 1;
      Duration stagger = config.lease().stagger();
      String formula =
          others == 1
              ? "one site can take over: no stagger"
              : "%d x lease.stagger = %1$d x %s, if higher-ranked sites do not claim the lease"
                  .formatted(others - 1, format(stagger));
      return new Term("claim", "claim", formula, stagger.multipliedBy(others - 1L));
    }
  }
}
