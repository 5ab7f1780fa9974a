package dev.mpp.node.wiring;

import dev.mpp.checkpoints.CheckpointRunner;
import dev.mpp.checkpoints.Pacer;
import dev.mpp.checkpoints.Password;
import dev.mpp.checkpoints.Probe;
import dev.mpp.checkpoints.Probes;
import dev.mpp.core.reach.CheckpointSpec;
import dev.mpp.core.reach.Profile;
import dev.mpp.core.site.CheckpointBoard;
import dev.mpp.node.config.CheckpointsConfig;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.ProbeSpecs;
import dev.mpp.node.config.Secret;
import dev.mpp.node.mysql.account.LoginPasswords;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/** The checkpoints of one site, from the configuration. */
public final class CheckpointWiring {
  private final MppConfig config;
  private final Probes probes = Probes.platform();
  private final List<CheckpointRunner.Task> tasks;
  private final CheckpointDesk desk;

  public CheckpointWiring(MppConfig config) {
    this.config = config;
    Optional<CheckpointsConfig> own = config.checkpointsOf(config.site());
    ProbeSpecs specs =
        new ProbeSpecs(
            config.profiles(),
            own.map(CheckpointsConfig::interval).orElse(Profile.DEFAULT.interval()));
    this.tasks =
        own.stream()
            .flatMap(c -> c.probes().stream())
            .map(specs::parse)
            .map(spec -> new CheckpointRunner.Task(spec, probe(spec)))
            .toList();
    this.desk =
        new CheckpointDesk(
            tasks.stream().map(CheckpointRunner.Task::spec).toList(), specs::parse, this::probe);
  }

  /** For operators: what is configured, and a probe on demand. */
  public CheckpointDesk desk() {
    return desk;
  }

  public List<CheckpointSpec> specs() {
    return desk.list();
  }

  public List<CheckpointBoard.Spec> board() {
    return specs().stream().map(CheckpointBoard.Spec::of).toList();
  }

  public CheckpointRunner start(
      Pacer pacer, SplittableRandom random, Consumer<CheckpointRunner.Result> consumer) {
    int atOnce = config.checkpointsOf(config.site()).map(CheckpointsConfig::concurrency).orElse(1);
    return CheckpointRunner.start(tasks, atOnce, pacer, random, consumer);
  }

  private Probe probe(CheckpointSpec spec) {
    return probes.of(
        spec,
        Optional.ofNullable(config.profiles().get(spec.profileName()))
            .flatMap(CheckpointsConfig.Profile::password)
            .map(Kept::new));
  }

  /** A password kept where the configuration says. */
  private static final class Kept implements Password {
    private final LoginPasswords passwords;

    Kept(Secret secret) {
      this.passwords = LoginPasswords.ofCheckpoint(new KeptPassword(secret), System::nanoTime);
    }

    @Override
    public Optional<String> next(Set<String> sent) throws IOException {
      try {
        return passwords.next(sent);
      } catch (UncheckedIOException e) {
        throw e.getCause();
      }
    }

    @Override
    public void refused(String password) {
      passwords.refused(password);
    }
  }
}
