package dev.mpp.core.ready;

import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.NodeView;
import dev.mpp.core.model.State;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A server that is not the ACTIVE one, beside that.
 *
 * @param compared both were looked at
 * @param differences the weightiest first
 */
public record Standby(SiteId site, NodeView node, boolean compared, List<Difference> differences) {
  public Standby {
    differences = List.copyOf(differences);
  }

  /** What the servers are like, as far as this process heard. */
  public interface Known {
    Optional<ServerTraits> of(SiteId site, ServiceName service, NodeAddress server);

    /** Of a process that compares nothing. */
    Known NOTHING = (site, service, server) -> Optional.empty();
  }

  /** The ACTIVE server and its site. */
  public record Active(SiteId site, NodeAddress server) {}

  /**
   * The ACTIVE server, as its site said last.
   *
   * @param holder the site that has the role; a server that another one calls ACTIVE is none
   */
  public static Optional<Active> active(
      ServiceName service, Collection<SiteView> views, Optional<SiteId> holder) {
    return views.stream()
        .filter(v -> holder.orElse(v.site()).equals(v.site()))
        .flatMap(
            v ->
                nodes(service, v).stream()
                    .filter(n -> n.state() == State.ACTIVE)
                    .map(n -> new Active(v.site(), n.address())))
        .findFirst();
  }

  private static List<NodeView> nodes(ServiceName service, SiteView view) {
    return view.pool(service).map(SiteView.PoolView::nodes).orElse(List.of());
  }

  /** Every one of the service. */
  public static List<Standby> of(
      ServiceName service, Collection<SiteView> views, Optional<Active> active, Known known) {
    Optional<ServerTraits> like = active.flatMap(a -> known.of(a.site(), service, a.server()));
    List<Standby> all = new ArrayList<>();
    for (SiteView view : views) {
      for (NodeView node : nodes(service, view)) {
        if (active.filter(a -> a.server().equals(node.address())).isEmpty()) {
          Optional<ServerTraits> own = known.of(view.site(), service, node.address());
          boolean both = like.isPresent() && own.isPresent();
          List<Difference> found = both ? Differences.of(like.get(), own.get()) : List.of();
          all.add(new Standby(view.site(), node, both, found));
        }
      }
    }
    return List.copyOf(all);
  }

  /** Those that are differences. */
  public long count() {
    return differences.stream().filter(d -> d.weight().counts()).count();
  }

  /**
   * At which sites are servers that the ACTIVE one could not follow after a planned move, and why.
   */
  public static SortedMap<SiteId, String> strands(Collection<Standby> standbys) {
    SortedMap<SiteId, String> all = new TreeMap<>();
    for (Standby s : standbys) {
      s.differences().stream()
          .filter(d -> d.strands() && s.node().promotable())
          .map(d -> d.what() + "; " + d.remedy())
          .forEach(why -> all.merge(s.site(), why, (a, b) -> a + "; " + b));
    }
    return all;
  }

  /** What some servers have otherwise, in one sentence; empty when nothing. */
  public static String summary(Collection<Standby> standbys) {
    List<Standby> unlike = standbys.stream().filter(s -> s.count() > 0).toList();
    if (unlike.isEmpty()) {
      return "";
    }
    Standby worst =
        unlike.stream()
            .min(Comparator.comparing((Standby s) -> s.differences().getFirst().weight()))
            .orElseThrow();
    long count = unlike.stream().mapToLong(Standby::count).sum();
    String what = worst.differences().getFirst().what();
    if (count == 1 && worst.differences().getFirst().name().equals("LAG")) {
      return worst.node().address() + ": " + what;
    }
    return unlike.size() == 1
        ? "%s differs from the ACTIVE server%s: %s"
            .formatted(
                worst.node().address(), count == 1 ? "" : " in " + count + " things, for one", what)
        : "%d standbys differ from the ACTIVE server in %d things, for one %s: %s"
            .formatted(unlike.size(), count, worst.node().address(), what);
  }
}
