package dev.mpp.core.readiness;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.check.Severity;
import dev.mpp.core.readiness.ServerProfile.Kind;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Compares a standby's profile with that of the ACTIVE server. Expected differences are ignored:
 * identity, location, and the settings that MPP changes with the role.
 */
public final class ServerProfileComparator {
  private static final CheckId ACCOUNT = new CheckId("ACCOUNT");

  private static final CheckId DISK = new CheckId("DISK");
  private static final CheckId ENGINE = new CheckId("ENGINE");
  private static final CheckId EVENT = new CheckId("EVENT");
  private static final CheckId GRANT = new CheckId("GRANT");
  private static final CheckId PASSWORD = new CheckId("PASSWORD");
  private static final CheckId PLUGIN = new CheckId("PLUGIN");
  private static final CheckId ROW = new CheckId("ROW");

  /** More findings of one kind are summarized with a count and the first few names. */
  private static final int MAX_LISTED = 25;

  /** A smaller lag does not delay a failover noticeably. */
  private static final long MIN_REPORTED_LAG_SECONDS = 10;

  /** Even a slow disk loads fewer pages within seconds. */
  private static final long MIN_REPORTED_CACHE_GAP_BYTES = 128L << 20;

  /** The field that holds the digest of a salted password. */
  private static final String SALTED = "salted";

  private static final long GIB = 1L << 30;
  private static final int MAX_VALUE_LENGTH = 60;
  private static final int MAX_LIST_LENGTH = 200;
  private static final List<String> UNITS = List.of("", " KiB", " MiB", " GiB", " TiB");
  private final ServerProfile active;
  private final ServerProfile standby;
  private final List<Finding> findings = new ArrayList<>();

  private ServerProfileComparator(ServerProfile active, ServerProfile standby) {
    this.active = active;
    this.standby = standby;
  }

  /** Returns the standby's differences from the ACTIVE server, most severe first. */
  public static List<Finding> compare(ServerProfile active, ServerProfile standby) {
    ServerProfileComparator comparator = new ServerProfileComparator(active, standby);
    comparator.compareVersions();
    comparator.checkDistinctIdentity();
    comparator.compareChannelOptions();
    comparator.compareOutsideChannels();
    comparator.compareAccounts();
    comparator.compareGrants();
    comparator.compareSchemas();
    comparator.compareEvents();
    comparator.reportNonTransactionalTables();
    comparator.comparePlugins();
    comparator.compareSettings();
    comparator.checkLagAndDisk();
    comparator.compareBufferPools();
    comparator.reportSkippedChecks();
    comparator.findings.sort(Comparator.comparing(Finding::severity));
    return List.copyOf(comparator.findings);
  }

  private void add(Severity severity, CheckId check, String description, String remedy) {
    findings.add(new Finding(severity, check, description, remedy).truncated());
  }

  // Server version and settings

  private void compareVersions() {
    if (active.version().equals(standby.version())) {
      return;
    }
    add(
        // A switchover to a newer series is a step of the documented upgrade.
        isSameSeries() || isUpgrade() ? Severity.NOTICE : Severity.ERROR,
        CheckId.VERSION,
        "it runs " + standby.version() + ", but the ACTIVE server runs " + active.version(),
        isSameSeries()
            ? "upgrade the older server; use mpp switchover to move the service first"
            : "run the same version on both: an older release series may be unable to"
                + " replicate from a newer one");
  }

  /**
   * Reports a duplicate server ID or UUID, which results from cloning a server with its option file
   * or auto.cnf.
   */
  private void checkDistinctIdentity() {
    for (String name : ServerProfile.IDENTITY_VARIABLES) {
      String value = settingValue(standby, name);
      if (!value.isEmpty()
          && value.equals(settingValue(active, name))
          && !active.address().equals(standby.address())) {
        add(
            Severity.ERROR,
            new CheckId(name),
            ("it has the same %s as the ACTIVE server (%s), which could not replicate"
                    + " from it after a failover")
                .formatted(name, value),
            name.equals("server_id")
                ? "give the standby a unique server_id, with SET GLOBAL and in my.cnf"
                : "delete auto.cnf in its data directory, and restart it");
      }
    }
  }

