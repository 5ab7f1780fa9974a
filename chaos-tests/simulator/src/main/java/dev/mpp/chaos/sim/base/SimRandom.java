package dev.mpp.chaos.sim.base;

/** One stream of random numbers: SplitMix64 (Steele, Lea, Flood: OOPSLA 2014). Not thread-safe. */
public final class SimRandom {
  private static final double UNIT = 0x1.0p-53;

  private long state;

  /**
   * Creates the named stream of a seed. Both are hashed, because SplitMix64 states that differ by a
   * small multiple of the increment yield the same sequence with an offset.
   */
  public SimRandom(long seed, String stream) {
    state = seed;
    state = next();
    for (int i = 0; i < stream.length(); i++) {
      state ^= stream.charAt(i);
      state = next();
    }
  }

  /** Returns the next 64 random bits of the SplitMix64 sequence. */
  private long next() {
    state += 0x9E3779B97F4A7C15L;
    long z = state;
    z = (z ^ (z >>> 30)) * 0xBF58476D1CE4E5B9L;
    z = (z ^ (z >>> 27)) * 0x94D049BB133111EBL;
    return z ^ (z >>> 31);
  }

  /** Returns a value from 0 (inclusive) to {@code bound} (exclusive). */
  public int nextInt(int bound) {
    return (int) ((next() >>> 33) * bound >>> 31);
  }

  /** Returns true with probability {@code 1/n}. */
  public boolean oneIn(int n) {
    return nextInt(n) == 0;
  }

  /** Returns a value from 0 (inclusive) to 1 (exclusive). */
  public double nextDouble() {
    return (next() >>> 11) * UNIT;
  }

  /** Returns a random duration in nanoseconds between two bounds given in milliseconds. */
  public long nanosBetweenMillis(long minMillis, long maxMillis) {
    return minMillis * 1_000_000L + (long) (nextDouble() * (maxMillis - minMillis) * 1_000_000.0);
  }

  public <T> T pick(java.util.List<T> list) {
    return list.get(nextInt(list.size()));
  }
}
