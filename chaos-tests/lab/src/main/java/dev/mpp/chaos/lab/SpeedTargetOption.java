package dev.mpp.chaos.lab;

import picocli.CommandLine.Option;

/** The command-line option of every lab command that has speed targets. */
public final class SpeedTargetOption {
  @Option(
      names = "--enforce-speed-targets",
      description = "Fail a case that misses a speed target. By default, a miss is only printed.")
  private boolean enforced;

  void enforce() {
    enforced = true;
  }

  /** Returns whether a missed speed target fails its case. */
  public boolean isEnforced() {
    return enforced;
  }
}
