package dev.mpp.node.publish;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.util.Base64;
import java.util.Optional;
import javax.net.ssl.HttpsURLConnection;
import org.jspecify.annotations.Nullable;

/**
 * Exchanges JSON with Consul or etcd. Thread-safe. Uses {@link HttpURLConnection}, because {@code
 * HttpClient} would need a platform thread for each target.
 */
record JsonHttpClient(TargetConnector connector) {
  private static final ObjectMapper JSON = new ObjectMapper();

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
    String scheme = connector.tlsFactory().isPresent() ? "https://" : "http://";
    var connection =
        (HttpURLConnection)
            URI.create(scheme + connector.address() + path).toURL().openConnection(Proxy.NO_PROXY);
    if (connection instanceof HttpsURLConnection https) {
      https.setSSLSocketFactory(connector.tlsFactory().orElseThrow());
    }
    connection.setInstanceFollowRedirects(false);
    connection.setRequestMethod(method);
    authorization.ifPresent(value -> connection.setRequestProperty("Authorization", value));
    if (body != null) {
      connection.setRequestProperty("Content-Type", "application/json");
      connection.setDoOutput(true);
      JSON.writeValue(connection.getOutputStream(), body);
    }
    int status = connection.getResponseCode();
    try (InputStream in =
        status < HttpURLConnection.HTTP_BAD_REQUEST
            ? connection.getInputStream()
            : connection.getErrorStream()) {
      return new Response(
          status,
          in == null ? "" : new String(in.readNBytes(TargetConnector.MAX_RESPONSE_BYTES), UTF_8));
    }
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
