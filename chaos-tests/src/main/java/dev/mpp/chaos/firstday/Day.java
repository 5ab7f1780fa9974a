package dev.mpp.chaos.firstday;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mpp.chaos.check.Ack;
import dev.mpp.chaos.check.Attempt;
import dev.mpp.chaos.check.DualWritable;
import dev.mpp.chaos.check.Judge;
import dev.mpp.chaos.client.Login;
import dev.mpp.chaos.client.Look;
import dev.mpp.chaos.client.Writer.Failed;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.Load;
import dev.mpp.chaos.lab.Ports;
import dev.mpp.chaos.lab.Production;
import dev.mpp.chaos.lab.Site;
import dev.mpp.chaos.process.Console;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.Deadline;
import dev.mpp.chaos.process.Entrance;
import dev.mpp.chaos.process.Folder;
import dev.mpp.chaos.process.Mpp;
import dev.mpp.chaos.process.Place;
import dev.mpp.chaos.process.Reachable;
import dev.mpp.chaos.process.Template;
import dev.mpp.chaos.process.Tool.Answer;
import dev.mpp.chaos.process.Trouble;
import dev.mpp.servers.InstalledServer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * One case: a lab whose servers are those of an ordinary production, the load of its application,
 * and what somebody does with MPP beside it. The methods are the words in which cases are told.
 * Those that judge ask the application and the servers, never MPP.
 */
final class Day implements AutoCloseable {
  static final String SERVICE = Production.SERVICE;
  static final Ports PORTS = new Ports(13_306, 5_300, 7_400, 8_081);

  /** From the last missing step to a managed pair. */
  static final Duration SOON = Duration.ofSeconds(15);

  /** In which a server was opened that must not be: the hold-down, and as long again and again. */
  static final Duration WATCH = Duration.ofSeconds(45);

  static final Duration MINUTE = Duration.ofMinutes(1);
  static final String CLOSED = "read_only=1";
  static final String LOGS = "log_slave_updates=ON";

  private static final Duration LOOK = Duration.ofMillis(200);

  /** Indented by four: {@code relay-log=db2 # without it …}, the second half not always. */
  private static final Pattern CONFIGURATION =
      Pattern.compile("(?m)^ {4}([a-z][a-z0-9_-]*(?:=\\S+)?) *(?:#.*)?$");

  /** The three machines: two with a server, and the witness's. */
  enum Host {
    SITE1,
    SITE2,
    WITNESS;

    /** With a database server. */
    static final List<Host> SITES = List.of(SITE1, SITE2);

    /** As the configuration spells it. */
    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * One thing that was measured or seen.
   *
   * @param value with its unit, for people
   * @param right as it has to be
   */
  record Figure(String name, String value, boolean right) {
    @Override
    public String toString() {
      return (right ? "" : "WRONG: ") + name + ": " + value;
    }
  }

  /** Addresses without their last byte: several labs run side by side on loopback, without root. */
  final String net = freeNet();

  final Folder folder;
  final Lab lab;
  final Load load;

  /** As patient as applications are: a slow answer is none that failed. */
  final Login login;

  /** How long faults go on, where somebody may choose. */
  final Duration length;

  final List<Figure> figures = new ArrayList<>();

  /** Of the template of mpp.yml. */
  private final Map<String, Object> settings = new HashMap<>();

  private volatile boolean byName;

  /**
   * Starts nothing but the looks at both servers' flags.
   *
   * @param root has a server of each version as it is right after its installation, which both
   *     begin as a copy of, and the folder of this case
   */
  Day(Path root, String label, InstalledServer installed, Duration length, Console console) {
    this.length = length;
    Folder stock = new Folder(root.resolve("stock-" + installed.version()));
    Place place = new Place("template", stock.resolve("template"), net + 9, Entrance.HERE);
    var template = new DatabaseServer(stock, place, "", PORTS.mysql(), 9, installed).ordinary();
    folder = new Folder(root.resolve("cases").resolve(label));
    List.of(stock, folder).forEach(used -> used.children().endStale());
    if (!template.prepared()) {
      console.say("installing a server with " + installed.program() + " (once)");
      template.prepare();
    }
    Folder.wipe(folder.root());
    Folder.copy(stock.resolve("secrets"), folder.resolve("secrets"), Set.of());
    var pair = new Production(Site.DEMO.stream().map(s -> s.in(net)).toList(), PORTS, SERVICE);
    lab = new Lab(folder, console, pair, Optional.empty(), installed, _ -> Mpp.Program.small());
    for (DatabaseServer server : lab.servers()) {
      template.copyTo(server);
      server.ordinary().configure();
    }
    lab.sites().forEach(site -> settings.put(site.label(), site.address()));
    settings.putAll(Map.of("priority1", 100, "priority2", 50, "dns.port", PORTS.dns()));
    with("more", "    hold-down: 10s"); // what must not happen shall not need a minute to do so
    with("pool1", "primary: " + named(Host.SITE1));
    with(
        "second",
        "      - {site: site2, addresses: [%s], pool: {name: shop2, primary: %s}}"
            .formatted(replica().address(), named(Host.SITE2)));
    login = lab.stage().login().patient(5_000, 20_000);
    load = new Load(lab.stage(), 0, new Load.Clients(0, 0, false));
  }

