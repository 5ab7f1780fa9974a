package dev.mpp.node.notify;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mpp.core.model.FaultCode;
import dev.mpp.core.text.PlainText;
import dev.mpp.json.JsonText;
import dev.mpp.node.config.NotifyConfig;
import dev.mpp.node.config.NotifyConfig.Encryption;
import dev.mpp.node.config.NotifyConfig.Mail;
import dev.mpp.node.config.NotifyConfig.Target;
import dev.mpp.node.config.Secret;
import dev.mpp.node.config.yaml.AddressSyntax;
import dev.mpp.node.hook.HookProcess;
import dev.mpp.node.notify.Notification.Phase;
import dev.mpp.tls.ClientSslContexts;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import javax.net.ssl.SSLException;
import org.apache.commons.net.smtp.AuthenticatingSMTPClient;
import org.apache.commons.net.smtp.AuthenticatingSMTPClient.AUTH_METHOD;
import org.apache.commons.net.smtp.SMTPReply;

/**
 * Creates the delivery channels for notification targets: webhooks, chat and pager services
 * (webhooks with a {@link Template}), external commands and email. HTTP clients are created on
 * demand and shared. Thread-safe.
 */
final class NotificationChannels implements AutoCloseable {
  /**
   * A webhook receiver's JSON templates for a message, each of its events and each fact of an
   * event. {@code $name} is replaced with that value as JSON.
   */
  private enum Template {
    /** Slack's incoming webhooks, which Mattermost and Rocket.Chat understand too. */
    SLACK(
        """
        {"text": $headline, "mrkdwn": false, "attachments": [$events]}""",
        """
        {"fallback": $event, "color": $colour, "title": $event, "fields": [$facts]}""",
        """
        {"title": $fact, "value": $value, "short": false}"""),
    /** An Adaptive Card for the workflow "Post to a channel when a webhook request is received". */
    TEAMS(
        """
        {"type": "message", "attachments": [
          {"contentType": "application/vnd.microsoft.card.adaptive", "content":
            {"$schema": "http://adaptivecards.io/schemas/adaptive-card.json",
             "type": "AdaptiveCard", "version": "1.4", "body": [$events]}}]}""",
        """
        {"type": "TextBlock", "text": $event, "weight": "bolder", "wrap": true},
        {"type": "FactSet", "facts": [$facts]}""",
        """
        {"title": $fact, "value": $value}"""),
    /**
     * One request per event. The end of a condition resolves the incident that its start triggered.
     */
    PAGERDUTY(
        "",
        """
        {"routing_key": $key, "event_action": $action, "dedup_key": $incident, "payload":
          {"summary": $event, "source": $source, "severity": $severity, "timestamp": $time,
           "class": $kind, "group": $deployment, "custom_details": {$facts}}}""",
        "$fact: $value");

    private static final Pattern PLACEHOLDER = Pattern.compile("\\$(?!schema)([a-z]+)");

    /** Where a backslash keeps CommonMark, or a card's date function, from interpreting text. */
    private static final Pattern MARKDOWN =
        Pattern.compile(
            "(?m)(?=[\\\\*_`~\\[\\]]|<\\S*[:@]|&#?\\w+;)|(?<=\\{)(?=\\{)"
                + "|^ *(?=[-+#>])|^ *\\d+(?=[.)] )");

    /** Where Mattermost and Rocket.Chat, which have no escapes, would see a link or a mention. */
    private static final Pattern LINK_OR_MENTION =
        Pattern.compile("(?i)](?=\\()|@(?=(all|channel|everyone|here)\\b)");

    /** PagerDuty's limit for a summary. */
    private static final int MAX_SUMMARY_LENGTH = 1024;

    private final String messageTemplate;
    private final String eventTemplate;
    private final String factTemplate;

    Template(String messageTemplate, String eventTemplate, String factTemplate) {
      this.messageTemplate = messageTemplate;
      this.eventTemplate = eventTemplate;
      this.factTemplate = factTemplate;
    }

