package dev.mpp.cli.dns;

import dev.mpp.cli.client.Subcommand;
import dev.mpp.cli.terminal.CliText;
import dev.mpp.dns.DnsResponder;
import dev.mpp.dns.DnsResponderConfig;
import dev.mpp.dns.answer.DnsServerIdentity;
import dev.mpp.dns.dnssec.KeyDirectory;
import dev.mpp.dns.dnssec.KeyFileException;
import dev.mpp.dns.dnssec.SigningPolicy;
import dev.mpp.dns.dnssec.ZoneSigner;
import dev.mpp.dns.record.AccessList;
import dev.mpp.dns.record.DnsName;
import dev.mpp.dns.socket.DnsBindException;
import dev.mpp.dns.socket.UdpIo;
import dev.mpp.dns.transfer.TransferRule;
import dev.mpp.dns.transfer.TransferZones;
import dev.mpp.dns.transfer.TsigKey;
import dev.mpp.dns.zone.AnswerTable;
import dev.mpp.dns.zone.Zone;
import dev.mpp.dns.zonefile.ZoneFile;
import dev.mpp.dns.zonefile.ZoneFileException;
import dev.mpp.node.config.Utf8Text;
import dev.mpp.node.dns.DnsOutbound;
import dev.mpp.node.dns.ZoneNotify;
import dev.mpp.node.resolve.HostPort;
import dev.mpp.node.wiring.DnsSettings;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements {@code mpp dns --zone FILE}, which runs the DNS responder without a node. */
@Command(
    name = "dns",
    description = {
      "Serve DNS zone files without an MPP node. Subcommands query and check a"
          + " deployment's name servers and manage DNSSEC keys.",
      "Files are checked for changes every second. If a changed file is invalid,"
          + " the error is reported and the previous zones remain in service.",
    },
    footer =
        """

        Examples:
          mpp dns --zone example.com.zone --check
          mpp dns --zone example.com.zone --listen 192.0.2.53 --listen '[2001:db8::53]:53'
          mpp dns keygen example.com --dir /etc/mpp/dnssec
          mpp dns --zone example.com.zone --dnssec /etc/mpp/dnssec
          mpp dns query db.example.com --config /etc/mpp/mpp.yml
          mpp dns check --config /etc/mpp/mpp.yml

        Exit status: 0 check passed; 143 or 130 stopped by a signal; 1 invalid zone file or \
        cannot bind to an address; 2 usage error.""")
public final class DnsCommand extends Subcommand {
  private static final int EXIT_FAILED = 1;
  private static final int MAX_CONCURRENT_TRANSFERS = 8;
  private static final long FILE_POLL_INTERVAL_MILLIS = 1000;
  private static final long HOUR_MILLIS = 3_600_000;

  /**
   * The start of 2026. Hours since then are added to the serial of signed zones with secondaries.
   */
  private static final long SERIAL_EPOCH_MILLIS = 1_767_225_600_000L;

  @Option(
      names = "--zone",
      paramLabel = "FILE",
      description = "A master file with one zone (RFC 1035); may be given several times.")
  private List<Path> zones = new ArrayList<>();

  @Option(
      names = "--listen",
      paramLabel = "ADDRESS[:PORT]",
      description =
          "UDP and TCP listen address; may be repeated. Use [::] for all addresses"
              + " (default: 127.0.0.1:5353).")
  private List<String> listen = new ArrayList<>();

  @Option(
      names = "--workers",
      paramLabel = "N",
      description = "UDP threads per address, 1 to 64 (default: one per core).")
  private Optional<Integer> workers = Optional.empty();

  @Option(
      names = "--rate-limit",
      paramLabel = "N",
      description =
          "Maximum UDP responses per second for each name and /24 or /56 network; 0"
              + " disables the limit. The local host is exempt (default: ${DEFAULT-VALUE}).")
  private int rateLimit = 200;

  @Option(
      names = "--identity",
      paramLabel = "TEXT",
      description = "Response to NSID and id.server queries (default: none).")
  private Optional<String> identity = Optional.empty();

  @Option(
      names = "--version-text",
      paramLabel = "TEXT",
      description = "Response to version.bind queries (default: none).")
  private Optional<String> versionText = Optional.empty();

  @Option(
      names = "--dnssec",
      paramLabel = "DIR",
      description =
          "Sign zones with the keys in this directory. Every zone needs a key (mpp dns"
              + " keygen). Changed keys are reloaded.")
  private Optional<Path> dnssec = Optional.empty();

  @Option(
      names = "--validity",
      paramLabel = "DAYS",
      description = "How long a signature is valid, 1 to 30 days. Default: ${DEFAULT-VALUE}.")
  private int validityDays = 7;

  @Option(
      names = "--allow-transfer",
      paramLabel = "NETWORK",
      description =
          "Network allowed to transfer zones (AXFR, IXFR); may be repeated. By"
              + " default, only clients that sign with --transfer-key are allowed.")
  private List<String> networks = new ArrayList<>();

