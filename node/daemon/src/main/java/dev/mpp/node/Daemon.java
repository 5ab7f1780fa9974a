package dev.mpp.node;

import dev.mpp.access.LogSanitizer;
import dev.mpp.checkpoints.ProbeFactory;
import dev.mpp.core.model.HostName;
import dev.mpp.core.text.PlainText;
import dev.mpp.logging.Logging;
import dev.mpp.node.NodeProcess.StartMode;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.SiteConfig;
import dev.mpp.node.config.read.ConfigFile;
import dev.mpp.node.config.read.ConfigReport;
import dev.mpp.node.config.yaml.ConfigException;
import dev.mpp.node.config.yaml.ConfigProblem;
import dev.mpp.node.leasestore.LeaseStoreStartException;
import dev.mpp.node.leasestore.RaftStorageDirectory;
import dev.mpp.node.monitor.CertificateMonitor;
import dev.mpp.node.mysql.server.MySqlServers;
import dev.mpp.node.operator.SystemdNotifier;
import dev.mpp.node.poll.PollClock;
import dev.mpp.node.reload.ConfigReloader;
import dev.mpp.node.store.StoreException;
import dev.mpp.node.wiring.ConfiguredServers;
import dev.mpp.node.wiring.DnsSettings;
import dev.mpp.tls.HttpsCertificate;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sun.misc.Signal;
import sun.misc.SignalHandler;

/**
 * Runs a site's node or a witness for {@code mpp node}, and handles signals and fatal errors.
 *
 * @param file the configuration file
 * @param site overrides the file's {@code site:}
 * @param instance overrides the file's {@code instance:}
 * @param listenPeerAddress where to accept connections from other sites; empty for the site's
 *     address
 * @param startMode how to treat an empty data directory
 * @param observe overrides the configured initial mode of all services
 */
