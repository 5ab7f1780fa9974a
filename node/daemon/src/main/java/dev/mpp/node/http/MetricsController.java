package dev.mpp.node.http;

import io.micronaut.context.annotation.Requires;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import io.micronaut.scheduling.annotation.ExecuteOn;

/** Serves {@code /metrics} in the Prometheus text format. */
@Controller("/metrics")
@Requires(beans = NodeMetrics.class)
final class MetricsController {
  private final NodeMetrics metrics;

  MetricsController(NodeMetrics metrics) {
    this.metrics = metrics;
  }

  /**
   * Returns the node's metrics in Prometheus text format. Available only on the plain HTTP port.
   */
  @Get(produces = "text/plain; version=0.0.4; charset=utf-8")
  @ExecuteOn(NodeHttpServer.BLOCKING_ROUTES)
  String metrics(HttpRequest<?> request) {
    HttpAccessPolicy.requirePlaintextPort(request);
    return metrics.scrape();
  }
}
