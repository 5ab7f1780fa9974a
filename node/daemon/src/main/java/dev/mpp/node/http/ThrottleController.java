package dev.mpp.node.http;

import dev.mpp.core.model.ServiceName;
import io.micronaut.context.annotation.Requires;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.MediaType;
import io.micronaut.http.MutableHttpResponse;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.PathVariable;
import io.micronaut.http.annotation.Produces;

/** Serves {@link ThrottleCheck} for GET and HEAD requests. */
@Controller("/check/throttle")
@Requires(beans = ThrottleCheck.class)
@Produces(MediaType.TEXT_PLAIN)
final class ThrottleController {
  private final ThrottleCheck check;

  ThrottleController(ThrottleCheck check) {
    this.check = check;
  }

  /**
   * Answers with HTTP 200 if a batch job may write, 429 if the predicted failover time is too high
   * or unknown, 503 if there is no prediction, or 404 if there is no such service.
   */
  @Get("/{service}")
  MutableHttpResponse<String> check(
      HttpRequest<?> request, @PathVariable("service") String service) {
    HttpAccessPolicy.requirePlaintextPort(request);
    ServiceName name;
    try {
      name = new ServiceName(service);
    } catch (IllegalArgumentException e) {
      return HttpResponse.notFound("WAIT " + e.getMessage() + "\n");
    }
    ThrottleCheck.Answer answer = check.evaluate(name);
    return HttpResponse.<String>status(answer.status()).body(answer.line() + "\n");
  }
}
