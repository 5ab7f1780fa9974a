package dev.mpp.node.config.yaml;

import dev.mpp.node.config.yaml.YamlNode.Entry;
import dev.mpp.node.config.yaml.YamlNode.Mapping;
import dev.mpp.node.config.yaml.YamlNode.NullValue;
import dev.mpp.node.config.yaml.YamlNode.Position;
import dev.mpp.node.config.yaml.YamlNode.Scalar;
import dev.mpp.node.config.yaml.YamlNode.Sequence;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.error.Mark;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.events.AliasEvent;
import org.yaml.snakeyaml.events.CollectionStartEvent;
import org.yaml.snakeyaml.events.Event;
import org.yaml.snakeyaml.events.MappingStartEvent;
import org.yaml.snakeyaml.events.NodeEvent;
import org.yaml.snakeyaml.events.ScalarEvent;
import org.yaml.snakeyaml.parser.Parser;
import org.yaml.snakeyaml.parser.ParserImpl;
import org.yaml.snakeyaml.reader.StreamReader;

/**
 * Builds a YAML tree with source positions, and resolves aliases and merge keys. The tree is built
 * from the parser's events, because SnakeYAML's own tree of the largest file would not fit into the
 * heap, and because SnakeYAML limits the number of aliases but not what they expand to.
 */
public final class YamlTreeParser {
  /** The most that aliases may add to a file, in characters. */
  private static final int MAX_ALIASED_SIZE = 2 << 20;

  private static final int MAX_DEPTH = 50;
  private static final Set<String> NULL_WORDS = Set.of("", "~", "null", "Null", "NULL");
  private static final String STANDARD_TAG = "tag:yaml.org,2002:";

  private final Parser parser;
  private final ConfigProblemCollector findings;
  private final String exampleRemedy;
  private final Map<String, Anchored> anchors = new HashMap<>();

  /** The characters of all values so far, plus one for each node, with aliases expanded. */
  private long size;

  private long aliasedSize;

  private record Anchored(YamlNode node, long size) {}

  /** Ends parsing after an error has been recorded. */
  private static final class AbortException extends Exception {
    private static final long serialVersionUID = 1L;
  }

  private YamlTreeParser(String text, String referencePage, ConfigProblemCollector findings) {
    this.exampleRemedy = "start from the example in " + referencePage;
    this.parser = new ParserImpl(new StreamReader(text), new LoaderOptions());
    this.findings = findings;
  }

  /**
   * Returns the top-level mapping, or records an error and returns empty.
   *
   * @param referencePage the page of the manual that has an example of the file
   */
  public static Optional<Mapping> parse(
      String text, String referencePage, ConfigProblemCollector findings) {
    try {
      return Optional.of(new YamlTreeParser(text, referencePage, findings).parseStream());
    } catch (MarkedYAMLException e) {
      // The exception's message has a source excerpt, which may contain a secret.
      findings.addError(
          toPosition(e.getProblemMark()),
          "not valid YAML: " + e.getProblem(),
          "check the indentation, brackets and quotes near this position; quote values"
              + " that contain \": \" or start with \"[\" or \"*\". The rest of the file was"
              + " not checked");
    } catch (YAMLException e) {
      findings.addError(
          Position.START,
          "not valid YAML: " + e.getMessage(),
          "the file must be UTF-8 text without control characters");
    } catch (AbortException _) {
      // The error has been recorded.
    }
    return Optional.empty();
  }

  /** Returns the only document that is not empty. */
  private Mapping parseStream() throws AbortException {
    YamlNode root = null;
    parser.getEvent(); // The start of the stream.
    while (parser.getEvent().is(Event.ID.DocumentStart)) {
      YamlNode document = parseNode(0);
      parser.getEvent(); // The end of the document.
      if (document instanceof NullValue) {
        continue;
      }
      if (root != null) {
        findings.addError(
            document.position(),
            "the file contains more than one YAML document",
            "keep one document in the file");
        break;
      }
      root = document;
    }
    if (root == null) {
      throw abort(Position.START, "the file is empty", exampleRemedy);
    }
    if (root instanceof Mapping mapping) {
      return mapping;
    }
    throw abort(
        root.position(),
        "the file must contain a mapping, but contains " + root.describeType(),
        exampleRemedy);
  }

