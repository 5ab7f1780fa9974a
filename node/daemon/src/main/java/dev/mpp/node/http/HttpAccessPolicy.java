package dev.mpp.node.http;

import dev.mpp.access.AccessRole;
import dev.mpp.core.model.HostName;
import dev.mpp.node.http.login.AuthenticatedUser;
import dev.mpp.node.http.login.BrowserSession;
import dev.mpp.node.http.login.HttpAuthenticator;
import dev.mpp.node.http.login.HttpProblemException;
import dev.mpp.tls.CertificateIdentity;
import dev.mpp.tls.SiteTls;
import io.micronaut.http.HttpHeaders;
import io.micronaut.http.HttpMethod;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpRequestWrapper;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.cookie.Cookie;
import io.micronaut.http.server.netty.NettyHttpRequest;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import java.net.InetAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Access control for the HTTP API and the dashboard, registered as a bean. Checks throw {@link
 * HttpProblemException} on denial.
 *
 * <pre>
 *            plaintext from this host   TLS from anywhere
 * the page   anyone                     anyone, in order to log in
 * reads      anyone                     viewer
 * commands   operator or admin          operator or admin
 * </pre>
 *
 * <p>Remote plaintext requests are always denied; {@code ssh -L} counts as local.
 *
 * @param allowLocalPlaintext whether the plaintext column applies at all
 */
public record HttpAccessPolicy(boolean allowLocalPlaintext, HttpAuthenticator authenticator) {
  static final String SESSION_COOKIE = "mpp-session";
  static final String CSRF_HEADER = "X-CSRF-Token";
  private static final String FETCH_SITE = "Sec-Fetch-Site";
  private static final String BEARER = "Bearer ";
  private static final Pattern IP_LITERAL = Pattern.compile("[0-9.]+|\\[[0-9a-f:.]+]");
  private static final Pattern HOST_PORT = Pattern.compile(":([0-9]{1,5})$");

  private static final Set<HttpMethod> SAFE_METHODS = Set.of(HttpMethod.GET, HttpMethod.HEAD);

  /** The Sec-Fetch-Site values of the dashboard's own requests and of a manually entered URL. */
  private static final Set<String> TRUSTED_FETCH_SITES = Set.of("same-origin", "none");

  /**
   * Allows static content over TLS, or in plaintext from this host.
   *
   * @throws HttpProblemException if denied, with the remedy
   */
  void authorizePage(HttpRequest<?> request) {
    if (request.isSecure()) {
      return; // DNS rebinding would require a certificate for the attacker's name.
    }
    if (!allowLocalPlaintext) {
      throw HttpProblemException.notFound();
    }
    InetAddress remote = request.getRemoteAddress().getAddress();
    InetAddress local = request.getServerAddress().getAddress();
    if (!remote.isLoopbackAddress() && !remote.equals(local)) {
      String endpoint =
          HostName.bracketed(local.getHostAddress()) + ":" + request.getServerAddress().getPort();
      throw forbidden(
          ("plain HTTP access is limited to the node's own host: ssh -L 7480:%s HOST,"
                  + " then http://localhost:7480/")
              .formatted(endpoint));
    }
    String host = request.getHeaders().get(HttpHeaders.HOST);
    if (host != null && !isRebindingSafeHost(host)) {
      throw forbidden(
          "use localhost or an IP address; host names are rejected to prevent DNS rebinding");
    }
  }

  /**
   * Restricts checks, health and metrics to the plaintext port, which serves the site's network.
   */
  static void requirePlaintextPort(HttpRequest<?> request) {
    if (request.isSecure()) {
      throw HttpProblemException.of(
          HttpStatus.NOT_FOUND,
          "checks, health and metrics are served only on the plain HTTP port");
    }
  }

  /** Allows a same-origin read, requiring authentication over TLS. */
  void authorizeRead(HttpRequest<?> request) {
    authorizeSameOrigin(request);
    if (request.isSecure()) {
      var unused = authenticate(request);
    }
  }

  boolean canRead(HttpRequest<?> request) {
    try {
      authorizeRead(request);
      return true;
    } catch (HttpProblemException refused) {
      return false;
    }
  }

  /**
   * Returns whether a browser sent the request from another origin, even within the same domain.
   */
  static boolean isCrossOrigin(HttpRequest<?> request) {
    String fetchSite = request.getHeaders().get(FETCH_SITE);
    return fetchSite != null && !TRUSTED_FETCH_SITES.contains(fetchSite);
  }

  /**
   * Authorizes an event stream.
   *
   * @return a check that turns false once the token is revoked or the session ends
   */
  BooleanSupplier authorizeStream(HttpRequest<?> request) {
    Optional<String> session = findSession(request).map(BrowserSession::id);
    authorizeRead(request);
    if (!request.isSecure()) {
      return () -> true;
    }
    String header = request.getHeaders().get(HttpHeaders.AUTHORIZATION);
    if (header != null) {
      return () -> authenticator.isValidToken(bearerToken(header));
    }
    return session.isEmpty()
        ? () -> true // A client certificate is checked when it connects.
        : () -> authenticator.findSession(session.get()).flatMap(authenticator::userOf).isPresent();
  }

  /**
   * Returns the token from an Authorization header, or an empty string if the scheme is not Bearer.
   */
  private static String bearerToken(String authorization) {
    return authorization.startsWith(BEARER) ? authorization.substring(BEARER.length()).strip() : "";
  }

