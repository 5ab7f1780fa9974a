package dev.mpp.node.mysql;

import dev.mpp.core.model.BinlogProblem;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Runs {@link ReplicationIntegrityContract} against MySQL. */
@WithMySql
class MySqlReplicationIntegrityIT extends ReplicationIntegrityContract {

  @Override
  Map<String, String> filters() {
    Map<String, String> filters = new LinkedHashMap<>();
    for (String action : List.of("do", "ignore")) {
      String filter = "CHANGE REPLICATION FILTER ";
      String db = "replicate_" + action + "_db";
      String table = "replicate_" + action + "_table";
      String wild = "replicate_wild_" + action + "_table";
      filters.put(filter + db + " = (scratch)", db + "=scratch");
      filters.put(filter + table + " = (scratch.t)", table + "=scratch.t");
      filters.put(filter + wild + " = ('scratch.%')", wild + "=scratch.%");
    }
    filters.put(
        "CHANGE REPLICATION FILTER REPLICATE_REWRITE_DB = ((a, b))", "replicate_rewrite_db=(a,b)");
    filters.put("SET GLOBAL replica_exec_mode = 'IDEMPOTENT'", "replica_exec_mode=IDEMPOTENT");
    return filters;
  }

  @Override
  String resetFiltersSql() {
    return "CHANGE REPLICATION FILTER REPLICATE_DO_DB = (), REPLICATE_IGNORE_DB = (),"
        + " REPLICATE_DO_TABLE = (), REPLICATE_IGNORE_TABLE = (), REPLICATE_WILD_DO_TABLE = (),"
        + " REPLICATE_WILD_IGNORE_TABLE = (), REPLICATE_REWRITE_DB = ();"
        + " SET GLOBAL replica_exec_mode = 'STRICT'";
  }

  /** Commits then have no GTID, so no replica requests them later. */
  @Test
  void reportsDisabledGtidMode() throws Exception {
    ManagedServerFixture writer = manage(source);
    source.execute("SET GLOBAL gtid_mode = ON_PERMISSIVE; SET GLOBAL gtid_mode = OFF_PERMISSIVE");
    writer.awaitFacts(
        "it is told",
        f ->
            f.integrity()
                .binlogProblem()
                .equals(Optional.of(BinlogProblem.of(BinlogProblem.Kind.GTID_MODE_OFF))));
  }

  @Override
  void skipLastTransaction() throws Exception {
    String last =
        source.queryValue(
            "SELECT CONCAT(@@server_uuid, ':', REGEXP_SUBSTR(@@gtid_executed, '[0-9]+$'))");
    replica.execute("SET gtid_next = '" + last + "'; BEGIN; COMMIT; SET gtid_next = 'AUTOMATIC'");
  }

  @Override
  void skipFailedTransaction() throws Exception {
    replica.execute("STOP REPLICA");
    skipLastTransaction();
    replica.execute("START REPLICA");
  }
}
