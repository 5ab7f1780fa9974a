package dev.mpp.chaos.lab;

import dev.mpp.chaos.check.Ack;
import dev.mpp.chaos.check.Row;
import dev.mpp.chaos.check.Sighting;
import dev.mpp.chaos.check.Watched;
import dev.mpp.chaos.check.WritePause;
import dev.mpp.chaos.client.DnsWatch;
import dev.mpp.chaos.client.GlobalName;
import dev.mpp.chaos.client.Login;
import dev.mpp.chaos.client.Look;
import dev.mpp.chaos.client.Probe;
import dev.mpp.chaos.client.Responder;
import dev.mpp.chaos.client.Writer;
import dev.mpp.chaos.process.Place;
import dev.mpp.chaos.process.Trouble;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The clients of one run: writers, a write probe and a watch of the read-only flag per server, a
 * DNS watch per responder. Writers and DNS watches use the network of the thread that makes this;
 * probes and watches of the servers go by their entrances.
 */
public final class Load implements AutoCloseable {
  /**
   * Who they are.
   *
   * <p>Without any writer nobody asks for the name, either; more come by {@link Load#application}.
   *
   * @param byName writers that follow DNS: each connects anew at any error. When there are some,
   *     one more keeps its connection until it is lost, as connection pools do
   * @param beside also so many writers beside each server, by its entrance, as applications in the
   *     same site: no fault cuts them off, so that they see what a server still acknowledges
   * @param probed otherwise nothing but its read-only flag says whether a server takes writes
   */
  public record Clients(int byName, int beside, boolean probed) {}

  /** Number of the first writer beside a server. */
  private static final int FIRST_LOCAL = 1_000;

  private static final int PAUSE_MILLIS = 10;
  private static final int EASY_MILLIS = 200;

  private final Stage stage;

  /** Rows of different runs, and of different starts of a deployment, must not meet. */
  private final long run = System.currentTimeMillis();

  private final List<Writer> writers = new CopyOnWriteArrayList<>();
  private final List<Writer> locals = new ArrayList<>();
  private final List<Probe> probes = new ArrayList<>();
  private final List<Probe> flags = new ArrayList<>();
  private final List<DnsWatch> watches = new ArrayList<>();

  /**
   * @param seed paces the writers
   */
  public Load(Stage stage, long seed, Clients clients) {
    this.stage = stage;
    for (Place place : stage.servers()) {
      if (clients.probed()) {
        probes.add(inside(place, () -> Probe.writes(place.address(), stage.login())));
      }
      flags.add(inside(place, () -> Probe.flag(place.address(), stage.login())));
    }
    if (clients.byName() + clients.beside() > 0) {
      stage
          .places()
          .forEach(p -> watches.add(new DnsWatch(stage.responder(p, 500), stage.service())));
    }
    for (int i = 0; i < clients.byName() + (clients.byName() > 0 ? 1 : 0); i++) {
      List<Responder> names = stage.places().stream().map(p -> stage.responder(p, 250)).toList();
      GlobalName name = new GlobalName(stage.service(), names, i);
      writers.add(writer(i, name::resolve, i == clients.byName(), seed));
    }
    for (int i = 0; i < clients.beside() * stage.servers().size(); i++) {
      Place place = stage.servers().get(i % stage.servers().size());
      int number = FIRST_LOCAL + i;
      Optional<String> here = Optional.of(place.address());
      locals.add(inside(place, () -> writer(number, () -> here, true, seed)));
    }
  }

  private static <T> T inside(Place place, Supplier<T> client) {
    return place.entrance().inside(client);
  }

  private Writer writer(int number, Supplier<Optional<String>> where, boolean stays, long seed) {
    Random random = new Random(seed * 31 + number);
    return new Writer(run, number, where, stays, stage.login(), random, PAUSE_MILLIS);
  }

  /**
   * More writers, as an application has them: each writes every 70 to 90 ms.
   *
   * @param where asked whenever one connects anew
   */
  public void application(int count, Supplier<Optional<String>> where, Login login) {
    for (int i = 0; i < count; i++) {
      int number = writers.size();
      writers.add(new Writer(run, number, where, false, login, new Random(number), 70));
    }
  }

  private Stream<Writer> allWriters() {
    return Stream.concat(writers.stream(), locals.stream());
  }

  /** Of a site's first server, as these clients reach it. */
  Place place(Site site) {
    return Trouble.unlessNamed("site", stage.places(), Place::label, site.label());
  }

  /** Tries to write at one server; without such, looks at its flag. */
  Probe probe(Place place) {
    return probes.isEmpty() ? flag(place) : probes.get(stage.servers().indexOf(place));
  }

  public Probe flag(Place place) {
    return flags.get(stage.servers().indexOf(place));
  }

