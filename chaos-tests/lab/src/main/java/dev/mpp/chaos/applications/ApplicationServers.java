package dev.mpp.chaos.applications;

import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabFlavor;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.chaos.process.UncheckedIo;
import java.io.ByteArrayInputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Gives a lab's servers the applications' databases, accounts and TLS before MPP adopts them. */
final class ApplicationServers {
  private static final String CREATE_CERTIFICATE =
      "openssl req -x509 -newkey rsa:2048 -nodes -days 365 -subj /CN=lab -keyout server.key -out server.crt";

  private ApplicationServers() {}

  /** Initializes the servers, which must not have been started. */
  static void initialize(Lab lab, List<Route> routes, boolean withZabbix) {
    DatabaseServer first = lab.servers().getFirst();
    StringBuilder sql = new StringBuilder(PoolApplication.SCHEMA);
    for (Route route : routes) {
      sql.append(
          """
          CREATE USER %s IDENTIFIED BY '%s' REQUIRE %s;
          GRANT SELECT, INSERT ON demo.notes TO %1$s;
          """
              .formatted(route.account(), first.secret("app"), route.usesTls() ? "SSL" : "NONE"));
      if (withZabbix) {
        sql.append(ZabbixServer.schema(route));
      }
    }
    lab.console().log("creating the applications' databases");
    first.initialize(sql.toString());
    lab.servers().stream().skip(1).forEach(server -> server.initializeFrom(first));
    // Each Zabbix server has about 30 connections, and each pool up to 15.
    lab.servers().forEach(server -> server.appendOptions("max_connections=1000"));
    if (first.flavor() == LabFlavor.MARIADB) {
      enableTls(lab);
    }
  }

  /** Gives the servers a self-signed certificate, as MySQL does by itself, and pins it for MPP. */
  private static void enableTls(Lab lab) {
    SystemCommands.execute(List.of(CREATE_CERTIFICATE.split(" ")), Map.of(), lab.folder(), "")
        .orFail(CREATE_CERTIFICATE);
    Path certificate = lab.folder().resolve("server.crt");
    Path key = lab.folder().resolve("server.key");
    lab.servers()
        .forEach(
            server -> server.appendOptions("ssl", "ssl_cert=" + certificate, "ssl_key=" + key));
    byte[] pem = UncheckedIo.get(() -> Files.readAllBytes(certificate));
    int port = lab.topology().ports().mysql();
    LabDirectory.write(
        lab.folder().resolve("known-servers"),
        lab.servers().stream()
            .map(
                s ->
                    DatabaseServer.knownServersLine(
                        s.address(), port, new ByteArrayInputStream(pem)))
            .collect(Collectors.joining("\n")));
  }
}
