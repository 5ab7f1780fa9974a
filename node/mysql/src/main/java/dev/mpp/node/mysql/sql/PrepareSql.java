package dev.mpp.node.mysql.sql;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.mysql.account.Credentials;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The packaged SQL that prepares a server for MPP by creating the accounts, the dead-man event and
 * the canary table. The SQL is idempotent and is not written to the binary log. While it runs, a
 * read-only MySQL server is writable for administrators. Immutable.
 */
public final class PrepareSql {
  private static final String SCRIPT = "prepare.sql";
  private static final String SESSION_FILE = "session.sql";
  private static final String PROLOGUE_FILE = "maintenance-begin.sql";
  private static final String POOL_FILE = "schema/pool.sql";
  private static final String EVENT_FILE = "schema/dead-man-event.sql";
  private static final String VERSION_FILE = "schema/version.sql";
  private static final String EPILOGUE_FILE = "maintenance-end.sql";
  private static final String ACCOUNT_BLOCKING_FILE = "block-accounts.sql";
  private static final String REPLICATION_ACCOUNT_FILE = "replication-account.sql";

  private static final Pattern PLACEHOLDER = Pattern.compile("\\$\\{([a-z.]+)}");
  private static final Pattern ROUTINE_DEFINITION =
      Pattern.compile(
          "(?:CREATE|CREATE OR REPLACE|ALTER) DEFINER\\s*=\\s*\\S+ (?:EVENT|PROCEDURE)"
              + " (mpp\\.\\w+)");

  /** The number that this SQL stores in {@code mpp.version}. */
  static final int VERSION =
      Integer.parseInt(
          new PackagedScript(VERSION_FILE, true)
              .statements()
              .getFirst()
              .replaceFirst(".*\\(1, (\\d+)\\)", "$1"));

  private final boolean mariaDb;

  /** The selected files, in execution order. */
  private final List<String> files;

  /** The unescaped values of the placeholders, by name. */
  private final Map<String, String> values;

  /** The values of the host placeholders, by name. A statement is repeated for each host. */
  private final Map<String, List<String>> hosts;

  private PrepareSql(
      boolean mariaDb,
      List<String> files,
      Map<String, String> values,
      Map<String, List<String>> hosts) {
    this.mariaDb = mariaDb;
    this.files = List.copyOf(files);
    this.values = Map.copyOf(values);
    this.hosts = Map.copyOf(hosts);
  }

  /**
   * Returns the SQL for a flavor.
   *
   * @param hosts the host parts of MPP's accounts, such as {@code %} or {@code 10.0.0.%}
   */
  public static PrepareSql of(boolean mariaDb, Credentials manager, List<String> hosts) {
    List<String> files = new PackagedScript(SCRIPT, mariaDb).includedPaths();
    return new PrepareSql(mariaDb, files, Map.of("sources", AllowedSources.ANY), Map.of())
        .withAccount("manager", manager, hosts);
  }

  /** Returns the statements that configure the session, and precede all others. */
  public static List<String> sessionSetup(boolean mariaDb) {
    return new PackagedScript(SESSION_FILE, mariaDb).statements();
  }

  /** Returns the statements that let an administrator write on a read-only MySQL server. */
  public static List<String> maintenancePrologue(boolean mariaDb) {
    return new PackagedScript(PROLOGUE_FILE, mariaDb).statements();
  }

  /** Returns the statements that undo the prologue, even if it ran only partly. */
  public static List<String> maintenanceEpilogue(boolean mariaDb) {
    return new PackagedScript(EPILOGUE_FILE, mariaDb).statements();
  }

  /** Returns the expression in {@code read-only.sql} as one line. */
  public static String readOnlyExpression() {
    return PackagedScript.READ_ONLY_EXPRESSION;
  }

  /**
   * Returns MariaDB's subquery for the {@code User} and {@code Host} of each account or role that
   * has been granted {@code READ_ONLY ADMIN}.
   */
  public static String readOnlyAdminGranteesQuery() {
    return new PackagedScript("schema/read-only-admin-grantees.sql", true).assemble();
  }

  /** Returns MariaDB's query for the procedures and events that bypass {@code read_only}. */
  public static String bypassingProgramsQuery() {
    return new PackagedScript("schema/bypassing-programs.sql", true).assemble();
  }

  /** Returns MariaDB's query for the administrators and the roles that MPP has given them. */
  public static String administratorsQuery() {
    return new PackagedScript("schema/administrators.sql", true).assemble();
  }

  /** Returns a copy that allows replication only from the given servers. */
  public PrepareSql withAllowedSources(Set<ServerAddress> servers) {
    Map<String, String> newValues = new HashMap<>(values);
    newValues.put("sources", AllowedSources.encode(servers));
    return new PrepareSql(mariaDb, files, newValues, hosts);
  }

  /**
   * Returns the subset for an external replica, which only allows changing its source. It has no
   * dead-man switch and nothing that fences the server or kills sessions. The canary table is kept
   * for replicated rows.
   */
  public PrepareSql forExternalReplica() {
    return without(POOL_FILE, ACCOUNT_BLOCKING_FILE, EVENT_FILE);
  }

  /** Returns the allowed sources in the format stored on the server. */
  public String allowedSources() {
    return valueOf("sources");
  }

