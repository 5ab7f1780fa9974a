package dev.mpp.node.reload;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.node.api.control.ConfigControl;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.read.ConfigFile;
import dev.mpp.node.config.yaml.ConfigException;
import dev.mpp.node.config.yaml.Problem;
import dev.mpp.node.peers.PeerConfiguration;
import dev.mpp.proto.v1.CompareConfigurationsReply;
import dev.mpp.proto.v1.ConfigChange;
import dev.mpp.proto.v1.ConfigFinding;
import dev.mpp.proto.v1.OtherConfiguration;
import dev.mpp.proto.v1.ReloadReply;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * {@code mpp reload}, SIGHUP and {@code systemctl reload}: reads the file, takes over what can be
 * taken over, and says what it did in the log and in the journal. One at a time.
 */
public final class ConfigReload implements ConfigControl {
  private static final Logger LOG = LoggerFactory.getLogger(ConfigReload.class);
  private static final String KIND = "configuration";

  /** An entry of the journal is to be read, and the log has every key. */
  private static final int JOURNALLED = 8;

  /** Reads the configuration as at the start. */
  @FunctionalInterface
  public interface Source {
    /**
     * Reads and checks it.
     *
     * @throws ConfigException with every problem
     */
    ConfigFile.Loaded read() throws ConfigException;
  }

  private final Source source;
  private final LiveSettings live;
  private final LiveSettings.Parts parts;
  private final Consumer<SiteCommand.Journal> journal;
  private final Supplier<List<PeerConfiguration>> peers;
  private volatile Optional<String> alarm = Optional.empty();

  /**
   * @param peers asks the other sites; may block for some seconds
   */
  public ConfigReload(
      Source source,
      LiveSettings live,
      LiveSettings.Parts parts,
      Consumer<SiteCommand.Journal> journal,
      Supplier<List<PeerConfiguration>> peers) {
    this.source = source;
    this.live = live;
    this.parts = parts;
    this.journal = journal;
    this.peers = peers;
  }

  @Override
  public synchronized ReloadReply reload(boolean dryRun, String by, String reason) {
    ReloadReply done = reload(dryRun);
    if (!dryRun) {
      alarm = alarm(done);
      log(done);
      String site = live.config().site().name();
      String why = reason.isEmpty() ? "" : reason + " — ";
      journal.accept(new SiteCommand.Journal("", KIND, site, "", "", 0, why + text(done), by));
    }
    return done;
  }

  @Override
  public CompareConfigurationsReply compare() {
    NodeSettings own = live.now();
    Map<String, String> keys = own.shared().keys().get();
    return CompareConfigurationsReply.newBuilder()
        .setSite(own.config().site().name())
        .setConfigHash(own.hash())
        .addAllOthers(peers.get().stream().map(p -> other(p, keys)).toList())
        .build();
  }

  private static OtherConfiguration other(PeerConfiguration peer, Map<String, String> own) {
    var other = OtherConfiguration.newBuilder().setSite(peer.peer()).setProblem(peer.problem());
    peer.configuration()
        .ifPresent(
            c ->
                other
                    .setConfigHash(c.hash())
                    .addAllDifferences(ConfigChanges.between(own, c.keys().get())));
    return other.build();
  }

  private ReloadReply reload(boolean dryRun) {
    ConfigFile.Loaded loaded;
    try {
      loaded = source.read();
    } catch (ConfigException e) {
      return refused(findings(e.problems()), findings(e.warnings()));
    }
    MppConfig read = loaded.config();
    MppConfig runs = live.config();
    MppConfig next = RunningConfig.after(runs, read);
    List<ConfigChange> changes = ConfigChanges.of(runs, next, read);
    List<ConfigFinding> warnings = findings(loaded.warnings());
    try {
      if (dryRun) {
        live.judge(next, parts);
      } else if (changes.stream().anyMatch(ConfigReload::atOnce)) {
        live.use(next, changes.stream().anyMatch(ConfigReload::isProbed), parts);
      }
    } catch (LiveSettings.Refused e) {
      return refused(
          e.answers().stream().map(a -> finding("", a.why(), a.remedy())).toList(), warnings);
    } catch (IOException e) {
      String what = String.valueOf(e.getMessage());
      return refused(List.of(finding("", what, "")), warnings);
    }
    return ReloadReply.newBuilder()
        .addAllChanges(changes)
        .addAllWarnings(warnings)
        .setConfigHash(live.now().hash())
        .build();
  }

