package dev.mpp.cli.status;

import dev.mpp.cli.client.Cli;
import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.client.OperatorClient;
import dev.mpp.cli.client.Subcommand;
import dev.mpp.cli.journal.JournalCommand;
import dev.mpp.cli.terminal.AnsiColors;
import dev.mpp.cli.terminal.CliText;
import dev.mpp.cli.terminal.LiveScreen;
import dev.mpp.proto.v1.JournalEntry;
import dev.mpp.proto.v1.JournalPage;
import dev.mpp.proto.v1.JournalRequest;
import dev.mpp.proto.v1.RoleChange;
import dev.mpp.proto.v1.ServerChange;
import dev.mpp.proto.v1.StatusReply;
import dev.mpp.proto.v1.WatchEvent;
import dev.mpp.proto.v1.WatchRequest;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Iterator;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import sun.misc.Signal;

/** Implements {@code mpp watch} as a live screen or as a stream of event lines. */
@Command(
    name = "watch",
    description = {
      "Show service health, servers and recent events live.",
      "With --lines or without a terminal, print one line per role change, server"
          + " state change and journal entry until interrupted.",
    },
    footer =
        """

        Keys: Up and Down select an event, Enter expands it, r redraws the screen, q quits.
        If the node is unreachable, mpp retries every second and tries the other nodes in turn.""")
public final class WatchCommand extends Subcommand {

  @Option(
      names = "--after",
      paramLabel = "SEQUENCE",
      description = "Start by printing the journal entries after this sequence number.")
  private long after = -1;

  @Option(
      names = {"-n", "--lines"},
      paramLabel = "COUNT",
      arity = "0..1",
      fallbackValue = "0",
      description = "Print events as lines, for logs and pipes. With COUNT, exit after that many.")
  private @Nullable Long count;

  /** 0 means unlimited. */
  private long lineLimit;

  private long printed;
  private boolean connected;
  private String lastError = "";

  @Override
  public Integer call() {
    if (count == null && after < 0 && terminal().interactive()) {
      try {
        new LiveWatch(cli()).run();
      } catch (IOException e) {
        throw CliFailure.refused(
            "cannot open the live screen (" + e.getMessage() + "); use mpp watch --lines");
      }
      return 0;
    }
    lineLimit = count == null ? 0 : count;
    if (lineLimit != 0) {
      Cli.requirePositive("--lines", lineLimit);
    }
    while (!isLimitReached()) {
      try {
        if (!connected) {
          cli().warnIfInsecure(client().status());
        }
        WatchRequest.Builder request = WatchRequest.newBuilder();
        if (after >= 0) {
          request.setAfter(after);
        }
        if (!client().stream(stub -> printEvents(stub.watch(request.build())))) {
          sleepBeforeRetry();
        }
      } catch (CliFailure e) {
        if (e.exitCode() != CliFailure.UNREACHABLE) {
          throw e;
        }
        reportErrorOnce("mpp: " + e.getMessage() + "; trying again until Ctrl-C");
        sleepBeforeRetry();
      }
    }
    return 0;
  }

  /** Prints an error unless it repeats the previous one with no event in between. */
  private void reportErrorOnce(String error) {
    if (!error.equals(lastError)) {
      lastError = error;
      err().println(error);
    }
  }

  /**
   * Returns whether the requested number of lines has been printed. Always false without a limit.
   */
  private boolean isLimitReached() {
    return lineLimit > 0 && printed >= lineLimit;
  }

