package dev.mpp.node.admin.copy;

import java.util.Locale;
import java.util.Set;

/** The ways to copy a server, and the storage engines whose rows each of them copies. */
public enum CopyMethod {
  /** Leaves MyISAM and CSV tables empty, and ARCHIVE and MERGE tables without their files. */
  CLONE("CLONE"),
  /** See {@link LogicalCopy}. */
  LOGICAL("a logical copy"),
  /** See {@link PhysicalCopy}. MPP relies on no more than {@code mpp-seed-ssh} installs. */
  PHYSICAL("a physical copy");

  private static final Set<String> PHYSICAL_ENGINES =
      Set.of("INNODB", "ARIA", "MYISAM", "MRG_MYISAM", "CSV", "ARCHIVE");

  private final String description;

  CopyMethod(String description) {
    this.description = description;
  }

  boolean copiesRowsOf(String engine) {
    String name = engine.toUpperCase(Locale.ROOT);
    return switch (this) {
      case CLONE -> name.equals("INNODB");
      // The rows of a CONNECT table are in a file that other servers may share.
      case LOGICAL -> !name.equals("CONNECT");
      case PHYSICAL -> PHYSICAL_ENGINES.contains(name);
    };
  }

  /** Returns whether a table is usable after the copy although its rows were not copied. */
  boolean createsEmptyTableOf(String engine) {
    return this != CLONE || engine.equalsIgnoreCase("MyISAM") || engine.equalsIgnoreCase("CSV");
  }

  /** Returns the name for messages. */
  String description() {
    return description;
  }
}
