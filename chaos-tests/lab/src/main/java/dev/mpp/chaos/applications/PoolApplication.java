package dev.mpp.chaos.applications;

import dev.mpp.chaos.check.ApplicationOutcome;
import dev.mpp.chaos.check.ClientLog;
import dev.mpp.chaos.process.ChildProcess;
import dev.mpp.chaos.process.DatabaseServer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** A program of {@code deploy/integrations/clients}, which inserts unique notes and logs each. */
final class PoolApplication extends Application {
  /** The programs' table. The index lets the check read only the notes of one program. */
  static final String SCHEMA =
      """
      CREATE TABLE demo.notes (
        id BIGINT AUTO_INCREMENT PRIMARY KEY, note VARCHAR(200) NOT NULL, KEY (note));
      """;

  private final PoolClient pool;
  private final ClientPrograms programs;
  private final boolean usesRecommendedSettings;
  private final ClientLog log = new ClientLog();

  PoolApplication(
      ApplicationHost host,
      Route route,
      PoolClient pool,
      ClientPrograms programs,
      boolean usesRecommendedSettings) {
    super(host, route, pool.label());
    this.pool = pool;
    this.programs = programs;
    this.usesRecommendedSettings = usesRecommendedSettings;
  }

  @Override
  ChildProcess launch() {
    Map<String, String> environment = new HashMap<>(ClientPrograms.ENVIRONMENT);
    environment.put("MYSQL_USER", route.account());
    environment.put("MYSQL_PWD", host.lab().endpoints().password());
    if (route.usesTls()) {
      environment.put("TLS", "1");
    }
    if (usesRecommendedSettings) {
      environment.put("SETTINGS", "1");
    }
    String command = pool.shellCommand(route, host.lab().topology());
    return host.start(name(), route, command, environment, programs.folder());
  }

  @Override
  boolean hasWrittenSince(long unixMillis, DatabaseServer active) {
    log.append(readNewLogLines());
    return log.hasEveryWorkerWrittenSince(unixMillis);
  }

  @Override
  ApplicationOutcome evaluate(long faultMillis, long endMillis, DatabaseServer active) {
    log.append(readNewLogLines());
    String notes =
        log.uncheckedNotes().stream().map(note -> ", '" + note + "'").collect(Collectors.joining());
    List<String> stored =
        query(active, "SELECT note FROM demo.notes WHERE note IN (''" + notes + ")").stream()
            .map(row -> row[0])
            .toList();
    return log.check(faultMillis, endMillis, stored);
  }

  @Override
  boolean isPool() {
    return true;
  }
}