  /**
   * Prints events until the stream ends or the line limit is reached. Returns whether the limit was
   * reached.
   */
  private boolean printEvents(Iterator<WatchEvent> events) {
    try {
      while (!isLimitReached() && events.hasNext()) {
        connected = true;
        lastError = "";
        WatchEvent event = events.next();
        if (event.hasEntry()) {
          after = Math.max(after, event.getEntry().getSequence());
        }
        out().println(formatEvent(event));
        printed++;
      }
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() != Status.Code.CANCELLED) {
        throw e;
      }
    }
    return isLimitReached();
  }

  private String formatEvent(WatchEvent event) {
    AnsiColors paint = terminal().paint();
    String time = terminal().formatTimeOfDay(event.getWallMillis()) + "  ";
    String peer = event.getPeer().getSite();
    boolean peerConnected = event.getPeer().getConnected();
    JournalEntry entry = event.getEntry();
    return switch (event.getEventCase()) {
      case ENTRY ->
          terminal().formatTimeOfDay(entry.getWallMillis())
              + "  "
              + JournalCommand.formatEntry(entry);
      case ROLE -> time + formatRoleChange(event.getRole(), paint);
      case SERVER -> time + formatServerChange(event.getServer(), paint);
      case PEER ->
          time
              + (peerConnected
                  ? peer + " is reachable again"
                  : paint.bad(peer + " is unreachable"));
      case SKIPPED_ENTRIES ->
          time
              + paint.warning(event.getSkippedEntries() + " entries were skipped; see mpp journal");
      case EVENT_NOT_SET -> time + "unknown event type; upgrade this mpp client";
    };
  }

  private static String formatRoleChange(RoleChange r, AnsiColors paint) {
    boolean noHolder = r.getHolder().isEmpty();
    String serving = r.getActiveConfirmed() ? ", serving" : ", not serving yet";
    String where = noHolder ? "NO ACTIVE SITE" : "ACTIVE at " + r.getHolder() + serving;
    String text = r.getService() + ": " + where + ", epoch " + r.getEpoch() + ". " + r.getSummary();
    return noHolder ? paint.bad(text) : paint.bold(text);
  }

  private static String formatServerChange(ServerChange n, AnsiColors paint) {
    String to = CliText.enumName(n.getTo());
    String change = n.getFrom() == n.getTo() ? to : CliText.enumName(n.getFrom()) + " -> " + to;
    String status = CliText.enumName(n.getStatus());
    String lifted = n.getOverrideChanged() ? "  [override removed]" : "";
    return "%s %s %s ".formatted(n.getSite(), n.getServer(), paint.forStatus(to, change))
        + (status.startsWith("OK") ? paint.forStatus(status, status) : paint.bad(status))
        + (n.hasOverride()
            ? "  [override " + CliText.formatOverride(n.getOverride()) + "]"
            : lifted)
        + (n.getMessage().isEmpty() ? "" : "  " + n.getMessage());
  }

  /**
   * Keeps a {@link WatchScreen} current. One thread polls a node every second, one reads keys and
   * the calling thread draws, so an unreachable node does not delay input.
   */
  static final class LiveWatch {
    private static final long POLL_INTERVAL_MILLIS = 1_000;
    private static final int JOURNAL_PAGE_SIZE = 300;
    private static final int ESCAPE = 27;

    private final Cli cli;
    private final WatchScreen screen;

    /**
     * Tasks for the drawing thread, which alone accesses the screens, {@code size} and {@code
     * running}.
     */
    private final BlockingQueue<Consumer<LiveScreen>> uiTasks = new ArrayBlockingQueue<>(16);

    private LiveScreen.Size size = LiveScreen.size();
    private boolean running = true;

    LiveWatch(Cli cli) {
      this.cli = cli;
      this.screen = new WatchScreen(cli.terminal());
    }

    /** Blocks until the user quits. */
    void run() throws IOException {
      try (var _ = cli.terminal().progress().pause();
          LiveScreen live = LiveScreen.open(cli.terminal().colour())) {
        // Restore the terminal on Ctrl-C. Closing twice is harmless.
        Runtime.getRuntime().addShutdownHook(new Thread(live::close, "restore"));
        Signal.handle(new Signal("WINCH"), signal -> runOnUiThread(this::resize));
        Thread.ofPlatform().daemon().name("ask").start(this::pollStatus);
        Thread.ofPlatform().daemon().name("keys").start(() -> readKeys(System.in));
        while (running) {
          live.draw(screen.render(size));
          uiTasks.take().accept(live);
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }

    /** Reads the terminal size again and forces a full redraw. */
    private void resize(LiveScreen live) {
      size = LiveScreen.size();
      live.invalidate();
    }

    private void handleKey(char key) {
      switch (key) {
        case 'q', 'Q' -> runOnUiThread(live -> running = false);
        case 'k' -> runOnUiThread(live -> screen.moveSelection(-1));
        case 'j' -> runOnUiThread(live -> screen.moveSelection(1));
        case '\n', '\r', ' ' -> runOnUiThread(live -> screen.toggleExpanded());
        case 'r', '\f' -> runOnUiThread(LiveScreen::invalidate);
        default -> {}
      }
    }

    private void runOnUiThread(Consumer<LiveScreen> task) {
      try {
        uiTasks.put(task);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }

    // ---- Keyboard ----

    /** Handles keys until input ends. Arrow keys arrive as three-character escape sequences. */
    private void readKeys(InputStream in) {
      try {
        for (int c = in.read(); c >= 0; c = in.read()) {
          if (c != ESCAPE) {
            handleKey((char) c);
          } else if (in.read() == '[') {
            int arrow = in.read();
            handleKey(arrow == 'A' ? 'k' : arrow == 'B' ? 'j' : '?');
          }
        }
      } catch (IOException e) {
        // The terminal is gone.
      }
      handleKey('q');
    }

    // ---- Polling ----

    private void pollStatus() {
      OperatorClient client = cli.quietClient();
      String lastSite = "";
      long scannedThrough = 0;
      while (!Thread.currentThread().isInterrupted()) {
        try {
          StatusReply status = client.status();
          client = client.pinToLastResponder();
          boolean siteChanged = !status.getLocal().getSite().equals(lastSite);
          lastSite = status.getLocal().getSite();
          JournalRequest.Builder entries = JournalRequest.newBuilder().setMax(JOURNAL_PAGE_SIZE);
          var request =
              (siteChanged ? entries.setNewest(true) : entries.setAfter(scannedThrough)).build();
          JournalPage page = client.query(stub -> stub.readJournal(request));
          scannedThrough = Math.max(siteChanged ? 0 : scannedThrough, page.getScannedThrough());
          runOnUiThread(live -> screen.update(status, page.getEntriesList()));
        } catch (RuntimeException e) {
          runOnUiThread(live -> screen.markDisconnected(String.valueOf(e.getMessage())));
          client = cli.quietClient(); // Try all nodes again.
        }
        try {
          Thread.sleep(POLL_INTERVAL_MILLIS);
        } catch (InterruptedException e) {
          return;
        }
      }
    }
  }
}
