package dev.mpp.cli.init;

import dev.mpp.cli.terminal.CliText;
import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.model.HostName;
import dev.mpp.core.settings.LeaseProfile;
import dev.mpp.node.config.yaml.ConfigProblem;
import dev.mpp.node.mysql.account.ChannelCertificates;
import dev.mpp.node.mysql.check.DiscoveredServer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Generates the text of an initial {@code mpp.yml}. Not thread-safe. */
public final class InitialConfigWriter {
  private static final CheckId CHECKPOINT = new CheckId("CHECKPOINT");

  private static final int WIDTH = 100;

  private static final Pattern LEADING_KEY =
      Pattern.compile(
          "(deployment|mode|(sites|services|checkpoints|dns|lease|ports)([.\\[]\\S*)?):? ");

  private static final String TWO_SITE_CHOICES =
      """
      Two sites alone cannot tell a lost site from a failed link between them. Your choices:
      1. Recommended: a witness (mpp init --witness ADDRESS), a small MPP process without MySQL at a
         third location. A lost site fails over automatically within seconds.
      2. No witness (mpp init --pair). When a site is lost, the other site alerts and waits for
         mpp takeover SERVICE --force. A failed link cannot cause split brain.
      3. No witness, with sites[].independent-paths. A lost site fails over automatically, but a
         path that uses the inter-site link in either direction can cause split brain.
      See docs/concepts/deployments.md#topologies.
      """;

  private static final String ICMP_PERMISSION =
      """
      The icmp checkpoints need permission to ping: include MPP's group in the sysctl
      net.ipv4.ping_group_range, or grant CAP_NET_RAW (docs/getting-started/install.md).
      """;

  private static final String CHECKPOINTS =
      """

      # Checkpoints detect that a site is isolated, so that it gives up ACTIVE.
      # See docs/concepts/isolation.md#checkpoints.
      #   external: two public DNS resolvers of different operators, reached over the site's uplink
      #   edge: the site's router to the internet
      #   internal: a host inside the site; prefer a switch if MPP runs on the database host
      """;

  private static final String DNS =
      """

      # MPP answers DNS queries for this zone, on port 53, with the address of the ACTIVE site.
      # mpp dns check prints the delegation records for the parent zone (docs/how-to/dns.md#delegate-a-zone).
      # Delete this block if applications connect only through a load balancer for all sites.
      dns:
      """;

  private final Optional<DefaultGateway> gateway;

  /** The address of each data site's node as YAML. */
  private final List<String> nodeAddresses = new ArrayList<>();

  private final SiteLayout sites;
  private final TopologySurvey survey;
  private final DeploymentOptions options;
  private final InitAnswers answers;
  private final List<String> serviceNames = new ArrayList<>();
  private final StringBuilder out = new StringBuilder();
  private final NavigableMap<Integer, String> optionsByLine = new TreeMap<>();

  /** The host of every site's node, including the witness. */
  private final Map<String, String> hosts = new LinkedHashMap<>();

  /**
   * A generated configuration.
   *
   * @param hosts the address of each site's node
   * @param usesAutoRejoin whether any service has {@code auto-rejoin}
   * @param optionsByLine the option that determines the text from each one-based line onwards
   */
  public record Result(
      String text,
      Map<String, String> hosts,
      boolean usesAutoRejoin,
      NavigableMap<Integer, String> optionsByLine) {
    /** Describes a problem in terms of the option that caused it, instead of the file's key. */
    String describe(ConfigProblem problem) {
      var option = optionsByLine.floorEntry(problem.line());
      String message = problem.message() + "; " + problem.remedy();
      if (option == null) {
        return message;
      }
      Matcher key = LEADING_KEY.matcher(message);
      return option.getValue()
          + (key.lookingAt() ? " " + message.substring(key.end()) : ": " + message);
    }
  }

  private InitialConfigWriter(
      TopologySurvey survey, DeploymentOptions options, InitAnswers answers) {
    this.gateway = DefaultGateway.detect();
    this.survey = survey;
    this.sites = survey.sites();
    this.options = options;
    this.answers = answers;
  }

  /**
   * Generates the file, which is usable only if {@link InitAnswers#requireComplete} passes. The
   * same topology and options give the same text, unless the round trips need another profile.
   *
   * @throws IllegalArgumentException if the options do not fit the topology
   */
  public static Result generate(
      TopologySurvey survey, DeploymentOptions options, InitAnswers answers) {
    options.validateAgainst(survey);
    survey.reportDistances(options.regions());
    return new InitialConfigWriter(survey, options, answers).render();
  }