  /** What the judge's clients saw of each server. */
  public List<Watched> watched() {
    return stage.servers().stream()
        .map(p -> new Watched(p.address(), probe(p).attempts(), flag(p).attempts()))
        .toList();
  }

  /** Asks one server, by the judge's way. */
  public <T> T ask(Place place, Function<Look, T> question) {
    return inside(place, () -> question.apply(stage.look(place)));
  }

  /** Writes that were refused or lost their connection, sent after that instant; in order. */
  public List<Writer.Failed> failedSince(long instant) {
    return writers.stream()
        .flatMap(writer -> writer.failed().stream())
        .filter(f -> f.sent() >= instant)
        .sorted(Comparator.comparingLong(Writer.Failed::sent))
        .toList();
  }

  /** Every row of this run at one server; a {@link Trouble} has what the server said. */
  public Set<Row> rows(Place place) {
    return ask(place, look -> look.rows(run));
  }

  public long run() {
    return run;
  }

  public List<Ack> acks() {
    return writers.stream().flatMap(writer -> writer.acks().stream()).toList();
  }

  /**
   * The longest time, in milliseconds, that the client which keeps its connection waited for an
   * acknowledgement, as far as that came after {@code fault} (monotonic); empty when none came, or
   * nobody keeps his connection.
   */
  OptionalLong pooledMillis(long fault) {
    return writers.isEmpty() || !writers.getLast().ackedSince(fault)
        ? OptionalLong.empty()
        : OptionalLong.of(WritePause.ofOneWriter(writers.getLast().acks(), fault) / 1_000_000);
  }

  /** Of the writers beside the servers. */
  public List<Ack> localAcks() {
    return locals.stream().flatMap(writer -> writer.acks().stream()).toList();
  }

  /** Of the name servers; of one site, or of all. */
  List<Sighting> sightings(Optional<Site> asked) {
    return watches.stream()
        .flatMap(watch -> watch.sightings().stream())
        .filter(seen -> asked.filter(s -> !s.address().equals(seen.responder())).isEmpty())
        .toList();
  }

  /** Every writer that follows DNS got an acknowledgement since then; without such, any writer. */
  public boolean allAckedSince(long instant) {
    return writers.isEmpty()
        ? locals.stream().anyMatch(writer -> writer.ackedSince(instant))
        : writers.stream().allMatch(writer -> writer.ackedSince(instant));
  }

  /** The same without the one that keeps its connection. */
  boolean othersAckedSince(long instant) {
    return writers.reversed().stream().skip(1).allMatch(writer -> writer.ackedSince(instant));
  }

  /** No writer that follows DNS had any trouble since then. */
  public boolean smoothSince(long instant) {
    return writers.stream().allMatch(writer -> writer.smoothSince(instant));
  }

  /** One server accepts writes, all others refuse, and DNS names it, at both responders. */
  public Optional<Place> active() {
    var said = watches.stream().map(watch -> watch.last().map(Sighting::answer)).toList();
    return writable().filter(p -> said.stream().allMatch(Optional.of(p.address())::equals));
  }

  /** There is such a one, and all others are {@link #inSync} with it. */
  boolean inStep() {
    return active().filter(this::inSync).isPresent();
  }

  /** The same, not asking DNS. */
  public Optional<Place> writable() {
    List<Place> open = stage.servers().stream().filter(p -> probe(p).accepting()).toList();
    return open.size() == 1 ? Optional.of(open.getFirst()) : Optional.empty();
  }

  /** Commits at {@code active} wait for another server, and all others keep up. */
  public boolean inSync(Place active) {
    Optional<String> position =
        ask(active, Look::semiSyncOn) ? ask(active, Look::position) : Optional.empty();
    return position.isPresent()
        && stage.servers().stream()
            .allMatch(p -> p.equals(active) || ask(p, look -> look.reached(position.get())));
  }

  /** What keeps things from being steady, for a message. */
  public String complaint() {
    return "DNS: "
        + watches.stream().flatMap(watch -> watch.last().stream()).map(Sighting::answer).toList()
        + "; taking writes: "
        + stage.servers().stream().filter(p -> probe(p).accepting()).map(Place::label).toList()
        + "; semi-sync on and the others in sync: "
        + writable().filter(this::inSync).isPresent()
        + "; last trouble of a writer: "
        + allWriters().flatMap(writer -> writer.trouble().lines()).findFirst().orElse("");
  }

  /** Writers take it easy, or go at full speed again. */
  void ease(boolean easy) {
    allWriters().forEach(writer -> writer.pause(easy ? EASY_MILLIS : PAUSE_MILLIS));
  }

  public void stopWriters() {
    allWriters().parallel().forEach(Writer::close);
  }

  @Override
  public void close() {
    stopWriters();
    Stream.concat(probes.stream(), flags.stream()).parallel().forEach(Probe::close);
    watches.parallelStream().forEach(DnsWatch::close);
  }
}
