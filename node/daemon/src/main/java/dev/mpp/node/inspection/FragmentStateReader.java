package dev.mpp.node.inspection;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.config.BundleLayout;
import dev.mpp.node.mysql.check.FragmentState;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.regex.Pattern;

/**
 * Looks for a server's after-adoption fragment where {@code mpp config install} has recorded it, so
 * that a later deletion is noticed. If the node may not see the option directory, the outcome of
 * the last installation counts. Thread-safe.
 */
final class FragmentStateReader {
  private static final Pattern READ_ONLY_OPTION =
      Pattern.compile("(?im)^\\h*(super[-_])?read[-_]only\\h*(=\\h*(1|on|true))?\\h*(#.*)?$");

  private FragmentStateReader() {}

  /**
   * Reads the state of one server's fragment. Blocks.
   *
   * @param configFile the path of {@code mpp.yml}, next to which the records are
   */
  static FragmentState read(Path configFile, ServerAddress server) {
    boolean isPending =
        Files.exists(configFile.resolveSibling(BundleLayout.pendingMarkerOf(server)));
    Path fragment;
    try {
      Path record = configFile.resolveSibling(BundleLayout.fragmentLocationOf(server));
      fragment = Path.of(Files.readString(record).strip());
    } catch (IOException | InvalidPathException e) {
      return isPending ? FragmentState.MISSING : FragmentState.UNKNOWN;
    }
    try {
      String text = Files.readString(fragment, StandardCharsets.ISO_8859_1);
      return READ_ONLY_OPTION.matcher(text).find()
          ? FragmentState.INSTALLED
          : FragmentState.UNKNOWN;
    } catch (IOException e) {
      boolean isAbsent =
          Files.notExists(fragment) && Files.isDirectory(fragment.resolveSibling("."));
      return isPending || isAbsent ? FragmentState.MISSING : FragmentState.INSTALLED;
    }
  }
}
