package dev.mpp.node;

import ch.qos.logback.classic.AsyncAppender;
import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.Appender;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.LoggerFactory;

/**
 * Log lines are written by a thread of their own: who reads them may stop reading (Ctrl-S, a log
 * pipe that hangs), and the threads that renew a lease must not wait for him. What finds no room is
 * counted, and the count is logged as soon as there is room again. Thread-safe.
 */
final class NonBlockingLog extends AsyncAppender {
  private static final String OWN = "NON-BLOCKING";

  /** Lines. */
  private static final int ROOM = 4096;

  /** Lines that threads may add between the look for room and their own: none is lost uncounted. */
  private static final int AT_ONCE = 64;

  /** Milliseconds for what is left when the process ends. */
  private static final int LAST_WORDS = 500;

  private final AtomicLong lost = new AtomicLong();
  private final Logger logger;

  private NonBlockingLog(Logger logger) {
    this.logger = logger;
    setName(OWN);
    setContext(logger.getLoggerContext());
    setQueueSize(ROOM);
    setDiscardingThreshold(0);
    setNeverBlock(true);
    setMaxFlushTime(LAST_WORDS);
  }

  /** From now on for {@link LogLines}; a configuration of the user's own stays as it is. */
  static void begin() {
    if (LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
      begin(context);
    }
  }

  static void begin(LoggerContext context) {
    Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
    Appender<ILoggingEvent> lines = root.getAppender(LogLines.NAME);
    if (lines != null) {
      NonBlockingLog log = new NonBlockingLog(root);
      log.addAppender(lines);
      log.start();
      root.addAppender(log);
      root.detachAppender(lines);
    }
  }

  /** Writes what is left, for half a second at most; what is logged later is lost. */
  static void end() {
    if (LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
      end(context);
    }
  }

  static void end(LoggerContext context) {
    Appender<ILoggingEvent> log = context.getLogger(Logger.ROOT_LOGGER_NAME).getAppender(OWN);
    if (log != null) {
      log.stop();
    }
  }

  @Override
  protected void append(ILoggingEvent event) {
    if (getRemainingCapacity() <= AT_ONCE) {
      lost.incrementAndGet();
      return;
    }
    sayWhatIsMissing();
    super.append(event);
  }

  private void sayWhatIsMissing() {
    long missing = lost.getAndSet(0);
    if (missing > 0) {
      String text = missing + " lines are missing here: nobody read the log fast enough";
      super.append(new LoggingEvent(getClass().getName(), logger, Level.WARN, text, null, null));
    }
  }

  @Override
  public void stop() {
    if (isStarted()) {
      sayWhatIsMissing();
    }
    super.stop();
  }
}