  private void compareChannelOptions() {
    ChannelOptions standbyOptions = ChannelOptions.of(standby).orElse(null);
    if (standbyOptions == null || !active.sections().containsKey(Kind.CHANNEL_OPTIONS)) {
      return;
    }
    ChannelOptions demoted = ChannelOptions.of(active).orElse(null);
    if (demoted == null) {
      add(
          Severity.ERROR,
          CheckId.REPLICATION,
          "the ACTIVE server has no replication channel, so it could not replicate after a demotion",
          "add a replication-account to mpp.yml, or configure the channel without starting it");
    } else if (demoted.verification() != standbyOptions.verification()) {
      add(
          Severity.ERROR,
          CheckId.REPLICATION_TLS,
          "certificate verification for replication is %s, but would be %s on the ACTIVE server after a demotion"
              .formatted(standbyOptions.verification(), demoted.verification()),
          "set replication-account.tls-ca in mpp.yml, or give both channels the same TLS options");
    }
  }

  /** A filter that only one server has would change which rows arrive after a promotion. */
  private void compareOutsideChannels() {
    new TreeMap<>(active.section(Kind.OUTSIDE_CHANNEL))
        .forEach(
            (name, filters) -> {
              String standbyFilters =
                  standby.section(Kind.OUTSIDE_CHANNEL).getOrDefault(name, filters);
              if (!standbyFilters.equals(filters)) {
                add(
                    Severity.ERROR,
                    CheckId.OUTSIDE_CHANNEL,
                    "channel '%s' has the filters [%s], but [%s] on the ACTIVE server"
                        .formatted(name, standbyFilters, filters),
                    "give the channel the same filters in my.cnf on every server");
              }
            });
  }

  private void compareSettings() {
    List<String> unclassified = new ArrayList<>();
    for (String name : new TreeSet<>(active.section(Kind.SETTING).keySet())) {
      SettingRule rule = SettingRule.of(name).orElse(null);
      // A different time zone already explains a different offset.
      boolean coveredByTimeZone = name.equals("utc_offset") && !hasSameSetting("time_zone");
      if (rule == null
          || !standby.section(Kind.SETTING).containsKey(name)
          || hasSameSetting(name)
          || coveredByTimeZone) {
        continue;
      }
      if (!rule.equals(SettingRule.OTHER)) {
        addSettingFinding(rule, name);
      } else if (isSameSeries()) {
        unclassified.add(name);
      }
    }
    if (unclassified.size() > MAX_LISTED) {
      add(
          Severity.NOTICE,
          CheckId.SETTINGS,
          unclassified.size() + " further settings differ: " + formatFirstFew(unclassified),
          "SHOW GLOBAL VARIABLES on both");
    } else {
      unclassified.forEach(name -> addSettingFinding(SettingRule.OTHER, name));
    }
  }

  /**
   * Returns whether the variable is equal on the ACTIVE and standby servers, ignoring a difference
   * that MPP itself makes during promotion.
   */
  private boolean hasSameSetting(String setting) {
    String both = settingValue(active, setting) + " " + settingValue(standby, setting);
    // MPP changes this setting from 1 to 3 when a MariaDB server becomes writable.
    return settingValue(active, setting).equals(settingValue(standby, setting))
        || (setting.equals("innodb_flush_log_at_trx_commit")
            && both.equals("3 1")
            && standby.version().contains("MariaDB"));
  }

  /** Returns the server variable's value, or an empty string if it is absent. */
  private static String settingValue(ServerProfile server, String name) {
    return server.section(Kind.SETTING).getOrDefault(name, "");
  }

