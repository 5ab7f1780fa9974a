package dev.mpp.node.admin.copy;

import dev.mpp.node.admin.FenceRetry;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerCallException;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Set;

/**
 * Finds out whether MySQL would accept a clone, without changing data.
 *
 * <p>The recipient clones into a directory that cannot exist. CLONE first logs in to the donor and
 * compares versions, platforms, plugins and settings (MySQL manual, "Remote Cloning
 * Prerequisites"), and only then fails to create the directory.
 */
final class CloneRehearsal {
  private static final String IMPOSSIBLE_DIRECTORY = "/dev/null/mpp-clone-check";
  private static final Duration TIMEOUT = Duration.ofMinutes(6);

  /**
   * ER_CLONE_DONOR to ER_CLONE_ENCRYPTION, and ER_CLONE_NETWORK_PACKET. Other errors say nothing
   * about the real clone, such as that of an abandoned clone which is still running.
   */
  private static final Set<Integer> REFUSALS =
      Set.of(3862, 3863, 3864, 3865, 3866, 3867, 3868, 3869, 3870, 3871, 3872, 3957);

  private CloneRehearsal() {}

  /** Throws an {@link IOException} with the reason if the clone would fail. Blocks. */
  static void run(ServerReseeder reseeder) throws IOException {
    try {
      var _ =
          FenceRetry.runWithRetry(
              () -> reseeder.openAdminSession(reseeder.server()),
              recipient -> {
                rehearse(reseeder, recipient);
                return true;
              });
    } catch (IOException e) {
      throw new IOException(
          "%s cannot clone %s, so nothing was erased: %s"
              .formatted(reseeder.server(), reseeder.donor(), e.getMessage()),
          e);
    }
  }

  private static void rehearse(ServerReseeder reseeder, ServerSession recipient)
      throws IOException, SQLException {
    try (ServerSession donor = reseeder.openAdminSession(reseeder.donor())) {
      // CLONE does not compare this setting, but the copy would not start.
      ServerReseeder.requireSameSetting(recipient, donor, "lower_case_table_names");
    }
    Connection connection = recipient.connection();
    connection.setNetworkTimeout(Runnable::run, (int) TIMEOUT.toMillis());
    String donorList = Rows.queryValue(connection, "SELECT @@clone_valid_donor_list");
    allowDonors(connection, reseeder.donor().toString());
    try {
      attemptClone(connection, reseeder);
    } finally {
      allowDonors(connection, donorList);
    }
  }

  private static void allowDonors(Connection connection, String list) throws SQLException {
    Rows.query(connection, "SET GLOBAL clone_valid_donor_list = NULLIF(?, '')", list);
  }

  private static void attemptClone(Connection connection, ServerReseeder reseeder)
      throws SQLException {
    try {
      Rows.query(
          connection,
          "CLONE INSTANCE FROM ?@?:%s IDENTIFIED BY ? DATA DIRECTORY = ?%s"
              .formatted(reseeder.donor().port(), reseeder.requireTls() ? " REQUIRE SSL" : ""),
          reseeder.adminAccount().user(),
          reseeder.donor().host(),
          reseeder.adminAccount().password().get(),
          IMPOSSIBLE_DIRECTORY);
    } catch (SQLException e) {
      if (REFUSALS.contains(e.getErrorCode())
          || ServerCallException.of(e).kind() != ServerCallException.Kind.SQL) {
        throw e;
      }
    }
  }
}
