package dev.mpp.node.mysql.check;

import dev.mpp.node.mysql.sql.Privileges;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.SqlText;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * MPP's accounts on one server: from where it may log in, and whether they are worth more.
 *
 * @param existing the hosts that it has accounts for
 */
record ManagerAccounts(Checking checking, String user, List<String> existing) {

  /** Those that the server is to have: nobody who has one loses it, unless it is narrowed. */
  List<String> hosts(Preparation.Choices choices) throws SQLException {
    if (!choices.narrow()) {
      return union(existing, choices.hosts(), choices.nodes());
    }
    if (choices.hosts().isEmpty()) {
      List<String> narrow = existing.stream().filter(host -> !host.equals("%")).toList();
      return union(narrow, List.of(), choices.nodes());
    }
    for (String node : choices.nodes()) {
      if (!node.equals("%") && choices.hosts().stream().noneMatch(host -> covers(host, node))) {
        throw new SQLException(
            "the site at %s would have no account: add --manager-host %s".formatted(node, node));
      }
    }
    return choices.hosts();
  }

  /** All accounts that are there or wanted, and one for each of {@code needed} without any. */
  static List<String> union(List<String> existing, List<String> wanted, List<String> needed) {
    Set<String> hosts = new LinkedHashSet<>(existing);
    hosts.addAll(wanted);
    for (String node : needed) {
      if (hosts.stream().noneMatch(host -> covers(host, node))) {
        hosts.add(node);
      }
    }
    return List.copyOf(hosts);
  }

  /**
   * Has it log in with TLS only, where it does so anyway.
   *
   * @param narrow those that are there already, too
   */
  List<String> encrypted(List<String> hosts, boolean narrow) throws SQLException {
    List<String> steps = new ArrayList<>();
    for (String host : hosts) {
      String account = SqlText.account(user, host);
      if (!existing.contains(host) || (narrow && !requiresTls(account))) {
        steps.add("ALTER USER " + account + " REQUIRE SSL");
      }
    }
    return steps;
  }

  private boolean requiresTls(String account) throws SQLException {
    return Rows.value(checking.c(), "SHOW CREATE USER " + account)
        .matches("(?s).* REQUIRE (SSL|X509|SUBJECT|ISSUER|CIPHER).*");
  }

  /**
   * What takes away all that it does not need.
   *
   * @param hosts for which it keeps accounts
   * @param readsLogs it is to read binary logs
   * @throws SQLException if MPP is logged in from somewhere else
   */
  List<String> narrowing(List<String> hosts, boolean readsLogs) throws SQLException {
    List<String> steps = new ArrayList<>();
    for (String host : existing) {
      String account = SqlText.account(user, host);
      if (!hosts.contains(host)) {
        steps.add("DROP USER " + account);
        continue;
      }
      Privileges has = Privileges.granted(checking.c(), account);
      Set<String> more = more(has, readsLogs);
      if (!more.isEmpty()) {
        steps.add(
            "REVOKE %s ON *.* FROM %s"
                .formatted(
                    String.join(", ", more.stream().map(checking::privilege).toList()), account));
      }
      for (String procedure : readsLogs ? List.of("jump") : List.of("jump", "forget")) {
        if (has.on().containsKey("PROCEDURE mpp." + procedure)) {
          steps.add("REVOKE EXECUTE ON PROCEDURE mpp.%s FROM %s".formatted(procedure, account));
        }
      }
    }
    if (!hosts.containsAll(existing)) {
      for (String from : loggedInFrom()) {
        if (addresses(from).stream().noneMatch(a -> hosts.stream().anyMatch(h -> covers(h, a)))) {
          throw new SQLException(
              "MPP is logged in from %s, for which it would have no account: add --manager-host %s"
                  .formatted(from, from));
        }
      }
    }
    return steps;
  }

