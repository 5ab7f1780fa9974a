package dev.mpp.core.pool;

import dev.mpp.core.model.Ladder;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.NodeOverride;
import dev.mpp.core.model.Status;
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
 * Plays a script against the pool logic: text in, text out, no clock, no I/O. One line is one step;
 * {@code #} starts a comment; everything after a line {@code ---} is ignored (fixtures keep the
 * expected output there).
 *
 * <pre>
 * pool name:p;primary:10.0.0.1;secondary:10.0.0.2    first line; the lease is on, the pool OK
 * set logic failover|cluster                         default failover; before the first step
 * set active 2..3                                    of a cluster; default 1 to all nodes
 * set failback manual|auto|hostile                   default auto
 * set recovery manual|proven                         default proven
 * set fail-at OK_WARN|OK_CRITICAL|FAIL               default FAIL
 * set ladder 1,2,3,4                                 failures that begin OK_INFO … FAIL
 * set answers at-once|by-hand                        default at-once: commands are carried out
 * poll                                               every node, healthy
 * poll 10.0.0.2=connect:"E" 10.0.0.1=replication:"E" every node, healthy unless listed
 * poll-only 10.0.0.2 10.0.0.1=connect:"E"            only the nodes listed
 * recover 10.0.0.2 · recover --pool · proven 10.0.0.2 "what proved it"
 * activate-primary · activate 10.0.0.2               an operator makes it ACTIVE
 * pool-status FAIL|OK · lease on|off                 both must be good for a node to be ACTIVE
 * returned "what proved it"                          the pool was FAIL: nodes are judged anew
 * server set H state=S status=S type=T weight=N      override, any of the four · server unset H
 * pause · resume
 * promoted H · promotion-failed H "E" · fenced H     answers by hand
 * restart                                            MPP restarts: what it keeps on disk is left
 * repeat N STEP                                      STEP, N times
 * </pre>
 *
 * Every step prints one line per node: step, host, type, req, classic status, state, message.
 * Before them, {@code >} marks the answer to the operator, {@code !} a command that is to be
 * answered by hand, {@code *} why the pool as a whole is FAIL, {@code @} the overrides in force.
 * {@code pool} prints step 0; {@code set} prints nothing.
 */
public final class Scenario {
  static final String VOUCHED = "a replica still receives from it";
  private static final String FIRST = "pool name:p;primary:10.0.0.1;secondary:10.0.0.2";

  /** A word, or what cannot be part of one: a comment's sign, a quote that is not closed. */
  private static final Pattern WORD =
      Pattern.compile("(?:\"[^\"]*\"|[^\\p{javaWhitespace}\"#]+)++|[#\"]");

  private static final List<String> STEPS =
      List.of(
          ("set poll poll-only recover activate-primary activate proven pool-status lease returned"
                  + " server pause resume promoted promotion-failed fenced restart repeat")
              .split(" "));

  private final Consumer<String> out;
  private PoolState state;
  private boolean lease = true;
  private boolean poolOk = true;
  private boolean byHand;
  private int step;

  private Scenario(PoolConfig config, Consumer<String> out) {
    this.out = out;
    state = PoolState.initial(config);
    row("step", "host", "type", "req", "status", "state", "message");
    state = state.step(permission()).state();
    print();
  }

  /**
   * Plays {@code script} and returns what it printed, every line ended by a newline.
   *
   * @throws IllegalArgumentException with the number of the line that is wrong and the reason
   */
  public static String run(String script) {
    StringBuilder text = new StringBuilder();
    run(script.lines().iterator(), line -> text.append(line).append('\n'));
    return text.toString();
  }

  /**
   * Plays lines as they come and prints each step before the next line is asked for.
   *
   * @param out gets one line, without its end
   * @throws IllegalArgumentException as {@link #run(String)}
   */
  public static void run(Iterator<String> lines, Consumer<String> out) {
    Scenario scenario = null;
    for (int number = 1; lines.hasNext(); number++) {
      String raw = lines.next();
      if (raw.strip().equals("---")) {
        break;
      }
      try {
        List<String> words = split(raw);
        if (words.isEmpty()) {
          continue;
        }
        if (scenario != null) {
          scenario.play(words);
        } else if (words.getFirst().equals("pool")) {
          scenario = new Scenario(PoolConfig.parse(only(words)), out);
        } else {
          throw new IllegalArgumentException("the first line must be a pool: " + FIRST);
        }
      } catch (IllegalArgumentException e) {
        throw new IllegalArgumentException("line " + number + ": " + e.getMessage(), e);
      }
    }
    if (scenario == null) {
      throw new IllegalArgumentException("the script has no pool: begin with " + FIRST);
    }
  }

