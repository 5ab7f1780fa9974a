package dev.mpp.node.config;

import dev.mpp.core.model.FailureThresholds;
import dev.mpp.core.pool.RoleRule;
import dev.mpp.core.settings.LeaseProfile;
import dev.mpp.core.settings.ServiceDefaults;
import dev.mpp.node.config.ConfigSchema.Key;
import dev.mpp.node.config.ConfigSchema.Restart;
import dev.mpp.node.config.DefaultValue.Derived;
import dev.mpp.node.config.DefaultValue.Literal;
import dev.mpp.node.config.DefaultValue.NoDefault;
import dev.mpp.node.config.ValueType.Choice;
import dev.mpp.node.config.ValueType.Format;
import dev.mpp.node.config.ValueType.ListOf;
import dev.mpp.node.config.ValueType.Range;
import dev.mpp.node.config.ValueType.SameAs;
import dev.mpp.node.config.ValueType.SecretType;
import dev.mpp.node.config.ValueType.SomeOf;
import dev.mpp.node.config.ValueType.Structure;
import dev.mpp.node.config.ValueType.Unit;
import java.util.List;
import java.util.stream.Stream;

/** Declares every key of {@code mpp.yml}, in the order of the configuration reference. */
final class SchemaKeys {
  private SchemaKeys() {}

  static List<Key> all() {
    return Stream.of(
            generalKeys(),
            siteKeys(),
            timingKeys(),
            serviceKeys(),
            replicationKeys(),
            fenceKeys(),
            serverKeys(),
            checkpointKeys(),
            dnsKeys(),
            publishKeys(),
            notificationKeys(),
            hookKeys())
        .flatMap(List::stream)
        .toList();
  }

  private static List<Key> generalKeys() {
    return List.of(
        key(
            "deployment",
            Format.NAME,
            NoDefault.REQUIRED,
            Restart.YES,
            "the deployment name; nodes reject peers and stored state with a different name"),
        key(
            "site",
            Format.SITE,
            NoDefault.REQUIRED,
            Restart.YES,
            "the site that this node belongs to; instead of this key, you can pass `--site` or put"
                + " the name in a file named `site` next to `mpp.yml`"),
        key(
            "instance",
            Format.TEXT,
            NoDefault.OPTIONAL,
            Restart.YES,
            "this node's instance name, if the site has two instances; `--instance` overrides it"),
        key(
            "data-dir",
            Format.PATH,
            new Derived("data/SITE"),
            Restart.YES,
            "the directory for this node's lease store, journal and local state"),
        key(
            "journal.keep",
            new Range(Unit.DURATION, "1d", "36500d"),
            new Literal("90d"),
            Restart.NO,
            "how long journal entries are retained"),
        key(
            "journal.size",
            new Range(Unit.SIZE, "16MB", "1024GB"),
            new Literal("256MB"),
            Restart.NO,
            "the maximum journal size; the oldest entries are removed first"),
        key(
            "mode",
            oneOf("quorum", "pair", "solo"),
            new Derived("derived from the number of sites"),
            Restart.YES,
            "the coordination mode; setting `pair` accepts the weaker guarantees of two"
                + " sites without a witness (docs/concepts/deployments.md#topologies)"),
        key(
            "read-lag-limit",
            new Range(Unit.DURATION, "1s", "24h"),
            new Literal("10s"),
            Restart.NO,
            "the replication lag above which a standby receives no reads, from either"
                + " the read-only DNS name or `/check/ro`"),
        key(
            "insecure",
            Format.FLAG,
            new Literal("false"),
            Restart.YES,
            "allows unencrypted, unauthenticated traffic between sites on non-loopback"
                + " addresses; use only on private networks or tunnels"),
        key(
            "tls",
            Structure.BLOCK,
            NoDefault.OPTIONAL,
            Restart.YES,
            "enables mutual TLS 1.3 between nodes and for operator commands"),
        key(
            "tls.certificate",
            Format.FILE,
            NoDefault.REQUIRED,
            Restart.YES,
            "this site's PEM certificate, followed by any intermediate certificates;"
                + " create it with `mpp certs`"),
        key(
            "tls.key",
            Format.FILE,
            NoDefault.REQUIRED,
            Restart.YES,
            "the private key of this site's certificate (PEM, unencrypted, mode 0600)"),
        key(
            "tls.ca",
            Format.FILE,
            NoDefault.REQUIRED,
            Restart.YES,
            "the PEM certificate of the CA that signs site and operator certificates;"
                + " include both CAs during a CA rotation"),
        key(
            "denied-operators",
            Structure.BLOCK_LIST,
            NoDefault.OPTIONAL,
            Restart.NO,
            "the revoked operator certificates (docs/how-to/certificates-and-passwords.md#revoke-an-operators-certificate)"),
        key(
            "denied-operators[].name",
            Format.OPERATOR_NAME,
            NoDefault.REQUIRED,
            Restart.NO,
            "the operator's name, exactly as given to `mpp certs issue --operator`"),
        key(
            "denied-operators[].serial",
            Format.SERIAL_NUMBER,
            NoDefault.OPTIONAL,
            Restart.NO,
            "revokes only the certificate with this serial number, instead of all"
                + " certificates with that name"),
        key(
            "dashboard",
            Format.FLAG,
            new Derived("true without tls, false with tls"),
            Restart.YES,
            "serves the dashboard and HTTP API on `ports.http`, where every user of this"
                + " host can read them without logging in (docs/how-to/operator-access.md)"),
        key(
            "routing-clients",
            new ListOf(Format.NETWORK),
            NoDefault.OPTIONAL,
            Restart.NO,
            "the networks allowed to use the routing API on `ports.http`;"
                + " unrestricted if unset (docs/reference/routing-api.md)"),
        key(
            "https",
            Structure.BLOCK,
            NoDefault.OPTIONAL,
            Restart.YES,
            "serves the dashboard and HTTP API to remote users, who must log in"
                + " (docs/how-to/operator-access.md)"),
        key(
            "https.port",
            new Range(Unit.INTEGER, "1", "65535"),
            new Literal("7443"),
            Restart.YES,
            "the HTTPS port on the site's address"),
        key(
            "https.certificate",
            Format.FILE,
            new Derived("the file configured under tls"),
            Restart.YES,
            "the PEM certificate presented to browsers"),
        key(
            "https.key",
            Format.FILE,
            new Derived("the file configured under tls"),
            Restart.YES,
            "the private key of the HTTPS certificate (PEM, unencrypted, mode 0600)"),
        key(
            "https.openid",
            Structure.BLOCK,
            NoDefault.OPTIONAL,
            Restart.YES,
            "the OpenID Connect provider for dashboard logins (docs/how-to/operator-access.md)"),
        key(
            "https.openid.issuer",
            Format.ISSUER,
            NoDefault.REQUIRED,
            Restart.YES,
            "the issuer URL exactly as in the provider's"
                + " `/.well-known/openid-configuration`, including any trailing slash"),
        key(
            "https.openid.client-id",
            Format.TEXT,
            NoDefault.REQUIRED,
            Restart.YES,
            "the client ID registered for MPP at the provider"),
        key(
            "https.openid.client-secret",
            SecretType.SECRET,
            NoDefault.OPTIONAL,
            Restart.YES,
            "the client secret; omit it for a public client"),
        key(
            "https.openid.ca",
            Format.PEM_FILE,
            NoDefault.OPTIONAL,
            Restart.YES,
            "the CA of the provider's certificate, if Java's trust store does not contain it"),
        key(
            "https.openid.name-claim",
            Format.TEXT,
            new Literal("preferred_username"),
            Restart.YES,
            "the claim recorded as the user name in the journal; `sub` is used if the"
                + " claim is missing"),
        key(
            "https.openid.role-claim",
            Format.TEXT,
            new Literal("groups"),
            Restart.YES,
            "the claim that determines the user's role; use dots for nested claims, as"
                + " in `realm_access.roles`"),
        key(
            "https.openid.admin",
            new ListOf(Format.TEXT),
            NoDefault.OPTIONAL,
            Restart.YES,
            "values of `role-claim` that grant the admin role"),
        key(
            "https.openid.operator",
            new ListOf(Format.TEXT),
            NoDefault.OPTIONAL,
            Restart.YES,
            "values of `role-claim` that grant the operator role"),
        key(
            "https.openid.viewer",
            new ListOf(Format.TEXT),
            NoDefault.OPTIONAL,
            Restart.YES,
            "values of `role-claim` that grant the viewer role"),
        key(
            "tokens",
            Format.PATH,
            new Literal("tokens"),
            Restart.YES,
            "the access token file, maintained with `mpp token` (docs/how-to/operator-access.md)"));
  }

