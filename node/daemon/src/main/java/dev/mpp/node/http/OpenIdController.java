package dev.mpp.node.http;

import dev.mpp.access.AccessToken;
import dev.mpp.node.http.login.BrowserSession;
import dev.mpp.node.http.login.HttpProblemException;
import dev.mpp.node.http.login.OpenIdProvider;
import io.micronaut.context.annotation.Requires;
import io.micronaut.http.HttpHeaders;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.QueryValue;
import io.micronaut.scheduling.annotation.ExecuteOn;
import java.net.URI;
import java.util.Optional;

/** Redirects a browser to the OpenID provider and creates a session when it returns. */
@Controller("/api/v1/session/openid")
@Requires(beans = OpenIdProvider.class)
@ExecuteOn(NodeHttpServer.BLOCKING_ROUTES)
final class OpenIdController {
  private static final String LOGIN_COOKIE = "mpp-login";
  private static final int LOGIN_TIMEOUT_SECONDS = 600;

  private final OpenIdProvider provider;
  private final HttpAccessPolicy accessPolicy;

  OpenIdController(OpenIdProvider provider, HttpAccessPolicy accessPolicy) {
    this.provider = provider;
    this.accessPolicy = accessPolicy;
  }

  /**
   * Redirects the browser to the OpenID provider and sets a short-lived cookie that ties the
   * callback to this login.
   */
  @Get
  HttpResponse<String> beginLogin(HttpRequest<?> request) {
    accessPolicy.authorizeSameOrigin(request);
    return redirectToProvider(request, AccessToken.generateSecret());
  }

  private HttpResponse<String> redirectToProvider(HttpRequest<?> request, String secret) {
    return HttpResponse.<String>seeOther(provider.authorizationUri(secret, callbackUri(request)))
        .header(HttpHeaders.SET_COOKIE, loginCookie(request, secret, LOGIN_TIMEOUT_SECONDS));
  }

  /**
   * Completes the login and sets the session cookie.
   *
   * @param error sent by the provider instead of a code if authentication failed
   */
  @Get("/back")
  HttpResponse<String> handleCallback(
      HttpRequest<?> request,
      @QueryValue(value = "state", defaultValue = "") String state,
      @QueryValue(value = "code", defaultValue = "") String code,
      @QueryValue(value = "error", defaultValue = "") String error) {
    accessPolicy.authorizePage(request);
    Optional<String> retrySecret =
        HttpAccessPolicy.findCookie(request, LOGIN_COOKIE)
            .flatMap(secret -> provider.findSecretForRetry(secret, state, error));
    if (retrySecret.isPresent()) {
      return redirectToProvider(request, retrySecret.get());
    }
    if (!error.isEmpty()) {
      throw HttpProblemException.of(
          HttpStatus.FORBIDDEN,
          "the OpenID provider denied the login",
          "log in again, or use a token from mpp token add");
    }
    String secret =
        HttpAccessPolicy.findCookie(request, LOGIN_COOKIE)
            .orElseThrow(OpenIdProvider::loginNotStarted);
    BrowserSession session =
        accessPolicy
            .authenticator()
            .createSession(provider.completeLogin(secret, callbackUri(request), state, code));
    return HttpResponse.<String>seeOther(URI.create("/"))
        .header(HttpHeaders.SET_COOKIE, loginCookie(request, "", 0))
        .header(HttpHeaders.SET_COOKIE, CommandController.sessionCookie(request, session));
  }

  /** Builds the redirect URI from the host name that the browser used. */
  private static URI callbackUri(HttpRequest<?> request) {
    String scheme = request.isSecure() ? "https://" : "http://";
    String host = request.getHeaders().get(HttpHeaders.HOST);
    try {
      if (host != null && !host.isBlank()) {
        return URI.create(scheme + host + "/api/v1/session/openid/back");
      }
    } catch (IllegalArgumentException e) {
      // The Host header is malformed.
    }
    throw HttpProblemException.badRequest("the Host header is missing or invalid");
  }

  /**
   * Returns the {@code Set-Cookie} value for a login in progress. Uses SameSite=Lax, unlike the
   * session cookie, so that it is sent on the provider's redirect.
   *
   * @param seconds the cookie's lifetime; 0 deletes it
   */
  private static String loginCookie(HttpRequest<?> request, String secret, int seconds) {
    return "%s=%s; Path=/api/v1/session/openid; Max-Age=%d; HttpOnly; SameSite=Lax%s"
        .formatted(
            HttpAccessPolicy.cookieName(request, LOGIN_COOKIE),
            secret,
            seconds,
            request.isSecure() ? "; Secure" : "");
  }
}
