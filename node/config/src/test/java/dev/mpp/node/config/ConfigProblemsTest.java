package dev.mpp.node.config;

import static dev.mpp.TextAssertions.assertContains;
import static dev.mpp.TextAssertions.assertNotContains;
import static dev.mpp.TextAssertions.assertThrowsWithMessage;
import static dev.mpp.node.config.ConfigFixtures.edit;
import static dev.mpp.node.config.ConfigFixtures.minimal;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mpp.node.config.read.ConfigFile;
import dev.mpp.node.config.yaml.ConfigException;
import dev.mpp.node.config.yaml.ConfigProblem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Edits the minimal configuration and checks the text, position and remedy of each resulting error
 * or warning.
 */
class ConfigProblemsTest {
  private static final String SITE_B = "{name: b, address: 127.0.2.1}";

  @TempDir Path dir;

  @ParameterizedTest(name = "{2}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          deployment: demo|deploiment: demo|unknown key "deploiment"; did you mean "deployment"?
          deployment: demo|''|"deployment" is missing; add it
          deployment: demo|deployment: [demo]|deployment must be a single value, but is a list
          deployment: demo|deployment:|deployment has no value
          deployment: demo|deployment: demo\\nnotify: [{name: x, kind: slak}]|notify[0].kind is "slak"; did you mean "slack"?
          deployment: demo|deployment: demo\\nnotify: [{name: x, kind: slack, url: "https://h/T0P"}]|notify[0].url contains an inline url, which is not allowed; move the secret to a file
          deployment: demo|deployment: demo\\nnotify: [{name: x, kind: pagerduty, key-file: no/such}]|which is not a file; create it with mode 0600
          deployment: demo|deployment: demo\\nnotify: [{name: x, kind: webhook, url: "https://h/", event: [down]}]|unknown key "notify[0].event"; did you mean "events"?
          deployment: demo|deployment: demo\\nhooks: [{when: after-promotion, command: start}]|hooks[0].command begins with "start", which is not an absolute path
          site: a\\n|site: z\\n|site is "z", which is not one of the sites; did you mean
          site: a\\n|site: a\\ndeployment: x\\n|"deployment" is already set on line 1
          {name: b, address: 127.0.2.1}|{name: b, address: 127.0.1.1}|sites a and b have the same address
          {name: b, address: 127.0.2.1}|{name: a, address: 127.0.2.1}|sites[1].name is "a", which duplicates an earlier entry
          {name: b, address: 127.0.2.1}|{name: B_, address: 127.0.2.1}|sites[1].name is "B_", which is not a valid name
          {name: b, address: 127.0.2.1}|{name: b, address: 127.0.2.1, priority: 2000}|sites[1].priority is 2000, outside 0 to 1000
          {name: b, address: 127.0.2.1}|{name: b, address: 10.0.2.1}|traffic between sites would be unencrypted on these non-loopback addresses: 10.0.2.1
          {name: b, address: 127.0.2.1}|{name: b, address: 127.0.2.1, ports: {http: 53}}|sites[1].ports.http assigns the same port to http and dns: 53
          {name: b, address: 127.0.2.1}|{name: b, address: 127.0.2.1, ports: {http: 0}}|sites[1].ports.http is 0, outside 1 to 65535
          {name: b, address: 127.0.2.1}|{name: b, address: 127.0.2.1, instances: [{name: x, address: 127.0.2.1}, {name: y, address: 127.0.2.2}]}|sites[1].address cannot be combined with instances; remove address
          {name: b, address: 127.0.2.1}|{name: b, instances: [{name: x, address: 127.0.2.1}]}|sites[1].instances must have two entries, but has 1; list two instances
          {name: b, address: 127.0.2.1}|{name: b, instances: [{name: x, address: 127.0.2.1}, {name: x, address: 127.0.2.2}]}|sites[1].instances[1].name is "x", which duplicates an earlier entry
          {name: b, address: 127.0.2.1}|{name: b, instances: [{name: x, address: 127.0.2.1}, {name: y, address: 127.0.2.1}]}|sites[1].instances[1].address is "127.0.2.1", which duplicates an earlier entry
          {name: b, address: 127.0.2.1}|{name: b, instances: [{name: x, address: 127.0.2.1}, {name: y, address: 127.0.1.1}]}|sites a and b have the same address, 127.0.1.1
          {name: b, address: 127.0.2.1}|{name: b, instances: [{name: x, address: 127.0.2.1}, {name: y, address: 10.0.2.1}]}|traffic between sites would be unencrypted on these non-loopback addresses: 127.0.2.1, 10.0.2.1
          {name: w, address: 127.0.3.1, witness: true}|{name: w, instances: [{name: x, address: 127.0.3.1}, {name: y, address: 127.0.3.2}], witness: true}|sites[2].instances is not supported on a witness
          site: a\\n|site: a\\ninstance: x\\n|instance is invalid: site a has no instance "x"; remove --instance and the instance key
          primary:127.0.2.1:13306|primary:127.0.2.1:7403|pool contains 127.0.2.1:7403, which conflicts with the instance port of b
          {name: b, address: 127.0.2.1}, {name: w, address: 127.0.3.1, witness: true}|{name: b, instances: [{name: x, address: 127.0.2.1}, {name: y, address: 127.0.2.2}]}|site b has two instances, which pair mode does not support
          {name: b, address: 127.0.2.1}|{name: b, paths: [127.0.2.3], instances: [{name: x, address: 127.0.2.1}, {name: y, address: 127.0.2.2}]}|sites[1].paths cannot be combined with instances
          deployment: demo|deployment: demo\\nmode: pair|mode is "pair", but 3 listed sites require quorum
          , {name: w, address: 127.0.3.1, witness: true}|, {name: w, address: 127.0.3.1, witness: true, paths: [127.0.2.1]}|sites b and w have the same address, 127.0.2.1
          {site: b, addresses: [127.0.2.1]|{site: w, addresses: [127.0.2.1]|sites[1].site is "w", which is a witness and cannot have a pool
          {site: b, addresses: [127.0.2.1]|{site: q, addresses: [127.0.2.1]|services[0].sites[1].site is "q", which is not one of the sites
          {site: b, addresses: [127.0.2.1]|{site: a, addresses: [127.0.2.1]|services[0].sites[1].site is "a", which duplicates an earlier entry
          {site: b, addresses: [127.0.2.1]|{site: b, addresses: [127.0.1.1]|services[0].sites[1].addresses contains 127.0.1.1, which is also used by services[0].sites[0]
          {site: b, addresses: [127.0.2.1]|{site: b, addresses: [db.example.com]|is "db.example.com", which is not an IP address
          {site: b, addresses: [127.0.2.1]|{site: b, addresses: []|services[0].sites[1].addresses is an empty list; add at least one entry: the DNS answer
          primary:127.0.2.1:13306|primary:127.0.1.1:13306|services[0].sites[1].pool contains 127.0.1.1:13306, which is also in services[0].sites[0].pool
          primary:127.0.2.1:13306|primary:127.0.2.1:7400|pool contains 127.0.2.1:7400, which conflicts with the exchange port of b
          primary:127.0.2.1:13306|primary:127.0.2.1;primary:127.0.2.2|is not a valid pool: pool pool_b has two primaries
          pool: "name:pool_a|external-replicas: ["127.0.2.1:13306"], pool: "name:pool_a|sites[0].external-replicas contains 127.0.2.1:13306, which is already a pool member or an external replica
          pool: "name:pool_a|external-replicas: ["127.0.1.9:x"], pool: "name:pool_a|external-replicas[0] is "127.0.1.9:x", which is not a valid server address
          primary:127.0.2.1:13306|primary:127.0.2.3;secondary:127.0.2.2|services[0].sites has more than two servers, so replication is managed by default, but replication-account is missing; add replication-account
          primary:127.0.2.1:13306|secondary:127.0.2.1|is not a valid pool: pool pool_b has no primary
          primary:127.0.2.1:13306|primary:127.0.2.1;secondary:127.0.2.1|is not a valid pool: pool pool_b lists 127.0.2.1:3306 twice
          primary:127.0.2.1:13306|primary:2001:db8::1|malformed IPv6 literal; write it as [2001:db8::1]:3306
          primary:127.0.2.1:13306|primary:127.0.2.1:99999|port 99999 is outside 1-65535
          primary:127.0.2.1:13306|primary:127.0.2.1;backup:x|unknown key "backup" (name, primary, secondary, read-only); use name:N;primary:HOST
          name:pool_b;|''|the pool has no name (name:N;primary:H;…)
          "name:pool_b;primary:127.0.2.1:13306"|{name: x, primry: 127.0.2.1}|unknown key "services[0].sites[1].pool.primry"; did you mean "primary"?
          password-env: PATH|password-env: NO_SUCH_VARIABLE_HERE|password-env refers to NO_SUCH_VARIABLE_HERE, which is not set
          password-env: PATH|password-env: "not a name"|password-env is not a valid environment variable name
          password-env: PATH|password-file: none|which is not a file; create it with mode 0600
          password-env: PATH|password: hunter2|contains an inline password, which is not allowed; move the secret to a file
          , password-env: PATH|''|services[0].mysql has no password; set one of password-file
          password-env: PATH|password-env: PATH, password-file: x|services[0].mysql has two passwords
          password-env: PATH|password-env: PATH, server-public-key-file: none.pem|which is not a readable file; expected the servers' RSA public key
          password-env: PATH|password-env: PATH, tls: required, insecure-server-key: true|services[0].mysql.insecure-server-key has no effect because tls is required; remove insecure-server-key
          password-env: PATH|password-env: PATH, tls: always|services[0].mysql.tls is "always"
          password-env: PATH|password-env: PATH, schema: a-b|services[0].mysql.schema is "a-b"
          external:http:127.0.9.1:18081"]}\\n  - {site: b|external:http:127.0.9.1:none"]}\\n  - {site: b|"none" is not a profile of http: a port, default or a configured name
          {site: b, probes|{site: a, probes|checkpoints[1].site is "a", which duplicates an earlier entry
          {site: b, probes|{site: x, probes|checkpoints[1].site is "x", which is not one of the sites
          {site: b, probes|{site: b, interval: 1ms, probes|checkpoints[1].interval is 1ms, outside 100ms to 10m
          {site: b, probes|{site: b, concurrency: 0, probes|checkpoints[1].concurrency is 0, outside 1 to 1000
          {site: b, probes: ["external:http:127.0.9.1:18081"]}|{site: b, probes: []}|checkpoints[1].probes is an empty list; add at least one entry: the checkpoints, each as `class:method:target:profile`
          external:http:127.0.9.1:18081"]}\\n  - {site: b|external:htpp:127.0.9.1:80"]}\\n  - {site: b|"htpp" is not a checkpoint method (simple, http, https, mysql, dns, icmp, grpc); did you mean "http"?
          external:http:127.0.9.1:18081"]}\\n  - {site: b|extrnal:http:127.0.9.1:80"]}\\n  - {site: b|did you mean "external"?
          external:http:127.0.9.1:18081"]}\\n  - {site: b|external:http:127.0.9.1:18081", "external:http:127.0.9.1:18081"]}\\n  - {site: b|duplicates an earlier checkpoint; remove the duplicate
          mysql: {user|fence: {block-accounts: [app]}\\n    mysql: {user|services[0].fence.block-accounts[0] is "app", which is not a valid account; use user@host
          mysql: {user|fence: {block-accounts: ["app@%", "app@%"]}\\n    mysql: {user|services[0].fence.block-accounts[1] lists app@% twice; keep one
          mysql: {user|fence: {block-accounts: ["mppfence@localhost"]}\\n    mysql: {user|is mppfence@localhost, an account that MPP requires; list only application accounts
          mysql: {user|fence: {block-acounts: ["app@%"]}\\n    mysql: {user|unknown key "services[0].fence.block-acounts"; did you mean "block-accounts"?
          mysql: {user|fence: {offline-mode: y}\\n    mysql: {user|services[0].fence.offline-mode is "y"; write true or false
          mysql: {user|rpo: availability\\n    semi-sync-strict: true\\n    mysql: {user|services[0].semi-sync-strict needs "rpo: zero"
          mysql: {user|rpo: availability\\n    failsafe: true\\n    mysql: {user|services[0].failsafe needs "logic: failover", "rpo: zero"
          mysql: {user|rpo: availability\\n    auto-rejoin: {user: rejoin, password-env: PATH}\\n    mysql: {user|services[0].auto-rejoin needs "rpo: zero"
          mysql: {user|auto-rejoin: {user: mpp, password-env: PATH}\\n    mysql: {user|services[0].auto-rejoin uses the account of mysql.user
          mysql: {user|auto-rejoin: {user: root, password-env: PATH}\\n    mysql: {user|services[0].auto-rejoin uses root
          mysql: {user|rpo: half\\n    mysql: {user|services[0].rpo is "half"; choose one of zero, bounded, availability
          mysql: {user|rpo: bounded\\n    mysql: {user|services[0].rpo is "bounded", but no limit is set; set one or both limits: rpo: {bounded: {seconds: 10, transactions: 1000}}
          mysql: {user|rpo: {bounded: {}}\\n    mysql: {user|services[0].rpo is "bounded", but no limit is set; set one or both limits: rpo: {bounded:
          mysql: {user|rpo: {bound: {seconds: 5}}\\n    mysql: {user|unknown key "services[0].rpo.bound"; did you mean "bounded"?
          mysql: {user|rpo: {bounded: {seconds: 10s}}\\n    mysql: {user|services[0].rpo.bounded.seconds is "10s", which is not a whole number; write a value from 1 to 86400
          mysql: {user|rpo: {bounded: {transactions: -1}}\\n    mysql: {user|services[0].rpo.bounded.transactions is "-1", which is not a whole number
          mysql: {user|rpo: {bounded: {seconds: 9}}\\n    logic: cluster\\n    mysql: {user|services[0].rpo does not apply with "logic: cluster"
          mysql: {user|observe: true\\n    logic: cluster\\n    mysql: {user|services[0].observe does not apply with "logic: cluster"
          mysql: {user|outside-channels: [feed]\\n    logic: cluster\\n    mysql: {user|services[0].outside-channels requires "logic: failover"
          mysql: {user|outside-channels: ["a b"]\\n    mysql: {user|outside-channels[0] is "a b", which is not a valid channel name
          mysql: {user|active: 9..9\\n    logic: cluster\\n    mysql: {user|services[0].active requires 9 writers
          mysql: {user|fence: {hooks: [{command: [power-off]}]}\\n    mysql: {user|services[0].fence.hooks[0].command begins with "power-off", which is not an absolute path; use a list
          mysql: {user|fence: {hooks: [{deadline: 5s}]}\\n    mysql: {user|"services[0].fence.hooks[0].command" is missing; add it
          mysql: {user|fence: {hooks: [{command: []}]}\\n    mysql: {user|services[0].fence.hooks[0].command is an empty list; add at least one entry: the program's absolute path
          mysql: {user|fence: {hooks: [{command: [/bin/true], deadline: 1h}]}\\n    mysql: {user|services[0].fence.hooks[0].deadline is 1h, outside 100ms to 10m
          mysql: {user|fence: {hooks: [{command: [/bin/true], when: never}]}\\n    mysql: {user|services[0].fence.hooks[0].when is "never"; choose one of failed, always
          mysql: {user|fence: {hooks: [{command: [/no/such/program]}]}\\n    mysql: {user|begins with /no/such/program, which is missing or not executable on this host; install the program at every site that may run it
          mysql: {user|replication: manged\\n    mysql: {user|services[0].replication is "manged"; did you mean "managed"
          mysql: {user|replication: managed\\n    mysql: {user|replication is managed, but replication-account is missing; add replication-account
          mysql: {user|replication: managed\\n    replication-account: {user: repl}\\n    mysql: {user|services[0].replication-account has no password; set one of password-file
          mysql: {user|replication: managed\\n    replication-account: {user: repl, password: hunter2}\\n    mysql: {user|contains an inline password, which is not allowed
          mysql: {user|replication: managed\\n    replication-account: {user: "re pl", password-env: PATH}\\n    mysql: {user|is "re pl", which is not a valid user name
          mysql: {user|replication: managed\\n    replication-account: {user: repl, password-env: PATH, tsl: true}\\n    mysql: {user|did you mean "tls"?
          mysql: {user|logic: cluster\\n    rpo: availability\\n    replication: managed\\n    replication-account: {user: repl, password-env: PATH}\\n    mysql: {user|services[0].replication cannot be managed with "logic: cluster"
          """)
  void reportsProblemForInvalidEdit(String from, String to, String expected) throws Exception {
    var problems =
        ConfigFixtures.problemsAfterEdit(
            dir, from.replace("\\n", "\n"), to == null ? "" : to.replace("\\n", "\n"));
    assertTrue(
        problems.stream().anyMatch(p -> (p.message() + "; " + p.remedy()).contains(expected)),
        problems.toString());
    assertNotContains(problems.toString(), "hunter2");
  }

  /**
   * The remedy must not suggest giving the file to the user who runs the check, because the service
   * would lose access.
   */
  @Test
  void distinguishesUnreadableKeyFromMissingKey() throws Exception {
    Path key = Path.of("/proc/sys/vm/drop_caches"); // unreadable even for root
    assumeTrue(
        Files.isRegularFile(key) && !Files.isReadable(key),
        "needs an unprivileged user, because root can read every file");
    reportsProblemForInvalidEdit(
        "password-env: PATH",
        "password-env: PATH, server-public-key-file: " + key,
        "which user %s cannot read; make the file readable by the MPP user"
            .formatted(System.getProperty("user.name")));
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          lease: {duration: 4s}|lease.duration must be at least dead-man.timeout + dead-man.period + dead-man.kill-budget + lease.renew, but 4s < 2s + 1s + 1s + 500ms = 4500ms
          lease: {duration: 5s}|lease.duration - lease.fence-budget - lease.renew must exceed election.max x 1.5, but 5s - 1500ms - 500ms = 3s, and 2s x 1.5 = 3s
          lease: {renew: 2s}|lease.renew x 4 must not exceed lease.duration, but 2s x 4 = 8s > 6s
          lease: {fence-budget: 3s}|lease.fence-budget must be less than lease.duration / 2, but 3s >= 6s / 2 = 3s
          election: {min: 2s}|election.min must be less than election.max, but 2s >= 2s
          lease: {drift: 0.2}|lease.drift is 0.2, outside 0 to 0.1
          lease: {duration: 6}|lease.duration is 6 without a unit; write 6ms or 6s
          lease: {profile: quick}|lease.profile is "quick"; choose one of default, fast, wan
          lease: [6s]|lease must be a mapping, but is a list
          dead-man: {timeout: 1500ms}|dead-man.timeout is 1500ms, but must be a whole number of seconds; write 2s
          dead-man: {timeout: never}|dead-man.timeout is "never", which is not a duration
          insecure: 1|insecure is "1"; write true or false
          profiles: {default: {port: 80}}|profiles.default is not a valid profile name
          profiles: {web: {pth: /}}|unknown key "profiles.web.pth"; did you mean "path"?
          profiles: {web: {expect: 99}}|profiles.web.expect is "99", which is not an HTTP status
          profiles: {ns: {type: AAA}}|profiles.ns.type is "AAA"; did you mean "AAAA"?
          profiles: {ns: {name: "a b"}}|profiles.ns.name is "a b", which is not a DNS name
          profiles: {db: {user: ro}}|profiles.db has no password; set one of password-file
          profiles: {db: {user: ro, password: hunter2}}|profiles.db.password contains an inline password, which is not allowed
          profiles: {db: {password-env: PATH}}|profiles.db.password-env requires a user
          profiles: {db: {query: SELECT 2}}|profiles.db.query requires a user
          profiles: {web: {path: ok}}|profiles.web.path is "ok", which is not a path
          data-dir: mpp.yml|which is not a directory
          dns: {zone: other.test, name-servers: [{name: ns.other.test, address: 127.0.1.1}]}|service db.example.com is not within the zone other.test
          dns: {zone: example.com, ttl: 7s, name-servers: [{name: ns.example.com, address: 127.0.1.1}]}|dns.ttl must not exceed lease.duration, but 7s > 6s
          dns: {zone: example.com, ttl: 500ms, name-servers: [{name: ns.example.com, address: 127.0.1.1}]}|dns.ttl is 500ms, but must be a whole number of seconds; write 1s
          dns: {zone: example.com}|"dns.name-servers" is missing
          dns: {zone: example.com, name-servers: [{name: ns.example.com, address: 127.0.1.1}], stale: own-site}|dns.stale is "own-site"; choose one of servfail, refused, last-known
          dns: {zone: example.com, name-servers: [{name: ns.example.com, address: 127.0.1.1}], state-readers: [10.0.0.1/8]}|address bits set beyond its prefix length
          dns: {zone: example.com, name-servers: [{name: ns.example.com, address: 127.0.1.1}], read-only: {near: [{site: zz, networks: [10.0.0.0/8]}]}}|which is not one of the sites
          read-lag-limit: 10ms|read-lag-limit is 10ms
          dns: {zone: example.com, name-servers: [{name: ns.example.com, address: 127.0.1.1}], records: missing.zone}|which cannot be read; specify a readable
          dns: {zone: example.com, name-servers: [{name: ns.example.com, address: 127.0.1.1}], records: mpp.yml}|dns.records cannot be served:
          dns: {zone: example.com, name-servers: [{name: ns.example.com, address: 127.0.1.1}], rate-limit: many}|dns.rate-limit is "many"
          dns: {zone: example.com, name-servers: [{name: ns.example.com, address: 127.0.1.1}], listen: [{site: a, addresses: [localhost]}]}|which is not an IP address
          profiles: {a: &a {port: 1}, b: *b}|this alias does not refer to a complete value
          """)
  void reportsProblemForInvalidAddedLine(String line, String expected) throws Exception {
    var problems =
        ConfigFixtures.problemsAfterEdit(dir, "deployment: demo", "deployment: demo\n" + line);
    assertTrue(
        problems.stream().anyMatch(p -> (p.message() + "; " + p.remedy()).contains(expected)),
        problems.toString());
    assertTrue(problems.stream().anyMatch(p -> p.line() <= 7), problems.toString());
  }

  @Test
  void rejectsRetryIntervalAbovePollInterval() throws Exception {
    String poll = "interval: 1s, retry-interval: 2s";
    String expected = "poll.retry-interval must not exceed poll.interval, but 2s > 1s";
    var problems =
        ConfigFixtures.problemsAfterEdit(
            dir, "    mysql: ", "    poll: {" + poll + "}\n    mysql: ");
    assertEquals(1, problems.size(), problems.toString());
    assertContains(problems.getFirst().message(), expected);
  }

  @ParameterizedTest(name = "{0} {1}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          http:192.0.2.1:p|query: SELECT 2, user: ro, password-env: PATH|profile "p" sets user, password, query, which the http method does not support (supported keys: port, path, expect, timeout, interval, failure-thresholds)
          simple:192.0.2.1:p|path: /x|profile "p" sets path, which the simple method does not support
          icmp:192.0.2.1:p|name: example.com|profile "p" sets name, which the icmp method does not support (supported keys: timeout, interval, failure-thresholds)
          icmp:192.0.2.1:p|port: 80|profile "p" specifies a port, but icmp does not use ports
          dns:192.0.2.1:p|expect: 200|profile "p" expects "200", but the dns method requires NOERROR, NXDOMAIN or record data
          https:192.0.2.1:p|expect: NOERROR|profile "p" expects "NOERROR", but the https method requires an HTTP status: 200, 200-399 or 2xx
          mysql:192.0.2.1:p|tls: true|profile "p" sets tls without a user
          grpc:192.0.2.1:p|service: x|grpc has no default port; name one in the profile
          mysql:192.0.2.1:p|user: ro, password-env: NO_SUCH_VARIABLE_HERE|profiles.p.password-env refers to NO_SUCH_VARIABLE_HERE, which is not set
          """)
  void rejectsProfileThatDoesNotMatchMethod(String probe, String keys, String expected)
      throws Exception {
    String text =
        edit(
            minimal(),
            "external:http:127.0.9.1:18081\"]}\n  - {site: b",
            "external:" + probe + "\"]}\n  - {site: b");
    String withProfile = text + "\nprofiles: {p: {" + keys + "}}\n";
    var problems = assertThrows(ConfigException.class, () -> ConfigFixtures.load(dir, withProfile));
    assertContains(problems.problems().toString(), expected);
  }

  @Test
  void warnsOfOfflineModeWithChainedReplication() throws Exception {
    String offline = edit(minimal(), "    mysql:", "    fence: {offline-mode: true}\n    mysql:");
    assertEquals(List.of(), ConfigFixtures.load(dir, offline).warnings());
    String withThirdServer =
        edit(
            edit(
                edit(offline, "[127.0.2.1]", "servers"),
                "127.0.2.1:13306",
                "127.0.2.1:13306;secondary:127.0.2.2"),
            "    mysql:",
            "    replication-account: {user: repl, password-env: PATH}\n    mysql:");
    assertContains(
        ConfigFixtures.load(dir, withThirdServer).warnings().toString(), "enables offline-mode");
  }

  /** A secret that only another site's probes use need not exist on this host. */
  @Test
  void requiresSecretOnlyAtSiteThatUsesIt() throws Exception {
    String text =
        edit(
            minimal(),
            "{site: b, probes: [\"",
            "{site: b, probes: [\"edge:mysql:192.0.2.1:db\", \"");
    String withProfile = text + "\nprofiles: {db: {user: ro, password-file: only/at/b}}\n";
    assertEquals(List.of(), ConfigFixtures.load(dir, withProfile).warnings());
    Path file = ConfigFixtures.write(dir, withProfile);
    assertTrue(
        assertThrows(ConfigException.class, () -> ConfigFile.load(file, Optional.of("b")))
            .problems()
            .toString()
            .contains("which is not a file"));
  }

  @Test
  void warnsOfLocalCheckpointsThatHostCannotRun() throws Exception {
    Path file = ConfigFixtures.write(dir, minimal());
    var warnings =
        ConfigFile.load(
                file, Optional.empty(), Optional.empty(), spec -> Optional.of("no capability"))
            .warnings();
    assertEquals(1, warnings.size(), warnings.toString());
    assertContains(warnings.getFirst().message(), "which would always fail: no capability");
  }

  @Test
  void rejectsSingleSiteWithWitness() throws Exception {
    assertContains(
        ConfigFixtures.problemsAfterEdit(dir, ", " + SITE_B, "").toString(),
        "sites has only one site and a witness");
  }

  @Test
  void warnsOfImplicitPairMode() throws Exception {
    String witness = ", {name: w, address: 127.0.3.1, witness: true}";
    String warned = ConfigFixtures.warningsAfterEdit(dir, witness, "").toString();
    assertContains(
        warned,
        "has two sites and no witness (pair mode): if both reach",
        "site b has no independent-paths",
        "add a witness (recommended)");
    String accepted =
        ConfigFixtures.warningsAfterEdit(dir, witness + "]", "]\nmode: pair").toString();
    assertNotContains(accepted, "has two sites and no witness");
  }

  @Test
  void reportsExactLineAndColumn() throws Exception {
    ConfigProblem problem =
        ConfigFixtures.problemsAfterEdit(dir, SITE_B, "{name: b, addres: x}").getLast();
    assertEquals(dir.resolve("mpp.yml").toString(), problem.file());
    assertEquals(List.of(3, 50), List.of(problem.line(), problem.column()));
  }

  @Test
  void warnsOfRiskySettings() throws Exception {
    assertWarning("primary:127.0.2.1:13306", "primary:db.b.test", "has the host name");
    assertWarning(
        "  - {site: b, probes: [\"external:",
        "  - {site: b, probes: [\"edge:",
        "site b has no external checkpoint");
    assertWarning(
        "{site: b, probes: [",
        "{site: b, concurrency: 2, probes: [\"edge:simple:192.0.2.1:1\", ",
        "would need 2 concurrent probes if every target timed out, but failing"
            + " checkpoints are limited to 1");
    assertWarning(
        "    mysql: ",
        "    poll: {interval: 30s, timeout: 40s}\n    mysql: ",
        "poll.timeout is 40s, longer than the interval of 30s");
    assertWarning("    mysql: ", "    semi-sync: false\n    mysql: ", "semi-sync is off");
    assertWarning("127.0.3.1, witness: true", "127.0.3.1", "site w has no pool in any service");
    assertWarning(SITE_B, "{name: b, address: localhost}", "");
    String dns =
        "dns: {zone: example.com, name-servers: [{name: a.example.com, address: 127.0.1.1}%s]}\n"
            + "checkpoints:";
    String witness = ", {name: w.example.com, address: 127.0.3.1}";
    assertWarning("checkpoints:", dns.formatted(witness), "a witness, which does not serve DNS");
    assertWarning("checkpoints:", dns.formatted(""), "has only one name server");
  }

  @Test
  void warnsIfTheLossOfOneRegionWouldLoseTheQuorum() throws Exception {
    String siteB = "{name: b, address: 127.0.2.1, region: east}";
    assertWarning(SITE_B, siteB, "");
    assertWarning(
        SITE_B,
        siteB + ", {name: v, address: 127.0.4.1, witness: true, region: east}",
        "the loss of region east would lose the quorum, because it has 2 of the 4 votes");
  }

  private void assertWarning(String from, String to, String expected) throws Exception {
    var warnings = ConfigFixtures.warningsAfterEdit(dir, from, to);
    assertEquals(expected.isEmpty() ? 0 : 1, warnings.size(), warnings.toString());
    warnings.forEach(w -> assertTrue(w.message().contains(expected), warnings.toString()));
  }

  @Test
  void warnsOfWorldReadablePasswordFile() throws Exception {
    ConfigFixtures.writeSecret(dir, "hunter2", "rw-r--r--");
    var warnings =
        ConfigFixtures.warningsAfterEdit(dir, "password-env: PATH", "password-file: secrets/mpp");
    assertContains(warnings.toString(), "which is world-readable");
    assertNotContains(warnings.toString(), "hunter2");
  }

  @Test
  void siteWithoutPoolNeedsNoPassword() throws Exception {
    String text = edit(minimal(), "password-env: PATH", "password-file: none");
    var loaded = ConfigFile.load(ConfigFixtures.write(dir, text), Optional.of("w"));
    assertEquals(List.of(), loaded.warnings());
  }

  @Test
  void brokenYamlDoesNotQuoteTheLine() throws Exception {
    for (String text : List.of("a: \"hunter2", "\ta: hunter2", "x: 1\n  y: hunter2: z", "", "[]")) {
      Path file = ConfigFixtures.write(dir, text);
      ConfigException failure =
          assertThrows(ConfigException.class, () -> ConfigFile.load(file, Optional.empty()));
      assertEquals(1, failure.problems().size(), failure.toString());
      assertNotContains(failure.getMessage(), "hunter2");
    }
  }

  @Test
  void rejectsMissingAndBinaryFiles() throws Exception {
    Path missing = dir.resolve("none.yml");
    assertThrowsWithMessage(
        ConfigException.class,
        () -> ConfigFile.load(missing, Optional.empty()),
        "there is no such file");
    Path binary = Files.write(dir.resolve("b.yml"), new byte[] {(byte) 0xff, (byte) 0xfe, 0});
    assertThrowsWithMessage(
        ConfigException.class, () -> ConfigFile.load(binary, Optional.empty()), "must be UTF-8");
  }

  @Test
  void validatesIndependentPaths() throws Exception {
    String site = "address: 127.0.2.1";
    String paths = site + ", independent-paths: ";
    assertContains(
        ConfigFixtures.problemsAfterEdit(dir, site, paths + "['192.0.2.1', 'simple:127.0.2.1:80']")
            .toString(),
        "independent-paths[0] is not a valid probe",
        "write method:target:profile",
        "independent-paths[1] probes 127.0.2.1");
    assertContains(
        ConfigFixtures.warningsAfterEdit(dir, site, paths + "['icmp:[2001:db8::1]:default']")
            .toString(),
        "has no effect in quorum mode");
  }
}
