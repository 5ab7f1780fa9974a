package dev.mpp.cli.plan;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mpp.checkpoints.VersionProbe;
import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.client.Subcommand;
import dev.mpp.core.model.HostName;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerVersion;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.config.SiteConfig;
import dev.mpp.node.config.read.ConfigFile;
import dev.mpp.node.config.read.ConfigReport;
import dev.mpp.node.config.yaml.ConfigException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Implements {@code mpp config integrations}. The files in {@code deploy/integrations} are both the
 * output for {@code deploy/dist/mpp.example.yml} and the templates, in which the example's
 * addresses are replaced:
 *
 * <ul>
 *   <li>A paragraph containing the service name is repeated per service; 3306 and 3307 stand for
 *       its client ports. The VRRP router ID and virtual IP address are counted up.
 *   <li>A line with an address of site1, including its indented block, is repeated per server, node
 *       or name server.
 *   <li>The corresponding lines of other sites are dropped.
 * </ul>
 *
 * <p>A file with SITE in its name is written once per data site, from the example for site1. {@link
 * ProxySqlScript} needs no template.
 */
@Command(
    name = "integrations",
    description = {
      "Generate configuration files from mpp.yml for HAProxy, keepalived,"
          + " ldirectord, ProxySQL, dnsmasq, unbound and BIND. Without --out, list the"
          + " available files.",
    },
    footer =
        """

        Examples:
          mpp config integrations
          mpp config integrations --out /etc/mpp/integrations
          mpp config integrations --config mpp.yml --service db.example.com --out . --overwrite

        Exit status: 0 done, 1 nothing was written, 2 usage error or invalid configuration.""")
public final class IntegrationsCommand extends Subcommand {
  private static final Map<String, String> FILE_DESCRIPTIONS = new LinkedHashMap<>();

  static {
    FILE_DESCRIPTIONS.put("haproxy.cfg", "HAProxy, for writes and reads");
    FILE_DESCRIPTIONS.put("haproxy-state.conf", "systemd drop-in that saves HAProxy's routing");
    FILE_DESCRIPTIONS.put("keepalived-SITE.conf", "LVS with keepalived, one director per site");
    FILE_DESCRIPTIONS.put("ldirectord-SITE.cf", "LVS with ldirectord, one director per site");
    FILE_DESCRIPTIONS.put("keepalived.conf", "LVS with keepalived, one director for all sites");
    FILE_DESCRIPTIONS.put("ldirectord.cf", "LVS with ldirectord, one director for all sites");
    FILE_DESCRIPTIONS.put("lvs-sysctl.conf", "kernel settings for an LVS director");
    FILE_DESCRIPTIONS.put("lvs-masquerade.nft", "source NAT for an LVS director");
    FILE_DESCRIPTIONS.put("mpp-check", "server health check script");
    FILE_DESCRIPTIONS.put("virtual-ip.conf", "keepalived, a virtual IP on the ACTIVE server");
    FILE_DESCRIPTIONS.put("mpp-vip-check", "check script for the virtual IP");
    FILE_DESCRIPTIONS.put(ProxySqlScript.FILE_NAME, "ProxySQL");
    FILE_DESCRIPTIONS.put("dnsmasq.conf", "MPP's zone in dnsmasq");
    FILE_DESCRIPTIONS.put("unbound.conf", "MPP's zone in unbound");
    FILE_DESCRIPTIONS.put("named.conf", "MPP's zone in BIND");
  }

  private static final List<String> RESOLVER_FILES =
      List.of("dnsmasq.conf", "unbound.conf", "named.conf");

  private static final Duration GREETING_TIMEOUT = Duration.ofSeconds(3);

  private static final String EXAMPLE_SERVICE = "db.example.com";
  private static final Pattern FIRST_SITE_ADDRESS = Pattern.compile("\\b10\\.1\\.0\\.10?\\b");
  private static final Pattern OTHER_SITE_ADDRESS = Pattern.compile("\\b10\\.[23]\\.0\\.10?\\b");

  /** Matches the example's addresses, site, service or zone name, and per-service numbers. */
  private static final Pattern EXAMPLE_VALUE =
      Pattern.compile(
          "10\\.1\\.0\\.10?(?:(?<between>\\D{1,4})(?:3306|7480|53)\\b)?"
              + "|(?<site>site1)|(?<virtual>192\\.0\\.2\\.1)(?<colon>:?)|(?<family>ip daddr)"
              + "|(?<=virtual_router_id |198\\.51\\.100\\.)(?<numbered>\\d+)"
              + "|(?<name>db\\.example\\.com)|\\b(?<front>330[67])\\b");

