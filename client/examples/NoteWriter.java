import com.zaxxer.hikari.HikariConfig;
import dev.mpp.client.MppDataSource;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;

/**
 * Writes to the demo's database until it is stopped. Start {@code ./mpp demo}, put mpp-client,
 * HikariCP, slf4j-api and Connector/J on the class path, and run:
 *
 * <pre>
 * MYSQL_PWD=$(cat .mpp-demo/secrets/app) java client/examples/NoteWriter.java \
 *     'jdbc:mysql://127.0.1.1:13306/demo?socketTimeout=10000' \
 *     http://127.0.1.1:17480,http://127.0.2.1:17480
 * </pre>
 */
public final class NoteWriter {
  public static void main(String[] args) throws InterruptedException {
    HikariConfig pool = new HikariConfig();
    pool.setPoolName("note-writer");
    pool.setJdbcUrl(args[0]);
    pool.setUsername("app");
    pool.setPassword(System.getenv("MYSQL_PWD"));
    MppDataSource dataSource =
        MppDataSource.builder("db.example.com").nodes(args[1].split(",")).build(pool);
    Runtime.getRuntime().addShutdownHook(new Thread(dataSource::close));

    while (true) {
      try (Connection connection = dataSource.getConnection();
          Statement statement = connection.createStatement()) {
        statement.executeUpdate("INSERT INTO notes (note) VALUES ('java')");
        ResultSet server = statement.executeQuery("SELECT @@server_id");
        server.next();
        System.out.println("wrote to server " + server.getString(1));
      } catch (SQLException e) {
        System.out.println("write failed: " + e.getMessage());
      }
      Thread.sleep(100);
    }
  }
}
