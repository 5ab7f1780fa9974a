package dev.mpp.node.reload;

import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.event.AppendJournalBuilder;
import dev.mpp.core.event.JournalDetail;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.settings.SiteSettings;
import dev.mpp.dns.DnsResponder;
import dev.mpp.node.api.control.ConfigControl;
import dev.mpp.node.config.ConfigKeys;
import dev.mpp.node.config.ConfigKeys.Value;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.read.ConfigFile;
import dev.mpp.node.config.yaml.ConfigException;
import dev.mpp.node.config.yaml.ConfigProblem;
import dev.mpp.node.dns.DnsTables;
import dev.mpp.node.hook.RoleHooks;
import dev.mpp.node.loop.RunningNode;
import dev.mpp.node.loop.ServerStatePersistence;
import dev.mpp.node.notify.Notifier;
import dev.mpp.node.peers.PeerConfiguration;
import dev.mpp.node.probe.RunningCheckpoints;
import dev.mpp.node.publish.Publishers;
import dev.mpp.node.store.StoreException;
import dev.mpp.node.wiring.CheckpointWiring;
import dev.mpp.node.wiring.DnsSettings;
import dev.mpp.proto.v1.CompareConfigurationsReply;
import dev.mpp.proto.v1.ConfigChange;
import dev.mpp.proto.v1.ConfigFileSummary;
import dev.mpp.proto.v1.ConfigFinding;
import dev.mpp.proto.v1.ReloadReply;
import dev.mpp.proto.v1.ReloadRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles {@code mpp reload}, SIGHUP and {@code systemctl reload}. Reads the configuration file,
 * applies the changes that need no restart, and reports the result in the log and journal. Reloads
 * are serialized.
 */
public final class ConfigReloader implements ConfigControl {
  private static final Logger LOG = LoggerFactory.getLogger(ConfigReloader.class);
  private static final Value NONE = new Value("none", "");

  /** Keeps the journal entry readable. The log lists every key. */
  private static final int MAX_JOURNALED_KEYS = 8;

  /** Loads the configuration in the same way as at startup. */
  @FunctionalInterface
  public interface Source {
    /**
     * Reads and validates the configuration.
     *
     * @throws ConfigException listing all problems
     */
    ConfigFile.Loaded read() throws ConfigException;

    /** Returns the path of {@code mpp.yml}; empty if the node does not run from an installation. */
    default Optional<Path> file() {
      return Optional.empty();
    }
  }

  /**
   * The components that must be told about a reload. All others read the current settings on use.
   *
   * @param settings derives the controller's settings from a configuration
   * @param persistence holds the stored state of added servers
   * @param dns empty if this process does not serve DNS
   * @param updatePeers connects to the sites of a new configuration
   * @param peers fetches the other sites' configurations; may block for seconds
   */
  public record Components(
      Function<MppConfig, SiteSettings> settings,
      LocalServerRegistry servers,
      ServerStatePersistence persistence,
      RunningCheckpoints checkpoints,
      Optional<DnsResponder> dns,
      Notifier notifier,
      RoleHooks hooks,
      Publishers publishers,
      Consumer<MppConfig> updatePeers,
      Supplier<List<PeerConfiguration>> peers) {}

  private final Source source;
  private final RunningNode node;
  private final Components components;
  private volatile Optional<NodeWarning> rejection = Optional.empty();
  private volatile Optional<NodeWarning> pendingRestart = Optional.empty();

  public ConfigReloader(Source source, RunningNode node, Components components) {
    this.source = source;
    this.node = node;
    this.components = components;
  }

  /** Returns warnings if the last reload failed, or if reloaded changes need a restart. */
  public List<NodeWarning> warnings() {
    return Stream.concat(rejection.stream(), pendingRestart.stream()).toList();
  }

