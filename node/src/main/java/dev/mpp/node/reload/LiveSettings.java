package dev.mpp.node.reload;

import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.SiteSettings;
import dev.mpp.core.model.Answer;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.dns.DnsResponder;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.dns.DnsTables;
import dev.mpp.node.hook.RoleHooks;
import dev.mpp.node.loop.NodeLoop;
import dev.mpp.node.notify.Notifier;
import dev.mpp.node.wiring.CheckpointWiring;
import dev.mpp.node.wiring.DnsSettings;
import dev.mpp.node.wiring.RunningCheckpoints;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * The settings of a running node: one immutable value, replaced here and nowhere else. The parts of
 * the node ask for it whenever they need something of it; the few that work by themselves are told
 * in {@link #use}. Thread-safe.
 */
public final class LiveSettings {
  private static final long ANSWER_SECONDS = 10;

  /**
   * Those who have to be told.
   *
   * @param settings the controller's settings of a configuration
   * @param servers of this site
   * @param remembered hands the loop what is kept on disk of servers that are new here
   * @param dns empty where this process answers no DNS
   * @param notifier tells people of events
   * @param hooks runs commands around changes of roles
   */
  public record Parts(
      Function<MppConfig, SiteSettings> settings,
      NodeLoop loop,
      LocalServers servers,
      BiConsumer<MppConfig, Set<NodeAddress>> remembered,
      RunningCheckpoints checkpoints,
      Optional<DnsResponder> dns,
      Notifier notifier,
      RoleHooks hooks) {}

  private volatile NodeSettings now;

  /** Of a node that starts. */
  public LiveSettings(MppConfig first) {
    now = NodeSettings.of(first, Optional.empty());
  }

  /** The zone that this process answers for; before it answers. */
  public void answers(DnsTables zone) {
    now = NodeSettings.of(now.config(), Optional.of(zone));
  }

  public NodeSettings now() {
    return now;
  }

  public MppConfig config() {
    return now.config();
  }

  /** The controller cannot go on with a configuration now. */
  static final class Refused extends IOException {
    private static final long serialVersionUID = 1;
    private final transient List<Answer.Refused> answers;

    Refused(List<Answer.Refused> answers) {
      super(answers.getFirst().sentence());
      this.answers = answers;
    }

    List<Answer.Refused> answers() {
      return answers;
    }
  }

  /**
   * Finds out whether the node could go on with the configuration; changes nothing.
   *
   * @param next {@link RunningConfig#after} of the present one
   * @throws IOException why it could not
   */
  void judge(MppConfig next, Parts parts) throws IOException {
    var unused = zone(next);
    unmoved(next, parts);
    told(parts, next, new CheckpointWiring(next), true);
  }

  private Optional<DnsTables> zone(MppConfig next) throws IOException {
    Optional<DnsTables> zone = now.zone();
    return zone.isPresent()
        ? Optional.of(DnsSettings.verified(next, zone.get().signer()))
        : Optional.empty();
  }

  /**
   * Goes on with another configuration. The controller comes first: when it refuses, nothing has
   * changed.
   *
   * @param next {@link RunningConfig#after} of the present one
   * @param checkpoints whether they changed
   * @throws IOException why it could not; nothing has changed
   */
  void use(MppConfig next, boolean checkpoints, Parts parts) throws IOException {
    NodeSettings after = NodeSettings.of(next, zone(next));
    CheckpointWiring probes = new CheckpointWiring(next);
    unmoved(next, parts);
    // The controller commands a new server as soon as it knows of it.
    Set<NodeAddress> added = parts.servers().open(next);
    try {
      told(parts, next, probes, false);
    } catch (Refused e) {
      parts.servers().keep(now.config());
      throw e;
    }
    now = after;
    if (!added.isEmpty()) {
      parts.remembered().accept(next, added);
    }
    parts.servers().keep(next);
    if (checkpoints) {
      parts.checkpoints().use(probes);
    }
    parts.notifier().configure(next.messages());
    parts.hooks().configure(next.messages().hooks());
    parts.dns().ifPresent(d -> d.limit(DnsSettings.limit(next.dns().orElseThrow().limits())));
  }

  private static void unmoved(MppConfig next, Parts parts) throws Refused {
    List<Answer.Refused> moved = parts.servers().moved(next);
    if (!moved.isEmpty()) {
      throw new Refused(moved);
    }
  }

  private static void told(Parts parts, MppConfig next, CheckpointWiring probes, boolean dryRun)
      throws IOException {
    SiteEvent event =
        new SiteEvent.SettingsChanged(parts.settings().apply(next), probes.specs(), dryRun);
    try {
      List<Answer.Refused> refused =
          parts.loop().ask(event).get(ANSWER_SECONDS, TimeUnit.SECONDS).stream()
              .filter(Answer.Refused.class::isInstance)
              .map(Answer.Refused.class::cast)
              .toList();
      if (!refused.isEmpty()) {
        throw new Refused(refused);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    } catch (ExecutionException | TimeoutException e) {
      throw new IOException(
          "no answer in time; the node may still take some of it: reload again", e);
    }
  }
}
