package dev.mpp.node.init;

import dev.mpp.core.model.NodeAddress;
import dev.mpp.node.mysql.check.Portrait;
import dev.mpp.node.mysql.check.ServerSession;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** One server that was found: seen, or known from others only. Not thread-safe. */
final class Member {
  private final Set<NodeAddress> names = new LinkedHashSet<>();
  private final @Nullable ServerSession session;
  private final @Nullable Portrait portrait;
  private final String problem;
  private boolean wrote;

  private Member(
      NodeAddress name,
      @Nullable ServerSession session,
      @Nullable Portrait portrait,
      String problem) {
    names.add(name);
    this.session = session;
    this.portrait = portrait;
    this.problem = problem;
  }

  static Member seen(ServerSession session, Portrait portrait) {
    return new Member(session.address(), session, portrait, "");
  }

  /**
   * @param problem why it could not be looked at
   */
  static Member unseen(NodeAddress name, String problem) {
    return new Member(name, null, null, problem);
  }

  /** Every address under which it was met; the first one is how it was found. */
  Set<NodeAddress> names() {
    return names;
  }

  Optional<ServerSession> session() {
    return Optional.ofNullable(session);
  }

  Optional<Portrait> portrait() {
    return Optional.ofNullable(portrait);
  }

  /** Empty when it was looked at. */
  String problem() {
    return problem;
  }

  boolean writable() {
    return portrait != null && portrait.writable();
  }

  /** Of the source that MPP would know: the default one, else the first. */
  Optional<Portrait.Source> source() {
    return portrait().flatMap(p -> p.sources().stream().findFirst());
  }

  /** Whether it committed something of its own while it was looked at. */
  boolean wrote() {
    return wrote;
  }

  void sawWrites() {
    wrote = true;
  }

  /** For {@code mpp.yml}: an address rather than a name, and one that other hosts can use. */
  NodeAddress address() {
    return names.stream().min(Hosts.BEST).orElseThrow();
  }

  String name() {
    return address().toString();
  }
}