  @Option(
      names = "--transfer-key",
      paramLabel = "FILE",
      description =
          "TSIG key file from tsig-keygen or keymgr -t. The key authenticates"
              + " transfers and signs NOTIFY messages.")
  private Optional<Path> keyFile = Optional.empty();

  @Option(
      names = "--notify",
      paramLabel = "ADDRESS[:PORT]",
      description = "Secondary name server to NOTIFY of each new serial; may be repeated.")
  private List<String> notify = new ArrayList<>();

  @Option(names = "--check", description = "Validate the zone files and exit.")
  private boolean check;

  private volatile AnswerTable table = AnswerTable.empty();

  /** The zone files and their includes, which are polled for changes. */
  private final Set<Path> watchedFiles = new LinkedHashSet<>();

  private @Nullable TransferZones transferZones;
  private final Map<String, List<ZoneNotify>> notifiersByZone = new HashMap<>();

  /** Retained across reloads so that cached signatures survive. */
  private final Map<DnsName, ZoneSigner> signers = new HashMap<>();

  @Override
  public Integer call() throws InterruptedException {
    if (zones.isEmpty()) {
      throw usageError("--zone FILE or a subcommand is missing");
    }
    if (validityDays < 1 || validityDays > 30) {
      throw usageError("--validity takes 1 to 30 days, not " + validityDays);
    }
    Optional<AnswerTable> initial = loadZones();
    if (initial.isEmpty()) {
      return EXIT_FAILED;
    }
    String fingerprint = fileFingerprint();
    table = initial.get();
    if (check) {
      String outcome = dnssec.isPresent() ? " can be served, signed" : " can be served";
      table.zones().forEach(z -> out().println(z.apex() + outcome));
      return 0;
    }
    return serve(fingerprint);
  }

  /**
   * Serves DNS until the process is terminated, or returns a failure status if binding fails.
   *
   * @param fingerprint the state of the files when they were loaded
   */
  private int serve(String fingerprint) throws InterruptedException {
    DnsResponderConfig config;
    try {
      config = buildResponderConfig();
      transferZones = createTransferZones();
    } catch (IllegalArgumentException e) {
      throw usageError(e.getMessage());
    }
    try (var responder =
        new DnsResponder(
            config, () -> table, System::nanoTime, DnsCommand::epochSeconds, transferZones)) {
      responder.start();
      publish(table);
      for (InetSocketAddress a : responder.addresses()) {
        printLine(
            "listening on %s", CliText.hostPort(a.getAddress().getHostAddress(), a.getPort()));
      }
      watchZoneFiles(fingerprint);
      return 0;
    } catch (DnsBindException e) {
      err().println("mpp dns: " + e.getMessage());
      return EXIT_FAILED;
    } finally {
      notifiersByZone.values().forEach(all -> all.forEach(ZoneNotify::close));
    }
  }

  private DnsResponderConfig buildResponderConfig() {
    List<InetSocketAddress> addresses =
        (listen.isEmpty() ? List.of("127.0.0.1:5353") : listen)
            .stream().map(text -> HostPort.parseLiteral(text, 53)).toList();
    DnsResponderConfig config =
        DnsResponderConfig.listeningOn(addresses)
            .withUdp(
                UdpIo.best(),
                workers.orElse(Math.clamp(Runtime.getRuntime().availableProcessors(), 1, 64)))
            .withCookies(DnsSettings.randomCookies())
            .withIdentity(new DnsServerIdentity(identity, versionText));
    return rateLimit == 0 ? config : config.withLimit(DnsSettings.rateLimit(rateLimit, List.of()));
  }

  private static long epochSeconds() {
    return System.currentTimeMillis() / 1000;
  }

  private Zone signIfConfigured(Zone zone) throws KeyFileException {
    if (dnssec.isEmpty()) {
      return zone;
    }
    ZoneSigner signer = signers.get(zone.apex());
    if (signer == null) {
      Duration validity = Duration.ofDays(validityDays);
      var policy = new SigningPolicy(validity, SigningPolicy.DEFAULT.denialsPerSecond());
      KeyDirectory keys = new KeyDirectory(dnssec.get());
      signer = ZoneSigner.open(keys, zone.apex(), policy, DnsCommand::epochSeconds);
      signers.put(zone.apex(), signer);
    }
    return zone.signedBy(signer);
  }

  /**
   * Returns the amount added to SOA serials, or 0 if no signed zone is transferred. The serial
   * grows hourly because secondaries need new signatures and keys even if no file changes. Servers
   * with the same files and similar clocks compute the same serial.
   */
  private long serialOffsetHours() {
    long since = Math.max(0, (System.currentTimeMillis() - SERIAL_EPOCH_MILLIS) / HOUR_MILLIS);
    return dnssec.isPresent() && hasSecondaries() ? since : 0;
  }