  /** One of 127.x.y.0/24 that nobody uses. */
  private static String freeNet() {
    Random random = new Random();
    for (int tries = 0; tries < 50; tries++) {
      String net = "127.%d.%d.".formatted(random.nextInt(30, 250), random.nextInt(1, 250));
      if (Stream.of(net + 1, net + 2, net + 3).allMatch(Day::free)) {
        return net;
      }
    }
    throw new Trouble(
        "no free addresses on loopback: something listens at one of the ports of " + PORTS,
        "look with: ss -ltn");
  }

  private static boolean free(String address) {
    return Reachable.taken(address, PORTS.mysql(), PORTS.dns()).isEmpty()
        && Reachable.taken(address, PORTS.ofNode()).isEmpty();
  }

  Site site(Host host) {
    return lab.named(host.toString());
  }

  DatabaseServer server(Host host) {
    return lab.server(site(host));
  }

  DatabaseServer primary() {
    return server(Host.SITE1);
  }

  DatabaseServer replica() {
    return server(Host.SITE2);
  }

  Mpp member(Host host) {
    return lab.node(site(host));
  }

  /** As mpp.yml and the commands name a server. */
  String named(Host host) {
    return site(host).address() + ":" + PORTS.mysql();
  }

  void say(String what) {
    lab.console().say("  " + what);
  }

  /** What runs before anybody thinks of MPP: a primary with ten writers, and its closed replica. */
  void production() {
    production(CLOSED, LOGS);
  }

  /** The same with these lines in the replica's own file. */
  void production(String... lines) {
    replica().settings(lines);
    lab.servers().forEach(DatabaseServer::start);
    follow(replica(), primary().address());
    Optional<String> primary = Optional.of(primary().address());
    write(10, () -> byName ? lab.stage().resolve() : primary);
    String version = lab.stage().version();
    say(
        "in production: %s, 10 writers at %s, its replica %s with %s"
            .formatted(version, named(Host.SITE1), named(Host.SITE2), String.join(", ", lines)));
  }

  /** More writers; returns when each has written. */
  void write(int count, Supplier<Optional<String>> where) {
    long now = System.nanoTime();
    load.application(count, where, login);
    if (!Deadline.await(MINUTE, () -> load.allAckedSince(now))) {
      throw new Trouble("the application cannot write: " + load.complaint());
    }
  }

  /** From its next connection on the application asks MPP's name servers where to write. */
  void clientsUseTheName() {
    byName = true;
  }

  void follow(DatabaseServer server, String source) {
    server.follow(source);
    server.run(server.family().spell("START SLAVE"));
  }

  void stopReplica() {
    replica().run(replica().family().spell("STOP SLAVE"));
  }

  /** It follows nobody any more. */
  void forgetSource() {
    replica().run(replica().family().spell("STOP SLAVE;\nRESET SLAVE ALL"));
  }

  /** With more lines in its own file. */
  void restartReplica(String... lines) {
    replica().settings(lines);
    replica().newest().ifPresent(up -> up.stop(MINUTE));
    replica().start();
    say("site2 restarted with " + List.of(lines));
  }

  /** Another value in mpp.yml than the usual one; before MPP is used. */
  void with(String key, String value) {
    settings.put(key, value);
  }

  /** The same mpp.yml is on every host. */
  private Mpp configured(Host host) {
    settings.put("site", host);
    member(host).configure(Template.fill("/firstday/mpp.yml", settings));
    return member(host);
  }

  /** A command about servers, which reads mpp.yml; as root. */
  Answer mysql(Host at, String command, String... servers) {
    List<String> words = new ArrayList<>(List.of("mysql", command));
    words.addAll(List.of(servers));
    words.addAll(List.of("--config", member(at).file().toString(), "--admin", "root"));
    words.addAll(List.of("--admin-password-file", folder.resolve("secrets/root").toString()));
    return configured(at).order(words.toArray(String[]::new));
  }

  /** {@code mpp mysql prepare}; returns the lines that it has for the server's own file. */
  String[] prepare(Host... hosts) {
    return prepareNamed(Stream.of(hosts).map(this::named).toArray(String[]::new));
  }

