package dev.mpp.node;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.PatternLayout;
import ch.qos.logback.classic.pattern.MessageConverter;
import ch.qos.logback.classic.pattern.ThrowableHandlingConverter;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.encoder.LayoutWrappingEncoder;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.joran.spi.ConsoleTarget;
import ch.qos.logback.core.spi.ContextAwareBase;
import ch.qos.logback.core.spi.FilterReply;
import dev.mpp.core.text.PlainText;
import java.util.Map;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;
import org.slf4j.Logger;

/**
 * How MPP logs: lines on stderr. As code and not as an XML file, because reading one loads the XML
 * parser and Logback's configuration model, some 400 classes that stay. A file all the same wins:
 * one named by the property {@code logback.configurationFile}, or {@code logback.xml} or {@code
 * logback-test.xml} on the class path. Found by {@link java.util.ServiceLoader}, therefore public.
 */
public final class LogLines extends ContextAwareBase implements Configurator {
  /** Of the appender. */
  static final String NAME = "STDERR";

  private static final Map<String, Level> QUIETER =
      Map.of(
          // It reports every missed call to a peer that is down; the ledger's own lines say it
          // once.
          "org.apache.ratis", Level.ERROR,
          "org.apache.ratis.grpc.server.GrpcServicesImpl", Level.OFF,
          "org.apache.ratis.util.LifeCycle", Level.OFF,
          "ratis", Level.ERROR,
          "org.jgroups", Level.ERROR,
          "io.grpc", Level.ERROR,
          "io.micronaut", Level.WARN,
          "io.netty", Level.WARN,
          "io.netty.channel.AbstractChannel", Level.ERROR, // a command that ends while it connects
          // A host may have no network card with an address of its own.
          "io.netty.util.internal.MacAddressUtil", Level.ERROR);

  /**
   * A replica of the ledger that starts or ends refuses what its leader sends, and logs each time
   * an error with a stack trace. The leader sends it again.
   */
  private static final class NotReady extends Filter<ILoggingEvent> {
    @Override
    public FilterReply decide(ILoggingEvent event) {
      IThrowableProxy problem = event.getThrowableProxy();
      return problem != null
              && problem.getClassName().equals(ServerNotReadyException.class.getName())
          ? FilterReply.DENY
          : FilterReply.NEUTRAL;
    }
  }

  @Override
  public ExecutionStatus configure(LoggerContext context) {
    if (hasFile()) {
      return ExecutionStatus.INVOKE_NEXT_IF_ANY;
    }
    PlainLayout layout = new PlainLayout();
    layout.setContext(context);
    layout.start();
    LayoutWrappingEncoder<ILoggingEvent> encoder = new LayoutWrappingEncoder<>();
    encoder.setContext(context);
    encoder.setLayout(layout);
    encoder.start();
    ConsoleAppender<ILoggingEvent> appender = new ConsoleAppender<>();
    appender.setContext(context);
    appender.setName(NAME);
    appender.setTarget(ConsoleTarget.SystemErr.getName());
    appender.setEncoder(encoder);
    NotReady notReady = new NotReady();
    notReady.start();
    appender.addFilter(notReady);
    appender.start();
    QUIETER.forEach((name, level) -> context.getLogger(name).setLevel(level));
    context.getLogger(Logger.ROOT_LOGGER_NAME).setLevel(Level.INFO);
    context.getLogger(Logger.ROOT_LOGGER_NAME).addAppender(appender);
    return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
  }

  private static boolean hasFile() {
    ClassLoader classes = LogLines.class.getClassLoader();
    return System.getProperty("logback.configurationFile") != null
        || classes.getResource("logback-test.xml") != null
        || classes.getResource("logback.xml") != null;
  }

  /**
   * One line for each message, whatever a server put into it, and one for each exception behind it.
   */
  static final class PlainLayout extends PatternLayout {
    private static final String PATTERN =
        "%d{HH:mm:ss.SSS} %-5level %logger{20} - %plain%n%exceptions";

    PlainLayout() {
      getInstanceConverterMap().put("plain", Message::new);
      getInstanceConverterMap().put("exceptions", Exceptions::new);
      setPattern(PATTERN);
    }

    /** {@code %msg} in one line. */
    private static final class Message extends MessageConverter {
      @Override
      public String convert(ILoggingEvent event) {
        return PlainText.line(String.valueOf(super.convert(event)));
      }
    }

    /** Each with the place where it was thrown. */
    private static final class Exceptions extends ThrowableHandlingConverter {
      private static final int MOST = 10;

      @Override
      public String convert(ILoggingEvent event) {
        StringBuilder lines = new StringBuilder();
        IThrowableProxy t = event.getThrowableProxy();
        for (int i = 0; t != null && i < MOST; i++, t = t.getCause()) {
          String message = t.getMessage() == null ? "" : ": " + t.getMessage();
          String line = PlainText.line(t.getClassName() + message);
          lines.append("%s%s%n".formatted(i == 0 ? "" : "Caused by: ", line));
          if (t.getStackTraceElementProxyArray().length > 0) {
            lines.append("\t%s%n".formatted(t.getStackTraceElementProxyArray()[0]));
          }
        }
        return lines.toString();
      }
    }
  }
}