  private ReloadReply refused(List<ConfigFinding> problems, List<ConfigFinding> warnings) {
    return ReloadReply.newBuilder()
        .addAllProblems(problems)
        .addAllWarnings(warnings)
        .setConfigHash(live.now().hash())
        .build();
  }

  /** What the file says and the node does not do; empty when nothing. */
  public Optional<String> alarm() {
    return alarm;
  }

  private static Optional<String> alarm(ReloadReply done) {
    if (!done.getProblemsList().isEmpty()) {
      return Optional.of(
          "mpp.yml was read anew and not used; correct it before MPP is restarted: "
              + place(done.getProblemsList().getFirst())
              + done.getProblemsList().getFirst().getWhat());
    }
    String later = keys(done.getChangesList(), false);
    return later.isEmpty()
        ? Optional.empty()
        : Optional.of("mpp.yml says otherwise than what runs; restart MPP for " + later);
  }

  private static ConfigFinding finding(String place, String what, String remedy) {
    return ConfigFinding.newBuilder().setPlace(place).setWhat(what).setRemedy(remedy).build();
  }

  private static boolean atOnce(ConfigChange c) {
    return !c.getRestart();
  }

  private static String place(ConfigFinding finding) {
    return finding.getPlace().isEmpty() ? "" : finding.getPlace() + ": ";
  }

  private static boolean isProbed(ConfigChange c) {
    return atOnce(c) && (c.getKey().startsWith("checkpoints") || c.getKey().startsWith("profiles"));
  }

  private static List<ConfigFinding> findings(List<Problem> problems) {
    return problems.stream()
        .map(p -> finding(p.file() + ":" + p.line() + ":" + p.column(), p.what(), p.remedy()))
        .toList();
  }

  private static void log(ReloadReply done) {
    done.getProblemsList()
        .forEach(p -> LOG.error("{}{} ({})", place(p), p.getWhat(), p.getRemedy()));
    done.getWarningsList()
        .forEach(w -> LOG.warn("{}{} ({})", place(w), w.getWhat(), w.getRemedy()));
    for (ConfigChange c : done.getChangesList()) {
      String when = atOnce(c) ? "" : ", with the next restart";
      LOG.info("{}: {} -> {}{}", c.getKey(), c.getBefore(), c.getAfter(), when);
    }
    if (done.getProblemsList().isEmpty()) {
      long now = done.getChangesList().stream().filter(ConfigReload::atOnce).count();
      long later = done.getChangesList().size() - now;
      LOG.info("read anew: {} keys changed, {} wait for a restart", now, later);
    } else {
      LOG.error(
          "read anew: not used, nothing has changed: {} problems", done.getProblemsList().size());
    }
  }

  private static String text(ReloadReply done) {
    if (!done.getProblemsList().isEmpty()) {
      ConfigFinding first = done.getProblemsList().getFirst();
      int more = done.getProblemsList().size() - 1;
      return "the configuration was read anew and not used, nothing has changed: %s%s%s"
          .formatted(place(first), first.getWhat(), more == 0 ? "" : "; and " + more + " more");
    }
    String now = keys(done.getChangesList(), true);
    String later = keys(done.getChangesList(), false);
    return "the configuration was read anew: "
        + (now.isEmpty() ? "nothing changed" : "changed " + now)
        + (later.isEmpty() ? "" : "; a restart is needed for " + later);
  }

  private static String keys(List<ConfigChange> changes, boolean now) {
    List<ConfigChange> these = changes.stream().filter(c -> atOnce(c) == now).toList();
    String some =
        these.stream()
            .limit(JOURNALLED)
            .map(c -> now ? c.getKey() + " " + c.getBefore() + " -> " + c.getAfter() : c.getKey())
            .collect(Collectors.joining(", "));
    int more = these.size() - JOURNALLED;
    return more > 0 ? some + " and " + more + " more" : some;
  }
}