  /**
   * Returns whether the standby's value is one that MPP recommends. During onboarding the standby
   * gets those values first, and the difference does not endanger a switchover.
   */
  private boolean isImprovement(String setting) {
    String value = settingValue(standby, setting);
    return switch (setting) {
      case "log_slave_updates", "log_replica_updates", "gtid_strict_mode" -> value.equals("ON");
      case "binlog_format" -> value.equals(ROW);
      case "sync_binlog" -> value.equals("1");
      case "innodb_flush_log_at_trx_commit" -> value.equals("1") || value.equals("3");
      case "skip_name_resolve" ->
          standby.section(Kind.ACCOUNT).keySet().stream()
              .noneMatch(
                  account ->
                      !isLocalAccount(account) && account.matches("(?s).*@'[^':]*[a-zA-Z][^':]*'"));
      default -> false;
    };
  }

  private void addSettingFinding(SettingRule rule, String name) {
    add(
        isImprovement(name) ? Severity.NOTICE : rule.severity(),
        new CheckId(name),
        describeValues(name, settingValue(active, name), settingValue(standby, name))
            + (rule.consequence().isEmpty() ? "" : ": " + rule.consequence()),
        (isImprovement(name)
                ? "keep this value, and set it on the ACTIVE server too"
                : "set the same value on both servers")
            + ", in my.cnf and, if the variable is dynamic, with SET GLOBAL");
  }

  /**
   * Describes a differing setting, for example {@code max_connections is 100, and 500 on the
   * ACTIVE}. For lists it names the missing and additional items.
   */
  private static String describeValues(String name, String activeValue, String standbyValue) {
    boolean isList = (activeValue + standbyValue).indexOf(',') >= 0;
    boolean fits =
        activeValue.length() <= MAX_VALUE_LENGTH && standbyValue.length() <= MAX_VALUE_LENGTH;
    if (!isList || (fits && !name.equals("sql_mode"))) {
      return "%s is %s, but %s on the ACTIVE server"
          .formatted(name, formatValue(name, standbyValue), formatValue(name, activeValue));
    }
    List<String> missing = listDifference(activeValue, standbyValue);
    List<String> additional = listDifference(standbyValue, activeValue);
    return name
        + (missing.isEmpty()
            ? ""
            : " lacks " + truncate(String.join(", ", missing), MAX_LIST_LENGTH))
        + (!missing.isEmpty() && !additional.isEmpty() ? ", and" : "")
        + (additional.isEmpty()
            ? ""
            : " has " + truncate(String.join(", ", additional), MAX_LIST_LENGTH) + " in addition")
        + (missing.isEmpty() && additional.isEmpty() ? " is in a different order" : "");
  }

  /** Returns the items of the first comma-separated list that are not in the second. */
  private static List<String> listDifference(String list, String toRemove) {
    List<String> remaining = new ArrayList<>(List.of(list.split(",", -1)));
    remaining.removeAll(List.of(toRemove.split(",", -1)));
    remaining.remove("");
    return remaining;
  }

  /**
   * Formats a value. Sizes are never rounded ({@code 48 MiB}, {@code 1000000}), so that different
   * values never look alike.
   */
  private static String formatValue(String name, String value) {
    if (!name.matches(".*_(size|capacity|packet)") || !value.matches("[0-9]{4,18}")) {
      return value.isEmpty() ? "empty" : truncate(value, MAX_VALUE_LENGTH);
    }
    long amount = Long.parseLong(value);
    int unit = 0;
    while (amount >= 1024 && amount % 1024 == 0 && unit < UNITS.size() - 1) {
      amount /= 1024;
      unit++;
    }
    return amount + UNITS.get(unit);
  }

  private static String truncate(String text, int maxLength) {
    return text.length() <= maxLength ? text : text.substring(0, maxLength) + "…";
  }

  // Missing, additional and changed objects

