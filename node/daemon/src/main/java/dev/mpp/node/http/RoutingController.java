package dev.mpp.node.http;

import dev.mpp.core.model.ServiceName;
import dev.mpp.node.http.connection.HttpConnectionLimiter;
import dev.mpp.node.http.login.HttpProblemException;
import io.micronaut.context.annotation.Requires;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.MediaType;
import io.micronaut.http.MutableHttpResponse;
import io.micronaut.http.annotation.Consumes;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Delete;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.PathVariable;
import io.micronaut.http.annotation.Produces;
import io.micronaut.http.annotation.Put;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Lets applications watch a service's routing and take part in the drain phase. Like the load
 * balancer checks, these routes need no credentials on the plain HTTP port, where {@code
 * routing-clients} can restrict them. Over HTTPS they need the viewer role.
 */
@Controller("/routing")
@Requires(beans = RoutingWatchers.class)
@Consumes(MediaType.ALL)
@Produces(MediaType.TEXT_PLAIN)
final class RoutingController {
  private final RoutingWatchers watchers;
  private final Optional<HttpAccessPolicy> access;

  RoutingController(RoutingWatchers watchers, Optional<HttpAccessPolicy> access) {
    this.watchers = watchers;
    this.access = access;
  }

  @Get("/{service}")
  String read(HttpRequest<?> request, @PathVariable("service") String service) {
    authorize(request);
    return watchers.read(parseService(service));
  }

  @Put("/{service}/watchers/{client}")
  CompletableFuture<MutableHttpResponse<String>> watch(
      HttpRequest<?> request,
      @PathVariable("service") String service,
      @PathVariable("client") String client) {
    authorize(request);
    String version = request.getParameters().getFirst("version").orElse("");
    CompletableFuture<String> document =
        watchers.poll(
            parseService(service), client, HttpAccessPolicy.remoteAddress(request), version);
    HttpAccessPolicy.findChannel(request)
        .ifPresent(channel -> HttpConnectionLimiter.exemptLongPoll(channel, document));
    return document.thenApply(body -> HttpResponse.ok(body).header("Connection", "close"));
  }

  @Put("/{service}/watchers/{client}/drained/{hold}")
  MutableHttpResponse<String> acknowledge(
      HttpRequest<?> request,
      @PathVariable("service") String service,
      @PathVariable("client") String client,
      @PathVariable("hold") String hold) {
    authorize(request);
    watchers.acknowledge(parseService(service), client, hold);
    return HttpResponse.noContent();
  }

  @Delete("/{service}/watchers/{client}")
  MutableHttpResponse<String> unregister(
      HttpRequest<?> request,
      @PathVariable("service") String service,
      @PathVariable("client") String client) {
    authorize(request);
    watchers.unregister(parseService(service), client);
    return HttpResponse.noContent();
  }

  private void authorize(HttpRequest<?> request) {
    if (request.isSecure()) {
      access.orElseThrow(HttpProblemException::notFound).authorizeRead(request);
    } else if (!watchers.isAllowed(request.getRemoteAddress().getAddress())) {
      throw HttpProblemException.of(
          HttpStatus.FORBIDDEN,
          HttpAccessPolicy.remoteAddress(request) + " may not use the routing API without a token",
          "add the address to routing-clients in mpp.yml, or use the HTTPS port");
    }
    if (request.getContentLength() > 0 || request.getHeaders().contains("Transfer-Encoding")) {
      throw HttpProblemException.badRequest("send this request without a body");
    }
  }

  private static ServiceName parseService(String name) {
    try {
      return new ServiceName(name);
    } catch (IllegalArgumentException e) {
      throw HttpProblemException.of(HttpStatus.BAD_REQUEST, String.valueOf(e.getMessage()));
    }
  }
}