  /**
   * Returns the mpp.yml schema entries for the sites and their network ports, each with its type,
   * default, restart requirement and description.
   */
  private static List<Key> siteKeys() {
    return List.of(
        key(
            "sites",
            Structure.BLOCK_LIST,
            NoDefault.REQUIRED,
            Restart.OWN_SITE,
            "all sites, including witnesses: three or more for quorum mode, two for pair"
                + " mode, or one for solo mode"),
        key(
            "sites[].name",
            Format.SITE_NAME,
            NoDefault.REQUIRED_UNIQUE,
            Restart.OWN_SITE,
            "the site name, which must be a valid DNS label"),
        key(
            "sites[].address",
            Format.HOST,
            NoDefault.REQUIRED,
            Restart.OWN_SITE,
            "the address at which other sites reach this site's node, preferably an IP"
                + " address; omit it if `instances` is set"),
        key(
            "sites[].instances",
            Structure.BLOCK_LIST,
            NoDefault.OPTIONAL,
            Restart.OWN_SITE,
            "two MPP nodes for this site: one is acting, the other is on standby, and"
                + " only the first listed votes in the lease store (docs/how-to/nodes-and-sites.md#add-a-standby-instance)"),
        key(
            "sites[].instances[].name",
            Format.NAME,
            NoDefault.REQUIRED_UNIQUE,
            Restart.OWN_SITE,
            "the instance name, as passed to `--instance`"),
        key(
            "sites[].instances[].address",
            Format.HOST,
            NoDefault.REQUIRED_UNIQUE,
            Restart.OWN_SITE,
            "the address at which other nodes reach this instance"),
        key(
            "sites[].region",
            Format.NAME,
            NoDefault.OPTIONAL,
            Restart.PAIR,
            "a name shared by sites that are near each other; the semi-sync replica and the"
                + " successor come from the ACTIVE site's region if possible"),
        key(
            "sites[].priority",
            new Range(Unit.INTEGER, "0", "1000"),
            new Literal("100"),
            Restart.PAIR,
            "the failover priority; among equally up-to-date sites, the highest value wins"),
        key(
            "sites[].witness",
            Format.FLAG,
            new Literal("false"),
            Restart.YES,
            "makes this site a witness, which votes but has no database server; requires"
                + " at least two other sites"),
        key(
            "sites[].paths",
            new ListOf(Format.HOST),
            NoDefault.OPTIONAL,
            Restart.OWN_SITE,
            "additional addresses of this site's node on other networks; peers try all of them"),
        key(
            "sites[].independent-paths",
            new ListOf(Format.TEXT),
            NoDefault.OPTIONAL,
            Restart.YES,
            "pair mode only: probes (`method:target:profile`) with which the other site"
                + " checks this site without using the inter-site link in either direction."
                + " Without these probes, failover after the loss of this site is manual"
                + " (docs/how-to/nodes-and-sites.md#configure-independent-paths)"),
        key(
            "sites[].ports",
            new SameAs("ports"),
            new Derived("the top-level ports"),
            Restart.OWN_SITE,
            "overrides `ports` for this site"),
        key(
            "ports.exchange",
            new Range(Unit.INTEGER, "1", "65535"),
            new Literal("7400"),
            Restart.YES,
            "the TCP port on which sites exchange the status of their servers"),
        key(
            "ports.lease-store",
            new Range(Unit.INTEGER, "1", "65535"),
            new Literal("7401"),
            Restart.YES,
            "the TCP port of the lease store"),
        key(
            "ports.operator",
            new Range(Unit.INTEGER, "1", "65535"),
            new Literal("7402"),
            Restart.YES,
            "the TCP port for operator commands (gRPC); without `tls`, it listens only"
                + " on 127.0.0.1 or the site's loopback address"),
        key(
            "ports.http",
            new Range(Unit.INTEGER, "1", "65535"),
            new Literal("7480"),
            Restart.YES,
            "the TCP port for HTTP health checks, metrics and the local dashboard"),
        key(
            "ports.dns",
            new Range(Unit.INTEGER, "1", "65535"),
            new Literal("53"),
            Restart.YES,
            "the UDP and TCP port of the DNS server"),
        key(
            "ports.instance",
            new Range(Unit.INTEGER, "1", "65535"),
            new Literal("7403"),
            Restart.YES,
            "the TCP port that connects the two instances of a site"));
  }

  private static List<Key> timingKeys() {
    return List.of(
        key(
            "lease.profile",
            oneOf("default", "fast", "wan"),
            new Literal("default"),
            Restart.YES,
            "a preset for all `lease`, `election` and `dead-man` timings; individual"
                + " keys override it"),
        key(
            "lease.duration",
            new Range(Unit.DURATION, "1s", "5m"),
            Literal.ofProfiles(LeaseProfile::leaseDuration),
            Restart.YES,
            "how long the lease remains valid without renewal"),
        key(
            "lease.renew",
            new Range(Unit.DURATION, "50ms", "1m"),
            Literal.ofProfiles(LeaseProfile::renewInterval),
            Restart.YES,
            "the interval between lease renewals"),
        key(
            "lease.fence-budget",
            new Range(Unit.DURATION, "100ms", "2m"),
            Literal.ofProfiles(LeaseProfile::fenceBudget),
            Restart.YES,
            "how long before its lease expires the ACTIVE site starts fencing its server"),
        key(
            "lease.drift",
            new Range(Unit.DECIMAL, "0", "0.1"),
            new Literal(String.valueOf(LeaseProfile.DRIFT)),
            Restart.YES,
            "the maximum difference between the clock rates of two hosts; 0.001 is 0.1%"),
        key(
            "lease.stagger",
            new Range(Unit.DURATION, "0ms", "10s"),
            Literal.ofProfiles(LeaseProfile::claimStagger),
            Restart.YES,
            "the delay between the lease claims of successive failover candidates"),
        key(
            "lease.restart-grace",
            new Range(Unit.DURATION, "0s", "2m"),
            new Literal("30s"),
            Restart.YES,
            "how much longer than `lease.duration` a site stays ACTIVE during a planned"
                + " node restart; with 0s, the site releases the lease instead"),
        key(
            "election.min",
            new Range(Unit.DURATION, "100ms", "1m"),
            Literal.ofProfiles(LeaseProfile::electionMin),
            Restart.YES,
            "the minimum Raft election timeout"),
        key(
            "election.max",
            new Range(Unit.DURATION, "100ms", "1m"),
            Literal.ofProfiles(LeaseProfile::electionMax),
            Restart.YES,
            "the maximum Raft election timeout"),
        key(
            "dead-man.timeout",
            new Range(Unit.WHOLE_SECONDS, "1s", "1m"),
            Literal.ofProfiles(LeaseProfile::deadManTimeout),
            Restart.YES,
            "how long a server may be without contact from MPP before its dead-man"
                + " switch makes it read-only"),
        key(
            "dead-man.period",
            new Range(Unit.DURATION, "1s", "10s"),
            Literal.of(LeaseProfile.DEAD_MAN_PERIOD),
            Restart.YES,
            "the interval between dead-man switch checks"),
        key(
            "dead-man.kill-budget",
            new Range(Unit.DURATION, "100ms", "1m"),
            Literal.of(LeaseProfile.DEAD_MAN_KILL_BUDGET),
            Restart.YES,
            "the time allowed for the dead-man switch to stop writes"));
  }