  private void comparePlugins() {
    if (isSameSeries()) {
      comparePresence(
          PLUGIN,
          Kind.PLUGIN,
          item -> "plugin " + item + " is active only on the ACTIVE server",
          "load the plugin in the standby's my.cnf",
          item -> "plugin " + item + " is active only on the standby",
          "load the plugin on both servers or on neither");
    } else if (standby.sections().containsKey(Kind.PLUGIN)) {
      // Each release series has its own plugins, so report only those that an account uses to log
      // in.
      Set<String> missingPlugins = new TreeSet<>(active.section(Kind.PLUGIN).keySet());
      missingPlugins.removeAll(standby.section(Kind.PLUGIN).keySet());
      for (String plugin : missingPlugins) {
        addEachOrSummary(
            Severity.ERROR,
            ACCOUNT,
            active.section(Kind.ACCOUNT).keySet().stream()
                .filter(name -> plugin.equals(parseFields(active, Kind.ACCOUNT, name).get("login")))
                .sorted()
                .toList(),
            item ->
                item + " cannot log in to the standby, because " + plugin + " is not active there",
            "load the plugin on the standby, or run ALTER USER on the ACTIVE server to switch"
                + " to a plugin that both have");
      }
    }
  }

  private void compareAccounts() {
    comparePresence(
        ACCOUNT,
        Kind.ACCOUNT,
        item ->
            item
                + " is missing on the standby: its logins would fail after a failover, and"
                + " the next GRANT to it stops replication",
        "save the output of SHOW CREATE USER and SHOW GRANTS. On the ACTIVE server,"
            + " in one session: SET sql_log_bin = 0; DROP USER …; SET sql_log_bin = 1;"
            + " then run the saved statements, which replicate to the standbys",
        item ->
            item
                + " exists only on the standby: the next CREATE USER with that name stops replication",
        "on the ACTIVE server, in one session: SET sql_log_bin = 0; CREATE USER …;"
            + " SET sql_log_bin = 1; DROP USER … (the DROP replicates to the standbys)");
    List<String> salted = new ArrayList<>();
    for (ChangedItem change : findChangedItems(Kind.ACCOUNT)) {
      if (change.differingFields().equals(List.of(SALTED))) {
        // Local accounts such as root get their password when each server is installed.
        if (!isLocalAccount(change.name())) {
          salted.add(change.name());
        }
        continue;
      }
      add(
          isLocalAccount(change.name()) ? Severity.NOTICE : Severity.ERROR,
          ACCOUNT,
          change.name()
              + " has a different "
              + String.join(", ", change.differingFields())
              + " on the standby",
          "run ALTER USER on the ACTIVE server with binary logging enabled");
    }
    if (!salted.isEmpty()) {
      add(
          Severity.NOT_CHECKED,
          PASSWORD,
          "these accounts' passwords cannot be compared, because they were set"
              + " separately on each server: "
              + String.join(", ", salted),
          "log in to the standby with each account, or set its current password again with ALTER USER … IDENTIFIED BY on the ACTIVE server, which replicates it; only the latter clears this finding, at the next inspection");
    }
  }

  private void compareGrants() {
    String remedy =
        "compare SHOW GRANTS on both servers, then run GRANT on the ACTIVE server"
            + " with binary logging enabled";
    comparePresence(
        GRANT,
        Kind.GRANT,
        item -> item + ": privileges are missing on the standby",
        remedy,
        item -> item + ": privileges exist only on the standby",
        remedy);
    addErrorUnlessLocal(
        GRANT,
        findChangedItems(Kind.GRANT).stream()
            .map(ChangedItem::name)
            // Global privileges differ between release series.
            .filter(grant -> isSameSeries() || !grant.endsWith(" on *.*"))
            .toList(),
        item -> item + ": privileges differ from the ACTIVE server",
        remedy);
  }

