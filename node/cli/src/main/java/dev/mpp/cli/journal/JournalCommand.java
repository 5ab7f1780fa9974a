package dev.mpp.cli.journal;

import dev.mpp.cli.client.Cli;
import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.client.OperatorClient;
import dev.mpp.cli.client.Subcommand;
import dev.mpp.cli.terminal.CliText;
import dev.mpp.cli.terminal.Json;
import dev.mpp.json.JsonText;
import dev.mpp.proto.v1.JournalEntry;
import dev.mpp.proto.v1.JournalPage;
import dev.mpp.proto.v1.JournalRequest;
import dev.mpp.proto.v1.OperatorGrpc.OperatorBlockingStub;
import io.grpc.StatusRuntimeException;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Iterator;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements {@code mpp journal}, which prints or follows one node's journal. */
@Command(
    name = "journal",
    description = {
      "Print a node's journal of decisions and their reasons in chronological order.",
      "Without --since or --after, print the most recent entries.",
    },
    footer =
        """

        Entries ending in (by NAME) result from operator commands; others are automatic.
        Each node keeps its own journal. Select the node with --at SITE.

        Examples:
          mpp journal -n 100
          mpp journal --since 10m --service db.example.com
          mpp journal --since 2026-11-21T10:00 --kind promotion
          mpp journal --follow
          mpp journal --json -n 1000 | jq 'select(.kind == "operator")'

        Exit status: 0 printed, 1 refused, 2 usage error, 3 no node can be reached.""")
public final class JournalCommand extends Subcommand.WithOutput {
  private static final int DEFAULT_LINES = 20;

  /** The largest value of {@code journal.keep}. */
  private static final Duration MAX_AGE = Duration.ofDays(36_500);

  private static final Pattern TIME =
      Pattern.compile("([0-9-]{10})(?:[Tt ]([0-9:.]+))? ?([^\\[]*)(?:\\[.*])?");
  private static final DateTimeFormatter ZONE_ABBREVIATION =
      DateTimeFormatter.ofPattern("z", Locale.ENGLISH);

  private static final int PAGE_SIZE = 1_000;

  @Option(
      names = {"-n", "--lines"},
      paramLabel = "COUNT",
      description =
          "Maximum number of entries (default: 20, or all with --since). With"
              + " --follow, the number of existing entries to print first.")
  private @Nullable Integer lines;

  @Option(
      names = "--after",
      paramLabel = "SEQUENCE",
      description = "Start after this sequence number.")
  private long after = -1;

  @Option(
      names = "--since",
      paramLabel = "WHEN",
      description =
          "Start at an age (10m; also s, h, d), a time (2026-11-21T10:00; local unless"
              + " followed by Z or an offset) or a sequence number.")
  private @Nullable String since;

  @Option(
      names = "--service",
      paramLabel = "NAME",
      description = "Show only entries for this service.")
  private String service = "";

  @Option(
      names = "--kind",
      paramLabel = "KIND",
      description =
          "Filter by kind: state, pool, fence, promotion, claim, release, switchover, traffic, lease-store,"
              + " member, in-sync, replication, safety-check, operator, rejected, certificate, instance, override,"
              + " notify, hook.")
  private String kind = "";

  @Option(
      names = {"-f", "--follow"},
      description =
          "Print new entries until Ctrl-C. Reconnects every second if needed, without"
              + " skipping or repeating entries.")
  private boolean follow;

  /** The highest sequence number printed or filtered out; -1 before the first page. */
  private long scannedThrough = -1;

  private boolean disconnected;

  @Override
  public Integer call() {
    if (lines != null) {
      Cli.requirePositive("--lines", lines);
    }
    if (since != null && after >= 0) {
      throw CliFailure.usage("--since and --after are mutually exclusive");
    }
    JournalRequest.Builder first = newFilteredRequest();
    if (since != null) {
      applySince(first, since);
    } else if (after >= 0) {
      first.setAfter(after);
    } else {
      first.setNewest(true);
    }
    if (follow) {
      followJournal(first);
    } else {
      printEntries(first);
    }
    return 0;
  }

  private JournalRequest.Builder newFilteredRequest() {
    return JournalRequest.newBuilder().setService(service).setKind(kind);
  }

  /** Sets the starting point from a sequence number, an age on the node's clock, or a timestamp. */
  private JournalRequest.Builder applySince(JournalRequest.Builder request, String text) {
    if (text.matches("[0-9]{1,18}")) {
      return request.setAfter(Math.max(0, Long.parseLong(text) - 1));
    }
    if (text.matches("[0-9.]+ *[A-Za-z].*")) {
      return request.setSinceAgeMillis(Cli.parseDuration("--since", text, MAX_AGE).toMillis());
    }
    try {
      return request.setSinceWallMillis(parseTime(text, terminal().zone()).toEpochMilli());
    } catch (DateTimeException e) {
      throw CliFailure.usage(
          ("invalid --since %s; use 10m (also s, h, d), '2026-11-21 10:00' (local time,"
                  + " or with UTC or an offset), 2026-11-21, or a sequence number")
              .formatted(text));
    }
  }

  /**
   * Parses a date or a time, in ISO 8601 or as MPP prints it.
   *
   * @throws DateTimeException also for the abbreviation of a zone other than UTC and the local
   *     zone, because abbreviations are ambiguous
   */
  static Instant parseTime(String text, ZoneId localZone) {
    Matcher parts = TIME.matcher(text.strip());
    if (!parts.matches()) {
      throw new DateTimeException(text);
    }
    LocalDateTime time =
        LocalDateTime.parse(parts.group(1) + "T" + Objects.toString(parts.group(2), "00:00"));
    String zone = parts.group(3);
    if (zone.matches("(?i)Z|UTC|GMT|(UTC|GMT)?[+-].*")) {
      return time.atZone(ZoneId.of(zone.toUpperCase(Locale.ROOT))).toInstant();
    }
    ZonedDateTime local = time.atZone(localZone);
    return Stream.of(local, local.withLaterOffsetAtOverlap())
        .filter(t -> zone.isEmpty() || zone.equals(ZONE_ABBREVIATION.format(t)))
        .findFirst()
        .orElseThrow(() -> new DateTimeException(text))
        .toInstant();
  }