  @Option(names = "--config", paramLabel = "FILE", description = ConfigFile.HELP)
  private Path config = ConfigFile.defaultPath();

  @Option(
      names = "--service",
      paramLabel = "NAME",
      description = "Service to include; may be repeated (default: all).")
  private List<String> selectedServices = new ArrayList<>();

  @Option(names = "--out", paramLabel = "DIR", description = "Output directory.")
  private Optional<Path> outputDirectory = Optional.empty();

  @Option(names = "--overwrite", description = "Replace existing files.")
  private boolean overwrite;

  @Option(
      names = "--server-version",
      paramLabel = "VERSION",
      description =
          "Version of the database servers, for ProxySQL, such as 8.4.6 or 10.11.6-MariaDB"
              + " (default: ask the servers).")
  private Optional<String> serverVersion = Optional.empty();

  @Override
  public Integer call() {
    if (outputDirectory.isEmpty()) {
      FILE_DESCRIPTIONS.forEach((name, description) -> printLine("%-21s %s", name, description));
      printLine("To generate these files from %s, run: mpp config integrations --out DIR", config);
      return 0;
    }
    MppConfig loadedConfig;
    try {
      loadedConfig = ConfigFile.load(config, Optional.empty()).config();
    } catch (ConfigException e) {
      ConfigReport.print(System.err, e);
      return CliFailure.USAGE;
    }
    List<ServiceConfig> services = selectServices(loadedConfig);
    try {
      write(renderFiles(loadedConfig, services, findVersion(services)), outputDirectory.get());
    } catch (IOException e) {
      throw CliFailure.refused("cannot write to " + outputDirectory.get() + ": " + e);
    }
    if (loadedConfig.dns().isEmpty()) {
      printLine("Skipped the resolver files: %s has no dns section", config);
    }
    return 0;
  }

  /** Returns the oldest version of the services' servers, or explains why there is none. */
  private Optional<ServerVersion> findVersion(List<ServiceConfig> services) {
    if (serverVersion.isPresent()) {
      ServerVersion given = ServerVersion.parse(serverVersion.get());
      // MariaDB's numbers without its name would be taken for a future MySQL.
      if (given.isTooOld() || (!given.mariaDb() && given.major() >= 10 && given.major() <= 12)) {
        throw CliFailure.usage(
            "--server-version needs the result of SELECT VERSION() on a supported server, such as"
                + " 8.4.6 or 10.11.6-MariaDB");
      }
      return Optional.of(given);
    }
    List<CompletableFuture<Optional<ServerVersion>>> probes =
        services.stream()
            .flatMap(service -> ProxySqlScript.serversOf(service).stream())
            .map(
                server ->
                    CompletableFuture.supplyAsync(
                        () -> VersionProbe.read(server, GREETING_TIMEOUT),
                        Thread::startVirtualThread))
            .toList();
    List<ServerVersion> versions = probes.stream().flatMap(probe -> probe.join().stream()).toList();
    if (versions.stream().map(ServerVersion::mariaDb).distinct().count() == 1) {
      return versions.stream().min(ServerVersion.OLDEST_FIRST);
    }
    printLine(
        "%s does not set mysql-server_version: %s",
        ProxySqlScript.FILE_NAME,
        versions.isEmpty()
            ? "no server answered; if you use ProxySQL, add --server-version"
            : "MySQL and MariaDB need separate ProxySQL instances; select services with --service");
    return Optional.empty();
  }

  private List<ServiceConfig> selectServices(MppConfig loadedConfig) {
    List<String> names = loadedConfig.services().stream().map(s -> s.name().name()).toList();
    for (String name : selectedServices) {
      if (!names.contains(name)) {
        throw CliFailure.usage(
            "%s has no service %s; it has %s".formatted(config, name, String.join(", ", names)));
      }
    }
    return loadedConfig.services().stream()
        .filter(s -> selectedServices.isEmpty() || selectedServices.contains(s.name().name()))
        .toList();
  }

