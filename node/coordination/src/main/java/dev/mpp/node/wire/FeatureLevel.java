package dev.mpp.node.wire;

import java.util.Optional;

/**
 * The features that a minor release adds and that nodes of earlier releases cannot tolerate. A
 * level becomes active when every node has announced it; see {@code FeatureGate}. Each minor
 * release adds one constant, whose number is sent and stored.
 */
public enum FeatureLevel {
  /** Always active. Nodes of 0.1 announce nothing, which protobuf reads as 0. */
  V0_1(0, "0.1", 5),
  V0_2(1, "0.2", 5),
  V0_3(2, "0.3", 5);

  /** The level that this version announces. */
  public static final FeatureLevel CURRENT = V0_3;

  private final int number;
  private final String release;
  private final int leaseStoreFormat;

  FeatureLevel(int number, String release, int leaseStoreFormat) {
    this.number = number;
    this.release = release;
    this.leaseStoreFormat = leaseStoreFormat;
  }

  /**
   * Returns why this node cannot work with a node that announces the level, as a predicate of that
   * node. Empty for the previous minor version and all later ones.
   */
  public static Optional<String> findIncompatibility(int announcedLevel) {
    return announcedLevel >= CURRENT.number - 1
        ? Optional.empty()
        : Optional.of(
            "runs MPP %s, which cannot run beside MPP %s"
                .formatted(values()[Math.max(0, announcedLevel)].release, CURRENT.release));
  }

  public int number() {
    return number;
  }

  /** Returns the minor release that introduced this level, such as {@code 0.2}. */
  public String release() {
    return release;
  }

  /** Returns the newest lease store format that nodes of this level read. */
  public int leaseStoreFormat() {
    return leaseStoreFormat;
  }
}
