package dev.mpp.cli.router;

import dev.mpp.cli.terminal.CliText;
import io.netty.util.internal.logging.InternalLoggerFactory;
import io.netty.util.internal.logging.JdkLoggerFactory;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.logging.Formatter;
import java.util.logging.Handler;
import java.util.logging.LogManager;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;

/**
 * Writes the router's log on a thread of its own, and drops lines rather than let a blocked reader
 * stop the event loop. The node's logging library would add a tenth to the router's memory.
 * Thread-safe.
 */
final class RouterLog extends Handler {
  private static final int MAX_QUEUED_LINES = 1_000;
  private static final long CLOSE_TIMEOUT_MILLIS = 500;
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ss.SSSXXX").withZone(ZoneId.systemDefault());

  private final PrintWriter out;
  private final Formatter messages = new SimpleFormatter();
  private final ThreadPoolExecutor writer =
      new ThreadPoolExecutor(
          1,
          1,
          0,
          TimeUnit.SECONDS,
          new ArrayBlockingQueue<>(MAX_QUEUED_LINES),
          Thread.ofPlatform().daemon().name("log").factory(),
          new ThreadPoolExecutor.DiscardPolicy());

  private RouterLog(PrintWriter out) {
    this.out = out;
  }

  /** Takes over the JDK's and Netty's logging. The JDK closes the handler when the JVM exits. */
  static void install(PrintWriter out) {
    InternalLoggerFactory.setDefaultFactory(JdkLoggerFactory.INSTANCE);
    LogManager.getLogManager().reset();
    Logger.getLogger("").addHandler(new RouterLog(out));
  }

  @Override
  public void publish(LogRecord record) {
    writer.execute(() -> write(record));
  }

  private void write(LogRecord record) {
    String message = CliText.sanitize(messages.formatMessage(record));
    out.println(TIME.format(record.getInstant()) + " " + record.getLevel() + " " + message);
    if (record.getThrown() != null) {
      StringWriter trace = new StringWriter();
      record.getThrown().printStackTrace(new PrintWriter(trace));
      trace.toString().lines().forEach(line -> out.println("  " + CliText.sanitize(line.strip())));
    }
  }

  @Override
  public void flush() {
    // The writer flushes every line.
  }

  @Override
  public void close() {
    writer.shutdown();
    try {
      var _ = writer.awaitTermination(CLOSE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