  /**
   * Writes the files and makes scripts executable. Without {@code --overwrite}, writes nothing if
   * an existing file differs.
   *
   * @param files the contents by file name
   */
  private void write(Map<String, String> files, Path folder) throws IOException {
    List<String> conflicts = new ArrayList<>();
    for (Map.Entry<String, String> file : files.entrySet()) {
      Path path = folder.resolve(file.getKey());
      if (Files.exists(path) && !Files.readString(path).equals(file.getValue())) {
        conflicts.add(path.toString());
      }
    }
    if (!conflicts.isEmpty() && !overwrite) {
      throw CliFailure.refused(
          "nothing was written: %s would be replaced; add --overwrite, or choose another --out"
              .formatted(String.join(", ", conflicts)));
    }
    Files.createDirectories(folder);
    for (Map.Entry<String, String> file : files.entrySet()) {
      Path path = folder.resolve(file.getKey());
      Files.writeString(path, file.getValue());
      if (file.getValue().startsWith("#!")) {
        Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rwxr-xr-x"));
      }
      printLine("written: %s", path);
    }
  }

  /** Returns the generated contents by file name for the given services. */
  static Map<String, String> renderFiles(
      MppConfig config, List<ServiceConfig> services, Optional<ServerVersion> version) {
    List<ServerAddress> nodes = new ArrayList<>();
    for (SiteConfig site : config.sites()) {
      int port = site.ports().http();
      if (site.instances().isEmpty()) {
        nodes.add(new ServerAddress(site.address(), port));
      }
      site.instances().forEach(i -> nodes.add(new ServerAddress(i.address(), port)));
    }
    Map<String, String> files = new LinkedHashMap<>();
    for (String name : FILE_DESCRIPTIONS.keySet()) {
      if (name.contains("SITE")) {
        for (SiteConfig site : config.sites()) {
          if (services.stream().anyMatch(s -> s.siteIds().contains(site.id()))) {
            var director = new Director(site.id(), config.sites().indexOf(site) + 1);
            var file =
                new Template(
                    name.replace("SITE", "site1"), "", nodes, services, Optional.of(director));
            files.put(name.replace("SITE", site.id().name()), file.render());
          }
        }
      } else if (name.equals(ProxySqlScript.FILE_NAME)) {
        files.put(name, new ProxySqlScript(config, services, version).render());
      } else if (!RESOLVER_FILES.contains(name)) {
        files.put(name, new Template(name, "", nodes, services, Optional.empty()).render());
      } else if (config.dns().isPresent()) {
        List<ServerAddress> servers =
            config.dns().get().nameServers().stream()
                .map(n -> new ServerAddress(n.address(), dnsPort(config, n.address())))
                .toList();
        files.put(
            name,
            new Template(name, config.dns().get().zone(), servers, services, Optional.empty())
                .render());
      }
    }
    return files;
  }

  /**
   * Returns the DNS port of the site with this address, or the local site's DNS port if none
   * matches.
   */
  private static int dnsPort(MppConfig config, String address) {
    return config.sites().stream()
        .filter(s -> s.address().equals(address))
        .findFirst()
        .orElse(config.localSite())
        .ports()
        .dns();
  }

  /**
   * The LVS director of one site.
   *
   * @param number the site's position in the configuration, from 1
   */
  private record Director(SiteId site, int number) {
    /** The address that DNS returns for this site, or a placeholder if that is a server's own. */
    String virtualAddress(ServiceConfig service) {
      return service.sites().stream()
          .filter(s -> s.site().equals(site))
          .flatMap(
              s ->
                  s.addresses().stream()
                      .filter(
                          address ->
                              s.servers().stream()
                                  .noneMatch(server -> server.host().equals(address))))
          .findFirst()
          .orElse("192.0.2." + number);
    }
  }

