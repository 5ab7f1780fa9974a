package dev.mpp.cli.plan;

import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.client.Subcommand;
import dev.mpp.core.pool.PoolScriptRunner;
import dev.mpp.core.text.PlainText;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Objects;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code mpp service simulate}, which runs a script against the production pool logic.
 */
@Command(
    name = "simulate",
    description = {
      "Run a scripted scenario through the pool state machine and print each"
          + " server's state after every step. The simulation is deterministic and works offline.",
    },
    footer = SimulatePoolCommand.HELP)
public final class SimulatePoolCommand extends Subcommand {
  /** The reference for the scenario script language. */
  static final String HELP =
      """

      THE SCRIPT
        Write one step per line. # starts a comment, and a line with --- ends the script. Put text
        that contains spaces in "double quotes". The default port, 3306, may be omitted.

        pool name:p;primary:10.0.0.1;secondary:10.0.0.2
            The first line: the pool, as in mpp.yml. PRIMARY first, SECONDARYs by descending priority.
            The site holds the lease and its pool STATUS is OK until the script says otherwise.

      SETTINGS (same meaning and defaults as in mpp.yml; put them before the first step)
        set failback manual|auto|hostile     server-failback; default auto
        set recovery manual|proven           default proven
        set fail-at OK_WARN|OK_CRITICAL|FAIL default FAIL
        set failure-thresholds 1,2,3,4                   failure counts for OK_INFO, OK_WARN, OK_CRITICAL, FAIL
        set answers at-once|manual           manual: promotions and fences wait for you

      STEPS
        poll                                 every server answers and is healthy
        poll 10.0.0.1=connect:"timed out"    that server cannot be reached, the others are healthy
        poll 10.0.0.2=replication:"lag 90 s" that server answers and does not replicate
        poll 10.0.0.1=unanswered:"refused"   that server has not answered since MPP started
        poll-only 10.0.0.1                   only the servers listed are polled
        recover 10.0.0.1                     mpp recover; use --pool for all FAILED servers
        activate-primary                     the operator's mpp switchover --to-primary
        activate 10.0.0.2                    the operator's mpp switchover --to 10.0.0.2
        proven 10.0.0.1 "GTIDs contained"    the server passes the checks for automatic recovery
        server set 10.0.0.2 state=STANDBY    override: state=, status=, type=, weight=; any of them
        server unset 10.0.0.2                clear the override
        pause, resume                        pause or resume failover for the service
        lease off, lease on                  the site loses or acquires the lease
        pool-status FAIL, pool-status OK     the checkpoints' verdict on the site
        returned "clean"                     the failed pool has recovered and is re-evaluated
        promoted 10.0.0.1                    manual answer: the server is now writable
        promotion-failed 10.0.0.1 "why"      the server could not be made writable
        fenced 10.0.0.1                      the server is now fenced
        restart                              MPP restarts and keeps its persistent state
        repeat 4 poll 10.0.0.1=connect:"x"   repeat a step 1 to 9999 times

      OUTPUT
        Each step prints one line per server: step (0 is the pool line), host, type (P or S), req
        (consecutive failed polls; - before the first), status (OK, OK_WARN, FAIL),
        state, message. These marked lines may come first:
          >  the answer to the operator
          !  a command that waits for a manual answer: promote or fence
          *  why the pool as a whole is FAIL
          @  an override and the measured status

      EXIT STATUS
        0 completed; 2 the script is unreadable or invalid. Errors are printed as FILE:LINE: message.
        Output from earlier steps remains valid.

      A COMPLETE EXAMPLE, failover.txt:
        pool name:shop;primary:10.0.0.1;secondary:10.0.0.2
        set recovery manual
        poll
        poll
        repeat 4 poll 10.0.0.1=connect:"timed out"    # the fourth failure fails it
        poll
        server set 10.0.0.1 weight=0
        recover 10.0.0.1
      mpp service simulate failover.txt prints:
        step  host                   type  req  status   state           message
           0  10.0.0.1:3306          P       -  OK       UNKNOWN
           0  10.0.0.2:3306          S       -  OK       UNKNOWN
           1  10.0.0.1:3306          P       0  OK       STANDBY
           1  10.0.0.2:3306          S       0  OK       STANDBY
           2  10.0.0.1:3306          P       1  OK_WARN  ACTIVE          PRIMARY instatement to ACTIVE complete.
           2  10.0.0.2:3306          S       0  OK       STANDBY
           3  10.0.0.1:3306          P       2  OK_WARN  ACTIVE          Could not connect to mysql host 10.0.0.1:3306: timed out
           3  10.0.0.2:3306          S       0  OK       STANDBY
           4  10.0.0.1:3306          P       3  OK_WARN  ACTIVE          Could not connect to mysql host 10.0.0.1:3306: timed out
           4  10.0.0.2:3306          S       0  OK       STANDBY
           5  10.0.0.1:3306          P       4  FAIL     FAILED_OFFLINE  Could not connect to mysql host 10.0.0.1:3306: timed out
           5  10.0.0.2:3306          S       1  OK_WARN  ACTIVE          FAILOVER: Taking over ACTIVE state.
           6  10.0.0.1:3306          P       5  FAIL     FAILED_OFFLINE  Could not connect to mysql host 10.0.0.1:3306: timed out
           6  10.0.0.2:3306          S       0  OK       ACTIVE          (recovering) FAILOVER: Taking over ACTIVE state.
           7  10.0.0.1:3306          P       0  OK_WARN  FAILED_OFFLINE  (recovering) FAILED PRIMARY server is reporting recovery. Manual intervention required.
           7  10.0.0.2:3306          S       0  OK       ACTIVE
           8  > OK: 10.0.0.1:3306 weight=0
           8  @ 10.0.0.1:3306 weight=0, measured OK_WARN
           8  10.0.0.1:3306          P       0  OK_WARN  FAILED_OFFLINE  (recovering) FAILED PRIMARY server is reporting recovery. Manual intervention required.
           8  10.0.0.2:3306          S       0  OK       ACTIVE
           9  > OK: Cached level reset from OK_WARN/0 (FAILED_OFFLINE) to OK_WARN/0 (UNKNOWN) for 10.0.0.1:3306
           9  @ 10.0.0.1:3306 weight=0, measured OK_WARN
           9  10.0.0.1:3306          P       0  OK_WARN  UNKNOWN         Manual Recovery Initiated.
           9  10.0.0.2:3306          S       0  OK       ACTIVE
      """;

