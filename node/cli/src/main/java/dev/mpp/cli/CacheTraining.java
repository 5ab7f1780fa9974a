package dev.mpp.cli;

import dev.mpp.certs.CertificateAuthority;
import dev.mpp.cli.terminal.CliText;
import dev.mpp.cli.terminal.Terminal;
import dev.mpp.proto.v1.OperatorGrpc;
import dev.mpp.proto.v1.PoolView;
import dev.mpp.proto.v1.ServerFacts;
import dev.mpp.proto.v1.ServerView;
import dev.mpp.proto.v1.ServiceStatus;
import dev.mpp.proto.v1.SiteView;
import dev.mpp.proto.v1.StatusReply;
import dev.mpp.proto.v1.StatusRequest;
import dev.mpp.proto.v1.Verdict;
import dev.mpp.tls.CertificateIdentity;
import dev.mpp.tls.PeerAuthorizer;
import dev.mpp.tls.SiteTls;
import dev.mpp.tls.TlsConfigException;
import dev.mpp.tls.TlsFiles;
import io.grpc.InsecureServerCredentials;
import io.grpc.Server;
import io.grpc.ServerCredentials;
import io.grpc.TlsServerCredentials;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The training run from which {@code lib/create-command-cache.sh} creates the JDK's ahead-of-time
 * cache for operator commands (JEP 514).
 *
 * <p>Runs {@code mpp status} against a sample reply on temporary loopback ports. This loads the
 * libraries that most commands need: picocli, gRPC, TLS, protobuf and Jackson.
 *
 * <p>The cache contains code that root runs, so it is stored beside the jars, where the user mpp
 * cannot write.
 */
@NullMarked
public final class CacheTraining {
  private static final String DEPLOYMENT = "training";
  private static final String SITE = "site1";
  private static final String SERVICE = "db.example.com";
  private static final Duration CERTIFICATE_VALIDITY = Duration.ofDays(1);

  private CacheTraining() {}

  /**
   * Runs the commands, and throws if one fails.
   *
   * @param args an empty directory for temporary certificates
   */
  public static void main(String[] args) throws IOException, TlsConfigException {
    Main.ensureMinimumCarrierThreads();
    Path directory = Path.of(args[0]).toAbsolutePath();
    Server tls = startSampleNode(issueCertificates(directory));
    Server plaintext = startSampleNode(InsecureServerCredentials.create());
    try {
      Path contexts = directory.resolve("contexts.yml");
      Files.writeString(contexts, "contexts: {training: {nodes: ['" + address(tls) + "']}}");
      run("--contexts=" + contexts, "--context=training", "--tls=" + directory, "status", "--json");
      run("--node=" + address(plaintext), "status");
      run("--node=" + address(plaintext), "status", "--all");
    } finally {
      tls.shutdownNow();
      plaintext.shutdownNow();
    }
  }

  private static void run(String... args) throws IOException {
    // The training run may be slow.
    String[] words =
        Stream.concat(Stream.of("--timeout=60"), Stream.of(args)).toArray(String[]::new);
    if (Main.commandLine(Terminal.system(), words).execute(words) != 0) {
      throw new IOException("mpp " + String.join(" ", words) + " failed");
    }
  }

  private static Server startSampleNode(ServerCredentials credentials) throws IOException {
    var anyPort = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    return NettyServerBuilder.forAddress(anyPort, credentials)
        .addService(new SampleNode())
        .build()
        .start();
  }

  private static String address(Server server) {
    return CliText.hostPort(InetAddress.getLoopbackAddress().getHostAddress(), server.getPort());
  }

  /** Writes a CA and the certificates of a site and an operator, and returns the site's. */
  private static ServerCredentials issueCertificates(Path directory)
      throws IOException, TlsConfigException {
    Instant now = InstantSource.system().instant();
    var authority =
        CertificateAuthority.create(directory, DEPLOYMENT, CERTIFICATE_VALIDITY.plusDays(1), now);
    var operator = CertificateIdentity.operator(DEPLOYMENT, "training");
    var _ = authority.issue(operator, List.of(), CERTIFICATE_VALIDITY, now, directory);
    var site = CertificateIdentity.site(DEPLOYMENT, SITE);
    TlsFiles files = authority.issue(site, List.of(), CERTIFICATE_VALIDITY, now, directory);
    SiteTls tls = SiteTls.open(files, site, InstantSource.system());
    return TlsServerCredentials.newBuilder()
        .keyManager(tls.keyManager())
        .trustManager(tls.trustManager(PeerAuthorizer.anyOperator(DEPLOYMENT)))
        .clientAuth(TlsServerCredentials.ClientAuth.REQUIRE)
        .build();
  }

  /** Reports one healthy service with one server. */
  private static final class SampleNode extends OperatorGrpc.OperatorImplBase {
    @Override
    public void getStatus(StatusRequest request, StreamObserver<StatusReply> replies) {
      var server =
          ServerView.newBuilder()
              .setHost("192.0.2.1")
              .setPort(3306)
              .setFacts(ServerFacts.getDefaultInstance());
      var pool = PoolView.newBuilder().setService(SERVICE).addServers(server);
      var verdict = Verdict.newBuilder().setLevel(Verdict.Level.OK).setSummary("writable");
      replies.onNext(
          StatusReply.newBuilder()
              .setLocal(SiteView.newBuilder().setSite(SITE).addPools(pool))
              .addServices(ServiceStatus.newBuilder().setService(SERVICE).setVerdict(verdict))
              .build());
      replies.onCompleted();
    }
  }
}
