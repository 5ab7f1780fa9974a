package dev.mpp.node.mysql.sql;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Looks at parts of a server with an account that may not see all of them: a refusal becomes a
 * finding with the grant that is missing, and the other parts are looked at.
 */
public final class Denied {


  /**
   * {@code you need (at least one of) the SUPER, SLAVE MONITOR privilege(s) for this operation}.
   */
  private static final Pattern PRIVILEGES = Pattern.compile("the ([A-Z_, ]+) privilege\\(s\\)");

  private static final Pattern TABLE = Pattern.compile("([A-Z]+) command denied to user .*");

  private Denied() {}

  public interface Part {
    List<Finding> look() throws SQLException;
  }



  /**
   * @param check what this part is called when it cannot be seen
   * @throws SQLException for whatever is no want of a privilege
   */
  public static List<Finding> unless(Connection c, String check, Part part) throws SQLException {
    try {
      return part.look();
    } catch (SQLException e) {
      if (!ServerError.DENIED.is(e)) {
        throw e;
      }
      String said = String.valueOf(e.getMessage());
      return List.of(
          Finding.of(
              "UNSEEN %s | this account may not look: %s | GRANT %s TO %s",
              check, said, wanted(said), account(c)));
    }
  }

  public static String account(Connection c) throws SQLException {
    return SqlText.account(Rows.value(c, "SELECT CURRENT_USER()"));
  }

  /** The narrowest privilege that the server named. */
  static String wanted(String refusal) {
    Matcher m = PRIVILEGES.matcher(refusal);
    if (m.find()) {
      List<String> names = new ArrayList<>(List.of(m.group(1).split(", ", -1)));
      if (names.size() > 1) {
        names.remove("SUPER");
      }
      return names.getLast() + " ON *.*";
    }
    m = TABLE.matcher(refusal);
    return (m.matches() ? m.group(1) : "SELECT") + " ON mysql.*";
  }
}
