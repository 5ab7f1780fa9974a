package dev.mpp.node.mysql.sql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.model.PollTrouble;
import dev.mpp.core.model.ServerFacts.Login;
import dev.mpp.node.mysql.Eventually;
import dev.mpp.node.mysql.MySqlServer;
import dev.mpp.node.mysql.MySqlServer.Poll;
import dev.mpp.node.mysql.Polls;
import dev.mpp.node.mysql.Renewals;
import dev.mpp.node.mysql.ServerCommand;
import dev.mpp.node.mysql.Writers;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.account.PasswordSource;
import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.node.mysql.server.MySqlServers;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The manager's password changes, on the server and in its place, one before the other. */
public abstract class PasswordContract {
  public static final Duration BUDGET = Duration.ofSeconds(30);

  public ServerProcess db;
  public MySqlServer server;
  private volatile String present = ServerProcess.MANAGER.password().get();
  private volatile List<String> older = List.of();

  public abstract ServerProcess start(int serverId) throws Exception;

  @BeforeEach
  void start() throws Exception {
    db = start(41);
    server =
        MySqlServers.open(
            ServerOptions.of(
                db.address(),
                "orders",
                new Credentials(
                    "mpp",
                    new PasswordSource() {
                      @Override
                      public String get() {
                        return present;
                      }

                      @Override
                      public List<String> older() {
                        return older;
                      }
                    },
                    ServerProcess.TLS),
                Duration.ofSeconds(1)));
    Polls.ready(db, server);
  }

  @AfterEach
  void stop() {
    server.close();
    db.close();
  }

  final void configured(String password) {
    older = List.of(present);
    present = password;
  }

  final void changedOnServer(String password) throws Exception {
    db.locally("ALTER USER mpp@'%' IDENTIFIED BY '" + password + "'");
  }

  /** Whoever logs in as MPP loses every session. */
  final void killSessions() throws Exception {
    try (var root = db.root();
        var s = root.createStatement()) {
      for (var row :
          Rows.list(
              root, "SELECT ID AS id FROM information_schema.PROCESSLIST WHERE USER = 'mpp'")) {
        try {
          s.execute("KILL " + Rows.number(row, "id"));
        } catch (java.sql.SQLException e) {
          assertEquals(1094, e.getErrorCode(), "it ended by itself");
        }
      }
    }
  }

  /**
   * It gives a manager 20 s instead of 0.25 to come back: a login takes long on a loaded machine.
   */
  private void patientDeadMan() throws Exception {
    String event =
        db.prepareSql().statements().stream()
            .filter(s -> s.contains(" EVENT mpp.dead_man") && s.contains("SLEEP(0.25)"))
            .findFirst()
            .orElseThrow();
    String anew = event.startsWith("ALTER") ? "" : "DROP EVENT mpp.dead_man; ";
    db.run("SET SESSION sql_log_bin = 0; " + anew + event.replace("SLEEP(0.25)", "SLEEP(20)"));
  }

  final Login login() throws Exception {
    return Polls.answered(server).vitals().login();
  }

  @Test
  void afterARotationTheNextPollLogsInAgain() throws Exception {
    changedOnServer("rotated");
    configured("rotated");
    killSessions();
    assertTrue(server.poll() instanceof Poll.Answered, "the first poll after all sessions died");
    assertEquals(Login.WORKS, login());
  }

  @Test
  void aWriterNoticesNothingWhenAllSessionsAreKilledAfterARotation() throws Exception {
    try (Renewals renewals = new Renewals(server)) {
      Eventually.within(
          BUDGET,
          "it is open",
          () ->
              server
                  .perform(
                      new ServerCommand.Open("orders", 1, "site1", false), Duration.ofSeconds(5))
                  .ok());
      patientDeadMan();
      try (Writers writers = Writers.calm(db, 3)) {
        db.run("SET SESSION sql_log_bin = 0; ALTER USER mpp@'%' IDENTIFIED BY 'rotated'");
        configured("rotated");
        for (int i = 0; i < 3; i++) {
          killSessions();
          Polls.ready(db, server);
        }
        int before = writers.count();
        Eventually.within(BUDGET, "they go on", () -> writers.count() > before + 50);
        assertEquals(0, writers.failures());
      }
    }
  }

  @Test
  void whileTheServerStillHasTheOldOneItIsUsedAndSaid() throws Exception {
    configured("not yet");
    killSessions();
    assertTrue(server.poll() instanceof Poll.Answered, "the first poll after all sessions died");
    Eventually.within(BUDGET, "it is said", () -> !login().problem().isEmpty());
    Login said = login();
    assertEquals(false, said.refused());
    assertTrue(said.problem().contains("rotate-password"), said.problem());
    changedOnServer("not yet");
    Eventually.within(BUDGET, "it is over", () -> login().equals(Login.WORKS));
  }

  @Test
  void aLoginThatWouldFailIsSaidWhileTheOldSessionsLive() throws Exception {
    changedOnServer("unknown to MPP");
    Eventually.within(BUDGET, "it is said", () -> login().refused());
    String problem = login().problem();
    assertTrue(problem.contains("mpp") && problem.contains("rotate-password"), problem);
    killSessions();
    Eventually.within(
        BUDGET,
        "it is locked out",
        () ->
            server.poll() instanceof Poll.ConnectFailed f
                && f.trouble() == PollTrouble.AUTHENTICATION);
    configured("unknown to MPP");
    assertTrue(server.poll() instanceof Poll.Answered, "the first poll with the right one");
  }
}
