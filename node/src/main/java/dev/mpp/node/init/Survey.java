package dev.mpp.node.init;

import dev.mpp.core.model.NodeAddress;
import dev.mpp.node.config.yaml.Question;
import dev.mpp.node.mysql.check.Portrait;
import dev.mpp.node.mysql.check.ServerCheck;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Finding;
import dev.mpp.node.mysql.sql.Finding.Level;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * What running servers show: who they are, what would have to change before MPP may act, and a
 * first {@code mpp.yml}. Nothing is changed on them.
 */
public final class Survey {
  /** Of these the steps to GTID are the whole remedy. */
  private static final Set<String> PART_OF_GTID = Set.of("GTID_MODE", "ENFORCE_GTID_CONSISTENCY");

  private static final String NO_GTID = "does not use GTID";
  private static final String MARIADB_NO_GTID = "MASTER_USE_GTID=No";

  private final List<Tree> trees;
  private final Sites sites;
  private final Draft.Answers answers;
  private final List<Change> changes;
  private final boolean prepared;

  private Survey(
      List<Tree> trees,
      Sites sites,
      Draft.Answers answers,
      List<Change> changes,
      boolean prepared) {
    this.trees = trees;
    this.sites = sites;
    this.answers = answers;
    this.changes = changes;
    this.prepared = prepared;
  }

  /**
   * What the operator asks for.
   *
   * @param from servers to begin with, at least one
   * @param sites each {@code NAME=HOST,HOST:PORT}
   * @param service empty: left open in the file
   * @param witness empty: left open in the file
   * @param asksForKey MySQL servers without TLS are asked for their keys
   */
  public record Wish(
      List<NodeAddress> from,
      List<String> sites,
      Optional<String> service,
      Optional<String> witness,
      boolean asksForKey) {
    public Wish {
      from = List.copyOf(from);
      sites = List.copyOf(sites);
    }
  }

  /** Opens a session with the operator's account. */
  public interface Opener {
    ServerSession open(NodeAddress address) throws IOException;
  }

  /**
   * Follows the replication from the given servers and looks at each. Blocks for seconds.
   *
   * @throws IllegalArgumentException if a site is written wrongly, or a server is in a cluster
   * @throws IOException if no server could be looked at; the message says why, for each
   */
  public static Survey of(Wish wish, Opener opener) throws IOException, InterruptedException {
    List<Sites.Said> said = wish.sites().stream().map(Sites.Said::parse).toList();
    try (Discovery found = new Discovery(opener::open)) {
      found.follow(wish.from());
      if (found.members().stream().allMatch(m -> m.portrait().isEmpty())) {
        throw new IOException(
            String.join("; ", found.members().stream().map(Member::problem).toList()));
      }
      found.members().forEach(Survey::requireAlone);
      List<Tree> trees = new ArrayList<>(Tree.of(found));
      List<Change> changes = new ArrayList<>(found.changes());
      trees.removeIf(tree -> strangers(tree, changes));
      unused(said, trees, changes);
      Sites ofAll = Sites.of(trees, said);
      trees.replaceAll(tree -> Policy.sorted(tree, ofAll));
      Sites sites = Sites.of(trees, said);
      boolean prepared = true;
      for (Tree tree : trees) {
        changes.addAll(TreeCheck.of(found, tree));
        List<Change> alone = servers(tree, sites);
        prepared &= alone.removeIf(Survey::madeByPrepare) ? false : prepared;
        Optional<Change> gtid = GtidWay.of(tree);
        if (gtid.isPresent()) {
          alone.removeIf(Survey::saidByGtid);
          changes.add(gtid.get());
        }
        changes.addAll(alone);
      }
      if (trees.size() > 1) {
        changes.add(apart(trees));
      }
      if (sites.guessed() && trees.stream().anyMatch(t -> !t.replicas().isEmpty())) {
        changes.add(
            Change.note(
                "SITES",
                "which servers are at one site was guessed from their networks ("
                    + String.join(", ", sites.names())
                    + "); --site NAME=HOST,HOST says it"));
      }
      return new Survey(
          trees,
          sites,
          new Draft.Answers(
              wish.service().orElse(Question.SERVICE.token()),
              wish.witness().orElse(Question.WITNESS.token()),
              wish.asksForKey()),
          Change.merged(changes),
          prepared);
    }
  }

