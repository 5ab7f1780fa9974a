package dev.mpp.node.upgrade;

import dev.mpp.node.store.NodeStore;
import dev.mpp.node.store.StoreException;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedSet;
import java.util.StringJoiner;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Keeps the state of the {@link FeatureGate} in {@code mpp.db}, as the text {@code RUN LEVEL
 * [NODE=LEVEL]...}. Stateless.
 *
 * <p>Every run rewrites the record, and only the next run uses it. Losing the record is safe,
 * because the gate then starts closed.
 */
public final class FeatureGateStorage {
  private static final String KEY = "feature-gate";
  private static final String SYNTAX = "\\d{1,18} \\d{1,9}( [^ =]+=\\d{1,9})*";

  private FeatureGateStorage() {}

  /**
   * Returns a gate that continues from the previous run and stores its changes.
   *
   * @param run the number of this run of the node, which increases by 1 at every start
   * @param otherNodes supplies the names of all other members, whether they vote or not
   * @param clock the monotonic clock, in nanoseconds
   */
  public static FeatureGate open(
      NodeStore store, long run, Supplier<SortedSet<String>> otherNodes, LongSupplier clock)
      throws StoreException {
    FeatureGate.State restored = decode(store.get(KEY).orElse(""), run - 1);
    Consumer<FeatureGate.State> save =
        state -> {
          var _ = store.put(KEY, encode(state, run)); // The store reports a failed write.
        };
    save.accept(restored);
    return new FeatureGate(restored, otherNodes, save, clock);
  }

  private static String encode(FeatureGate.State state, long run) {
    StringJoiner text = new StringJoiner(" ").add(run + " " + state.activeLevel());
    state.outdatedLevels().forEach((node, level) -> text.add(node + "=" + level));
    return text.toString();
  }

  private static FeatureGate.State decode(String text, long expectedRun) {
    if (!text.matches(SYNTAX) || !text.startsWith(expectedRun + " ")) {
      return FeatureGate.State.INITIAL;
    }
    String[] words = text.split("[ =]", -1);
    Map<String, Integer> outdatedLevels = new HashMap<>();
    for (int i = 2; i < words.length; i += 2) {
      outdatedLevels.put(words[i], Integer.parseInt(words[i + 1]));
    }
    return new FeatureGate.State(Integer.parseInt(words[1]), Map.copyOf(outdatedLevels));
  }
}
