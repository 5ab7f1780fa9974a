package dev.mpp.router;

import dev.mpp.client.routing.RoutingReport;
import dev.mpp.client.routing.ServiceNodes;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/**
 * The answers of a service's nodes to one request each, from which set-up takes the pool.
 *
 * @param reports the answers, in the order of the nodes
 * @param failures for each other node, why it gave no answer
 */
public record ServiceDiscovery(Map<URI, RoutingReport> reports, Map<URI, Throwable> failures) {
  /**
   * Asks all nodes at once, which takes a few seconds at most. Ignores the ports and the allowed
   * servers.
   *
   * @throws IOException if the token or the CA certificates cannot be read
   * @throws IllegalArgumentException if the name or a URL is malformed
   */
  public static ServiceDiscovery read(RouterConfig.Service service)
      throws IOException, InterruptedException {
    ServiceNodes nodes = connect(service);
    Map<URI, Future<RoutingReport>> requests = new LinkedHashMap<>();
    try (var executor = Executors.newCachedThreadPool()) {
      service
          .nodeUrls()
          .forEach(node -> requests.put(node, executor.submit(() -> nodes.read(node))));
    }
    var discovery = new ServiceDiscovery(new LinkedHashMap<>(), new LinkedHashMap<>());
    for (var request : requests.entrySet()) {
      try {
        discovery.reports.put(request.getKey(), request.getValue().get());
      } catch (ExecutionException e) {
        discovery.failures.put(request.getKey(), Objects.requireNonNullElse(e.getCause(), e));
      }
    }
    return discovery;
  }

  /** Returns whether no node reports the service, and waiting would not change that. */
  public boolean isMisconfigured() {
    return reports.isEmpty()
        && failures.values().stream().anyMatch(ServiceNodes::isMisconfiguration);
  }

  /** Returns the servers that any node lists. Nodes of release 0.2 list none. */
  public List<String> pool() {
    return reports.values().stream()
        .flatMap(report -> report.details().stream())
        .flatMap(details -> details.pool().stream())
        .distinct()
        .toList();
  }

  static ServiceNodes connect(RouterConfig.Service service) throws IOException {
    Supplier<String> token = null;
    if (service.tokenFile().isPresent()) {
      Path file = service.tokenFile().get();
      token = () -> readToken(file);
      try {
        var _ = token.get();
      } catch (UncheckedIOException e) {
        throw new IOException("cannot read the token in " + file + ": " + e.getCause(), e);
      }
    }
    return new ServiceNodes(
        ServiceNodes.parseServiceName(service.name()),
        service.nodeUrls(),
        "router",
        service.caFile().isPresent() ? trustOnly(service.caFile().get()) : null,
        token);
  }

  private static String readToken(Path file) {
    try {
      return Files.readString(file).replace("\uFEFF", "");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static SSLContext trustOnly(Path caFile) throws IOException {
    try (InputStream in = Files.newInputStream(caFile)) {
      KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
      trusted.load(null, null);
      for (Certificate ca : CertificateFactory.getInstance("X.509").generateCertificates(in)) {
        trusted.setCertificateEntry("ca" + trusted.size(), ca);
      }
      if (trusted.size() == 0) {
        throw new IOException("the file has no certificate");
      }
      var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(trusted);
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, trust.getTrustManagers(), null);
      return context;
    } catch (IOException | GeneralSecurityException e) {
      throw new IOException("cannot read the CA certificates in " + caFile + ": " + e, e);
    }
  }
}