  /** What {@link #narrowing} would change, for operators; empty when nothing. */
  String advice(List<String> hosts, boolean readsLogs) throws SQLException {
    Set<String> more = new TreeSet<>();
    for (String host : existing) {
      Privileges has = Privileges.granted(checking.c(), SqlText.account(user, host));
      more.addAll(more(has, readsLogs || has.on().containsKey("PROCEDURE mpp.forget")));
    }
    List<String> advice = new ArrayList<>();
    if (!more.isEmpty()) {
      advice.add("has more than it needs (" + String.join(", ", more) + ")");
    }
    if (existing.contains("%")) {
      advice.add("may log in from anywhere");
    }
    return advice.isEmpty()
        ? ""
        : "MPP's account "
            + String.join(" and ", advice)
            + ": mpp mysql prepare --all --narrow"
            + (hosts.equals(List.of("%")) ? " --manager-host HOST" : "");
  }

  private Set<String> more(Privileges has, boolean readsLogs) throws SQLException {
    Set<String> more = new TreeSet<>(has.everywhere());
    more.retainAll(checking.accounts().tooMuch());
    more.removeAll(checking.excused(has));
    if (readsLogs) {
      more.remove("BINLOG MONITOR");
    } else if (has.everywhere().contains("BINLOG MONITOR")) {
      more.add("BINLOG MONITOR");
    }
    return more;
  }

  /** Servers that resolve names show no addresses. */
  private static List<String> addresses(String host) {
    if (host.matches("[0-9.]+|.*:.*")) {
      return List.of(host);
    }
    try {
      return Stream.of(InetAddress.getAllByName(host)).map(InetAddress::getHostAddress).toList();
    } catch (UnknownHostException e) {
      return List.of(host); // it may be in an account's name
    }
  }

  /** Whether an account of that name is for the host of this session. */
  static boolean fromHere(Checking checking, String name) throws SQLException {
    String host = Rows.value(checking.c(), "SELECT SUBSTRING_INDEX(USER(), '@', -1) AS host");
    List<String> here = host.equals("localhost") ? List.of("127.0.0.1") : addresses(host);
    return checking.hosts(name).stream()
        .anyMatch(account -> here.stream().anyMatch(address -> covers(account, address)));
  }

  private Set<String> loggedInFrom() throws SQLException {
    Set<String> all = new TreeSet<>();
    String sessions = "SELECT HOST AS host FROM information_schema.PROCESSLIST WHERE USER = ?";
    for (String from : Rows.column(checking.c(), sessions, user)) {
      String host = from.replaceFirst(":\\d+$", "");
      all.add(host.equals("localhost") ? "127.0.0.1" : host);
    }
    return all;
  }

  /** A mask may be a number of bits (MySQL 8.0.23 and newer). */
  private static String dotted(String mask) {
    if (!mask.matches("[0-9]{1,2}")) {
      return mask;
    }
    long bits = 0xFFFFFFFFL << (32 - Integer.parseInt(mask));
    return "%d.%d.%d.%d"
        .formatted((bits >> 24) & 255, (bits >> 16) & 255, (bits >> 8) & 255, bits & 255);
  }

  /** As the server compares them: a literal, {@code %} and {@code _}, or an address with a mask. */
  static boolean covers(String host, String wanted) {
    if (host.equals(wanted) || host.equals("%")) {
      return true;
    }
    String address = wanted.startsWith("127.0.0.0/") ? "127.0.0.1" : wanted;
    int mask = host.indexOf('/');
    if (mask > 0) {
      String[] network = host.substring(0, mask).split("\\.", -1);
      String[] bits = dotted(host.substring(mask + 1)).split("\\.", -1);
      String[] own = address.split("\\.", -1);
      if (network.length != 4 || bits.length != 4 || own.length != 4) {
        return false;
      }
      for (int i = 0; i < 4; i++) {
        int m = Integer.parseInt(bits[i]);
        if ((Integer.parseInt(own[i]) & m) != (Integer.parseInt(network[i]) & m)) {
          return false;
        }
      }
      return true;
    }
    StringBuilder pattern = new StringBuilder();
    for (int i = 0; i < host.length(); i++) {
      char letter = host.charAt(i);
      pattern.append(
          letter == '%' ? ".*" : letter == '_' ? "." : Pattern.quote(String.valueOf(letter)));
    }
    return address.matches("(?i)" + pattern);
  }
}
