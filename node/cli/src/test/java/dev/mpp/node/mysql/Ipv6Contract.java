package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.admin.copy.ServerReseeder;
import dev.mpp.node.admin.copy.ServerReseederBuilder;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.account.KnownServersFile;
import dev.mpp.node.mysql.account.ReplicationAccount;
import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests two servers at {@code ::1}, with the address spelled differently in each place. */
abstract class Ipv6Contract extends RealServerTestBase {
  @TempDir Path dir;

  @Test
  void preparesPollsAndReplicatesOverIpv6() throws Exception {
    assumeTrue(
        NetworkInterface.getByInetAddress(InetAddress.ofLiteral("::1")) != null,
        "the IPv6 loopback address is missing");
    ServerProcess source = startDualStackServer(1);
    ServerProcess replica = startDualStackServer(2);
    MppCliFixture mpp =
        new MppCliFixture(
            dir, MppCliFixture.MANAGED_REPLICATION, source.address(), replica.address());
    for (Path file : List.of(mpp.file("mpp.yml"), mpp.file("known-servers"))) {
      String spelling = file.endsWith("mpp.yml") ? "[0:0:0:0:0:0:0:1]:" : "[::0001]:";
      Files.writeString(
          file,
          Files.readString(file)
              .replace("127.0.0.1:", spelling)
              .replace("127.0.2.1", "\"0::0:1\""));
    }

    mpp.runAsRoot("mysql", "prepare", "--all", "--replication-host", "0::1").assertExit(0);
    assertEquals(
        "127.0.0.0/255.0.0.0,::1",
        source.queryValue(
            "SELECT GROUP_CONCAT(Host ORDER BY HEX(Host)) FROM mysql.user WHERE User = 'mpp'"));

    ManagedServerFixture managedReplica = manage(options(replica));
    managedReplica.assertSucceeds(new ServerCommand.ReplicateFrom(ipv6Address(source)));
    managedReplica.awaitFacts("it follows", f -> f.hasSource(ipv6Address(source)));
    await("it receives", () -> replica.runningSource().equals(ipv6Address(source).toString()));

    replica.executeInDialect("STOP SLAVE; CHANGE MASTER TO MASTER_HOST = '0::1'; START SLAVE");
    await(
        "it receives again", () -> replica.runningSource().equals(ipv6Address(source).toString()));
    assertEquals(ipv6Address(source).toString(), managedReplica.replication().source());
    mpp.run("mysql", "check", ipv6Address(replica).toString())
        .assertOutContains(": 0 errors, 0 warnings");

    // The source resolves names and therefore shows clients from ::1 as localhost. From here on, no
    // site has an IPv4 address.
    manage(options(source)).awaitFacts("MPP is logged in", _ -> true);
    String sites = Files.readString(mpp.file("mpp.yml"));
    Files.writeString(
        mpp.file("mpp.yml"),
        "insecure: true\n" + sites.replaceAll("127.0.([13]).1", "\"2001:db8::$1\""));
    mpp.runAsRoot(
            "mysql",
            "prepare",
            ipv6Address(source).toString(),
            "--narrow",
            "--manager-host=::1",
            "--manager-host=2001:db8::%")
        .assertExit(0);

    if (!mariaDb) {
      ServerReseeder reseeder =
          ServerReseederBuilder.builder()
              .server(ipv6Address(replica))
              .donor(ipv6Address(source))
              .adminAccount(ServerProcess.ROOT)
              .manager(MANAGER)
              .connectTimeout(DEFAULT_TIMEOUT)
              .requireTls(false)
              .build();
      ServerSession adminSession = closeLater(replica.openAdminSession());
      assertContains(
          assertThrows(IOException.class, () -> reseeder.checkPreconditions(adminSession))
              .getMessage(),
          "CLONE does not support IPv6 addresses; use a host name in mpp.yml");
    }
  }

  /** The test's own connections still use 127.0.0.1. */
  private ServerProcess startDualStackServer(int id) throws Exception {
    String nameResolveOption = "--skip-name-resolve=" + (id == 1 ? "OFF" : "ON");
    ServerProcess server =
        startUnprepared(
            id, "--bind-address=127.0.0.1,::1", nameResolveOption, byFlavor("--ssl", ""));
    server.executeLocally(
        "CREATE USER IF NOT EXISTS root@'::1'; GRANT ALL ON *.* TO root@'::1' WITH GRANT OPTION");
    return server;
  }

  private static ServerAddress ipv6Address(ServerProcess server) {
    return new ServerAddress("::1", server.address().port());
  }

  private ServerOptions options(ServerProcess server) {
    var known = ServerProcess.pinnedTls(new KnownServersFile(dir.resolve("known-servers")));
    return ServerOptions.of(
            ipv6Address(server), "orders", MANAGER.withEncryption(known), seconds(5))
        .withReplication(new ReplicationAccount(new Credentials("repl", () -> "repl"), false));
  }
}
