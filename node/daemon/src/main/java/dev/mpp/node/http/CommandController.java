package dev.mpp.node.http;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.mpp.access.AccessRole;
import dev.mpp.access.OperatorCommand;
import dev.mpp.json.JsonText;
import dev.mpp.node.http.login.AuthenticatedUser;
import dev.mpp.node.http.login.BrowserSession;
import dev.mpp.node.http.login.HttpAuthenticator;
import dev.mpp.node.http.login.HttpProblemException;
import dev.mpp.proto.v1.OperatorGrpc;
import dev.mpp.proto.v1.OperatorReply;
import dev.mpp.proto.v1.OperatorRequest;
import dev.mpp.proto.v1.OperatorResult;
import io.micronaut.context.annotation.Requires;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.MediaType;
import io.micronaut.http.MutableHttpResponse;
import io.micronaut.http.annotation.Body;
import io.micronaut.http.annotation.Consumes;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Delete;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.PathVariable;
import io.micronaut.http.annotation.Post;
import io.micronaut.scheduling.annotation.ExecuteOn;
import java.io.IOException;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Serves the endpoints that require a user: operator commands and browser sessions. */
@Controller("/api/v1")
@Requires(beans = OperatorGateway.class)
@ExecuteOn(NodeHttpServer.BLOCKING_ROUTES)
final class CommandController {
  /** About ten times the size of the largest command. */
  private static final int MAX_BODY_CHARS = 8_192;

