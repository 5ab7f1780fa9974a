package dev.mpp.chaos.lab;

import dev.mpp.chaos.check.AcknowledgedWrite;
import dev.mpp.chaos.check.DnsObservation;
import dev.mpp.chaos.check.RowKey;
import dev.mpp.chaos.check.ServerProbeHistory;
import dev.mpp.chaos.check.WritePause;
import dev.mpp.chaos.client.ClientLogin;
import dev.mpp.chaos.client.DnsRecorder;
import dev.mpp.chaos.client.NameServerClient;
import dev.mpp.chaos.client.RowWriter;
import dev.mpp.chaos.client.ServerQueries;
import dev.mpp.chaos.client.StubResolver;
import dev.mpp.chaos.client.WritabilityProbe;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.LabHost;
import java.time.Duration;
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
 * The clients of one run: writers, a write probe and a read-only probe per server, and a DNS
 * recorder per name server. DNS clients use the creating thread's network namespace, while probes
 * run inside each server's namespace. Each client has its own thread.
 */
public final class Workload implements AutoCloseable {
  /**
   * The clients to start. Without writers no DNS recorders run; {@link
   * Workload#addApplicationWriters} adds writers later.
   *
   * @param dnsWriters writers that follow DNS and reconnect on any error; if positive, one extra
   *     writer keeps its connection like a connection pool
   * @param localWritersPerServer writers inside each server's site, which partitions do not affect
   *     and which therefore reveal what a server still acknowledges
   * @param writeProbes if false, only the read-only flag determines whether a server is writable
   */
  public record Clients(int dnsWriters, int localWritersPerServer, boolean writeProbes) {}

  private static final int FIRST_LOCAL_WRITER_ID = 1_000;

  private static final int PAUSE_MILLIS = 10;
  private static final int THROTTLED_PAUSE_MILLIS = 200;

  private final ServiceEndpoints endpoints;

  /** Keeps the rows of different runs and deployment starts apart. */
  private final long runId = System.currentTimeMillis();

  private final List<RowWriter> writers = new CopyOnWriteArrayList<>();
  private final List<RowWriter> localWriters = new ArrayList<>();
  private final List<WritabilityProbe> probes = new ArrayList<>();
  private final List<WritabilityProbe> flagProbes = new ArrayList<>();
  private final List<DnsRecorder> dnsRecorders = new ArrayList<>();

  /**
   * Starts the clients.
   *
   * @param seed determines the writers' jitter
   */
  public Workload(ServiceEndpoints endpoints, long seed, Clients clients) {
    this.endpoints = endpoints;
    for (LabHost host : endpoints.servers()) {
      if (clients.writeProbes()) {
        probes.add(inside(host, () -> WritabilityProbe.writes(host.address(), endpoints.login())));
      }
      flagProbes.add(
          inside(host, () -> WritabilityProbe.readOnlyFlag(host.address(), endpoints.login())));
    }
    if (clients.dnsWriters() + clients.localWritersPerServer() > 0) {
      endpoints
          .siteHosts()
          .forEach(
              p ->
                  dnsRecorders.add(
                      new DnsRecorder(endpoints.nameServer(p, 500), endpoints.service())));
    }
    for (int i = 0; i < clients.dnsWriters() + (clients.dnsWriters() > 0 ? 1 : 0); i++) {
      List<NameServerClient> nameServers =
          endpoints.siteHosts().stream().map(p -> endpoints.nameServer(p, 250)).toList();
      StubResolver resolver = new StubResolver(endpoints.service(), nameServers, i);
      writers.add(startWriter(i, resolver::resolve, i == clients.dnsWriters(), seed));
    }
    for (int i = 0; i < clients.localWritersPerServer() * endpoints.servers().size(); i++) {
      LabHost host = endpoints.servers().get(i % endpoints.servers().size());
      int writerId = FIRST_LOCAL_WRITER_ID + i;
      Optional<String> address = Optional.of(host.address());
      localWriters.add(inside(host, () -> startWriter(writerId, () -> address, true, seed)));
    }
  }

  /** Calls the supplier in the host's network namespace and returns its result. */
  private static <T> T inside(LabHost host, Supplier<T> client) {
    return host.network().runInside(client);
  }