  /**
   * Compares scheduled events. Replication disables events on a replica, so they must be enabled
   * after a failover.
   */
  private void compareEvents() {
    comparePresence(
        EVENT,
        Kind.EVENT,
        item -> "event " + item + " is missing on the standby",
        "re-create the event on the ACTIVE server with binary logging enabled",
        item -> "event " + item + " exists only on the standby",
        "on the ACTIVE server, create the event with sql_log_bin = 0, then drop it"
            + " with sql_log_bin = 1");
    for (ChangedItem change : findChangedItems(Kind.EVENT)) {
      EventState standbyState = EventState.parse(change.standbyFields().getOrDefault("state", ""));
      EventState activeState = EventState.parse(change.activeFields().getOrDefault("state", ""));
      boolean sameDefinition = change.differingFields().equals(List.of("state"));
      boolean runsNowhere = activeState != EventState.ENABLED && standbyState != EventState.ENABLED;
      if (sameDefinition && (runsNowhere || standbyState == EventState.ENABLED_ON_PROMOTION)) {
        continue;
      }
      String stateText =
          sameDefinition
              ? standbyState.description()
                  + " on the standby, but "
                  + activeState.description()
                  + " on the ACTIVE server"
              : "defined differently on the standby";
      String consequence =
          activeState == EventState.ENABLED
              ? ": it would not run the same way after a failover"
              : "";
      add(
          Severity.ERROR,
          EVENT,
          "the event " + change.name() + " is " + stateText + consequence,
          sameDefinition && standbyState == EventState.REPLICA_SIDE_DISABLED
              ? "mpp mysql prepare --all --switch-events"
              : "compare SHOW CREATE EVENT on both servers, then re-create the event on the ACTIVE server with binary logging enabled");
    }
  }

  private void compareSchemas() {
    String remedy =
        "compare SHOW TABLES, SHOW TRIGGERS and information_schema.ROUTINES on both"
            + " servers; missing objects were created without binary logging or were"
            + " filtered out. To copy all data, run mpp rejoin HOST:PORT --reseed --admin root for the standby";
    comparePresence(
        CheckId.SCHEMA,
        Kind.SCHEMA,
        item -> "schema " + item + " is missing on the standby",
        remedy,
        item -> "schema " + item + " exists only on the standby",
        remedy);
    for (ChangedItem change : findChangedItems(Kind.SCHEMA)) {
      StringJoiner counts = new StringJoiner("; ");
      for (String field : change.differingFields()) {
        counts.add(
            "%s %s, but %s on the ACTIVE server"
                .formatted(
                    objectCount(change.standbyFields(), field),
                    field,
                    objectCount(change.activeFields(), field)));
      }
      String description =
          "schema %s has different %s on the standby: %s"
              .formatted(change.name(), String.join(", ", change.differingFields()), counts);
      add(Severity.ERROR, CheckId.SCHEMA, description, remedy);
    }
  }

  /**
   * Returns the number of schema objects of this type as text, or {@code "0"} if none is recorded.
   */
  private static String objectCount(Map<String, String> schema, String objectType) {
    return schema.getOrDefault(objectType, "0").replaceFirst("/.*", "");
  }

  private void reportNonTransactionalTables() {
    Map<String, List<String>> byEngine = new TreeMap<>();
    Map<String, String> engineByTable = new TreeMap<>(standby.section(Kind.ENGINE));
    engineByTable.putAll(active.section(Kind.ENGINE));
    engineByTable.forEach(
        (table, engine) -> byEngine.computeIfAbsent(engine, e -> new ArrayList<>()).add(table));
    byEngine.forEach(
        (engine, tables) -> {
          boolean losesRows = engine.matches("(?i)MEMORY|FEDERATED");
          addEachOrSummary(
              losesRows ? Severity.ERROR : Severity.NOTICE,
              ENGINE,
              tables,
              item ->
                  "table "
                      + item
                      + " uses "
                      + engine
                      + (losesRows
                          ? ": its rows may be missing after a failover"
                          : ": a crash or fence during a statement leaves the servers with different rows"),
              "ALTER TABLE … ENGINE=InnoDB");
        });
  }

  // Measurements