  /** Loads all zones, or prints every problem to stderr and returns empty. */
  private Optional<AnswerTable> loadZones() {
    AnswerTable.Builder builder = AnswerTable.builder();
    List<String> problems = new ArrayList<>();
    for (Path file : zones) {
      try {
        builder.zone(signIfConfigured(ZoneFile.read(file, serialOffsetHours(), watchedFiles::add)));
      } catch (ZoneFileException e) {
        e.problems().forEach(p -> problems.add(String.valueOf(p)));
      } catch (KeyFileException e) {
        e.problems().forEach(p -> problems.add(String.valueOf(p)));
      } catch (IllegalArgumentException e) {
        problems.add(file + ": " + e.getMessage());
      }
    }
    if (problems.isEmpty()) {
      try {
        AnswerTable all = builder.build();
        if (hasSecondaries()) {
          all.zones().forEach(TransferZones::requireTransferable);
        }
        return Optional.of(all);
      } catch (IllegalArgumentException e) {
        problems.add("mpp dns: " + e.getMessage());
      }
    }
    problems.forEach(err()::println);
    return Optional.empty();
  }

  /**
   * Reloads changed files until the process is terminated. Files must be unchanged for two polls,
   * because a partially written file can be a valid zone.
   */
  private void watchZoneFiles(String initial) throws InterruptedException {
    String served = initial;
    String previous = served;
    while (true) {
      Thread.sleep(FILE_POLL_INTERVAL_MILLIS);
      String current = fileFingerprint();
      if (current.equals(previous) && !current.equals(served)) {
        Optional<AnswerTable> next = loadZones();
        served =
            fileFingerprint().equals(current) ? current : ""; // Empty if changed while loading.
        if (!served.isEmpty()) {
          next.ifPresent(this::publish);
          String failureMessage = "reload failed; still serving the previous zones";
          err().println(next.isPresent() ? "zone files reloaded" : failureMessage);
        }
      }
      previous = current;
    }
  }

  /** Combines the files' modification times and sizes with the hourly serial offset. */
  private String fileFingerprint() {
    StringBuilder fingerprint = new StringBuilder().append(serialOffsetHours());
    for (Path file : watchedFiles) {
      try {
        fingerprint.append(' ').append(Files.getLastModifiedTime(file)).append(Files.size(file));
      } catch (IOException e) {
        fingerprint.append(" gone");
      }
    }
    return fingerprint.toString();
  }

  // ---- Secondaries ----

  /** Returns whether any zone transfer or NOTIFY option was given. */
  private boolean hasSecondaries() {
    return !networks.isEmpty() || keyFile.isPresent() || !notify.isEmpty();
  }

  /**
   * Sets up zone transfers, or returns null if none are allowed.
   *
   * @throws IllegalArgumentException if the key or the options are invalid
   */
  private @Nullable TransferZones createTransferZones() {
    Optional<TsigKey> key = keyFile.map(DnsCommand::readTsigKey);
    TransferZones result = null;
    if (!networks.isEmpty() || key.isPresent()) {
      Optional<AccessList> from =
          networks.isEmpty() ? Optional.empty() : Optional.of(AccessList.of(networks));
      result =
          new TransferZones(
              List.of(new TransferRule(from, key)), List.of(), MAX_CONCURRENT_TRANSFERS);
    } else if (!notify.isEmpty()) {
      throw new IllegalArgumentException(
          "--notify requires --allow-transfer or --transfer-key, so that secondaries"
              + " can transfer the zones");
    }
    notify.forEach(address -> HostPort.parseLiteral(address, 53));
    return result;
  }

  private static TsigKey readTsigKey(Path file) {
    try {
      return TsigKey.parse(Utf8Text.read(file));
    } catch (IOException e) {
      throw new IllegalArgumentException("--transfer-key: " + file + " cannot be read", e);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("--transfer-key: " + file + ": " + e.getMessage(), e);
    }
  }

  /** Starts serving the new table and notifies secondaries of changed zones. */
  private void publish(AnswerTable next) {
    table = next;
    for (Zone zone : next.zones()) {
      if (transferZones != null && transferZones.publish(zone, OptionalLong.empty())) {
        notifiersByZone
            .computeIfAbsent(zone.apex().toString(), this::startNotifiers)
            .forEach(n -> n.announce(zone.serial()));
      }
    }
  }

  /** Starts one NOTIFY sender per secondary. */
  private List<ZoneNotify> startNotifiers(String zone) {
    Optional<DnsOutbound.KeySource> key = keyFile.map(f -> _ -> readTsigKey(f));
    var all =
        notify.stream()
            .map(address -> new ZoneNotify(zone, HostPort.parseLiteral(address, 53), key))
            .toList();
    all.forEach(ZoneNotify::start);
    return all;
  }
}