  private static List<Key> serviceKeys() {
    return List.of(
        key(
            "services",
            Structure.BLOCK_LIST,
            NoDefault.REQUIRED,
            Restart.PAIR,
            "the database services, each with a DNS name and its servers"),
        key(
            "services[].name",
            Format.SERVICE_NAME,
            NoDefault.REQUIRED_UNIQUE,
            Restart.YES,
            "the name that applications connect to, fully qualified and within `dns.zone`"),
        key(
            "services[].rpo",
            oneOf("zero", "bounded", "availability"),
            new Literal("zero"),
            Restart.PAIR,
            "the data loss allowed in an automatic failover: no acknowledged commits"
                + " (`zero`), a limited amount (`bounded`), or any amount (`availability`)."
                + " In a single-site deployment, the default is `availability` unless the"
                + " site has at least three"
                + " servers, managed replication and semi-sync"),
        key(
            "services[].rpo.bounded",
            Structure.BLOCK,
            NoDefault.OPTIONAL,
            Restart.PAIR,
            "the data loss limits for automatic failover; set one or both, as in `rpo:"
                + " {bounded: {seconds: 10, transactions: 1000}}`"),
        key(
            "services[].rpo.bounded.seconds",
            new Range(Unit.INTEGER, "1", "86400"),
            NoDefault.OPTIONAL,
            Restart.PAIR,
            "the maximum number of seconds of commits that may be lost, counted back"
                + " from when the former ACTIVE server could no longer write"),
        key(
            "services[].rpo.bounded.transactions",
            new Range(Unit.INTEGER, "0", "999999999"),
            NoDefault.OPTIONAL,
            Restart.PAIR,
            "the maximum number of lost transactions, counting only those that MPP"
                + " observed on the former ACTIVE server"),
        key(
            "services[].poll.interval",
            new Range(Unit.DURATION, "100ms", "10m"),
            Literal.of(ServiceDefaults.POLL_INTERVAL),
            Restart.NO,
            "the interval between polls of a healthy server"),
        key(
            "services[].poll.retry-interval",
            new Range(Unit.DURATION, "20ms", "10m"),
            new Derived("a quarter of interval"),
            Restart.NO,
            "the polling interval after a failed poll"),
        key(
            "services[].poll.timeout",
            new Range(Unit.DURATION, "20ms", "10m"),
            new Derived("0.7 x interval, at most 4s"),
            Restart.NO,
            "the timeout for one poll, including login"),
        key(
            "services[].poll.fast-crash-detection",
            Format.FLAG,
            Literal.of(ServiceDefaults.FAST_CRASH_DETECTION),
            Restart.NO,
            "whether failed polls are repeated without delay when the ACTIVE server refuses connections"
                + " and its replicas have disconnected; applies only under `rpo: zero` while a replica is in sync"),
        key(
            "services[].recovery",
            oneOf("proven", "manual"),
            new Literal("proven"),
            Restart.NO,
            "how a FAILED server returns to service: automatically once MPP has verified"
                + " it (`proven`), or with `mpp recover` (`manual`)"),
        key(
            "services[].hold-down",
            new Range(Unit.DURATION, "0ms", "24h"),
            Literal.of(ServiceDefaults.HOLD_DOWN),
            Restart.NO,
            "how long a server must stay healthy before it recovers automatically"),
        key(
            "services[].logic",
            oneOf("failover", "cluster"),
            new Literal("failover"),
            Restart.YES,
            "`failover` manages replication with one ACTIVE server; `cluster` only routes to the members of a Galera cluster (docs/how-to/galera.md)"),
        key(
            "services[].active",
            Format.ACTIVE_RANGE,
            new Derived("1..1"),
            Restart.NO,
            "with `logic: cluster`, the total number of writers across all sites; MPP routes writes to at most MAX members, and to none if fewer than MIN are usable"),
        key(
            "services[].server-failback",
            oneOf("manual", "auto", "hostile"),
            Literal.of(RoleRule.DEFAULT.failback()),
            Restart.NO,
            "how a recovered PRIMARY server takes over from an ACTIVE SECONDARY server:"
                + " on operator request (`manual`), by a planned switchover (`auto`), or"
                + " immediately (`hostile`)"),
        key(
            "services[].site-failback",
            oneOf("manual", "auto"),
            new Literal(ServiceDefaults.SITE_FAILBACK ? "auto" : "manual"),
            Restart.NO,
            "with `auto`, MPP switches back to the preferred site once that site has"
                + " been ready for `hold-down`"),
        key(
            "services[].failover-budget",
            new Range(Unit.DURATION, "2s", "10m"),
            NoDefault.OPTIONAL,
            Restart.NO,
            "the longest acceptable failover after a database crash, from twice `poll.interval` up to `lag-limit`; MPP delays commits"
                + " by up to 50 ms so that the standby keeps up (docs/concepts/performance.md)"),
        key(
            "services[].switchover-pause",
            new Range(Unit.DURATION, "2s", "20s"),
            Literal.of(ServiceDefaults.SWITCHOVER_PAUSE),
            Restart.NO,
            "the maximum write pause before a switchover between sites is rolled back;"
                + " the target's replication lag may be at most this value minus 1s"),
        key(
            "services[].switchover-drain",
            new Range(Unit.DURATION, "0s", "30s"),
            Literal.of(ServiceDefaults.SWITCHOVER_DRAIN),
            Restart.NO,
            "how long a planned switchover waits for proxies and client libraries to finish"
                + " their open transactions; `0s` disables the drain phase"),
        key(
            "services[].failure-thresholds",
            Format.FAILURE_THRESHOLDS,
            new Literal(FailureThresholds.DEFAULT.toString()),
            Restart.NO,
            "the numbers of consecutive failed polls at which a server becomes OK_INFO,"
                + " OK_WARN, OK_CRITICAL and FAIL"),
        key(
            "services[].fail-at",
            oneOf("OK_WARN", "OK_CRITICAL", "FAIL"),
            new Literal("FAIL"),
            Restart.NO,
            "the health level at which a server is considered failed"),
        key(
            "services[].lag-limit",
            new Range(Unit.DURATION, "1s", "24h"),
            Literal.of(ServiceDefaults.LAG_LIMIT),
            Restart.NO,
            "the replication lag above which replication is considered failed"),
        key(
            "services[].address-probe.interval",
            new Range(Unit.DURATION, "0ms", "1m"),
            new Literal("4s"),
            Restart.NO,
            "the interval at which each node probes the load balancers at the sites' `addresses`,"
                + " or 0ms to disable the probes (docs/concepts/isolation.md#address-probes)"),
        key(
            "services[].address-probe.write-port",
            new Range(Unit.INTEGER, "1", "65535"),
            NoDefault.OPTIONAL,
            Restart.NO,
            "the load balancers' port for writes; if omitted, MPP tries the port of the generated"
                + " files and the port of the pool's first server"),
        key(
            "services[].address-probe.read-port",
            new Range(Unit.INTEGER, "1", "65535"),
            NoDefault.OPTIONAL,
            Restart.NO,
            "the load balancers' port for reads; if omitted, the write port plus 1"),
        key(
            "services[].heartbeat.interval",
            new Range(Unit.DURATION, "0ms", "1m"),
            new Literal("2s"),
            Restart.NO,
            "the interval between heartbeat commits on the ACTIVE server: at least"
                + " 500ms, or 0ms to disable them (docs/concepts/guarantees.md)"),
        key(
            "services[].heartbeat.on-stall",
            oneOf("auto", "warn", "fail"),
            Literal.of(ServiceDefaults.STALL_POLICY),
            Restart.NO,
            "the effect of stalled or rejected commits on the ACTIVE server: `warn` only reports"
                + " them, `auto` also fails over from a hung disk under `rpo: zero`"
                + " (docs/concepts/failover.md), and `fail` treats every stall as a failed poll."
                + " A full disk always fails the server if another server can take over"),
        key(
            "services[].require-reachability",
            oneOf("global", "wan", "lan", "none"),
            Literal.of(ServiceDefaults.REQUIRED_REACH),
            Restart.PAIR,
            "the reachability that the ACTIVE site requires, as measured by its"
                + " checkpoints. Below this level, the site switches over to a site that meets"
                + " it. If the other sites are also unreachable, the site fences its server"),
        key(
            "services[].checkpoint-policy",
            oneOf("reach", "classic"),
            new Literal(ServiceDefaults.CLASSIC_CHECKPOINT_POLICY ? "classic" : "reach"),
            Restart.PAIR,
            "when failed checkpoints take a site's servers out of service. With `reach`,"
                + " this happens when the site cannot reach the other sites and is below"
                + " `require-reachability`. With `classic`, it happens when the site's server is"
                + " unreachable and all checkpoints have failed"),
        key(
            "services[].semi-sync",
            Format.FLAG,
            new Derived("true; false with logic: cluster"),
            Restart.YES,
            "enables semi-synchronous replication, in which each commit waits for a replica's ACK"),
        key(
            "services[].semi-sync-strict",
            Format.FLAG,
            Literal.of(ServiceDefaults.SEMI_SYNC_STRICT),
            Restart.NO,
            "prevents fallback to asynchronous replication: without a semi-sync replica,"
                + " the ACTIVE server is read-only (docs/how-to/configure-replication.md#enable-strict-mode)"),
        key(
            "services[].login-barrier",
            Format.FLAG,
            new Literal("true"),
            Restart.NO,
            "MariaDB with `rpo: zero` only: holds back logins while commits wait for a semi-sync"
                + " ACK, so that a client's cancel cannot release them"
                + " (docs/concepts/replication.md#query-timeouts-on-mariadb)"),
        key(
            "services[].failsafe",
            Format.FLAG,
            new Derived("true where it applies"),
            Restart.NO,
            "keeps the ACTIVE server writable when MPP fails, for as long as the in-sync replica"
                + " at another site acknowledges its heartbeats; applies to logic: failover with rpo: zero, semi-sync, servers at two sites, and a witness or third site"
                + " (docs/concepts/lease-and-fencing.md#failsafe-mode)"),
        key(
            "services[].failsafe-takeover-delay",
            new Range(Unit.DURATION, "0s", "1h"),
            Literal.of(ServiceDefaults.FAILSAFE_TAKEOVER_DELAY),
            Restart.NO,
            "how long a standby site waits for the ACTIVE site's node while failsafe heartbeats"
                + " arrive, before it takes over"),
        key(
            "services[].observe",
            Format.FLAG,
            new Literal("false"),
            Restart.YES,
            "monitors the service without changing its servers until you run `mpp"
                + " service manage`; the key can stay in the file afterwards (docs/getting-started/install.md)"));
  }