  private void checkLagAndDisk() {
    long lagSeconds = standby.measurement(ServerProfile.LAG);
    if (lagSeconds >= MIN_REPORTED_LAG_SECONDS) {
      add(
          Severity.WARNING,
          CheckId.LAG,
          "replication lag reached "
              + lagSeconds
              + " s in the last day; such lag delays a failover",
          "check for long transactions, tables without a primary key, or too few"
              + " applier threads");
    }
    long standbyFreeBytes = standby.measurement(ServerProfile.DISK);
    long activeFreeBytes = active.measurement(ServerProfile.DISK);
    if (standbyFreeBytes >= 0
        && (standbyFreeBytes < GIB
            || (activeFreeBytes >= 0
                && standbyFreeBytes < activeFreeBytes / 2
                && standbyFreeBytes < 100 * GIB))) {
      add(
          Severity.WARNING,
          DISK,
          "%.1f GiB of disk space is free for data%s"
              .formatted(
                  standbyFreeBytes / (double) GIB,
                  activeFreeBytes < 0
                      ? ""
                      : ", compared with %.1f on the ACTIVE server"
                          .formatted(activeFreeBytes / (double) GIB)),
          "free disk space: a server with a full disk cannot accept writes");
    }
  }

  /** Replication loads only the pages that are written, so data that is only read stays cold. */
  private void compareBufferPools() {
    long standbyBytes = standby.measurement(ServerProfile.CACHED);
    long activeBytes = active.measurement(ServerProfile.CACHED);
    if (standbyBytes >= 0
        && standbyBytes < activeBytes / 2
        && activeBytes - standbyBytes >= MIN_REPORTED_CACHE_GAP_BYTES) {
      add(
          Severity.WARNING,
          CheckId.COLD_CACHE,
          ("its buffer pool holds about %d MiB, compared with %d MiB on the ACTIVE server, so reads"
                  + " may be slow after a promotion")
              .formatted(standbyBytes >> 20, activeBytes >> 20),
          "read the busiest tables and indexes on the standby before a switchover"
              + " (docs/how-to/switchover.md)");
    }
  }

  private void reportSkippedChecks() {
    for (ServerProfile profile : List.of(active, standby)) {
      String prefix = profile.address() + ": ";
      profile
          .section(Kind.NOT_COMPARED)
          .forEach(
              (description, remedy) ->
                  add(
                      Severity.NOT_CHECKED,
                      CheckId.COMPARISON,
                      prefix + description + " not compared",
                      remedy));
    }
  }

  /** Adds a finding for each item that only one of the servers has. */
  private void comparePresence(
      CheckId check,
      Kind kind,
      UnaryOperator<String> describeMissing,
      String missingRemedy,
      UnaryOperator<String> describeExtra,
      String extraRemedy) {
    addErrorUnlessLocal(check, namesOnlyIn(kind, active, standby), describeMissing, missingRemedy);
    addEachOrSummary(
        Severity.NOTICE, check, namesOnlyIn(kind, standby, active), describeExtra, extraRemedy);
  }

  /** Applications that follow a failover do not use accounts that are limited to the local host. */
  private void addErrorUnlessLocal(
      CheckId check, List<String> names, UnaryOperator<String> description, String remedy) {
    addEachOrSummary(
        Severity.ERROR,
        check,
        names.stream().filter(name -> !isLocalAccount(name)).toList(),
        description,
        remedy);
    addEachOrSummary(
        Severity.NOTICE,
        check,
        names.stream().filter(ServerProfileComparator::isLocalAccount).toList(),
        description,
        remedy);
  }

  private static boolean isLocalAccount(String accountOrGrant) {
    return accountOrGrant.matches("(?s).*@'(localhost|127\\.0\\.0\\.1|::1)'( on .*)?");
  }

  /**
   * Returns the items that {@code first} has and {@code second} lacks. Grants of a missing account
   * are omitted, and the result is empty if either server was not inspected for this kind.
   */
  private static List<String> namesOnlyIn(Kind kind, ServerProfile first, ServerProfile second) {
    return !first.sections().containsKey(kind) || !second.sections().containsKey(kind)
        ? List.of()
        : first.section(kind).keySet().stream()
            .filter(name -> !second.section(kind).containsKey(name))
            // MariaDB's name for a directory that is not a schema, such as lost+found.
            .filter(name -> kind != Kind.SCHEMA || !name.startsWith("#mysql50#"))
            .filter(
                name ->
                    kind != Kind.GRANT
                        || hasAccountOfGrant(first, name) && hasAccountOfGrant(second, name))
            .sorted()
            .map(
                name ->
                    kind == Kind.PLUGIN ? name + " (" + first.section(kind).get(name) + ")" : name)
            .toList();
  }