  private static final JsonFactory JSON =
      JsonFactory.builder().enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION).build();

  private final OperatorGateway gateway;
  private final HttpAccessPolicy accessPolicy;

  CommandController(OperatorGateway gateway, HttpAccessPolicy accessPolicy) {
    this.gateway = gateway;
    this.accessPolicy = accessPolicy;
  }

  /** Returns the commands available over HTTP. */
  static Stream<OperatorCommand> httpCommands() {
    return Arrays.stream(OperatorCommand.values())
        .filter(kind -> kind.requiredHttpRole().isPresent());
  }

  /**
   * Authorizes and then executes or previews a command.
   *
   * @param name the command's name as used in URLs
   */
  @Post("/commands/{name}")
  @Consumes(MediaType.ALL)
  HttpResponse<String> executeCommand(
      HttpRequest<?> request, @PathVariable("name") String name, @Nullable @Body String body) {
    Optional<OperatorCommand> kind =
        httpCommands().filter(k -> k.toString().equals(name)).findFirst();
    AuthenticatedUser user =
        accessPolicy.authorizeCommand(
            request, kind.flatMap(OperatorCommand::requiredHttpRole).orElse(AccessRole.VIEWER));
    if (kind.isEmpty()) {
      String available =
          httpCommands().map(OperatorCommand::toString).collect(Collectors.joining(", "));
      throw HttpProblemException.of(
          HttpStatus.NOT_FOUND, "unknown command; available commands: " + available);
    }
    Map<String, Object> arguments = parseBody(request, body);
    boolean dryRun = extractDryRun(request, arguments);
    OperatorRequest operatorRequest = buildRequest(kind.get(), arguments, user.name());
    var call = dryRun ? OperatorGrpc.getPreviewMethod() : OperatorGrpc.getExecuteMethod();
    OperatorReply reply = gateway.invoke(call, operatorRequest);
    if (!dryRun) {
      throwIfRefused(reply.getResultsList());
    }
    return jsonResponse(reply);
  }

  /**
   * Builds an operator request, rejecting unknown arguments.
   *
   * @param arguments the JSON body's values by field name, including the optional {@code reason}
   */
  private static OperatorRequest buildRequest(
      OperatorCommand kind, Map<String, Object> arguments, String user) {
    OperatorRequest.Builder operatorRequest = OperatorRequest.newBuilder().setUser(user);
    Message.Builder commandBuilder = operatorRequest.newBuilderForField(kind.requestField());
    if (!(arguments.getOrDefault("reason", "") instanceof String reason)) {
      throw HttpProblemException.badRequest("reason must be a string");
    }
    operatorRequest.setReason(reason);
    for (var argument : arguments.entrySet()) {
      if (!argument.getKey().equals("reason")) {
        FieldDescriptor field =
            RequestFields.find(commandBuilder, argument.getKey())
                .orElseThrow(() -> unknownArgument(kind));
        RequestFields.set(commandBuilder, field, argument.getValue());
      }
    }
    return operatorRequest.setField(kind.requestField(), commandBuilder.build()).build();
  }

  private static HttpProblemException unknownArgument(OperatorCommand kind) {
    String names =
        kind.requestField().getMessageType().getFields().stream()
            .map(FieldDescriptor::getJsonName)
            .collect(Collectors.joining(", "));
    return HttpProblemException.badRequest(
        "unknown argument: %s accepts %s, reason and dryRun".formatted(kind, names));
  }

  /**
   * Turns refused results into a 409 response.
   *
   * @throws HttpProblemException listing all reasons and any parts that were executed
   */
  private static void throwIfRefused(List<OperatorResult> results) {
    var refused =
        results.stream().filter(a -> a.getOutcome() == OperatorResult.Outcome.REFUSED).toList();
    if (!refused.isEmpty()) {
      var others = results.stream().filter(a -> !refused.contains(a)).toList();
      String done = joinDistinct(others, OperatorResult::getText);
      String detail =
          joinDistinct(refused, OperatorResult::getText)
              + (done.isEmpty() ? "" : "; completed: " + done);
      throw HttpProblemException.of(
          HttpStatus.CONFLICT, detail, joinDistinct(refused, OperatorResult::getRemedy));
    }
  }

  /** Joins the distinct, non-empty texts extracted from the results with semicolons. */
  private static String joinDistinct(
      List<OperatorResult> results, Function<OperatorResult, String> part) {
    Stream<String> texts = results.stream().map(part).filter(text -> !text.isEmpty());
    return texts.distinct().collect(Collectors.joining("; "));
  }

  /**
   * Removes and returns {@code dry_run}. Rejects query parameters and non-boolean values, so that a
   * malformed preview is never executed.
   */
  private static boolean extractDryRun(HttpRequest<?> request, Map<String, Object> arguments) {
    if (!request.getParameters().names().isEmpty()) {
      throw HttpProblemException.badRequest(
          "send all arguments, including dryRun, in the request body");
    }
    String key = arguments.containsKey("dry_run") ? "dry_run" : "dryRun";
    Object value = arguments.getOrDefault(key, false);
    arguments.remove(key);
    if (value instanceof Boolean dryRun) {
      return dryRun;
    }
    throw HttpProblemException.badRequest("\"dryRun\" has to be true or false, without quotes");
  }

  /** Exchanges the {@code token} in the JSON body for a browser session cookie. */
  @Post("/session")
  @Consumes(MediaType.ALL)
  HttpResponse<String> logIn(HttpRequest<?> request, @Nullable @Body String body) {
    accessPolicy.checkMutationOrigin(request);

    String token = String.valueOf(parseBody(request, body).get("token"));
    BrowserSession session =
        accessPolicy.authenticator().createSession(token, HttpAccessPolicy.remoteAddress(request));
    // The new cookie replaces the old one, after which the old session could not be logged out.
    accessPolicy.findSession(request).ifPresent(accessPolicy.authenticator()::endSession);
    return sessionResponse(session).header("Set-Cookie", sessionCookie(request, session));
  }

  /**
   * Returns the current session's user name, role and CSRF token as JSON. Fails if there is no
   * session.
   */
  @Get("/session")
  HttpResponse<String> getSession(HttpRequest<?> request) {
    accessPolicy.authorizeSameOrigin(request);
    return sessionResponse(
        accessPolicy.findSession(request).orElseThrow(HttpAuthenticator::credentialsRequired));
  }

  /** Checks the CSRF token, ends the browser session and clears its cookie. */
  @Delete("/session")
  HttpResponse<String> logOut(HttpRequest<?> request) {
    accessPolicy.checkMutationOrigin(request);
    BrowserSession session =
        accessPolicy.findSession(request).orElseThrow(HttpAuthenticator::credentialsRequired);
    accessPolicy.requireCsrfToken(request, session);
    accessPolicy.authenticator().endSession(session);
    return HttpResponse.<String>noContent().header("Set-Cookie", sessionCookie(request, "", 0));
  }

  private MutableHttpResponse<String> sessionResponse(BrowserSession session) {
    AuthenticatedUser user =
        accessPolicy
            .authenticator()
            .userOf(session)
            .orElseThrow(HttpAuthenticator::credentialsRequired);
    return jsonResponse(
        Map.of("name", user.name(), "role", user.role().toString(), "csrf", session.csrfToken()));
  }

  static MutableHttpResponse<String> jsonResponse(Object value) {
    return HttpResponse.ok(JsonText.of(value)).contentType(MediaType.APPLICATION_JSON);
  }

  /** Returns the Set-Cookie value that establishes the session. */
  static String sessionCookie(HttpRequest<?> request, BrowserSession session) {
    return sessionCookie(request, session.id(), HttpAuthenticator.SESSION_SECONDS);
  }

  /**
   * Returns the {@code Set-Cookie} header value for a session.
   *
   * @param seconds the cookie's lifetime; 0 deletes it
   */
  private static String sessionCookie(HttpRequest<?> request, String value, int seconds) {
    return "%s=%s; Path=/; Max-Age=%d; HttpOnly; SameSite=Strict%s"
        .formatted(
            HttpAccessPolicy.cookieName(request, HttpAccessPolicy.SESSION_COOKIE),
            value,
            seconds,
            request.isSecure() ? "; Secure" : "");
  }

  /**
   * Parses a flat JSON object of strings, booleans and integers.
   *
   * @throws HttpProblemException for any other body, without echoing its content
   */
  private static Map<String, Object> parseBody(HttpRequest<?> request, @Nullable String body) {
    if (request.getContentType().filter(MediaType.APPLICATION_JSON_TYPE::matches).isEmpty()) {
      throw HttpProblemException.of(
          HttpStatus.UNSUPPORTED_MEDIA_TYPE, "send JSON, with Content-Type: application/json");
    }
    String text = body == null ? "" : body;
    if (text.length() > MAX_BODY_CHARS) {
      throw HttpProblemException.of(
          HttpStatus.REQUEST_ENTITY_TOO_LARGE,
          "the request body is limited to " + MAX_BODY_CHARS + " characters");
    }
    Map<String, Object> arguments = new LinkedHashMap<>();
    try (JsonParser json = JSON.createParser(text)) {
      boolean valid = json.nextToken() == JsonToken.START_OBJECT;
      while (valid && json.nextToken() == JsonToken.FIELD_NAME) {
        String name = json.currentName();
        switch (json.nextToken()) {
          case VALUE_TRUE, VALUE_FALSE -> arguments.put(name, json.getBooleanValue());
          case VALUE_NUMBER_INT -> arguments.put(name, json.getLongValue());
          case VALUE_STRING -> arguments.put(name, json.getText());
          default -> valid = false;
        }
      }
      if (valid && json.currentToken() == JsonToken.END_OBJECT && json.nextToken() == null) {
        return arguments;
      }
    } catch (IOException e) {
      // The parser's message would echo the request body.
    }
    throw HttpProblemException.badRequest(
        "the body must be one JSON object with string, integer or boolean values");
  }
}
