package dev.mpp.node.publish;

import static dev.mpp.node.publish.JsonHttpClient.decodeBase64;
import static dev.mpp.node.publish.JsonHttpClient.encodeBase64;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mpp.node.config.PublishConfig;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Future.State;

/**
 * Writes etcd through its v3 JSON gateway, in a transaction that succeeds only if the {@link
 * RoutingMark}'s revision is unchanged since the read. Thread-safe.
 */
final class EtcdTarget implements PublishTarget {
  private final KeyLayout layout;
  private final TargetConnector connector;
  private final JsonHttpClient http;

  /** Reused until a call fails, because each login costs etcd a bcrypt hash. */
  private volatile Optional<String> token = Optional.empty();

  EtcdTarget(PublishConfig.Etcd settings, TargetConnector connector) {
    this.connector = connector;
    layout = new KeyLayout(settings.key(), "/");
    http = new JsonHttpClient(connector);
  }

  @Override
  public State read() throws IOException {
    var reads =
        layout.keys().stream()
            .map(key -> Map.of("request_range", Map.of("key", encodeBase64(key))))
            .toList();
    Map<String, String> values = new HashMap<>();
    Map<String, Long> revisions = new HashMap<>();
    for (JsonNode response : transact(Map.of("success", reads)).path("responses")) {
      for (JsonNode entry : response.path("response_range").path("kvs")) {
        String key = decodeBase64(entry.path("key"));
        if (layout.keys().contains(key)) {
          values.put(key, KeyLayout.truncate(decodeBase64(entry.path("value"))));
          revisions.put(key, entry.path("mod_revision").asLong());
        }
      }
    }
    return layout.toState(
        values, changes -> write(revisions.getOrDefault(layout.markKey(), 0L), changes));
  }

  private boolean write(long markRevision, Map<String, String> changes) throws IOException {
    var unchanged =
        Map.of(
            "key",
            encodeBase64(layout.markKey()),
            "target",
            "MOD",
            "mod_revision",
            Long.toString(markRevision));
    List<Object> writes = new ArrayList<>();
    changes.forEach(
        (key, value) ->
            writes.add(
                Map.of(
                    "request_put",
                    Map.of("key", encodeBase64(key), "value", encodeBase64(value)))));
    return transact(Map.of("compare", List.of(unchanged), "success", writes))
        .path("succeeded")
        .asBoolean();
  }

  private JsonNode transact(Map<String, ?> transaction) throws IOException {
    boolean authenticated = connector.user().isPresent();
    if (authenticated && (token.isEmpty() || connector.isFailing())) {
      logIn();
    }
    var response = http.send("POST", "/v3/kv/txn", token, transaction);
    if (authenticated && response.status() == HttpURLConnection.HTTP_UNAUTHORIZED) {
      logIn(); // The token has expired.
      response = http.send("POST", "/v3/kv/txn", token, transaction);
    }
    return response.requireSuccess();
  }

  private void logIn() throws IOException {
    var login =
        Map.of(
            "name", connector.user().orElseThrow(), "password", connector.secret().orElseThrow());
    token =
        Optional.of(
            http.send("POST", "/v3/auth/authenticate", Optional.empty(), login)
                .requireSuccess()
                .path("token")
                .asText());
  }
}
