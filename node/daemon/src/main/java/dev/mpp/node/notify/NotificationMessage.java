package dev.mpp.node.notify;

import dev.mpp.core.model.FaultCode;
import dev.mpp.core.text.ElapsedTime;
import dev.mpp.json.JsonText;
import dev.mpp.node.notify.Notification.Details;
import dev.mpp.node.notify.Notification.Phase;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * One delivery to a target. It usually contains one event, or several if they coincide.
 *
 * @param site the sending site
 */
record NotificationMessage(String deployment, String site, List<Notification> notifications) {
  private static final DateTimeFormatter LOCAL_TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss z");

  /** Further events are only counted. */
  static final int MAX_LISTED_EVENTS = 20;

  /** Returns the ID of the newest event. */
  String id() {
    return notifications.getLast().id(deployment);
  }

  /** Returns the one-line summary. */
  String headline() {
    Notification first = notifications.getFirst();
    return notifications.size() == 1
        ? first.headline()
        : notifications.size() + " events, the first: " + first.headline();
  }

  boolean reportsNewProblem() {
    return notifications.stream().anyMatch(notification -> notification.phase() == Phase.BEGINS);
  }

  /** Returns an event's labeled details in display order. */
  static Map<String, String> facts(Notification notification) {
    Details details = notification.details();
    Map<String, String> facts = new LinkedHashMap<>();
    details.from().ifPresent(f -> facts.put("From", f));
    details.to().ifPresent(t -> facts.put("To", t));
    details.reason().ifPresent(r -> facts.put("Reason", r));
    details
        .interruptionMillis()
        .ifPresent(i -> facts.put("Write outage", "about " + ElapsedTime.formatMillis(i)));
    details.writesAtRisk().ifPresent(r -> facts.put("Data", r));
    details.epoch().ifPresent(e -> facts.put("Epoch", e.toString()));
    facts.put(
        "Since",
        LOCAL_TIME.format(
            Instant.ofEpochMilli(notification.wallMillis()).atZone(ZoneId.systemDefault())));
    facts.put("Diagnostic command", notification.topic().diagnosticCommand());
    notification.faultCode().ifPresent(code -> facts.put("Fault code", code.externalName()));

    notification.runbook().ifPresent(runbook -> facts.put("Runbook", runbook));
    return facts;
  }

  /** Formats the message as multi-line text for people. */
  String toPlainText() {
    StringBuilder text = new StringBuilder();
    for (Notification notification : notifications.stream().limit(MAX_LISTED_EVENTS).toList()) {
      text.append(notification.headline()).append('\n');
      facts(notification).forEach((fact, value) -> text.append("  " + fact + ": " + value + "\n"));
      text.append('\n');
    }
    int more = notifications.size() - MAX_LISTED_EVENTS;
    return text
        + (more > 0 ? "and " + more + " more: mpp journal --since 15m\n\n" : "")
        + "Sent by MPP at %s, deployment %s\n".formatted(site, deployment);
  }

  /** Formats the message as single-line JSON. */
  String toJson() {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("id", id());
    json.put("deployment", deployment);
    json.put("site", site);
    json.put("headline", headline());
    json.put("events", notifications.stream().map(this::toEventJson).toList());
    return JsonText.of(json);
  }

  /**
   * Returns the notification's JSON fields. Empty optional values are omitted when the map is
   * serialized.
   */
  private Map<String, Object> toEventJson(Notification notification) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("id", notification.id(deployment));
    json.put("incident", notification.incidentId(deployment));
    json.put("event", notification.kind());
    json.put("phase", externalName(notification.phase()));
    json.put("service", notification.service());
    json.put("headline", notification.headline());
    json.put("fault_code", notification.faultCode().map(FaultCode::externalName));
    json.put(
        "severity",
        notification.faultCode().map(code -> code.severity().name().toLowerCase(Locale.ROOT)));
    json.put("runbook", notification.runbook());
    json.put("from", notification.details().from());
    json.put("to", notification.details().to());
    json.put("epoch", notification.details().epoch());
    json.put("reason", notification.details().reason());
    json.put("interruption_ms", notification.details().interruptionMillis());
    json.put("writes_at_risk", notification.details().writesAtRisk());
    json.put("diagnostic_command", notification.topic().diagnosticCommand());
    json.put("since_at_ms", notification.wallMillis());
    json.put("event_count", notification.eventCount());
    return json;
  }

  /** Returns the constant's name as written in {@code mpp.yml}. */
  static String externalName(Enum<?> constant) {
    return constant.toString().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