  @Override
  public synchronized ReloadReply reload(ReloadRequest request) {
    boolean dryRun = request.getDryRun();
    String reason = request.getReason();
    ReloadReply.Builder reply = ReloadReply.newBuilder();
    try {
      ConfigFile.Loaded loaded = source.read();
      String expected = request.getExpectedFingerprint();
      if (!expected.isEmpty() && !expected.equals(ConfigKeys.fingerprint(loaded.config()))) {
        throw new IllegalStateException("mpp.yml was modified after it had been validated");
      }
      if (request.getIncludeFile()) {
        reply.setFile(summarizeFile(loaded.config()));
      }
      reply.addAllWarnings(findings(loaded.warnings()));
      reply.setFileConfigHash(loaded.config().configHash());
      MppConfig next = ReloadedConfigMerger.merge(node.config(), loaded.config());
      List<ConfigChange> changes = diff(node.config(), next, loaded.config());
      List<ConfigChange> immediate = filterByRestart(changes, false);
      if (dryRun || !immediate.isEmpty()) {
        applyConfig(next, immediate, dryRun)
            .forEach(
                refusal ->
                    reply.addProblems(finding("", refusal.reason(), refusal.remedy().toString())));
      }
      reply.addAllChanges(reply.getProblemsCount() == 0 ? changes : List.of());
    } catch (ConfigException e) {
      reply.addAllProblems(findings(e.problems())).addAllWarnings(findings(e.warnings()));
    } catch (IOException e) {
      reply.addProblems(finding("", String.valueOf(e.getMessage()), ""));
    }
    ReloadReply result = reply.setConfigHash(node.settings().configHash()).build();
    if (!dryRun) {
      components.hooks().configure(node.config().messages().hooks());
      String text = report(result);
      var command = new JournalDetail.Command("reload", reason, result.getProblemsCount() > 0);
      String site = node.config().site().name();
      node.journal(
          AppendJournalBuilder.builder()
              .service("")
              .type(JournalKind.CONFIGURATION)
              .subject(site)
              .epoch(0)
              .message(text)
              .requestedBy(request.getUser())
              .build()
              .withDetail(command));
    }
    return result;
  }

  /**
   * Applies a new configuration. The controller is updated first, and nothing changes if it
   * refuses.
   *
   * @param next the result of {@link ReloadedConfigMerger#merge}
   * @param changes the changes that take effect immediately
   * @param dryRun whether to only validate
   * @return the reasons for refusal; empty on success
   * @throws IOException if the configuration cannot be applied; nothing has changed
   */
  private List<OperatorResult.Refused> applyConfig(
      MppConfig next, List<ConfigChange> changes, boolean dryRun) throws IOException {
    Optional<DnsTables> zone = node.settings().zone();
    if (zone.isPresent()) {
      zone = Optional.of(DnsSettings.createValidatedTables(next, zone.get().signer()));
    }
    CheckpointWiring probes = new CheckpointWiring(next);
    List<OperatorResult.Refused> refused = components.servers().findServiceMoves(next);
    if (!refused.isEmpty() || dryRun) {
      return refused.isEmpty() ? submitToController(next, probes, true) : refused;
    }
    RunningNode.Settings after = RunningNode.Settings.of(next, zone);
    // Open new servers first, because the controller sends them commands immediately.
    Set<ServerAddress> added = components.servers().openNewServers(next);
    List<SiteEvent> storedState;
    try {
      storedState = components.persistence().readAddedServers(next, added);
    } catch (StoreException e) {
      components.servers().reconcile(node.config());
      return List.of(
          new OperatorResult.Refused(
              "the stored state of the new servers cannot be read: " + e.getMessage(),
              "see docs/runbooks/nodes.md#node-data-lost"));
    }
    refused = submitToController(next, probes, false);
    if (!refused.isEmpty()) {
      components.servers().reconcile(node.config());
      return refused;
    }
    node.replaceSettings(after);
    components.updatePeers().accept(next);
    storedState.forEach(node::post);
    components.servers().reconcile(next);
    if (changes.stream().anyMatch(ConfigReloader::affectsCheckpoints)) {
      components.checkpoints().replaceWith(probes);
    }
    components.notifier().configure(next.messages());
    components.publishers().configure(next);
    components
        .dns()
        .ifPresent(
            responder ->
                responder.setRateLimit(DnsSettings.rateLimit(next.dns().orElseThrow().limits())));
    return List.of();
  }

