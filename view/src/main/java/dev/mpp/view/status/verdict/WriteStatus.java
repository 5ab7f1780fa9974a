package dev.mpp.view.status.verdict;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteId;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;

/**
 * Where the writes of a service go, as far as the queried node can know. Immutable.
 *
 * @param site the writer's site; empty unless the state is WRITABLE
 * @param servers the writer, or all writers of a Galera cluster; empty unless the state is WRITABLE
 * @param description one clause that completes "writes go to"
 * @param evidenceAgeMillis the age of the report or lease store entry on which the state rests; if
 *     the state is UNKNOWN, the age of the last such evidence. Empty if there has been none.
 */
public record WriteStatus(
    State state,
    Optional<SiteId> site,
    List<ServerAddress> servers,
    String description,
    OptionalLong evidenceAgeMillis) {

  static final WriteStatus NOT_EVALUATED = unknown("not evaluated", OptionalLong.empty());

  public enum State {
    /** Clients may or may not be able to write. Another node may know. */
    UNKNOWN,
    WRITABLE,
    /** No server commits the writes that clients send to the service. */
    NOT_WRITABLE
  }

  public WriteStatus {
    servers = List.copyOf(servers);
  }

  static WriteStatus writable(SiteId site, List<ServerAddress> servers, OptionalLong ageMillis) {
    String names = servers.stream().map(ServerAddress::toString).collect(Collectors.joining(", "));
    return new WriteStatus(
        State.WRITABLE, Optional.of(site), servers, names + " at " + site, ageMillis);
  }

  static WriteStatus notWritable(String reason, OptionalLong ageMillis) {
    return new WriteStatus(
        State.NOT_WRITABLE, Optional.empty(), List.of(), "nowhere: " + reason, ageMillis);
  }

  static WriteStatus unknown(String reason, OptionalLong ageMillis) {
    return new WriteStatus(
        State.UNKNOWN, Optional.empty(), List.of(), "unknown: " + reason, ageMillis);
  }
}