  /** The same with other names than their own. */
  String[] prepareNamed(String... names) {
    Answer answer = mysql(Host.SITE1, "prepare", names);
    say("mpp mysql prepare %s: exit %d".formatted(String.join(" ", names), answer.status()));
    if (answer.status() > 1) {
      throw new Trouble("it did not prepare: " + answer.text());
    }
    return CONFIGURATION
        .matcher(answer.text())
        .results()
        .map(r -> r.group(1))
        .toArray(String[]::new);
  }

  /**
   * Prepares the replica as it is told: the lines into its file, and a restart if there are any.
   */
  void prepareReplicaAndObey() {
    String[] lines = prepare(Host.SITE2);
    if (lines.length > 0) {
      restartReplica(lines);
    }
  }

  /** {@code mpp node --bootstrap} there; returns when they can be asked. */
  void start(Host... hosts) {
    Stream.of(hosts).forEach(host -> configured(host).bootstrap());
    up(hosts);
    say("mpp node --bootstrap: " + List.of(hosts));
  }

  void up(Host... hosts) {
    for (Host host : hosts) {
      BooleanSupplier listens = () -> Reachable.tcp(site(host).address(), PORTS.operator());
      if (!Deadline.await(Duration.ofMinutes(3), Duration.ofMillis(100), listens)) {
        throw new Trouble("a node does not start: " + Folder.tail(member(host).log(), 6));
      }
    }
  }

  /** Both servers prepared, MPP started everywhere, and site1 ACTIVE. */
  void managed() {
    prepare(Host.SITE1, Host.SITE2);
    start(Host.values());
    becomesActive(Host.SITE1, SOON);
  }

  /** Both servers prepared and MPP started everywhere: nothing may change who can write. */
  void startedInVain() {
    prepare(Host.SITE1, Host.SITE2);
    start(Host.values());
    nothingChanges(WATCH);
  }

  /** As an operator orders it; the role must come to that site. */
  void switchover(Host to) {
    waitsForReplica(MINUTE);
    Answer answer = member(to).order(lab.production().switchover(site(to), "first one"));
    String more = answer.status() == 0 ? "" : "\n" + answer.text();
    say("mpp switchover --to %s: exit %d%s".formatted(to, answer.status(), more));
    becomesActive(to, SOON);
  }

  /** What a member has to say when something is not as it should be. */
  String status(Host host) {
    return member(host).order("status", "--all").text();
  }

  /** Adds to what came of the case; it fails unless everything is right. */
  void check(String name, String value, boolean right) {
    figures.add(new Figure(name, value, right));
    say(figures.getLast().toString());
  }

  /** The same; when it is wrong, a member's status is shown. */
  void check(String name, String value, boolean right, Host asked) {
    check(name, value, right);
    if (!right) {
      say(status(asked));
    }
  }

  /** Commits at one of the two wait until the other one has them. */
  void waitsForReplica(Duration limit) {
    long begun = System.nanoTime();
    var looks = lab.servers().stream().map(s -> new Look(s.address(), login, s.family())).toList();
    boolean waits = Deadline.await(limit, LOOK, () -> looks.stream().anyMatch(Look::semiSyncOn));
    String how = waits ? "after %.1f s" : "not within %.0f s";
    check("in sync", how.formatted(Deadline.secondsSince(begun)), waits, Host.SITE1);
  }

  /** Its site is ACTIVE by the word of every name server that runs, and its server is writable. */
  private boolean active(Host host) {
    List<String> said =
        lab.data().stream()
            .filter(site -> lab.node(site).running().isPresent())
            .map(site -> lab.stage().responder(lab.place(site), 500).ask(SERVICE).said())
            .distinct()
            .toList();
    return said.equals(List.of(site(host).address())) && !server(host).readOnly();
  }

  /** It is ACTIVE in time, counted from now. */
  void becomesActive(Host host, Duration limit) {
    long begun = System.nanoTime();
    // Longer than is allowed: how late it is says more than that it is late.
    Duration longer = limit.multipliedBy(6);
    boolean active = Deadline.await(longer, Duration.ofMillis(100), () -> active(host));
    double seconds = Deadline.secondsSince(begun);
    String how = active ? "after %.1f s (%d s allowed)" : "not within %.0f s";
    String said = String.format(Locale.ROOT, how, seconds, limit.toSeconds());
    check(host + " ACTIVE", said, active && seconds <= limit.toSeconds(), host);
  }

  /** Nothing changes who can write, for so long. */
  void nothingChanges(Duration watch) {
    boolean writes = !primary().readOnly();
    boolean reads = replica().readOnly();
    long begun = System.nanoTime();
    BooleanSupplier change =
        () -> (reads && replica().writable()) || (writes && primary().readOnly());
    boolean changed = Deadline.await(watch, LOOK, change);
    var flags =
        Host.SITES.stream().map(h -> h + (server(h).readOnly() ? " read-only" : " writable"));
    String how = changed ? "changed after %.0f s: %s" : "as before for %.0f s: %s";
    String now = String.join(", ", flags.toList());
    check("who can write", how.formatted(Deadline.secondsSince(begun), now), !changed);
  }

