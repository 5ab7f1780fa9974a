package dev.mpp.node.api;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.text.PlainText;
import dev.mpp.view.snapshot.NodeSnapshot;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Resolves the names in an operator request at the local site. A target of another site yields
 * NOT_FOUND so that the client can try another node. An ambiguous name is refused with the choices.
 */
record TargetResolver(NodeSnapshot snapshot) {
  private static final int MAX_INPUT_LENGTH = 500;

  /** Limits operator input to one bounded line that is safe for logs, the journal and terminals. */
  static String sanitize(String text) {
    return PlainText.sanitizeLine(text, MAX_INPUT_LENGTH);
  }

  /**
   * Refuses the request if the condition holds.
   *
   * @throws IllegalArgumentException with the message for the operator
   */
  static void refuseIf(boolean invalid, String message) {
    if (invalid) {
      throw new IllegalArgumentException(message);
    }
  }

  /**
   * Returns the known site with this name, ignoring case, or throws an error that lists the valid
   * names.
   */
  SiteId resolveSite(String name) {
    List<String> known = snapshot.sites().stream().map(SiteId::name).sorted().toList();
    String normalized = name.toLowerCase(Locale.ROOT);
    String choices = String.join(", ", known);
    refuseIf(
        !known.contains(normalized),
        "there is no site " + sanitize(name) + "; available sites: " + choices);
    return new SiteId(normalized);
  }

  /** Resolves a service name, which may be empty if there is only one service. */
  ServiceName resolveService(String text) {
    return resolveServices(text, false).getFirst();
  }

  /** A server of this site and its service. */
  record LocalServerTarget(ServiceName service, ServerAddress address) {}

  /**
   * Resolves {@code HOST:PORT} to a local server.
   *
   * @param pool a pool or service name; may be empty if the server is in only one pool
   */
  LocalServerTarget resolveServer(String text, String pool) {
    List<LocalServerTarget> matches = resolveServerInAllPools(text, pool);
    ServerAddress address = matches.getFirst().address();
    List<PoolView> pools =
        snapshot.localView().pools().stream()
            .filter(p -> matches.contains(new LocalServerTarget(p.service(), address)))
            .toList();
    refuseIf(
        matches.size() > 1,
        address + " is in several pools; select one: --pool " + joinNames(pools));
    return matches.getFirst();
  }

  /**
   * Resolves {@code HOST:PORT} to a local server, once for each pool that contains it.
   *
   * @param pool a pool or service name; empty for all pools
   */
  List<LocalServerTarget> resolveServerInAllPools(String text, String pool) {
    ServerAddress address = parseServer(text);
    List<PoolView> containingPools =
        snapshot.localView().pools().stream().filter(p -> containsServer(p, address)).toList();
    if (containingPools.isEmpty()) {
      throw notFoundLocally(address.toString(), "a server", p -> containsServer(p, address));
    }
    List<PoolView> matches =
        containingPools.stream().filter(p -> pool.isEmpty() || matchesName(p, pool)).toList();
    String poolNames = joinNames(containingPools);
    refuseIf(
        matches.isEmpty(),
        address + " is not a server of pool " + pool + "; it is in " + poolNames);
    // Commands store and send the address in its configured spelling.
    return matches.stream()
        .flatMap(
            p ->
                p.servers().stream()
                    .filter(server -> server.address().equals(address))
                    .map(server -> new LocalServerTarget(p.service(), server.address())))
        .toList();
  }

  static ServerAddress parseServer(String text) {
    try {
      return ServerAddress.parse(text);
    } catch (IllegalArgumentException e) {
      String message = e.getMessage() + "; write HOST:PORT as mpp list prints it";
      throw Status.INVALID_ARGUMENT.withDescription(message).asRuntimeException();
    }
  }

  /** Resolves a pool or service name, which may be empty if the site has only one pool. */
  PoolView resolvePool(String text) {
    List<PoolView> pools = snapshot.localView().pools();
    List<PoolView> matches =
        pools.stream().filter(p -> text.isEmpty() || matchesName(p, text)).toList();
    if (matches.size() == 1) {
      return matches.getFirst();
    }
    refuseIf(
        matches.size() > 1,
        snapshot.localView().site() + " has several pools; name one: " + joinNames(matches));
    if (text.isEmpty()) {
      String message =
          snapshot.localView().site() + " has no pool; ask a node of another site (--node)";
      throw Status.NOT_FOUND.withDescription(message).asRuntimeException();
    }
    throw notFoundLocally(text, "a pool or service", p -> matchesName(p, text));
  }

  /** Returns all services if {@code all} is set, and otherwise the named or only service. */
  List<ServiceName> resolveServices(String text, boolean all) {
    List<ServiceName> known = snapshot.services().stream().map(NodeSnapshot.Service::name).toList();
    String list = known.stream().map(ServiceName::name).collect(Collectors.joining(", "));
    refuseIf(all && !text.isEmpty(), "specify either --all or the service " + text + ", not both");
    if (all) {
      return known;
    }
    refuseIf(text.isEmpty() && known.size() != 1, "there are several services; name one: " + list);
    String normalized = text.toLowerCase(Locale.ROOT);
    var matches =
        known.stream().filter(s -> text.isEmpty() || s.name().equals(normalized)).toList();
    refuseIf(matches.isEmpty(), "there is no service " + text + "; available services: " + list);
    return matches;
  }

  /**
   * Returns a NOT_FOUND error that names the peer site with a matching pool, if any.
   *
   * @param kind the description of what was sought, including its article
   */
  private StatusRuntimeException notFoundLocally(
      String name, String kind, Predicate<PoolView> matcher) {
    String owner =
        snapshot.peers().stream()
            .filter(p -> p.view().stream().anyMatch(v -> v.pools().stream().anyMatch(matcher)))
            .map(
                p ->
                    "; it is %s of %s: use --at %s, or run the command on the MPP host of that site"
                        .formatted(kind, p.site(), p.site()))
            .findFirst()
            .orElse("; no site lists it (mpp list)");
    String message = name + " is not " + kind + " of " + snapshot.localView().site() + owner;
    return Status.NOT_FOUND.withDescription(message).asRuntimeException();
  }

  private static boolean containsServer(PoolView pool, ServerAddress server) {
    return pool.servers().stream().anyMatch(n -> n.address().equals(server));
  }

  /** Returns whether the text is the name of the pool or its service. */
  private static boolean matchesName(PoolView pool, String text) {
    return pool.name().equals(text) || pool.service().name().equals(text.toLowerCase(Locale.ROOT));
  }

  private static String joinNames(List<PoolView> pools) {
    return pools.stream().map(PoolView::name).collect(Collectors.joining(", "));
  }
}
