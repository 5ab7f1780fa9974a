package dev.mpp.node.admin.compare;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.admin.DiskReserve;
import dev.mpp.node.admin.compare.StandbyComparison.DifferingRow;
import dev.mpp.node.admin.table.RowDigest;
import java.io.BufferedWriter;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.nio.file.Path;

/** A new SQL file, which only its owner can read, with a query for each row that differs. */
public final class DifferingRowsFile implements Closeable {
  private final Writer writer;

  public DifferingRowsFile(Path file) throws IOException {
    writer = new BufferedWriter(new OutputStreamWriter(DiskReserve.createFile(file), UTF_8));
    writer.write("SET NAMES utf8mb4, " + RowDigest.SESSION_SETTINGS + ";\n");
  }

  public void add(ServerAddress standby, DifferingRow row) throws IOException {
    writer.write(row.query() + "; -- " + row.kind() + " on " + standby + "\n");
  }

  @Override
  public void close() throws IOException {
    writer.close();
  }
}
