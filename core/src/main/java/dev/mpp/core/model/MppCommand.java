package dev.mpp.core.model;

import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * An {@code mpp} command that a {@link Remedy} recommends. {@link CommandContext} adds the options
 * that depend on where the command is shown. Immutable.
 *
 * @param words the subcommand and its arguments, unquoted
 * @param site the site whose node must execute the command; empty if any node can
 */
public record MppCommand(Kind kind, List<String> words, String site) {
  /** The placeholder for a site, which {@link Remedy#forSite} replaces. */
  public static final String SITE = "SITE";

  /** The placeholder for a server, which {@link Remedy#forServer} replaces. */
  public static final String SERVER = "HOST:PORT";

  /** The placeholder for a service, which {@link Remedy#forService} replaces. */
  public static final String SERVICE = "SERVICE";

  /** Shows the reachability of all sites. */
  public static final MppCommand LIST_SITES = mpp("list site");

  public MppCommand {
    words = List.copyOf(words);
  }

  /** How a command finds its node, and whether it copies data. */
  public enum Kind {
    /** Runs on any host, with {@code --at} if it concerns one node. */
    ANY_HOST,
    /** Changes one site, which {@code --at} selects. Other hosts need an operator certificate. */
    SITE_HOST,
    /** Names a server, and finds that server's node. Other hosts need an operator certificate. */
    SERVER_HOST,
    /** Like {@link #SERVER_HOST}, and copies data if it cannot revert transactions. */
    REVERT,
    /** Like {@link #SERVER_HOST}, and copies data. */
    RESEED
  }

  /**
   * Creates a command for any node.
   *
   * @param subcommand constant words, separated by spaces
   * @param arguments one word each
   */
  public static MppCommand mpp(String subcommand, Object... arguments) {
    Stream<String> words =
        Stream.concat(Stream.of(subcommand.split(" ")), Stream.of(arguments).map(String::valueOf));
    return new MppCommand(Kind.ANY_HOST, words.toList(), "");
  }

  /** Like {@link #mpp}, for a command that names the {@link #SERVER} of a {@link #SITE}. */
  public static MppCommand forServer(String subcommand, Object... arguments) {
    return mpp(subcommand, arguments).with(Kind.SERVER_HOST, SITE);
  }

  /** Returns the command that lists why no site is ACTIVE, or why one site is not. */
  public static MppCommand blockers(Object... serviceAndSite) {
    return mpp("ready --blockers", serviceAndSite);
  }

  /** Returns the command that promotes a server at this site and accepts the loss of data. */
  public static MppCommand takeover(Object service, Object site) {
    return mpp("takeover", service, "--force").onHostOf(site);
  }

  /** Returns the command that replaces the data of a {@link #SERVER} with a copy. */
  public static MppCommand reseed() {
    return mpp("rejoin HOST:PORT --reseed --admin root").copyingData();
  }

  /** Returns the command that saves and discards the errant transactions of a {@link #SERVER}. */
  public static MppCommand discardErrant(boolean reseeds) {
    String options = (reseeds ? "--reseed " : "") + "--discard-errant --out discarded.sql";
    return mpp("rejoin HOST:PORT " + options + " --admin root")
        .with(reseeds ? Kind.RESEED : Kind.REVERT, SITE);
  }

  /** Returns a copy that queries this site's node. */
  public MppCommand at(Object querySite) {
    return with(Kind.ANY_HOST, querySite.toString());
  }

  /** Returns a copy that changes this site. */
  public MppCommand onHostOf(Object changedSite) {
    return with(Kind.SITE_HOST, changedSite.toString());
  }

  /** Returns a copy that names a server and copies data to that server. */
  public MppCommand copyingData() {
    return with(Kind.RESEED, SITE);
  }

  boolean findsItsNode() {
    return kind != Kind.ANY_HOST && kind != Kind.SITE_HOST;
  }

  /** Returns whether the command may replace the data of its server. */
  public boolean mayCopyData() {
    return kind == Kind.REVERT || kind == Kind.RESEED;
  }

  MppCommand withOptions(List<String> options) {
    return new MppCommand(kind, Stream.concat(words.stream(), options.stream()).toList(), site);
  }

  private MppCommand with(Kind newKind, String newSite) {
    return new MppCommand(newKind, words, newSite);
  }

  MppCommand replace(String placeholder, String value) {
    UnaryOperator<String> fill = word -> word.equals(placeholder) ? value : word;
    return new MppCommand(kind, words.stream().map(fill).toList(), fill.apply(site));
  }

  /** Returns the command line for a text whose reader is unknown. */
  @Override
  public String toString() {
    return CommandContext.NONE.render(this);
  }
}
