package dev.mpp.node.probe;

import dev.mpp.checkpoints.CheckpointRunner;
import dev.mpp.core.reachability.CheckpointProbeResult;
import dev.mpp.core.reachability.CheckpointSpec;
import dev.mpp.node.api.control.CheckpointControl;
import dev.mpp.node.wiring.CheckpointWiring;
import dev.mpp.proto.v1.CheckpointDetails;
import dev.mpp.proto.v1.CheckpointView;
import dev.mpp.proto.v1.TestCheckpointReply;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs this site's checkpoints and allows them to be replaced at runtime. Results of probes that
 * are in flight during a replacement are discarded. Thread-safe.
 */
public final class RunningCheckpoints implements CheckpointControl, AutoCloseable {
  private final SplittableRandom random;
  private final Consumer<CheckpointRunner.Result> results;
  private volatile CheckpointWiring wiring;
  private @Nullable CheckpointRunner runner;
  private boolean closed;

  /**
   * Creates the instance without starting any probe.
   *
   * @param results receives the result of each scheduled probe
   */
  public RunningCheckpoints(
      CheckpointWiring initial,
      SplittableRandom random,
      Consumer<CheckpointRunner.Result> results) {
    this.wiring = initial;
    this.random = random;
    this.results = results;
  }

  public synchronized void start() {
    replaceWith(wiring);
  }

  /** Starts the given checkpoints and stops the previous ones. */
  public synchronized void replaceWith(CheckpointWiring next) {
    if (closed) {
      return;
    }
    CheckpointRunner previous = runner;
    wiring = next;
    runner = next.start(random.split(), results);
    if (previous != null) {
      // Close in the background, because a hung probe may delay it.
      Thread.ofVirtual().name("checkpoints-leave").start(previous::close);
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    if (runner != null) {
      runner.close();
    }
  }

  @Override
  public List<CheckpointDetails> list() {
    return wiring.specs().stream().map(RunningCheckpoints::toDetails).toList();
  }

  private static CheckpointDetails toDetails(CheckpointSpec spec) {
    return CheckpointDetails.newBuilder()
        .setView(CheckpointView.newBuilder().setSpec(spec.toString()))
        .setMethod(spec.method().toString())
        .setTimeoutMillis(spec.profile().timeout().toMillis())
        .setIntervalMillis(spec.profile().interval().toMillis())
        .build();
  }

  @Override
  public TestCheckpointReply test(String spec) {
    String text = spec.strip();
    try {
      CheckpointProbeResult result = wiring.probeOnce(text);
      return TestCheckpointReply.newBuilder()
          .setCheckpoint(text)
          .setOk(result.ok())
          .setMicros(result.durationMicros())
          .setMessage(result.message())
          .build();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted", e);
    }
  }
}
