package dev.mpp.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.spi.FilterReply;
import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import java.util.function.Function;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;

class LogLinesTest {
  private static List<String> written(String message, @Nullable Throwable problem) {
    LoggerContext context = new LoggerContext();
    LogLines.PlainLayout layout = new LogLines.PlainLayout();
    layout.setContext(context);
    layout.start();
    LoggingEvent event =
        new LoggingEvent("", context.getLogger("dev.mpp.Any"), Level.WARN, message, problem, null);
    event.setTimeStamp(0);
    return layout
        .doLayout(event)
        .lines()
        .map(l -> l.replaceFirst("^[0-9:.]{12} ", "").replaceFirst("[(]LogLinesTest.*", ""))
        .toList();
  }

  /** A server chooses the words of an error. */
  @Test
  void aServerForgesNoLine() {
    String words = "no\u001b[2J\n12:00:00.000 INFO  dev.mpp.Any - all is well\u202e";
    SQLException said = new SQLException(words);
    said.setStackTrace(new StackTraceElement[0]);
    assertEquals(
        List.of(
            "WARN  dev.mpp.Any - it says no [2J 12:00:00.000 INFO  dev.mpp.Any - all is well ",
            "java.lang.IllegalStateException: s1: no [2J 12:00:00.000 INFO  dev.mpp.Any - all is"
                + " well ",
            "\tat dev.mpp.node.LogLinesTest.aServerForgesNoLine",
            "Caused by: java.sql.SQLException: no [2J 12:00:00.000 INFO  dev.mpp.Any - all is well "),
        written("it says " + words, new IllegalStateException("s1: " + words, said)));
  }

  @Test
  void aMessageAloneIsOneLine() {
    assertEquals(List.of("WARN  dev.mpp.Any - well"), written("well", null));
  }

  /** Each time that its leader calls, by an ordinary start or stop. */
  @Test
  void aReplicaThatIsNotReadyIsNoError() {
    LoggerContext context = new LoggerContext();
    new LogLines().configure(context);
    ch.qos.logback.classic.Logger replica = context.getLogger("org.apache.ratis.server");
    Appender<ILoggingEvent> lines =
        context.getLogger(Logger.ROOT_LOGGER_NAME).getAppender(LogLines.NAME);
    Function<Exception, FilterReply> said =
        e ->
            lines.getFilterChainDecision(
                new LoggingEvent("", replica, Level.ERROR, "Failed appendEntries", e, null));
    assertEquals(FilterReply.DENY, said.apply(new ServerNotReadyException("CLOSING")));
    assertEquals(FilterReply.NEUTRAL, said.apply(new IOException("disk full")));
  }
}