  /** Returns a copy with the objects needed for {@code fence.block-accounts}. */
  public PrepareSql withAccountBlocking() {
    return withFileBeforeEvent(ACCOUNT_BLOCKING_FILE);
  }

  /**
   * Returns a copy that creates the account for {@code replication: managed}.
   *
   * @param replicaHosts the account host parts from which the other servers connect
   */
  public PrepareSql withReplicationAccount(Credentials account, List<String> replicaHosts) {
    return withFileBeforeEvent(REPLICATION_ACCOUNT_FILE)
        .withAccount("replication", account, replicaHosts);
  }

  /** Returns the whole script, as statements in execution order. */
  public List<String> statements() {
    return files.stream()
        .flatMap(file -> new PackagedScript(file, mariaDb).statements().stream())
        .flatMap(this::fillForEachHost)
        .toList();
  }

  /**
   * Returns the statements between the prologue and the epilogue, which install the accounts and
   * the schema.
   */
  public List<String> objectStatements() {
    return without(SESSION_FILE, PROLOGUE_FILE, EPILOGUE_FILE).statements();
  }

  /** Returns the bodies of the event and procedures by name, as the server stores them. */
  public Map<String, String> routineBodies() {
    Map<String, String> bodies = new TreeMap<>();
    for (String statement : statements()) {
      Matcher definition = ROUTINE_DEFINITION.matcher(statement);
      if (definition.lookingAt()) {
        int begin = statement.indexOf("\nDO BEGIN\n") + 4;
        begin = begin > 3 ? begin : statement.indexOf("\nBEGIN\n") + 1;
        bodies.put(definition.group(1), statement.substring(begin).strip());
      }
    }
    return bodies;
  }

  /** The procedures that run with their caller's privileges, as {@code mpp.name}. */
  public Set<String> invokerProcedures() {
    return statements().stream()
        .filter(sql -> sql.contains("\nSQL SECURITY INVOKER\n"))
        .map(ROUTINE_DEFINITION::matcher)
        .filter(Matcher::lookingAt)
        .map(definition -> definition.group(1))
        .collect(Collectors.toSet());
  }

  /** Returns the CREATE TABLE statements by table name. */
  public Map<String, String> tableDefinitions() {
    return statements().stream()
        .filter(sql -> sql.startsWith("CREATE TABLE IF NOT EXISTS "))
        .collect(Collectors.toMap(sql -> sql.split(" ", -1)[5], sql -> sql));
  }

  /**
   * Returns whether two stored program bodies are equal, ignoring whitespace and comments, which
   * the mysql client strips. MariaDB shows a line break inside a string as its escape sequence.
   */
  public static boolean isSameBody(String first, String second) {
    return first.equals(second)
        || stripCommentsAndWhitespace(first).equals(stripCommentsAndWhitespace(second));
  }

  static String stripCommentsAndWhitespace(String body) {
    return body.replaceAll("(?m)(^|\\s)-- .*$", "")
        .replaceAll("(?s)/\\*.*?\\*/", "")
        .replaceAll("\\s+|\\\\n", "");
  }

  private PrepareSql without(String... omittedFiles) {
    List<String> remaining = new ArrayList<>(files);
    remaining.removeAll(List.of(omittedFiles));
    return new PrepareSql(mariaDb, remaining, values, hosts);
  }

  private PrepareSql withFileBeforeEvent(String file) {
    if (!files.contains(EVENT_FILE)) {
      throw new IllegalStateException("an external replica cannot have " + file);
    }
    List<String> extended = new ArrayList<>(files);
    extended.add(files.indexOf(EVENT_FILE), file);
    return new PrepareSql(mariaDb, extended, values, hosts);
  }

  /** Returns a copy with values for the placeholders that start with {@code role}. */
  private PrepareSql withAccount(String role, Credentials account, List<String> accountHosts) {
    Map<String, String> newValues = new HashMap<>(values);
    newValues.put(role + ".user", account.user());
    newValues.put(role + ".password", account.password().get());
    Map<String, List<String>> newHosts = new HashMap<>(hosts);
    newHosts.put(role + ".host", List.copyOf(accountHosts));
    return new PrepareSql(mariaDb, files, newValues, newHosts);
  }

  private Stream<String> fillForEachHost(String template) {
    if (!template.contains("${")) {
      return Stream.of(template);
    }
    for (Map.Entry<String, List<String>> entry : hosts.entrySet()) {
      String placeholder = entry.getKey();
      if (template.contains("${" + placeholder + "}")) {
        return entry.getValue().stream()
            .map(host -> fill(template, name -> name.equals(placeholder) ? host : valueOf(name)));
      }
    }
    return Stream.of(fill(template, this::valueOf));
  }

  /** Replaces all placeholders in one pass, so that a value is never taken for a placeholder. */
  private static String fill(String template, UnaryOperator<String> valueByName) {
    return PLACEHOLDER
        .matcher(template)
        .replaceAll(
            found ->
                Matcher.quoteReplacement(SqlQuoting.escape(valueByName.apply(found.group(1)))));
  }

  private String valueOf(String placeholder) {
    return Objects.requireNonNull(values.get(placeholder), placeholder);
  }
}
