package dev.mpp.node.http;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.mpp.core.model.ServiceName;
import dev.mpp.json.NotableEvent;
import dev.mpp.node.http.login.HttpProblemException;
import dev.mpp.proto.v1.Dashboards;
import dev.mpp.proto.v1.History;
import dev.mpp.proto.v1.HistoryRequest;
import dev.mpp.proto.v1.JournalRequest;
import dev.mpp.proto.v1.NameServers;
import dev.mpp.proto.v1.OperatorGrpc;
import dev.mpp.proto.v1.PromotionBlockersRequest;
import dev.mpp.proto.v1.StatusRequest;
import dev.mpp.proto.v1.Timeline;
import io.grpc.MethodDescriptor;
import io.micronaut.context.annotation.Requires;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.MediaType;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Header;
import io.micronaut.http.annotation.PathVariable;
import io.micronaut.scheduling.annotation.ExecuteOn;
import java.io.InputStream;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.reactivestreams.Publisher;

/**
 * Serves the read-only operator API and additional dashboard data under {@code /api/v1}. See
 * docs/reference/http-api.md.
 */
@Controller("/api/v1")
@Requires(beans = OperatorGateway.class)
@ExecuteOn(NodeHttpServer.BLOCKING_ROUTES)
final class ApiController {

  /**
   * A GET endpoint.
   *
   * @param defaultRequest the request without query parameters; each field may be set by a
   *     parameter
   * @param replyPrototype an empty reply that identifies the response type
   */
  record QueryEndpoint<Q extends Message>(
      String summary,
      Q defaultRequest,
      Message replyPrototype,
      BiFunction<Q, HttpRequest<?>, Message> handler) {

    /**
     * Converts the URL parameters to a protobuf request and returns the handler's reply. Unknown
     * parameters yield HTTP 400.
     */
    Message handle(HttpRequest<?> request) {
      Message.Builder builder = defaultRequest.toBuilder();
      for (Map.Entry<String, List<String>> parameter : request.getParameters()) {
        FieldDescriptor field =
            RequestFields.find(builder, parameter.getKey())
                .orElseThrow(
                    () ->
                        HttpProblemException.badRequest(
                            "unknown parameter; valid parameters are: " + describeParameters()));
        String text = String.join(",", parameter.getValue());
        RequestFields.set(builder, field, field.isRepeated() ? splitAtCommas(text) : text);
      }
      @SuppressWarnings("unchecked") // The builder yields the request's own type.
      Q query = (Q) builder.build();
      return handler.apply(query, request);
    }

    private String describeParameters() {
      return defaultRequest.getDescriptorForType().getFields().stream()
          .map(FieldDescriptor::getJsonName)
          .collect(Collectors.joining(", ", "", " (docs/reference/http-api.md)"));
    }

    private static List<String> splitAtCommas(String text) {
      return text.isEmpty() ? List.of() : List.of(text.split(","));
    }
  }

  private final OperatorGateway gateway;
  private final HttpAccessPolicy accessPolicy;
  private final ServerSentEvents events;
  private final Map<String, QueryEndpoint<?>> endpoints = new LinkedHashMap<>();

  ApiController(
      OperatorGateway gateway, HttpAccessPolicy accessPolicy, DashboardData dashboardData) {
    this.accessPolicy = accessPolicy;
    this.gateway = gateway;
    this.events = new ServerSentEvents(gateway);
    registerRpc("status", "Get the deployment status", OperatorGrpc.getGetStatusMethod());
    registerRpc(
        "why-not",
        "List a site's promotion blockers",
        OperatorGrpc.getListPromotionBlockersMethod());
    registerRpc("plan", "Predict the effect of losing sites", OperatorGrpc.getPlanFailoverMethod());
    registerRpc("ready", "Check failover readiness", OperatorGrpc.getCheckReadinessMethod());
    registerRpc(
        "checkpoints", "List this site's checkpoints", OperatorGrpc.getListCheckpointsMethod());
    registerRpc(
        "timings",
        "Get the phases of recent failovers and switchovers",
        OperatorGrpc.getGetMeasuredTimingsMethod());
    registerRpc("journal", "Read this node's journal", OperatorGrpc.getReadJournalMethod());
    endpoints.put(
        "timeline",
        new QueryEndpoint<>(
            "List recent notable events",
            JournalRequest.newBuilder().setNewest(true).setMax(1000).build(),
            Timeline.getDefaultInstance(),
            (query, http) -> timeline(query)));
    endpoints.put(
        "history",
        new QueryEndpoint<>(
            "Get a service's recent commit rate, ACK wait, lag and predicted failover time",
            HistoryRequest.getDefaultInstance(),
            History.getDefaultInstance(),
            (query, http) ->
                dashboardData
                    .history()
                    .apply(findService(query.getService()), query.getSeconds())));
    registerParameterless(
        "name-servers",
        "Get each name server's current answers",
        NameServers.getDefaultInstance(),
        http -> dashboardData.nameServers().get());
    registerParameterless(
        "dashboards",
        "List the other sites' dashboard URLs",
        Dashboards.getDefaultInstance(),
        http -> dashboards(dashboardData.peerUrls(http.isSecure())));
  }