  /**
   * Splits at white space outside double quotes; the quotes are dropped, {@code #} ends the line.
   */
  private static List<String> split(String line) {
    List<String> words = new ArrayList<>();
    Matcher word = WORD.matcher(line);
    while (word.find() && !word.group().equals("#")) {
      if (word.group().equals("\"")) {
        throw new IllegalArgumentException("a quote is not closed");
      }
      words.add(word.group().replace("\"", ""));
    }
    return words;
  }

  private static List<String> count(List<String> words, int expected) {
    if (words.size() != expected) {
      throw new IllegalArgumentException(
          "\"" + words.getFirst() + "\" has " + words.size() + " words, not " + expected);
    }
    return words;
  }

  /** The single argument of a step. */
  private static String only(List<String> words) {
    return count(words, 2).get(1);
  }

  /** One of the values, whatever its case. */
  private static <T> T choice(String word, List<T> values) {
    return values.stream()
        .filter(v -> v.toString().equalsIgnoreCase(word))
        .findFirst()
        .orElseThrow(() -> new IllegalArgumentException("\"" + word + "\" is none of " + values));
  }

  private static boolean choice(String word, String yes, String no) {
    return choice(word, List.of(yes, no)).equals(yes);
  }

  private void play(List<String> words) {
    String kind = words.getFirst();
    if (List.of("activate-primary", "pause", "resume", "restart").contains(kind)) {
      count(words, 1);
    }
    switch (kind) {
      case "set" -> set(count(words, 3).get(1), words.get(2));
      case "repeat" -> repeat(words);
      case "poll", "poll-only" -> event(new PoolEvent.Polled(results(words, kind.equals("poll"))));
      case "recover" ->
          event(
              only(words).equals("--pool")
                  ? new PoolEvent.RecoverPool()
                  : new PoolEvent.Recover(NodeAddress.parse(only(words))));
      case "activate-primary" -> event(new PoolEvent.Activate(Optional.empty()));
      case "activate" -> event(new PoolEvent.Activate(Optional.of(known(only(words)))));
      case "server" -> override(words);
      case "pause", "resume" -> event(new PoolEvent.Paused(kind.equals("pause")));
      case "returned" -> event(new PoolEvent.Returned(only(words)));
      case "restart" -> restart();
      case "proven" ->
          event(new PoolEvent.ProvenClean(known(count(words, 3).get(1)), words.get(2)));
      case "promoted" -> event(new PoolEvent.Promoted(known(only(words))));
      case "promotion-failed" ->
          event(new PoolEvent.PromotionFailed(known(count(words, 3).get(1)), words.get(2)));
      case "fenced" -> event(new PoolEvent.Fenced(known(only(words)), "by hand"));
      case "pool-status" -> {
        poolOk = choice(only(words), "OK", "FAIL");
        event(permission());
      }
      case "lease" -> {
        lease = choice(only(words), "on", "off");
        event(permission());
      }
      case "pool" -> throw new IllegalArgumentException("a second pool; one script plays one pool");
      default -> throw new IllegalArgumentException("unknown step \"" + kind + "\"" + hint(kind));
    }
  }

  private static String hint(String unknown) {
    return STEPS.stream()
        .filter(s -> s.startsWith(unknown) || unknown.startsWith(s))
        .findFirst()
        .map(s -> "; did you mean " + s + "?")
        .orElse(" (" + String.join(", ", STEPS) + ")");
  }

  private void repeat(List<String> words) {
    if (words.size() < 3 || !words.get(1).matches("[1-9][0-9]{0,3}")) {
      throw new IllegalArgumentException("repeat N STEP, N from 1 to 9999");
    }
    if (words.get(2).equals("repeat")) {
      throw new IllegalArgumentException(
          "a repeat inside a repeat; write the product, or two lines");
    }
    for (int i = Integer.parseInt(words.get(1)); i > 0; i--) {
      play(words.subList(2, words.size()));
    }
  }

  private void set(String key, String value) {
    PoolConfig c = state.config();
    RoleRule roles = c.roles();
    Ladder ladder = c.ladder();
    Status failAt = c.failAt();
    boolean proven = c.provenRecovery();
    switch (key) {
      case "logic" ->
          roles =
              choice(value, "cluster", "failover")
                  ? new RoleRule.Cluster(1, c.nodes().size())
                  : RoleRule.DEFAULT;
      case "active" -> roles = active(value);
      case "failback" ->
          roles = new RoleRule.Failover(choice(value, Arrays.asList(Failback.values())));
      case "recovery" -> proven = choice(value, "proven", "manual");
      case "fail-at" -> failAt = choice(value, Arrays.asList(Status.values()));
      case "ladder" -> ladder = Ladder.parse(value);
      case "answers" -> byHand = choice(value, "by-hand", "at-once");
      default ->
          throw new IllegalArgumentException(
              "unknown setting \"%s\" (logic, active, failback, recovery, fail-at, ladder, answers)"
                  .formatted(key));
    }
    if (roles.getClass() != c.roles().getClass() && (step > 0 || !key.equals("logic"))) {
      throw new IllegalArgumentException("set logic says which it is, before the first step");
    }
    state = state.with(new PoolConfig(c.name(), c.nodes(), roles, ladder, failAt, proven));
  }

