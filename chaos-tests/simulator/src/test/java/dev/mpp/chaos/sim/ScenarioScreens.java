package dev.mpp.chaos.sim;

import dev.mpp.cli.Main;
import dev.mpp.cli.status.CompactStatusScreen;
import dev.mpp.cli.terminal.CliText;
import dev.mpp.cli.terminal.Terminal;
import dev.mpp.core.model.SiteId;
import dev.mpp.node.api.OperatorService;
import dev.mpp.node.http.HealthSource;
import dev.mpp.node.http.NodeMetrics;
import dev.mpp.proto.v1.OperatorGrpc;
import dev.mpp.proto.v1.StatusReply;
import dev.mpp.proto.v1.StatusRequest;
import dev.mpp.proto.v1.Verdict;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Reader;
import java.io.StringWriter;
import java.io.Writer;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine;

/**
 * Produces what an operator sees of a simulated deployment. Commands run through the real command
 * line and gRPC on loopback. Not thread-safe.
 */
final class ScenarioScreens implements AutoCloseable {
  private static final long AWAIT_TIMEOUT_NANOS = Duration.ofMinutes(3).toNanos();

  /** The durations, counts and tenses that change while a service's condition stays the same. */
  private static final Pattern PROGRESS =
      Pattern.compile(
          "\\b((for )?[\\d.]+ (ms|s|min|of|transactions?)|is|has|been|had|cannot|unable to)\\b|\\s");

  private final ScenarioDeployment deployment;
  private final Map<ScenarioNode, OperatorService> services = new HashMap<>();
  private final Map<SiteId, String> addresses = new LinkedHashMap<>();
  private final Map<ScenarioNode, Map<String, String>> watchedFields = new HashMap<>();
  private final List<Server> servers = new ArrayList<>();

  /** The node on whose host the current command runs. */
  private volatile ScenarioNode operatorHost;

  ScenarioScreens(ScenarioDeployment deployment) throws IOException {
    this.deployment = deployment;
    for (ScenarioNode node : deployment.nodes()) {
      var control = new ScenarioNodeControl(deployment, node, () -> addresses);
      var service =
          new OperatorService(control, node.site::now, deployment::wallMillis, Runnable::run);
      Server server =
          NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
              .addService(service)
              .intercept(new SimulatedNetwork(node))
              .build()
              .start();
      services.put(node, service);
      servers.add(server);
      addresses.put(node.site.id, "127.0.0.1:" + server.getPort());
    }
  }

  /** Fails the calls to a node that is down, or that the operator's host cannot reach. */
  private final class SimulatedNetwork implements ServerInterceptor {
    private final ScenarioNode node;

    SimulatedNetwork(ScenarioNode node) {
      this.node = node;
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
      if (node.isAnswering() && deployment.world.canConnect(operatorHost.site, node.site)) {
        return next.startCall(call, headers);
      }
      call.close(Status.UNAVAILABLE.withDescription("no connection"), new Metadata());
      return new ServerCall.Listener<>() {};
    }
  }

  /** Runs {@code mpp} as the user ann on the node's host. */
  String runCommand(ScenarioNode node, List<String> arguments) {
    operatorHost = node;
    String[] words =
        Stream.concat(Stream.of("--node", addresses.get(node.site.id)), arguments.stream())
            .toArray(String[]::new);
    var output = new StringWriter();
    int exitStatus =
        Main.commandLine(createTerminal(output), words)
            .setDefaultValueProvider(ScenarioScreens::findDefaultValue)
            .execute(words);
    String text = output + (exitStatus == 0 ? "" : "(exit status " + exitStatus + ")\n");
    for (var address : addresses.entrySet()) {
      text = text.replace(address.getValue(), address.getKey() + ":7402");
    }
    return text;
  }

  /** A long timeout keeps a busy machine from changing the output. */
  private static String findDefaultValue(CommandLine.Model.ArgSpec argument) {
    return argument instanceof CommandLine.Model.OptionSpec option
        ? Map.of("--user", "ann", "--timeout", "120").get(option.longestName())
        : null;
  }

