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
 * Writes Consul's key-value store in a transaction that succeeds only if the {@link RoutingMark}'s
 * modify index is unchanged since the read. Thread-safe.
 */
final class ConsulTarget implements PublishTarget {
  private final KeyLayout layout;
  private final String datacenterParameter;
  private final TargetConnector connector;
  private final JsonHttpClient http;

  ConsulTarget(PublishConfig.Consul settings, TargetConnector connector) {
    this.connector = connector;
    layout = new KeyLayout(settings.key(), "/");
    datacenterParameter = "dc=" + settings.datacenter().orElse("");
    http = new JsonHttpClient(connector);
  }

  /** The stored values, and the mark's modify index, which is 0 if there is no mark. */
  private record Stored(Map<String, String> values, long markIndex) {}

  @Override
  public State read() throws IOException {
    Stored stored = readKeys();
    return layout.toState(stored.values(), changes -> write(stored.markIndex(), changes));
  }

  private Stored readKeys() throws IOException {
    var response =
        http.send(
            "GET",
            "/v1/kv/" + layout.key() + "?recurse&consistent&" + datacenterParameter,
            authorization(),
            null);
    Map<String, String> values = new HashMap<>();
    long markIndex = 0;
    if (response.status() != HttpURLConnection.HTTP_NOT_FOUND) {
      for (JsonNode entry : response.requireSuccess()) {
        String key = entry.path("Key").asText();
        if (layout.keys().contains(key)) {
          values.put(key, KeyLayout.truncate(decodeBase64(entry.path("Value"))));
        }
        if (key.equals(layout.markKey())) {
          markIndex = entry.path("ModifyIndex").asLong();
        }
      }
    }
    return new Stored(values, markIndex);
  }

  private boolean write(long markIndex, Map<String, String> changes) throws IOException {
    List<Object> operations = new ArrayList<>();
    changes.forEach(
        (key, value) ->
            operations.add(
                Map.of(
                    "KV",
                    key.equals(layout.markKey())
                        ? Map.of(
                            "Verb",
                            "cas",
                            "Key",
                            key,
                            "Value",
                            encodeBase64(value),
                            "Index",
                            markIndex)
                        : Map.of("Verb", "set", "Key", key, "Value", encodeBase64(value)))));
    var response = http.send("PUT", "/v1/txn?" + datacenterParameter, authorization(), operations);
    // Consul also reports a missing permission as a conflict.
    if (response.status() == HttpURLConnection.HTTP_CONFLICT
        && readKeys().markIndex() != markIndex) {
      return false;
    }
    response.requireSuccess();
    return true;
  }

  private Optional<String> authorization() {
    return connector.secret().map(token -> "Bearer " + token);
  }
}
