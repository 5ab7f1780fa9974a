package dev.mpp.cli.client;

import com.google.common.base.Suppliers;
import dev.mpp.cli.client.CliContexts.Context;
import dev.mpp.cli.client.OperatorClient.Address;
import dev.mpp.cli.terminal.Terminal;
import dev.mpp.tls.CertificateIdentity;
import dev.mpp.tls.KeyMaterial;
import dev.mpp.tls.PeerAuthorizer;
import dev.mpp.tls.SiteTls;
import dev.mpp.tls.TlsConfigException;
import dev.mpp.tls.TlsFiles;
import io.grpc.ChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import io.grpc.TlsChannelCredentials;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/**
 * Options that select the nodes to contact and the operator's certificate. The first applicable row
 * wins.
 *
 * <pre>
 *   setting                   nodes            certificate
 *   --node                    as given         --tls options, or from --context
 *   --context                 from context     --tls options, or from context
 *   MPP_NODE                  as given         --tls options
 *   MPP_CONTEXT or current:   from context     --tls options, or from context
 *   a readable mpp.yml        the local node   --tls options
 *   none                      127.0.0.1:7402   --tls options
 * </pre>
 *
 * <p>If TLS is needed and no certificate is selected, the one in {@code ~/.mpp} is used.
 */
final class ConnectionOptions {
  private static final String DEFAULT_NODE = "127.0.0.1:" + OperatorClient.DEFAULT_PORT;

  @Option(
      names = "--node",
      paramLabel = "HOST:PORT",
      split = ",",
      scope = ScopeType.INHERIT,
      description =
          "Operator API address of a node. Several nodes are probed in parallel, and"
              + " the first available node is used (default: MPP_NODE, then the context, then"
              + " the node on this host).")
  private List<String> nodes = List.of();

  @Option(
      names = "--at",
      paramLabel = "SITE[/INSTANCE]",
      scope = ScopeType.INHERIT,
      description = "Send the command to this site's node, whose address is looked up.")
  private String selectedSite = "";

  @Option(
      names = "--context",
      paramLabel = "NAME",
      scope = ScopeType.INHERIT,
      description =
          "Saved connection settings from ~/.config/mpp/contexts.yml (default:"
              + " MPP_CONTEXT, then the current context).")
  private String context = "";

  @Option(
      names = "--contexts",
      paramLabel = "FILE",
      scope = ScopeType.INHERIT,
      description = "Alternative contexts file.")
  private Optional<Path> contextsFile = Optional.empty();

  @Option(
      names = "--timeout",
      paramLabel = "SECONDS",
      scope = ScopeType.INHERIT,
      description = "Response timeout per node (default: ${DEFAULT-VALUE}).")
  private int timeoutSeconds = 5;

  // The operator's certificate. Without one the client uses plaintext, intended for local nodes.

  @Option(
      names = "--tls",
      paramLabel = "DIR",
      scope = ScopeType.INHERIT,
      defaultValue = "${env:MPP_TLS}",
      description =
          "Directory with one operator's operator-NAME.crt and operator-NAME.key, and"
              + " ca.crt (default: MPP_TLS, then ~/.mpp).")
  private Optional<Path> tlsDirectory = Optional.empty();

  @Option(
      names = "--tls-cert",
      paramLabel = "FILE",
      scope = ScopeType.INHERIT,
      defaultValue = "${env:MPP_TLS_CERT}",
      description = "Client certificate in PEM format; overrides --tls (default: MPP_TLS_CERT).")
  private Optional<Path> certificate = Optional.empty();

  @Option(
      names = "--tls-key",
      paramLabel = "FILE",
      scope = ScopeType.INHERIT,
      defaultValue = "${env:MPP_TLS_KEY}",
      description = "Client private key in PEM format (default: MPP_TLS_KEY).")
  private Optional<Path> key = Optional.empty();

  @Option(
      names = "--tls-ca",
      paramLabel = "FILE",
      scope = ScopeType.INHERIT,
      defaultValue = "${env:MPP_TLS_CA}",
      description = "CA certificate in PEM format (default: MPP_TLS_CA).")
  private Optional<Path> authority = Optional.empty();

  private final OperatorChannels channels = new OperatorChannels();

  void closeConnections() {
    channels.closeIdle();
  }

