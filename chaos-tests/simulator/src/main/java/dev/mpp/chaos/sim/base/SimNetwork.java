package dev.mpp.chaos.sim.base;

/**
 * Models the directed links between members over one or more paths that fail independently. Cuts
 * are counted, so a link heals only when all overlapping faults have ended. Not thread-safe.
 */
public final class SimNetwork {
  private final SimRandom random;
  private final int size;
  private final int pathCount;
  private final int[][] cuts;

  /** For each member, the extra delay of everything that it sends or receives. */
  private final int[] extraDelayMillis;

  /** For each member, one in this many messages is lost; 0 for none. */
  private final int[] lossOneIn;

  /** For each directed link, the constant one-way delay that its length causes. */
  private final long[] distanceNanos;

  private long changeCount;

  public SimNetwork(int size, int pathCount, SimRandom random) {
    this.size = size;
    this.pathCount = pathCount;
    this.random = random;
    cuts = new int[pathCount][size * size];
    extraDelayMillis = new int[size];
    lossOneIn = new int[size];
    distanceNanos = new long[size * size];
  }

  /** Returns how often a link has been cut, restored or degraded. */
  public long changeCount() {
    return changeCount;
  }

  /** Returns whether the member's links are slow or lose messages. */
  public boolean isDegraded(int member) {
    return extraDelayMillis[member] > 0 || lossOneIn[member] > 0;
  }

  public int pathCount() {
    return pathCount;
  }

  /**
   * Returns whether one network path is intact in the given direction. All arguments are indexes.
   */
  public boolean canSend(int path, int from, int to) {
    return cuts[path][from * size + to] == 0;
  }

  /** Returns whether any path works in this direction. */
  public boolean canSend(int from, int to) {
    for (int path = 0; path < pathCount; path++) {
      if (canSend(path, from, to)) {
        return true;
      }
    }
    return false;
  }

  /** Returns whether a single path works in both directions. */
  public boolean canConnect(int a, int b) {
    for (int path = 0; path < pathCount; path++) {
      if (canSend(path, a, b) && canSend(path, b, a)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Changes the number of cuts in one direction between two sites, on every path.
   *
   * @param on true to add a cut, false to remove one
   */
  public void cut(int from, int to, boolean on) {
    for (int path = 0; path < pathCount; path++) {
      cut(path, from, to, on);
    }
  }

  /**
   * Changes the number of cuts in one direction of one path. Traffic flows only while there are no
   * cuts.
   *
   * @param on true to add a cut, false to remove one
   */
  public void cut(int path, int from, int to, boolean on) {
    if (from != to) {
      changeCount++;
      cuts[path][from * size + to] += on ? 1 : -1;
    }
  }

  /**
   * Cuts or restores traffic between two sites, given by index.
   *
   * @param on true to add a cut, false to remove one
   */
  public void cutBothDirections(int a, int b, boolean on) {
    cut(a, b, on);
    cut(b, a, on);
  }

  /**
   * Cuts or restores all links of the site with this index.
   *
   * @param on true to add a cut, false to remove one
   */
  public void isolate(int member, boolean on) {
    for (int other = 0; other < size; other++) {
      cutBothDirections(member, other, on);
    }
  }

  /**
   * Sets the latency and message loss on all links of a site.
   *
   * @param slowMillis the maximum extra delay
   * @param lostOneIn one in this many messages is lost; 0 for no loss
   */
  public void degrade(int member, int slowMillis, int lostOneIn) {
    changeCount++;
    extraDelayMillis[member] = slowMillis;
    lossOneIn[member] = lostOneIn;
  }

  /** Sets the constant one-way delay between two members, in both directions. */
  public void setDistance(int a, int b, long oneWayNanos) {
    distanceNanos[a * size + b] = oneWayNanos;
    distanceNanos[b * size + a] = oneWayNanos;
  }

  public long distanceNanos(int from, int to) {
    return distanceNanos[from * size + to];
  }

  /** Returns the additional latency of a stream between two members. */
  public long extraLatencyNanos(int from, int to) {
    return from == to
        ? 0
        : (extraDelayMillis[from] + extraDelayMillis[to]) * 500_000L + distanceNanos(from, to);
  }

  /** Returns a random one-way message delay between two sites, given by index. */
  public long drawDelayNanos(int from, int to) {
    if (from == to) {
      return random.nanosBetweenMillis(0, 2);
    }
    int extra = extraDelayMillis[from] + extraDelayMillis[to];
    return random.nanosBetweenMillis(1, 30)
        + distanceNanos(from, to)
        + (extra == 0 ? 0 : random.nanosBetweenMillis(0, extra));
  }

  /** Decides randomly whether a message between two sites is lost, and returns true if so. */
  public boolean drawLoss(int from, int to) {
    return from != to && (drawLoss(lossOneIn[from]) || drawLoss(lossOneIn[to]));
  }

  /** Returns true with probability {@code 1/oneIn}, or false if {@code oneIn} is 0. */
  private boolean drawLoss(int oneIn) {
    return oneIn > 0 && random.oneIn(oneIn);
  }
}
