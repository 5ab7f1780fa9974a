package dev.mpp.testsupport;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Assigns each test class of a checkout to one {@link TestPart}. A unit test that no part names
 * belongs to the default part, and every integration test must be named. Immutable.
 */
final class TestParts {
  static final String DEFAULT = "default";
  static final String DIRECTORY = "chaos-tests/parts";

  private static final Set<String> SKIPPED_DIRECTORIES = Set.of("target", "node_modules");

  private static final Pattern TEST_SOURCE = Pattern.compile(".*/src/test/java/.*\\.java");
  private static final Pattern TEST_CLASS = Pattern.compile("\\w+(Test|IT)");

  private final Path checkout;
  private final List<TestPart> parts;

  /** The paths of all files, relative to the checkout. */
  private final List<String> files;

  /** The test sources, including helpers and contracts, by the simple name of their class. */
  private final Map<String, List<String>> testSources;

  private TestParts(Path checkout, List<TestPart> parts, List<String> files) {
    this.checkout = checkout;
    this.parts = parts;
    this.files = files;
    testSources =
        files.stream()
            .filter(TEST_SOURCE.asMatchPredicate())
            .collect(
                Collectors.groupingBy(TestParts::className, TreeMap::new, Collectors.toList()));
  }

  static TestParts read(Path checkout) throws IOException {
    List<String> files = listFiles(checkout);
    List<TestPart> parts = new ArrayList<>();
    for (String file : files) {
      if (file.startsWith(DIRECTORY + "/") && file.endsWith(TestPart.EXTENSION)) {
        parts.add(TestPart.read(checkout.resolve(file)));
      }
    }
    parts.sort(
        Comparator.comparing(TestPart::schedule)
            .thenComparing(part -> !part.name().equals(DEFAULT))
            .thenComparing(TestPart::name));
    return new TestParts(checkout, List.copyOf(parts), files);
  }

  private static List<String> listFiles(Path checkout) throws IOException {
    List<String> files = new ArrayList<>();
    Files.walkFileTree(
        checkout,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes unused) {
            String name = checkout.relativize(directory).toFile().getName();
            return name.startsWith(".") || SKIPPED_DIRECTORIES.contains(name)
                ? FileVisitResult.SKIP_SUBTREE
                : FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes unused) {
            files.add(checkout.relativize(file).toString());
            return FileVisitResult.CONTINUE;
          }
        });
    return List.copyOf(files);
  }

  private static String className(String file) {
    return file.substring(file.lastIndexOf('/') + 1).replace(".java", "");
  }

  /** Returns the parts in the order in which they run. */
  List<TestPart> all() {
    return parts;
  }

  /**
   * Returns the part with this name.
   *
   * @throws IllegalArgumentException with the known names if there is none
   */
  TestPart find(String name) {
    return parts.stream()
        .filter(part -> part.name().equals(name))
        .findFirst()
        .orElseThrow(
            () ->
                new IllegalArgumentException(
                    "There is no test part named '%s'. The parts are: %s"
                        .formatted(
                            name, String.join(", ", parts.stream().map(TestPart::name).toList()))));
  }

  /** Returns the sorted names of the part's classes. */
  List<String> listClasses(TestPart part) {
    Stream<String> implicit =
        part.name().equals(DEFAULT)
            ? listTestClasses().filter(name -> name.endsWith("Test") && findOwners(name).isEmpty())
            : Stream.empty();
    return Stream.concat(part.classes().stream(), implicit).sorted().toList();
  }

  /** Returns the sorted names of the test classes that have or inherit the JUnit tag. */
  List<String> listClassesTagged(String tag) throws IOException {
    List<String> tagged = new ArrayList<>();
    for (String testClass : listTestClasses().toList()) {
      if (hasTag(testClass, tag)) {
        tagged.add(testClass);
      }
    }
    return tagged;
  }

  private boolean hasTag(String className, String tag) throws IOException {
    for (String file : testSources.getOrDefault(className, List.of())) {
      String code = Files.readString(checkout.resolve(file));
      Matcher parent = Pattern.compile("class " + className + " extends (\\w+)").matcher(code);
      if (code.contains("\n@Tag(\"" + tag + "\")")
          || (parent.find() && hasTag(parent.group(1), tag))) {
        return true;
      }
    }
    return false;
  }

  private Stream<String> listTestClasses() {
    return testSources.keySet().stream().filter(TEST_CLASS.asMatchPredicate());
  }

  private List<String> findOwners(String testClass) {
    return parts.stream()
        .flatMap(part -> part.classes().stream().filter(testClass::equals).map(_ -> part.name()))
        .toList();
  }

  /**
   * Returns the parts to run after a change: those that cover one of the files, and those with a
   * test that is one of the files or uses one, directly or through other test code.
   */
  List<TestPart> findAffected(List<String> changedFiles) throws IOException {
    Set<String> affected =
        changedFiles.stream()
            .filter(TEST_SOURCE.asMatchPredicate())
            .map(TestParts::className)
            .collect(Collectors.toCollection(HashSet::new));
    Map<String, Set<String>> wordsByClass = new TreeMap<>();
    for (var sources : testSources.entrySet()) {
      Set<String> words = new HashSet<>();
      for (String file : sources.getValue()) {
        String code = Files.readString(checkout.resolve(file)).replaceAll("(?s)/\\*\\*.*?\\*/", "");
        words.addAll(List.of(code.split("\\W+")));
      }
      wordsByClass.put(sources.getKey(), words);
    }
    for (int known = 0; known < affected.size(); ) {
      known = affected.size();
      wordsByClass.forEach(
          (name, words) -> {
            if (affected.stream().anyMatch(words::contains)) {
              affected.add(name);
            }
          });
    }
    return parts.stream()
        .filter(
            part ->
                changedFiles.stream().anyMatch(part::isCovering)
                    || listClasses(part).stream().anyMatch(affected::contains))
        .toList();
  }

  /** Returns a sentence for each class that is not in exactly one part, and each stale entry. */
  List<String> findProblems() {
    List<String> problems = new ArrayList<>();
    for (String testClass : listTestClasses().toList()) {
      List<String> owners = findOwners(testClass);
      if (owners.size() > 1) {
        problems.add(testClass + " is in several parts: " + String.join(", ", owners));
      } else if (owners.isEmpty() && testClass.endsWith("IT")) {
        problems.add(testClass + " is in no part: add it to a file in " + DIRECTORY);
      }
    }
    for (TestPart part : parts) {
      part.classes().stream()
          .filter(name -> listTestClasses().noneMatch(name::equals))
          .forEach(name -> problems.add(part.name() + " names " + name + ", which is no test"));
      part.covers().stream()
          .filter(entry -> files.stream().noneMatch(file -> TestPart.includes(entry, file)))
          .forEach(entry -> problems.add(part.name() + " covers " + entry + ", which is missing"));
      if (!part.minutes().matches("~?\\d+")) {
        problems.add(part.name() + " has no minutes: add an estimate, such as minutes = ~20");
      }
    }
    files.stream()
        .filter(file -> file.matches(".*/src/main/java/dev/mpp/.+/package-info\\.java"))
        .filter(file -> parts.stream().noneMatch(part -> part.isCovering(file)))
        .forEach(file -> problems.add("no part covers the package of " + file));
    return problems;
  }
}
