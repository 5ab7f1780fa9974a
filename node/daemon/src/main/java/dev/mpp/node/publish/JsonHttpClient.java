package dev.mpp.node.publish;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.mpp.node.wire.HttpCall;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.time.Duration;
import java.util.Base64;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Exchanges JSON with Consul or etcd. Thread-safe. */
record JsonHttpClient(TargetConnector connector) {
  private static final ObjectMapper JSON =
      new ObjectMapper(
          JsonFactory.builder()
              .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
              .streamReadConstraints(
                  StreamReadConstraints.builder().maxNestingDepth(16).maxTokenCount(20_000).build())
              .build());

  /** A response with any status. */
  record Response(int status, String body) {
    /**
     * Returns the body, or throws an exception with the target's explanation unless the status is
     * 200.
     */
    JsonNode requireSuccess() throws IOException {
      if (status != HttpURLConnection.HTTP_OK) {
        throw new IOException("HTTP status " + status + ": " + body.strip());
      }
      return JSON.readTree(body);
    }
  }

  /**
   * Sends a request. Follows no redirects, which could disclose the credentials.
   *
   * @param authorization the value of the Authorization header
   * @param body maps and lists to send as JSON; null for no body
   */
  Response send(String method, String path, Optional<String> authorization, @Nullable Object body)
      throws IOException {
    String scheme = connector.tlsContext().isPresent() ? "https://" : "http://";
    var settings = HttpClient.newBuilder().proxy(HttpClient.Builder.NO_PROXY);
    connector.tlsContext().ifPresent(settings::sslContext);
    var request = HttpRequest.newBuilder(URI.create(scheme + connector.address() + path));
    try {
      authorization.ifPresent(value -> request.header("Authorization", value));
    } catch (IllegalArgumentException _) {
      // The exception's message would disclose the token.
      throw new IOException("the token has characters that HTTP does not allow; correct the token");
    }
    if (body == null) {
      request.method(method, HttpRequest.BodyPublishers.noBody());
    } else {
      request.header("Content-Type", "application/json");
      request.method(method, HttpRequest.BodyPublishers.ofByteArray(JSON.writeValueAsBytes(body)));
    }
    return HttpCall.send(
        settings,
        request.build(),
        Duration.ofMillis(connector.timeoutMillis()),
        (status, in) -> new Response(status, ResponseBudget.readText(in)));
  }

  static String encodeBase64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
  }

  /**
   * Returns an empty string for a null or missing field, which is how both stores encode an empty
   * value.
   */
  static String decodeBase64(JsonNode field) {
    return field.isTextual()
        ? new String(Base64.getDecoder().decode(field.textValue()), UTF_8)
        : "";
  }
}