  /** Progress reports are discarded, because they depend on real time. */
  private static Terminal createTerminal(StringWriter output) {
    var writer = new PrintWriter(output, true);
    var discard = new PrintWriter(Writer.nullWriter());
    var input = new BufferedReader(Reader.nullReader());
    var silent = new Terminal(input, discard, discard, false, ZoneId.of("UTC"));
    return new Terminal(input, writer, writer, false, silent.zone(), false, silent.progress());
  }

  private StatusReply readStatus(ScenarioNode node) {
    return services
        .get(node)
        .invoke(OperatorGrpc.getGetStatusMethod(), StatusRequest.getDefaultInstance());
  }

  /** Advances, and calls the observer for each snapshot of the node, until the time is up. */
  private void observe(
      ScenarioNode node, long durationNanos, Consumer<StatusReply> observer, BooleanSupplier done) {
    long endNanos = deployment.world.time.now() + durationNanos;
    node.snapshotListener = () -> observer.accept(readStatus(node));
    while (deployment.world.time.now() < endNanos && !done.getAsBoolean()) {
      deployment.advance(ScenarioDeployment.ROUND_NANOS);
    }
    node.snapshotListener = () -> {};
  }

  /** Advances until {@code mpp status} shows the text, however briefly, and returns that screen. */
  String awaitStatus(ScenarioNode node, String text) {
    List<String> matches = new ArrayList<>();
    observe(
        node,
        AWAIT_TIMEOUT_NANOS,
        status -> {
          String screen = render(status);
          if (screen.replaceAll("\\s+", " ").contains(text)) {
            matches.add(screen);
          }
        },
        () -> !matches.isEmpty());
    if (matches.isEmpty()) {
      throw new AssertionError("no status had the text; the last:\n" + render(readStatus(node)));
    }
    return matches.getFirst();
  }

  private static String render(StatusReply status) {
    var output = new StringWriter();
    CompactStatusScreen.print(status, createTerminal(output));
    return output.toString();
  }

  /** Advances, and lists each change of the verdict's fields, which the dashboard shows. */
  String watchVerdict(ScenarioNode node, long durationNanos) {
    var output = new StringBuilder();
    Map<String, String> shown = watchedFields.computeIfAbsent(node, _ -> new HashMap<>());
    observe(
        node,
        durationNanos,
        status -> {
          var changes = new StringBuilder();
          listFields(status.getServices(0).getVerdict())
              .forEach(
                  (label, text) -> {
                    String stable = PROGRESS.matcher(text).replaceAll("");
                    if (!stable.equals(Objects.requireNonNullElse(shown.put(label, stable), ""))) {
                      changes.append(formatField(label, text));
                    }
                  });
          if (!changes.isEmpty()) {
            output
                .append(deployment.formatNow())
                .append(changes.toString().indent(12).substring(10));
          }
        },
        () -> false);
    return output.toString();
  }

  private static Map<String, String> listFields(Verdict verdict) {
    Map<String, String> fields = new LinkedHashMap<>();
    fields.put("Status", verdict.getLevel() + ": " + verdict.getHeadline());
    fields.put("Detail", String.join("; ", verdict.getDetailsList()));
    fields.put("Data", String.join("; ", verdict.getDataRisksList()));
    fields.put("Action", verdict.getRemedy());
    fields.put(
        "Writes", verdict.getWrites().getState() + ": " + verdict.getWrites().getDescription());
    fields.put(
        "Failover",
        verdict.getFailover().getState() + ": " + verdict.getFailover().getDescription());
    return fields;
  }

  private static String formatField(String label, String text) {
    List<String> lines = CliText.wrap(text.isEmpty() ? "-" : text, 74);
    return "%-10s%s\n".formatted(label, String.join("\n" + " ".repeat(10), lines));
  }

  /** Returns the node's samples of the named Prometheus metrics. */
  String scrapeMetrics(ScenarioNode node, List<String> names) {
    var health =
        new HealthSource(
            node::snapshot,
            node.site::now,
            node.config.lease().duration(),
            node.outageHistory(),
            ScenarioNode::findProfile,
            node::warnings);
    List<String> samples =
        new NodeMetrics(node::snapshot, node.site::now, List.of(health))
            .scrape()
            .lines()
            .filter(line -> names.contains(line.split("[{ ]", 2)[0]))
            .toList();
    return samples.isEmpty() ? "none" : String.join("\n", samples);
  }

  @Override
  public void close() {
    servers.forEach(Server::shutdownNow);
  }
}
