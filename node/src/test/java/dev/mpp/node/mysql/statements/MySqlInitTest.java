package dev.mpp.node.mysql.statements;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.node.mysql.MySqlProcess;
import dev.mpp.node.mysql.WithMySql;
import dev.mpp.node.mysql.sql.InitContract;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.nio.file.Files;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

@WithMySql
class MySqlInitTest extends InitContract {
  private boolean tls = true;

  @Override
  public ServerProcess server(int id, boolean writable, boolean gtid) throws Exception {
    return MySqlProcess.bare(
        id,
        writable ? "--super-read-only=0" : "--super-read-only=1",
        writable ? "--read-only=0" : "--read-only=1",
        gtid ? "--gtid-mode=ON" : "--gtid-mode=OFF",
        gtid ? "--enforce-gtid-consistency=ON" : "--enforce-gtid-consistency=OFF",
        tls ? "--tls-version=TLSv1.2,TLSv1.3" : "--tls-version=");
  }

  @Test
  void withoutTlsItSaysHowAndThenWorks() throws Exception {
    tls = false;
    List<ServerProcess> pair = chain(2, true);
    String primary = pair.getFirst().address().toString();
    Result refused = init("--from", primary);
    assertEquals(2, refused.exit(), refused.out());
    Matcher remedy = Pattern.compile("run mpp init with (--[a-z-]+)").matcher(refused.err());
    assertTrue(remedy.find(), refused.err());
    Result done = init("--from", primary, remedy.group(1));
    assertEquals(0, done.exit(), done.out() + done.err());
    assertTrue(done.out().contains("replica of " + primary), done.out());
    String written = Files.readString(dir.resolve("mpp.yml"));
    assertTrue(written.contains("insecure-server-key: true"), written);
  }

  /** A member of a Galera cluster takes the same way. */
  @Test
  void aMemberOfAClusterIsRefused() throws Exception {
    ServerProcess member = chain(1, true).getFirst();
    member.run("INSTALL PLUGIN group_replication SONAME 'group_replication.so'");
    Result refused = init("--from", member.address().toString());
    assertEquals(2, refused.exit(), refused.out());
    assertTrue(refused.err().contains("is a member of a Group Replication cluster"), refused.err());
    assertTrue(Files.notExists(dir.resolve("mpp.yml")));
  }

  @Override
  public void follow(ServerProcess replica, ServerProcess source, boolean gtid) throws Exception {
    if (gtid) {
      replica.replicateFrom(source);
    } else {
      replica.run(
          "CHANGE REPLICATION SOURCE TO SOURCE_HOST='127.0.0.1', SOURCE_PORT="
              + source.address().port()
              + ", SOURCE_USER='repl', SOURCE_PASSWORD='repl', SOURCE_AUTO_POSITION=0,"
              + " SOURCE_CONNECT_RETRY=1, SOURCE_SSL=0, GET_SOURCE_PUBLIC_KEY=1");
    }
    replica.run("START REPLICA");
  }

  @Override
  public String looking() {
    return "REPLICATION CLIENT, REPLICATION SLAVE, PROCESS, SELECT, EVENT";
  }

  @Override
  public String spoil() {
    return "STOP REPLICA; CHANGE REPLICATION SOURCE TO SOURCE_DELAY=60; CHANGE REPLICATION FILTER"
        + " REPLICATE_IGNORE_TABLE = (app.none); SET GLOBAL server_id = 1";
  }
}