  // ---- Printing existing entries ----

  private void printEntries(JournalRequest.Builder request) {
    long limit = lines != null ? lines : since != null ? Long.MAX_VALUE : DEFAULT_LINES;
    OperatorClient client = client();
    JournalRequest first = request.setMax((int) Math.min(limit, PAGE_SIZE)).build();
    JournalPage page = client.query(stub -> stub.readJournal(first));
    printEntriesOf(page);
    long remaining = limit - page.getEntriesCount();
    if (page.getEntriesCount() == 0 && !kind.isEmpty()) {
      suggestKinds(client.pinToLastResponder());
    } else if (remaining > 0 && page.getEntriesCount() == PAGE_SIZE) {
      if (first.getNewest()) {
        err().printf("mpp: showing only the newest %d entries; use --since for more%n", PAGE_SIZE);
      } else {
        // Sequence numbers are per node, so continue with the same node.
        request.setAfter(page.getScannedThrough());
        var _ = client.queryRepeatedly(stubs -> printFurtherPages(stubs, request, remaining));
      }
    }
  }

  /** Prints up to {@code limit} entries, and returns their number. */
  private long printFurtherPages(
      Supplier<OperatorBlockingStub> stubs, JournalRequest.Builder request, long limit) {
    long printed = 0;
    JournalPage page;
    do {
      request.setMax((int) Math.min(limit - printed, PAGE_SIZE));
      page = stubs.get().readJournal(request.build());
      printEntriesOf(page);
      printed += page.getEntriesCount();
      request.setAfter(page.getScannedThrough());
    } while (printed < limit && page.getEntriesCount() == PAGE_SIZE);
    return printed;
  }

  /**
   * Lists recent entry kinds, so that a misspelled kind is not mistaken for an absence of events.
   */
  private void suggestKinds(OperatorClient client) {
    JournalRequest newest = JournalRequest.newBuilder().setNewest(true).setMax(PAGE_SIZE).build();
    String knownKinds =
        client.query(stub -> stub.readJournal(newest)).getEntriesList().stream()
            .map(JournalEntry::getKind)
            .distinct()
            .sorted()
            .collect(Collectors.joining(", "));
    err()
        .printf(
            "mpp: no entry of kind %s; kinds among the newest %d entries: %s%n",
            CliText.sanitize(kind), PAGE_SIZE, knownKinds);
  }

  /** Prints the page with one write. */
  private void printEntriesOf(JournalPage page) {
    terminal()
        .print(page.getEntriesList().stream().map(this::render).collect(Collectors.joining()));
  }

  private String render(JournalEntry e) {
    return switch (output.format()) {
      case TABLE ->
          CliText.sanitize(terminal().formatDateTime(e.getWallMillis()) + "  " + formatEntry(e))
              + "\n";
      case JSON -> JsonText.of(e) + "\n";
      case YAML -> Json.toYaml(Json.array().add(Json.of(e)));
    };
  }

  /** Formats an entry as one line without its timestamp. */
  public static String formatEntry(JournalEntry e) {
    String subject = e.getSubject().isEmpty() ? "" : " " + e.getSubject();
    String epoch = e.getEpoch() == 0 ? "" : " epoch " + e.getEpoch();
    String by = e.getUser().isEmpty() ? "" : " (by " + e.getUser() + ")";
    return "#" + e.getSequence() + " " + e.getKind() + subject + epoch + ": " + e.getText() + by;
  }

  // ---- Following new entries ----

  private void followJournal(JournalRequest.Builder first) {
    JournalRequest request =
        first.setMax(lines != null ? Math.min(lines, PAGE_SIZE) : DEFAULT_LINES).build();
    OperatorClient client = client();
    while (true) {
      try {
        JournalRequest next = request;
        boolean unused = client.stream(stub -> printStream(stub.followJournal(next)));
      } catch (CliFailure e) {
        if (e.exitCode() != CliFailure.UNREACHABLE || scannedThrough < 0) {
          throw e;
        }
        if (!disconnected) { // Report each outage only once.
          disconnected = true;
          err().println("mpp: " + e.getMessage() + "; trying again every second");
        }
      }
      if (scannedThrough >= 0) {
        // Sequence numbers are per node, so continue with the same node.
        client = client.pinToLastResponder();
        request = newFilteredRequest().setMax(PAGE_SIZE).setAfter(scannedThrough).build();
      }
      sleepBeforeRetry();
    }
  }

  /**
   * Prints pages until the stream ends, and returns true. Suppresses errors after the first page so
   * that the client does not switch nodes.
   */
  private boolean printStream(Iterator<JournalPage> pages) {
    try {
      while (pages.hasNext()) {
        disconnected = false;
        printPage(pages.next());
      }
    } catch (StatusRuntimeException e) {
      if (scannedThrough < 0) {
        throw e;
      }
    }
    return true;
  }

  private void printPage(JournalPage page) {
    if (page.getLastSequence() < scannedThrough) {
      throw CliFailure.refused(
          ("the journal of %s now ends at #%s but previously reached #%s: the data"
                  + " directory was replaced or the journal was truncated")
              .formatted(page.getSite(), page.getLastSequence(), scannedThrough));
    }
    printEntriesOf(page);

    scannedThrough = page.getScannedThrough();
  }
}
