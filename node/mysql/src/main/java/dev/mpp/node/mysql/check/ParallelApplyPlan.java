package dev.mpp.node.mysql.check;

import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.HeartbeatGtids;
import dev.mpp.core.model.MariaDbGtidSet;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.statements.ReplicationChannel;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The changes that make a server apply its relay log in parallel and commit in the source's order.
 * An operator's own applier settings are never changed. See "Parallel apply" in
 * docs/concepts/replication.md.
 *
 * <p>The settings can change only while the applier is stopped, and MariaDB discards its relay log
 * once both replication threads have stopped (R15). A node may stop the I/O thread at any time for
 * a promotion, so the applier of a managed server is never restarted.
 *
 * @param optionLines the lines that the option file appears to lack
 * @param sql the statements that change the running server; empty if none are needed or safe
 * @param recoverySql starts the applier again if {@code sql} fails after stopping it
 * @param advice why parallel apply is not enabled now, and what to do
 */
record ParallelApplyPlan(
    List<String> optionLines,
    Optional<String> sql,
    Optional<String> recoverySql,
    Optional<String> advice) {

  /** The thread count comes first. The default mode, optimistic, is slow with hot rows. */
  private static final List<Variable> MARIADB_VARIABLES =
      List.of(
          new Variable("slave_parallel_threads", "16"),
          new Variable("slave_parallel_mode", "conservative"));

  /** More workers would delay a switchover. The other two values are defaults since 8.0.27. */
  private static final List<Variable> MYSQL_VARIABLES =
      List.of(
          new Variable("replica_parallel_workers", "8"),
          new Variable("replica_parallel_type", "LOGICAL_CLOCK"),
          new Variable("replica_preserve_commit_order", "ON"));

  private static final Set<String> DEFAULT_ORIGINS = Set.of("COMPILE-TIME", "COMPILED");

  private record Variable(String name, String value) {
    boolean isInEffect(ServerSettings settings) {
      return settings.value(name).equalsIgnoreCase(value);
    }

    boolean isDefault(ServerSettings settings) {
      // MariaDB does not record the origin of a variable that belongs to a replication channel.
      return name.equals("slave_parallel_mode")
          ? settings.value(name).equals("optimistic")
          : DEFAULT_ORIGINS.contains(settings.origin(name));
    }

    boolean wasSetAtRuntime(ServerSettings settings) {
      return settings.origin(name).equals("SQL");
    }

    String assignment() {
      return name + "=" + value;
    }
  }

  /** Determines the changes for one pool member, without applying them. */
  static ParallelApplyPlan of(CheckContext context, ServerSettings settings) throws SQLException {
    List<Variable> variables =
        (context.isMariaDb() ? MARIADB_VARIABLES : MYSQL_VARIABLES)
            .stream().filter(variable -> !settings.value(variable.name()).isEmpty()).toList();
    if (variables.isEmpty() || isChosenByOperator(variables, settings)) {
      return withoutSql(List.of(), Optional.empty());
    }
    if (context.isMariaDb() && countApplicationDomains(context) > 1) {
      return withoutSql(
          List.of(),
          Optional.of(
              "MPP does not configure parallel apply, because MariaDB would not preserve the commit"
                  + " order between this server's GTID domains; set slave_parallel_threads in"
                  + " my.cnf if the domains are independent or only one is still in use"));
    }
    List<String> optionLines =
        variables.stream()
            .filter(
                variable ->
                    context.isMariaDb()
                        || !variable.isInEffect(settings)
                        || variable.wasSetAtRuntime(settings))
            .map(Variable::assignment)
            .toList();
    String assignments =
        variables.stream()
            .filter(variable -> !variable.isInEffect(settings))
            .map(variable -> "GLOBAL " + variable.assignment())
            .collect(Collectors.joining(", "));
    return assignments.isEmpty()
        ? withoutSql(optionLines, Optional.empty())
        : planRuntimeChange(context, settings, optionLines, "SET " + assignments);
  }

  /** MPP's own values, if set at runtime, are attributed to an earlier preparation. */
  private static boolean isChosenByOperator(List<Variable> variables, ServerSettings settings) {
    Variable threads = variables.getFirst();
    if (threads.isDefault(settings)) {
      return variables.stream()
          .anyMatch(variable -> !variable.isDefault(settings) && !variable.isInEffect(settings));
    }
    return !threads.wasSetAtRuntime(settings)
        || variables.stream().anyMatch(variable -> !variable.isInEffect(settings));
  }

  private static long countApplicationDomains(CheckContext context) throws SQLException {
    String positions =
        Rows.queryValue(
            context.connection(),
            "SELECT CONCAT(@@global.gtid_binlog_pos, ',', @@global.gtid_slave_pos)");
    return GtidSet.parse(positions) instanceof MariaDbGtidSet gtids
        ? gtids.lastSequences().keySet().stream()
            .filter(stream -> !HeartbeatGtids.isHeartbeat(stream))
            .map(MariaDbGtidSet.Stream::domain)
            .distinct()
            .count()
        : 0;
  }

  private static ParallelApplyPlan planRuntimeChange(
      CheckContext context, ServerSettings settings, List<String> optionLines, String setSql)
      throws SQLException {
    List<ReplicationChannel> applying =
        ReplicationChannel.readAll(context.connection(), context.dialect()).stream()
            .filter(ReplicationChannel::isSqlThreadRunning)
            .toList();
    if (applying.isEmpty()) {
      return new ParallelApplyPlan(
          optionLines, Optional.of(setSql), Optional.empty(), Optional.empty());
    }
    if (settings.isManaged()
        || applying.stream().anyMatch(channel -> channel.isNamed() || !channel.isConnected())) {
      return withoutSql(
          optionLines,
          Optional.of(
              "the applier cannot be restarted safely now, so parallel apply starts once you have"
                  + " changed my.cnf and restarted the server; to enable it sooner, see \"Parallel"
                  + " apply\" in docs/concepts/replication.md"));
    }
    String applier =
        context.dialect().choose("SLAVE SQL_THREAD", "REPLICA SQL_THREAD FOR CHANNEL ''");
    String startSql = "START " + applier;
    return new ParallelApplyPlan(
        optionLines,
        Optional.of(String.join(";", "STOP " + applier, setSql, startSql)),
        Optional.of(startSql),
        Optional.empty());
  }

  private static ParallelApplyPlan withoutSql(List<String> optionLines, Optional<String> advice) {
    return new ParallelApplyPlan(optionLines, Optional.empty(), Optional.empty(), advice);
  }
}
