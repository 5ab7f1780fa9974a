package dev.mpp.chaos.lab;

import dev.mpp.chaos.process.Trouble;

/** The ports of a deployment, the same at every address. */
public record Ports(int mysql, int dns, int exchange, int world) {
  /** In a network of one's own. */
  public static final Ports USUAL = new Ports(3_306, 53, 7_400, 8_081);

  /**
   * On loopback.
   *
   * @param offset for a machine where one of them is taken
   */
  public static Ports demo(int offset) {
    if (offset < 0 || offset > 40_000) {
      throw new Trouble("--port-offset " + offset + " is not in 0..40000");
    }
    return new Ports(13_306 + offset, 15_353 + offset, 17_400 + offset, 18_081 + offset);
  }

  public int ledger() {
    return exchange + 1;
  }

  public int operator() {
    return exchange + 2;
  }

  public int http() {
    return exchange + 80;
  }

  /** Those that every node listens at. */
  public int[] ofNode() {
    return new int[] {exchange, ledger(), operator(), http()};
  }

  /** Of the targets of checkpoints by TCP; those by HTTP are at {@link #world}. */
  public int worldTcp() {
    return world + 1;
  }
}