  /** Reads the contexts file. A missing file yields no contexts. */
  CliContexts contexts() {
    return CliContexts.read(contextsPath());
  }

  private Path contextsPath() {
    return contextsFile.orElseGet(() -> defaultContextsFile(System.getenv()));
  }

  /**
   * Creates a client. Contacts nodes only to resolve {@code --at}.
   *
   * @param configFile this host's {@code mpp.yml}, which need not exist
   */
  OperatorClient createClient(Path configFile, Terminal terminal) {
    OperatorClient client = createUnpinnedClient(configFile, terminal);
    return selectedSite.isEmpty() ? client : client.pinToSite(selectedSite);
  }

  private OperatorClient createUnpinnedClient(Path configFile, Terminal terminal) {
    Cli.requirePositive("--timeout", timeoutSeconds);
    String environmentNodes = System.getenv().getOrDefault("MPP_NODE", "");
    Optional<Context> selectedContext =
        selectContext(!nodes.isEmpty() || !environmentNodes.isEmpty());
    if (nodes.isEmpty() && environmentNodes.isEmpty() && selectedContext.isEmpty()) {
      Optional<LocalInstallation> local = LocalInstallation.read(configFile);
      if (local.isPresent()) {
        return createLocalClient(local.get(), terminal);
      }
    }
    List<String> defaultNodes =
        List.of((environmentNodes.isEmpty() ? DEFAULT_NODE : environmentNodes).split(","));
    List<String> selectedNodes =
        nodes.isEmpty() ? selectedContext.map(Context::nodes).orElse(defaultNodes) : nodes;
    List<Address> addresses = selectedNodes.stream().map(Address::parse).toList();
    Optional<Path> folder = tlsDirectory.or(() -> selectedContext.flatMap(Context::tls));
    if (folder.isEmpty() && !hasTlsOptions()) {
      // A node without TLS listens only on loopback, so any other address needs a certificate.
      folder =
          findDefaultTlsDirectory().filter(_ -> !addresses.stream().allMatch(Address::isLoopback));
    }
    ChannelCredentials credentials = credentials(folder);
    return new OperatorClient(
        addresses,
        List.of(),
        false,
        timeoutSeconds * 1_000L,
        () -> credentials,
        channels,
        terminal);
  }

  /**
   * Prefers the local socket unless the operator selected a certificate. The default certificate is
   * loaded on first use, so that its expiry does not prevent local commands.
   */
  OperatorClient createLocalClient(LocalInstallation local, Terminal terminal) {
    Address address = Address.ofSocket(local.socket());
    boolean canUsePort = !local.usesTls() || findDefaultTlsDirectory().isPresent();
    if (hasTlsOptions() || (canUsePort && !Files.isWritable(local.socket()))) {
      address =
          local.operatorAddress().orElse(local.usesTls() ? address : Address.parse(DEFAULT_NODE));
    }
    List<Address> fallbacks = local.usesTls() ? local.otherAddresses() : List.of();
    Supplier<ChannelCredentials> credentials =
        Suppliers.memoize(
            () ->
                credentials(
                    local.usesTls() && !hasTlsOptions()
                        ? Optional.of(requireDefaultTlsDirectory())
                        : tlsDirectory));
    if (hasTlsOptions()) {
      var _ = credentials.get(); // Reports invalid options as a usage error.
    }
    return new OperatorClient(
        List.of(address),
        fallbacks,
        false,
        timeoutSeconds * 1_000L,
        credentials,
        channels,
        terminal);
  }

  private boolean hasTlsOptions() {
    return Stream.of(tlsDirectory, certificate, key, authority).anyMatch(Optional::isPresent);
  }

  private static Path defaultTlsDirectory() {
    return Path.of(
        System.getenv().getOrDefault("HOME", System.getProperty("user.home", "/")), ".mpp");
  }

  private static Optional<Path> findDefaultTlsDirectory() {
    return Optional.of(defaultTlsDirectory()).filter(d -> Files.exists(d.resolve("ca.crt")));
  }

  private static Path requireDefaultTlsDirectory() {
    return findDefaultTlsDirectory()
        .orElseThrow(
            () ->
                CliFailure.usage(
                    "other nodes require your operator certificate: copy operator-NAME.crt,"
                        + " operator-NAME.key and ca.crt to "
                        + defaultTlsDirectory()
                        + ", or use --tls DIR"));
  }

