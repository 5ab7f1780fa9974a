package dev.mpp.cli.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.Message;
import dev.mpp.cli.terminal.Json;
import dev.mpp.cli.terminal.Page;
import dev.mpp.cli.terminal.Table;
import dev.mpp.cli.terminal.Terminal;
import dev.mpp.proto.v1.Order;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** A command below {@link Cli}. It has {@code --help}, and returns its exit status. */
@Command(mixinStandardHelpOptions = true)
public abstract class Subcommand implements Callable<Integer> {
  @Spec private @Nullable CommandSpec spec;

  protected final CommandSpec spec() {
    return Objects.requireNonNull(spec);
  }

  protected final Cli cli() {
    return (Cli) spec().root().userObject();
  }

  protected final Terminal terminal() {
    return cli().terminal();
  }

  protected final PrintWriter out() {
    return terminal().out();
  }

  protected final Nodes nodes() {
    return cli().nodes();
  }

  /** One line, at once. */
  protected final void println(String line) {
    out().println(line);
    out().flush();
  }

  /** A wrong usage, told with where the help is. */
  protected final ParameterException wrong(@Nullable String what) {
    return new ParameterException(spec().commandLine(), String.valueOf(what));
  }

  /** Before a node that was lost is tried again. */
  protected static void pause() {
    try {
      Thread.sleep(Duration.ofSeconds(1));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw CliFailure.refused("interrupted");
    }
  }

  /** One that prints for people or for programs. */
  public abstract static class Showing extends Subcommand {
    @Mixin protected OutputOptions output = new OutputOptions();

    /** The message for programs, or the screen for people. */
    protected final void show(Message reply, Supplier<String> screen) {
      output.print(terminal(), () -> Json.of(reply), screen);
    }

    /** For people it is a table. */
    protected final void show(JsonNode rows) {
      output.print(terminal(), () -> rows, () -> Table.of(rows));
    }

    /** Begins with the warning that every screen has as long as it is so. */
    protected final Page page(boolean insecure) {
      Page page = new Page(terminal());
      return insecure ? page.text(0, "! " + OptionValues.INSECURE, page.paint::warning) : page;
    }
  }

  /** One that gives an order. */
  public abstract static class Ordering extends Subcommand {
    @Mixin protected OperatorOptions who = new OperatorOptions();

    /** Gives it with who orders it and why, and prints what came of it. */
    protected final void give(Nodes nodes, Order.Builder order, String command, boolean dryRun) {
      Answers.give(terminal(), nodes, who.sign(order, command, dryRun, terminal()), dryRun);
    }
  }
}