  private static boolean affectsCheckpoints(ConfigChange change) {
    return change.getKey().startsWith("checkpoints") || change.getKey().startsWith("profiles");
  }

  /**
   * Sends the settings to the controller, waits without a timeout and returns its refusals.
   *
   * @param dryRun whether to only validate the settings
   */
  private List<OperatorResult.Refused> submitToController(
      MppConfig next, CheckpointWiring probes, boolean dryRun) {
    var event =
        new SiteEvent.SettingsChanged(components.settings().apply(next), probes.specs(), dryRun);
    // There is no timeout, because the event loop could then apply the settings later without the
    // other components.
    return node.submitRequest(event).join().stream()
        .filter(OperatorResult.Refused.class::isInstance)
        .map(OperatorResult.Refused.class::cast)
        .toList();
  }

  /** Logs the result, updates the warning and returns the text for the journal. */
  private String report(ReloadReply result) {
    List<ConfigFinding> problems = result.getProblemsList();
    problems.forEach(problem -> LOG.error("{} ({})", formatFinding(problem), problem.getRemedy()));
    result
        .getWarningsList()
        .forEach(
            configWarning ->
                LOG.warn("{} ({})", formatFinding(configWarning), configWarning.getRemedy()));
    if (!problems.isEmpty()) {
      String first = formatFinding(problems.getFirst());
      String more = problems.size() == 1 ? "" : "; and " + (problems.size() - 1) + " more";
      rejection =
          Optional.of(
              new NodeWarning(
                  FaultCode.RELOAD_REJECTED,
                  "mpp.yml was rejected on reload; correct it before restarting MPP: " + first));
      LOG.error("reload rejected, nothing was changed: {} problems", problems.size());
      return "ERROR: configuration reload rejected, nothing was changed: " + first + more;
    }
    for (ConfigChange change : result.getChangesList()) {
      String when = change.getRequiresRestart() ? " (restart required)" : "";
      LOG.info("{}: {} -> {}{}", change.getKey(), change.getBefore(), change.getAfter(), when);
    }
    List<ConfigChange> immediate = filterByRestart(result.getChangesList(), false);
    List<ConfigChange> deferred = filterByRestart(result.getChangesList(), true);
    String changed =
        summarize(
            immediate,
            change -> change.getKey() + " " + change.getBefore() + " -> " + change.getAfter());
    String waiting = summarize(deferred, ConfigChange::getKey);
    String remedy = "restart pending: restart MPP to apply " + waiting;
    rejection = Optional.empty();
    pendingRestart =
        deferred.isEmpty()
            ? Optional.empty()
            : Optional.of(new NodeWarning(FaultCode.RESTART_PENDING, remedy));
    LOG.info(
        "configuration reloaded: {} keys changed, {} require a restart",
        immediate.size(),
        deferred.size());
    return "configuration reloaded: "
        + (immediate.isEmpty() ? "nothing changed" : "changed " + changed)
        + (deferred.isEmpty() ? "" : "; a restart is needed for " + waiting);
  }

  /**
   * Returns the changes that need a restart if {@code requiresRestart} is true, otherwise those
   * that apply immediately.
   */
  private static List<ConfigChange> filterByRestart(
      List<ConfigChange> changes, boolean requiresRestart) {
    return changes.stream()
        .filter(change -> change.getRequiresRestart() == requiresRestart)
        .toList();
  }

  /**
   * Lists a limited number of changes, separated by commas, followed by the count of those omitted.
   */
  private static String summarize(List<ConfigChange> changes, Function<ConfigChange, String> text) {
    String summary =
        changes.stream().limit(MAX_JOURNALED_KEYS).map(text).collect(Collectors.joining(", "));
    int more = changes.size() - MAX_JOURNALED_KEYS;
    return more > 0 ? summary + " and " + more + " more" : summary;
  }

  private static String formatFinding(ConfigFinding finding) {
    return (finding.getLocation().isEmpty() ? "" : finding.getLocation() + ": ")
        + finding.getDescription();
  }