  /**
   * {@code mpp status} or {@code why-not} of a member that runs has one sentence with all of the
   * words.
   */
  void explained(Host asked, String... words) {
    List<String> found = new ArrayList<>();
    BooleanSupplier says =
        () ->
            find(member(asked).order("status", "--json").json(), words, found)
                || find(
                    member(asked).order("why-not", SERVICE, "site1", "--json").json(),
                    words,
                    found);
    boolean said = Deadline.await(Duration.ofSeconds(90), Duration.ofSeconds(1), says);
    check(
        "said", said ? found.getFirst() : "nothing about " + String.join(", ", words), said, asked);
  }

  /** Adds every text in an answer in JSON that has all of the words; false while there is none. */
  private static boolean find(JsonNode node, String[] words, List<String> found) {
    if (node.isTextual() && Stream.of(words).allMatch(node.asText()::contains)) {
      found.add(node.asText());
    }
    node.forEach(child -> find(child, words, found));
    return !found.isEmpty();
  }

  /** No write failed, from the first one until now. */
  void noWriteFailed() {
    List<Failed> failed = load.failedSince(Long.MIN_VALUE);
    String said = "0 of " + load.acks().size();
    if (!failed.isEmpty()) {
      double seconds = (failed.getLast().sent() - failed.getFirst().sent()) / 1e9;
      said = "%d within %.1f s; %d succeeded".formatted(failed.size(), seconds, load.acks().size());
    }
    check("failed writes", said + first(failed), failed.isEmpty());
  }

  /** For a figure; empty when none failed. */
  static String first(List<Failed> failed) {
    return failed.isEmpty() ? "" : "; the first: " + failed.getFirst().why().split("\n", 2)[0];
  }

  /** No write failed, and the replica has every row. */
  void well() {
    noWriteFailed();
    inStep(Host.SITE1, Host.SITE2);
  }

  /** Site1 is ACTIVE soon, and then all is {@link #well}. */
  void adopted() {
    becomesActive(Host.SITE1, SOON);
    well();
  }

  /** No server was opened while another one took writes. */
  void oneWriter() {
    // A replica without read_only is none that was opened: it counts from when it was closed.
    long closed =
        looks(Host.SITE2, Long.MIN_VALUE).stream()
            .filter(look -> look.outcome() == Attempt.Outcome.REFUSED)
            .mapToLong(Attempt::sent)
            .min()
            .orElse(Long.MAX_VALUE);
    long since = Math.max(closed, load.acks().stream().mapToLong(Ack::done).min().orElse(0));
    var both = DualWritable.measure(looks(Host.SITE1, since), looks(Host.SITE2, since), List.of());
    long millis = both.millis();
    check(
        "two writable servers",
        millis == 0 ? "never" : "for at least " + millis + " ms",
        millis == 0);
  }

  /** At the flag of a server; ACCEPTED: it was not read-only. */
  List<Attempt> looks(Host host, long since) {
    return load.flag(lab.place(site(host))).attempts().stream()
        .filter(look -> look.sent() >= since)
        .toList();
  }

  /** Ends the writing; everything acknowledged is at the server that takes writes. */
  void nothingLost() {
    load.stopWriters();
    List<Host> open = Host.SITES.stream().filter(host -> !server(host).readOnly()).toList();
    for (Host host : open.isEmpty() ? Host.SITES : open) {
      int lost = missing(host);
      if (lost > 0) {
        check(
            "lost rows", lost + " of " + load.acks().size() + " at " + site(host).address(), false);
        return;
      }
    }
    check("lost rows", "0 of " + load.acks().size(), true);
  }

  /** Ends the writing; the replica gets every row, and stays read-only. */
  void inStep(Host active, Host standby) {
    load.stopWriters();
    Duration catchUp = Duration.ofMinutes(4);
    boolean all = Deadline.await(catchUp, Duration.ofMillis(500), () -> missing(standby) == 0);
    String rows = all ? "all " + load.acks().size() : missing(standby) + " missing at " + standby;
    check("rows at both", rows, all);
    boolean closed = server(standby).readOnly();
    check(standby.toString(), closed ? "read-only, follows " + active : "writable", closed);
  }

  /** Of the acknowledged rows; all of them at a server that does not answer. */
  private int missing(Host host) {
    try {
      return Judge.lost(load.acks(), load.rows(lab.place(site(host)))).size();
    } catch (Trouble e) {
      return load.acks().size();
    }
  }

  @Override
  public void close() {
    load.close();
    lab.killAll(); // nothing of it is worth an orderly end
    lab.close();
  }
}
