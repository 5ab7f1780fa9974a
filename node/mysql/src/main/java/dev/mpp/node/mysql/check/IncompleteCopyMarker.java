package dev.mpp.node.mysql.check;

import dev.mpp.node.mysql.sql.Rows;
import java.io.IOException;
import java.util.List;

/**
 * An empty schema that marks a MariaDB server's data as an unverified copy. MPP does not install
 * its procedures on such a server, and cannot promote a server without them. Unlike a hold, the
 * marker survives the replacement of the node. Methods block and need an administrator's session.
 */
public final class IncompleteCopyMarker {
  public static final String SCHEMA = "mpp_incomplete_copy";

  private IncompleteCopyMarker() {}

  /** Creates the marker without writing the binary log. */
  public static void set(ServerSession server) throws IOException {
    server.execute(_ -> server.runMaintenance(List.of("CREATE DATABASE IF NOT EXISTS " + SCHEMA)));
  }

  /** Drops the marker without writing the binary log. */
  public static void clear(ServerSession server) throws IOException {
    server.execute(_ -> server.runMaintenance(List.of("DROP DATABASE IF EXISTS " + SCHEMA)));
  }

  /** Returns whether the server has the marker; always false on MySQL. */
  public static boolean isSet(ServerSession server) throws IOException {
    String sql = "SELECT 1 FROM information_schema.SCHEMATA WHERE SCHEMA_NAME = ?";
    return server.isMariaDb() && server.query(connection -> Rows.exists(connection, sql, SCHEMA));
  }

  /** Throws an {@link IOException} with the remedy if the server has the marker. */
  public static void requireAbsent(ServerSession server) throws IOException {
    if (isSet(server)) {
      throw new IOException(
          "%s has an incomplete copy of the data: run mpp rejoin %1$s --reseed (docs/runbooks/operations.md#server-seeding)"
              .formatted(server.address()));
    }
  }
}
