package dev.mpp.cli.client;

import com.google.protobuf.Message;
import dev.mpp.cli.terminal.CliText;
import dev.mpp.cli.terminal.ProgressPrinter;
import dev.mpp.cli.terminal.Terminal;
import dev.mpp.core.text.PlainText;
import dev.mpp.proto.v1.OperatorGrpc;
import dev.mpp.proto.v1.OperatorGrpc.OperatorBlockingStub;
import dev.mpp.proto.v1.OperatorNode;
import dev.mpp.proto.v1.SiteView;
import dev.mpp.proto.v1.StatusReply;
import dev.mpp.proto.v1.StatusRequest;
import dev.mpp.tls.HandshakeFailures;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ChannelCredentials;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.TlsChannelCredentials;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A gRPC client for the operator API that tries the configured nodes until one answers. Finds the
 * node of another site in a status reply, and connects to that node directly with the operator's
 * certificate. Supports one call at a time.
 *
 * <p>The CLI routes commands itself. Forwarding would require nodes to trust a site certificate's
 * claim about an operator.
 */
public final class OperatorClient {
  static final int DEFAULT_PORT = 7402;
  private static final StatusRequest STATUS_REQUEST = StatusRequest.getDefaultInstance();
  private static final CallOptions.Key<Address> TARGET = CallOptions.Key.create("target");
  private static final long PROBE_TIMEOUT_MILLIS = 1_000;

  /** How long to keep waiting for earlier-listed nodes once a later node has answered. */
  private static final long PREFERRED_NODE_GRACE_NANOS = TimeUnit.MILLISECONDS.toNanos(150);

  /** A node whose lease store replica is staler than this is considered to have lost quorum. */
  private static final long MAX_STALENESS_MILLIS = 3_000;

  /** The address of a node's operator API. With port 0, the host is the path of a Unix socket. */
  public record Address(String host, int port) {
    static Address ofSocket(Path socket) {
      return new Address(socket.toString(), 0);
    }

    boolean isSocket() {
      return port == 0;
    }

    /** Returns whether connections stay on this host. May block to resolve a host name. */
    boolean isLoopback() {
      try {
        return isSocket() || InetAddress.getByName(host).isLoopbackAddress();
      } catch (UnknownHostException e) {
        return false;
      }
    }

    /**
     * Handwritten, like {@code hashCode}, because the generated record methods add 50 ms to
     * startup.
     */
    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof Address a && host.equals(a.host) && port == a.port;
    }

    @Override
    public int hashCode() {
      return 31 * host.hashCode() + port;
    }

    /**
     * Parses {@code host}, {@code host:port}, {@code [v6]:port} or the absolute path of a socket.
     *
     * @throws CliFailure if the address is malformed
     */
    static Address parse(String text) {
      return text.startsWith("/") ? ofSocket(Path.of(text)) : parse("--node", text, DEFAULT_PORT);
    }

    /** Like {@link #parse(String)}, for a server address given by the operator. */
    public static Address parse(String text, int defaultPort) {
      return parse("the server", text, defaultPort);
    }

    /**
     * Parses {@code HOST[:PORT]}, with IPv6 addresses in brackets.
     *
     * @param label the value's origin, for error messages
     */
    private static Address parse(String label, String text, int defaultPort) {
      String trimmed = text.strip();
      int colon = trimmed.lastIndexOf(':');
      boolean bracketed = trimmed.startsWith("[");
      boolean hasPort = bracketed ? colon > trimmed.indexOf(']') : colon >= 0;
      String host = hasPort ? trimmed.substring(0, colon) : trimmed;
      if (bracketed && host.endsWith("]")) {
        host = host.substring(1, host.length() - 1);
      } else if (host.isEmpty() || host.indexOf(':') >= 0 || bracketed) {
        throw CliFailure.usage(label + " " + text + " is not HOST:PORT ([ADDRESS]:PORT for IPv6)");
      }
      try {
        int port = hasPort ? Integer.parseInt(trimmed.substring(colon + 1)) : defaultPort;
        if (port < 1 || port > 65535) {
          throw new NumberFormatException("out of range");
        }
        return new Address(host, port);
      } catch (NumberFormatException e) {
        throw CliFailure.usage(label + " " + text + ": the port must be 1 to 65535");
      }
    }