  @Parameters(
      paramLabel = "FILE",
      arity = "0..1",
      description =
          "Scenario file. The default, -, reads standard input and runs each line as"
              + " it arrives.")
  private String file = "-";

  @Override
  public Integer call() {
    String name = file.equals("-") ? "stdin" : file;
    String error;
    try (BufferedReader script = openScript()) {
      // Read lazily, so that each step's output appears before the next step is read.
      PoolScriptRunner.run(script.lines().iterator(), out()::println);
      return 0;
    } catch (NoSuchFileException e) {
      error = "mpp: " + name + ": there is no such file";
    } catch (UncheckedIOException e) {
      error = formatReadError(name, Objects.requireNonNullElse(e.getCause(), e));
    } catch (IOException e) {
      error = formatReadError(name, e);
    } catch (PoolScriptRunner.InvalidLineException e) {
      error = e.describeIn(name);
    } catch (IllegalArgumentException e) {
      error = name + ": " + e.getMessage();
    }
    err().println(PlainText.sanitizeLine(error, 2_000));
    return CliFailure.USAGE;
  }

  private static String formatReadError(String name, Throwable e) {
    boolean encoding = e instanceof CharacterCodingException;
    return "mpp: %s cannot be read: %s"
        .formatted(name, encoding ? "it is not UTF-8 text" : e.getMessage());
  }

  private BufferedReader openScript() throws IOException {
    InputStream in = file.equals("-") ? System.in : Files.newInputStream(Path.of(file));
    BufferedReader lines =
        new BufferedReader(new InputStreamReader(in, StandardCharsets.UTF_8.newDecoder()));
    lines.mark(1);
    if (lines.read() != 0xFEFF) { // Skip the byte order mark that Windows editors write.
      lines.reset();
    }
    return lines;
  }
}