  private static void requireAlone(Member m) {
    Optional<String> cluster = m.portrait().flatMap(Portrait::cluster);
    if (cluster.isPresent()) {
      throw new IllegalArgumentException(
          "%s is a member of %s, whose servers decide among themselves who may write: MPP fails over between servers with ordinary replication (to have it watch a cluster, see logic: cluster in docs/configuration.md)"
              .formatted(m.name(), cluster.get()));
    }
  }

  /** Servers that nobody could look at, and that belong to none that was seen. */
  private static boolean strangers(Tree tree, List<Change> changes) {
    boolean strange = tree.members().stream().allMatch(m -> m.portrait().isEmpty());
    if (strange) {
      tree.members()
          .forEach(
              m ->
                  changes.add(
                      Change.error(
                          "UNREACHABLE",
                          "it could not be looked at, no other server replicates from it, and it is"
                              + " not in the file: "
                              + m.problem(),
                          "make it reachable for this account and run this again with --force; or"
                              + " RESET SLAVE ALL (MySQL: RESET REPLICA ALL) on a server that is"
                              + " still configured to follow it, if it is gone",
                          m)));
    }
    return strange;
  }

  private static void unused(List<Sites.Said> said, List<Tree> trees, List<Change> changes) {
    for (Sites.Said site : said) {
      if (trees.stream().flatMap(t -> t.members().stream()).noneMatch(site::has)) {
        changes.add(
            Change.warning(
                "SITE",
                "--site " + site.name() + " names none of the servers that were found",
                "write the hosts as they are listed above"));
      }
    }
  }

  private static Change apart(List<Tree> trees) {
    return Change.note(
        "SERVICES",
        "they do not replicate from one another, so the file has "
            + trees.size()
            + " services; if they are to be one, set up replication first and run this again",
        trees.stream().map(Tree::primary).toArray(Member[]::new));
  }

  /** The rules of {@code mpp mysql check}, for each server that could be looked at. */
  private static List<Change> servers(Tree tree, Sites sites) {
    Map<Member, ServerCheck.Report> reports = new LinkedHashMap<>();
    List<Change> changes = new ArrayList<>();
    for (Member m : tree.all()) {
      if (m.session().isPresent()) {
        try {
          reports.put(m, ServerCheck.of(m.session().get(), Policy.wanted(tree, sites, m)));
        } catch (IOException e) {
          changes.add(
              Change.error(
                  "UNREACHABLE",
                  "its settings could not be checked: " + e.getMessage(),
                  "run this again",
                  m));
        }
      }
    }
    Map<NodeAddress, ServerCheck.Identity> identities = new LinkedHashMap<>();
    reports.forEach((m, r) -> identities.put(m.address(), r.identity()));
    List<NodeAddress> followers = tree.followers().keySet().stream().map(Member::address).toList();
    reports.forEach(
        (m, report) -> {
          List<Finding> all = new ArrayList<>(report.findings());
          all.addAll(ServerCheck.among(m.address(), identities, followers));
          all.stream()
              .filter(f -> f.level() != Level.OK && !(primary(tree, m) && ofReplicas(f)))
              .forEach(f -> changes.add(Change.of(f, m)));
        });
    return changes;
  }

  private static boolean primary(Tree tree, Member server) {
    return server.equals(tree.primary()) && server.writable();
  }

  /** That a primary follows nobody is as it should be, also when it is configured to. */
  private static boolean ofReplicas(Finding f) {
    return f.check().equals("REPLICATION");
  }

  private static boolean madeByPrepare(Change c) {
    return c.remedy().startsWith("mpp mysql prepare");
  }

  private static boolean saidByGtid(Change c) {
    return PART_OF_GTID.contains(c.check())
        || (c.check().equals("SOURCE")
            && (c.what().contains(NO_GTID) || c.what().contains(MARIADB_NO_GTID)));
  }

  /** The file's text. */
  public String file(String day) {
    return Draft.of(trees, sites, answers, day, new Listing(this).changes());
  }

  /** Whether something has to be changed by a person before MPP may act. */
  public boolean inTheWay() {
    return changes.stream().anyMatch(c -> c.level() == Level.ERROR);
  }

  /** For a terminal: the servers, and what would have to change. */
  public List<String> text() {
    return new Listing(this).text();
  }

  /** The same for scripts. */
  public Object json() {
    return new Listing(this).json();
  }

  List<Tree> trees() {
    return trees;
  }

  Sites sites() {
    return sites;
  }

  List<Change> changes() {
    return changes;
  }

  /** Whether {@code mpp mysql prepare} has nothing to make any more. */
  boolean prepared() {
    return prepared;
  }
}