  private YamlNode parseNode(int depth) throws AbortException {
    NodeEvent event = (NodeEvent) parser.getEvent();
    Position position = toPosition(event.getStartMark());
    if (event instanceof AliasEvent) {
      return resolveAlias(event.getAnchor(), position);
    }
    if (depth > MAX_DEPTH) {
      throw abort(position, "the YAML has more than " + MAX_DEPTH + " levels", exampleRemedy);
    }
    long sizeBefore = size++;
    YamlNode node;
    if (event instanceof ScalarEvent scalar) {
      node = parseScalar(scalar, position);
    } else {
      requireStandardTag(((CollectionStartEvent) event).getTag(), position);
      node =
          event instanceof MappingStartEvent
              ? parseMapping(position, depth + 1)
              : parseSequence(position, depth + 1);
    }
    if (event.getAnchor() != null) {
      anchors.put(event.getAnchor(), new Anchored(node, size - sizeBefore));
    }
    return node;
  }

  private YamlNode resolveAlias(String name, Position position) throws AbortException {
    Anchored anchored = anchors.get(name);
    if (anchored == null) {
      throw abort(
          position,
          "this alias does not refer to a complete value with an anchor above it",
          "define the anchor (&name) first, or quote a value that starts with \"*\"");
    }
    size += anchored.size();
    aliasedSize += anchored.size();
    if (aliasedSize > MAX_ALIASED_SIZE) {
      throw abort(
          position,
          "the aliases expand to more than " + (MAX_ALIASED_SIZE >> 20) + " MiB",
          "use fewer aliases within anchored values");
    }
    return anchored.node();
  }

  private YamlNode parseScalar(ScalarEvent scalar, Position position) {
    String tag = scalar.getTag();
    requireStandardTag(tag, position);
    size += scalar.getValue().length();
    boolean isNull =
        tag == null
            ? scalar.isPlain() && NULL_WORDS.contains(scalar.getValue())
            : tag.equals(STANDARD_TAG + "null");
    return isNull ? new NullValue(position) : new Scalar(position, scalar.getValue());
  }

  /** Another tag, such as Ansible's {@code !vault}, means that the text is not the value. */
  private void requireStandardTag(@Nullable String tag, Position position) {
    if (tag != null && !tag.matches("!|" + STANDARD_TAG + "(str|int|float|bool|null|seq|map)")) {
      findings.addError(position, "YAML tags are not supported", "remove the tag");
    }
  }

  private Sequence parseSequence(Position position, int depth) throws AbortException {
    List<YamlNode> items = new ArrayList<>();
    while (!parser.checkEvent(Event.ID.SequenceEnd)) {
      items.add(parseNode(depth));
    }
    parser.getEvent();
    return new Sequence(position, List.copyOf(items));
  }

  private Mapping parseMapping(Position position, int depth) throws AbortException {
    Map<String, Entry> entries = new LinkedHashMap<>();
    while (!parser.checkEvent(Event.ID.MappingEnd)) {
      Event start = parser.peekEvent();
      Position keyPosition = toPosition(start.getStartMark());
      // A key such as null is text, too.
      String key =
          switch (parseNode(depth)) {
            case Scalar scalar -> scalar.text();
            case NullValue _ when start instanceof ScalarEvent scalar -> scalar.getValue();
            default ->
                throw abort(
                    keyPosition,
                    "not valid YAML: a key must be a single value",
                    "quote a value that starts with \"{\", or render the template first");
          };
      Entry first = entries.putIfAbsent(key, new Entry(keyPosition, key, parseNode(depth)));
      if (first != null) {
        String message = "\"" + key + "\" is already set on line " + first.position().line();
        findings.addError(keyPosition, message, "keep one of the two");
      }
    }
    parser.getEvent();
    Entry merge = entries.remove("<<");
    if (merge != null) {
      mergeInto(entries, merge);
    }
    return new Mapping(position, List.copyOf(entries.values()));
  }

  /** A mapping's own keys win over merged keys, and an earlier merged mapping over a later one. */
  private void mergeInto(Map<String, Entry> entries, Entry merge) {
    for (YamlNode source :
        merge.value() instanceof Sequence list ? list.items() : List.of(merge.value())) {
      if (source instanceof Mapping mapping) {
        mapping.entries().forEach(entry -> entries.putIfAbsent(entry.key(), entry));
      } else {
        findings.addError(
            merge.position(),
            "\"<<\" merges only mappings, but refers to " + source.describeType(),
            "write <<: *name, where &name marks a mapping");
      }
    }
  }

  private AbortException abort(Position position, String message, String remedy) {
    findings.addError(position, message, remedy);
    return new AbortException();
  }

  private static Position toPosition(@Nullable Mark mark) {
    return mark == null ? Position.START : new Position(mark.getLine() + 1, mark.getColumn() + 1);
  }
}
