package dev.mpp.cli.dns;

import dev.mpp.checkpoints.dns.DnsClient;
import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.node.config.DnsConfig;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.resolve.DnsServerOptions.Server;
import dev.mpp.node.resolve.HostPort;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.xbill.DNS.DClass;
import org.xbill.DNS.DNSKEYRecord;
import org.xbill.DNS.DNSSEC;
import org.xbill.DNS.DSRecord;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.RRSIGRecord;
import org.xbill.DNS.RRset;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;
import org.xbill.DNS.TextParseException;
import org.xbill.DNS.Type;

/**
 * Checks the answers of a deployment's name servers and of its parent zone against the
 * configuration. An instance collects the results of one run on one thread.
 */
final class DnsCheck {
  private static final CheckId ANSWERS = new CheckId("ANSWERS");
  private static final CheckId DELEGATION = new CheckId("DELEGATION");
  private static final CheckId DNSSEC_KEYS = new CheckId("DNSSEC_KEYS");
  private static final CheckId DNSSEC_SIGNATURES = new CheckId("DNSSEC_SIGNATURES");
  private static final CheckId GLUE = new CheckId("GLUE");
  private static final CheckId NAME_SERVER = new CheckId("NAME_SERVER");
  private static final CheckId NS_RECORDS = new CheckId("NS_RECORDS");
  private static final CheckId PARENT_DS = new CheckId("PARENT_DS");
  private static final CheckId SECONDARY = new CheckId("SECONDARY");

  static final Duration TIMEOUT = Duration.ofSeconds(2);
  private static final int MAX_PARENT_SERVERS = 4;
  private static final Duration MIN_SIGNATURE_LIFETIME = Duration.ofHours(12);
  private static final Set<Integer> SUPPORTED_DIGESTS =
      Set.of(DNSSEC.Digest.SHA1, DNSSEC.Digest.SHA256, DNSSEC.Digest.SHA384);

  private final Name zone;
  private final List<DnsConfig.NameServer> configured;
  private final List<Finding> results = new ArrayList<>();

  DnsCheck(Name zone, List<DnsConfig.NameServer> configured) {
    this.zone = zone;
    this.configured = configured;
  }

  /**
   * Runs all checks.
   *
   * @param resolver the recursive resolver; empty to skip the delegation checks
   * @param now the wall-clock time for validating signatures
   * @throws IllegalArgumentException if the configuration has no {@code dns:} section
   */
  static List<Finding> run(
      MppConfig config, List<Server> servers, Optional<InetSocketAddress> resolver, Instant now) {
    if (config.dns().isEmpty()) {
      throw new IllegalArgumentException("the configuration has no dns: section");
    }
    DnsConfig dns = config.dns().get();
    DnsCheck check = new DnsCheck(parseName(dns.zone()), dns.nameServers());
    List<Server> alive = servers.stream().filter(check::checkAuthoritative).toList();
    List<Name> services = new ArrayList<>();
    for (ServiceConfig s : config.services()) {
      services.add(parseName(s.name().name()));
      for (int type : List.of(Type.A, Type.AAAA)) {
        check
            .checkConsistentAnswers(alive, services.getLast(), type)
            .ifPresent(
                expectedAddresses ->
                    check.checkSecondariesAndPushTargets(dns, s, type, expectedAddresses));
      }
    }
    Optional<DnsClient> client = resolver.map(a -> new DnsClient(a, TIMEOUT));
    boolean signed = dns.dnssec().isPresent();
    Set<DNSKEYRecord> keys = check.checkPublishedKeys(alive, services, signed, now);
    client.ifPresent(c -> check.checkParentDs(c, keys, signed));
    client.ifPresentOrElse(
        check::checkDelegation,
        () ->
            check.results.add(
                Finding.notChecked(
                    DELEGATION,
                    "delegation not checked",
                    "the parent zone needs" + check.delegationRecords())));
    return check.results;
  }

  List<Finding> results() {
    return results;
  }

  static Name parseName(String text) {
    try {
      return Name.fromString(text, Name.root);
    } catch (TextParseException e) {
      throw new IllegalArgumentException(text + ": " + e.getMessage(), e);
    }
  }