  /**
   * Selects the saved connection settings, if any. Avoids the YAML library when no contexts file
   * exists, because the fast status path runs without that library.
   *
   * @param hasExplicitNodes whether node addresses were given, in which case only a context named
   *     on the command line applies
   */
  private Optional<Context> selectContext(boolean hasExplicitNodes) {
    if (context.isEmpty() && hasExplicitNodes) {
      return Optional.empty();
    }
    String contextName =
        context.isEmpty() ? System.getenv().getOrDefault("MPP_CONTEXT", "") : context;
    if (!contextName.isEmpty()) {
      return Optional.of(contexts().getByName(contextName));
    }
    return Files.exists(contextsPath()) ? contexts().currentContext() : Optional.empty();
  }

  /**
   * Builds credentials that accept only site certificates of the operator's deployment, or
   * plaintext credentials if no TLS option is set.
   *
   * @param folder supplies the files that no option specifies
   */
  private ChannelCredentials credentials(Optional<Path> folder) {
    if (folder.isEmpty() && certificate.isEmpty() && key.isEmpty() && authority.isEmpty()) {
      return InsecureChannelCredentials.create();
    }
    Optional<TlsFiles> fromDirectory =
        folder.map(
            d ->
                TlsFiles.inDirectory(
                    d, certificate.isPresent() ? "operator" : findOperatorBaseName(d)));
    TlsFiles files =
        new TlsFiles(
            resolveTlsFile("--tls-cert", certificate, fromDirectory.map(TlsFiles::certificate)),
            resolveTlsFile("--tls-key", key, fromDirectory.map(TlsFiles::key)),
            resolveTlsFile("--tls-ca", authority, fromDirectory.map(TlsFiles::ca)));
    try {
      CertificateIdentity operatorIdentity =
          KeyMaterial.load(files, InstantSource.system().instant()).identity();
      SiteTls tls = SiteTls.open(files, operatorIdentity, InstantSource.system());
      return TlsChannelCredentials.newBuilder()
          .keyManager(tls.keyManager())
          .trustManager(tls.trustManager(PeerAuthorizer.anySite(operatorIdentity.deployment())))
          .build();
    } catch (TlsConfigException e) {
      throw CliFailure.usage(e.getMessage());
    }
  }

  /**
   * Returns the explicit path, or otherwise the path in the TLS directory. Throws a usage error
   * that names the option if both are absent.
   */
  private static Path resolveTlsFile(
      String option, Optional<Path> explicit, Optional<Path> fromDirectory) {
    String missing = " is missing: specify the certificate, key and CA together, or use --tls DIR";
    return explicit.or(() -> fromDirectory).orElseThrow(() -> CliFailure.usage(option + missing));
  }

  /** Returns the file name, without extension, of the only operator certificate in a directory. */
  private static String findOperatorBaseName(Path tlsDirectory) {
    try (Stream<Path> files = Files.list(tlsDirectory)) {
      List<String> names =
          files
              .map(f -> f.getFileName().toString())
              .filter(n -> n.startsWith("operator-") && n.endsWith(".crt"))
              .sorted()
              .toList();
      if (names.size() != 1) {
        String problem =
            names.isEmpty()
                ? "no operator-NAME.crt (mpp certs issue DIR --operator NAME)"
                : "several operator certificates; select one with --tls-cert and --tls-key";
        throw CliFailure.usage("--tls " + tlsDirectory + " contains " + problem);
      }
      return names.getFirst().replaceFirst("\\.crt$", "");
    } catch (IOException e) {
      throw CliFailure.usage("--tls " + tlsDirectory + " cannot be read: " + e.getMessage());
    }
  }

  /** Returns {@code ~/.config/mpp/contexts.yml}, honoring {@code XDG_CONFIG_HOME}. */
  static Path defaultContextsFile(Map<String, String> environment) {
    String configured = environment.getOrDefault("XDG_CONFIG_HOME", "");
    String home = environment.getOrDefault("HOME", System.getProperty("user.home", "/"));
    Path base = configured.isEmpty() ? Path.of(home, ".config") : Path.of(configured);
    return base.resolve("mpp", "contexts.yml");
  }
}