    /** Renders the request body. For PagerDuty the message must contain exactly one event. */
    String renderBody(NotificationMessage message, Optional<Secret> key) throws IOException {
      String secret = key.isPresent() ? key.get().reveal() : "";
      Stream<String> events =
          message.notifications().stream()
              .map(notification -> renderEvent(message.deployment(), notification, secret));
      String eventsJson =
          events.limit(NotificationMessage.MAX_LISTED_EVENTS).collect(Collectors.joining(", "));
      return messageTemplate.isEmpty()
          ? eventsJson
          : fill(messageTemplate, Map.of("headline", message.headline()), "events", eventsJson);
    }

    /**
     * Renders one notification as JSON in this service's format.
     *
     * @param key the routing key, or an empty string if none is used
     */
    private String renderEvent(String deployment, Notification notification, String key) {
      String facts =
          NotificationMessage.facts(notification).entrySet().stream()
              .map(
                  entry ->
                      fill(
                          factTemplate,
                          Map.of("fact", entry.getKey(), "value", entry.getValue()),
                          "",
                          ""))
              .collect(Collectors.joining(", "));
      boolean ends = notification.phase() == Phase.ENDS;
      Map<String, String> values = new HashMap<>();
      boolean truncate = this == PAGERDUTY && notification.headline().length() > MAX_SUMMARY_LENGTH;
      values.put(
          "event",
          truncate
              ? PlainText.truncate(notification.headline(), MAX_SUMMARY_LENGTH)
              : notification.headline());
      values.put(
          "colour", ends ? "good" : notification.phase() == Phase.BEGINS ? "danger" : "warning");
      values.put("key", key);
      values.put("action", ends ? "resolve" : "trigger");
      values.put("incident", notification.incidentId(deployment));
      values.put("source", notification.service().orElse(deployment));
      values.put("severity", notification.pagerSeverity());
      values.put("time", Instant.ofEpochMilli(notification.wallMillis()).toString());
      values.put("kind", notification.kind());
      values.put("deployment", deployment);
      return fill(eventTemplate, values, "facts", facts);
    }

    /**
     * Replaces the template's placeholders with JSON values.
     *
     * @param rawJsonName the placeholder that receives {@code json} unescaped
     */
    private String fill(
        String template, Map<String, String> values, String rawJsonName, String json) {
      return PLACEHOLDER
          .matcher(template)
          .replaceAll(
              found -> {
                String name = found.group(1);
                String value =
                    name.equals(rawJsonName) ? json : JsonText.of(escapedValue(values, name));
                return Matcher.quoteReplacement(value);
              });
    }

    /**
     * Returns the named template value, escaped so that text from a server or an operator cannot
     * format the message, hide a link's target or mention everybody.
     */
    private String escapedValue(Map<String, String> values, String name) {
      String value = Objects.requireNonNull(values.get(name), name);
      return switch (this) {
        case SLACK ->
            LINK_OR_MENTION
                .matcher(value.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;"))
                .replaceAll("$0 ");
        case TEAMS -> MARKDOWN.matcher(value).replaceAll("$0\\\\");
        case PAGERDUTY -> value;
      };
    }
  }

  private static final int MAX_RESPONSE_LENGTH = 300;

  /** URL parts of at least this length are treated as secrets. */
  private static final int MIN_SECRET_LENGTH = 8;

  private final LongSupplier wallMillis;

  /** The clients by trusted CA file. Guarded by {@code this}. */
  private final Map<Optional<Path>, HttpClient> clients = new HashMap<>();

  NotificationChannels(LongSupplier wallMillis) {
    this.wallMillis = wallMillis;
  }

  NotificationSender.Channel channelFor(Target target) {
    return switch (target.way()) {
      case NotifyConfig.Command command ->
          message -> runCommand(command.words(), message, target.deadline());
      case NotifyConfig.Mail mail ->
          message -> sendMail(mail, target.ca(), message, target.deadline());
      case NotifyConfig.Webhook webhook ->
          message -> post(target, webhook.url(), webhook.key(), message.toJson(), message.id());
      case NotifyConfig.Slack slack ->
          templatedWebhook(target, slack.url(), Optional.empty(), Template.SLACK);
      case NotifyConfig.Teams teams ->
          templatedWebhook(target, teams.url(), Optional.empty(), Template.TEAMS);
      case NotifyConfig.PagerDuty pagerDuty -> {
        Secret url = new Secret("url", pagerDuty.url()::toString);
        yield templatedWebhook(target, url, Optional.of(pagerDuty.key()), Template.PAGERDUTY);
      }
    };
  }

