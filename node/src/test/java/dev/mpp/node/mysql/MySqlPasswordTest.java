package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.node.mysql.connection.Connector;
import dev.mpp.node.mysql.connection.Session;
import dev.mpp.node.mysql.sql.LinkException;
import dev.mpp.node.mysql.statements.Family;
import org.junit.jupiter.api.Test;

/** With MySQL. */
@WithMySql
class MySqlPasswordTest extends PasswordContract {

  /** Whoever puts the right password into its place finds the account open. */
  @Test
  void anAccountThatLocksItselfIsNotLockedByLogins() throws Exception {
    db.locally("ALTER USER mpp@'%' FAILED_LOGIN_ATTEMPTS 3 PASSWORD_LOCK_TIME UNBOUNDED");
    server.close();
    Family family = new Family();
    Connector connector =
        new Connector(ServerOptions.of(db.address(), "orders", MANAGER, seconds(20)), family);
    Session session = connector.prove().session();
    boolean limited = session.call(BUDGET.toNanos(), c -> family.get().locksAccounts(c));
    assertTrue(limited);
    connector.passwords().limited(limited);
    session.abort();
    db.locally("ALTER USER mpp@'%' IDENTIFIED BY 'another'");
    for (int i = 0; i < 20; i++) {
      LinkException refused = assertThrows(LinkException.class, connector::prove);
      assertEquals(1045, refused.errorCode(), refused.getMessage());
    }
    try (var c = db.connect("mpp", "another")) {
      assertTrue(c.isValid(20));
    }
  }
}