  private Result render() {
    writeComment(
        "Generated by mpp init. This file is identical on all hosts; the file \"site\" next to it"
            + " names the host's site. All keys are described in docs/reference/configuration.md.");
    writeLine("\n# Do not change the deployment name later.");
    attributeTo("--deployment");
    writeLine("deployment: " + YamlQuoting.scalar(options.deployment));
    writeLine(
        options.noTls
            ? "insecure: true  # plaintext between MPP nodes"
            : "tls: {certificate: \"tls/{site}.crt\", key: \"tls/{site}.key\", ca: tls/ca.crt}");
    attributeTo("--lease-profile");
    if (options.leaseProfile.isPresent()) {
      writeLine("lease: {profile: " + YamlQuoting.scalar(options.leaseProfile.get()) + "}");
    } else if (survey.roundTrips().longest().compareTo(LeaseProfile.DEFAULT.maxRoundTrip()) > 0) {
      writeLine("lease: {profile: wan}  # the sites are too far apart for the default timings");
    }
    attributeTo("--dns-port");
    options.dnsPort.ifPresent(port -> writeLine("ports: {dns: " + port + "}"));
    attributeTo("--site");
    writeLine("\nsites:");
    writeSites();
    attributeTo("--service");
    writeLine("\nservices:");
    for (int i = 0; i < survey.topologies().size(); i++) {
      writeService(survey.topologies().get(i), i + 1);
    }
    if (!options.noCheckpoints) {
      writeCheckpoints();
    }
    if (!options.noDns) {
      writeDns();
    }
    return new Result(
        out.toString(),
        hosts,
        survey.topologies().stream().anyMatch(this::usesAutoRejoin),
        optionsByLine);
  }

  private void writeCheckpoints() {
    attributeTo("--checkpoint");
    out.append(CHECKPOINTS);
    ICMP_PERMISSION.lines().forEach(text -> writeLine("# " + text));
    writeLine("checkpoints:");
    String resolvers =
        sites.names().stream().allMatch(site -> hasCheckpoint(site, "external"))
            ? ""
            : answers.ask(
                "Two public DNS resolvers that the sites can reach, for example 9.9.9.9 1.1.1.1",
                "--checkpoint external:dns:IP:default (or --no-checkpoints)");
    for (Map.Entry<String, List<SurveyedServer>> entry : sites.servers().entrySet()) {
      String site = entry.getKey();
      List<String> servers = entry.getValue().stream().map(SurveyedServer::host).toList();
      writeLine("  - site: " + site);
      writeLine("    probes:");
      options
          .checkpointsAt(site)
          .forEach(probe -> writeLine("      - " + YamlQuoting.scalar(probe)));
      if (!hasCheckpoint(site, "external")) {
        Stream.of(resolvers.split("[ ,]+", -1)).forEach(host -> writeProbe("external:dns", host));
      }
      if (!hasCheckpoint(site, "edge")) {
        writeEdgeProbe(site, servers);
      }
      if (!hasCheckpoint(site, "internal")) {
        writeProbe("internal:icmp", servers.getLast());
      }
    }
  }

  private void writeEdgeProbe(String site, List<String> servers) {
    String router =
        gateway
            .filter(g -> servers.stream().anyMatch(g::isGatewayFor))
            .map(DefaultGateway::address)
            .orElseGet(
                () ->
                    answers.askOptional(
                        "Router of " + site + " (ip route show default; empty for none)"));
    if (router.isEmpty()) {
      survey
          .findings()
          .report(
              List.of(),
              Finding.warning(
                  CHECKPOINT,
                  site + " has no edge checkpoint",
                  "add --checkpoint " + site + "=edge:icmp:ROUTER:default"));
    } else {
      writeProbe("edge:icmp", router);
    }
  }

  private boolean hasCheckpoint(String site, String checkpointClass) {
    return options.checkpointsAt(site).stream()
        .anyMatch(probe -> probe.startsWith(checkpointClass + ":"));
  }

  private void writeProbe(String classAndMethod, String host) {
    writeLine(
        "      - "
            + YamlQuoting.scalar(classAndMethod + ":" + HostName.bracketed(host) + ":default"));
  }

  private void writeDns() {
    String zone =
        options.zone.orElseGet(
            () ->
                serviceNames.size() == 1
                    ? serviceNames.getFirst()
                    : answers.ask(
                        "DNS zone that contains all service names", "--zone NAME (or --no-dns)"));
    String zoneOption =
        options.zone.isPresent() || serviceNames.size() > 1 ? "--zone" : "--service";
    attributeTo(zoneOption);
    out.append(DNS);
    writeLine("  zone: " + YamlQuoting.scalar(zone));
    writeLine("  name-servers:");
    for (int i = 0; i < nodeAddresses.size(); i++) {
      attributeTo(zoneOption);
      writeLine("    - name: " + YamlQuoting.scalar("ns" + (i + 1) + "." + zone));
      attributeTo("--node-address of " + sites.names().get(i));
      writeLine("      address: " + nodeAddresses.get(i));
    }
  }