  /**
   * Records and returns whether the server answers authoritatively, with EDNS, over both UDP and
   * TCP. If so, also checks its NS records.
   */
  private boolean checkAuthoritative(Server server) {
    DnsClient client = new DnsClient(server.address(), TIMEOUT);
    int before = results.size();
    for (String transport : List.of("UDP", "TCP")) {
      String endpoint = server.displayName() + " over " + transport;
      try {
        Message query = DnsClient.newQuery(zone, Type.SOA, false);
        Message response =
            (transport.equals("TCP") ? client.queryTcp(query) : client.queryUdp(query)).message();
        if (response.getRcode() != Rcode.NOERROR || !response.getHeader().getFlag(Flags.AA)) {
          results.add(
              Finding.error(
                  NAME_SERVER,
                  "%s: %s for %s SOA, not an authoritative answer"
                      .formatted(endpoint, Rcode.string(response.getRcode()), zone),
                  "check that MPP runs there with this dns section"));

        } else if (response.getOPT() == null) {
          results.add(
              Finding.error(
                  NAME_SERVER,
                  endpoint + ": answers without EDNS",
                  "a device on the network path is rewriting DNS messages"));

        } else {
          results.add(
              Finding.passed(NAME_SERVER, "%s: authoritative for %s".formatted(endpoint, zone)));
        }
      } catch (IOException e) {
        results.add(
            Finding.error(
                NAME_SERVER,
                "%s: %s".formatted(endpoint, e.getMessage()),
                "check that MPP is running and that firewalls allow port %d %s"
                    .formatted(server.address().getPort(), transport)));
      }
    }
    boolean ok = results.stream().skip(before).allMatch(Finding::hasPassed);
    if (ok) {
      checkNsRecords(server, client);
    }
    return ok;
  }

  private void checkNsRecords(Server server, DnsClient client) {
    try {
      Set<String> answers = extractRdata(query(client, zone, Type.NS, false), zone, Type.NS);
      if (!answers.equals(configuredNsNames())) {
        results.add(
            Finding.error(
                NS_RECORDS,
                "%s: returns NS %s, but the configuration has %s"
                    .formatted(server.displayName(), answers, configuredNsNames()),
                "use the same dns.name-servers at every site"));
      }
    } catch (IOException e) {
      results.add(
          Finding.error(NS_RECORDS, "%s: %s".formatted(server.displayName(), e.getMessage()), ""));
    }
  }