  private static List<Key> replicationKeys() {
    return List.of(
        key(
            "services[].replication",
            oneOf("managed", "circular"),
            new Derived(
                "managed; circular with logic: cluster, and for one or two servers without "
                    + "replication-account"),
            Restart.YES,
            "with `managed`, MPP sets each server's replication source after every role"
                + " change; with `circular`, you configure replication yourself"
                + " (docs/concepts/deployments.md#topologies)"),
        key(
            "services[].replication-account",
            Structure.BLOCK,
            NoDefault.OPTIONAL,
            Restart.YES,
            "the account that replicas use to connect to their source; required for"
                + " `replication: managed`"),
        key(
            "services[].replication-account.user",
            Format.REPLICATION_USER,
            NoDefault.REQUIRED,
            Restart.YES,
            "the replication user, which needs REPLICATION SLAVE on every server; `mpp"
                + " mysql prepare` creates it"),
        key(
            "services[].replication-account.password",
            SecretType.SECRET,
            NoDefault.REQUIRED,
            Restart.YES,
            "the replication password, which must be the same on every server of the service"),
        key(
            "services[].replication-account.tls",
            Format.FLAG,
            new Literal("true"),
            Restart.YES,
            "requires TLS for replication connections"),
        key(
            "services[].replication-account.tls-ca",
            Format.TEXT,
            NoDefault.OPTIONAL,
            Restart.YES,
            "the path, on the database hosts, of the CA file with which replicas verify"
                + " the source's certificate (docs/how-to/configure-replication.md#enable-managed-replication)"),
        key(
            "services[].replication-account.tls-verify-identity",
            Format.FLAG,
            new Literal("true"),
            Restart.YES,
            "with `tls-ca`: the source's certificate must also match its host as written in"
                + " the pool"),
        key(
            "services[].replication-account.tls-cert",
            Format.TEXT,
            NoDefault.OPTIONAL,
            Restart.YES,
            "path, on the database hosts, of the client certificate that replicas present"),
        key(
            "services[].replication-account.tls-key",
            Format.TEXT,
            NoDefault.OPTIONAL,
            Restart.YES,
            "path, on the database hosts, of the private key for `tls-cert`"),
        key(
            "services[].outside-channels",
            new ListOf(Format.CHANNEL_NAME),
            NoDefault.OPTIONAL,
            Restart.NO,
            "named replication channels from sources outside the service, which MPP runs only on"
                + " the ACTIVE server; define them on every server"
                + " (docs/how-to/outside-channels.md)"),
        key(
            "services[].allow-untested-series",
            new ListOf(Format.SERVER_SERIES),
            NoDefault.OPTIONAL,
            Restart.NO,
            "release series of the database server to accept although they are newer than every"
                + " tested series, for example 12.3 (docs/how-to/upgrade.md#test-and-accept-a-newer-server-version)"),
        key(
            "services[].readiness.admin-accounts",
            new ListOf(Format.ACCOUNT),
            NoDefault.OPTIONAL,
            Restart.NO,
            "MariaDB only: administrative accounts that may keep READ_ONLY ADMIN because"
                + " no application uses them (docs/concepts/status.md)"),
        key(
            "services[].readiness.ignore",
            new ListOf(Format.TEXT),
            NoDefault.OPTIONAL,
            Restart.NO,
            "the names of `mpp ready` findings to ignore, for example ENGINE"
                + " (docs/concepts/status.md)"),
        key(
            "services[].seed-command",
            Structure.COMMAND,
            NoDefault.OPTIONAL,
            Restart.NO,
            "MariaDB only: the program's absolute path and its arguments with which `mpp rejoin`"
                + " and `mpp server add` make a physical copy, for example [/usr/bin/mpp-seed-ssh,"
                + " --sudo]; nodes never run it (docs/how-to/rejoin-server.md#physical-copy)"),
        key(
            "services[].auto-rejoin",
            Structure.BLOCK,
            NoDefault.OPTIONAL,
            Restart.YES,
            "after a failover, saves and reverts errant transactions unless there is evidence"
                + " that a client saw them succeed (docs/how-to/rejoin-server.md#automatic-rejoin)"),
        key(
            "services[].auto-rejoin.user",
            Format.TEXT,
            NoDefault.REQUIRED,
            Restart.YES,
            "a dedicated account with all privileges on the servers of a node's own site, which `mpp mysql prepare` creates"),
        key(
            "services[].auto-rejoin.password",
            SecretType.SECRET,
            NoDefault.REQUIRED,
            Restart.YES,
            "the password of the auto-rejoin account"));
  }