  private void writeSites() {
    if (sites.guessed()) {
      writeComment(
          "  Sites were guessed by network (/24, or /64 for IPv6). To assign them"
              + " explicitly, run mpp init again with --force --site NAME=HOST,HOST ...");
    }
    writeComment(
        "  Each address is the host of the site's MPP node. A database host is"
            + " proposed, but any host at the site works.");

    for (Map.Entry<String, List<SurveyedServer>> site : sites.servers().entrySet()) {
      String host = options.nodeAddresses.get(site.getKey());
      if (host == null) {
        String server = site.getValue().getFirst().host();
        host =
            HostName.isLiteral(server) && !hosts.containsValue(server)
                ? server
                : answers.ask(
                    "IP address of the MPP node at " + site.getKey(),
                    "--node-address " + site.getKey() + "=IP");
      }
      attributeTo("--node-address of " + site.getKey());
      hosts.put(site.getKey(), host);
      String address = YamlQuoting.scalar(host);
      writeSite(site.getKey(), address, "priority: " + priorityOf(site.getKey()));
      nodeAddresses.add(address);
    }
    if (sites.names().size() == 2) {
      String choices =
          switch (survey.kind()) {
            case FAILOVER -> TWO_SITE_CHOICES;
            case CLUSTER ->
                "A Galera cluster at two sites needs garbd and an MPP witness at a third site.\n";
          };
      attributeTo(options.pair ? "--pair" : "--witness");
      boolean pairPossible = survey.kind().usesFencing();
      choices.lines().forEach(text -> writeLine("  # " + text));
      String witness =
          options.pair
              ? "none"
              : options
                  .witnessAddress()
                  .orElseGet(
                      () ->
                          answers.ask(
                              choices
                                  + "IP address of the witness"
                                  + (pairPossible ? ", or \"none\"" : ""),
                              "--witness ADDRESS" + (pairPossible ? " (or --pair)" : "")));
      if (witness.equals("none")) {
        writeLine(
            "  # For choice 3, add to each site: independent-paths: [\"icmp:ITS-PUBLIC-ADDRESS:default\"]");
        writeLine("mode: pair");
        return;
      }
      writeWitness(witness);
    } else {
      attributeTo("--witness");
      options.witnessAddress().filter(host -> !host.equals("none")).ifPresent(this::writeWitness);
    }
  }

  /**
   * Prefers the first of two sites, or the first region. Other sites are equal, because a priority
   * would override the choice of the nearest one as the semi-sync replica.
   */
  private int priorityOf(String site) {
    Regions regions = options.regions();
    boolean allEqual = regions.isEmpty() && sites.names().size() > 2;
    return allEqual || regions.areTogether(sites.names().getFirst(), site) ? 100 : 50;
  }

  private void writeWitness(String host) {
    String name = options.witnessSite(sites.names());
    hosts.put(name, host);
    writeSite(name, YamlQuoting.scalar(host), "witness: true");
  }

  private void writeSite(String name, String address, String lastKey) {
    String region =
        options.regions().of(name).map(r -> "region: " + YamlQuoting.scalar(r) + ", ").orElse("");
    writeLine("  - {name: %s, address: %s, %s%s}".formatted(name, address, region, lastKey));
  }

