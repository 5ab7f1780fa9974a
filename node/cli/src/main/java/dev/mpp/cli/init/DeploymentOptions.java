package dev.mpp.cli.init;

import dev.mpp.core.model.SiteId;
import dev.mpp.node.config.yaml.AddressSyntax;
import dev.mpp.node.mysql.account.ConnectionSecurity;
import dev.mpp.node.mysql.account.KnownServers;
import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.tls.CertificateIdentity;
import dev.mpp.tls.Pem;
import dev.mpp.tls.TlsConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/** The options of {@code mpp init} that determine the content of {@code mpp.yml}. */
public final class DeploymentOptions {
  @Option(
      names = "--deployment",
      paramLabel = "NAME",
      description = "Deployment name, which cannot be changed later (default: ${DEFAULT-VALUE}).")
  String deployment = "mysql";

  @Option(
      names = "--service",
      paramLabel = "NAME",
      description =
          "The name that applications connect to, for example db.example.com. Repeat it for"
              + " each further primary.")
  List<String> services = new ArrayList<>();

  @Option(
      names = "--region",
      paramLabel = "NAME=SITE,SITE",
      description =
          "Group nearby sites, so that commits wait only for a neighbour; may be repeated. The"
              + " region of the first site is preferred.")
  private List<String> regions = new ArrayList<>();

  @Option(
      names = "--witness",
      paramLabel = "[NAME=]ADDRESS",
      description =
          "Host of a node that only votes; recommended with two sites or two regions (default"
              + " name: witness).")
  private Optional<String> witness = Optional.empty();

  @Option(
      names = "--pair",
      description =
          "Run two sites without a witness. A witness is recommended: a pair fails over"
              + " from a lost site automatically only if you configure independent-paths.")
  boolean pair;

  @Option(
      names = "--node-address",
      paramLabel = "SITE=IP",
      description = "Host of a site's MPP node (default: the site's first database host).")
  Map<String, String> nodeAddresses = new LinkedHashMap<>();

  @Option(
      names = "--service-address",
      paramLabel = "SITE=IP",
      description = "DNS answer while the site is ACTIVE (default: the ACTIVE server's address).")
  Map<String, String> serviceAddresses = new LinkedHashMap<>();

  @Option(
      names = "--checkpoint",
      paramLabel = "[SITE=]PROBE",
      description =
          "A checkpoint for all sites or one site, such as external:dns:9.9.9.9:default;"
              + " may be repeated. Each site needs an external checkpoint. The edge checkpoint"
              + " defaults to the gateway at the local site, and the internal checkpoint to a"
              + " database host.")
  List<String> checkpoints = new ArrayList<>();

  @Option(names = "--no-checkpoints", description = "Configure no checkpoints.")
  boolean noCheckpoints;

  @Option(
      names = "--zone",
      paramLabel = "NAME",
      description =
          "DNS zone that contains all service names (default: the name of the only service).")
  Optional<String> zone = Optional.empty();

  @Option(
      names = "--no-dns",
      description = "Do not answer DNS queries, because applications use a load balancer.")
  boolean noDns;

  @Option(
      names = "--no-auto-rejoin",
      description =
          "Store no fully privileged database account on the MPP hosts. A former ACTIVE server with"
              + " errant transactions then waits for mpp rejoin.")
  boolean noAutoRejoin;

  @Option(
      names = "--dns-port",
      paramLabel = "PORT",
      description = "Port of MPP's DNS server (default: 53).")
  Optional<Integer> dnsPort = Optional.empty();

  @Option(
      names = "--lease-profile",
      paramLabel = "NAME",
      description =
          "Lease timings: default, fast for nearby sites, or wan for slow links (default: wan if"
              + " the measured round trips need it).")
  Optional<String> leaseProfile = Optional.empty();

  @Option(
      names = "--no-tls",
      description = "Use plaintext between MPP nodes. Only for private networks and tunnels.")
  boolean noTls;

  @Option(
      names = "--server-ca",
      paramLabel = "FILE",
      description =
          "PEM certificate of the CA that signed the database servers' certificates. It is"
              + " copied into the bundles.")
  Optional<Path> serverCa = Optional.empty();

  @Option(
      names = "--server-tls",
      paramLabel = "MODE",
      description =
          "With --server-ca: verify-identity (default), or verify-ca if the certificates do"
              + " not contain the servers' IP addresses.")
  private Optional<String> serverTls = Optional.empty();

  @Option(
      names = "--allow-untested-series",
      paramLabel = "MAJOR.MINOR",
      description =
          "Accept servers of this untested release series; may be repeated. Run mpp compatibility first.")
  private List<String> allowedUntestedSeries = new ArrayList<>();

  @Option(
      names = "--outside-channel",
      paramLabel = "NAME",
      description =
          "A named replication channel whose source is not part of the service; may be repeated."
              + " MPP runs the channel on the ACTIVE server.")
  private List<String> outsideChannels = new ArrayList<>();

  @Option(
      names = "--insecure-server-key",
      description =
          "For MySQL without TLS, retrieve the server's public key to encrypt the password,"
              + " and save this setting in mpp.yml. A man-in-the-middle attacker could obtain the"
              + " password, so use only on a trusted network.")
  boolean allowPublicKeyRetrieval;