  // ---- webhooks -----------------------------------------------------------------------------

  private NotificationSender.Channel templatedWebhook(
      Target target, Secret url, Optional<Secret> key, Template template) {
    return message -> post(target, url, key, template.renderBody(message, key), message.id());
  }

  /**
   * Posts the body without following redirects, and returns the status and redacted response. Error
   * messages never contain the full URL or the key, which may be secrets.
   *
   * @param key signs the request if the target is a generic webhook
   */
  private String post(Target target, Secret url, Optional<Secret> key, String body, String id)
      throws IOException, InterruptedException {
    URI uri =
        AddressSyntax.parseHttpUrl(url.reveal())
            .orElseThrow(
                () ->
                    new IOException(
                        url.describeOrigin() + " does not contain a valid HTTP or HTTPS URL"));
    HttpRequest.Builder request =
        HttpRequest.newBuilder(uri)
            .version(HttpClient.Version.HTTP_1_1) // HTTP/2 would buffer megabytes of the response.
            .timeout(target.deadline())
            .header("Content-Type", "application/json")
            .header("User-Agent", "mpp")
            .header("Idempotency-Key", id)
            .POST(HttpRequest.BodyPublishers.ofString(body));
    if (key.isPresent() && target.way() instanceof NotifyConfig.Webhook) {
      long seconds = wallMillis.getAsLong() / 1000;
      String signature = sign(key.get().reveal(), seconds + "." + body);
      request.header("MPP-Signature", "t=%d,v1=%s".formatted(seconds, signature));
    }
    HttpResponse<InputStream> response;
    try {
      HttpClient client = client(target.ca());
      response = client.send(request.build(), HttpResponse.BodyHandlers.ofInputStream());
    } catch (IOException e) {
      if (e instanceof SSLException) {
        discardClient(target.ca()); // The CA file may have changed.
      }
      String reason = Objects.requireNonNullElse(e.getMessage(), e.getClass().getSimpleName());
      throw new IOException(uri.getHost() + ": " + reason, e);
    }
    String responseText =
        response.statusCode()
            + " "
            + readRedactedResponse(response, uri, key.isPresent() ? key.get().reveal() : "");
    if (response.statusCode() / 100 != 2) {
      throw new WebhookRefusal(
          uri.getHost() + " answered " + responseText,
          response.statusCode(),
          response.headers().firstValue("Retry-After"),
          wallMillis.getAsLong());
    }
    return responseText;
  }

  private synchronized void discardClient(Optional<Path> caFile) {
    Optional.ofNullable(clients.remove(caFile)).ifPresent(HttpClient::shutdown);
  }

  /**
   * Returns a cached HTTP client that trusts the given CA file, or the default CAs if there is
   * none.
   */
  private synchronized HttpClient client(Optional<Path> caFile) throws IOException {
    HttpClient cached = clients.get(caFile);
    if (cached == null) {
      cached = HttpClient.newBuilder().sslContext(ClientSslContexts.trusting(caFile)).build();
      clients.put(caFile, cached);
    }
    return cached;
  }

  /**
   * Returns the start of the response with secrets removed. Servers often quote a rejected URL,
   * which acts as the password for Slack and Teams.
   */
  private static String readRedactedResponse(
      HttpResponse<InputStream> response, URI uri, String key) {
    String text;
    try (InputStream in = response.body()) {
      text = new String(in.readNBytes(2 * MAX_RESPONSE_LENGTH), UTF_8);
    } catch (IOException e) {
      return "";
    }
    String sensitiveText =
        uri.getRawPath() + "/" + uri.getRawQuery() + "/" + uri.getPath() + "/" + key;
    for (String part : sensitiveText.split("[/&=]", -1)) {
      text = part.length() < MIN_SECRET_LENGTH ? text : text.replace(part, "…");
    }
    return PlainText.sanitizeLine(text, MAX_RESPONSE_LENGTH);
  }