  /**
   * Starts a client that continuously inserts rows at the supplied address.
   *
   * @param keepsConnection whether the client reuses its connection, as a connection pool does
   */
  private RowWriter startWriter(
      int writerId,
      Supplier<Optional<String>> addressSupplier,
      boolean keepsConnection,
      long seed) {
    Random random = new Random(seed * 31 + writerId);
    return new RowWriter(
        runId, writerId, addressSupplier, keepsConnection, endpoints.login(), random, PAUSE_MILLIS);
  }

  /**
   * Adds writers that each write every 70 to 90 ms.
   *
   * @param addressSupplier called on every reconnect
   */
  public void addApplicationWriters(
      int count, Supplier<Optional<String>> addressSupplier, ClientLogin login) {
    for (int i = 0; i < count; i++) {
      int writerId = writers.size();
      writers.add(
          new RowWriter(runId, writerId, addressSupplier, false, login, new Random(writerId), 70));
    }
  }

  /** Returns the first writer that resolves the service name and reconnects after any error. */
  Optional<RowWriter> firstDnsWriter() {
    return writers.stream().findFirst();
  }

  private Stream<RowWriter> allWriters() {
    return Stream.concat(writers.stream(), localWriters.stream());
  }

  /** Returns the host of the site's first server, as these clients reach it. */
  LabHost hostOf(LabSite site) {
    return LabException.requireByLabel("site", endpoints.siteHosts(), LabHost::label, site.label());
  }

  /** Returns the server's write probe, or its flag probe if write probes are disabled. */
  WritabilityProbe writeProbe(LabHost host) {
    return probes.isEmpty() ? flagProbe(host) : probes.get(endpoints.servers().indexOf(host));
  }

  public WritabilityProbe flagProbe(LabHost host) {
    return flagProbes.get(endpoints.servers().indexOf(host));
  }

  /** Returns the probe results of each server. */
  public List<ServerProbeHistory> serverHistories() {
    return endpoints.servers().stream()
        .map(
            p ->
                new ServerProbeHistory(
                    p.address(), writeProbe(p).attempts(), flagProbe(p).attempts()))
        .toList();
  }

  /** Queries a server over the checker's path, which faults do not affect. */
  public <T> T query(LabHost host, Function<ServerQueries, T> action) {
    return inside(host, () -> action.apply(endpoints.queries(host)));
  }

  /** Returns the failed writes that were sent at or after the monotonic instant, in order. */
  public List<RowWriter.FailedWrite> failedSince(long instantNanos) {
    return writers.stream()
        .flatMap(writer -> writer.failures().stream())
        .filter(f -> f.sentNanos() >= instantNanos)
        .sorted(Comparator.comparingLong(RowWriter.FailedWrite::sentNanos))
        .toList();
  }

  /**
   * Reads all rows of this run from one server.
   *
   * @throws LabException with the server's error
   */
  public Set<RowKey> rows(LabHost host) {
    return query(host, server -> server.rows(runId));
  }

  public long runId() {
    return runId;
  }

  /** Returns the commits that were acknowledged to the writers. */
  public List<AcknowledgedWrite> acks() {
    return writers.stream().flatMap(writer -> writer.acks().stream()).toList();
  }

  /**
   * Returns the pooled client's longest wait for an acknowledgement that arrived after the fault.
   * Empty if there is no such client or acknowledgement.
   */
  OptionalLong pooledClientPauseMillis(long faultNanos) {
    return writers.isEmpty() || !writers.getLast().hasAckSince(faultNanos)
        ? OptionalLong.empty()
        : OptionalLong.of(
            WritePause.longestPerWriterNanos(writers.getLast().acks(), faultNanos) / 1_000_000);
  }

  /** Returns the acknowledged writes of the writers inside the sites. */
  public List<AcknowledgedWrite> localAcks() {
    return localWriters.stream().flatMap(writer -> writer.acks().stream()).toList();
  }

