package dev.mpp.node.reload;

import dev.mpp.node.config.ConfigKeys;
import dev.mpp.node.config.ConfigKeys.Value;
import dev.mpp.node.config.MppConfig;
import dev.mpp.proto.v1.ConfigChange;
import dev.mpp.proto.v1.ConfigDifference;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** What differs between two configurations, key by key. */
final class ConfigChanges {
  private static final Value NONE = new Value("none", "");

  private ConfigChanges() {}

  /**
   * @param runs with what the node runs
   * @param next with what it would go on
   * @param read what the file says
   */
  static List<ConfigChange> of(MppConfig runs, MppConfig next, MppConfig read) {
    Map<String, Value> before = ConfigKeys.of(runs);
    Map<String, Value> after = ConfigKeys.of(read);
    Map<String, Value> taken = ConfigKeys.of(next);
    return differing(before, after).stream()
        .map(
            key -> {
              Value is = after.getOrDefault(key, NONE);
              String was = before.getOrDefault(key, NONE).text();
              return ConfigChange.newBuilder()
                  .setKey(key)
                  .setBefore(was)
                  .setAfter(was.equals(is.text()) ? "another one, which is not shown" : is.text())
                  .setRestart(!taken.getOrDefault(key, NONE).exact().equals(is.exact()))
                  .build();
            })
        .toList();
  }

  /** The keys that have one value here and another one there. */
  static List<ConfigDifference> between(Map<String, String> here, Map<String, String> there) {
    return differing(here, there).stream()
        .map(
            key ->
                ConfigDifference.newBuilder()
                    .setKey(key)
                    .setHere(here.getOrDefault(key, NONE.text()))
                    .setThere(there.getOrDefault(key, NONE.text()))
                    .build())
        .toList();
  }

  /** Of what only one of them has the first key alone: a service is one change, and not thirty. */
  private static <V> List<String> differing(Map<String, V> here, Map<String, V> there) {
    Set<String> keys = new LinkedHashSet<>(here.keySet());
    keys.addAll(there.keySet());
    List<String> all = new ArrayList<>();
    String whole = "";
    for (String key : keys) {
      boolean within = !whole.isEmpty() && key.startsWith(whole) && !key.equals(whole);
      V own = here.get(key);
      V other = there.get(key);
      if (!within && (own == null || !own.equals(other))) {
        whole = own == null || other == null ? key : "";
        all.add(key);
      }
    }
    return all;
  }
}
