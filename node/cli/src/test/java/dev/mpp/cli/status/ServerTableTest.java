package dev.mpp.cli.status;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.cli.terminal.AnsiColors;
import dev.mpp.proto.v1.HealthCause;
import dev.mpp.proto.v1.ServerState;
import dev.mpp.proto.v1.StatusReply;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ServerTableTest {
  @Test
  void showsSemiSyncRolesAndHidesFactsAfterFailedPoll() {
    var reply = StatusReply.newBuilder();
    var pool = reply.getLocalBuilder().setSite("site1").addPoolsBuilder().setService("db");
    var active =
        pool.addServersBuilder()
            .setHost("a")
            .setPort(3306)
            .setState(ServerState.SERVER_STATE_ACTIVE);
    active.getFactsBuilder().getSemiSyncBuilder().setSourceEnabled(true).setOperational(true);
    var standby =
        pool.addServersBuilder()
            .setHost("b")
            .setPort(3306)
            .setState(ServerState.SERVER_STATE_STANDBY);
    standby.getFactsBuilder().setReadOnly(true).getSemiSyncBuilder().setAcknowledging(true);
    standby
        .getFactsBuilder()
        .getReplicationBuilder()
        .setSource("a:3306")
        .setIoThreadRunning(true)
        .setLagSeconds(2);
    String error = "context ".repeat(40) + "cause";
    pool.addServers(
        standby.build().toBuilder().setHost("c").setPollFailure("refused").setMessage(error));

    ServerTable table = new ServerTable(reply.build(), "db");

    assertEquals(
        List.of(
            "SITE   SERVER  STATE    SOURCE  SEMI-SYNC  LAG",
            "site1  a:3306  ACTIVE   -       source     -",
            "site1  b:3306  STANDBY  a:3306  replica    2 s",
            "site1  c:3306  STANDBY  ?       ?          ?"),
        table.rows(new AnsiColors(false)));
    assertEquals(List.of("c:3306: " + error), table.notes(1_000));
  }

  @Test
  void showsServerInHoldDownAsRecovering() {
    StatusReply.Builder reply = StatusReply.newBuilder();
    reply
        .getLocalBuilder()
        .setSite("site1")
        .addPoolsBuilder()
        .setService("db")
        .addServersBuilder()
        .setHost("a")
        .setPort(3306)
        .setState(ServerState.SERVER_STATE_FAILED_OFFLINE)
        .setMessage("FAILED server is reporting recovery.")
        .setCause(HealthCause.HEALTH_CAUSE_HOLD_DOWN)
        .setCauseDetail("its hold-down ends in 42 s");

    ServerTable table = new ServerTable(reply.build(), "db");

    assertEquals(
        "site1  a:3306  RECOVERING  ?       ?          ?",
        table.rows(new AnsiColors(false)).getLast());
    assertEquals(List.of("a:3306: its hold-down ends in 42 s"), table.notes(80));
  }
}