  /**
   * Checks what can be checked without a server.
   *
   * @throws IllegalArgumentException if options contradict each other
   */
  public void validate() throws IOException, TlsConfigException {
    rejectIf(pair && witness.isPresent(), "--pair and --witness are mutually exclusive");
    requireValid("--deployment", () -> CertificateIdentity.site(deployment, "witness"));
    requireValid("--region", this::regions);
    requireValid("--witness", () -> witnessName().map(SiteId::new));
    witnessAddress().filter(a -> !a.equals("none")).ifPresent(a -> requireHost("--witness", a));
    nodeAddresses.values().forEach(address -> requireHost("--node-address", address));
    rejectIf(
        noCheckpoints && !checkpoints.isEmpty(),
        "--checkpoint and --no-checkpoints are mutually exclusive");
    rejectIf(
        noDns && (zone.isPresent() || dnsPort.isPresent()),
        "--no-dns excludes --zone and --dns-port");
    rejectIf(serverTls.isPresent() && serverCa.isEmpty(), "--server-tls requires --server-ca");
    rejectIf(
        !List.of("verify-identity", "verify-ca").contains(serverTlsMode()),
        "--server-tls must be verify-identity or verify-ca");
    if (serverCa.isPresent()) {
      Path file = serverCa.get();
      rejectIf(!Files.isReadable(file), "--server-ca: " + file + " is missing or unreadable");
      var unused = Pem.parseCertificates(file, Files.readAllBytes(file));
      rejectIf(
          Files.readString(file).contains("PRIVATE KEY-----"),
          "--server-ca: "
              + file
              + " contains a private key; give a file with only the certificate");
    }
  }

  private static void requireValid(String option, Supplier<?> parser) {
    try {
      var _ = parser.get();
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(option + ": " + e.getMessage(), e);
    }
  }

  /** A node's address goes into its certificate before the configuration is validated. */
  private static void requireHost(String option, String host) {
    rejectIf(
        AddressSyntax.parseIpLiteral(host).isEmpty()
            && (AddressSyntax.isMalformedIpv4(host) || !host.matches("[A-Za-z0-9][A-Za-z0-9.-]*")),
        "%s: \"%s\" is not an IP address or a host name; give the address without a port"
            .formatted(option, host));
  }

  /** Rejects options that do not fit the discovered servers. */
  void validateAgainst(TopologySurvey survey) {
    List<String> sites = survey.sites().names();
    String found = String.join(", ", sites);
    rejectIf(
        pair ? sites.size() != 2 : witness.isPresent() && sites.size() < 2,
        "%s two sites, but the servers are at %s: group them with --site NAME=HOST,HOST"
            .formatted(pair ? "--pair needs exactly" : "--witness needs at least", found));
    rejectIf(
        services.size() > survey.topologies().size(),
        "there are more --service options than primaries: add --from for each primary");
    rejectIf(
        witnessName().filter(sites::contains).isPresent(),
        "--witness: %s is the name of a site with servers; choose another name"
            .formatted(witnessName().orElse("")));
    requireKnownSites(
        "--region",
        regions().bySite().keySet().stream()
            .filter(site -> witness.isEmpty() || !site.equals(witnessSite(sites))),
        sites);
    requireKnownSites("--node-address", nodeAddresses.keySet().stream(), sites);
    requireKnownSites("--service-address", serviceAddresses.keySet().stream(), sites);
    requireKnownSites(
        "--checkpoint",
        checkpoints.stream().filter(c -> c.contains("=")).map(c -> c.substring(0, c.indexOf('='))),
        sites);
  }

  private static void requireKnownSites(String option, Stream<String> named, List<String> sites) {
    List<String> unknown = named.filter(site -> !sites.contains(site)).distinct().toList();
    rejectIf(
        !unknown.isEmpty(),
        "%s: unknown site %s; the servers are at %s"
            .formatted(option, String.join(", ", unknown), String.join(", ", sites)));
  }

  Regions regions() {
    return Regions.parse(regions);
  }

  /** Returns the name of the witness beside these sites. */
  String witnessSite(List<String> sites) {
    return witnessName().orElse(sites.contains("witness") ? "third-vote" : "witness");
  }

  private Optional<String> witnessName() {
    return witness.filter(w -> w.contains("=")).map(w -> w.substring(0, w.indexOf('=')));
  }

  Optional<String> witnessAddress() {
    return witness.map(w -> w.substring(w.indexOf('=') + 1));
  }

  private static void rejectIf(boolean condition, String message) {
    if (condition) {
      throw new IllegalArgumentException(message);
    }
  }

  List<String> checkpointsAt(String site) {
    return checkpoints.stream()
        .filter(c -> !c.contains("=") || c.startsWith(site + "="))
        .map(c -> c.substring(c.indexOf('=') + 1))
        .toList();
  }

  String serverTlsMode() {
    return serverTls.orElse("verify-identity");
  }

  /** Returns the settings with which the generated configuration connects to servers. */
  public ConnectionSecurity connectionSecurity(KnownServers knownServers) {
    ServerOptions.TlsMode verification =
        serverTlsMode().equals("verify-ca")
            ? ServerOptions.TlsMode.VERIFY_CA
            : ServerOptions.TlsMode.VERIFY_IDENTITY;
    return new ConnectionSecurity(
        serverCa.isPresent() ? verification : ServerOptions.TlsMode.PREFERRED,
        Optional.empty(),
        allowPublicKeyRetrieval,
        serverCa,
        knownServers);
  }

  /** Returns the value of {@code allow-untested-series} for every service. */
  public List<String> allowedUntestedSeries() {
    return List.copyOf(allowedUntestedSeries);
  }

  /** Returns the names given with {@code --outside-channel}. */
  public boolean allowsAutoRejoin() {
    return !noAutoRejoin;
  }

  public List<String> outsideChannels() {
    return List.copyOf(outsideChannels);
  }
}
