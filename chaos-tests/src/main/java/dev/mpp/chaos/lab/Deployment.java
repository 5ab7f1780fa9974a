package dev.mpp.chaos.lab;

import dev.mpp.chaos.lab.Part.Order;
import dev.mpp.chaos.process.Console;
import dev.mpp.chaos.process.Trouble;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Two sites with a server each, and one to five witnesses, that can be broken: processes on
 * loopback, in network namespaces, or containers. Thread-safe.
 */
public interface Deployment extends AutoCloseable {
  Console console();

  List<Site> sites();

  /** The servers, as clients and the judge reach them. */
  Stage stage();

  /** Returns when it is done; a server that was started answers. */
  void order(Order order, Part part, Site site);

  /** Packets of one site to another vanish; nobody is told. */
  void cut(Site from, Site to);

  /** As {@link #split}, and from the clients, too, where that can be done. */
  default void isolate(Site site) {
    split(site);
  }

  /** The site reaches none of the others, nor they it. */
  default void split(Site site) {
    sites().stream().filter(other -> !other.equals(site)).forEach(other -> sever(site, other));
  }

  /** Both ways. */
  default void sever(Site a, Site b) {
    cut(a, b);
    cut(b, a);
  }

  /** Whatever was cut, frozen or killed runs again. What ended by itself is left as it is. */
  void heal();

  /** Which process ended by itself, if one did: whoever waits for more would wait in vain. */
  Optional<String> ended();

  /** What the node of a site says of itself; empty when it does not answer. */
  Optional<Gauges> gauges(Site site);

  /**
   * Does what an operator does with a server that diverged: it gets a copy of the ACTIVE's data.
   *
   * @return how many there were
   */
  int repair();

  /** For logs, and what is kept of failed runs. */
  Path folder();

  /** Logs and journals, below that one; some may not be there. */
  List<Path> logs();

  /** Ends everything. */
  @Override
  void close();

  /** Its node answers, and that. */
  default boolean says(Site site, Predicate<Gauges> what) {
    return gauges(site).filter(what).isPresent();
  }

  /** The sites with a server. */
  default List<Site> data() {
    return sites().stream().filter(site -> !site.witness()).toList();
  }

  /** The other site with a server; of several the first or the last. */
  default Site peer(Site site) {
    return data().getFirst().equals(site) ? data().getLast() : data().getFirst();
  }

  default Site named(String label) {
    return Trouble.unlessNamed("site", sites(), Site::label, label);
  }

  /** The site that has the role, and whose server takes writes. */
  default Optional<Site> active() {
    return data().stream().filter(site -> says(site, Gauges::active)).findFirst();
  }

  /** Every node is at the head of the ledger, hears all others, and they name one leader. */
  default Optional<Site> leader() {
    if (sites().size() <= 2) {
      return active(); // nobody votes
    }
    List<Optional<Gauges>> seen = sites().stream().map(this::gauges).toList();
    boolean whole = seen.stream().allMatch(g -> g.filter(this::caughtUp).isPresent());
    List<Optional<String>> leaders =
        seen.stream().map(g -> g.flatMap(Gauges::leader)).distinct().toList();
    return whole && leaders.size() == 1 ? leaders.getFirst().map(this::named) : Optional.empty();
  }

  private boolean caughtUp(Gauges gauges) {
    return gauges.fresh() && gauges.peersHeard() == sites().size() - 1;
  }

  /** What its nodes say is missing until a failover loses nothing; empty: it may begin. */
  default Optional<String> missing() {
    boolean standby =
        sites().size() == 1 || data().stream().anyMatch(s -> says(s, Gauges::eligible));
    return leader().isPresent() && standby ? Optional.empty() : Optional.of(describe());
  }

  /** A server kept writes that nobody acknowledged, by the word of its own node. */
  default boolean diverged() {
    return data().stream().anyMatch(site -> says(site, gauges -> gauges.diverged("")));
  }

  /** For a message. */
  default String describe() {
    return sites().stream()
        .map(s -> s.label() + ": " + gauges(s).map(Gauges::text).orElse("no answer"))
        .collect(Collectors.joining("; "));
  }
}