    @Override
    public String toString() {
      return isSocket() ? host : CliText.hostPort(host, port);
    }
  }

  private final List<Address> addresses;
  private final long timeoutMillis;
  private final Supplier<ChannelCredentials> credentials;
  private final OperatorChannels channels;
  private final List<Address> fallbacks;
  private final boolean pinned;
  private final Terminal terminal;
  // These two collections are also written by the probe threads.
  private final Map<Address, String> failures = new ConcurrentHashMap<>();
  private final Set<Address> withoutQuorum = ConcurrentHashMap.newKeySet();

  private final List<String> refusals = new ArrayList<>();
  private @Nullable Address lastResponder;

  /**
   * Creates a client without connecting.
   *
   * @param fallbacks the other nodes in the local {@code mpp.yml}; see {@link #anyNode}
   * @param pinned whether requests stay with the given node even if they concern another site
   * @param credentials used for TCP only; throws {@link CliFailure} if a required certificate is
   *     missing or invalid
   */
  OperatorClient(
      List<Address> addresses,
      List<Address> fallbacks,
      boolean pinned,
      long timeoutMillis,
      Supplier<ChannelCredentials> credentials,
      OperatorChannels channels,
      Terminal terminal) {
    this.channels = channels;
    this.fallbacks = List.copyOf(fallbacks);
    this.pinned = pinned;
    this.credentials = credentials;
    this.addresses = List.copyOf(addresses);
    this.timeoutMillis = timeoutMillis;
    this.terminal = terminal;
  }

  /** Returns a client for only the node that answered last, or this client if none has answered. */
  public OperatorClient pinToLastResponder() {
    return lastResponder == null ? this : pinTo(lastResponder);
  }

  /** Returns whether requests stay with one node, as they do after {@code --at}. */
  public boolean isPinned() {
    return pinned;
  }

  /** Returns a client for only the given node, with the same credentials. */
  public OperatorClient pinTo(Address address) {
    return new OperatorClient(
        List.of(address), List.of(), true, timeoutMillis, credentials, channels, terminal);
  }

  /** Throws {@link CliFailure} if other nodes require a certificate that is missing or invalid. */
  public void requireCredentials() {
    var _ = credentials.get();
  }

  /** Fetches the full status from the first available node; see {@link #query}. */
  public StatusReply status() {
    return query(stub -> stub.getStatus(STATUS_REQUEST));
  }

  /**
   * Guards a command that acts on the contacted node itself.
   *
   * @throws CliFailure if several nodes are configured, since the wrong node could receive the
   *     command
   */
  public OperatorClient requireSingleNode(String command) {
    if (addresses.size() > 1) {
      throw CliFailure.usage(
          command
              + " acts on a single node, but several are configured: select one with --node HOST:PORT"
              + " or --at SITE");
    }
    return this;
  }

  /**
   * Returns a client for a request that every node can answer. If the local node was selected by
   * default and is unreachable, the client uses another node in {@code mpp.yml}.
   *
   * @throws CliFailure if the other nodes are unreachable too
   */
  public OperatorClient anyNode() {
    return fallbacks.isEmpty() ? this : findAnyNode().client();
  }

  /** Returns the status of {@link #anyNode}, with a single request. */
  public StatusReply statusOfAnyNode() {
    return findAnyNode().status();
  }

  private record Responder(OperatorClient client, StatusReply status) {}

  private Responder findAnyNode() {
    try {
      return new Responder(this, status());
    } catch (CliFailure localFailure) {
      if (fallbacks.isEmpty()) {
        throw localFailure;
      }
      var others =
          new OperatorClient(
              fallbacks, List.of(), false, timeoutMillis, credentials, channels, terminal);
      try {
        StatusReply status = others.status();
        String site = status.getLocal().getSite();
        terminal
            .err()
            .println("mpp: the node on this host is unreachable; using " + site + " instead");
        return new Responder(others.pinToLastResponder(), status);
      } catch (CliFailure e) {
        throw CliFailure.unreachable(localFailure.getMessage() + "; " + e.getMessage());
      }
    }
  }

  /**
   * Like {@link #anyNode}, but prefers the acting instance, since a passive one refuses commands.
   */
  OperatorClient anyActingNode() {
    return fallbacks.isEmpty()
        ? this
        : routeTo(sites -> Optional.of(sites.status().getLocal().getSite()));
  }

  /**
   * Returns a client for the node that manages a server. Returns this client if it is pinned or no
   * site lists the server.
   *
   * @param server {@code HOST:PORT}
   * @throws CliFailure if that node is unreachable
   */
  public OperatorClient forServer(String server) {
    return routeTo(sites -> sites.findServerSite(server));
  }

  /** Like {@link #forServer}, for the site that the selector finds. */
  OperatorClient routeTo(Function<SiteLocator, Optional<String>> selector) {
    if (pinned) {
      return this;
    }
    Directory directory = fetchDirectory();
    return selector
        .apply(new SiteLocator(directory.status, addresses.contains(directory.source)))
        .map(directory::connect)
        .orElse(this);
  }

  /**
   * Returns a client for only the given site's node, preferring the acting one of two instances.
   *
   * @param site {@code SITE} or {@code SITE/INSTANCE}
   * @throws CliFailure if the site is unknown or its node is unreachable
   */
  public OperatorClient pinToSite(String site) {
    return fetchDirectory().connect(site);
  }

  /** Asks any reachable node for the deployment's nodes. Prints nothing. */
  Directory fetchDirectory() {
    Terminal silent = terminal.withoutDiagnostics();
    OperatorClient source =
        new OperatorClient(
                addresses, fallbacks, pinned, timeoutMillis, credentials, channels, silent)
            .anyNode();
    StatusReply status = source.status();
    return new Directory(status, Objects.requireNonNull(source.lastResponder));
  }

  /** Returns {@code SITE}, or {@code SITE/INSTANCE} for a site with two instances. */
  static String nodeName(OperatorNode node) {
    return node.getSite() + (node.getInstance().isEmpty() ? "" : "/" + node.getInstance());
  }

  /** Returns whether {@code SITE} or {@code SITE/INSTANCE} selects the given node. */
  static boolean matchesName(String name, String site, String instance) {
    return name.equalsIgnoreCase(site) || name.equalsIgnoreCase(site + "/" + instance);
  }

  /** The deployment's nodes according to one node's running configuration. */
  final class Directory {
    private final StatusReply status;
    private final Address source;

    private Directory(StatusReply status, Address source) {
      this.status = status;
      this.source = source;
    }

    StatusReply status() {
      return status;
    }

    /** Returns the nodes that a name selects, and fails with the valid names if it is unknown. */
    List<OperatorNode> resolve(String name) {
      List<OperatorNode> nodes =
          status.getNodesList().stream()
              .filter(n -> matchesName(name, n.getSite(), n.getInstance()))
              .toList();
      if (nodes.isEmpty()) {
        throw CliFailure.usage(
            "there is no node "
                + name
                + "; available nodes: "
                + status.getNodesList().stream()
                    .map(OperatorClient::nodeName)
                    .collect(Collectors.joining(", ")));
      }
      return nodes;
    }

    /** See {@link OperatorClient#pinToSite}. */
    OperatorClient connect(String name) {
      List<Address> advertised =
          resolve(name).stream()
              .filter(n -> !n.getLocal())
              .map(n -> Address.parse(n.getAddress()))
              .toList();
      // The operator's own addresses may be tunnels to nodes that are otherwise unreachable.
      List<Address> candidates =
          Stream.of(List.of(source), advertised, addresses)
              .flatMap(List::stream)
              .distinct()
              .toList();
      List<String> problems = new ArrayList<>();
      Optional<OperatorClient> passive = Optional.empty();
      for (Address address : candidates) {
        OperatorClient candidate = pinTo(address);
        try {
          SiteView view = (address.equals(source) ? status : candidate.status()).getLocal();
          if (matchesName(name, view.getSite(), view.getInstance())) {
            if (!view.getPassive() || name.contains("/")) {
              return candidate;
            }
            passive = Optional.of(candidate);
          } else if (advertised.contains(address)) {
            problems.add(address + " is a different node, of " + view.getSite());
          }
        } catch (CliFailure e) {
          if (advertised.contains(address)) {
            problems.add(candidate.failures.getOrDefault(address, String.valueOf(e.getMessage())));
          }
        }
      }
      if (passive.isPresent()) {
        return passive.get();
      }
      if (advertised.isEmpty()) {
        problems.add("add its address to --node");
      } else if (status.getInsecure()) {
        problems.add(
            "without TLS, a node accepts commands only from its own host: run the command"
                + " there, or set up TLS (docs/how-to/certificates-and-passwords.md#set-up-tls-certificates)");
      }
      throw CliFailure.unreachable(
          "cannot reach the node of " + name + ": " + String.join("; ", problems));
    }
  }

  /**
   * Runs a retryable call on the first reachable node. Of several nodes, a slow one is tried with
   * the full timeout only if no other answers.
   *
   * @throws CliFailure if every node is unreachable or refuses
   */
  public <T> T query(Function<OperatorBlockingStub, T> rpc) {
    return tryNodesInOrder(rpc, false);
  }

  /**
   * Sends a command, moving on to another node only if the previous node certainly did not execute
   * it.
   *
   * @throws CliFailure as for {@link #query}, or if the outcome is unknown
   */
  public <T> T executeAtMostOnce(Function<OperatorBlockingStub, T> rpc) {
    return tryNodesInOrder(stub -> sendWithoutRetry(stub, rpc), false);
  }

  /**
   * Checks connectivity and sends a command. An ambiguous failure becomes a {@link CliFailure},
   * which prevents a retry on another node.
   */
  private <T> T sendWithoutRetry(OperatorBlockingStub stub, Function<OperatorBlockingStub, T> rpc) {
    // Verify connectivity, protocol and certificate first. After this, a failed request may have
    // been delivered.
    var unused = stub.getStatus(STATUS_REQUEST);
    try {
      return rpc.apply(stub);
    } catch (StatusRuntimeException e) {
      Status.Code code = e.getStatus().getCode();
      boolean timedOut = code == Status.Code.DEADLINE_EXCEEDED;
      boolean unsent = HandshakeFailures.causeChain(e).getLast() instanceof ConnectException;
      if ((!timedOut && code != Status.Code.UNAVAILABLE) || unsent) {
        throw e;
      }
      Address node = Objects.requireNonNull(stub.getCallOptions().getOption(TARGET));
      throw CliFailure.unreachable(
          ("the command was sent to %s, but there was no reply (%s), so its outcome is"
                  + " unknown. Before retrying, check: mpp --node %s journal")
              .formatted(node, timedOut ? "timeout" : describeConnectionFailure(node, e), node));
    }
  }

  /** Like {@link #query}, but without a deadline, for streaming calls. */
  public <T> T stream(Function<OperatorBlockingStub, T> rpc) {
    return tryNodesInOrder(rpc, true);
  }

  /**
   * Makes several calls over one connection to the node that answered last. Each stub that the
   * supplier returns has its own timeout.
   */
  public <T> T queryRepeatedly(Function<Supplier<OperatorBlockingStub>, T> calls) {
    return pinToLastResponder().stream(stub -> calls.apply(() -> withTimeout(stub, timeoutMillis)));
  }

  /** Like {@link #query}, but with an explicit timeout. */
  public <T> T queryWithTimeout(Duration timeout, Function<OperatorBlockingStub, T> rpc) {
    return stream(stub -> rpc.apply(withTimeout(stub, timeout.toMillis())));
  }

  /**
   * Calls the nodes in ranked order and returns the first reply, or throws if none succeeds.
   *
   * @param stream whether the call is a stream, which runs without a deadline after a status
   *     request has succeeded
   */
  private <T> T tryNodesInOrder(Function<OperatorBlockingStub, T> rpc, boolean stream) {
    failures.clear();
    refusals.clear();
    withoutQuorum.clear();
    for (Address address : addresses.size() > 1 ? probeAndRankNodes() : addresses) {
      Function<OperatorBlockingStub, T> attempt =
          stub -> {
            if (stream) {
              var unused = withTimeout(stub, timeoutMillis).getStatus(STATUS_REQUEST);
            }
            reportSkippedNodes(address);
            return rpc.apply(stream ? stub : withTimeout(stub, timeoutMillis));
          };
      Optional<T> answer;
      // A stream can be silent for a long time although the node responds.
      try (ProgressPrinter.Scope _ =
          stream ? () -> {} : terminal.progress().startHint("waiting for the node at " + address)) {
        answer = tryCall(address, timeoutMillis, attempt);
      }
      if (answer.isPresent()) {
        lastResponder = address;
        return answer.get();
      }
    }
    String unreachableMessage =
        addresses.stream()
            .flatMap(a -> Optional.ofNullable(failures.get(a)).stream())
            .collect(Collectors.joining(", ", "cannot reach ", ""));
    if (!refusals.isEmpty()) {
      throw CliFailure.refused(
          refusals.getFirst() + (failures.isEmpty() ? "" : "; " + unreachableMessage));
    }
    if (addresses.getFirst().isSocket()) {
      throw CliFailure.unreachable(
          unreachableMessage
              + ": check that the node is running (systemctl status mpp), and run the command"
              + " as root or as a member of the group mpp");
    }
    // Set only by the source tree's launcher.
    String demo = System.getenv("MPP_DEMO");
    String hint = demo == null ? "" : "; for the demo: " + demo;
    if (demo == null && addresses.equals(List.of(new Address("127.0.0.1", DEFAULT_PORT)))) {
      hint = "; on the host of a node with TLS, run as root or as a member of the group mpp";
    }
    throw CliFailure.unreachable(unreachableMessage + " (set --node or MPP_NODE" + hint + ")");
  }

  /** The outcome of probing a node, from best to worst. */
  private enum ProbeResult {
    /** The node has current lease state. */
    FRESH,
    /** The node answers but has lost quorum. */
    STALE,
    NO_ANSWER_YET,
    UNREACHABLE
  }

  /**
   * Probes all nodes concurrently so that a dead node does not delay the command.
   *
   * @return the usable nodes, best first, with ties in command-line order
   */
  private List<Address> probeAndRankNodes() {
    long callTimeoutMillis = Math.min(PROBE_TIMEOUT_MILLIS, timeoutMillis);
    BlockingQueue<Map.Entry<Address, ProbeResult>> answers = new LinkedBlockingQueue<>();
    Map<Address, ProbeResult> results = new HashMap<>();
    for (Address a : addresses) {
      results.put(a, ProbeResult.NO_ANSWER_YET);
      Runnable probeTask = () -> answers.add(Map.entry(a, probe(a, callTimeoutMillis)));
      Thread.ofPlatform().daemon().name("ask " + a).start(probeTask);
    }
    Function<Address, ProbeResult> resultOf =
        a -> results.getOrDefault(a, ProbeResult.NO_ANSWER_YET);
    List<Address> candidates = new ArrayList<>(addresses);
    long deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(callTimeoutMillis);
    try {
      // Wait until all nodes have answered or the first remaining candidate is fresh.
      while (results.containsValue(ProbeResult.NO_ANSWER_YET)
          && resultOf.apply(candidates.getFirst()) != ProbeResult.FRESH) {
        var next = answers.poll(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
        if (next == null) {
          break;
        }
        results.put(next.getKey(), next.getValue());
        candidates.removeIf(a -> resultOf.apply(a) == ProbeResult.UNREACHABLE);
        if (next.getValue() == ProbeResult.FRESH) {
          deadlineNanos = Math.min(deadlineNanos, System.nanoTime() + PREFERRED_NODE_GRACE_NANOS);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    candidates.sort(Comparator.comparing(resultOf));
    return candidates;
  }

  /**
   * Requests a node's status to classify it as having current lease data, having stale data, or
   * being unreachable. A refusal counts as stale.
   */
  private ProbeResult probe(Address address, long callTimeoutMillis) {
    try {
      Optional<StatusReply> status =
          tryCall(
              address,
              callTimeoutMillis,
              stub -> withTimeout(stub, callTimeoutMillis).getStatus(STATUS_REQUEST));
      if (status.isEmpty()) {
        return ProbeResult.UNREACHABLE;
      }
      if (hasFreshLeaseState(status.get())) {
        return ProbeResult.FRESH;
      }
      withoutQuorum.add(address);
    } catch (CliFailure refused) {
      // The node will repeat its refusal on the actual call.
    }
    return ProbeResult.STALE;
  }

  /**
   * Returns false if the node has lost quorum, and so can neither identify the ACTIVE site nor
   * execute commands.
   */
  private static boolean hasFreshLeaseState(StatusReply status) {
    return status.getLeaseStore().hasStalenessMillis()
        && status.getLeaseStore().getStalenessMillis() < MAX_STALENESS_MILLIS;
  }

  /** Explains on stderr why the nodes listed before the answering node were skipped. */
  private void reportSkippedNodes(Address answering) {
    List<String> skipped = new ArrayList<>();
    for (Address a : addresses.subList(0, addresses.indexOf(answering))) {
      String failure = failures.getOrDefault(a, a + " (no answer yet)");
      skipped.add(withoutQuorum.contains(a) ? a + " (quorum lost)" : failure);
    }
    if (!skipped.isEmpty() && refusals.isEmpty()) {
      terminal
          .err()
          .println(
              "mpp: skipped " + String.join(", ", skipped) + "; using " + answering + " instead");
    }
  }

  /** Calls one node. Records the failure and returns empty if another node should be tried. */
  private <T> Optional<T> tryCall(
      Address address, long callTimeoutMillis, Function<OperatorBlockingStub, T> rpc) {
    try {
      return Optional.of(
          channels.call(
              address,
              credentials,
              channel -> {
                var sanitized = ClientInterceptors.intercept(channel, new SanitizingInterceptor());
                return rpc.apply(
                    OperatorGrpc.newBlockingStub(sanitized).withOption(TARGET, address));
              }));
    } catch (StatusRuntimeException e) {
      Status.Code code = e.getStatus().getCode();
      if (code == Status.Code.DEADLINE_EXCEEDED) {
        failures.put(address, address + " (no answer within " + callTimeoutMillis / 1_000 + " s)");
      } else if (code == Status.Code.UNAVAILABLE || isProtocolMismatch(e)) {
        failures.put(address, address + " (" + describeConnectionFailure(address, e) + ")");
      } else if (code == Status.Code.NOT_FOUND) {
        refusals.add(describe(e.getStatus()));
      } else {
        throw CliFailure.refused(describe(e.getStatus()));
      }
      return Optional.empty();
    }
  }

  private static OperatorBlockingStub withTimeout(OperatorBlockingStub stub, long millis) {
    return stub.withDeadlineAfter(millis, TimeUnit.MILLISECONDS);
  }

  /** Returns whether the remote endpoint does not speak the operator protocol. */
  private static boolean isProtocolMismatch(StatusRuntimeException e) {
    Status status = e.getStatus();
    String errorText = (status.getDescription() + " " + e.getCause()).toLowerCase(Locale.ROOT);
    return status.getCode() == Status.Code.UNIMPLEMENTED
        || Stream.of("not settings", "content-type", "http status code", "protobuf")
            .anyMatch(errorText::contains);
  }

  private static String describe(Status status) {
    String text = status.getDescription() == null ? "" : status.getDescription();
    return switch (status.getCode()) {
      case FAILED_PRECONDITION, NOT_FOUND, INVALID_ARGUMENT, PERMISSION_DENIED ->
          "refused: " + CliText.sanitize(text);
      default -> status.getCode() + ": " + CliText.sanitize(text);
    };
  }

  private String describeConnectionFailure(Address address, StatusRuntimeException e) {
    boolean usesTls = !address.isSocket() && credentials.get() instanceof TlsChannelCredentials;
    Optional<String> tls = usesTls ? HandshakeFailures.describe(e) : Optional.empty();
    if (tls.isPresent()) {
      return CliText.sanitize(tls.get());
    }
    if (isProtocolMismatch(e)) {
      return "not an MPP node, or an older version";
    }
    Throwable cause = HandshakeFailures.causeChain(e).getLast();
    String text = String.valueOf(cause.getMessage());
    if (text.contains("closed for unknown reason")) {
      String certificateHint =
          usesTls || address.isSocket() ? "" : "a client certificate is required (--tls), or ";
      return "connection closed: possibly " + certificateHint + "this is not an MPP node";
    }
    if (text.contains("onnection refused")) {
      return "connection refused";
    }
    return cause instanceof UnknownHostException ? "unknown host" : CliText.sanitize(text);
  }

  /**
   * Sanitizes all strings in replies, because nodes relay text supplied by servers and other sites.
   */
  private static final class SanitizingInterceptor implements ClientInterceptor {
    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(
        MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
      return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
        @Override
        public void start(Listener<A> answers, Metadata headers) {
          Listener<A> sanitized =
              new SimpleForwardingClientCallListener<>(answers) {
                @Override
                @SuppressWarnings("unchecked") // Sanitizing preserves the message type.
                public void onMessage(A message) {
                  super.onMessage(message instanceof Message m ? (A) sanitize(m) : message);
                }
              };
          super.start(sanitized, headers);
        }
      };
    }

    /** Returns the message with all strings recursively sanitized. Clean parts are not copied. */
    static Message sanitize(Message message) {
      Message sanitized = message;
      for (var field : message.getAllFields().entrySet()) {
        Object value = sanitizeValue(field.getValue());
        if (!value.equals(field.getValue())) {
          sanitized = sanitized.toBuilder().setField(field.getKey(), value).build();
        }
      }
      return sanitized;
    }

    private static Object sanitizeValue(Object value) {
      if (value instanceof String text) {
        return PlainText.sanitizeLine(text);
      }
      if (value instanceof List<?> elements) {
        return elements.stream().map(SanitizingInterceptor::sanitizeValue).toList();
      }
      return value instanceof Message message ? sanitize(message) : value;
    }
  }
}
