package dev.mpp.node.mysql;

import static dev.mpp.TextAssertions.assertContains;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.cli.CliResult;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Runs {@link InitContract} against MySQL. */
@WithMySql
class MySqlInitIT extends InitContract {
  private boolean tls;

  @BeforeEach
  void withTls() {
    tls = true;
  }

  @Override
  ServerProcess startServer(int id, boolean writable, boolean gtid) throws Exception {
    return startUnprepared(
        id,
        writable ? "--super-read-only=0" : "--super-read-only=1",
        writable ? "--read-only=0" : "--read-only=1",
        gtid ? "--gtid-mode=ON" : "--gtid-mode=OFF",
        gtid ? "--enforce-gtid-consistency=ON" : "--enforce-gtid-consistency=OFF",
        tls ? "--tls-version=TLSv1.2,TLSv1.3" : "--tls-version=");
  }

  @Test
  void siteOptionFindsReplicaConnectingFromOtherAddress() throws Exception {
    startChain(2, true);
    replica.execute("STOP REPLICA; CHANGE REPLICATION SOURCE TO SOURCE_BIND = '127.0.0.9'");
    replica.execute("START REPLICA");
    await(
        "it is there",
        () ->
            primary.countRows(
                    "information_schema.PROCESSLIST WHERE HOST LIKE '127.0.0.9:%' AND COMMAND LIKE 'Binlog%'")
                > 0);
    init("--from " + primary).assertExit(1).assertOutContains("could not be located");
    init("--force --site rome=%s --from %s".formatted(replica, primary))
        .assertOutContains("rome: replica of");
  }

  @Test
  void suggestsWorkingOptionForServerWithoutTls() throws Exception {
    tls = false;
    startChain(2, true);
    CliResult refused = init("--from " + primary).assertExit(2);
    Matcher remedy = Pattern.compile("run mpp init with (--[a-z-]+)").matcher(refused.err());
    assertTrue(remedy.find(), refused.err());
    init("--from " + primary + " " + remedy.group(1))
        .assertExit(0)
        .assertOutContains("replica of " + primary);
    assertContains(
        Files.readString(bundles.resolve("hosts/site1/mpp.yml")), "insecure-server-key: true");
  }

  @Test
  void verifiesServersWithGivenCa() throws Exception {
    startChain(1, true);
    Path ca =
        Path.of(primary.queryValue("SELECT @@datadir"))
            .resolve(primary.queryValue("SELECT @@ssl_ca"));
    String options = "--from " + primary + " --server-ca " + ca;
    init(options).assertExit(2); // MySQL's generated certificate names no host.
    init(options + " --server-tls verify-ca").assertExit(0);
    assertContains(
        Files.readString(bundles.resolve("hosts/site1/mpp.yml")),
        "tls: verify-ca, ca: tls/server-ca.pem");
    assertContains(
        Files.readString(bundles.resolve("hosts/site1/tls/server-ca.pem")), Files.readString(ca));
  }

  @Test
  void rejectsGroupReplicationMember() throws Exception {
    startChain(1, true);
    primary.execute("INSTALL PLUGIN group_replication SONAME 'group_replication.so'");
    init("--from " + primary)
        .assertExit(2)
        .assertErrContains("is a member of a Group Replication cluster");
    assertTrue(Files.notExists(bundles));
    String cluster = "logic: cluster\n    rpo: availability";
    new MppCliFixture(dir, cluster, primary.address(), ServerAddress.parse("127.0.2.1:1"))
        .prepare(primary)
        .assertErrContains("is a member of a Group Replication cluster");
  }
}
