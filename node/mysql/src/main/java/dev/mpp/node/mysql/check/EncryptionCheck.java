package dev.mpp.node.mysql.check;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.node.mysql.check.ServerCheck.Requirements;
import java.sql.SQLException;

/** Checks that connections to a remote server are encrypted. */
final class EncryptionCheck implements Check {
  private static final CheckId TLS = new CheckId("TLS");

  @Override
  public CheckId id() {
    return TLS;
  }

  @Override
  public void run(CheckContext context, Requirements requirements) throws SQLException {
    String host = context.address().host();
    if (context.session().isEncrypted()) {
      context.add(Finding.passed(TLS, "this session is encrypted"));
    } else if (host.startsWith("127.") || host.equals("::1")) {
      context.add(Finding.passed(TLS, "loopback"));
    } else {
      context.add(
          Finding.warning(
              TLS,
              "connections from this command and from MPP are not encrypted: passwords and"
                  + " GTID positions can be intercepted",
              "set ssl_cert and ssl_key in my.cnf"));
    }
  }
}