  /** Returns the recorded answers of one site's name server, or of all if no site is given. */
  public List<DnsObservation> dnsObservations(Optional<LabSite> onlySite) {
    return dnsRecorders.stream()
        .flatMap(recorder -> recorder.observations().stream())
        .filter(
            observation ->
                onlySite.filter(s -> !s.address().equals(observation.responder())).isEmpty())
        .toList();
  }

  /**
   * Returns whether every DNS writer has an acknowledgement since the instant. Without DNS writers,
   * one local writer suffices.
   */
  public boolean allAckedSince(long instantNanos) {
    return writers.isEmpty()
        ? localWriters.stream().anyMatch(writer -> writer.hasAckSince(instantNanos))
        : writers.stream().allMatch(writer -> writer.hasAckSince(instantNanos));
  }

  /**
   * Returns whether every writer except the pooled client has had a commit acknowledged since the
   * instant.
   */
  boolean nonPooledAckedSince(long instantNanos) {
    return writers.reversed().stream().skip(1).allMatch(writer -> writer.hasAckSince(instantNanos));
  }

  /** Returns whether no DNS writer has had an error since the instant. */
  public boolean isErrorFreeSince(long instantNanos) {
    return writers.stream().allMatch(writer -> writer.isErrorFreeSince(instantNanos));
  }

  /** Returns the only writable server, provided that all name servers point to it. */
  public Optional<LabHost> activeServer() {
    var answers =
        dnsRecorders.stream().map(recorder -> recorder.last().map(DnsObservation::answer)).toList();
    return writableServer()
        .filter(p -> answers.stream().allMatch(Optional.of(p.address())::equals));
  }

  /**
   * Returns whether there is an {@link #activeServer} and all other servers are in sync with it.
   */
  public boolean isSteady() {
    return activeServer().filter(this::areReplicasInSync).isPresent();
  }

  /** Returns the server that accepts writes if there is exactly one, regardless of DNS. */
  public Optional<LabHost> writableServer() {
    List<LabHost> accepting =
        endpoints.servers().stream().filter(p -> writeProbe(p).isAccepting()).toList();
    return accepting.size() == 1 ? Optional.of(accepting.getFirst()) : Optional.empty();
  }

  /**
   * Returns whether semi-sync is active on the server and all others have applied its current
   * position.
   */
  public boolean areReplicasInSync(LabHost active) {
    Optional<String> position =
        query(active, ServerQueries::isSemiSyncActive)
            ? query(active, ServerQueries::position)
            : Optional.empty();
    return position.isPresent()
        && endpoints.servers().stream()
            .allMatch(
                p -> p.equals(active) || query(p, server -> server.hasApplied(position.get())));
  }

  /** Summarizes DNS, writability, replication and writer errors for an error message. */
  public String describeState() {
    return "DNS: "
        + dnsRecorders.stream()
            .flatMap(recorder -> recorder.last().stream())
            .map(DnsObservation::answer)
            .toList()
        + "; writable: "
        + endpoints.servers().stream()
            .filter(p -> writeProbe(p).isAccepting())
            .map(LabHost::label)
            .toList()
        + "; semi-sync on and replicas in sync: "
        + writableServer().filter(this::areReplicasInSync).isPresent()
        + "; last writer error: "
        + allWriters().flatMap(writer -> writer.lastError().lines()).findFirst().orElse("");
  }

  /** Slows the writers down, or restores their normal rate. */
  public void setThrottled(boolean throttled) {
    allWriters()
        .forEach(writer -> writer.setPause(throttled ? THROTTLED_PAUSE_MILLIS : PAUSE_MILLIS));
  }

  /**
   * Slows down the writers and the writable server's write probe for the rest of the run. The other
   * servers' probes keep their rate, so a second writable server is still detected.
   */
  public void throttleAllWrites() {
    setThrottled(true);
    probes.forEach(
        probe -> probe.setPauseWhileAccepting(Duration.ofMillis(THROTTLED_PAUSE_MILLIS)));
  }

  public void stopWriters() {
    allWriters().parallel().forEach(RowWriter::close);
  }

  @Override
  public void close() {
    stopWriters();
    Stream.concat(probes.stream(), flagProbes.stream()).parallel().forEach(WritabilityProbe::close);
    dnsRecorders.parallelStream().forEach(DnsRecorder::close);
  }
}