  private static List<Key> fenceKeys() {
    return List.of(
        key(
            "services[].fence.block-accounts",
            new ListOf(Format.ACCOUNT),
            NoDefault.OPTIONAL,
            Restart.YES,
            "accounts to lock when a server is fenced, in addition to making it"
                + " read-only (docs/concepts/lease-and-fencing.md#fencing)"),
        key(
            "services[].fence.offline-mode",
            Format.FLAG,
            new Literal("false"),
            Restart.YES,
            "MySQL only: sets `offline_mode` on a fenced server, so that only"
                + " administrators can log in (docs/concepts/lease-and-fencing.md#fencing)"),
        key(
            "services[].fence.hooks",
            Structure.BLOCK_LIST,
            NoDefault.OPTIONAL,
            Restart.NO,
            "commands that fence a server externally, for example through its power"
                + " supply, switch port or a cloud API (docs/how-to/hooks.md)"),
        key(
            "services[].fence.hooks[].command",
            Structure.COMMAND,
            NoDefault.REQUIRED,
            Restart.NO,
            "the program's absolute path and its arguments; it runs without a shell and"
                + " must exist at every site with a pool of this service"),
        key(
            "services[].fence.hooks[].deadline",
            new Range(Unit.DURATION, "100ms", "10m"),
            new Literal("10s"),
            Restart.NO,
            "the timeout after which the hook fails and its process group is killed"),
        key(
            "services[].fence.hooks[].when",
            oneOf("failed", "always"),
            new Literal("failed"),
            Restart.NO,
            "runs the hook only when MPP cannot verify its own fence (`failed`), or"
                + " after every fence (`always`)"),
        key(
            "services[].fence.hooks[].unreachable-is-fenced",
            Format.FLAG,
            new Literal("false"),
            Restart.NO,
            "treats an unreachable server as fenced after the hook succeeds; use this"
                + " for hooks that cut power or disable a switch port"));
  }

  private static List<Key> serverKeys() {
    return List.of(
        key(
            "services[].mysql",
            Structure.BLOCK,
            NoDefault.REQUIRED,
            Restart.YES,
            "the settings for MPP's connections to the database servers"),
        key(
            "services[].mysql.user",
            Format.TEXT,
            NoDefault.REQUIRED,
            Restart.YES,
            "the database user for MPP; `mpp mysql prepare` creates it"),
        key(
            "services[].mysql.password",
            SecretType.SECRET,
            NoDefault.REQUIRED,
            Restart.YES,
            "the password of MPP's database user; during a rotation, MPP also tries"
                + " `previous-password-file` (docs/how-to/certificates-and-passwords.md#rotate-database-passwords)"),
        key(
            "services[].mysql.schema",
            oneOf("mpp"),
            new Literal("mpp"),
            Restart.YES,
            "the schema that contains MPP's tables"),
        key(
            "services[].mysql.tls",
            oneOf("preferred", "required", "disabled", "verify-ca", "verify-identity"),
            new Literal("preferred"),
            Restart.YES,
            "the TLS mode of MPP's connections: `preferred` uses TLS if available,"
                + " `required` always uses it, `verify-ca` checks the certificate against"
                + " `ca`, and `verify-identity` also checks the host name"),
        key(
            "services[].mysql.ca",
            Format.FILE,
            NoDefault.OPTIONAL,
            Restart.YES,
            "the PEM CA certificate for `tls: verify-ca` and `verify-identity`; MySQL"
                + " generates one as ca.pem in its data directory"),
        key(
            "services[].mysql.known-servers",
            Format.PATH,
            new Literal("known-servers"),
            Restart.YES,
            "the file of server certificates accepted with `mpp mysql trust`"
                + " (docs/how-to/certificates-and-passwords.md#trust-database-server-certificates)"),
        key(
            "services[].mysql.server-public-key-file",
            Format.FILE,
            NoDefault.OPTIONAL,
            Restart.YES,
            "the servers' RSA public key for logins without TLS (public_key.pem in the"
                + " data directory)"),
        key(
            "services[].mysql.insecure-server-key",
            Format.FLAG,
            new Literal("false"),
            Restart.YES,
            "retrieves the RSA public key from servers without TLS; this exposes the"
                + " password to man-in-the-middle attacks"),
        key(
            "services[].sites",
            Structure.BLOCK_LIST,
            NoDefault.REQUIRED,
            Restart.OWN_SITE,
            "the sites that have a server pool for this service"),
        key(
            "services[].sites[].site",
            Format.SITE,
            NoDefault.REQUIRED_UNIQUE,
            Restart.OWN_SITE,
            "the name of a site other than a witness"),
        key(
            "services[].sites[].addresses",
            new ListOf(Format.IP_OR_SERVERS),
            NoDefault.REQUIRED,
            Restart.PAIR,
            "the DNS answer while this site is ACTIVE: IP addresses that route to the"
                + " ACTIVE server, or `servers` for that server's own address (docs/concepts/routing.md)"),
        key(
            "services[].sites[].pool",
            Format.POOL,
            NoDefault.REQUIRED,
            Restart.PAIR,
            "the site's database servers, as a mapping or as"
                + " `name:N;primary:HOST[:PORT];secondary:HOST[:PORT]`"),
        key(
            "services[].sites[].pool.name",
            Format.TEXT,
            NoDefault.REQUIRED,
            Restart.PAIR,
            "the pool name"),
        key(
            "services[].sites[].pool.primary",
            Format.TEXT,
            NoDefault.REQUIRED,
            Restart.PAIR,
            "the site's preferred server, as HOST[:PORT]"),
        key(
            "services[].sites[].pool.secondary",
            new ListOf(Format.TEXT),
            NoDefault.OPTIONAL,
            Restart.PAIR,
            "the site's other servers in descending priority, as HOST[:PORT]"),
        key(
            "services[].sites[].pool.read-only",
            new ListOf(Format.TEXT),
            NoDefault.OPTIONAL,
            Restart.PAIR,
            "replicas that are never promoted, such as backup or reporting servers, as"
                + " HOST[:PORT]"),
        key(
            "services[].sites[].external-replicas",
            new ListOf(Format.HOST_PORT),
            NoDefault.OPTIONAL,
            Restart.NO,
            "replicas outside the pool, which may be writable, filtered or delayed; MPP"
                + " only points them at the ACTIVE server (docs/how-to/configure-replication.md#add-an-external-replica)"));
  }

