package dev.mpp.cli.status;

import dev.mpp.cli.client.Cli;
import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.client.Nodes;
import dev.mpp.cli.client.Subcommand;
import dev.mpp.cli.show.WatchLines;
import dev.mpp.cli.terminal.LiveScreen;
import dev.mpp.proto.v1.JournalPage;
import dev.mpp.proto.v1.JournalRequest;
import dev.mpp.proto.v1.StatusReply;
import dev.mpp.proto.v1.WatchEvent;
import dev.mpp.proto.v1.WatchRequest;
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

@Command(
    name = "watch",
    description = {
      "Shows live whether everything is all right, who serves, and what happened.",
      "Without a terminal, or with --lines: a line for each change of a role or a server and each"
          + " entry of the journal, until Ctrl-C.",
    },
    footer = {
      "",
      "Keys: up and down choose an event, Enter unfolds it, r draws anew, q ends.",
      "A node that does not answer, at the beginning or later, is tried again every second, and the"
          + " others in turn."
    })
public final class WatchCommand extends Subcommand {

  @Option(
      names = "--after",
      paramLabel = "SEQUENCE",
      description = "First print the journal behind this entry.")
  private long after = -1;

  @Option(
      names = {"-n", "--lines"},
      paramLabel = "COUNT",
      arity = "0..1",
      fallbackValue = "0",
      description = "Print lines, as for logs and pipes; with COUNT, stop after so many.")
  private @Nullable Long count;

  /** 0: without end. */
  private long lines;

  private long printed;
  private boolean connected;
  private String told = "";

  @Override
  public Integer call() {
    if (count == null && after < 0 && terminal().live()) {
      live();
      return 0;
    }
    lines = count == null ? 0 : count;
    if (lines != 0) {
      Cli.positive("--lines", lines);
    }
    while (!enough()) {
      try {
        if (!connected) {
          cli().warnInsecure(nodes().status());
        }
        follow();
      } catch (CliFailure e) {
        if (e.exitCode() != CliFailure.UNREACHABLE) {
          throw e;
        }
        tell("mpp: " + e.getMessage() + "; trying again until Ctrl-C");
        pause();
      }
    }
    return 0;
  }

  private void live() {
    try {
      new LiveWatch(cli()).run();
    } catch (IOException e) {
      throw CliFailure.refused("no live screen here (" + e.getMessage() + "): mpp watch --lines");
    }
  }

  /** Once, until it is another one or something came. */
  private void tell(String trouble) {
    if (!trouble.equals(told)) {
      told = trouble;
      terminal().err().println(trouble);
      terminal().err().flush();
    }
  }

  private boolean enough() {
    return lines > 0 && printed >= lines;
  }

  private void follow() {
    WatchRequest.Builder request = WatchRequest.newBuilder();
    if (after >= 0) {
      request.setAfter(after);
    }
    long ended = nodes().on(stub -> events(stub.watch(request.build())));
    if (ended < lines || lines == 0) {
      pause();
    }
  }

  /** Prints them, and returns how many lines there are by now. */
  private long events(Iterator<WatchEvent> events) {
    try {
      while (!enough() && events.hasNext()) {
        connected = true;
        told = "";
        print(events.next());
      }
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() != io.grpc.Status.Code.CANCELLED) {
        throw e;
      }
    }
    return printed;
  }

  private void print(WatchEvent event) {
    if (event.hasEntry()) {
      after = Math.max(after, event.getEntry().getSequence());
    }
    println(WatchLines.line(event, terminal()));
    printed++;
  }

  /**
   * Keeps a {@link WatchScreen} up to date: one thread asks a node every second, one reads keys,
   * and the caller's draws. A node that is lost does not keep a key waiting.
   */
  static final class LiveWatch {
    private static final long PACE_MILLIS = 1_000;
    private static final int OLDER = 300;
    private static final int ESCAPE = 27;

    private final Cli cli;
    private final WatchScreen screen;

    /** What the thread that draws is to do; only it touches the screens and the two below. */
    private final BlockingQueue<Consumer<LiveScreen>> news = new ArrayBlockingQueue<>(16);

    private LiveScreen.Size size = LiveScreen.size();
    private boolean goesOn = true;

    LiveWatch(Cli cli) {
      this.cli = cli;
      this.screen = new WatchScreen(cli.terminal());
    }

    /** Until somebody ends it. */
    void run() throws IOException {
      Thread last = Thread.ofPlatform().unstarted(() -> {});
      try (LiveScreen live = LiveScreen.open(cli.terminal().colour())) {
        last = Thread.ofPlatform().name("restore").unstarted(live::close);
        Runtime.getRuntime().addShutdownHook(last); // Ctrl-C
        Signal.handle(new Signal("WINCH"), signal -> tell(this::resize));
        Thread.ofPlatform().daemon().name("ask").start(this::ask);
        Thread.ofPlatform().daemon().name("keys").start(() -> keys(System.in));
        while (goesOn) {
          live.draw(screen.render(size));
          news.take().accept(live);
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
      try {
        boolean unused = Runtime.getRuntime().removeShutdownHook(last);
      } catch (IllegalStateException e) {
        // The process ends, and the hook has run.
      }
    }

    private void resize(LiveScreen live) {
      size = LiveScreen.size();
      live.forget();
    }

    private void pressed(char key) {
      tell(live -> key(key, live));
    }

    private void key(char key, LiveScreen live) {
      switch (key) {
        case 'q', 'Q' -> goesOn = false;
        case 'k' -> screen.choose(-1);
        case 'j' -> screen.choose(1);
        case '\n', '\r', ' ' -> screen.unfold();
        case 'r', '\f' -> live.forget();
        default -> {}
      }
    }

    private void tell(Consumer<LiveScreen> what) {
      try {
        news.put(what);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }

    // ---- keys ---------------------------------------------------------------------------------

    /** Arrows come as three characters. */
    private void keys(InputStream in) {
      try {
        for (int c = in.read(); c >= 0; c = in.read()) {
          if (c != ESCAPE) {
            pressed((char) c);
          } else if (in.read() == '[') {
            int arrow = in.read();
            pressed(arrow == 'A' ? 'k' : arrow == 'B' ? 'j' : '?');
          }
        }
      } catch (IOException e) {
        // The terminal is gone.
      }
      pressed('q');
    }

    // ---- the node -----------------------------------------------------------------------------

    private void ask() {
      Nodes nodes = cli.quietNodes();
      String asked = "";
      long through = 0;
      while (!Thread.currentThread().isInterrupted()) {
        try {
          StatusReply status = nodes.status();
          nodes = nodes.answered();
          boolean another = !status.getLocal().getSite().equals(asked);
          asked = status.getLocal().getSite();
          JournalRequest.Builder entries = JournalRequest.newBuilder().setMax(OLDER);
          JournalRequest request =
              another ? entries.setNewest(true).build() : entries.setAfter(through).build();
          JournalPage page = nodes.ask(stub -> stub.journal(request));
          through = Math.max(another ? 0 : through, page.getThrough());
          tell(live -> screen.heard(status, page.getEntriesList()));
        } catch (RuntimeException e) {
          tell(live -> screen.lost(String.valueOf(e.getMessage())));
          nodes = cli.quietNodes(); // another one may answer
        }
        try {
          Thread.sleep(PACE_MILLIS);
        } catch (InterruptedException e) {
          return;
        }
      }
    }
  }
}
