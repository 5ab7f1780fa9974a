package dev.mpp.node.mysql.sql;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Privileges grouped by their object, such as {@code *.*}, {@code mpp.canary} or {@code PROCEDURE
 * mpp.advance_gtid}. Privilege names are upper case with spaces, such as {@code READ ONLY ADMIN}.
 */
public record Privileges(Map<String, Set<String>> byObject) {
  private static final Pattern GRANT =
      Pattern.compile("GRANT (.+?) ON (.+?) TO (\\S+).*", Pattern.DOTALL);

  /** Matches a comma outside a column list. */
  private static final Pattern PRIVILEGE_SEPARATOR = Pattern.compile(",(?![^(]*\\))");

  private static final Pattern COLUMN_PRIVILEGE =
      Pattern.compile("\\s*(\\w+)\\s*\\(([^)]*)\\)\\s*");

  /**
   * Matches {@code you need (at least one of) the SUPER, SLAVE MONITOR privilege(s) for this
   * operation}.
   */
  private static final Pattern PRIVILEGE_DENIED =
      Pattern.compile("the ([A-Z_, ]+) privilege\\(s\\)");

  private static final Pattern COMMAND_DENIED =
      Pattern.compile("([A-Z]+) command denied to user .*");
  private static final Pattern ROUTINE_DENIED = Pattern.compile("for routine '(.+)'");

  public Privileges {
    Map<String, Set<String>> copy = new TreeMap<>();
    byObject.forEach(
        (object, privileges) ->
            copy.put(object, Collections.unmodifiableSet(new TreeSet<>(privileges))));
    byObject = Collections.unmodifiableMap(copy);
  }

  /** Returns the privileges on {@code *.*}. */
  public Set<String> global() {
    return byObject.getOrDefault("*.*", Set.of());
  }

  /** Parses GRANT statements from SQL or SHOW GRANTS output. Other statements are ignored. */
  public static Privileges parse(List<String> statements) {
    Map<String, Set<String>> byObject = new TreeMap<>();
    for (String statement : statements) {
      Matcher matcher = GRANT.matcher(statement.strip());
      if (matcher.matches()) {
        Set<String> privileges =
            byObject.computeIfAbsent(normalizeObject(matcher.group(2)), object -> new TreeSet<>());
        for (String privilege : PRIVILEGE_SEPARATOR.split(matcher.group(1), -1)) {
          privileges.addAll(splitByColumn(privilege));
        }
      }
    }
    return new Privileges(byObject);
  }

  /**
   * Reads an account's privileges.
   *
   * @param account a quoted {@code 'user'@'host'}, or empty for the current user
   */
  public static Privileges readGranted(Connection connection, String account) throws SQLException {
    return parse(Rows.queryColumn(connection, grantsQuery(account)));
  }

  /** Announces calls of {@link #readGranted}; see {@link ReadCache#prefetch}. */
  public static void prefetchGranted(Connection connection, List<String> accounts) {
    ReadCache.prefetch(connection, accounts.stream().map(Privileges::grantsQuery).toList());
  }

  private static String grantsQuery(String account) {
    return account.isEmpty() ? "SHOW GRANTS" : "SHOW GRANTS FOR " + account;
  }

  /**
   * Returns whether the grantee already has everything in the GRANT statement; false if the account
   * does not exist.
   */
  public static boolean isGranted(Connection connection, String grant) throws SQLException {
    return ServerError.NO_ACCOUNT.defaultOnError(
        false,
        () -> readGranted(connection, grantee(grant)).missing(parse(List.of(grant))).isEmpty());
  }

  /** Returns whether the current user has any of the privileges globally. */
  public static boolean currentUserHasAny(Connection connection, String... privileges)
      throws SQLException {
    Set<String> globalPrivileges = readGranted(connection, "").global();
    return Stream.of(privileges).anyMatch(privilege -> implies(globalPrivileges, privilege));
  }

