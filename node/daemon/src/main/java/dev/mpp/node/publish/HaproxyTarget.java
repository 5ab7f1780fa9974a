package dev.mpp.node.publish;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.config.PublishConfig;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Future.State;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Routes by setting the health of a backend's servers, and holds connections by setting a
 * frontend's {@code maxconn} to 0. Setting the health leaves the administrative state to the
 * operator and keeps health checks working.
 *
 * <p>The {@link RoutingMark}, the {@link HoldMark} and the original {@code maxconn} are stored in
 * process variables, so an HAProxy reload resets them together with the state that they describe.
 * HAProxy has no transactions, and commands from several nodes can interleave, so the order of the
 * commands matters.
 */
final class HaproxyTarget implements PublishTarget {
  private static final Pattern VERSION = Pattern.compile("(?m)^Version: (\\d+)\\.(\\d+)");

  private final PublishConfig.Haproxy settings;
  private final HaproxyRuntimeApi api;
  private final String routingVariable;
  private final String holdVariable;
  private final String maxconnVariable;

  HaproxyTarget(PublishConfig.Haproxy settings, TargetConnector connector) {
    this.settings = settings;
    api = new HaproxyRuntimeApi(settings.socket(), connector);
    // Variable names may contain only letters, digits, dots and underscores.
    String suffix = settings.backend().replace("_", "__").replace("-", "_d").replace(":", "_c");
    routingVariable = "proc.mpp.routing." + suffix;
    holdVariable = "proc.mpp.hold." + suffix;
    maxconnVariable = "proc.mpp.maxconn." + suffix;
  }

  /**
   * Reads the variables last. Updates write them first, so another node's change is never seen
   * without its mark.
   */
  @Override
  public State read() throws IOException {
    List<String> responses =
        api.query(
            List.of(
                "show cli level",
                "show info",
                "show stat " + settings.frontend() + " 1 -1 typed",
                "show stat " + settings.backend() + " 4 -1 typed",
                "get var " + routingVariable,
                "get var " + holdVariable,
                "get var " + maxconnVariable));
    if (!responses.get(0).equals("admin")) {
      throw new IOException("the stats socket lacks privileges; add level admin in haproxy.cfg");
    }
    return new HaproxyState(responses);
  }

  private static int parseMajorVersion(String info) throws IOException {
    Matcher version = VERSION.matcher(info);
    int major = version.find() ? Integer.parseInt(version.group(1)) : 0;
    if (major < 2 || (major == 2 && Integer.parseInt(version.group(2)) < 6)) {
      throw new IOException(
          "publishing needs HAProxy 2.6 or later; upgrade, or rely on health checks");
    }
    return major;
  }

  private static String setVariable(String name, String value) {
    return "set var " + name + " str(" + value + ")";
  }

  private String setMaxconn(String limit) {
    return "set maxconn frontend " + settings.frontend() + " " + limit;
  }

  /** One server's statistics. */
  private record BackendServer(Map<String, String> fields) {
    String field(String name) {
      return fields.getOrDefault(name, "");
    }

    boolean matches(ServerAddress address) {
      return address.matches(field("addr")) || address.matches(field("svname"));
    }

    boolean isDownWithSessions() {
      return hasStatus("DOWN") && !field("scur").equals("0");
    }

    boolean hasStatus(String... prefixes) {
      return Stream.of(prefixes).anyMatch(field("status")::startsWith);
    }

    /**
     * Returns whether a TCP, TLS or MySQL check passes. Such a check also passes on a standby. A
     * MySQL check differs from an HTTP check only by its code, which is unreliable while a check is
     * running. HAProxy then prefixes the status with an asterisk.
     */
    boolean passesConnectivityCheck() {
      String status = field("check_status");
      return status.endsWith("L4OK")
          || status.endsWith("L6OK")
          || (status.equals("L7OK") && !field("check_code").startsWith("2"));
    }
  }

  private final class HaproxyState implements ProxyState {
    private final int majorVersion;
    private final Map<String, String> frontend;
    private final List<BackendServer> servers;
    private final String mark;
    private final Optional<HoldMark> lastHold;
    private final String savedMaxconn;
    private final Set<String> readyForShutdown;

    HaproxyState(List<String> responses) throws IOException {
      majorVersion = parseMajorVersion(responses.get(1));
      frontend =
          HaproxyRuntimeApi.parseStatistics(responses.get(2)).stream().findFirst().orElse(Map.of());
      servers =
          HaproxyRuntimeApi.parseStatistics(responses.get(3)).stream()
              .map(BackendServer::new)
              .toList();
      mark = HaproxyRuntimeApi.parseVariable(responses.get(4));
      lastHold = HoldMark.parse(HaproxyRuntimeApi.parseVariable(responses.get(5)));
      savedMaxconn = HaproxyRuntimeApi.parseVariable(responses.get(6));
      readyForShutdown =
          servers.stream().anyMatch(BackendServer::isDownWithSessions)
              ? api.findServersReadyForShutdown(settings.backend())
              : Set.of();
    }