  /**
   * Rejects cross-origin requests that change state, including logins.
   *
   * @throws HttpProblemException if denied, with the remedy
   */
  void checkMutationOrigin(HttpRequest<?> request) {
    authorizeSameOrigin(request);
    String origin = request.getHeaders().get(HttpHeaders.ORIGIN);
    String host = request.getHeaders().get(HttpHeaders.HOST);
    String expectedOriginSuffix = "://" + String.valueOf(host).toLowerCase(Locale.ROOT);
    if (origin != null
        && (host == null || !origin.toLowerCase(Locale.ROOT).endsWith(expectedOriginSuffix))) {
      throw crossOriginError();
    }
  }

  /** Checks a command's origin and role, and returns the authenticated user. */
  AuthenticatedUser authorizeCommand(HttpRequest<?> request, AccessRole requiredRole) {
    checkMutationOrigin(request);
    AuthenticatedUser user = authenticate(request);
    if (!user.role().allows(requiredRole)) {
      throw forbidden(
          "%s has the role %s, but this command requires %s"
              .formatted(user.name(), user.role(), requiredRole));
    }
    return user;
  }

  /**
   * Authenticates by the first credential present: bearer token, session or operator certificate.
   */
  private AuthenticatedUser authenticate(HttpRequest<?> request) {
    String header = request.getHeaders().get(HttpHeaders.AUTHORIZATION);
    if (header != null) {
      return authenticator.authenticate(bearerToken(header), remoteAddress(request));
    }
    Optional<BrowserSession> session = findSession(request);
    if (session.isPresent()) {
      requireCsrfToken(request, session.get());
      return authenticator
          .userOf(session.get())
          .orElseThrow(HttpAuthenticator::credentialsRequired);
    }
    return userFromCertificate(request).orElseThrow(HttpAuthenticator::credentialsRequired);
  }

  /** Returns the session identified by the request's cookie. */
  Optional<BrowserSession> findSession(HttpRequest<?> request) {
    return findCookie(request, SESSION_COOKIE).flatMap(authenticator::findSession);
  }

  /**
   * Returns the cookie's value. A blank cookie is treated as absent, since it cannot serve as a
   * secret.
   */
  static Optional<String> findCookie(HttpRequest<?> request, String name) {
    return request
        .getCookies()
        .findCookie(cookieName(request, name))
        .map(Cookie::getValue)
        .filter(v -> !v.isBlank());
  }

  /**
   * Appends the port that the browser used to a cookie's name. Browsers keep cookies by host, not
   * by port (RFC 6265, section 8.5), so SSH tunnels to two nodes would overwrite each other's
   * cookies.
   */
  static String cookieName(HttpRequest<?> request, String name) {
    Matcher port = HOST_PORT.matcher(String.valueOf(request.getHeaders().get(HttpHeaders.HOST)));
    return port.find() ? name + "-" + port.group(1) : name;
  }

  /**
   * Requires the CSRF token for unsafe methods. Browsers send cookies automatically, but only the
   * dashboard knows this token.
   */
  void requireCsrfToken(HttpRequest<?> request, BrowserSession session) {
    String header = request.getHeaders().get(CSRF_HEADER);
    if (!SAFE_METHODS.contains(request.getMethod())
        && (header == null || !MessageDigest.isEqual(bytes(header), bytes(session.csrfToken())))) {
      throw forbidden("the header " + CSRF_HEADER + " is missing or wrong: load the page again");
    }
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  /** An operator certificate grants the admin role, as it already allows every CLI command. */
  private static Optional<AuthenticatedUser> userFromCertificate(HttpRequest<?> request) {
    SslHandler tls =
        findChannel(request).map(channel -> channel.pipeline().get(SslHandler.class)).orElse(null);
    if (!request.isSecure() || tls == null) {
      return Optional.empty();
    }
    return SiteTls.findPeerIdentity(tls.engine().getSession())
        .filter(identity -> identity.role() == CertificateIdentity.Role.OPERATOR)
        .map(identity -> new AuthenticatedUser(identity.name(), AccessRole.ADMIN));
  }

  /** Returns the connection on which the request arrived. */
  static Optional<Channel> findChannel(HttpRequest<?> request) {
    HttpRequest<?> inner = request;
    while (inner instanceof HttpRequestWrapper<?> outer) {
      inner = outer.getDelegate();
    }
    return inner instanceof NettyHttpRequest<?> netty
        ? Optional.of(netty.getChannelHandlerContext().channel())
        : Optional.empty();
  }

  static String remoteAddress(HttpRequest<?> request) {
    return request.getRemoteAddress().getAddress().getHostAddress();
  }

  /** Like {@link #authorizePage}, but also rejects cross-origin requests. */
  void authorizeSameOrigin(HttpRequest<?> request) {
    authorizePage(request);
    if (isCrossOrigin(request)) {
      throw crossOriginError();
    }
  }

  private static HttpProblemException crossOriginError() {
    return forbidden("cross-origin requests are not allowed: open this address directly");
  }

  private static HttpProblemException forbidden(String message) {
    return HttpProblemException.of(HttpStatus.FORBIDDEN, message);
  }

  /**
   * Returns whether the Host header names localhost or an IP literal. With any other name, a
   * foreign page could read responses through DNS rebinding.
   */
  private static boolean isRebindingSafeHost(String host) {
    try {
      String name = new URI("http://" + host).getHost();
      return name != null
          && (name.equalsIgnoreCase("localhost")
              || IP_LITERAL.matcher(name.toLowerCase(Locale.ROOT)).matches());
    } catch (URISyntaxException e) {
      return false;
    }
  }
}