  private static List<Key> checkpointKeys() {
    return List.of(
        key(
            "checkpoints",
            Structure.BLOCK_LIST,
            NoDefault.OPTIONAL,
            Restart.PAIR,
            "network probes that let a site distinguish its own isolation from the"
                + " failure of other sites"),
        key(
            "checkpoints[].site",
            Format.SITE,
            NoDefault.REQUIRED_UNIQUE,
            Restart.PAIR,
            "the site that runs these probes"),
        key(
            "checkpoints[].interval",
            new Range(Unit.DURATION, "100ms", "10m"),
            new Literal("2s"),
            Restart.PAIR,
            "the interval between probes of each checkpoint while its target responds"),
        key(
            "checkpoints[].concurrency",
            new Range(Unit.INTEGER, "1", "1000"),
            new Literal("64"),
            Restart.PAIR,
            "the maximum number of checkpoints that are probed at once; failing checkpoints may"
                + " use half of these slots"),
        key(
            "checkpoints[].probes",
            new ListOf(Format.TEXT),
            NoDefault.REQUIRED,
            Restart.PAIR,
            "the checkpoints, each as `class:method:target:profile`, for example"
                + " `external:http:192.0.2.1:80`"),
        key(
            "profiles",
            Structure.BLOCK,
            NoDefault.OPTIONAL,
            Restart.PAIR,
            "named probe settings that checkpoints can refer to"),
        key(
                "profiles.<name>.port",
                new Range(Unit.INTEGER, "1", "65535"),
                new Derived("the method's standard port"),
                Restart.PAIR,
                "the target port")
            .onlyFor("simple", "http", "https", "mysql", "dns", "grpc"),
        key(
                "profiles.<name>.path",
                Format.HTTP_PATH,
                new Derived("/"),
                Restart.PAIR,
                "the HTTP request path")
            .onlyFor("http", "https"),
        key(
                "profiles.<name>.user",
                Format.TEXT,
                NoDefault.OPTIONAL,
                Restart.PAIR,
                "the user to log in as; if unset, the probe only reads the server greeting")
            .onlyFor("mysql"),
        key(
                "profiles.<name>.password",
                SecretType.SECRET,
                NoDefault.OPTIONAL,
                Restart.PAIR,
                "the password of `user`; required at every site that uses this profile")
            .onlyFor("mysql"),
        key(
                "profiles.<name>.query",
                Format.TEXT,
                new Derived("SELECT 1"),
                Restart.PAIR,
                "the query to run after login; an empty result set fails the probe")
            .onlyFor("mysql"),
        key(
                "profiles.<name>.name",
                Format.DNS_NAME,
                new Derived("the root zone"),
                Restart.PAIR,
                "the DNS name to query")
            .onlyFor("dns"),
        key(
                "profiles.<name>.type",
                oneOf("A", "AAAA", "CNAME", "MX", "NS", "PTR", "SOA", "SRV", "TXT"),
                new Derived("A if name is set, otherwise SOA"),
                Restart.PAIR,
                "the DNS record type to query")
            .onlyFor("dns"),
        key(
                "profiles.<name>.expect",
                Format.EXPECTED_RESPONSE,
                new Derived("any successful response"),
                Restart.PAIR,
                "the expected HTTP status (`200`, `200-399` or `2xx`) or DNS response"
                    + " (`NOERROR`, `NXDOMAIN` or record data)")
            .onlyFor("http", "https", "dns"),
        key(
                "profiles.<name>.service",
                Format.TEXT,
                new Derived("the server as a whole"),
                Restart.PAIR,
                "the service name in the gRPC health check")
            .onlyFor("grpc"),
        key(
                "profiles.<name>.tls",
                Format.FLAG,
                new Literal("false"),
                Restart.PAIR,
                "requires TLS and a certificate that is valid for the target")
            .onlyFor("mysql", "grpc"),
        key(
                "profiles.<name>.certificate",
                Format.FINGERPRINT,
                NoDefault.OPTIONAL,
                Restart.PAIR,
                "the SHA-256 fingerprint that the target's certificate must have; an"
                    + " alternative to `tls`")
            .onlyFor("mysql"),
        key(
            "profiles.<name>.timeout",
            new Range(Unit.DURATION, "50ms", "1m"),
            new Literal("4s"),
            Restart.PAIR,
            "the timeout for one probe, including name resolution"),
        key(
            "profiles.<name>.interval",
            new Range(Unit.DURATION, "100ms", "10m"),
            new Derived("the site's checkpoint interval"),
            Restart.PAIR,
            "the interval between probes"),
        key(
            "profiles.<name>.failure-thresholds",
            Format.FAILURE_THRESHOLDS,
            new Literal("1,2,3,4"),
            Restart.PAIR,
            "the numbers of consecutive failed probes at which a checkpoint becomes"
                + " OK_INFO, OK_WARN, OK_CRITICAL and FAIL"));
  }

  private static List<Key> dnsKeys() {
    return List.of(
        key(
            "dns",
            Structure.BLOCK,
            NoDefault.OPTIONAL,
            Restart.YES,
            "enables the authoritative DNS server (docs/concepts/routing.md)"),
        key(
            "dns.zone",
            Format.DOMAIN,
            NoDefault.REQUIRED,
            Restart.YES,
            "the DNS zone, without a trailing dot; it must contain every service name"),
        key(
            "dns.ttl",
            new Range(Unit.WHOLE_SECONDS, "0s", "24h"),
            new Literal("1s"),
            Restart.NO,
            "the maximum TTL of an answer; must not exceed `lease.duration`"),
        key(
            "dns.name-servers",
            Structure.BLOCK_LIST,
            NoDefault.REQUIRED,
            Restart.NO,
            "the NS records of the zone"),
        key(
            "dns.name-servers[].name",
            Format.DOMAIN,
            NoDefault.REQUIRED_UNIQUE,
            Restart.NO,
            "the name server's host name, without a trailing dot"),
        key(
            "dns.name-servers[].address",
            Format.IP,
            NoDefault.REQUIRED,
            Restart.NO,
            "the name server's IP address"),
        key(
            "dns.stale",
            oneOf("servfail", "refused", "last-known"),
            new Literal("servfail"),
            Restart.NO,
            "the response when this node's lease state is older than `lease.duration`;"
                + " dnsmasq requires `refused` (docs/concepts/routing.md)"),
        key(
            "dns.contact",
            Format.DOMAIN,
            new Derived("hostmaster.ZONE"),
            Restart.NO,
            "the contact mailbox in the SOA record; `dba.example.com` means dba@example.com"),
        key(
            "dns.read-only.label",
            Format.NAME,
            new Literal("ro"),
            Restart.NO,
            "the prefix of the read-only name, as in `ro.db.example.com`"),
        key(
            "dns.read-only.near",
            Structure.BLOCK_LIST,
            NoDefault.OPTIONAL,
            Restart.NO,
            "maps client networks to their preferred site for reads"),
        key(
            "dns.read-only.near[].site",
            Format.SITE,
            NoDefault.REQUIRED,
            Restart.NO,
            "the site name"),
        key(
            "dns.read-only.near[].networks",
            new ListOf(Format.NETWORK),
            NoDefault.OPTIONAL,
            Restart.NO,
            "the networks of the clients or their resolvers"),
        key(
            "dns.state-readers",
            new ListOf(Format.NETWORK),
            NoDefault.OPTIONAL,
            Restart.NO,
            "the networks allowed to query a service's TXT record; unrestricted if unset"),
        key(
            "dns.records",
            Format.PATH,
            NoDefault.OPTIONAL,
            Restart.NO,
            "a zone file with additional static records, excluding SOA and NS; it must"
                + " be identical at every site"),
        key(
            "dns.listen",
            Structure.BLOCK_LIST,
            NoDefault.OPTIONAL,
            Restart.OWN_SITE,
            "per-site DNS listen addresses; by default, each node listens on its own address"),
        key(
            "dns.listen[].site",
            Format.SITE,
            NoDefault.REQUIRED,
            Restart.OWN_SITE,
            "the site name"),
        key(
            "dns.listen[].addresses",
            new ListOf(Format.IP),
            NoDefault.OPTIONAL,
            Restart.OWN_SITE,
            "the addresses to listen on; `\"::\"` means all addresses"),
        key(
            "dns.rate-limit",
            new Range(Unit.INTEGER, "0", "1000000"),
            new Literal("200"),
            Restart.NO,
            "the maximum UDP responses per second for one name to one /24 (IPv4) or /56"
                + " (IPv6) network; 0 disables the limit"),
        key(
            "dns.rate-limit-exempt",
            new ListOf(Format.NETWORK),
            NoDefault.OPTIONAL,
            Restart.NO,
            "networks exempt from the rate limit; loopback is always exempt"),
        key(
            "dns.identify",
            Format.FLAG,
            new Literal("false"),
            Restart.YES,
            "returns the site name in response to NSID and `id.server` queries"),
        key(
            "dns.version",
            Format.VERSION,
            NoDefault.OPTIONAL,
            Restart.YES,
            "the response to `version.bind` queries"),
        key(
            "dns.dnssec",
            Structure.BLOCK,
            NoDefault.OPTIONAL,
            Restart.YES,
            "enables DNSSEC signing (docs/how-to/dns.md#sign-the-zone-with-dnssec)"),
        key(
            "dns.dnssec.keys",
            Format.PATH,
            NoDefault.REQUIRED,
            Restart.YES,
            "the DNSSEC key directory (mode 0700); every site needs the same keys"),
        key(
            "dns.dnssec.validity",
            new Range(Unit.DURATION, "1d", "30d"),
            new Literal("7d"),
            Restart.YES,
            "how long a signature is valid"),
        key(
            "dns.secondaries",
            Structure.BLOCK,
            NoDefault.OPTIONAL,
            Restart.YES,
            "enables zone transfers to secondary name servers (docs/how-to/dns.md#add-secondary-name-servers)"),
        key(
            "dns.secondaries.expire",
            new Range(Unit.WHOLE_SECONDS, "5s", "7d"),
            new Literal("30s"),
            Restart.YES,
            "how long a secondary serves the zone when no site is reachable; with"
                + " `dnssec`, it must exceed neither one day nor a quarter of `validity`"),
        key(
            "dns.secondaries.serial-offset",
            new Range(Unit.INTEGER, "0", "999999999"),
            new Literal("0"),
            Restart.NO,
            "an offset added to the SOA serial; increase it at every site after changing"
                + " addresses or `records`"),
        key(
            "dns.secondaries.transfers",
            new Range(Unit.INTEGER, "1", "1000"),
            new Literal("8"),
            Restart.YES,
            "the maximum number of concurrent zone transfers"),
        key(
            "dns.secondaries.servers",
            Structure.BLOCK_LIST,
            NoDefault.REQUIRED,
            Restart.YES,
            "the secondary name servers"),
        key(
            "dns.secondaries.servers[].networks",
            new ListOf(Format.NETWORK),
            NoDefault.OPTIONAL,
            Restart.YES,
            "the networks allowed to transfer the zone; if unset, any client with the"
                + " TSIG key is allowed"),
        key(
            "dns.secondaries.servers[].notify",
            new ListOf(Format.IP_PORT),
            NoDefault.OPTIONAL,
            Restart.YES,
            "the addresses that receive a NOTIFY for each new serial; the default port is 53"),
        key(
            "dns.secondaries.servers[].key",
            SecretType.TSIG_KEY,
            NoDefault.OPTIONAL,
            Restart.YES,
            "the TSIG key for transfers and NOTIFY messages; read only at startup"),
        key(
            "dns.push",
            Structure.BLOCK_LIST,
            NoDefault.OPTIONAL,
            Restart.YES,
            "records on other name servers that MPP maintains with dynamic updates"
                + " (docs/how-to/dns.md#update-a-record-on-an-existing-name-server)"),
        key(
            "dns.push[].server",
            Format.IP_PORT,
            NoDefault.REQUIRED,
            Restart.YES,
            "the primary name server of the zone; the default port is 53"),
        key(
            "dns.push[].zone",
            Format.DOMAIN,
            NoDefault.REQUIRED,
            Restart.YES,
            "the zone to update, without a trailing dot"),
        key(
            "dns.push[].service",
            Format.SERVICE,
            NoDefault.REQUIRED,
            Restart.YES,
            "the service whose addresses are published"),
        key(
            "dns.push[].name",
            Format.DOMAIN,
            new Derived("the service name"),
            Restart.YES,
            "the record name to update, which must be within `zone`"),
        key(
            "dns.push[].ttl",
            new Range(Unit.WHOLE_SECONDS, "0s", "24h"),
            new Derived("dns.ttl"),
            Restart.YES,
            "the TTL of the published records"),
        key(
            "dns.push[].withdraw",
            Format.FLAG,
            new Literal("false"),
            Restart.YES,
            "removes the addresses while the lease holder has no writable server"),
        key(
            "dns.push[].key",
            SecretType.TSIG_KEY,
            NoDefault.REQUIRED,
            Restart.YES,
            "the TSIG key that signs the updates"));
  }

