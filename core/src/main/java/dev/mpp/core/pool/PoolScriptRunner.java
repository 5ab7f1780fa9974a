package dev.mpp.core.pool;

import dev.mpp.core.model.FailureThresholds;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerOverride;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Runs a text script against the pool rules, without clock or I/O. Each line is one step, and
 * {@code #} starts a comment. Everything after a line {@code ---} is ignored; test fixtures keep
 * their expected output there.
 *
 * <pre>
 * pool name:p;primary:10.0.0.1;secondary:10.0.0.2    first line; lease held, pool OK
 * set failback manual|auto|hostile                   default auto
 * set recovery manual|proven                         default proven
 * set fail-at OK_WARN|OK_CRITICAL|FAIL               default FAIL
 * set failure-thresholds 1,2,3,4                                 failure thresholds for OK_INFO … FAIL
 * set answers at-once|manual                        default at-once: commands succeed at once
 * poll                                               all servers are healthy
 * poll 10.0.0.2=connect:"E" 10.0.0.1=replication:"E" unlisted servers are healthy
 * poll-only 10.0.0.2 10.0.0.1=connect:"E"            polls only the listed servers
 * recover 10.0.0.2 · recover --pool · proven 10.0.0.2 "evidence"
 * activate-primary · activate 10.0.0.2               an operator makes the server ACTIVE
 * pool-status FAIL|OK · lease on|off                 an ACTIVE server needs OK and on
 * returned "evidence"                                the pool recovers from FAIL
 * server set H state=S status=S type=T weight=N      overrides any of these · server unset H
 * pause · resume
 * promoted H · promotion-failed H "E" · fenced H     manual command results
 * restart                                            MPP restarts with only its stored state
 * repeat N STEP                                      runs STEP N times
 * </pre>
 *
 * <p>Every step prints one line per server: step, host, type, consecutive failures, classic health
 * level, state and message. Preceding lines are marked {@code >} for a reply to the operator,
 * {@code !} for a command that awaits a manual result, {@code *} for the reason the pool is FAIL,
 * and {@code @} for an override. {@code pool} prints step 0, and {@code set} prints nothing.
 */
public final class PoolScriptRunner {
  static final String SERVING_EVIDENCE = "a replica is still receiving from it";
  private static final String EXAMPLE_FIRST_LINE =
      "pool name:p;primary:10.0.0.1;secondary:10.0.0.2";

  /** Matches a word with optional quoted parts, a comment sign or an unclosed quote. */
  private static final Pattern TOKEN =
      Pattern.compile("(?:\"[^\"]*\"|[^\\p{javaWhitespace}\"#]+)++|[#\"]");

  private static final List<String> STEP_NAMES =
      List.of(
          ("set poll poll-only recover activate-primary activate proven pool-status lease returned"
                  + " server pause resume promoted promotion-failed fenced restart repeat")
              .split(" "));

  private final Consumer<String> out;
  private PoolState state;
  private boolean holdsLease = true;
  private boolean poolOk = true;
  private boolean manualResults;
  private int stepNumber;

  private PoolScriptRunner(PoolConfig config, Consumer<String> out) {
    this.out = out;
    state = PoolState.initial(config);
    printRow("step", "host", "type", "req", "status", "state", "message");
    state = state.apply(currentWritePermission()).state();
    printState();
  }

  /**
   * Runs the script and returns its output, with a newline after every line.
   *
   * @throws IllegalArgumentException if a line is invalid; the message has the line number and
   *     reason
   */
  public static String run(String script) {
    StringBuilder text = new StringBuilder();
    run(script.lines().iterator(), line -> text.append(line).append('\n'));
    return text.toString();
  }

  /**
   * Runs a script interactively, printing each step before reading the next line.
   *
   * @param out receives each output line without its terminator
   * @throws IllegalArgumentException as for {@link #run(String)}
   */
  public static void run(Iterator<String> lines, Consumer<String> out) {
    PoolScriptRunner runner = null;
    for (int lineNumber = 1; lines.hasNext(); lineNumber++) {
      String raw = lines.next();
      if (raw.strip().equals("---")) {
        break;
      }
      try {
        List<String> tokens = tokenize(raw);
        if (tokens.isEmpty()) {
          continue;
        }
        if (runner != null) {
          runner.runStep(tokens);
        } else if (tokens.getFirst().equals("pool")) {
          // Unlike mpp.yml, a script starts with automatic failback.
          PoolConfig pool = PoolConfig.parse(singleArgument(tokens)).withFailback(Failback.AUTO);
          runner = new PoolScriptRunner(pool, out);
        } else {
          throw new IllegalArgumentException(
              "the first line must be a pool: " + EXAMPLE_FIRST_LINE);
        }
      } catch (IllegalArgumentException e) {
        throw new InvalidLineException(lineNumber, String.valueOf(e.getMessage()), e);
      }
    }
    if (runner == null) {
      throw new IllegalArgumentException(
          "the script has no pool: begin with " + EXAMPLE_FIRST_LINE);
    }
  }

  /**
   * Splits at white space outside double quotes; the quotes are dropped, {@code #} ends the line.
   */
  private static List<String> tokenize(String line) {
    List<String> tokens = new ArrayList<>();
    Matcher matcher = TOKEN.matcher(line);
    while (matcher.find() && !matcher.group().equals("#")) {
      if (matcher.group().equals("\"")) {
        throw new IllegalArgumentException("a quote is not closed");
      }
      tokens.add(matcher.group().replace("\"", ""));
    }
    return tokens;
  }

  /**
   * Returns the tokens unchanged, or throws if their number, including the step name, is not as
   * expected.
   */
  private static List<String> requireTokenCount(List<String> tokens, int expected) {
    if (tokens.size() != expected) {
      throw new IllegalArgumentException(
          "\"" + tokens.getFirst() + "\" has " + tokens.size() + " words, not " + expected);
    }
    return tokens;
  }

  private static String singleArgument(List<String> tokens) {
    return requireTokenCount(tokens, 2).get(1);
  }

  /** Returns the value whose name equals the token, ignoring case. */
  private static <T> T parseChoice(String token, List<T> values) {
    return values.stream()
        .filter(v -> v.toString().equalsIgnoreCase(token))
        .findFirst()
        .orElseThrow(
            () -> new IllegalArgumentException("\"" + token + "\" is not one of " + values));
  }

  /**
   * Returns true if the token equals {@code yes} and false if it equals {@code no}. Throws for
   * anything else.
   */
  private static boolean parseBoolean(String token, String yes, String no) {
    return parseChoice(token, List.of(yes, no)).equals(yes);
  }

  /** Executes one script line, given as the step name followed by its arguments. */
  private void runStep(List<String> tokens) {
    String kind = tokens.getFirst();
    if (List.of("activate-primary", "pause", "resume", "restart").contains(kind)) {
      requireTokenCount(tokens, 1);
    }
    switch (kind) {
      case "set" -> applySetting(requireTokenCount(tokens, 3).get(1), tokens.get(2));
      case "repeat" -> repeat(tokens);
      case "poll", "poll-only" ->
          applyEvent(new PoolEvent.Polled(parsePollResults(tokens, kind.equals("poll"))));
      case "recover" ->
          applyEvent(
              singleArgument(tokens).equals("--pool")
                  ? new PoolEvent.RecoverPool()
                  : new PoolEvent.Recover(ServerAddress.parse(singleArgument(tokens))));
      case "activate-primary" -> applyEvent(new PoolEvent.Activate(Optional.empty()));
      case "activate" ->
          applyEvent(new PoolEvent.Activate(Optional.of(parseKnownServer(singleArgument(tokens)))));
      case "server" -> applyOverride(tokens);
      case "pause", "resume" -> applyEvent(new PoolEvent.Paused(kind.equals("pause")));
      case "returned" -> applyEvent(new PoolEvent.PoolRecovered(singleArgument(tokens)));
      case "restart" -> restart();
      case "proven" ->
          applyEvent(
              new PoolEvent.ProvenClean(
                  parseKnownServer(requireTokenCount(tokens, 3).get(1)), tokens.get(2)));
      case "promoted" ->
          applyEvent(new PoolEvent.Promoted(parseKnownServer(singleArgument(tokens))));
      case "promotion-failed" ->
          applyEvent(
              new PoolEvent.PromotionFailed(
                  parseKnownServer(requireTokenCount(tokens, 3).get(1)), tokens.get(2)));
      case "fenced" ->
          applyEvent(new PoolEvent.Fenced(parseKnownServer(singleArgument(tokens)), "manually"));
      case "pool-status" -> {
        poolOk = parseBoolean(singleArgument(tokens), "OK", "FAIL");
        applyEvent(currentWritePermission());
      }
      case "lease" -> {
        holdsLease = parseBoolean(singleArgument(tokens), "on", "off");
        applyEvent(currentWritePermission());
      }
      case "pool" -> throw new IllegalArgumentException("a script can define only one pool");
      default ->
          throw new IllegalArgumentException("unknown step \"" + kind + "\"" + suggestStep(kind));
    }
  }

  /** Returns an error message suffix that suggests a similar step name or lists all step names. */
  private static String suggestStep(String unknown) {
    return STEP_NAMES.stream()
        .filter(s -> s.startsWith(unknown) || unknown.startsWith(s))
        .findFirst()
        .map(s -> "; did you mean " + s + "?")
        .orElse(" (" + String.join(", ", STEP_NAMES) + ")");
  }

  /** Executes a {@code repeat N STEP} line. */
  private void repeat(List<String> tokens) {
    if (tokens.size() < 3 || !tokens.get(1).matches("[1-9][0-9]{0,3}")) {
      throw new IllegalArgumentException("repeat N STEP, N from 1 to 9999");
    }
    if (tokens.get(2).equals("repeat")) {
      throw new IllegalArgumentException(
          "repeat cannot be nested; multiply the counts, or use two lines");
    }
    for (int i = Integer.parseInt(tokens.get(1)); i > 0; i--) {
      runStep(tokens.subList(2, tokens.size()));
    }
  }

  private void applySetting(String key, String value) {
    PoolConfig config = state.config();
    RoleRule roles = config.roles();
    FailureThresholds thresholds = config.thresholds();
    HealthLevel failAt = config.failAt();
    boolean autoRecovery = config.autoRecovery();
    switch (key) {
      case "failback" ->
          roles = new RoleRule.Failover(parseChoice(value, Arrays.asList(Failback.values())));
      case "recovery" -> autoRecovery = parseBoolean(value, "proven", "manual");
      case "fail-at" -> failAt = parseChoice(value, Arrays.asList(HealthLevel.values()));
      case "failure-thresholds" -> thresholds = FailureThresholds.parse(value);
      case "answers" -> manualResults = parseBoolean(value, "manual", "at-once");
      default ->
          throw new IllegalArgumentException(
              ("unknown setting \"%s\" (failback, recovery, fail-at,"
                      + " failure-thresholds, answers)")
                  .formatted(key));
    }
    state =
        state.withConfig(
            new PoolConfig(
                config.name(), config.servers(), roles, thresholds, failAt, autoRecovery));
  }

  /** Executes a {@code server set} or {@code server unset} line. */
  private void applyOverride(List<String> tokens) {
    boolean set = tokens.size() > 3 && tokens.get(1).equals("set");
    if (!set && !(tokens.size() == 3 && tokens.get(1).equals("unset"))) {
      throw new IllegalArgumentException(
          "server set HOST state=… status=… type=… weight=…, or server unset HOST");
    }
    ServerAddress address = parseKnownServer(tokens.get(2));
    ServerOverride merged =
        set ? state.findServer(address).orElseThrow().override() : ServerOverride.NONE;
    for (String token : tokens.subList(3, tokens.size())) {
      String[] parts = token.split("=", 2);
      merged = merged.mergedWith(ServerOverride.parse(parts[0], parts.length < 2 ? "" : parts[1]));
    }
    applyEvent(new PoolEvent.SetOverride(address, merged));
  }

  /**
   * Simulates an MPP restart, keeping the pause and write permission, and prints the resulting
   * state.
   */
  private void restart() {
    boolean paused = state.paused();
    stepNumber++;
    state = PoolState.afterRestart(state.config(), state.servers());
    state = state.apply(new PoolEvent.Paused(paused)).state();
    state = state.apply(currentWritePermission()).state();
    printState();
  }

  private ServerAddress parseKnownServer(String text) {
    ServerAddress address = ServerAddress.parse(text);
    if (state.findServer(address).isEmpty()) {
      throw new IllegalArgumentException(address + " is not a server of the pool");
    }
    return address;
  }

  /**
   * Parses the {@code HOST[=RESULT]} arguments that follow the step name.
   *
   * @param includeUnlisted whether servers that are not named get a healthy result
   */
  private Map<ServerAddress, PollResult> parsePollResults(
      List<String> tokens, boolean includeUnlisted) {
    Map<ServerAddress, PollResult> results = new HashMap<>();
    if (includeUnlisted) {
      state.servers().forEach(server -> results.put(server.address(), PollResult.HEALTHY));
    }
    for (String token : tokens.subList(1, tokens.size())) {
      String[] parts = token.split("=", 2);
      results.put(
          parseKnownServer(parts[0]), parsePollResult(parts.length < 2 ? "healthy" : parts[1]));
    }
    return results;
  }

  /** Parses a poll result of the form {@code KIND[:MESSAGE]}. */
  private static PollResult parsePollResult(String token) {
    String kind = token.split(":", 2)[0];
    String error = token.substring(Math.min(kind.length() + 1, token.length()));
    return switch (kind) {
      case "healthy" -> new PollResult.Healthy(error);
      case "connect" -> new PollResult.ConnectFailure(error);
      case "vouched" -> new PollResult.ConnectFailure(error, SERVING_EVIDENCE);
      case "unanswered" -> new PollResult.NeverReached(error);
      case "replication" -> new PollResult.ReplicationFailure(error);
      default ->
          throw new IllegalArgumentException(
              "\"" + kind + "\" is not healthy, connect, unanswered, vouched or replication");
    };
  }

  private PoolEvent currentWritePermission() {
    String reason =
        !poolOk ? "Pool STATUS is FAIL." : !holdsLease ? "This site holds no lease." : "";
    return new PoolEvent.WritePermission(holdsLease && poolOk, reason);
  }

  private void applyEvent(PoolEvent event) {
    stepNumber++;
    Queue<PoolEvent> queue = new ArrayDeque<>(List.of(event));
    for (PoolEvent next = queue.poll(); next != null; next = queue.poll()) {
      PoolStep result = state.apply(next);
      state = result.state();
      result.operatorResults().forEach(a -> printNote('>', a.toLine()));
      for (PoolCommand command : result.commands()) {
        boolean promote = command instanceof PoolCommand.Promote;
        ServerAddress server = command.server();
        if (manualResults) {
          printNote('!', (promote ? "promote " : "fence ") + server + ": " + command.reason());
        } else {
          queue.add(
              promote
                  ? new PoolEvent.Promoted(server)
                  : new PoolEvent.Fenced(server, "immediately"));
        }
      }
    }
    printState();
  }

  private void printState() {
    for (PoolState.Server server : state.servers()) {
      if (!server.override().isNone()) {
        printNote(
            '@',
            server.address()
                + " "
                + server.override()
                + ", measured "
                + server.measured().toClassicLevel());
      }
    }
    for (PoolState.Server server : state.servers()) {
      Object failures = server.consecutiveFailures() < 0 ? "-" : server.consecutiveFailures();
      printRow(
          stepNumber,
          server.address(),
          server.type().letter(),
          failures,
          server.status().toClassicLevel(),
          server.state(),
          PoolMessage.toClassicWording(server.message()));
    }
  }

  private void printNote(char mark, String text) {
    out.accept(
        String.format(
                Locale.ROOT, "%4d  %c %s", stepNumber, mark, PoolMessage.toClassicWording(text))
            .stripTrailing());
  }

  private void printRow(Object... columns) {
    String line = String.format(Locale.ROOT, "%4s  %-22s %-4s %4s  %-7s  %-14s  %s", columns);
    out.accept(line.stripTrailing());
  }

  /** Reports a line of a script that cannot be run. */
  public static final class InvalidLineException extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    private final int lineNumber;
    private final String problem;

    private InvalidLineException(int lineNumber, String problem, Throwable cause) {
      super("line " + lineNumber + ": " + problem, cause);
      this.lineNumber = lineNumber;
      this.problem = problem;
    }

    /** Formats the error as {@code FILE:LINE: problem}, like a compiler. */
    public String describeIn(String fileName) {
      return fileName + ":" + lineNumber + ": " + problem;
    }
  }
}