  /**
   * Exposes a unary RPC as an HTTP query endpoint.
   *
   * @param summary its description in the OpenAPI document
   */
  private <Q extends Message, R extends Message> void registerRpc(
      String path, String summary, MethodDescriptor<Q, R> call) {
    // Parsing empty input yields the default message.
    Q defaultRequest = call.parseRequest(InputStream.nullInputStream());
    R replyPrototype = call.parseResponse(InputStream.nullInputStream());
    endpoints.put(
        path,
        new QueryEndpoint<>(
            summary, defaultRequest, replyPrototype, (q, http) -> gateway.invoke(call, q)));
  }

  /**
   * Registers an HTTP query endpoint without parameters.
   *
   * @param summary its description in the OpenAPI document
   * @param replyPrototype a message of the reply type, used for the schema
   */
  private void registerParameterless(
      String path,
      String summary,
      Message replyPrototype,
      Function<HttpRequest<?>, Message> handler) {
    Message emptyRequest = StatusRequest.getDefaultInstance();
    endpoints.put(
        path,
        new QueryEndpoint<>(
            summary, emptyRequest, replyPrototype, (q, http) -> handler.apply(http)));
  }

  /** Resolves a service name by the operator API's rules, which yield HTTP 400 for a wrong name. */
  private ServiceName findService(String name) {
    var request = PromotionBlockersRequest.newBuilder().setService(name).build();
    return new ServiceName(
        gateway.invoke(OperatorGrpc.getListPromotionBlockersMethod(), request).getService());
  }

  /** Reads a page of the journal and groups its entries into notable events. */
  private Timeline timeline(JournalRequest query) {
    var page = gateway.invoke(OperatorGrpc.getReadJournalMethod(), query);
    Timeline.Builder builder = Timeline.newBuilder().setSite(page.getSite());
    for (NotableEvent n : NotableEvent.of(page.getEntriesList())) {
      builder
          .addEventsBuilder()
          .setSequence(n.entry().getSequence())
          .setWallMillis(n.entry().getWallMillis())
          .setService(n.entry().getService())
          .setEpoch(n.entry().getEpoch())
          .setWriteOutage(!n.entry().getDataLoss().isEmpty())
          .addSummary(n.summary())
          .addAllEntries(n.relatedEntries())
          .addEntries(n.entry());
    }
    return builder.build();
  }

  /**
   * Builds the list of dashboard links.
   *
   * @param urls each site's base URL without a trailing slash, by site name
   */
  private static Dashboards dashboards(Map<String, String> urls) {
    Dashboards.Builder builder = Dashboards.newBuilder();
    urls.forEach((site, url) -> builder.addDashboardsBuilder().setSite(site).setUrl(url + "/"));
    return builder.build();
  }

  /**
   * Answers a read-only query.
   *
   * @param question the endpoint's path segment
   */
  @Get("/{question}")
  HttpResponse<String> query(HttpRequest<?> request, @PathVariable("question") String question) {
    accessPolicy.authorizeRead(request);
    QueryEndpoint<?> endpoint = endpoints.get(question);
    if (endpoint == null) {
      String available = String.join(", ", endpoints.keySet());
      throw HttpProblemException.of(
          HttpStatus.NOT_FOUND, "unknown endpoint; available endpoints: " + available);
    }
    return CommandController.jsonResponse(endpoint.handle(request));
  }

  @Get("/openapi.json")
  HttpResponse<String> openApiDocument(HttpRequest<?> request) {
    accessPolicy.authorizeRead(request);
    return CommandController.jsonResponse(OpenApi.of("/api/v1", endpoints));
  }

  /**
   * Streams new journal entries and the status once a second.
   *
   * @param lastEventId the last entry that the browser received before reconnecting
   */
  @Get(value = "/events", produces = MediaType.TEXT_EVENT_STREAM)
  Publisher<String> events(
      HttpRequest<?> request,
      @Header(name = "Last-Event-ID", defaultValue = "-1") long lastEventId) {
    return events.openStream(accessPolicy.authorizeStream(request), lastEventId);
  }
}
