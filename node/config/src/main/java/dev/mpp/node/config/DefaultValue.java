package dev.mpp.node.config;

import dev.mpp.core.settings.LeaseProfile;
import java.time.Duration;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * What applies when a configuration key is omitted. Immutable. {@code toString()} returns the text
 * shown by {@code mpp config explain}.
 */
public sealed interface DefaultValue {
  /**
   * The key has no default. A REQUIRED_UNIQUE key must also differ between the entries of its list.
   */
  enum NoDefault implements DefaultValue {
    OPTIONAL("none"),
    REQUIRED("required"),
    REQUIRED_UNIQUE("once");

    private final String label;

    NoDefault(String label) {
      this.label = label;
    }

    @Override
    public String toString() {
      return label;
    }
  }

  /** A default that the configuration reader computes from other keys. */
  record Derived(String description) implements DefaultValue {
    @Override
    public String toString() {
      return "(" + description + ")";
    }
  }

  /**
   * A constant default in the syntax of {@code mpp.yml}.
   *
   * @param byProfile replacements for {@code text}, by value of {@code lease.profile}
   */
  record Literal(String text, Map<String, String> byProfile) implements DefaultValue {
    Literal(String text) {
      this(text, Map.of());
    }

    static Literal of(boolean flag) {
      return new Literal(String.valueOf(flag));
    }

    static Literal of(Enum<?> choice) {
      return new Literal(choice.name().toLowerCase(Locale.ROOT));
    }

    static Literal of(Duration duration) {
      long millis = duration.toMillis();
      return new Literal(millis % 1000 == 0 ? millis / 1000 + "s" : millis + "ms");
    }

    /** Returns the default of a key that {@code lease.profile} presets. */
    static Literal ofProfiles(Function<LeaseProfile, Duration> preset) {
      Duration standard = preset.apply(LeaseProfile.DEFAULT);
      Map<String, String> byProfile = new HashMap<>();
      for (LeaseProfile profile : LeaseProfile.values()) {
        if (!preset.apply(profile).equals(standard)) {
          byProfile.put(of(profile).text(), of(preset.apply(profile)).text());
        }
      }
      return new Literal(of(standard).text(), Map.copyOf(byProfile));
    }

    /** Returns the default under the given {@code lease.profile}. */
    public String forProfile(String profile) {
      return byProfile.getOrDefault(profile, text);
    }

    @Override
    public String toString() {
      StringBuilder result = new StringBuilder(text);
      new TreeMap<>(byProfile)
          .forEach((profile, value) -> result.append("; " + profile + " " + value));
      return result.toString();
    }
  }
}