  /** Returns the HMAC-SHA256 in hexadecimal. */
  static String sign(String key, String text) {
    try {
      Mac mac = Mac.getInstance("HmacSHA256");
      mac.init(new SecretKeySpec(key.getBytes(UTF_8), "HmacSHA256"));
      return HexFormat.of().formatHex(mac.doFinal(text.getBytes(UTF_8)));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every Java platform has HmacSHA256", e);
    }
  }

  // ---- external commands ----

  /**
   * Runs a notification program with the message as JSON on standard input and its main fields in
   * {@code MPP_*} environment variables. Throws on a non-zero exit status or timeout.
   *
   * @param deadline how long the program may run before it is killed
   * @return the end of the program's output
   */
  private static String runCommand(
      List<String> commandLine, NotificationMessage message, Duration deadline)
      throws IOException, InterruptedException {
    Notification first = message.notifications().getFirst();
    Notification.Details details = first.details();
    Map<String, String> env = new HashMap<>();
    env.put("MPP_ID", message.id());
    env.put("MPP_DEPLOYMENT", message.deployment());
    env.put("MPP_BY", message.site());
    env.put("MPP_EVENTS", Integer.toString(message.notifications().size()));
    env.put("MPP_HEADLINE", message.headline());
    env.put("MPP_EVENT", first.kind());
    env.put("MPP_PHASE", NotificationMessage.externalName(first.phase()));
    env.put("MPP_SERVICE", first.service().orElse(""));
    env.put("MPP_FROM", details.from().orElse(""));
    env.put("MPP_TO", details.to().orElse(""));
    env.put("MPP_EPOCH", details.epoch().map(Object::toString).orElse(""));
    env.put("MPP_REASON", details.reason().orElse(""));
    env.put("MPP_FAULT_CODE", first.faultCode().map(FaultCode::externalName).orElse(""));
    env.replaceAll((name, value) -> PlainText.sanitizeLine(value));
    HookProcess.Result result =
        HookProcess.run(commandLine, env, message.toJson() + "\n", deadline);
    if (result.exitCode().isEmpty()) {
      throw new IOException(
          commandLine.getFirst() + " timed out and was killed " + result.output());
    }
    if (result.exitCode().getAsInt() != 0) {
      int status = result.exitCode().getAsInt();
      throw new IOException(
          commandLine.getFirst() + " exited with status " + status + " " + result.output());
    }
    return result.output();
  }

  // ---- mail ---------------------------------------------------------------------------------

  /**
   * Sends the notification by SMTP.
   *
   * @param deadline the connect and read timeout
   * @return the mail server's final reply, preceded by any rejected recipients
   */
  private String sendMail(
      Mail mail, Optional<Path> caFile, NotificationMessage message, Duration deadline)
      throws IOException {
    var smtp =
        new AuthenticatingSMTPClient(
            mail.encryption() == Encryption.TLS, ClientSslContexts.trusting(caFile));
    smtp.setSocketFactory(new LimitedSocketFactory());
    smtp.setEndpointCheckingEnabled(true);
    smtp.setConnectTimeout(Math.toIntExact(deadline.toMillis()));
    smtp.setDefaultTimeout(Math.toIntExact(deadline.toMillis()));
    try {
      smtp.connect(mail.host(), mail.port());
      require(smtp, SMTPReply.isPositiveCompletion(smtp.getReplyCode()), "this node");
      InetAddress localAddress = smtp.getLocalAddress();
      String literal =
          (localAddress.getAddress().length == 16 ? "IPv6:" : "") + localAddress.getHostAddress();
      String ehloName = "[" + literal.replaceFirst("%.*", "") + "]";
      require(smtp, smtp.elogin(ehloName), "EHLO");
      if (mail.encryption() == Encryption.STARTTLS) {
        require(smtp, smtp.execTLS(), "STARTTLS (another port may offer implicit TLS)");
        require(smtp, smtp.elogin(ehloName), "EHLO");
      }
      Optional<Secret> password = mail.login().password();
      if (password.isPresent()) {
        String extensions = smtp.getReplyString();
        boolean usePlain = extensions.contains("PLAIN") || !extensions.contains("LOGIN");
        AUTH_METHOD authMethod = usePlain ? AUTH_METHOD.PLAIN : AUTH_METHOD.LOGIN;
        require(
            smtp, smtp.auth(authMethod, mail.login().user(), password.get().reveal()), "the login");
      }
      require(smtp, smtp.setSender(mail.from()), "the sender " + mail.from());
      // A rejected recipient must not prevent delivery to the others.
      List<String> rejectedRecipients = new ArrayList<>();
      for (String recipient : mail.to()) {
        if (!smtp.addRecipient(recipient)) {
          rejectedRecipients.add(recipient);
          boolean anyRecipientLeft = rejectedRecipients.size() < mail.to().size();
          require(
              smtp,
              anyRecipientLeft && SMTPReply.isNegativePermanent(smtp.getReplyCode()),
              "the recipient " + recipient);
        }
      }
      require(smtp, smtp.sendShortMessageData(formatMail(mail, message)), "the mail");
      String outcome =
          (rejectedRecipients.isEmpty() ? "" : "rejected recipients: " + rejectedRecipients + "; ")
              + PlainText.sanitizeLine(smtp.getReplyString(), MAX_RESPONSE_LENGTH);
      try {
        smtp.setSoTimeout(200);
        boolean unused = smtp.logout();
      } catch (IOException e) {
        // The mail was accepted and must not be sent again.
      }
      return outcome;
    } catch (GeneralSecurityException e) {
      throw new IOException(e);
    } finally {
      smtp.disconnect();
    }
  }