  private static RoleRule active(String word) {
    if (!word.matches("[0-9]{1,3}\\.\\.[0-9]{1,3}")) {
      throw new IllegalArgumentException("\"" + word + "\" is not MIN..MAX, for example 2..3");
    }
    String[] ends = word.split("\\.\\.", -1);
    return new RoleRule.Cluster(Integer.parseInt(ends[0]), Integer.parseInt(ends[1]));
  }

  private void override(List<String> words) {
    boolean set = words.size() > 3 && words.get(1).equals("set");
    if (!set && !(words.size() == 3 && words.get(1).equals("unset"))) {
      throw new IllegalArgumentException(
          "server set HOST state=… status=… type=… weight=…, or server unset HOST");
    }
    NodeAddress address = known(words.get(2));
    NodeOverride now = set ? state.node(address).orElseThrow().override() : NodeOverride.NONE;
    for (String word : words.subList(3, words.size())) {
      String[] parts = word.split("=", 2);
      now = now.with(NodeOverride.parse(parts[0], parts.length < 2 ? "" : parts[1]));
    }
    event(new PoolEvent.SetOverride(address, now));
  }

  private void restart() {
    boolean paused = state.paused();
    step++;
    state = PoolState.restarted(state.config(), state.nodes());
    state = state.step(new PoolEvent.Paused(paused)).state();
    state = state.step(permission()).state();
    print();
  }

  private NodeAddress known(String text) {
    NodeAddress address = NodeAddress.parse(text);
    if (state.node(address).isEmpty()) {
      throw new IllegalArgumentException(address + " is not a server of the pool");
    }
    return address;
  }

  private Map<NodeAddress, PollResult> results(List<String> words, boolean all) {
    Map<NodeAddress, PollResult> results = new HashMap<>();
    if (all) {
      state.nodes().forEach(n -> results.put(n.address(), PollResult.HEALTHY));
    }
    for (String word : words.subList(1, words.size())) {
      String[] parts = word.split("=", 2);
      results.put(known(parts[0]), result(parts.length < 2 ? "healthy" : parts[1]));
    }
    return results;
  }

  private static PollResult result(String word) {
    String kind = word.split(":", 2)[0];
    String error = word.substring(Math.min(kind.length() + 1, word.length()));
    return switch (kind) {
      case "healthy" -> new PollResult.Healthy(error);
      case "connect" -> new PollResult.ConnectFailure(error);
      case "vouched" -> new PollResult.ConnectFailure(error, VOUCHED);
      case "unanswered" -> new PollResult.Unanswered(error);
      case "replication" -> new PollResult.ReplicationFailure(error);
      default ->
          throw new IllegalArgumentException(
              "\"" + kind + "\" is not healthy, connect, unanswered, vouched or replication");
    };
  }

  private PoolEvent permission() {
    String reason = !poolOk ? "Pool STATUS is FAIL." : !lease ? "This site holds no lease." : "";
    return new PoolEvent.Permission(lease && poolOk, reason);
  }

  private void event(PoolEvent event) {
    step++;
    Queue<PoolEvent> queue = new ArrayDeque<>(List.of(event));
    for (PoolEvent next = queue.poll(); next != null; next = queue.poll()) {
      PoolStep done = state.step(next);
      state = done.state();
      done.answers().forEach(a -> note('>', a.line()));
      for (PoolCommand command : done.commands()) {
        boolean promote = command instanceof PoolCommand.Promote;
        NodeAddress node = command.node();
        if (byHand) {
          note('!', (promote ? "promote " : "fence ") + node + ": " + command.reason());
        } else {
          queue.add(promote ? new PoolEvent.Promoted(node) : new PoolEvent.Fenced(node, "at once"));
        }
      }
    }
    print();
  }

  private void print() {
    state.unfit().ifPresent(why -> note('*', "pool FAIL: " + why));
    for (PoolState.Node n : state.nodes()) {
      if (!n.override().isNone()) {
        note('@', n.address() + " " + n.override() + ", measured " + n.measured().classic());
      }
    }
    for (PoolState.Node n : state.nodes()) {
      Object req = n.req() < 0 ? "-" : n.req();
      row(step, n.address(), n.type().letter(), req, n.status().classic(), n.state(), n.message());
    }
  }

  private void note(char mark, String text) {
    out.accept(String.format(Locale.ROOT, "%4d  %c %s", step, mark, text).stripTrailing());
  }

  private void row(Object... columns) {
    String line = String.format(Locale.ROOT, "%4s  %-22s %-4s %4s  %-7s  %-14s  %s", columns);
    out.accept(line.stripTrailing());
  }
}
