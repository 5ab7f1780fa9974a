package dev.mpp.node.publish;

import static org.awaitility.Awaitility.await;

import dev.mpp.node.FreePorts;
import dev.mpp.testsupport.RoutingPrograms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** A real Consul, etcd or Valkey server. Tests inspect it with its own command-line client. */
public final class KeyValueServer implements AutoCloseable {
  static final String SECRET = "0b6f3c1e-5a52-4c0f-9d41-7e2a8c9b1f60";

  /** The server program, named as in mpp.yml. */
  public enum Software {
    CONSUL,
    ETCD,
    REDIS
  }

  private final Software software;
  private final Path directory;
  private final boolean secure;
  private final int port = FreePorts.next();
  private @Nullable TargetProcess process;

  /**
   * Prepares a server without starting it.
   *
   * @param secure whether to require a login and a client certificate from {@link
   *     TargetCertificates}
   */
  public KeyValueServer(Software software, Path directory, boolean secure) {
    this.software = software;
    this.directory = directory;
    this.secure = secure;
  }

  public String address() {
    return "127.0.0.1:" + port;
  }

  int port() {
    return port;
  }

  /**
   * Returns the keys of a {@code publish} entry for this server, without name, service and
   * credentials.
   */
  public String configKeys() {
    return "kind: %s, address: ['%s']"
        .formatted(software.name().toLowerCase(Locale.ROOT), address());
  }

  /** Starts the server with no data, and waits until it accepts writes. */
  public KeyValueServer start() throws Exception {
    process =
        switch (software) {
          case CONSUL -> startConsul();
          case ETCD -> startEtcd();
          case REDIS -> startRedis();
        };
    await()
        .pollInterval(Duration.ofMillis(200))
        .untilAsserted(() -> put("mysql/master/ready", "yes"));
    if (secure && software == Software.ETCD) {
      for (String command :
          List.of(
              "user add root:root",
              "user add mpp:" + SECRET,
              "role add mpp",
              "role grant-permission mpp --prefix readwrite mysql/master/",
              "user grant-role mpp mpp",
              "auth enable")) {
        runClient(command);
      }
    }
    return this;
  }

  private TargetProcess startConsul() throws IOException {
    String settings =
        """
        disable_update_check = true
        connect { enabled = false }
        ports { http = %d, https = %d, server = %d, serf_lan = %d, serf_wan = -1, dns = -1, grpc = -1 }
        """
            .formatted(secure ? -1 : port, secure ? port : -1, FreePorts.next(), FreePorts.next());
    String security =
        """
        ca_file = "ca.pem"
        cert_file = "host.pem"
        key_file = "host.pem.key"
        verify_incoming_https = true
        primary_datacenter = "dc1"
        acl { enabled = true, default_policy = "deny", tokens { master = "%s" } }
        """
            .formatted(SECRET);
    Files.writeString(directory.resolve("consul.hcl"), settings + (secure ? security : ""));
    return new TargetProcess(
        directory,
        port,
        RoutingPrograms.require("consul"),
        "agent -dev -node test -bind 127.0.0.1 -config-file consul.hcl");
  }

  private TargetProcess startEtcd() throws IOException {
    String arguments =
        """
        --data-dir etcd-%2$d --listen-client-urls %1$s --advertise-client-urls %1$s --bcrypt-cost 4
        --listen-peer-urls http://127.0.0.1:%2$d --heartbeat-interval 20 --election-timeout 200
        """
            .formatted(url(), FreePorts.next());
    String security =
        "--cert-file host.pem --key-file host.pem.key --trusted-ca-file ca.pem --client-cert-auth";
    return new TargetProcess(
        directory, port, RoutingPrograms.require("etcd"), arguments + (secure ? security : ""));
  }

  private TargetProcess startRedis() throws IOException {
    String security =
        """
        --port 0 --tls-port %d --tls-cert-file host.pem --tls-key-file host.pem.key
        --tls-ca-cert-file ca.pem --user default off
        --user mpp on >%s ~mysql:master:* &mysql:master:* +get +getrange +type +set +eval +publish +select
        """
            .formatted(port, SECRET);
    return new TargetProcess(
        directory,
        port,
        RoutingPrograms.require("valkey-server", "redis-server"),
        "--bind 127.0.0.1 " + (secure ? security : "--port " + port));
  }

  private String url() {
    return (secure ? "https://" : "http://") + address();
  }

  /** Reads a key. For Redis, slashes in the key stand for colons. */
  public String get(String key) throws Exception {
    return runClient(
        switch (software) {
          case CONSUL -> "get " + key;
          case ETCD -> "get --print-value-only " + key + (secure ? " --user root:root" : "");
          case REDIS -> "get " + key.replace('/', ':');
        });
  }

  void put(String key, String value) throws Exception {
    runClient(
        (software == Software.REDIS ? "set " + key.replace('/', ':') : "put " + key) + " " + value);
  }

  String runClient(String command) throws Exception {
    String certificates = " --cacert ca.pem --cert host.pem --key host.pem.key ";
    return switch (software) {
      case CONSUL -> {
        String login =
            " -ca-file ca.pem -client-cert host.pem -client-key host.pem.key -token " + SECRET;
        String options = " -http-addr " + url() + (secure ? login : "") + " ";
        yield TargetProcess.run(
            directory,
            RoutingPrograms.require("consul"),
            "kv " + command.replaceFirst(" ", options));
      }
      case ETCD ->
          TargetProcess.run(
              directory,
              RoutingPrograms.require("etcdctl"),
              "--dial-timeout 30s --command-timeout 30s --endpoints "
                  + url()
                  + (secure ? certificates : " ")
                  + command);
      case REDIS -> {
        String login = " --tls --no-auth-warning --user mpp --pass " + SECRET + certificates;
        yield TargetProcess.run(
            directory,
            RoutingPrograms.require("valkey-cli", "redis-cli"),
            "-e -p " + port + (secure ? login : " ") + command);
      }
    };
  }

  /** Kills the server. It can be started again. */
  @Override
  public void close() {
    if (process != null) {
      process.close();
    }
  }
}