  /**
   * Writes the service entry for one discovered replication topology.
   *
   * @param number the service's one-based position in the file
   */
  private void writeService(SurveyedTopology topology, int number) {
    String name =
        number <= options.services.size()
            ? options.services.get(number - 1)
            : answers.ask(
                "Name with which applications will reach "
                    + topology.primary().name()
                    + ", for example db.example.com",
                "--service NAME");
    serviceNames.add(name);
    attributeTo("--service");
    writeLine("  - name: " + YamlQuoting.scalar(name));
    switch (topology.kind()) {
      case FAILOVER -> writeFailoverPolicy(topology);
      case CLUSTER -> {
        writeLine("    logic: cluster # Galera protects the data, and MPP only routes");
        writeLine("    active: 1..1 # the number of members that receive writes");
      }
    }
    if (!options.allowedUntestedSeries().isEmpty()) {
      attributeTo("--allow-untested-series");
      List<String> series =
          options.allowedUntestedSeries().stream().map(YamlQuoting::scalar).toList();
      writeLine("    allow-untested-series: [" + String.join(", ", series) + "]");
    }
    writeComment("    MPP's database account, created by mpp mysql prepare.");
    String key = options.allowPublicKeyRetrieval ? ", insecure-server-key: true" : "";
    if (options.serverCa.isPresent()) {
      key += ", tls: " + options.serverTlsMode() + ", ca: " + HostBundles.SERVER_CA_FILE;
    }
    attributeTo(options.serverCa.isPresent() ? "--server-ca" : "--from");
    writeLine("    mysql: {user: mpp, password-file: " + HostBundles.MPP_PASSWORD_FILE + key + "}");
    writeLine("    sites:");

    for (String site : sites.names()) {
      List<SurveyedServer> siteServers = sites.serversAt(site, topology);
      if (siteServers.isEmpty()) {
        continue;
      }
      attributeTo("--site");
      writeLine("      - site: " + site);
      attributeTo("--service-address of " + site);
      String given = options.serviceAddresses.get(site);
      // DNS distinguishes sites by address, so a single server's host must not be shared with
      // another site.
      boolean ambiguous =
          siteServers.size() == 1
              && topology.members().stream()
                  .anyMatch(
                      m ->
                          !siteServers.contains(m)
                              && m.host().equals(siteServers.getFirst().host()));
      if (given == null
          && !ambiguous
          && siteServers.stream().allMatch(m -> HostName.isLiteral(m.host()))) {
        writeLine("        addresses: servers  # DNS returns the ACTIVE server's address");
      } else {
        String address =
            YamlQuoting.scalar(
                given != null
                    ? given
                    : answers.ask(
                        "IP address that applications connect to while " + site + " is ACTIVE",
                        "--service-address " + site + "=IP"));
        writeLine("        addresses: [" + address + "]  # DNS answer while this site is ACTIVE");
      }
      attributeTo("--from");
      writeLine("        pool:");
      writeLine("          name: " + (number == 1 ? "" : "service" + number + "_") + site);
      List<SurveyedServer> promotable =
          siteServers.stream().filter(m -> !topology.readOnly().contains(m)).toList();
      writeLine("          primary: " + formatServer(promotable.getFirst()));
      writeServerList("          ", "secondary", promotable.stream().skip(1));
      writeServerList(
          "          ", "read-only", siteServers.stream().filter(topology.readOnly()::contains));
      Stream<SurveyedServer> externalReplicas = topology.externalReplicas().keySet().stream();
      writeServerList(
          "        ",
          "external-replicas",
          externalReplicas.filter(m -> sites.siteOf(m, topology).equals(site)));
    }
  }

  private void writeFailoverPolicy(SurveyedTopology topology) {
    attributeTo("--from");
    writeLine("    observe: true  # only until mpp service manage; this line can stay afterwards");
    String role =
        topology.primary().isWritable() ? " is the current primary" : " is the presumed primary";
    String others =
        String.join(
            ", ", topology.allServers().stream().skip(1).map(SurveyedServer::name).toList());
    String followed = others.isEmpty() ? " and has no replicas." : ". Replicas: " + others + ".";
    writeComment("    " + topology.primary().name() + role + followed);
    writeDurabilityPolicy(topology);
    survey.replicationUserOf(topology).ifPresent(account -> writeReplication(topology, account));
    if (usesAutoRejoin(topology)) {
      writeComment(
          "    After a failover, MPP saves and reverts the old server's unacknowledged transactions."
              + " This account has all privileges on the servers of its own site. Without this"
              + " line, such a server waits for mpp rejoin (docs/how-to/rejoin-server.md#automatic-rejoin).");
      writeLine(
          "    auto-rejoin: {user: %s, password-file: %s}"
              .formatted(HostBundles.REJOIN_USER, HostBundles.REJOIN_PASSWORD_FILE));
    }
    if (!topology.primary().adminAccounts.isEmpty()) {
      attributeTo("--admin");
      writeComment(
          "    These accounts keep READ_ONLY ADMIN and can write on a fenced server, so no"
              + " application may use them (docs/concepts/status.md#accounts-that-bypass-read_only).");
      List<String> names =
          topology.primary().adminAccounts.stream().map(YamlQuoting::scalar).toList();
      writeLine("    readiness: {admin-accounts: [" + String.join(", ", names) + "]}");
    }
    if (!topology.outsideChannels().isEmpty()) {
      attributeTo("--outside-channel");
      List<String> names = topology.outsideChannels().stream().map(YamlQuoting::scalar).toList();
      writeLine("    outside-channels: [" + String.join(", ", names) + "]");
    }
  }

