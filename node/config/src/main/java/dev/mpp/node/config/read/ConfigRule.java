package dev.mpp.node.config.read;

/**
 * The messages for constraints that involve several configuration keys. {@link ConfigValidator}
 * evaluates the conditions.
 *
 * <p>Each constant has three format strings that receive the same arguments: the key within the
 * checked block (empty for the block itself), the problem, and the remedy. A leading {@code @} in
 * the problem stands for the key's full path.
 */
enum ConfigRule {
  INSECURE_WITH_TLS(
      "insecure",
      "@ cannot be true when \"tls\" is set",
      "remove insecure; tls encrypts all traffic between sites"),
  DATA_DIR_NOT_DIRECTORY("data-dir", "@ is %s, which is not a directory", "specify a directory"),
  TOO_LONG_FOR_SERVER(
      "%1$s",
      "@ has %2$s characters, but the database servers can store only %3$s",
      "use at most %3$s characters"),
  OPENID_WITHOUT_ROLES(
      "viewer",
      "@ is missing, as are operator and admin, so no user could log in",
      "list the groups for at least one role, for example operator: [dba]"),
  DEAD_MAN_EXCEEDS_LEASE(
      "",
      "unsafe timing: lease.duration must be at least dead-man.timeout +"
          + " dead-man.period + dead-man.kill-budget + lease.renew, but %s < %s + %s +"
          + " %s + %s = %s",
      "increase lease.duration or reduce the dead-man timings (\"profile: fast\""
          + " suits a 4500ms lease); the dead-man switch must stop writes before another"
          + " site can be promoted"),
  ELECTION_EXCEEDS_LEASE(
      "",
      "unsafe timing: lease.duration - lease.fence-budget - lease.renew must"
          + " exceed election.max x 1.5, but %s - %s - %s = %s, and %s x 1.5 = %s",
      "increase lease.duration or reduce election.max, so that the lease survives"
          + " a Raft leader election"),
  RENEWAL_TOO_RARE(
      "",
      "unsafe timing: lease.renew x 4 must not exceed lease.duration, but %s x 4 = %s > %s",
      "reduce lease.renew, so that the lease survives a few lost renewals"),
  FENCE_BUDGET_TOO_LONG(
      "",
      "unsafe timing: lease.fence-budget must be less than lease.duration / 2, but"
          + " %s >= %s / 2 = %s",
      "reduce lease.fence-budget or increase lease.duration"),
  ELECTION_RANGE_EMPTY(
      "election",
      "unsafe timing: election.min must be less than election.max, but %s >= %s",
      "widen the range to avoid split votes"),
  WITNESS_NEEDS_TWO_SITES(
      "sites",
      "@ has %s",
      "list at least two sites with pools in addition to the witness, or a single"
          + " site without a witness"),
  MODE_MISMATCH("mode", "@ is \"%s\", but %s listed %s require%s %s mode", "%6$s"),
  PORT_CONFLICT(
      "%s",
      "@ assigns the same port to %2$s and %3$s: %4$s", "use a different port for each listener"),
  ADDRESS_TWICE(
      "",
      "site %s has the address %s twice",
      "give each site its own address; nodes on one host fail together"),
  ADDRESS_SHARED(
      "",
      "sites %s and %s have the same address, %s",
      "give each site its own address; nodes on one host fail together"),
  PLAINTEXT_BETWEEN_SITES(
      "",
      "\"tls\" is missing, so traffic between sites would be unencrypted on these"
          + " non-loopback addresses: %s",
      "create certificates with mpp certs init and configure \"tls\", or set"
          + " \"insecure: true\" if the links are private or tunneled"),
  INSTANCES_WITH_ADDRESS(
      "address",
      "@ cannot be combined with instances",
      "remove address; the site uses the address of its first instance"),
  INSTANCE_COUNT(
      "instances",
      "@ must have two entries, but has %s",
      "list two instances, as in [{name: a, address: ...}, {name: b, address:"
          + " ...}], or replace instances with address"),
  INSTANCES_ON_WITNESS(
      "instances",
      "@ is not supported on a witness",
      "configure a second witness as a separate site"),
  INSTANCES_WITH_PATHS(
      "paths",
      "@ cannot be combined with instances",
      "remove paths; each instance has exactly one address"),
  INSTANCES_NEED_QUORUM_MODE(
      "",
      "site %s has two instances, which %s mode does not support",
      "replace instances with address, or add %3$s to use quorum mode"),
  RPO_BOUND_MISSING(
      "rpo",
      "@ is \"bounded\", but no limit is set",
      "set one or both limits: rpo: {bounded: {seconds: 10, transactions: 1000}}"),
  CLUSTER_RPO(
      "rpo",
      "@ does not apply with \"logic: cluster\"",
      "remove the key; Galera protects the data, and MPP only routes clients"),
  CLUSTER_OBSERVE(
      "observe",
      "@ does not apply with \"logic: cluster\"",
      "remove the key; MPP never changes a Galera member"),
  CLUSTER_PAIR(
      "logic",
      "@ is \"cluster\", which is not supported in a deployment with exactly two sites",
      "run garbd and an MPP witness at a third site (docs/how-to/galera.md)"),
  CLUSTER_TOO_SMALL(
      "active",
      "@ requires %s writers, but only %s servers can be writers",
      "lower the minimum, or list more members"),
  CLUSTER_UNUSED_KEY("%s", "@ has no effect with \"logic: cluster\"", "remove the key"),
  STRICT_SEMI_SYNC(
      "semi-sync-strict",
      "@ needs \"rpo: zero\", semi-sync and at least two servers",
      "set \"rpo: zero\" and \"semi-sync: true\" and list a replica, or remove this key"),
  BUDGET_POLL_INTERVAL(
      "failover-budget",
      "@ must be at least twice \"poll.interval\", because polls measure the standby's backlog",
      "raise the budget, or shorten \"poll.interval\""),
  BUDGET_LAG_LIMIT(
      "failover-budget",
      "@ must not exceed \"lag-limit\", at which the standby counts as failed",
      "lower the budget, or raise \"lag-limit\""),
  FAILSAFE_SEMI_SYNC(
      "failsafe",
      "@ needs \"logic: failover\", \"rpo: zero\" and semi-sync",
      "set \"rpo: zero\" and \"semi-sync: true\", or remove this key; a Galera cluster does not need it"),
  FAILSAFE_TOPOLOGY(
      "failsafe",
      "@ has no effect, because it needs servers at two sites and a witness or third site",
      "add the missing site, or remove this key (docs/concepts/lease-and-fencing.md#failsafe-mode)"),
  REJOIN_SEMI_SYNC(
      "auto-rejoin",
      "@ needs \"rpo: zero\", semi-sync and at least two servers to prove that a "
          + "transaction was not acknowledged",
      "set \"rpo: zero\" and \"semi-sync: true\" and list a replica, or remove this block"),
  REJOIN_ACCOUNT(
      "auto-rejoin",
      "@ uses the account of mysql.user, which must not be able to change application" + " data",
      "create a separate account (docs/how-to/rejoin-server.md#automatic-rejoin)"),
  REJOIN_SHARED_ACCOUNT(
      "auto-rejoin",
      "@ uses root or the replication account, but MPP creates, changes and drops the rejoin account",
      "choose a dedicated user, such as mpp_rejoin"),
  RPO_ZERO_NEEDS_MANAGED_REPLICATION(
      "sites",
      "@ has more than two servers with \"rpo: zero\", but MPP cannot choose the"
          + " semi-sync replica with circular replication",
      "set \"replication: managed\" and add a replication-account"),
  ACTIVE_NEEDS_CLUSTER(
      "active",
      "@ requires \"logic: cluster\"",
      "remove the key; a failover pool always has one ACTIVE server"),
  FAILBACK_IN_CLUSTER(
      "server-failback",
      "@ requires \"logic: failover\"",
      "remove the key; a cluster has no preferred server"),
  CLUSTER_SEMI_SYNC(
      "semi-sync",
      "@ cannot be enabled with \"logic: cluster\"",
      "remove the key or set it to false; a cluster handles its own replication"),
  CLUSTER_MANAGED(
      "replication",
      "@ cannot be managed with \"logic: cluster\"",
      "remove the key; a service is one Galera cluster, and asynchronous replication between clusters is not supported"),
  MANAGED_NEEDS_ACCOUNT(
      "replication",
      "@ is managed, but replication-account is missing",
      "add replication-account: {user: …, password-file: …}, an account with "
          + "REPLICATION SLAVE on every server of the service"),
  MANY_SERVERS_NEED_ACCOUNT(
      "sites",
      "@ has more than two servers, so replication is managed by default, but"
          + " replication-account is missing",
      "add replication-account: {user: repl, password-file: FILE} and run mpp"
          + " mysql prepare --all; if rpo is not zero, you can instead set \"replication:"
          + " circular\" and configure replication yourself"),
  RETRY_INTERVAL_TOO_LONG(
      "retry-interval",
      "unsafe timing: poll.retry-interval must not exceed poll.interval, but %s > %s",
      "reduce retry-interval, or remove it to use a quarter of the interval"),
  HEARTBEAT_TOO_FREQUENT(
      "interval", "@ is %s, which is too short", "use 500ms to 60s, or 0ms to disable heartbeats"),
  SERVICE_OUTSIDE_ZONE(
      "name",
      "service %s is not within the zone %s",
      "rename the service or set dns.zone to a domain that contains it"),
  CHANNEL_TLS_OFF(
      "tls",
      "@ is false although certificate files are given",
      "remove it, or remove tls-ca, tls-cert and tls-key"),
  CHANNEL_NO_CA(
      "tls-verify-identity",
      "@ has no effect without tls-ca",
      "add tls-ca: the path of the CA file on the database hosts"),
  CHANNEL_NO_KEY(
      "tls-cert",
      "@ is given without tls-key",
      "add tls-key: the path of the private key on the database hosts"),
  CHANNEL_NO_CERT(
      "tls-key",
      "@ is given without tls-cert",
      "add tls-cert: the path of the client certificate on the database hosts"),
  IGNORE_BYPASS(
      "ignore",
      "@ cannot contain READ_ONLY_BYPASS",
      "list each administrative account in admin-accounts instead"),
  IGNORE_SERIES(
      "ignore",
      "@ cannot contain SERVER_SERIES",
      "list each release series in allow-untested-series instead"),
  CA_MISSING(
      "tls",
      "@ verifies certificates, but ca is missing",
      "add ca: FILE with the CA certificate that signed the server certificates"),
  CA_UNUSED(
      "ca",
      "@ has no effect because the tls mode does not verify certificates",
      "set tls: verify-identity, or verify-ca if the certificates do not contain"
          + " the host names"),
  INSECURE_SERVER_KEY_UNUSED(
      "insecure-server-key", "@ has no effect because %s", "remove insecure-server-key"),
  REQUIRED_ACCOUNT_BLOCKED(
      "block-accounts[%s]",
      "@ is %2$s, an account that MPP requires", "list only application accounts"),
  DUPLICATE_BLOCKED_ACCOUNT("block-accounts[%s]", "@ lists %2$s twice", "keep one of the two"),
  WITNESS_POOL(
      "site",
      "@ is \"%s\", which is a witness and cannot have a pool",
      "remove this entry, or remove \"witness: true\" from the site"),
  SERVER_TWICE(
      "pool", "@ contains %s, which is also in %s.pool", "list each server in only one pool"),
  SERVER_LOOPBACK(
      "pool",
      "@ contains the loopback address %s, which other sites cannot reach",
      "use the address at which the other sites reach this server"),
  DUPLICATE_EXTERNAL_REPLICA(
      "external-replicas",
      "@ contains %s, which is already a pool member or an external replica",
      "list each server only once"),
  EXTERNAL_REPLICAS_IN_CLUSTER(
      "external-replicas",
      "@ requires \"logic: failover\"",
      "remove the key; a cluster has no single replication source"),
  OUTSIDE_CHANNELS_IN_CLUSTER(
      "outside-channels",
      "@ requires \"logic: failover\"",
      "remove the key; MPP does not support asynchronous replication into a cluster"),
  SERVER_PORT(
      "pool", "@ contains %s, which conflicts with the %s port of %s", "change one of the ports"),
  SERVERS_MIXED_WITH_ADDRESSES(
      "addresses",
      "@ combines \"servers\" with other addresses",
      "use either \"addresses: servers\" or a list of IP addresses"),
  SERVERS_NEED_IP_ADDRESSES(
      "addresses",
      "@ is \"servers\", but the pool contains host names: %s",
      "use IP addresses in the pool, because MPP returns them in DNS answers"),
  SERVICE_ADDRESS(
      "addresses",
      "@ contains %s, which is also used by %s",
      "use different addresses for each site, so that DNS can direct clients to"
          + " the ACTIVE site"),
  PROFILE_NAME(
      "",
      "%s is not a valid profile name",
      "use lower-case letters, digits and hyphens, starting with a letter;"
          + " \"default\" is reserved"),
  PROFILE_TRUST(
      "certificate",
      "@ cannot be combined with tls, which uses this host's trust store",
      "keep one of the two"),
  PROFILE_USER("%s", "@ requires a user", "add a user and its password-file, or remove this key"),
  TTL_EXCEEDS_LEASE(
      "ttl",
      "unsafe timing: dns.ttl must not exceed lease.duration, but %s > %s",
      "reduce dns.ttl, so that resolvers do not keep a failed site's address"),
  EXPIRE_EXCEEDS_SIGNATURES(
      "secondaries",
      "@ has an expire time of %s h, but DNSSEC signatures and keys allow only %s"
          + " h without a zone transfer",
      "reduce secondaries.expire (at most one day), or increase dnssec.validity"),
  SECONDARY_UNRESTRICTED(
      "",
      "%s has neither networks nor a key, so any client could transfer the zone",
      "set networks: [ADDRESS], key-file: FILE, or both"),
  PUSH_ZONE(
      "zone",
      "@ is %s, which does not contain %s",
      "change zone or name so that the name is within the zone"),
  PUSH_TWICE("server", "@ already has an entry that updates %s", "remove the duplicate"),
  MAIL_PLAIN(
      "encryption",
      "@ is none, so the password would be sent unencrypted",
      "use starttls or tls, or remove the user"),
  MAIL_USER("password", "@ requires a user", "add a user, or remove the password"),
  IMPLICIT_PAIR_MODE(
      "sites",
      "@ has two sites and no witness (pair mode): if both reach their external"
          + " checkpoints but not each other, neither can tell whether the other is down"
          + " (docs/concepts/deployments.md#topologies)",
      "%s; or accept this limitation with \"mode: pair\""),
  PRIVATE_KEY_EXPOSED(
      "key",
      "@ refers to %s, which is accessible to users other than its owner",
      "run chmod 0600 on the file; if the key may have leaked, replace it (mpp certs issue)"),
  DNS_WITNESS(
      "address",
      "@ is %s, a witness, which does not serve DNS",
      "list only sites with a pool, or run a secondary name server on that host"
          + " (dns.secondaries)"),
  SINGLE_NAME_SERVER(
      "name-servers",
      "@ has only one name server: if its site fails, clients cannot resolve the" + " service name",
      "add a name server for each site"),
  SITE_USES_HOST_NAME(
      "address",
      "@ is the host name \"%s\": a DNS failure would look like a dead site",
      "use an IP address"),
  NO_POOL("", "site %s has no pool in any service", "add a pool, or set \"witness: true\""),
  REGION_HOLDS_QUORUM(
      "sites",
      "the loss of region %s would lose the quorum, because it has %d of the %d votes",
      "add witnesses outside it until it has fewer than half (docs/how-to/regions.md)"),
  NO_EXTERNAL_CHECKPOINT(
      "checkpoints",
      "site %s has no external checkpoint, so it cannot distinguish its own"
          + " isolation from a failure of its peers and never reports GLOBAL reachability",
      "add an external checkpoint with a target outside your own networks"),
  NO_INDEPENDENT_PATH(
      "",
      "site %s has no independent-paths: the other site cannot distinguish a site"
          + " failure from an inter-site link failure, so it alerts and waits for mpp"
          + " takeover --force",
      "for automatic failover, add a witness (recommended), or add"
          + " independent-paths that avoid the inter-site link in both directions"
          + " (docs/how-to/nodes-and-sites.md#configure-independent-paths)"),
  INDEPENDENT_PATH_TRUST(
      "independent-paths",
      "@ allows automatic failover when site %s is unreachable: if these probes or"
          + " their replies use the inter-site link, a link failure causes split brain",
      "verify that the probes succeed while the link is down"
          + " (docs/how-to/nodes-and-sites.md#configure-independent-paths), or add a witness (recommended)"),
  INDEPENDENT_PATH_MODE(
      "independent-paths",
      "@ has no effect in %s mode",
      "remove the key; it applies only to pair mode"),
  INDEPENDENT_PATH_SYNTAX(
      "independent-paths[%s]",
      "@ is not a valid probe: %2$s",
      "write method:target:profile, for example icmp:203.0.113.1:default or "
          + "simple:203.0.113.1:443"),
  INDEPENDENT_PATH_LINK(
      "independent-paths[%s]",
      "@ probes %2$s, the only address at which the other site reaches this MPP node,"
          + " so it uses the inter-site link",
      "use an address on another network, such as the public address of the site's router"),
  INDEPENDENT_PATH_CANNOT_RUN(
      "independent-paths[%s]",
      "@ cannot be probed from this host, which prevents automatic failover: %2$s",
      "allow the MPP user to run this probe, or use another method"),
  ONE_SITE(
      "sites",
      "@ lists only one site, so the service cannot survive a site failure",
      "add a second site"),
  NO_SEMI_SYNC(
      "semi-sync",
      "@ is off, so \"rpo: zero\" cannot be guaranteed after a sudden site failure",
      "set \"semi-sync: true\" or \"rpo: availability\""),
  BOUNDED_SERVERS(
      "rpo",
      "@ is bounded, but in a pool of several servers MPP evaluates only the"
          + " highest-priority server, even if another has more data",
      "set \"replication: managed\" so that MPP uses the most up-to-date server,"
          + " or list one server per site"),
  OFFLINE_SERVERS(
      "fence",
      "@ enables offline-mode with more than two servers, so a standby would"
          + " reject replication connections from other servers",
      "use block-accounts, or grant the replication account CONNECTION_ADMIN on every" + " server"),
  BOUNDED_SHORT(
      "rpo",
      "@ limits data loss to %s, which is less than lease.duration + poll.interval" + " + 1s = %s",
      "allow at least %3$s seconds; otherwise MPP never fails over automatically"
          + " after a site failure, because its last observation of that site is too old"),
  POLL_TIMEOUT(
      "timeout",
      "@ is %s, longer than the interval of %s",
      "reduce the timeout or increase the interval; a slow poll delays the next"
          + " one, and the missed polls are counted as skipped"),
  INSECURE_SERVER_KEY(
      "insecure-server-key",
      "@ is true: on servers without TLS, a man-in-the-middle attacker can read"
          + " MPP's password",
      "enable TLS on the servers, or set \"server-public-key-file\""),
  UNUSED_ACCOUNT(
      "replication-account",
      "@ is not used with circular replication",
      "set replication: managed, or remove replication-account"),
  SERVER_USES_HOST_NAME(
      "pool",
      "@ has the host name \"%s\": a DNS failure would look like a server failure",
      "use an IP address"),
  ADDRESS_OF_ONE_POOL_MEMBER(
      "addresses",
      "@ contains %s, one of several servers in this pool: while another one is ACTIVE,"
          + " DNS would send writes to a read-only server",
      "use \"addresses: servers\", or a virtual IP address that routes to the ACTIVE server;"
          + " for a load balancer on that host, set address-probe.write-port"),
  ADDRESS_OF_OTHER_SITE(
      "addresses",
      "@ contains %s, a server at %s, which is read-only while %s is ACTIVE",
      "use the address of a server at %3$s, or \"addresses: servers\""),
  SERVER_ON_OTHER_SITE(
      "pool",
      "@ contains %s, which is on the host of %s: a failure of either site would"
          + " take down this server or its MPP node",
      "list each server under the site where it runs"),
  PROBE_CONCURRENCY_TOO_LOW(
      "probes",
      "@ would need %s concurrent probes if every target timed out, but failing"
          + " checkpoints are limited to %s (half of concurrency), so probes would be skipped",
      "raise concurrency, lengthen the intervals or shorten the timeouts"),
  PROBE_CANNOT_RUN(
      "probes[%s]",
      "@ is %2$s, which would always fail: %3$s",
      "allow the MPP user to run this probe, or use another method");

  private final String key;
  private final String problem;
  private final String remedy;

  ConfigRule(String key, String problem, String remedy) {
    this.key = key;
    this.problem = problem;
    this.remedy = remedy;
  }

  String formatKey(Object... arguments) {
    return key.formatted(arguments);
  }

  String formatProblem(Object... arguments) {
    return problem.formatted(arguments);
  }

  String formatRemedy(Object... arguments) {
    return remedy.formatted(arguments);
  }
}
