package dev.mpp.node.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Checks that links into the manual name an existing page and heading. MkDocs checks no heading.
 */
final class ManualLinksTest {
  private static final Path REPOSITORY = Path.of("../..");
  private static final Pattern PRINTED_LINK =
      Pattern.compile("(docs/[a-z0-9/-]+\\.md)(?:#([\\w-]+))?");
  private static final Pattern MARKDOWN_LINK = Pattern.compile("]\\(([^):# ]*)(?:#([^)]+))?\\)");

  @Test
  void linksThatMppPrintsResolve() throws IOException {
    List<String> broken = new ArrayList<>();
    int count = 0;
    for (Path file : listFiles("core", "view", "node", "deploy")) {
      Matcher link = PRINTED_LINK.matcher(read(file));
      for (; link.find(); count++) {
        if (!resolves(REPOSITORY.resolve(link.group(1)), link.group(2))) {
          broken.add(file + ": " + link.group());
        }
      }
    }
    assertEquals(List.of(), broken);
    assertTrue(count > 100, "links: " + count);
  }

  @Test
  void linksBetweenPagesResolve() throws IOException {
    List<String> broken = new ArrayList<>();
    int count = 0;
    for (Path file : listFiles("docs", "README.md", "CONTRIBUTING.md", "CHANGELOG.md")) {
      if (!file.toString().endsWith(".md")) {
        continue;
      }
      Matcher link = MARKDOWN_LINK.matcher(readProse(file));
      for (; link.find(); count++) {
        Path page = link.group(1).isEmpty() ? file : file.resolveSibling(link.group(1));
        if (!resolves(page, link.group(2))) {
          broken.add(file + ": " + link.group());
        }
      }
    }
    assertEquals(List.of(), broken);
    assertTrue(count > 100, "links: " + count);
  }

  /** Derives a heading's anchor as manual.js does. A null anchor refers to the whole page. */
  private static boolean resolves(Path page, String anchor) throws IOException {
    if (anchor == null || !Files.exists(page)) {
      return Files.exists(page);
    }
    return read(page)
        .lines()
        .filter(line -> line.startsWith("#"))
        .map(line -> line.toLowerCase(Locale.ROOT).replaceAll("^#+ |[^\\w\\- ]", ""))
        .anyMatch(heading -> heading.replace(' ', '-').equals(anchor));
  }

  private static List<Path> listFiles(String... roots) throws IOException {
    List<Path> files = new ArrayList<>();
    for (String root : roots) {
      collectFiles(REPOSITORY.resolve(root), files);
    }
    return files;
  }

  /** Does not enter build directories, in which other tests create and delete files. */
  private static void collectFiles(Path path, List<Path> files) throws IOException {
    if (Files.isRegularFile(path)) {
      files.add(path);
    } else if (Files.isDirectory(path) && !path.endsWith("target") && !path.endsWith("src/test")) {
      try (DirectoryStream<Path> children = Files.newDirectoryStream(path)) {
        for (Path child : children) {
          collectFiles(child, files);
        }
      }
    }
  }

  private static String readProse(Path page) throws IOException {
    return read(page).replaceAll("(?s)```.*?```", "");
  }

  /** Reads any bytes, because some files are binary. */
  private static String read(Path file) throws IOException {
    return Files.readString(file, StandardCharsets.ISO_8859_1);
  }
}
