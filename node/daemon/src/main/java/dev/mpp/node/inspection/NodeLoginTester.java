package dev.mpp.node.inspection;

import com.google.protobuf.ByteString;
import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.Secret;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.config.SiteConfig;
import dev.mpp.node.loop.RunningNode;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.ServerCallException;
import dev.mpp.node.peers.PeerExchange;
import dev.mpp.node.wire.ViewCodec;
import dev.mpp.node.wiring.ServiceWiring;
import dev.mpp.proto.v1.LoginResult;
import dev.mpp.proto.v1.TestLoginsReply;
import dev.mpp.proto.v1.TestLoginsRequest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Tests each node's own database login on request. A login from the operator's host proves nothing
 * about a node, which has its own address, password source and trusted certificates. Thread-safe.
 */
public final class NodeLoginTester {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);
  private static final Duration PEER_TIMEOUT = Duration.ofSeconds(20);
  private static final int MAX_PARALLEL_LOGINS = 16;

  private final RunningNode node;
  private final PeerExchange peers;

  /** Bounds the work that peers can cause. Further requests get no results. */
  private final Semaphore runningTests = new Semaphore(4);

  /** Creates a tester that reaches the other nodes through {@code peers}. */
  public NodeLoginTester(RunningNode node, PeerExchange peers) {
    this.node = node;
    this.peers = peers;
  }

  /**
   * Returns the nodes at the service's sites, including standby instances, by the name in their
   * results.
   */
  public static Map<String, SiteConfig> listNodes(MppConfig config, ServiceConfig service) {
    Map<String, SiteConfig> nodes = new LinkedHashMap<>();
    for (ServiceConfig.ServiceSite serviceSite : service.sites()) {
      SiteConfig site = config.site(serviceSite.site());
      if (site.instances().isEmpty()) {
        nodes.put(site.id().name(), site);
      }
      site.instances()
          .forEach(
              instance ->
                  nodes.put(site.id() + "/" + instance.name(), site.withInstanceAddress(instance)));
    }
    return nodes;
  }

  /** Returns the request's {@code password_digest} for a salt that is not empty. */
  public static ByteString digestPassword(ByteString salt, String password) {
    try {
      Mac mac = Mac.getInstance("HmacSHA256");
      mac.init(new SecretKeySpec(salt.toByteArray(), "HmacSHA256"));
      return ByteString.copyFrom(mac.doFinal(password.getBytes(StandardCharsets.UTF_8)));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every Java platform has HmacSHA256", e);
    }
  }

  /**
   * Collects the results of all nodes of the service. Blocks for up to 20 s per address of a node.
   */
  public TestLoginsReply testAllNodes(TestLoginsRequest request) {
    MppConfig config = node.config();
    var reply = TestLoginsReply.newBuilder();
    findService(config, request).stream()
        .flatMap(service -> listNodes(config, service).entrySet().stream())
        .gather(
            Gatherers.mapConcurrent(
                Integer.MAX_VALUE, entry -> testNode(entry.getKey(), entry.getValue(), request)))
        .forEach(reply::addAllResults);
    return reply.build();
  }

  private List<LoginResult> testNode(String name, SiteConfig site, TestLoginsRequest request) {
    List<InetSocketAddress> addresses =
        site.allAddresses().stream()
            .map(host -> InetSocketAddress.createUnresolved(host, site.ports().exchange()))
            .toList();
    TestLoginsReply reply =
        name.equals(localName())
            ? testThisNode(request).join()
            : peers.testLogins(site.id(), addresses, request, PEER_TIMEOUT);
    return reply.getResultsList().stream().filter(result -> result.getNode().equals(name)).toList();
  }

  /** Tests this node's logins on another thread, with at most one attempt per server. */
  public CompletableFuture<TestLoginsReply> testThisNode(TestLoginsRequest request) {
    Optional<ServiceConfig> service =
        findService(node.config(), request)
            .filter(found -> found.findSite(node.config().site()).isPresent());
    if (service.isEmpty() || !runningTests.tryAcquire()) {
      return CompletableFuture.completedFuture(TestLoginsReply.getDefaultInstance());
    }
    return CompletableFuture.supplyAsync(
            () -> testServers(service.get(), request), Thread::startVirtualThread)
        .whenComplete((_, _) -> runningTests.release());
  }

  private static Optional<ServiceConfig> findService(MppConfig config, TestLoginsRequest request) {
    return config.services().stream()
        .filter(
            service ->
                config.deployment().equals(request.getDeployment())
                    && service.name().name().equals(request.getService()))
        .findFirst();
  }

  private String localName() {
    return node.config().site() + node.config().instance().map(name -> "/" + name).orElse("");
  }

  private TestLoginsReply testServers(ServiceConfig service, TestLoginsRequest request) {
    Optional<Finding> passwordResult = checkPassword(service, request);
    var reply = TestLoginsReply.newBuilder();
    Stream.concat(service.servers().stream(), service.externalReplicas().stream())
        .filter(server -> request.getServersList().contains(server.toString()))
        .gather(
            Gatherers.mapConcurrent(
                MAX_PARALLEL_LOGINS,
                server ->
                    LoginResult.newBuilder()
                        .setNode(localName())
                        .setServer(server.toString())
                        .setFinding(
                            ViewCodec.encode(
                                passwordResult.orElseGet(() -> logIn(service, server)).truncated()))
                        .build()))
        .forEach(reply::addResults);
    return reply.build();
  }

  /** Returns the result for all servers, or empty if logins are needed. */
  private Optional<Finding> checkPassword(ServiceConfig service, TestLoginsRequest request) {
    String subject = "the node of " + localName();
    Secret secret =
        request.getReplication()
            ? service.replication().map(account -> account.password()).orElse(null)
            : service.mysql().password();
    if (secret == null) {
      return Optional.of(
          Finding.error(
              CheckId.MPP_LOGIN, subject + " has no replication-account", "mpp config diff"));
    }
    try {
      String password = secret.reread();
      if (!request.getSalt().isEmpty()
          && !MessageDigest.isEqual(
              digestPassword(request.getSalt(), password).toByteArray(),
              request.getPasswordDigest().toByteArray())) {
        return Optional.of(
            Finding.error(
                CheckId.MPP_LOGIN, subject + " has a different password", updateRemedy(secret)));
      }
    } catch (IOException e) {
      return Optional.of(
          Finding.error(
              CheckId.MPP_LOGIN,
              subject + ": " + e.getMessage(),
              "make the password readable by the user that runs the node"));
    }
    return request.getReplication()
        ? Optional.of(Finding.passed(CheckId.MPP_LOGIN, subject + " has the replication password"))
        : Optional.empty();
  }

  private String updateRemedy(Secret secret) {
    return "put the current password into %s at %s".formatted(secret.describeOrigin(), localName())
        + (secret.file().isPresent() ? "" : " (a changed variable needs a node restart)");
  }

  private Finding logIn(ServiceConfig service, ServerAddress server) {
    String subject = "the node of " + localName();
    ServiceConfig.ServiceSite site = service.findSite(node.config().site()).orElseThrow();
    boolean local = site.servers().contains(server) || site.externalReplicas().contains(server);
    if (!local && !(service.kind().usesFencing() && service.servers().contains(server))) {
      return Finding.passed(CheckId.MPP_LOGIN, subject + " needs no login to this server");
    }
    try {
      Credentials login = ServiceWiring.mppCredentials(service.mysql()).withCurrentPasswordOnly();
      ServerSession.open(server, login, CONNECT_TIMEOUT).session().quit();
      return Finding.passed(CheckId.MPP_LOGIN, subject + " can log in");
    } catch (IOException | UncheckedIOException e) {
      String description = subject + " cannot log in to " + e.getMessage();
      PollFailure failure =
          e.getCause() instanceof ServerCallException cause
              ? cause.failure()
              : PollFailure.INTERNAL;
      if (failure == PollFailure.AUTHENTICATION) {
        return Finding.error(
            CheckId.MPP_LOGIN,
            description,
            updateRemedy(service.mysql().password())
                + "; if the password is correct: mpp mysql prepare "
                + server);
      }
      String remedy = "run mpp mysql check " + server + " on the MPP host of " + localName();
      // A firewall may separate the sites. Fencing another site's server is only a best effort.
      return local || failure.provesServerAlive()
          ? Finding.error(CheckId.MPP_LOGIN, description, remedy)
          : Finding.notChecked(CheckId.MPP_LOGIN, description, remedy);
    }
  }
}