    @Override
    public String mark() {
      return mark;
    }

    @Override
    public boolean needsUpdate(List<ServerAddress> writers) {
      return !routingCommands(writers).isEmpty();
    }

    @Override
    public boolean route(RoutingMark next) throws IOException {
      List<String> commands = new ArrayList<>(List.of(setVariable(routingVariable, next.text())));
      commands.addAll(routingCommands(next.writers()));
      api.execute(commands);
      return true;
    }

    private List<String> routingCommands(List<ServerAddress> writers) {
      List<String> commands = new ArrayList<>();
      if (writers.stream().allMatch(writer -> findServer(writer).isEmpty())) {
        return commands; // A wrong backend name in mpp.yml must not take that backend down.
      }
      for (BackendServer server : servers) {
        String name = settings.backend() + "/" + server.field("svname");
        if (writers.stream().anyMatch(server::matches)) {
          if (server.hasStatus("DOWN")) {
            commands.addFirst("set server " + name + " health up");
          }
        } else if (!server.hasStatus("DOWN", "MAINT")) {
          commands.add("set server " + name + " health down");
        } else if (server.isDownWithSessions()
            && readyForShutdown.contains(server.field("svname"))) {
          commands.add("shutdown sessions server " + name);
        }
      }
      return commands;
    }

    private Optional<BackendServer> findServer(ServerAddress address) {
      return servers.stream().filter(server -> server.matches(address)).findFirst();
    }

    @Override
    public Optional<String> findProblem(List<ServerAddress> writers) {
      for (ServerAddress writer : writers) {
        Optional<BackendServer> server = findServer(writer);
        if (server.isEmpty()) {
          return Optional.of(
              "HAProxy has no server %s in backend %s; add the server, or correct the backend key in mpp.yml"
                  .formatted(writer, settings.backend()));
        }
        if (server.get().hasStatus("MAINT", "DRAIN")) {
          return Optional.of(
              "the ACTIVE server is disabled in HAProxy; to enable it, run: set server %s/%s state ready"
                  .formatted(settings.backend(), server.get().field("svname")));
        }
      }
      // A state file restores the writer's check status without its code.
      return servers.stream()
              .filter(server -> writers.stream().noneMatch(server::matches))
              .anyMatch(BackendServer::passesConnectivityCheck)
          ? Optional.of(
              "the backend's health check also passes on a standby; use MPP's /check/rw endpoint, or remove the check")
          : Optional.empty();
    }

    @Override
    public Optional<HoldMark> lastHold() {
      return lastHold;
    }

    @Override
    public Optional<String> findHoldObstacle() {
      if (majorVersion < 3) {
        return Optional.of(
            "HAProxy 2 can crash when it releases held connections; upgrade to 3.0 or set drain: false");
      }
      return frontend.isEmpty()
          ? Optional.of(
              "HAProxy has no frontend "
                  + settings.frontend()
                  + "; correct the frontend key in mpp.yml")
          : Optional.empty();
    }

    /**
     * Also true if an operator has set the limit to 0. MPP then neither places nor releases a hold,
     * which preserves the operator's limit.
     */
    @Override
    public boolean isHolding() {
      return "0".equals(frontend.get("slim"));
    }

    @Override
    public boolean isIdle() {
      return "0".equals(frontend.get("scur"));
    }

    /**
     * Writes the hold mark both before and after setting the limit, so that a concurrent release
     * cannot leave a limit of 0 without an active mark.
     */
    @Override
    public void hold(HoldMark hold) throws IOException {
      String storeMark = setVariable(holdVariable, hold.text());
      String saveLimit = setVariable(maxconnVariable, Objects.requireNonNull(frontend.get("slim")));
      api.execute(List.of(saveLimit, storeMark, setMaxconn("0"), storeMark));
    }

    /**
     * Restores {@code maxconn} twice: before writing the hold mark, in case the connection breaks
     * during the batch, and afterwards, in case another node has placed the hold concurrently.
     */
    @Override
    public void release(HoldMark hold) throws IOException {
      String restore = setMaxconn(savedMaxconn);
      api.execute(List.of(restore, setVariable(holdVariable, hold.asReleased().text()), restore));
    }
  }
}
