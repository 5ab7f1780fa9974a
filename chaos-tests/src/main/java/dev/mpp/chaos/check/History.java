package dev.mpp.chaos.check;

import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Everything clients saw of one run.
 *
 * @param faultAt just before the fault was made
 * @param before address of the server that was ACTIVE before the fault
 * @param other address of the one that takes over, or would
 * @param acks of the writers that follow DNS
 * @param localAcks of the writers beside each server, whom no cut of a link stops
 * @param servers all of them
 * @param sightings DNS answers
 * @param present every row found at the end at the server that is ACTIVE then
 */
public record History(
    long faultAt,
    String before,
    String other,
    List<Ack> acks,
    List<Ack> localAcks,
    List<Watched> servers,
    List<Sighting> sightings,
    Set<Row> present) {

  public History {
    acks = List.copyOf(acks);
    localAcks = List.copyOf(localAcks);
    servers = List.copyOf(servers);
    sightings = List.copyOf(sightings);
    // Numbers of rows lie close together, for which the set that Set.copyOf makes is slow.
    present = Collections.unmodifiableSet(new HashSet<>(present));
  }

  /** Of all writers. */
  public List<Ack> allAcks() {
    return Stream.concat(acks.stream(), localAcks.stream()).toList();
  }

  private List<Attempt> of(String server, Function<Watched, List<Attempt>> what) {
    return servers.stream()
        .filter(watched -> watched.server().equals(server))
        .findFirst()
        .map(what)
        .orElse(List.of());
  }

  List<Attempt> probesBefore() {
    return of(before, Watched::probes);
  }

  List<Attempt> flagsBefore() {
    return of(before, Watched::flags);
  }

  /** At every server. */
  public List<Attempt> probes() {
    return servers.stream().flatMap(watched -> watched.probes().stream()).toList();
  }
}
