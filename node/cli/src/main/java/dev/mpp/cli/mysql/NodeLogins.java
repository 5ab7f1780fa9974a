package dev.mpp.cli.mysql;

import com.google.protobuf.ByteString;
import dev.mpp.cli.client.Cli;
import dev.mpp.cli.client.CliFailure;
import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.inspection.NodeLoginTester;
import dev.mpp.node.wire.ViewCodec;
import dev.mpp.node.wiring.ConfiguredServers.Server;
import dev.mpp.proto.v1.LoginResult;
import dev.mpp.proto.v1.TestLoginsRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * The results of the running nodes' own database logins.
 *
 * @param findings for each requested server, one finding per node of its service
 * @param unanswered the nodes that returned no result for some server
 */
record NodeLogins(Map<ServerAddress, List<Finding>> findings, Set<String> unanswered) {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  /** Has each node log in with the password that its own source supplies. Blocks. */
  static NodeLogins test(Cli cli, MppConfig config, List<Server> servers) {
    return collect(cli, config, servers, TestLoginsRequest.newBuilder());
  }

  /**
   * Like {@link #test}, and requires each node to have the given password. A login alone does not
   * show this while the servers accept two passwords.
   */
  static NodeLogins testPassword(
      Cli cli, MppConfig config, List<Server> servers, String password, boolean replication) {
    ByteString salt = ByteString.copyFromUtf8(UUID.randomUUID().toString());
    return collect(
        cli,
        config,
        servers,
        TestLoginsRequest.newBuilder()
            .setReplication(replication)
            .setSalt(salt)
            .setPasswordDigest(NodeLoginTester.digestPassword(salt, password)));
  }

  private static NodeLogins collect(
      Cli cli, MppConfig config, List<Server> servers, TestLoginsRequest.Builder request) {
    NodeLogins logins = new NodeLogins(new LinkedHashMap<>(), new TreeSet<>());
    String failure = "";
    for (List<Server> group :
        servers.stream()
            .collect(Collectors.groupingBy(server -> server.service().name()))
            .values()) {
      ServiceConfig service = group.getFirst().service();
      request.setDeployment(config.deployment()).setService(service.name().name()).clearServers();
      group.forEach(server -> request.addServers(server.address().toString()));
      List<LoginResult> results = List.of();
      try {
        if (failure.isEmpty()) {
          results =
              cli.quietClient()
                  .anyNode()
                  .queryWithTimeout(TIMEOUT, stub -> stub.testNodeLogins(request.build()))
                  .getResultsList();
        }
      } catch (CliFailure e) {
        failure = "this command cannot query any node";
      }
      for (Server server : group) {
        for (String node : NodeLoginTester.listNodes(config, service).keySet()) {
          logins.addResult(
              node,
              server.address(),
              results,
              failure.isEmpty() ? "the node is unreachable or does not know this server" : failure);
        }
      }
    }
    return logins;
  }

  private void addResult(
      String node, ServerAddress server, List<LoginResult> results, String reasonIfMissing) {
    Finding finding =
        results.stream()
            .filter(result -> result.getNode().equals(node) && server.matches(result.getServer()))
            .map(result -> ViewCodec.decode(result.getFinding()))
            .findFirst()
            .orElse(null);
    if (finding == null) {
      unanswered.add(node);
      finding =
          Finding.notChecked(
              CheckId.MPP_LOGIN,
              "the login of the node of %s was not tested: %s".formatted(node, reasonIfMissing),
              "repeat the check when mpp status shows that node and this server");
    }
    findings.computeIfAbsent(server, _ -> new ArrayList<>()).add(finding);
  }
}