  private static ConfigFinding finding(String location, String description, String remedy) {
    return ConfigFinding.newBuilder()
        .setLocation(location)
        .setDescription(description)
        .setRemedy(remedy)
        .build();
  }

  private static List<ConfigFinding> findings(List<ConfigProblem> problems) {
    return problems.stream()
        .map(
            problem ->
                finding(
                    problem.file() + ":" + problem.line() + ":" + problem.column(),
                    problem.message(),
                    problem.remedy()))
        .toList();
  }

  // Key-by-key comparison of configurations.

  private static ConfigFileSummary summarizeFile(MppConfig config) {
    var summary = ConfigFileSummary.newBuilder().setFingerprint(ConfigKeys.fingerprint(config));
    Map<String, String> shared = ConfigKeys.flattenShared(config);
    ConfigKeys.flattenPortable(config)
        .forEach(
            (key, value) -> {
              var setting =
                  shared.containsKey(key)
                      ? summary.addSharedSettingsBuilder()
                      : summary.addLocalSettingsBuilder();
              setting.setKey(key).setValue(value.displayText());
            });
    return summary.build();
  }

  /**
   * Lists the keys in which the file differs from the running configuration.
   *
   * @param next the configuration after the reload; changes missing from it need a restart
   */
  static List<ConfigChange> diff(MppConfig running, MppConfig next, MppConfig fromFile) {
    Map<String, Value> before = ConfigKeys.flatten(running);
    Map<String, Value> after = ConfigKeys.flatten(fromFile);
    Map<String, Value> effective = ConfigKeys.flatten(next);
    List<ConfigChange> changes = new ArrayList<>();
    for (String key : differingKeys(before, after)) {
      Value newValue = after.getOrDefault(key, NONE);
      String oldText = before.getOrDefault(key, NONE).displayText();
      changes.add(
          ConfigChange.newBuilder()
              .setKey(key)
              .setBefore(oldText)
              .setAfter(
                  oldText.equals(newValue.displayText())
                      ? "(changed, value hidden)"
                      : newValue.displayText())
              .setRequiresRestart(
                  !effective
                      .getOrDefault(key, NONE)
                      .comparisonText()
                      .equals(newValue.comparisonText()))
              .build());
    }
    return changes;
  }

  @Override
  public CompareConfigurationsReply compareWithPeers() {
    RunningNode.Settings local = node.settings();
    Map<String, String> localKeys = local.shared().keys().get();
    var reply = CompareConfigurationsReply.newBuilder().setSite(local.config().site().name());
    for (PeerConfiguration peer : components.peers().get()) {
      var other = reply.addPeersBuilder().setSite(peer.peer()).setProblem(peer.problem());
      if (peer.configuration().isPresent()) {
        other.setConfigHash(peer.configuration().get().hash());
        Map<String, String> otherKeys = peer.configuration().get().keys().get();
        for (String key : differingKeys(localKeys, otherKeys)) {
          var difference = other.addDifferencesBuilder().setKey(key);
          difference.setLocalValue(localKeys.getOrDefault(key, NONE.displayText()));
          difference.setPeerValue(otherKeys.getOrDefault(key, NONE.displayText()));
        }
      }
    }
    return reply.setConfigHash(local.configHash()).build();
  }

  /**
   * Returns the keys whose values differ. A block that exists on only one side is reported by its
   * first key, so that a new service is one change.
   */
  private static <V> List<String> differingKeys(
      Map<String, V> localKeys, Map<String, V> otherKeys) {
    Set<String> keys = new LinkedHashSet<>(localKeys.keySet());
    keys.addAll(otherKeys.keySet());
    List<String> result = new ArrayList<>();
    String oneSidedPrefix = "";
    for (String key : keys) {
      boolean nested = key.startsWith(oneSidedPrefix + ".") || key.startsWith(oneSidedPrefix + "[");
      V local = localKeys.get(key);
      V other = otherKeys.get(key);
      if (!nested && (local == null || !local.equals(other))) {
        oneSidedPrefix = local == null || other == null ? key : "";
        result.add(key);
      }
    }
    return result;
  }
}