public record Daemon(
    Path file,
    Optional<String> site,
    Optional<String> instance,
    Optional<String> listenPeerAddress,
    StartMode startMode,
    ObserveModeTracker.Request observe) {
  private static final Logger LOG = LoggerFactory.getLogger(Daemon.class);

  /** Strong references, because java.util.logging holds loggers weakly. */
  private static final List<java.util.logging.Logger> SILENCED_LOGGERS = new ArrayList<>();

  private static final int EXIT_FAILED = 1;
  private static final Duration RESTART_DELAY = Duration.ofSeconds(30);
  private static final int EXIT_INVALID_CONFIG = 2;

  public static StartMode startModeOf(boolean bootstrap, boolean join) {
    return bootstrap ? StartMode.BOOTSTRAP : join ? StartMode.JOIN : StartMode.EXISTING_MEMBER;
  }

  /**
   * Runs the node and blocks until it has shut down.
   *
   * @return the exit status
   */
  public int run(MySqlServers.Factory servers) throws InterruptedException {
    onSigterm(() -> {}); // No lease is held yet.
    Logging
        // Blocked log output must not delay resuming a lease after a restart.
        .startNonBlocking();
    try {
      return loadConfigAndRun(servers);
    } finally {
      Logging.flushAndStop();
    }
  }

  /**
   * Validates the configuration and runs the node until shutdown.
   *
   * @return the process's exit status
   */
  private int loadConfigAndRun(MySqlServers.Factory servers) throws InterruptedException {
    if (!listenPeerAddress.map(HostName::isLiteral).orElse(true)) {
      printError("--listen-peer-address must be an IP address of this host, without a port");
      return EXIT_INVALID_CONFIG;
    }
    ConfigFile.Loaded loaded = loadConfigOrReport();
    if (loaded == null) {
      return EXIT_INVALID_CONFIG;
    }
    for (ConfigProblem w : loaded.warnings()) {
      LOG.warn("{}:{}: {} ({})", w.file(), w.line(), w.message(), w.remedy());
    }
    MppConfig config = loaded.config();
    try {
      warnAboutUnverifiedServers(config, LOG::warn);
    } catch (UncheckedIOException e) {
      printError(String.valueOf(e.getMessage()));
      return EXIT_INVALID_CONFIG;
    }
    Optional<String> problem =
        findMissingInstanceName(config)
            .or(() -> SiteReportSize.findError(config))
            .or(() -> HeapRequirement.findShortage(config));
    SiteReportSize.findWarning(config).filter(_ -> problem.isEmpty()).ifPresent(LOG::warn);
    problem.ifPresent(Daemon::printError);
    return problem.isPresent() ? EXIT_INVALID_CONFIG : run(config, servers);
  }

  /**
   * Returns an error message if the site has two instances and none was selected, otherwise empty.
   */
  private static Optional<String> findMissingInstanceName(MppConfig config) {
    List<SiteConfig.Instance> instances = config.localSite().instances();
    return instances.isEmpty() || config.instance().isPresent()
        ? Optional.empty()
        : Optional.of(
            "site %s has two instances; specify --instance %s or --instance %s"
                .formatted(config.site(), instances.getFirst().name(), instances.getLast().name()));
  }

  /**
   * Validates the configuration and the data directory without starting a node, and prints a
   * summary. Returns the exit status.
   *
   * @param restart whether the node must be able to start without further options
   */
  public int checkConfig(boolean restart) {
    ConfigFile.Loaded loaded = loadConfigOrReport();
    if (loaded == null) {
      return EXIT_INVALID_CONFIG;
    }
    ConfigReport.printWarnings(System.out, loaded);
    List<String> warnings = new ArrayList<>();
    try {
      validateReferencedFiles(loaded.config(), System.out::println, warnings::add);
    } catch (IOException | UncheckedIOException e) {
      printError(String.valueOf(e.getMessage()));
      return EXIT_INVALID_CONFIG;
    }
    Optional<String> problem =
        findUnusableStorage(loaded.config(), /* readJournal= */ true)
            .or(() -> SiteReportSize.findError(loaded.config()))
            .or(() -> restart ? findMissingStartOption(loaded.config()) : Optional.empty());
    if (problem.isPresent()) {
      printError("the node would not start: " + problem.get());
      return EXIT_INVALID_CONFIG;
    }
    Stream.iterate(loaded.config().dataDir(), Objects::nonNull, Path::getParent)
        .filter(Files::exists)
        .findFirst()
        .filter(directory -> !Files.isWritable(directory))
        .map(
            ("warning: the current user cannot write MPP's data in %s: fix the"
                    + " permissions, or set data-dir")
                ::formatted)
        .ifPresent(warnings::add);
    // Only a warning, because the node may be started with a larger heap than this command.
    HeapRequirement.findShortage(loaded.config())
        .ifPresent(reason -> warnings.add("warning: " + reason));
    SiteReportSize.findWarning(loaded.config())
        .ifPresent(reason -> warnings.add("warning: " + reason));
    findMissingInstanceName(loaded.config())
        .ifPresent(reason -> warnings.add("warning: " + reason));
    ConfigReport.printSummary(System.out, loaded, warnings);
    return 0;
  }

  /** Returns why a restarted process would fail to start, as far as the files on disk show. */
  static Optional<String> findRestartBlocker(ConfigReloader.Source source) {
    try {
      MppConfig config = source.read().config();
      validateReferencedFiles(config, _ -> {}, _ -> {});
      return findUnusableStorage(config, /* readJournal= */ false)
          .or(() -> findMissingStartOption(config));
    } catch (ConfigException | IOException | UncheckedIOException e) {
      return Optional.of(PlainText.sanitizeLine(String.valueOf(e.getMessage())));
    }
  }

  /** Returns why the node would need {@code --instance}, {@code --bootstrap} or {@code --join}. */
  private static Optional<String> findMissingStartOption(MppConfig config) {
    Path data = config.dataDir();
    return findMissingInstanceName(config)
        .or(
            () ->
                RaftStorageDirectory.hasLeaseStore(DataDirectory.leaseStore(data))
                    ? Optional.empty()
                    : Optional.of(
                        "there is no lease store in "
                            + data
                            + ": stop MPP and move its data directory there"));
  }

  /** Returns why the node could not open the existing contents of its data directory. */
  private static Optional<String> findUnusableStorage(MppConfig config, boolean readJournal) {
    try {
      DataDirectory.verify(config, readJournal);
      return Optional.empty();
    } catch (LeaseStoreStartException | StoreException e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }

  /** Loads the certificates, DNS zone and keys that the configuration refers to. */
  private static void validateReferencedFiles(
      MppConfig config, Consumer<String> facts, Consumer<String> warnings) throws IOException {
    CertificateMonitor.openSiteTls(config)
        .ifPresent(
            tls -> facts.accept("certificates of " + tls.identity() + " until " + tls.expiresAt()));
    CertificateMonitor.openHttpsCertificate(config)
        .flatMap(HttpsCertificate::expiryWarning)
        .ifPresent(w -> warnings.accept("warning: " + w));
    warnAboutUnverifiedServers(config, warnings);
    if (config.dns().isPresent() && !config.localSite().witness()) {
      // Keys and signatures are dated in Unix time (RFC 4034, 3.1.5).
      var unused =
          DnsSettings.createValidatedTables(config, () -> PollClock.system().wallMillis() / 1000);
    }
  }

  ConfigFile.Loaded loadConfig() throws ConfigException {
    return ConfigFile.load(file, site, instance, ProbeFactory::unsupportedReason);
  }

  /** Returns the loaded configuration, or null after printing its errors. */
  private ConfigFile.@Nullable Loaded loadConfigOrReport() {
    try {
      return loadConfig();
    } catch (ConfigException e) {
      ConfigReport.print(System.err, e);
      return null;
    }
  }

  private static void printError(String message) {
    System.err.println("mpp: " + LogSanitizer.sanitize(message));
  }

  /**
   * Warns about servers that an attacker could impersonate. A witness never connects to servers.
   */
  private static void warnAboutUnverifiedServers(MppConfig config, Consumer<String> warnings) {
    if (!config.localSite().witness()) {
      ConfiguredServers.unverifiedIdentityWarnings(config)
          .forEach(w -> warnings.accept("warning: " + w));
    }
  }

  /**
   * Installs the signal and shutdown handlers, starts the node and blocks until shutdown.
   *
   * @return the process's exit status
   */
  private int run(MppConfig config, MySqlServers.Factory servers) throws InterruptedException {
    silenceLibraryLoggers();
    CountDownLatch ended = new CountDownLatch(1);
    NodeProcess[] holder = new NodeProcess[1];
    Consumer<String> fatal = reason -> haltImmediately(holder[0], reason);
    var source =
        new ConfigReloader.Source() {
          @Override
          public ConfigFile.Loaded read() throws ConfigException {
            return loadConfig();
          }

          @Override
          public Optional<Path> file() {
            return Optional.of(Daemon.this.file);
          }
        };
    var process = new NodeProcess(config, source, servers, fatal, System::exit, observe);
    holder[0] = process;
    Thread.setDefaultUncaughtExceptionHandler(
        (thread, e) -> {
          LOG.error("thread {} died with an uncaught exception", thread.getName(), e);
          // The JVM exits by itself when memory runs out, but not when threads do.
          if (e instanceof OutOfMemoryError) {
            haltImmediately(process, "out of threads or memory (check TasksMax and ulimit -u)");
          }
        });
    Runnable shutdown =
        () -> {
          process.close();
          Logging.flushAndStop();
          ended.countDown();
        };
    Runtime.getRuntime().addShutdownHook(new Thread(shutdown, "shutdown"));
    onSigterm(process::onSigterm);
    // By daemon convention, SIGHUP reloads the configuration.
    Runnable reload = () -> process.reload("SIGHUP");
    installSignalHandler(
        "HUP", _ -> Thread.startVirtualThread(reload), "does not reload the configuration");
    try {
      process.start(startMode, listenPeerAddress);
    } catch (Exception e) {
      if (!process.isClosing()) {
        if (isExplainedByMessage(e)) {
          LOG.debug("start failed", e);
        } else {
          LOG.error("start failed", e);
        }
        process.close();
        Logging.flushAndStop();
        printError(Objects.requireNonNullElse(e.getMessage(), e.toString()));
        if (e instanceof LeaseStoreStartException l
            && l.needsOperator()
            && SystemdNotifier.isNotificationExpected()) {
          // The disk may be mounted late, and each start takes seconds.
          Thread.sleep(RESTART_DELAY);
        }
        return EXIT_FAILED;
      }
    }
    ended.await();
    return 0;
  }

  /** Whether the failure is an expected problem of the host, which needs no stack trace. */
  private static boolean isExplainedByMessage(Exception failure) {
    return !(failure instanceof RuntimeException)
        || failure instanceof UncheckedIOException
        || failure instanceof LeaseStoreStartException;
  }

  /**
   * Handles SIGTERM, which a supervisor sends before a restart. A shutdown hook could not
   * distinguish it from a permanent stop by Ctrl-C or an operator command.
   */
  private static void onSigterm(Runnable beforeExit) {
    SignalHandler handler =
        _ -> {
          beforeExit.run();
          System.exit(0);
        };
    installSignalHandler("TERM", handler, "releases this node's leases");
  }

  /**
   * Registers a handler for a POSIX signal. If the JVM forbids this, as with {@code -Xrs}, only
   * logs a message.
   *
   * @param signal the name without the SIG prefix, such as {@code HUP}
   * @param fallbackDescription what the signal does without the handler, for that message
   */
  private static void installSignalHandler(
      String signal, SignalHandler handler, String fallbackDescription) {
    try {
      var _ = Signal.handle(new Signal(signal), handler);
    } catch (IllegalArgumentException e) {
      LOG.info("SIG{} {}: {}", signal, fallbackDescription, e.getMessage());
    }
  }

  /** Disables java.util.logging in libraries whose errors MPP reports more clearly itself. */
  private static void silenceLibraryLoggers() {
    for (String name : List.of("io.grpc", "org.apache.ratis", "org.jgroups")) {
      java.util.logging.Logger logger = java.util.logging.Logger.getLogger(name);
      logger.setLevel(java.util.logging.Level.OFF);
      SILENCED_LOGGERS.add(logger);
    }
  }

  /**
   * Halts without an orderly shutdown. The dead-man switches fence the servers, so safety does not
   * depend on a broken process.
   */
  private static void haltImmediately(NodeProcess process, String reason) {
    LOG.error("ending: {}", reason);
    try {
      process.releaseDeadManLocks();
      Logging.flushAndStop();
    } finally {
      Runtime.getRuntime().halt(EXIT_FAILED);
    }
  }
}