  private boolean usesAutoRejoin(SurveyedTopology topology) {
    return !options.noAutoRejoin
        && topology.kind().usesFencing()
        && topology.supportsRpoZero(sites);
  }

  /** Writes a YAML list, or nothing if it would be empty. */
  private void writeServerList(String indent, String key, Stream<SurveyedServer> servers) {
    List<String> lines = servers.map(m -> indent + "  - " + formatServer(m)).toList();
    if (!lines.isEmpty()) {
      writeLine(indent + key + ":");
      lines.forEach(this::writeLine);
    }
  }

  /**
   * Returns the server's address as a YAML scalar, with a comment if it reports another host name
   * or could not be inspected.
   */
  private static String formatServer(SurveyedServer m) {
    String reportedHost =
        m.details.map(DiscoveredServer::host).filter(host -> !host.equals(m.host())).orElse("");
    String note = m.problem.isEmpty() ? reportedHost : "not inspected";
    return YamlQuoting.scalar(m.name()) + (note.isEmpty() ? "" : "  " + YamlQuoting.comment(note));
  }

  private void writeDurabilityPolicy(SurveyedTopology topology) {
    boolean rpoZero = topology.supportsRpoZero(sites);
    String safe = "    A failover loses no acknowledged commit";
    if (!rpoZero) {
      writeComment(
          "    A failover may lose unreplicated transactions. rpo: zero requires a"
              + " second site or a third server.");
    } else if (!topology.isMultiSite(sites)) {
      writeComment(safe + ": each commit waits for a replica.");
    } else if (!options.regions().isEmpty()) {
      writeComment(
          "    Each commit waits for another site of the same region, which can take over without"
              + " loss. Other regions take over only on command (docs/how-to/regions.md).");
    } else {
      writeComment(
          safe
              + ". Semi-sync adds a round trip between sites to each commit. To avoid that"
              + " latency and accept losing unreplicated transactions, set rpo: availability"
              + " and semi-sync: false.");
    }
    writeLine("    rpo: " + (rpoZero ? "zero" : "availability"));
    writeLine("    semi-sync: " + (rpoZero || topology.usesSemiSync()));
  }

  private void writeReplication(SurveyedTopology topology, TopologySurvey.ReplicationUser account) {
    String accountNote =
        account.existing()
            ? "the existing replication account."
            : "a new account that mpp mysql prepare creates.";
    writeComment("    MPP configures replication, using " + accountNote);
    writeLine("    replication: managed");
    boolean tls =
        topology.existingReplicationLogin().map(DiscoveredServer.Source::tls).orElse(true);
    writeLine(
        "    replication-account: {user: %s, password-file: %s, tls: %s%s}%s"
            .formatted(
                YamlQuoting.scalar(account.name()),
                account.passwordFile(),
                tls,
                topology
                    .existingReplicationLogin()
                    .filter(_ -> tls)
                    .map(source -> certificateKeys(source.certificates()))
                    .orElse(""),
                tls ? "" : " # replication is currently unencrypted"));
  }

  /**
   * Returns a replica's certificate options as YAML keys, each preceded by a comma, so that a
   * demoted server gets them too. Returns an empty string if there are none.
   */
  private static String certificateKeys(ChannelCertificates options) {
    String keys = "";
    if (!options.caFile().isEmpty()) {
      keys +=
          ", tls-ca: %s, tls-verify-identity: %s"
              .formatted(YamlQuoting.scalar(options.caFile()), options.verifyIdentity());
    }
    if (!options.certFile().isEmpty()) {
      String keyFile = options.keyFile().isEmpty() ? options.certFile() : options.keyFile();
      keys +=
          ", tls-cert: %s, tls-key: %s"
              .formatted(YamlQuoting.scalar(options.certFile()), YamlQuoting.scalar(keyFile));
    }
    return keys;
  }

  /** Writes a word-wrapped comment with the text's indentation. */
  private void writeComment(String indented) {
    String text = indented.stripLeading();
    String indent = " ".repeat(indented.length() - text.length());
    StringBuilder line = new StringBuilder(indent + "#");
    for (String word : CliText.sanitize(text).split(" ", -1)) {
      if (line.length() + word.length() + 1 > WIDTH) {
        writeLine(line.toString());
        line = new StringBuilder(indent + "#");
      }
      line.append(' ').append(word);
    }
    writeLine(line.toString());
  }

  /** Records the option that determines the following lines. */
  private void attributeTo(String option) {
    optionsByLine.put((int) out.chars().filter(c -> c == '\n').count() + 1, option);
  }

  private void writeLine(String text) {
    out.append(text).append('\n');
  }
}
