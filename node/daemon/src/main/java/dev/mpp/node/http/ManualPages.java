package dev.mpp.node.http;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.regex.Pattern;

/** Reads the Markdown pages of the manual, which the build copies into this module's jar. */
final class ManualPages {
  /** Admits no other resource and no relative path. */
  private static final Pattern PAGE = Pattern.compile("docs/([a-z-]+/)?[a-z0-9-]+\\.md");

  private ManualPages() {}

  /**
   * Returns the page's text, or empty if there is no such page.
   *
   * @param path a path such as {@code docs/runbooks/index.md}
   */
  static Optional<String> read(String path) throws IOException {
    if (!PAGE.matcher(path).matches()) {
      return Optional.empty();
    }
    try (InputStream page = ManualPages.class.getResourceAsStream(path)) {
      return page == null
          ? Optional.empty()
          : Optional.of(new String(page.readAllBytes(), StandardCharsets.UTF_8));
    }
  }
}
