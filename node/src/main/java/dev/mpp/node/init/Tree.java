package dev.mpp.node.init;

import dev.mpp.node.mysql.check.Portrait;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Servers that have their data from one another: one service. Who of them is primary:
 *
 * <pre>
 * one does not replicate                        that one, also when it cannot be looked at
 * several do not (receivers were stopped)       who writes; else who is writable; else who has
 * or all do (a circle)                          most replicas; else who was given first
 * </pre>
 *
 * @param members of the pools, the primary first
 * @param sources whom each one follows, or is configured to
 * @param circular the primary is configured to follow one of the others
 * @param readOnly those of the members that are never to be ACTIVE
 * @param followers outside of the pools, each with a member of the site that is to move it
 */
record Tree(
    List<Member> members,
    Map<Member, Member> sources,
    boolean circular,
    Set<Member> readOnly,
    Map<Member, Member> followers) {

  Tree {
    members = List.copyOf(members);
    sources = Map.copyOf(sources);
  }

  Member primary() {
    return members.getFirst();
  }

  /** The members, then the followers. */
  List<Member> all() {
    return Stream.concat(members.stream(), followers.keySet().stream()).toList();
  }

  List<Member> replicas() {
    return members.subList(1, members.size());
  }

  /** Of the first replica that could be asked: how it logs in at its source. */
  Optional<Portrait.Source> login() {
    return members.stream()
        .flatMap(m -> m.portrait().stream())
        .flatMap(p -> p.sources().stream())
        .filter(s -> !s.account().isEmpty())
        .findFirst();
  }

  static List<Tree> of(Discovery found) {
    Map<Member, Member> sources = new HashMap<>();
    Set<Member> replicating = new HashSet<>();
    for (Member m : found.members()) {
      Portrait.Source s = m.source().orElse(null);
      Member source = s == null ? null : found.sourceOf(m, s).orElse(null);
      if (s == null || source == null || source.equals(m)) {
        continue;
      }
      if (s.started() || !m.writable() || source.problem().isEmpty()) {
        sources.put(m, source);
      }
      if (s.started()) {
        replicating.add(m);
      }
    }
    List<Tree> trees = new ArrayList<>();
    Set<Member> placed = new HashSet<>();
    for (Member m : found.members()) {
      if (!placed.contains(m)) {
        List<Member> together = connected(m, found.members(), sources);
        placed.addAll(together);
        trees.add(tree(together, sources, replicating));
      }
    }
    return trees;
  }

  /** In the order in which they were found. */
  private static List<Member> connected(
      Member from, List<Member> all, Map<Member, Member> sources) {
    Set<Member> reached = new HashSet<>(Set.of(from));
    boolean grown = true;
    while (grown) {
      grown = false;
      for (Map.Entry<Member, Member> e : sources.entrySet()) {
        if (reached.contains(e.getKey()) != reached.contains(e.getValue())) {
          reached.add(e.getKey());
          reached.add(e.getValue());
          grown = true;
        }
      }
    }
    return all.stream().filter(reached::contains).toList();
  }

  private static Tree tree(
      List<Member> together, Map<Member, Member> sources, Set<Member> replicating) {
    List<Member> candidates = together.stream().filter(m -> !replicating.contains(m)).toList();
    if (candidates.isEmpty()) {
      candidates = together.stream().filter(m -> inCircle(m, sources)).toList();
    }
    Member primary =
        candidates.stream()
            .max(
                Comparator.comparing(Member::wrote)
                    .thenComparing(Member::writable)
                    .thenComparingLong(m -> sources.values().stream().filter(m::equals).count())
                    .thenComparingInt(m -> -together.indexOf(m)))
            .orElseThrow();
    Map<Member, Member> own = new HashMap<>(sources);
    own.keySet().retainAll(together);
    List<Member> members =
        together.stream().sorted(Comparator.comparingInt(m -> behind(m, primary, own))).toList();
    return new Tree(members, own, own.containsKey(primary), Set.of(), Map.of());
  }

  /** How many sources lie between: who is nearer is listed, and promoted, first. */
  private static int behind(Member member, Member primary, Map<Member, Member> sources) {
    Member at = member;
    int steps = 0;
    while (!at.equals(primary) && sources.containsKey(at) && steps <= sources.size()) {
      at = Objects.requireNonNull(sources.get(at));
      steps++;
    }
    return at.equals(primary) ? steps : sources.size() + 1;
  }

  private static boolean inCircle(Member member, Map<Member, Member> sources) {
    Member at = member;
    for (int i = 0; i < sources.size() && sources.containsKey(at); i++) {
      at = Objects.requireNonNull(sources.get(at));
      if (at.equals(member)) {
        return true;
      }
    }
    return false;
  }
}