  /** Returns the configured name servers in lower case with a trailing dot, as in DNS answers. */
  private Set<String> configuredNsNames() {
    return configured.stream()
        .map(n -> n.name().toLowerCase(Locale.ROOT) + ".")
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /**
   * Collects matching records from all sections, because a parent that also serves the zone returns
   * an answer instead of a referral.
   */
  private static Set<String> extractRdata(Message response, Name owner, int type) {
    return Stream.of(Section.ANSWER, Section.AUTHORITY, Section.ADDITIONAL)
        .flatMap(section -> response.getSection(section).stream())
        .filter(r -> r.getType() == type && r.getName().equals(owner))
        .map(Record::rdataToString)
        .map(text -> text.toLowerCase(Locale.ROOT))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  // ---- Service records ----

  /**
   * Checks that all servers give the same answer. Retries once, because servers see a concurrent
   * role change at slightly different times.
   *
   * @return the addresses, if the answers agree and are not empty
   */
  private Optional<Set<String>> checkConsistentAnswers(
      List<Server> servers, Name service, int type) {
    Map<String, Set<String>> answers = queryEachServer(servers, service, type);
    if (Set.copyOf(answers.values()).size() > 1) {
      answers = queryEachServer(servers, service, type);
    }
    Collection<Set<String>> distinctAnswers = Set.copyOf(answers.values());
    String subject = service.toString(true) + " " + Type.string(type);
    if (distinctAnswers.size() > 1) {
      results.add(
          Finding.error(
              ANSWERS,
              "%s: the name servers disagree: %s".formatted(subject, answers),
              "a site is isolated or runs a different configuration (mpp list site)"));
    } else if (distinctAnswers.contains(Set.of("SERVFAIL"))) {
      results.add(
          Finding.error(
              ANSWERS,
              subject + ": SERVFAIL from all name servers",
              "no site serves this name, or all lease store copies are stale (mpp status)"));
    } else if (!answers.isEmpty() && !distinctAnswers.contains(Set.<String>of())) {
      results.add(
          Finding.passed(
              ANSWERS,
              "%s: all name servers return %s"
                  .formatted(subject, distinctAnswers.iterator().next())));
      return distinctAnswers.stream().findFirst();
    }
    return Optional.empty();
  }

  /**
   * Checks the service's addresses at secondaries and push targets. REFUSED is no error because
   * hidden servers refuse queries.
   */
  private void checkSecondariesAndPushTargets(
      DnsConfig dns, ServiceConfig service, int type, Set<String> expectedAddresses) {
    Stream<Map.Entry<String, String>> secondaries =
        dns.secondaries().stream()
            .flatMap(all -> all.servers().stream())
            .flatMap(
                s -> s.notified().stream().map(target -> Map.entry(target, service.name().name())));
    Stream<Map.Entry<String, String>> pushed =
        dns.push().stream()
            .filter(p -> p.service().equals(service.name()))
            .map(p -> Map.entry(p.server(), p.name()));
    for (var copy : Stream.concat(secondaries, pushed).toList()) {
      Server target = new Server(copy.getKey(), HostPort.parseLiteral(copy.getKey(), 53));
      Set<String> answers =
          queryEachServer(List.of(target), parseName(copy.getValue()), type)
              .values()
              .iterator()
              .next();
      String subject =
          "%s %s: %s returns %s"
              .formatted(copy.getValue(), Type.string(type), target.hostAndPort(), answers);
      if (answers.equals(expectedAddresses)) {
        results.add(Finding.passed(SECONDARY, subject));
      } else if (answers.contains("REFUSED")) {
        results.add(
            Finding.notChecked(
                SECONDARY, subject, "query that name server from a host that it answers"));
      } else {
        results.add(
            Finding.error(
                SECONDARY,
                "%s, expected %s".formatted(subject, expectedAddresses),
                "check mpp status and that name server's log, or force a zone transfer"));
      }
    }
  }

  /**
   * Returns each name server's record data, keyed by server name. A failed query yields its
   * response code or error message instead.
   */
  private static Map<String, Set<String>> queryEachServer(
      List<Server> servers, Name service, int type) {
    Map<String, Set<String>> answers = new LinkedHashMap<>();
    for (Server server : servers) {
      try {
        Message response = query(new DnsClient(server.address(), TIMEOUT), service, type, false);
        boolean ok = response.getRcode() == Rcode.NOERROR;
        answers.put(
            server.name(),
            ok ? extractRdata(response, service, type) : Set.of(Rcode.string(response.getRcode())));
      } catch (IOException e) {
        answers.put(server.name(), Set.of(String.valueOf(e.getMessage())));
      }
    }
    return answers;
  }

  // ---- Delegation ----

  private void checkDelegation(DnsClient resolver) {
    try {
      Message response = query(resolver, zone, Type.NS, true);
      Set<String> answers = extractRdata(response, zone, Type.NS);
      if (answers.isEmpty()) {
        results.add(
            Finding.error(
                DELEGATION,
                "%s is not delegated: the resolver returns no NS records (%s)"
                    .formatted(zone, Rcode.string(response.getRcode())),
                "add these records to the parent zone" + delegationRecords()));
        return;
      }
      if (answers.equals(configuredNsNames())) {
        results.add(
            Finding.passed(
                DELEGATION, "%s: the resolver finds the name servers %s".formatted(zone, answers)));
      } else {
        results.add(
            Finding.error(
                DELEGATION,
                "%s is delegated to %s, not to %s".formatted(zone, answers, configuredNsNames()),
                "correct the parent zone, or give MPP a dedicated zone (dns.zone) if this"
                    + " zone contains other names"));
      }
      for (DnsConfig.NameServer n : configured) {
        Name name = parseName(n.name());
        int type = n.address().contains(":") ? Type.AAAA : Type.A;
        Set<String> addresses = extractRdata(query(resolver, name, type, true), name, type);
        if (!containsAddress(addresses, n.address())) {
          results.add(
              Finding.error(
                  DELEGATION,
                  "name server %s has the addresses %s, not %s"
                      .formatted(n.name(), addresses, n.address()),
                  "correct its records, or dns.name-servers"));
        }
      }
      checkParentServers(resolver, 53);
    } catch (IOException e) {
      results.add(
          Finding.error(
              DELEGATION,
              "delegation: resolver query failed: " + e.getMessage(),
              "check the resolver (by default from /etc/resolv.conf), or name another with --resolver ADDRESS. The parent zone needs"
                  + delegationRecords()));
    }
  }

  private static boolean containsAddress(Set<String> addresses, String expected) {
    return addresses.stream()
        .map(InetAddress::ofLiteral)
        .anyMatch(InetAddress.ofLiteral(expected)::equals);
  }

  /** Returns the required NS and glue records in zone file syntax. */
  private String delegationRecords() {
    return ":\n   "
        + String.join("\n   ", DnsConfig.delegationRecords(zone.toString(true), configured));
  }

  /**
   * Checks the delegation directly at the parent. A resolver returns the child zone's records,
   * which may be correct even if the parent's are wrong.
   *
   * @param port the parent servers' port; 53 except in tests
   */
  void checkParentServers(DnsClient resolver, int port) throws IOException {
    Name parent = zone;
    Set<String> servers = Set.of();
    while (servers.isEmpty() && !parent.equals(Name.root)) {
      parent = new Name(parent, 1);
      servers = extractRdata(query(resolver, parent, Type.NS, true), parent, Type.NS);
    }
    boolean answered = false;
    for (String server : servers.stream().limit(MAX_PARENT_SERVERS).toList()) {
      Name name = Name.fromString(server);
      for (int type : new int[] {Type.A, Type.AAAA}) {
        Set<String> addresses = extractRdata(query(resolver, name, type, true), name, type);
        Optional<InetAddress> first = addresses.stream().findFirst().map(InetAddress::ofLiteral);
        if (first.isPresent() && checkReferral(server, new InetSocketAddress(first.get(), port))) {
          answered = true;
          break;
        }
      }
    }
    if (!answered) {
      results.add(
          Finding.notChecked(
              GLUE,
              "glue not checked: no name server of " + parent + " is reachable from this host",
              ""));
    }
  }

  /**
   * Checks one parent server's NS and glue records. Returns false if it is unreachable, which is no
   * error because this host may only have access to the resolver.
   */
  private boolean checkReferral(String server, InetSocketAddress target) {
    Message referral;
    try {
      referral = query(new DnsClient(target, Duration.ofSeconds(1)), zone, Type.NS, false);
    } catch (IOException e) {
      return false;
    }
    List<String> problems = new ArrayList<>();
    Set<String> answers = extractRdata(referral, zone, Type.NS);
    if (!answers.equals(configuredNsNames())) {
      problems.add("delegates %s to %s, not to %s".formatted(zone, answers, configuredNsNames()));
    }
    for (DnsConfig.NameServer n : configured) {
      Name name = parseName(n.name());
      Set<String> glue = extractRdata(referral, name, Type.A);
      glue.addAll(extractRdata(referral, name, Type.AAAA));
      // Glue is required only for name servers inside the zone (RFC 9471).
      if (name.subdomain(zone) && !containsAddress(glue, n.address())) {
        problems.add("has the addresses %s for %s, not %s".formatted(glue, n.name(), n.address()));
      }
    }
    if (problems.isEmpty()) {
      results.add(
          Finding.passed(
              GLUE, "parent name server " + server + " has the correct delegation and glue"));
    } else {
      results.add(
          Finding.error(
              GLUE,
              "parent name server %s %s".formatted(server, String.join("; ", problems)),
              "correct the records there"));
    }
    return true;
  }

  private static Message query(DnsClient client, Name name, int type, boolean recursive)
      throws IOException {
    return client.query(DnsClient.newQuery(name, type, recursive)).message();
  }

  // ---- DNSSEC chain of trust ----

  /**
   * Checks that all servers publish the same keys and valid signatures, and returns the union of
   * the keys.
   *
   * @param services the names whose address records are validated
   * @param signed whether DNSSEC is configured
   */
  private Set<DNSKEYRecord> checkPublishedKeys(
      List<Server> servers, List<Name> services, boolean signed, Instant now) {
    Map<String, Set<Integer>> tags = new LinkedHashMap<>();
    Set<DNSKEYRecord> all = new TreeSet<>();
    for (Server server : servers) {
      List<DNSKEYRecord> keys = fetchAndVerifyKeys(server, services, signed, now);
      all.addAll(keys);
      tags.put(
          server.name(), new TreeSet<>(keys.stream().map(DNSKEYRecord::getFootprint).toList()));
    }
    if (Set.copyOf(tags.values()).size() > 1) {
      results.add(
          Finding.error(
              DNSSEC_KEYS,
              "the servers publish different keys: " + tags,
              "copy the key directory to every site, and compare their clocks"));
    }
    return all;
  }

  private static <R extends Record> List<R> answerRecords(Message message, Class<R> type) {
    return message.getSection(Section.ANSWER).stream()
        .filter(type::isInstance)
        .map(type::cast)
        .toList();
  }

  /**
   * Returns a server's keys after validating its signatures with them. Records a problem and
   * returns no keys if validation fails.
   *
   * @param signed whether DNSSEC is configured, which makes missing keys a problem
   */
  private List<DNSKEYRecord> fetchAndVerifyKeys(
      Server server, List<Name> services, boolean signed, Instant now) {
    DnsClient client = new DnsClient(server.address(), TIMEOUT);
    try {
      Message message = queryWithDnssec(client, zone, Type.DNSKEY, false);
      List<DNSKEYRecord> keys = answerRecords(message, DNSKEYRecord.class);
      if (keys.isEmpty()) {
        if (signed) {
          results.add(
              Finding.error(
                  DNSSEC_SIGNATURES,
                  "%s: returns %s without a DNSKEY"
                      .formatted(server.displayName(), Rcode.string(message.getRcode())),
                  "check the node's clock and that it was restarted with dns.dnssec"));
        }
        return keys;
      }
      var entryPoints =
          keys.stream().filter(k -> (k.getFlags() & DNSKEYRecord.Flags.SEP_KEY) != 0).toList();
      List<Instant> expirations = verifySignatures(message, Section.ANSWER, entryPoints, now);
      expirations.addAll(
          verifySignatures(
              queryWithDnssec(client, zone, Type.SOA, false), Section.ANSWER, keys, now));
      Name nonexistentName = Name.fromString("mpp-dns-check-no-such-name", zone);
      expirations.addAll(
          verifySignatures(
              queryWithDnssec(client, nonexistentName, Type.A, false),
              Section.AUTHORITY,
              keys,
              now));
      for (Name service : services) {
        Message answer = queryWithDnssec(client, service, Type.A, false);
        if (answer.getRcode() == Rcode.NOERROR) {
          boolean empty = answer.getSection(Section.ANSWER).isEmpty();
          expirations.addAll(
              verifySignatures(answer, empty ? Section.AUTHORITY : Section.ANSWER, keys, now));
        }
      }
      Duration remaining = Duration.between(now, Collections.min(expirations));
      if (remaining.compareTo(MIN_SIGNATURE_LIFETIME) < 0) {
        results.add(
            Finding.error(
                DNSSEC_SIGNATURES,
                "%s: a signature expires in %d h and should have been renewed"
                    .formatted(server.displayName(), remaining.toHours()),
                "check the node's clock and whether the process is stuck"));
      } else {
        results.add(
            Finding.passed(
                DNSSEC_SIGNATURES,
                "%s: signatures are valid; the first expires in %d h"
                    .formatted(server.displayName(), remaining.toHours())));
      }
      return keys;
    } catch (IOException | DNSSEC.DNSSECException e) {
      results.add(
          Finding.error(
              DNSSEC_SIGNATURES,
              "%s: %s".formatted(server.displayName(), e.getMessage()),
              "compare this node's clock and key directory with the other sites (mpp dns keys)"));
      return List.of();
    }
  }

  private static Message queryWithDnssec(DnsClient client, Name name, int type, boolean recursive)
      throws IOException {
    return client.query(DnsClient.newDnssecQuery(name, type, recursive)).message();
  }

  /**
   * Verifies all signatures in a section and returns their expiry times, of which there is at least
   * one.
   */
  private static List<Instant> verifySignatures(
      Message message, int section, List<DNSKEYRecord> keys, Instant now)
      throws IOException, DNSSEC.DNSSECException {
    List<RRset> sets = message.getSectionRRsets(section);
    if (sets.isEmpty()) {
      throw new IOException("nothing to validate for " + message.getQuestion());
    }
    List<Instant> expirations = new ArrayList<>();
    for (RRset set : sets) {
      String subject = set.getName() + " " + Type.string(set.getType());
      if (set.sigs().isEmpty()) {
        throw new IOException(subject + " is not signed");
      }
      for (RRSIGRecord signature : set.sigs()) {
        int tag = signature.getFootprint();
        var key = keys.stream().filter(k -> k.getFootprint() == tag).findFirst();
        if (key.isEmpty()) {
          throw new IOException(
              subject + " is signed by key " + tag + ", which it does not publish");
        }
        DNSSEC.verify(set, signature, key.get(), now);
        expirations.add(signature.getExpire());
      }
    }
    return expirations;
  }

  /**
   * Checks that the parent zone's DS records, if any, match at least one published key.
   *
   * @param signed whether DNSSEC is configured
   */
  private void checkParentDs(DnsClient resolver, Set<DNSKEYRecord> keys, boolean signed) {
    List<DSRecord> parentDsRecords;
    try {
      Message answer = queryWithDnssec(resolver, zone, Type.DS, true);
      if (answer.getRcode() != Rcode.NOERROR && answer.getRcode() != Rcode.NXDOMAIN) {
        throw new IOException("the resolver returns " + Rcode.string(answer.getRcode()));
      }
      parentDsRecords = answerRecords(answer, DSRecord.class);
    } catch (IOException e) {
      results.add(
          Finding.error(
              PARENT_DS, "DS at the parent: " + e.getMessage(), "try another --resolver"));
      return;
    }
    long matching =
        parentDsRecords.stream()
            .filter(ds -> keys.stream().anyMatch(k -> matchesKey(ds, k)))
            .count();
    if (!parentDsRecords.isEmpty() && matching == 0) {
      results.add(
          Finding.error(
              PARENT_DS,
              "the parent's DS records point to "
                  + parentDsRecords.stream().map(DSRecord::getFootprint).distinct().toList()
                  + ", and no such key is published: validating resolvers fail for the whole zone",
              "correct them at the parent now (mpp dns ds ZONE --dir DIR), or take them out"));
    } else if (!parentDsRecords.isEmpty()) {
      results.add(
          Finding.passed(
              PARENT_DS,
              "DS at the parent: %d of %d point to a key that is published"
                  .formatted(matching, parentDsRecords.size())));
    } else if (signed) {
      results.add(
          Finding.passed(
              PARENT_DS,
              "no DS at the parent yet, so resolvers treat the zone as unsigned; publish"
                  + " the output of: mpp dns ds ZONE --dir DIR"));
    }
  }

  private static boolean matchesKey(DSRecord ds, DNSKEYRecord key) {
    return ds.getFootprint() == key.getFootprint()
        && ds.getAlgorithm() == key.getAlgorithm()
        && SUPPORTED_DIGESTS.contains(ds.getDigestID())
        && Arrays.equals(
            new DSRecord(ds.getName(), DClass.IN, ds.getTTL(), ds.getDigestID(), key).getDigest(),
            ds.getDigest());
  }
}
