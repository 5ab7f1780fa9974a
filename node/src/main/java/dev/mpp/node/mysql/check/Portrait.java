package dev.mpp.node.mysql.check;

import dev.mpp.core.model.NodeAddress;
import dev.mpp.node.mysql.sql.Finding;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * What one running server says of itself, of whom it follows and of who follows it. Read by {@link
 * ServerPortrait}; what the account may not see is empty and named in {@code unseen}.
 *
 * @param version as the server says it
 * @param host its own name for its host
 * @param writable whether applications can write on it
 * @param written what it has committed itself, replicated transactions left out; it is another text
 *     after the next commit, and empty when the server does not tell
 * @param gtidMode of MySQL: {@code OFF}, {@code OFF_PERMISSIVE}, {@code ON_PERMISSIVE}, {@code ON};
 *     MariaDB always has GTIDs: {@code ON}
 * @param sources every connection or channel that is configured; the default one first
 * @param replicas that have registered with it
 * @param receivers hosts from which its binary log is read now
 * @param semiSync whether its commits wait for the acknowledgement of a replica today
 * @param cluster what it is a member of ({@code a Galera cluster}), if it is
 * @param unseen what could not be looked at, each with the grant that would do
 */
public record Portrait(
    String version,
    boolean mariaDb,
    String host,
    ServerCheck.Identity identity,
    boolean writable,
    String written,
    String gtidMode,
    List<Source> sources,
    List<Replica> replicas,
    Set<String> receivers,
    boolean semiSync,
    Optional<String> cluster,
    List<Finding> unseen) {

  public Portrait {
    sources = List.copyOf(sources);
    replicas = List.copyOf(replicas);
    receivers = Set.copyOf(receivers);
    unseen = List.copyOf(unseen);
  }

  /**
   * A server that it follows, or is configured to.
   *
   * @param channel empty for the default one
   * @param serverId that it found there, 0 before it ever connected
   * @param uuid that it found there; MySQL only
   * @param account with which it logs in there
   * @param tls whether it demands an encrypted session
   * @param byGtid otherwise by file and position
   * @param started whether its receiver runs or tries to
   * @param filters by which it leaves something out, with their values; empty without any
   * @param delay seconds by which it applies later on purpose
   */
  public record Source(
      String channel,
      NodeAddress address,
      long serverId,
      String uuid,
      String account,
      boolean tls,
      boolean byGtid,
      boolean started,
      String filters,
      long delay) {}

  /**
   * A server that follows it, as it introduced itself.
   *
   * @param host empty unless that server has {@code report_host}
   * @param port of that server, 0 when it is not known
   */
  public record Replica(long serverId, String host, int port) {}
}