  /** Returns the grantee as written, or an empty string if the statement is not a GRANT. */
  public static String grantee(String statement) {
    Matcher matcher = GRANT.matcher(statement.strip());
    return matcher.matches() ? matcher.group(3) : "";
  }

  /**
   * Returns a GRANT's object name without backticks, extra whitespace or a leading TABLE keyword.
   */
  private static String normalizeObject(String text) {
    String plain = text.replace("`", "").replaceAll("\\s+", " ").strip();
    return plain.startsWith("TABLE ") ? plain.substring(6) : plain;
  }

  /**
   * Splits {@code SELECT (a, b)} into {@code SELECT (A)} and {@code SELECT (B)}, because servers
   * reorder columns.
   */
  private static List<String> splitByColumn(String privilege) {
    Matcher matcher = COLUMN_PRIVILEGE.matcher(privilege);
    if (!matcher.matches()) {
      return List.of(normalizeName(privilege));
    }
    return Stream.of(matcher.group(2).replace("`", "").split(",", -1))
        .map(
            column ->
                normalizeName(matcher.group(1))
                    + " ("
                    + column.strip().toUpperCase(Locale.ROOT)
                    + ")")
        .toList();
  }

  /**
   * Returns the privilege name in upper case, with single spaces in place of underscores and
   * whitespace.
   */
  private static String normalizeName(String text) {
    return text.replace('_', ' ').replaceAll("\\s+", " ").strip().toUpperCase(Locale.ROOT);
  }

  /**
   * Returns the wanted privileges that this set does not imply, in the form {@code SELECT ON
   * mpp.canary}.
   */
  public List<String> missing(Privileges wanted) {
    return wanted.byObject.entrySet().stream()
        .flatMap(
            entry ->
                entry.getValue().stream()
                    .filter(
                        privilege ->
                            !implies(global(), privilege)
                                && !implies(
                                    byObject.getOrDefault(entry.getKey(), Set.of()), privilege)
                                && !implies(
                                    byObject.getOrDefault(schemaWildcard(entry.getKey()), Set.of()),
                                    privilege))
                    .map(privilege -> privilege + " ON " + entry.getKey()))
        .toList();
  }

  /**
   * Returns whether the set grants the privilege directly, through ALL PRIVILEGES or, for a column
   * privilege, for the whole table.
   */
  private static boolean implies(Set<String> privileges, String privilege) {
    int column = privilege.indexOf(" (");
    return privileges.contains(privilege)
        || privileges.contains("ALL PRIVILEGES")
        || (column > 0 && privileges.contains(privilege.substring(0, column)));
  }

  /** Returns {@code schema.*} for a qualified table or procedure name. */
  private static String schemaWildcard(String object) {
    String name = object.startsWith("PROCEDURE ") ? object.substring(10) : object;
    int dot = name.indexOf('.');
    return dot < 0 ? name : name.substring(0, dot) + ".*";
  }

  /**
   * Returns the current account, quoted for GRANT. Its host part may differ from the client's
   * address.
   */
  public static String currentAccount(Connection connection) throws SQLException {
    return SqlQuoting.account(Rows.queryValue(connection, "SELECT CURRENT_USER()"));
  }

  /** Returns the narrowest privilege named in an access-denied message, with its ON clause. */
  public static String requiredByError(String errorMessage) {
    Matcher matcher = PRIVILEGE_DENIED.matcher(errorMessage);
    if (matcher.find()) {
      List<String> names = new ArrayList<>(List.of(matcher.group(1).split(", ", -1)));
      if (names.size() > 1) {
        names.remove("SUPER");
      }
      return names.getLast() + " ON *.*";
    }
    matcher = ROUTINE_DENIED.matcher(errorMessage);
    if (matcher.find()) {
      return "EXECUTE ON PROCEDURE " + matcher.group(1);
    }
    matcher = COMMAND_DENIED.matcher(errorMessage);
    return (matcher.matches() ? matcher.group(1) : "SELECT") + " ON mysql.*";
  }
}
