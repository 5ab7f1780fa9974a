package dev.mpp.node.http;

import dev.mpp.node.http.login.HttpProblemException;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.annotation.RequestFilter;
import io.micronaut.http.annotation.ServerFilter;
import io.micronaut.scheduling.annotation.ExecuteOn;
import io.micronaut.web.router.RouteAttributes;
import java.util.function.IntSupplier;

/**
 * Refuses requests for blocking routes while too many are waiting. The connection limit does not
 * bound them, because a request outlives a client that disconnects. Runs on the HTTP event loops.
 */
@ServerFilter(ServerFilter.MATCH_ALL_PATTERN)
final class BacklogFilter {
  static final int MAX_QUEUED_REQUESTS = 256;

  /** The number of requests that wait for a thread. */
  record Backlog(IntSupplier size) {}

  private final Backlog backlog;

  BacklogFilter(Backlog backlog) {
    this.backlog = backlog;
  }

  @RequestFilter
  void refuseIfFull(HttpRequest<?> request) {
    if (backlog.size().getAsInt() >= MAX_QUEUED_REQUESTS
        && RouteAttributes.getRouteInfo(request)
            .filter(route -> route.getAnnotationMetadata().hasAnnotation(ExecuteOn.class))
            .isPresent()) {
      throw HttpProblemException.of(
          HttpStatus.SERVICE_UNAVAILABLE,
          "too many requests are waiting",
          "try again, or use another node");
    }
  }
}
