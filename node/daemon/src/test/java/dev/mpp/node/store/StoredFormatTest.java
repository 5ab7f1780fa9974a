package dev.mpp.node.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import dev.mpp.node.DataDirectory;
import dev.mpp.node.history.ChangeHistoryKeeper;
import dev.mpp.node.leasestore.LeaseStoreCodec;
import dev.mpp.proto.v1.ChangeHistoryRecord;
import dev.mpp.proto.v1.ClusterHistory;
import dev.mpp.proto.v1.LeaseCommand;
import dev.mpp.proto.v1.PairStateFile;
import dev.mpp.proto.v1.ServerStateRecord;
import dev.mpp.proto.v1.StorageHistoryFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.SortedSet;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Ties everything that a node stores as protobuf, and the tables of {@code mpp.db}, to a format
 * number. The file of a format is recorded once, with {@code -Dmpp.record=true}. Once the format is
 * released, edit its file only to follow a renaming, which does not change the stored bytes.
 */
final class StoredFormatTest {
  private static final Path RECORDED = Path.of("src/test/resources/stored-formats");

  @Test
  void leaseStoreMatchesItsFormatNumber() throws IOException {
    SortedSet<String> lines = describe(LeaseCommand.getDescriptor().getFile().getMessageTypes());

    assertRecorded(
        "lease-store-" + LeaseStoreCodec.FORMAT,
        "the lease store format of FeatureLevel.CURRENT",
        lines);
  }

  @Test
  void nodeStoreMatchesItsSchemaVersion(@TempDir Path dir) throws Exception {
    SortedSet<String> lines =
        describe(ServerStateRecord.getDescriptor().getFile().getMessageTypes());
    lines.addAll(describe(List.of(ClusterHistory.getDescriptor())));
    // RiskPrefixesTest proves that these values are stored as prefixes.
    lines.removeIf(line -> line.matches(".*_RISK_KIND_(UNVERIFIED_REVERT|REVERT_MISMATCH) = .*"));
    try (SqliteDatabase database = SqliteDatabase.openDurable(dir.resolve(NodeStore.FILE_NAME))) {
      database.verifyAndInitialize();
      lines.addAll(
          database.query(
              "SELECT sql FROM sqlite_schema WHERE sql IS NOT NULL",
              row -> row.getString(1).replaceAll("\\s+", " ")));
    }

    assertRecorded(
        "mpp-db-" + SqliteDatabase.SCHEMA_VERSION, "SqliteDatabase.SCHEMA_VERSION", lines);
  }

  @Test
  void changeHistoryMatchesItsFormatNumber() throws IOException {
    assertRecorded(
        "change-history-" + ChangeHistoryKeeper.FORMAT,
        "ChangeHistoryKeeper.FORMAT",
        describe(List.of(ChangeHistoryRecord.getDescriptor())));
  }

  /** The pair store and the progress marks have no format number of their own. */
  @Test
  void otherFilesMatchDataDirectoryFormat() throws IOException {
    SortedSet<String> lines =
        describe(StorageHistoryFile.getDescriptor().getFile().getMessageTypes());
    lines.addAll(describe(List.of(PairStateFile.getDescriptor())));

    assertRecorded("data-directory-" + DataDirectory.FORMAT, "DataDirectory.FORMAT", lines);
  }

  private static void assertRecorded(String format, String constant, SortedSet<String> lines)
      throws IOException {
    Path file = RECORDED.resolve(format + ".txt");
    if (Boolean.getBoolean("mpp.record") && !Files.exists(file)) {
      Files.createDirectories(RECORDED);
      Files.write(file, lines);
    }
    assertTrue(Files.exists(file), "record the new format with -Dmpp.record=true: " + file);
    List<String> recorded = Files.readAllLines(file);
    assertEquals(
        recorded.stream().filter(line -> !lines.contains(line)).toList(),
        lines.stream().filter(line -> !recorded.contains(line)).toList(),
        ("the stored format %s has changed. Undo the change; or raise %s, migrate the previous"
                + " format, and write the new one only once the feature gate is open")
            .formatted(format, constant));
  }

  /** Returns one line for each message, field and enum value that the roots can contain. */
  private static SortedSet<String> describe(List<Descriptor> roots) {
    SortedSet<String> lines = new TreeSet<>();
    roots.forEach(root -> addMessage(root, lines));
    return lines;
  }

  private static void addMessage(Descriptor message, SortedSet<String> lines) {
    if (!lines.add(message.getFullName())) {
      return;
    }
    for (FieldDescriptor field : message.getFields()) {
      String type = field.getType().name().toLowerCase(Locale.ROOT);
      if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
        type = field.getMessageType().getFullName();
        addMessage(field.getMessageType(), lines);
      } else if (field.getJavaType() == FieldDescriptor.JavaType.ENUM) {
        type = field.getEnumType().getFullName();
        addEnum(field.getEnumType(), lines);
      }
      lines.add(
          "%s = %d %s %s"
              .formatted(field.getFullName(), field.getNumber(), describeLabel(field), type));
    }
  }

  private static String describeLabel(FieldDescriptor field) {
    if (field.getRealContainingOneof() != null) {
      return "oneof:" + field.getRealContainingOneof().getName();
    }
    return field.isRepeated() ? "repeated" : field.hasPresence() ? "optional" : "implicit";
  }

  private static void addEnum(EnumDescriptor type, SortedSet<String> lines) {
    type.getValues().forEach(value -> lines.add(value.getFullName() + " = " + value.getNumber()));
  }
}
