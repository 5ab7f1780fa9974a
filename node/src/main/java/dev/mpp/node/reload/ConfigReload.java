package dev.mpp.node.reload;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.node.api.control.ConfigControl;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.read.ConfigFile;
import dev.mpp.node.config.yaml.ConfigException;
import dev.mpp.node.config.yaml.Problem;
import dev.mpp.node.peers.PeerConfiguration;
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
  public synchronized Reloaded reload(boolean dryRun, String by, String reason) {
    Reloaded done = reload(dryRun);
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
  public Compared compare() {
    NodeSettings own = live.now();
    Map<String, String> keys = own.shared().keys().get();
    List<Other> others = peers.get().stream().map(p -> other(p, keys)).toList();
    return new Compared(own.config().site().name(), own.hash(), others);
  }

  private static Other other(PeerConfiguration peer, Map<String, String> own) {
    return peer.configuration()
        .map(c -> new Other(peer.peer(), c.hash(), "", ConfigChanges.between(own, c.keys().get())))
        .orElse(new Other(peer.peer(), "", peer.problem(), List.of()));
  }

  private Reloaded reload(boolean dryRun) {
    ConfigFile.Loaded loaded;
    try {
      loaded = source.read();
    } catch (ConfigException e) {
      return refused(findings(e.problems()), findings(e.warnings()));
    }
    MppConfig read = loaded.config();
    MppConfig runs = live.config();
    MppConfig next = RunningConfig.after(runs, read);
    List<Change> changes = ConfigChanges.of(runs, next, read);
    List<Finding> warnings = findings(loaded.warnings());
    try {
      if (dryRun) {
        live.judge(next, parts);
      } else if (changes.stream().anyMatch(Change::now)) {
        live.use(next, changes.stream().anyMatch(ConfigReload::isProbed), parts);
      }
    } catch (LiveSettings.Refused e) {
      return refused(
          e.answers().stream().map(a -> new Finding("", a.why(), a.remedy())).toList(), warnings);
    } catch (IOException e) {
      String what = String.valueOf(e.getMessage());
      return refused(List.of(new Finding("", what, "")), warnings);
    }
    return new Reloaded(changes, List.of(), warnings, live.now().hash());
  }

  private Reloaded refused(List<Finding> problems, List<Finding> warnings) {
    return new Reloaded(List.of(), problems, warnings, live.now().hash());
  }

  /** What the file says and the node does not do; empty when nothing. */
  public Optional<String> alarm() {
    return alarm;
  }

  private static Optional<String> alarm(Reloaded done) {
    if (!done.problems().isEmpty()) {
      return Optional.of(
          "mpp.yml was read anew and not used; correct it before MPP is restarted: "
              + place(done.problems().getFirst())
              + done.problems().getFirst().what());
    }
    String later = keys(done.changes(), false);
    return later.isEmpty()
        ? Optional.empty()
        : Optional.of("mpp.yml says otherwise than what runs; restart MPP for " + later);
  }

  private static String place(Finding finding) {
    return finding.place().isEmpty() ? "" : finding.place() + ": ";
  }

  private static boolean isProbed(Change c) {
    return c.now() && (c.key().startsWith("checkpoints") || c.key().startsWith("profiles"));
  }

  private static List<Finding> findings(List<Problem> problems) {
    return problems.stream()
        .map(p -> new Finding(p.file() + ":" + p.line() + ":" + p.column(), p.what(), p.remedy()))
        .toList();
  }

  private static void log(Reloaded done) {
    done.problems().forEach(p -> LOG.error("{}{} ({})", place(p), p.what(), p.remedy()));
    done.warnings().forEach(w -> LOG.warn("{}{} ({})", place(w), w.what(), w.remedy()));
    for (Change c : done.changes()) {
      String when = c.now() ? "" : ", with the next restart";
      LOG.info("{}: {} -> {}{}", c.key(), c.before(), c.after(), when);
    }
    if (done.problems().isEmpty()) {
      long now = done.changes().stream().filter(Change::now).count();
      long later = done.changes().size() - now;
      LOG.info("read anew: {} keys changed, {} wait for a restart", now, later);
    } else {
      LOG.error("read anew: not used, nothing has changed: {} problems", done.problems().size());
    }
  }

  private static String text(Reloaded done) {
    if (!done.problems().isEmpty()) {
      Finding first = done.problems().getFirst();
      int more = done.problems().size() - 1;
      return "the configuration was read anew and not used, nothing has changed: %s%s%s"
          .formatted(place(first), first.what(), more == 0 ? "" : "; and " + more + " more");
    }
    String now = keys(done.changes(), true);
    String later = keys(done.changes(), false);
    return "the configuration was read anew: "
        + (now.isEmpty() ? "nothing changed" : "changed " + now)
        + (later.isEmpty() ? "" : "; a restart is needed for " + later);
  }

  private static String keys(List<Change> changes, boolean now) {
    List<Change> these = changes.stream().filter(c -> c.now() == now).toList();
    String some =
        these.stream()
            .limit(JOURNALLED)
            .map(c -> now ? c.key() + " " + c.before() + " -> " + c.after() : c.key())
            .collect(Collectors.joining(", "));
    int more = these.size() - JOURNALLED;
    return more > 0 ? some + " and " + more + " more" : some;
  }
}