  private static List<Key> publishKeys() {
    return List.of(
        key(
            "publish",
            Structure.BLOCK_LIST,
            NoDefault.OPTIONAL,
            Restart.NO,
            "the proxies and key-value stores that MPP keeps pointed at the ACTIVE "
                + "server (docs/concepts/routing.md#publishers)"),
        key(
            "publish[].name",
            Format.NAME,
            NoDefault.REQUIRED_UNIQUE,
            Restart.NO,
            "the target's name in status output and metrics"),
        key(
            "publish[].kind",
            oneOf("haproxy", "proxysql", "consul", "etcd", "redis"),
            NoDefault.REQUIRED,
            Restart.NO,
            "the target's software; use `redis` for Valkey too"),
        key(
            "publish[].service",
            Format.SERVICE,
            NoDefault.REQUIRED,
            Restart.NO,
            "the service to publish"),
        key(
            "publish[].sites",
            new ListOf(Format.SITE),
            NoDefault.OPTIONAL,
            Restart.NO,
            "the sites whose nodes update this target; if unset, all sites do, "
                + "including witnesses"),
        key(
            "publish[].address",
            new ListOf(Format.HOST_PORT),
            NoDefault.OPTIONAL,
            Restart.NO,
            "the target's HOST:PORT, required unless `socket` is set. You can list several members of "
                + "a Consul or etcd cluster, or a Redis primary and its replicas; MPP tries them in turn"),
        key(
                "publish[].socket",
                Format.PATH,
                NoDefault.OPTIONAL,
                Restart.NO,
                "the Unix socket of the runtime API on the node's own host")
            .onlyFor("haproxy"),
        key(
            "publish[].route-to",
            oneOf("servers", "addresses"),
            new Literal("servers"),
            Restart.NO,
            "whether to publish the ACTIVE server as written in its pool, or the ACTIVE"
                + " site's `addresses`"),
        key(
            "publish[].deadline",
            new Range(Unit.DURATION, "100ms", "1m"),
            new Literal("2s"),
            Restart.NO,
            "the timeout for one read or update, including the connection and the login"),
        key(
            "publish[].tls",
            Structure.BLOCK,
            NoDefault.OPTIONAL,
            Restart.NO,
            "enables TLS and verifies that the target's certificate matches `address`; "
                + "`tls: {}` uses Java's trust store"),
        key(
            "publish[].tls.ca",
            Format.PEM_FILE,
            NoDefault.OPTIONAL,
            Restart.NO,
            "the CA of the target's certificate"),
        key(
            "publish[].tls.certificate",
            Format.PEM_FILE,
            NoDefault.OPTIONAL,
            Restart.NO,
            "the client certificate, if the target requires one"),
        key(
            "publish[].tls.key",
            Format.FILE,
            NoDefault.OPTIONAL,
            Restart.NO,
            "the client certificate's private key, in unencrypted PEM format"),
        key(
                "publish[].user",
                Format.TEXT,
                NoDefault.OPTIONAL,
                Restart.NO,
                "the account at the target; required for ProxySQL")
            .onlyFor("proxysql", "etcd", "redis"),
        key(
                "publish[].password",
                SecretType.SECRET,
                NoDefault.OPTIONAL,
                Restart.NO,
                "the password of `user`, or of Redis's default user")
            .onlyFor("proxysql", "etcd", "redis"),
        key("publish[].token", SecretType.SECRET, NoDefault.OPTIONAL, Restart.NO, "the ACL token")
            .onlyFor("consul"),
        key(
                "publish[].drain",
                Format.FLAG,
                new Literal("true"),
                Restart.NO,
                "whether the proxy holds new work during a planned switchover; HAProxy "
                    + "needs version 3.0 or later")
            .onlyFor("haproxy", "proxysql"),
        key(
                "publish[].backend",
                Format.TEXT,
                new Derived("the service name"),
                Restart.NO,
                "the `backend` or `listen` section for writes")
            .onlyFor("haproxy"),
        key(
                "publish[].frontend",
                Format.TEXT,
                new Derived("the backend"),
                Restart.NO,
                "the `frontend` or `listen` section that holds new connections")
            .onlyFor("haproxy"),
        key(
                "publish[].writer-hostgroup",
                new Range(Unit.INTEGER, "0", "999999999"),
                NoDefault.REQUIRED,
                Restart.NO,
                "the hostgroup for writes")
            .onlyFor("proxysql"),
        key(
                "publish[].reader-hostgroup",
                new Range(Unit.INTEGER, "0", "999999999"),
                NoDefault.REQUIRED,
                Restart.NO,
                "the hostgroup for reads, from which MPP also copies a new writer's settings")
            .onlyFor("proxysql"),
        key(
                "publish[].key",
                Format.TEXT,
                new Derived("mysql/master/SERVICE; for redis, mysql:master:SERVICE"),
                Restart.NO,
                "the key for the ACTIVE server's HOST:PORT, and the prefix of the other keys")
            .onlyFor("consul", "etcd", "redis"),
        key(
                "publish[].datacenter",
                Format.TEXT,
                NoDefault.OPTIONAL,
                Restart.NO,
                "the Consul datacenter; if unset, the datacenter of the agent at `address`")
            .onlyFor("consul"),
        key(
                "publish[].channel",
                Format.TEXT,
                new Derived("the key"),
                Restart.NO,
                "the channel on which MPP announces a new ACTIVE server")
            .onlyFor("redis"),
        key(
                "publish[].database",
                new Range(Unit.INTEGER, "0", "65535"),
                new Literal("0"),
                Restart.NO,
                "the database number")
            .onlyFor("redis"));
  }

