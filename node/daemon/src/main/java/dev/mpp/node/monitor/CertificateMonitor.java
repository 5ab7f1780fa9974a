package dev.mpp.node.monitor;

import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.event.AppendJournalBuilder;
import dev.mpp.core.event.SiteCommand.AppendJournal;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.model.FaultCode;
import dev.mpp.node.config.HttpsConfig;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.metrics.MetricSamples;
import dev.mpp.scheduling.PeriodicWorker;
import dev.mpp.tls.CertificateIdentity;
import dev.mpp.tls.HttpsCertificate;
import dev.mpp.tls.SiteTls;
import dev.mpp.tls.TlsConfigException;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads the configured certificates and checks the site's certificates every few seconds on a
 * dedicated virtual thread. Each rotation, unusable file and expiry threshold is reported once.
 */
public final class CertificateMonitor extends PeriodicWorker {
  private static final Logger LOG = LoggerFactory.getLogger(CertificateMonitor.class);
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(2);
  private static final List<Duration> EXPIRY_WARNING_THRESHOLDS =
      List.of(Duration.ZERO, Duration.ofDays(1), Duration.ofDays(7), Duration.ofDays(30));

  private final SiteTls tls;
  private final InstantSource clock;
  private final Consumer<AppendJournal> journal;
  private final Runnable afterEachCheck;
  private Instant knownExpiry;
  private Optional<String> problem = Optional.empty();
  private Duration lastWarnedThreshold = Duration.ofDays(10_000);

  public CertificateMonitor(
      SiteTls tls, InstantSource clock, Consumer<AppendJournal> journal, Runnable afterEachCheck) {
    super(Thread.ofVirtual().name("certificates"));
    this.tls = tls;
    this.clock = clock;
    this.journal = journal;
    this.afterEachCheck = afterEachCheck;
    this.knownExpiry = tls.expiresAt();
  }

  /**
   * Loads the site's certificates, or returns empty if {@code tls:} is not configured.
   *
   * @throws IOException if they are unusable; the message includes the remedy
   */
  public static Optional<SiteTls> openSiteTls(MppConfig config) throws IOException {
    if (config.tls().isEmpty()) {
      return Optional.empty();
    }
    CertificateIdentity localIdentity =
        CertificateIdentity.site(config.deployment(), config.site().name());
    try {
      SiteTls tls = SiteTls.open(config.tls().get(), localIdentity, InstantSource.system());
      if (config.sites().size() > 1 || config.peerInstance().isPresent()) {
        Optional<String> problem =
            tls.material()
                .findUsageProblem(
                    config.tls().get().certificate(), InstantSource.system().instant());
        if (problem.isPresent()) {
          throw new TlsConfigException(problem.get());
        }
      }
      return Optional.of(tls);
    } catch (TlsConfigException e) {
      throw new IOException("tls: " + e.getMessage(), e);
    }
  }

  /**
   * Loads the certificate of the HTTPS port, or returns empty if that port is not configured.
   *
   * @throws IOException if the files are unusable
   */
  public static Optional<HttpsCertificate> openHttpsCertificate(MppConfig config)
      throws IOException {
    if (config.https().isEmpty()) {
      return Optional.empty();
    }
    HttpsConfig https = config.https().get();
    try {
      return Optional.of(
          HttpsCertificate.open(https.certificate(), https.key(), InstantSource.system()));
    } catch (TlsConfigException e) {
      throw new IOException("https: " + e.getMessage(), e);
    }
  }

  public static void collectMetrics(SiteTls tls, MetricSamples samples) {
    String help = "Earliest expiry of this site's certificates, in Unix seconds";
    samples.gauge(
        "mpp_certificate_expiry_timestamp_seconds", help, tls.expiresAt().getEpochSecond());
  }

  @Override
  protected Duration runOnce() {
    checkCertificates();
    afterEachCheck.run();
    return CHECK_INTERVAL;
  }

  /** Reports a new file problem, a rotation or a newly crossed expiry threshold. */
  void checkCertificates() {
    Optional<String> currentProblem = tls.reloadProblem();
    if (!currentProblem.equals(problem)) {
      problem = currentProblem;
      currentProblem.ifPresent(p -> logAndJournal("the new certificate files were rejected: " + p));
    }
    Instant expiry = tls.expiresAt();
    if (!expiry.equals(knownExpiry)) {
      knownExpiry = expiry;
      lastWarnedThreshold = Duration.ofDays(10_000);
      logAndJournal("new certificates are in use, valid until " + expiry);
    }
    Duration remaining = Duration.between(clock.instant(), expiry);
    for (Duration threshold : EXPIRY_WARNING_THRESHOLDS) {
      if (remaining.compareTo(threshold) <= 0) {
        if (threshold.compareTo(lastWarnedThreshold) < 0) {
          lastWarnedThreshold = threshold;
          logAndJournal(expiryMessage(remaining, expiry));
        }
        return;
      }
    }
  }

  /**
   * Returns the certificate expiry warning with its remedy.
   *
   * @param remaining the time until expiry; negative if already expired
   */
  private static String expiryMessage(Duration remaining, Instant expiry) {
    String remedy = "issue new ones (mpp certs issue) and replace the files";
    String remainingText =
        remaining.toDays() > 0 ? remaining.toDays() + " days" : remaining.toHours() + " hours";
    return remaining.isNegative()
        ? "this site's certificates expired on %s: no new connection is possible; %s"
            .formatted(expiry, remedy)
        : "this site's certificates expire on %s, in %s: %s; no restart is needed"
            .formatted(expiry, remainingText, remedy);
  }

  /** Returns warnings if new files were rejected or the certificates expire within 30 days. */
  public static List<NodeWarning> warnings(SiteTls tls, InstantSource clock) {
    List<NodeWarning> warnings = new ArrayList<>();
    tls.reloadProblem()
        .map(problem -> "the new certificate files were rejected: " + problem)
        .ifPresent(text -> warnings.add(new NodeWarning(FaultCode.CERTIFICATE_REJECTED, text)));
    Duration remaining = Duration.between(clock.instant(), tls.expiresAt());
    if (remaining.compareTo(EXPIRY_WARNING_THRESHOLDS.getLast()) <= 0) {
      warnings.add(
          new NodeWarning(
              FaultCode.CERTIFICATE_EXPIRING, expiryMessage(remaining, tls.expiresAt())));
    }
    return warnings;
  }

  /** Returns warnings if new files were rejected or the certificate expires within 14 days. */
  public static List<NodeWarning> warnings(HttpsCertificate certificate) {
    return Stream.of(
            certificate
                .reloadWarning()
                .map(text -> new NodeWarning(FaultCode.CERTIFICATE_REJECTED, "https", text)),
            certificate
                .expiryWarning()
                .map(text -> new NodeWarning(FaultCode.CERTIFICATE_EXPIRING, "https", text)))
        .flatMap(Optional::stream)
        .toList();
  }

  private void logAndJournal(String text) {
    LOG.warn("{}", text);
    journal.accept(
        AppendJournalBuilder.builder()
            .service("")
            .type(JournalKind.CERTIFICATE)
            .subject(tls.identity().name())
            .epoch(0)
            .message(text)
            .build());
  }
}