  /**
   * One template and its values.
   *
   * @param zone the zone for a resolver file; empty if the example's name stands for a service
   * @param nodes the MPP endpoints that the file refers to
   * @param director limits the file to the servers of one site; empty for all sites
   */
  private record Template(
      String name,
      String zone,
      List<ServerAddress> nodes,
      List<ServiceConfig> services,
      Optional<Director> director) {

    /**
     * Returns the bundled example file with this deployment's services and addresses substituted.
     */
    String render() {
      String example;
      String path = "/integrations/" + name;
      try (InputStream in = IntegrationsCommand.class.getResourceAsStream(path)) {
        example = new String(Objects.requireNonNull(in, path).readAllBytes(), UTF_8);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      List<String> paragraphs = new ArrayList<>();
      for (String paragraph : example.strip().split("\n\n")) {
        List<String> lines = paragraph.lines().toList();
        boolean perService = zone.isEmpty() && paragraph.contains(EXAMPLE_SERVICE);
        for (int i = 0; i < (perService ? services.size() : 1); i++) {
          if (!perService || !servers(i).isEmpty()) {
            paragraphs.add(String.join("\n", expandLines(lines, i)));
          }
        }
      }
      return String.join("\n\n", paragraphs) + "\n";
    }

    /**
     * Expands template lines for one service.
     *
     * @param serviceIndex the index in {@code services}
     */
    private List<String> expandLines(List<String> lines, int serviceIndex) {
      List<String> expanded = new ArrayList<>();
      for (int i = 0; i < lines.size(); ) {
        int end = blockEnd(lines, i);
        String head = lines.get(i);
        if (FIRST_SITE_ADDRESS.matcher(head).find()) {
          for (ServerAddress address : head.contains("10.1.0.10") ? nodes : servers(serviceIndex)) {
            lines
                .subList(i, end)
                .forEach(l -> expanded.add(substituteLine(l, address, serviceIndex)));
          }
        } else if (!OTHER_SITE_ADDRESS.matcher(head).find()) {
          expanded.add(substituteLine(head, nodes.getFirst(), serviceIndex));
          expanded.addAll(expandLines(lines.subList(i + 1, end), serviceIndex));
        }
        i = end;
      }
      return expanded;
    }

    /** Returns the index after a line's indented block and its closing brace. */
    private static int blockEnd(List<String> lines, int from) {
      int end = from + 1;
      while (end < lines.size() && indent(lines.get(end)) > indent(lines.get(from))) {
        end++;
      }
      boolean closed = end < lines.size() && lines.get(end).strip().startsWith("}");
      return closed && lines.get(from).endsWith("{") ? end + 1 : end;
    }

    /** Returns the number of leading whitespace characters. */
    private static int indent(String line) {
      return line.length() - line.stripLeading().length();
    }

    /**
     * Returns the service's pool servers, limited to the load balancer's site if one is selected.
     */
    private List<ServerAddress> servers(int serviceIndex) {
      return services.get(serviceIndex).sites().stream()
          .filter(s -> director.map(d -> d.site().equals(s.site())).orElse(true))
          .flatMap(s -> s.pool().servers().stream())
          .map(PoolConfig.Member::address)
          .toList();
    }

    /**
     * Replaces the example values in a template line with those of the given address and service.
     */
    private String substituteLine(String line, ServerAddress address, int serviceIndex) {
      return EXAMPLE_VALUE
          .matcher(line)
          .replaceAll(m -> Matcher.quoteReplacement(replacementFor(m, address, serviceIndex)));
    }

    /** Returns the configured value that replaces a matched example value. */
    private String replacementFor(MatchResult m, ServerAddress address, int serviceIndex) {
      if (m.group("site") != null) {
        return director.orElseThrow().site().name();
      }
      if (m.group("virtual") != null) {
        String virtual =
            director
                .map(d -> d.virtualAddress(services.get(serviceIndex)))
                .orElse(m.group("virtual"));
        return m.group("colon").isEmpty() ? virtual : HostName.bracketed(virtual) + ":";
      }
      if (m.group("family") != null) {
        return address.host().contains(":") ? "ip6 daddr" : m.group();
      }
      if (m.group("name") != null) {
        return zone.isEmpty() ? services.get(serviceIndex).name().name() : zone;
      }
      if (m.group("numbered") != null) {
        return String.valueOf(Integer.parseInt(m.group("numbered")) + serviceIndex);
      }
      if (m.group("front") != null) {
        return String.valueOf(Integer.parseInt(m.group("front")) + 10 * serviceIndex);
      }
      String separator = m.group("between");
      if (separator == null) {
        return address.host();
      }
      // HAProxy splits the port at the last colon and does not allow brackets in names.
      boolean standardHostPort = separator.equals(":") && !name.equals("haproxy.cfg");
      return standardHostPort ? address.toString() : address.host() + separator + address.port();
    }
  }
}