  private static List<Key> notificationKeys() {
    return List.of(
        key(
            "notify",
            Structure.BLOCK_LIST,
            NoDefault.OPTIONAL,
            Restart.NO,
            "the notification targets (docs/how-to/monitoring.md#send-notifications)"),
        key(
            "notify[].name",
            Format.NAME,
            NoDefault.REQUIRED_UNIQUE,
            Restart.NO,
            "the target name, which must be the same at every site"),
        key(
            "notify[].kind",
            oneOf("command", "webhook", "slack", "teams", "pagerduty", "email"),
            NoDefault.REQUIRED,
            Restart.NO,
            "the delivery method"),
        key(
            "notify[].events",
            new SomeOf(
                oneOf(
                    "failover",
                    "switchover",
                    "down",
                    "no-failover-target",
                    "single-copy",
                    "not-ready",
                    "server-failed",
                    "data-loss",
                    "rejoin",
                    "no-quorum",
                    "failsafe",
                    "isolated",
                    "address-failing",
                    "split-brain",
                    "certificate",
                    "disk",
                    "warning")),
            new Derived("all events, except switchover and warning for pagerduty"),
            Restart.NO,
            "the events to send (docs/reference/events.md)"),
        key(
            "notify[].services",
            new ListOf(Format.SERVICE),
            NoDefault.OPTIONAL,
            Restart.NO,
            "limits notifications to these services. A target that subscribes to `down`"
                + " still receives `no-quorum`. If unset, the target receives events for all"
                + " services and nodes"),
        key(
            "notify[].deadline",
            new Range(Unit.DURATION, "100ms", "1m"),
            new Literal("5s"),
            Restart.NO,
            "the timeout for one delivery attempt"),
        key(
                "notify[].ca",
                Format.PEM_FILE,
                NoDefault.OPTIONAL,
                Restart.NO,
                "the CA of the target's certificate, if Java's trust store does not contain it")
            .onlyFor("webhook", "slack", "teams", "pagerduty", "email"),
        key(
                "notify[].command",
                Structure.COMMAND,
                NoDefault.REQUIRED,
                Restart.NO,
                "the program's absolute path and its arguments; it runs without a shell and"
                    + " must exist at every site")
            .onlyFor("command"),
        key(
                "notify[].url",
                SecretType.URL_OR_SECRET,
                NoDefault.REQUIRED,
                Restart.NO,
                "the URL that receives the JSON payload; use `url-file` if the URL is secret")
            .onlyFor("webhook"),
        key(
                "notify[].key",
                SecretType.SECRET,
                NoDefault.OPTIONAL,
                Restart.NO,
                "the HMAC key that signs each request")
            .onlyFor("webhook"),
        key(
                "notify[].url",
                SecretType.SECRET,
                NoDefault.REQUIRED,
                Restart.NO,
                "the URL of the incoming webhook or workflow")
            .onlyFor("slack", "teams"),
        key(
                "notify[].url",
                Format.URL,
                new Literal("https://events.pagerduty.com/v2/enqueue"),
                Restart.NO,
                "the URL of the Events API v2")
            .onlyFor("pagerduty"),
        key(
                "notify[].key",
                SecretType.SECRET,
                NoDefault.REQUIRED,
                Restart.NO,
                "the integration's routing key")
            .onlyFor("pagerduty"),
        key(
                "notify[].encryption",
                oneOf("starttls", "tls", "none"),
                new Literal("starttls"),
                Restart.NO,
                "the encryption of the SMTP connection")
            .onlyFor("email"),
        key("notify[].host", Format.HOST, NoDefault.REQUIRED, Restart.NO, "the SMTP server")
            .onlyFor("email"),
        key(
                "notify[].port",
                new Range(Unit.INTEGER, "1", "65535"),
                new Derived("587 for starttls, 465 for tls, 25 for none"),
                Restart.NO,
                "the SMTP port")
            .onlyFor("email"),
        key("notify[].from", Format.MAILBOX, NoDefault.REQUIRED, Restart.NO, "the sender address")
            .onlyFor("email"),
        key(
                "notify[].to",
                new ListOf(Format.MAILBOX),
                NoDefault.REQUIRED,
                Restart.NO,
                "the recipient addresses")
            .onlyFor("email"),
        key(
                "notify[].user",
                Format.TEXT,
                NoDefault.OPTIONAL,
                Restart.NO,
                "the SMTP user; if unset, MPP does not authenticate")
            .onlyFor("email"),
        key(
                "notify[].password",
                SecretType.SECRET,
                NoDefault.OPTIONAL,
                Restart.NO,
                "the password of `user`")
            .onlyFor("email"));
  }

  private static List<Key> hookKeys() {
    return List.of(
        key(
            "hooks",
            Structure.BLOCK_LIST,
            NoDefault.OPTIONAL,
            Restart.NO,
            "commands to run when the ACTIVE server changes (docs/how-to/hooks.md)"),
        key(
            "hooks[].when",
            oneOf("before-switchover", "after-promotion", "after-demotion", "archive-binary-logs"),
            NoDefault.REQUIRED,
            Restart.NO,
            "the event that runs the hook; a `before-switchover` hook can reject the switchover"),
        key(
            "hooks[].command",
            Structure.COMMAND,
            NoDefault.REQUIRED,
            Restart.NO,
            "the program's absolute path and its arguments; it runs without a shell and"
                + " must exist at every site"),
        key(
            "hooks[].deadline",
            new Range(Unit.DURATION, "100ms", "10m"),
            new Literal("10s"),
            Restart.NO,
            "the timeout after which the hook's process group is killed"),
        key(
            "hooks[].services",
            new ListOf(Format.SERVICE),
            NoDefault.OPTIONAL,
            Restart.NO,
            "limits the hook to these services; if unset, it runs for all services"));
  }

  /**
   * Defines a schema entry.
   *
   * @param path the dotted key path, with {@code []} for list entries
   * @param restart whether a change requires an MPP restart
   */
  private static Key key(
      String path, ValueType type, DefaultValue defaultValue, Restart restart, String description) {
    String name = path.substring(path.lastIndexOf('.') + 1);
    return new Key(path, name, type, defaultValue, restart, List.of(), description);
  }

  private static Choice oneOf(String... words) {
    return new Choice(List.of(words));
  }
}
