package dev.mpp.core.readiness;

import dev.mpp.core.Buildable;
import dev.mpp.core.check.Finding;
import dev.mpp.core.model.ReseedAdvice;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteView;
import io.soabase.recordbuilder.core.RecordBuilder.Initializer;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The properties of a server that matter to applications and may differ on another server. It
 * contains no passwords.
 *
 * @param version the version string, for example {@code 11.4.5-MariaDB-log}
 * @param sections the values by kind and name; a kind that was not inspected is absent, and one
 *     without items is empty
 * @param findings results of the checks that need no comparison with another server
 */
@Buildable
public record ServerProfile(
    ServiceName service,
    ServerAddress address,
    String version,
    Map<Kind, Map<String, String>> sections,
    @Initializer(source = List.class, value = "of") List<Finding> findings)
    implements ServerProfileBuilder.With {

  /** The sections of a profile. */
  public enum Kind {
    /** Global variables. */
    SETTING("SETTING"),
    /** Active plugins, with their type. */
    PLUGIN("PLUGIN"),
    /** Accounts as {@code 'user'@'host'}, with their login properties as {@code name=value;…}. */
    ACCOUNT("ACCOUNT"),
    /** Grants as {@code 'user'@'host' on schema}, with a digest of the privileges. */
    GRANT("GRANT"),
    /** Events, with {@code state=…;text=…}. */
    EVENT("EVENT"),
    /**
     * Schemas, with {@code tables=…;routines=…;triggers=…}, each a count and a digest of the names.
     */
    SCHEMA("SCHEMA"),
    /** Tables that are not transactional, with their engine. */
    ENGINE("ENGINE"),
    /**
     * Named replication channels that are connected and applying, by connection name, with the
     * source's address.
     */
    CHANNEL("CHANNEL"),
    /** The other named channels, in the same form. */
    STOPPED_CHANNEL("STOPPED_CHANNEL"),
    /**
     * The channels that follow the ACTIVE role, with their filters. They are in no other section.
     */
    OUTSIDE_CHANNEL("OUTSIDE_CHANNEL"),
    /** The {@link ChannelOptions} that the server would replicate with; empty without a channel. */
    CHANNEL_OPTIONS("CHANNEL_OPTIONS"),
    /** The accounts, as {@code user@host}, from which MPP revokes {@code READ_ONLY ADMIN}. */
    APPLICATION_ACCOUNT("APPLICATION_ACCOUNT"),
    /** Measurements such as {@link #LAG} and {@link #DISK}. */
    MEASURE("MEASURE"),
    /** The {@link ReseedAdvice} for a copy of this server's tables. */
    RESEED("RESEED"),
    /** Checks that could not run, each with its remedy. */
    NOT_COMPARED("NOT_COMPARED");

    private final String externalName;

    Kind(String externalName) {
      this.externalName = externalName;
    }

    /** Returns the stable name used in peer messages and SQL queries. */
    public String externalName() {
      return externalName;
    }

    @Override
    public String toString() {
      return externalName();
    }

    /**
     * Returns the constant with the given {@link #externalName()}.
     *
     * @throws IllegalArgumentException if the name is unknown
     */
    public static Kind fromExternalName(String name) {
      for (Kind value : values()) {
        if (value.externalName().equals(name)) {
          return value;
        }
      }
      throw new IllegalArgumentException("unknown kind of server property: " + name);
    }
  }

  /** The highest replication lag within the last day, in seconds. */
  public static final String LAG = "lag";

  /** 1 if {@code read_only} was off when the server was inspected, otherwise 0. */
  public static final String WRITABLE = "writable";

  /** 1 if the server has been {@linkplain #isBehind behind} at or since the inspection. */
  public static final String BEHIND = "behind";

  /** Upper bound of the seconds between inspections; only for a server that is slow to inspect. */
  public static final String INSPECTION_INTERVAL = "inspection-interval";

  /** The free space for the server's data, in bytes. */
  public static final String DISK = "disk";

  /** The size of the pages in the InnoDB buffer pool, in bytes. */
  public static final String CACHED = "cached";

  /** 1 if address probes can log in; only for a server that {@link #delaysFailedLogins}. */
  public static final String PROBE_ACCOUNT = "probe-account";

  /** The threshold of the {@code connection_control} plugin, and that of MySQL 9's component. */
  private static final List<String> LOGIN_DELAY_VARIABLES =
      List.of(
          "connection_control_failed_connections_threshold",
          "component_connection_control.failed_connections_threshold");

  public ServerProfile {
    Map<Kind, Map<String, String>> copy = new EnumMap<>(Kind.class);
    sections.forEach((kind, values) -> copy.put(kind, Map.copyOf(values)));
    sections = Collections.unmodifiableMap(copy);
    findings = findings.stream().map(Finding::truncated).toList();
  }

  /** The variables that must differ between a replica and its source. */
  static final Set<String> IDENTITY_VARIABLES = Set.of("server_id", "server_uuid");

  /** Returns whether the global variable, given in lower case, is compared between servers. */
  public static boolean isComparedVariable(String variable) {
    return SettingRule.of(variable).isPresent() || IDENTITY_VARIABLES.contains(variable);
  }

  /** Returns whether a global variable with this value makes MySQL delay failed logins. */
  public static boolean enablesLoginDelay(String variable, String value) {
    return LOGIN_DELAY_VARIABLES.contains(variable) && !value.equals("0");
  }

  /** Returns whether {@code connection_control} is active on the server. */
  public boolean delaysFailedLogins() {
    return LOGIN_DELAY_VARIABLES.stream()
        .anyMatch(name -> enablesLoginDelay(name, section(Kind.SETTING).getOrDefault(name, "0")));
  }

  /** Returns a copy with a measurement that was taken outside the server. */
  public ServerProfile withMeasurement(String name, long value) {
    return withValue(Kind.MEASURE, name, Long.toString(value));
  }

  /** Whether the server was promoted or fenced between this inspection and its latest poll. */
  public boolean predatesRoleChange(SiteView.ServerView polled) {
    long writable = measurement(WRITABLE);
    return writable >= 0
        && polled
            .facts()
            .filter(f -> (f.access() == ServerFacts.WriteAccess.ALL) != (writable == 1))
            .isPresent();
  }

  /**
   * Whether a server is out of service and may lack replicated objects, because it is being seeded,
   * does not replicate, or lags.
   */
  public static boolean isBehind(SiteView.ServerView polled) {
    boolean caughtUp =
        isReplicating(polled)
            && polled
                .facts()
                .flatMap(ServerFacts::replication)
                .filter(r -> r.lagSeconds().orElse(0) <= 1)
                .isPresent();
    return polled.isSeeding() || (polled.state().isFailed() && !caughtUp);
  }

  /**
   * Whether the server is catching up or has caught up since this inspection, for example after a
   * reseed. The objects that the inspection missed have then arrived or are about to.
   */
  public boolean predatesCatchUp(SiteView.ServerView polled) {
    return measurement(BEHIND) == 1 && (isReplicating(polled) || !isBehind(polled));
  }

  private static boolean isReplicating(SiteView.ServerView polled) {
    return polled.pollFailure().isEmpty()
        && polled.facts().filter(ServerFacts::isReplicating).isPresent();
  }

  /** Returns a copy that records a check which could not run. */
  public ServerProfile withSkippedCheck(String check, String remedy) {
    return withValue(Kind.NOT_COMPARED, check, remedy);
  }

  private ServerProfile withValue(Kind kind, String name, String value) {
    Map<String, String> values = new HashMap<>(section(kind));
    values.put(name, value);
    return withSection(kind, values);
  }

  /** Returns a copy with all values of one kind replaced. */
  public ServerProfile withSection(Kind kind, Map<String, String> values) {
    Map<Kind, Map<String, String>> newSections = new EnumMap<>(Kind.class);
    newSections.putAll(sections);
    newSections.put(kind, values);
    return withSections(newSections);
  }

  /** Returns the values of this kind by item name, or an empty map. */
  public Map<String, String> section(Kind kind) {
    return sections.getOrDefault(kind, Map.of());
  }

  /** Returns a measurement, or -1 if it was not taken. */
  public long measurement(String name) {
    String value = section(Kind.MEASURE).getOrDefault(name, "");
    return value.matches("[0-9]{1,18}") ? Long.parseLong(value) : -1;
  }

  /** Returns the advice that the server's node has published with this profile. */
  public ReseedAdvice reseedAdvice() {
    Map<String, String> values = section(Kind.RESEED);
    return new ReseedAdvice(
        values.getOrDefault("option", ""), values.getOrDefault("prerequisite", ""));
  }

  public ServerProfile withReseedAdvice(ReseedAdvice advice) {
    return withSection(
        Kind.RESEED, Map.of("option", advice.option(), "prerequisite", advice.prerequisite()));
  }
}