  /** Throws with the mail server's last reply unless the named SMTP step was accepted. */
  private static void require(AuthenticatingSMTPClient smtp, boolean accepted, String step)
      throws IOException {
    if (!accepted) {
      throw new IOException(
          "the mail server does not accept %s: %s"
              .formatted(step, PlainText.sanitizeLine(smtp.getReplyString(), 200)));
    }
  }

  /**
   * Builds the MIME message. The Message-ID is derived from the event, so mailboxes can detect
   * duplicates.
   */
  private String formatMail(Mail mail, NotificationMessage message) {
    List<String> headers = new ArrayList<>();
    headers.add("From: MPP <" + mail.from() + ">");
    headers.add("To: " + String.join(",\r\n ", mail.to()));
    headers.add("Subject: " + encodeHeader("[MPP] " + message.headline()));
    var now = Instant.ofEpochMilli(wallMillis.getAsLong()).atZone(ZoneId.systemDefault());
    headers.add("Date: " + DateTimeFormatter.RFC_1123_DATE_TIME.format(now));
    byte[] id = message.id().getBytes(UTF_8);
    headers.add("Message-ID: <" + HexFormat.of().formatHex(id) + "@mpp.invalid>");
    if (message.reportsNewProblem()) {
      headers.add("X-Priority: 1");
      headers.add("Importance: high");
    }
    headers.add("Auto-Submitted: auto-generated");
    headers.add("MIME-Version: 1.0");
    headers.add("Content-Type: text/plain; charset=utf-8");
    headers.add("Content-Transfer-Encoding: base64");
    byte[] body = PlainText.sanitizeLines(message.toPlainText()).getBytes(UTF_8);
    return String.join("\r\n", headers)
        + "\r\n\r\n"
        + Base64.getMimeEncoder().encodeToString(body)
        + "\r\n";
  }

  /** Encodes non-ASCII text as RFC 2047 encoded words without splitting a character. */
  private static String encodeHeader(String text) {
    int[] codePoints = PlainText.sanitizeLine(text, 400).codePoints().toArray();
    List<String> words = new ArrayList<>();
    for (int i = 0; i < codePoints.length; i += 10) {
      byte[] part = new String(codePoints, i, Math.min(10, codePoints.length - i)).getBytes(UTF_8);
      words.add("=?UTF-8?B?" + Base64.getEncoder().encodeToString(part) + "?=");
    }
    return text.chars().allMatch(c -> c < 0x7f) && !text.contains("=?")
        ? PlainText.sanitizeLine(text, 400)
        : String.join("\r\n ", words);
  }

  @Override
  public synchronized void close() {
    clients.values().forEach(HttpClient::shutdownNow);
  }
}