  /**
   * Returns whether the server has the account named in a grant of the form {@code ACCOUNT on
   * OBJECT}.
   */
  private static boolean hasAccountOfGrant(ServerProfile server, String grant) {
    return server.section(Kind.ACCOUNT).containsKey(grant.substring(0, grant.lastIndexOf(" on ")));
  }

  /** Adds one finding per item, or a single summary if there are more than {@link #MAX_LISTED}. */
  private void addEachOrSummary(
      Severity severity,
      CheckId check,
      List<String> items,
      UnaryOperator<String> description,
      String remedy) {
    if (items.size() > MAX_LISTED) {
      add(
          severity,
          check,
          items.size() + " occurrences: " + description.apply(formatFirstFew(items)),
          remedy);
    } else {
      items.forEach(item -> add(severity, check, description.apply(item), remedy));
    }
  }

  private static String formatFirstFew(List<String> names) {
    return names.stream().limit(5).collect(Collectors.joining(", ")) + ", …";
  }

  /** An item that both servers have, with different field values. */
  private record ChangedItem(
      String name,
      Map<String, String> activeFields,
      Map<String, String> standbyFields,
      List<String> differingFields) {}

  /** Returns the items that differ between the servers, sorted by name. */
  private List<ChangedItem> findChangedItems(Kind kind) {
    List<ChangedItem> changes = new ArrayList<>();
    for (String name : new TreeSet<>(active.section(kind).keySet())) {
      Map<String, String> activeFields = parseFields(active, kind, name);
      Map<String, String> standbyFields = parseFields(standby, kind, name);
      TreeSet<String> names = new TreeSet<>(activeFields.keySet());
      names.addAll(standbyFields.keySet());
      names.removeIf(
          n -> activeFields.getOrDefault(n, "").equals(standbyFields.getOrDefault(n, "")));
      if (standby.section(kind).containsKey(name) && !names.isEmpty()) {
        changes.add(new ChangedItem(name, activeFields, standbyFields, List.copyOf(names)));
      }
    }
    return changes;
  }

  /** Parses an item's value of the form {@code name=value;name=value}. */
  private static Map<String, String> parseFields(ServerProfile server, Kind kind, String name) {
    Map<String, String> fields = new TreeMap<>();
    for (String field : server.section(kind).getOrDefault(name, "").split(";", -1)) {
      int equalsIndex = field.indexOf('=');
      fields.put(
          equalsIndex < 0 ? "" : field.substring(0, equalsIndex), field.substring(equalsIndex + 1));
    }
    return fields;
  }

  /**
   * Returns whether both servers have the same release series, such as {@code 11.4} for {@code
   * 11.4.5-MariaDB-log}.
   */
  private boolean isSameSeries() {
    return series(active).equals(series(standby));
  }

  /** Returns whether the standby runs a newer major or minor version than the ACTIVE server. */
  private boolean isUpgrade() {
    return Arrays.compare(seriesNumbers(standby), seriesNumbers(active)) > 0;
  }

  /** Returns the major and minor version numbers. */
  private static int[] seriesNumbers(ServerProfile server) {
    return Stream.of(series(server).split("\\.", -1))
        .filter(part -> part.matches("[0-9]{1,9}"))
        .mapToInt(Integer::parseInt)
        .toArray();
  }

  /** Returns the major and minor version, such as {@code 8.4}. */
  private static String series(ServerProfile profile) {
    return profile.version().replaceFirst("^([^.-]*)[.-]([^.-]*).*", "$1.$2");
  }
}
