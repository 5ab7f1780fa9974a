package dev.mpp.chaos.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jose.util.JSONObjectUtils;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import com.nimbusds.oauth2.sdk.util.URLUtils;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Map;

/**
 * An OpenID provider on loopback whose login page has one link, which logs in the operator ann. As
 * with a real provider, the browser therefore returns from another site and without a fragment. The
 * daemon's {@code OpenIdTest} covers the checks of the protocol.
 */
final class LocalOpenIdProvider implements AutoCloseable {
  static final String LOGIN_LINK = "Continue as ann";

  private final ECKey key = new ECKeyGenerator(Curve.P_256).keyID("first").generate();
  private final HttpServer server =
      HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
  private final String issuer = "http://127.0.0.1:" + server.getAddress().getPort();

  LocalOpenIdProvider() throws IOException, JOSEException {
    Map<String, Object> metadata =
        Map.of(
            "issuer", issuer,
            "authorization_endpoint", issuer + "/authorize",
            "token_endpoint", issuer + "/token",
            "jwks_uri", issuer + "/keys");
    server.createContext("/.well-known/openid-configuration", e -> sendJson(e, metadata));
    server.createContext("/keys", e -> sendJson(e, new JWKSet(key.toPublicJWK()).toJSONObject()));
    server.createContext("/authorize", LocalOpenIdProvider::sendLoginPage);
    server.createContext("/token", this::sendToken);
    server.start();
  }

  /** Returns the lines that follow the other keys of the {@code https} block. */
  String renderConfig() {
    return "\n  openid: {issuer: \"%s\", client-id: mpp, operator: [dba]}".formatted(issuer);
  }

  /** The nonce serves as the authorization code, so that the provider keeps no state. */
  private static void sendLoginPage(HttpExchange exchange) throws IOException {
    Map<String, List<String>> query =
        URLUtils.parseParameters(exchange.getRequestURI().getRawQuery());
    String page =
        "<!doctype html><a href=\"%s?code=%s&amp;state=%s\">%s</a>"
            .formatted(
                query.get("redirect_uri").getFirst(),
                query.get("nonce").getFirst(),
                query.get("state").getFirst(),
                LOGIN_LINK);
    send(exchange, "text/html", page);
  }

  private void sendToken(HttpExchange exchange) throws IOException {
    Map<String, List<String>> form =
        URLUtils.parseParameters(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
    JWTClaimsSet claims =
        new JWTClaimsSet.Builder()
            .issuer(issuer)
            .subject("4711")
            .audience("mpp")
            .issueTime(new Date())
            .expirationTime(Date.from(Instant.now().plusSeconds(300)))
            .claim("nonce", form.get("code").getFirst())
            .claim("preferred_username", "ann")
            .claim("groups", List.of("dba"))
            .build();
    SignedJWT token =
        new SignedJWT(
            new JWSHeader.Builder(JWSAlgorithm.ES256).keyID(key.getKeyID()).build(), claims);
    try {
      token.sign(new ECDSASigner(key));
    } catch (JOSEException e) {
      throw new IOException(e);
    }
    sendJson(
        exchange,
        Map.of("access_token", "opaque", "token_type", "Bearer", "id_token", token.serialize()));
  }

  private static void sendJson(HttpExchange exchange, Map<String, Object> json) throws IOException {
    send(exchange, "application/json", JSONObjectUtils.toJSONString(json));
  }

  private static void send(HttpExchange exchange, String type, String text) throws IOException {
    try (exchange) {
      byte[] body = text.getBytes(UTF_8);
      exchange.getResponseHeaders().set("Content-Type", type);
      exchange.sendResponseHeaders(200, body.length);
      exchange.getResponseBody().write(body);
    }
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
