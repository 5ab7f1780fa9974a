package dev.mpp.node.config.read;

import dev.mpp.access.RootFileGuard;
import dev.mpp.node.config.ConfigKeys;
import dev.mpp.node.config.ConfigSchema;
import dev.mpp.node.config.ConfigSchema.Key;
import dev.mpp.node.config.DefaultValue.Literal;
import dev.mpp.node.config.DefaultValue.NoDefault;
import dev.mpp.node.config.MySqlConfig.ConfiguredPath;
import dev.mpp.node.config.Secret;
import dev.mpp.node.config.ValueType.Format;
import dev.mpp.node.config.ValueType.ListOf;
import dev.mpp.node.config.ValueType.SameAs;
import dev.mpp.node.config.ValueType.SecretType;
import dev.mpp.node.config.ValueType.SingleValue;
import dev.mpp.node.config.ValueType.SomeOf;
import dev.mpp.node.config.ValueType.Structure;
import dev.mpp.node.config.yaml.AddressSyntax;
import dev.mpp.node.config.yaml.ConfigProblemCollector;
import dev.mpp.node.config.yaml.InvalidValueException;
import dev.mpp.node.config.yaml.SpellingSuggestions;
import dev.mpp.node.config.yaml.YamlNode;
import dev.mpp.node.config.yaml.YamlNode.Entry;
import dev.mpp.node.config.yaml.YamlNode.Mapping;
import dev.mpp.node.config.yaml.YamlNode.NullValue;
import dev.mpp.node.config.yaml.YamlNode.Position;
import dev.mpp.node.config.yaml.YamlNode.Scalar;
import dev.mpp.node.config.yaml.YamlNode.Sequence;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads one YAML mapping according to the {@link ConfigSchema}. Each missing or invalid value is
 * reported once and replaced by a default, so that one pass finds all problems in a file. Not
 * thread-safe.
 */
final class ConfigBlock {
  /** State shared by all blocks of one file. */
  static final class FileContext {
    final ConfigProblemCollector findings;

    /** The directory against which relative paths are resolved. */
    final Path baseDirectory;

    /**
     * Site names as written, including invalid entries, so that references to them cause no further
     * errors.
     */
    final Set<String> sites = new LinkedHashSet<>();

    final Set<String> services = new LinkedHashSet<>();

    /** The block from which each record was read, for error positions. */
    final Map<Record, ConfigBlock> blocksByRecord = new IdentityHashMap<>();

    /** This node's site, substituted for {@code {site}} in paths. */
    String site = "{site}";

    /** The lease profile that selects the timing defaults. */
    String profile = "default";

    private final Set<String> uniqueValues = new HashSet<>();

    /** Caches the parsed schema defaults. */
    private final Map<Key, Object> parsedDefaults = new IdentityHashMap<>();

    /** Why root must not run the commands in this file; empty for other users. */
    private final Optional<String> unsafeForRoot;

    FileContext(
        ConfigProblemCollector findings, Path baseDirectory, Optional<String> unsafeForRoot) {
      this.unsafeForRoot = unsafeForRoot;
      this.findings = findings;
      this.baseDirectory = baseDirectory;
    }
  }

  private static final Set<SingleValue> ADDRESS_FORMS =
      Set.of(Format.IP, Format.IP_OR_SERVERS, Format.HOST, Format.HOST_PORT, Format.POOL);

  /**
   * The blocks that may be left without a value. The presence of any other optional block turns a
   * feature on, so that it would be ambiguous without a value.
   */
  private static final Set<String> SETTINGS_BLOCKS =
      Set.of(
          "ports",
          "lease",
          "election",
          "dead-man",
          "journal",
          "profiles",
          "poll",
          "heartbeat",
          "address-probe",
          "fence",
          "readiness");

  final FileContext context;

  /** The block's full name in error messages. */
  final String name;

  /** The block's kind, such as {@code email}, which determines its valid keys. */
  String kind = "";

  /** Whether this node needs the files, programs and secrets that the block names. */
  boolean usedLocally;

  private final String schemaPath;
  private final Mapping node;
  private final Map<String, ConfigBlock> blocks = new HashMap<>();
  private final Map<String, List<ConfigBlock>> entries = new HashMap<>();
  private final Map<String, @Nullable Object> values = new HashMap<>();
  private final Map<String, Object> derivedDefaults = new HashMap<>();
  private boolean unknownKeysChecked;

  /** Whether the block itself was reported missing, which suppresses errors for its keys. */
  private boolean absent;

  /**
   * Creates a block.
   *
   * @param schemaPath the path in the schema; empty for the root
   * @param name the full name for error messages
   */
  private ConfigBlock(
      FileContext context, String schemaPath, String name, Mapping node, boolean usedLocally) {
    this.context = context;
    this.schemaPath = schemaPath;
    this.name = name;
    this.node = node;
    this.usedLocally = usedLocally;
  }

  static ConfigBlock root(Mapping node, FileContext context) {
    return new ConfigBlock(context, "", "", node, true);
  }

  // Positions and error reporting.

  /** Returns the position of a key's value or of a list entry such as {@code probes[2]}. */
  Position positionOf(String key) {
    int bracket = key.indexOf('[');
    YamlNode value =
        yamlValue(bracket < 0 ? spellingInFile(key) : key.substring(0, bracket)).orElse(node);
    if (bracket >= 0 && value instanceof Sequence list) {
      int item = Integer.parseInt(key.substring(bracket + 1, key.length() - 1));
      return list.items().get(Math.min(item, list.items().size() - 1)).position();
    }
    return value.position();
  }

  /**
   * Records an error.
   *
   * @param key the offending key; empty for the whole block
   * @param message a leading {@code @} is replaced by the key's full name
   */
  void reportError(String key, String message, String remedy) {
    context.findings.addError(positionOf(key), expandKeyPlaceholder(key, message), remedy);
  }

  /** Like {@link #reportError}, but does not make the file unusable. */
  void reportWarning(String key, String message, String remedy) {
    context.findings.addWarning(positionOf(key), expandKeyPlaceholder(key, message), remedy);
  }

  /** Replaces a leading {@code @} in the message with the key's full path. */
  private String expandKeyPlaceholder(String key, String message) {
    return message.startsWith("@ ") ? qualifiedName(key) + message.substring(1) : message;
  }

  /** Returns the key's full dotted path as spelled in the file. */
  private String qualifiedName(String key) {
    return name.isEmpty() ? spellingInFile(key) : name + "." + spellingInFile(key);
  }

  /** Returns the key as written in the file, including a secret's source suffix. */
  private String spellingInFile(String key) {
    return findSchemaKey(key).stream()
        .flatMap(k -> k.spellings().stream())
        .filter(this::hasExactKey)
        .findFirst()
        .orElse(key);
  }

  /** Records an error for a missing key, unless the entire block is already missing. */
  void reportMissing(String key) {
    Key definition = schemaKey(key);
    String places = String.join(", ", ValueParsers.secretSourceKeys(key));
    if (!absent && definition.isSecret()) {
      reportError("", name + " has no " + key, "set one of " + places);
    } else if (!absent) {
      reportError(
          "", "\"" + qualifiedName(key) + "\" is missing", "add it: " + definition.description());
    }
  }

  /** Reports keys that are not in the schema. Only the first call has an effect. */
  void reportUnknownKeys() {
    if (unknownKeysChecked) {
      return;
    }
    unknownKeysChecked = true;
    List<Key> definitions =
        ConfigSchema.keysOf(schemaPath).stream().filter(k -> k.appliesToKind(kind)).toList();
    for (Entry entry : node.entries()) {
      String key = entry.key();
      if (definitions.stream()
          .noneMatch(k -> k.name().equals(key) || k.spellings().contains(key))) {
        List<String> known =
            definitions.stream().flatMap(k -> k.spellings().stream()).distinct().toList();
        context.findings.addError(
            entry.position(),
            "unknown key \"" + qualifiedName(key) + "\"",
            SpellingSuggestions.suggestOrList(key, known, "valid keys are "));
      }
    }
  }

  // Raw file contents.

  private Optional<Key> findSchemaKey(String key) {
    return ConfigSchema.keysOf(schemaPath).stream()
        .filter(k -> k.name().equals(key) && k.appliesToKind(kind))
        .findFirst();
  }

  private Key schemaKey(String key) {
    return findSchemaKey(key)
        .orElseThrow(
            () -> new IllegalStateException("no schema entry for " + schemaPath + "." + key));
  }

  private Optional<YamlNode> yamlValue(String key) {
    return node.entry(key).map(Entry::value);
  }

  /**
   * Returns whether the block contains this literal key, not counting variants such as a secret's
   * {@code -file} form.
   */
  boolean hasExactKey(String key) {
    return node.entry(key).isPresent();
  }

  /** Returns whether the key is present under any of its spellings. */
  boolean has(String key) {
    return hasExactKey(key) || schemaKey(key).spellings().stream().anyMatch(this::hasExactKey);
  }

  /** Returns whether the key's value is a YAML mapping. */
  boolean isBlock(String key) {
    return yamlValue(key).orElse(null) instanceof Mapping;
  }

  /** Returns the number of list entries, including invalid ones. */
  int listSize(String key) {
    return yamlValue(key).orElse(null) instanceof Sequence list ? list.items().size() : 0;
  }

  /** Returns a key's unvalidated scalars, treating a single value as a list of one. */
  Stream<String> rawScalars(String key) {
    return yamlValue(key).stream()
        .flatMap(n -> n instanceof Sequence s ? s.items().stream() : Stream.of(n))
        .flatMap(n -> n instanceof Scalar s ? Stream.of(s.text()) : Stream.empty());
  }

  /** Substitutes the site name and resolves the path against the configuration's directory. */
  ConfiguredPath resolvePath(String text) {
    return new ConfiguredPath(
        text, context.baseDirectory.resolve(text.replace("{site}", context.site)).normalize());
  }

  // Typed values.

  /** Sets the value to use if the key is absent. Must be called before the key is read. */
  void setDefault(String key, Object value) {
    derivedDefaults.put(key, value);
  }

  /** Returns the value of a key that has a default. */
  <T> T get(Class<T> type, String key) {
    return type.cast(Objects.requireNonNull(convert(type, resolveValue(key)), key));
  }

  /** Returns a value that may be absent or invalid. Reports a missing required key. */
  <T> Optional<T> find(Class<T> type, String key) {
    return has(key) || schemaKey(key).isRequired()
        ? Optional.ofNullable(type.cast(convert(type, resolveValue(key))))
        : Optional.empty();
  }

  List<String> getStrings(String key) {
    return ((List<?>) get(List.class, key)).stream().map(Object::toString).toList();
  }

  /**
   * Reads a program and its arguments; the key needs no schema row. Every command in the file is
   * read here, so that root refuses any command that another user can change.
   */
  List<String> readCommandLine(String key) {
    List<String> commandLine = parseList(key, Format.TEXT).stream().map(Object::toString).toList();
    if (commandLine.stream().anyMatch(word -> word.indexOf(0) >= 0)) {
      reportError(key, "@ contains a NUL character", "remove the character");
      return List.of();
    }
    if (!commandLine.isEmpty()) {
      context
          .unsafeForRoot
          .or(() -> RootFileGuard.findUnsafeProgram(commandLine, context.baseDirectory))
          .ifPresent(
              reason ->
                  reportError(
                      key,
                      "@ is refused for root, because " + reason,
                      "review the contents of that path, then run chown root and chmod go-w on it;"
                          + " or run MPP as an unprivileged user"));
    }
    return commandLine;
  }

  /**
   * Parses and caches the key's value, recording any errors. A missing or invalid value yields the
   * fallback, which may be null.
   */
  private @Nullable Object resolveValue(String key) {
    if (!values.containsKey(key)) {
      Key definition = schemaKey(key);
      Object parsed = has(key) ? parseKey(definition) : null;
      if (!has(key)
          && (definition.isRequired()
              || (definition.isDerived() && !derivedDefaults.containsKey(key)))) {
        reportMissing(key);
      }
      if (parsed != null && definition.defaultSpec() == NoDefault.REQUIRED_UNIQUE) {
        requireUniqueInList(key, parsed);
      }
      values.put(key, parsed == null ? fallbackValue(definition) : parsed);
    }
    return values.get(key);
  }

  /**
   * Parses the key's value according to its schema type. Records errors and returns null if no
   * value can be produced.
   */
  private @Nullable Object parseKey(Key definition) {
    String key = definition.name();
    return switch (definition.form()) {
      case SecretType _ -> ValueParsers.readSecret(this, definition);
      case SingleValue type -> parseScalar(key, type);
      case ListOf list -> parseList(key, list.element());
      case SomeOf some -> parseList(key, some.choice());
      case Structure.COMMAND -> parseCommand(key);
      case Structure _, SameAs _ ->
          throw new IllegalStateException(definition.path() + " is a block, not a value");
    };
  }

  /** Returns the default. For a key without one, returns a harmless placeholder or null. */
  private @Nullable Object fallbackValue(Key definition) {

    if (derivedDefaults.containsKey(definition.name())) {
      return derivedDefaults.get(definition.name());
    }
    if (definition.defaultSpec() instanceof Literal literal
        && definition.form() instanceof SingleValue type) {
      return context.parsedDefaults.computeIfAbsent(
          definition, _ -> ValueParsers.parse(type, literal.forProfile(context.profile), this));
    }
    return switch (definition.form()) {
      case SecretType _ -> Secret.of("");
      case ListOf _, SomeOf _ -> List.of();
      case Structure.COMMAND -> List.of();
      case Format.TEXT -> "";
      default -> null;
    };
  }

  /**
   * Records an error, without throwing, if an earlier entry of the enclosing list has the same
   * value for this key.
   */
  private void requireUniqueInList(String key, Object value) {
    String list = name.replaceAll("\\[\\d+]$", "");
    if (!context.uniqueValues.add(
        list + "." + key + " " + AddressSyntax.canonicalize(value.toString()))) {
      reportError(
          key,
          "@ is \"" + value + "\", which duplicates an earlier entry",
          "use a unique value for each entry");
    }
  }

  /** Parses a value in the given form. Returns null if it is absent or an error was reported. */
  @Nullable Object parseScalar(String key, SingleValue form) {
    return yamlValue(key).map(n -> parseScalar(key, qualifiedName(key), n, form)).orElse(null);
  }

  /**
   * Parses one YAML scalar, or returns null if it is invalid. Records the error unless it is
   * reported where the referenced name is declared.
   *
   * @param displayName the value's path in error messages
   */
  private @Nullable Object parseScalar(
      String key, String displayName, YamlNode value, SingleValue form) {
    Position position = value.position();
    switch (value) {
      case Scalar s when s.text().isBlank() ->
          context.findings.addError(
              position, displayName + " is empty", "set a value or remove the key");
      case Scalar s -> {
        try {
          checkSpelling(key, displayName, s, form);
          return ValueParsers.parse(form, s.text(), this);
        } catch (InvalidValueException e) {
          String remedy =
              e.remedy().isEmpty() ? "expected " + schemaKey(key).description() : e.remedy();
          context.findings.addError(position, displayName + " " + e.getMessage(), remedy);
        } catch (IllegalArgumentException e) {
          // An invalid name is reported where it is declared, not at every reference.
        }
      }
      default -> {
        String remedy = "use a single value, and quote it if it begins with [ or {";
        reportWrongType(displayName, value, "a single value", remedy);
      }
    }
    return null;
  }

  /** Reports text that is valid for its form, but probably not what the author meant. */
  private void checkSpelling(String key, String displayName, Scalar scalar, SingleValue form) {
    String text = scalar.text();
    boolean isFreeText =
        form == Format.TEXT
            || form == Format.PATH
            || form == Format.FILE
            || form == Format.PEM_FILE;
    // A command's argument and a query can be scripts of several lines.
    if (isFreeText && !key.matches(".*command|query") && text.matches("(?s).*[\\p{Cc}\\u00A0]")) {
      String problem = "ends with a line break or another invisible character";
      String remedy = "write the value on the key's line, or use |- or >- instead of | or >";
      if (key.equals("user")) {
        throw new InvalidValueException(problem, remedy);
      }
      context.findings.addWarning(scalar.position(), displayName + " " + problem, remedy);
    }
    if (ADDRESS_FORMS.contains(form) && AddressSyntax.hasOctalLookingNumber(text)) {
      context.findings.addWarning(
          scalar.position(),
          displayName + " has a leading zero: MPP reads 010 as 10, but other programs read it as 8",
          "remove the leading zeros");
    }
  }

  /** Parses a list of scalars or a single scalar. Invalid items are reported and omitted. */
  private List<Object> parseList(String key, SingleValue form) {
    if (yamlValue(key).orElse(null) instanceof Scalar scalar) {
      return Stream.ofNullable(parseScalar(key, qualifiedName(key), scalar, form)).toList();
    }
    List<Object> out = new ArrayList<>();
    int index = 0;
    for (YamlNode item : sequenceItems(key)) {
      Object value = parseScalar(key, qualifiedName(key) + "[" + index++ + "]", item, form);
      if (value != null) {
        out.add(value);
      }
    }
    return out;
  }

  /**
   * Returns the key's list items, or an empty list if it is absent or not a list. Records an error
   * for a wrong type or a forbidden empty list.
   */
  private List<YamlNode> sequenceItems(String key) {
    YamlNode value = yamlValue(key).orElse(null);
    // With a default, a key without a value could mean either that default or an empty list.
    if (value instanceof NullValue
        && findSchemaKey(key)
            .filter(k -> k.defaultSpec() == NoDefault.OPTIONAL)
            .filter(k -> k.form() instanceof ListOf || k.form() == Structure.BLOCK_LIST)
            .isPresent()) {
      return List.of();
    }
    if (value != null && !(value instanceof Sequence)) {
      reportWrongType(qualifiedName(key), value, "a list", "write it as a list: [...]");
    }
    List<YamlNode> items = value instanceof Sequence s ? s.items() : List.of();
    if (value instanceof Sequence && items.isEmpty()) {
      findSchemaKey(key)
          .filter(definition -> definition.isRequired() || definition.form() instanceof SomeOf)
          .ifPresent(
              definition ->
                  reportError(
                      key,
                      "@ is an empty list",
                      "add at least one entry: " + definition.description()));
    }
    return items;
  }

  private void reportWrongType(String displayName, YamlNode value, String expected, String remedy) {
    if (value instanceof NullValue) {
      context.findings.addError(
          value.position(), displayName + " has no value", "set a value or remove the key");
    } else {
      String message = displayName + " must be " + expected + ", but is " + value.describeType();
      context.findings.addError(value.position(), message, remedy);
    }
  }

  /**
   * Reads a command line. Its program must be an absolute path, and executable if this node uses
   * it.
   */
  private List<String> parseCommand(String key) {
    List<String> commandLine = readCommandLine(key);
    String program = commandLine.isEmpty() ? "" : commandLine.getFirst();
    if (!commandLine.isEmpty() && !program.startsWith("/")) {
      reportError(
          key,
          "@ begins with \"" + program + "\", which is not an absolute path",
          "use a list that starts with an absolute path, such as"
              + " [/usr/local/sbin/power-off, now]; MPP does not use a shell or search PATH");
    } else if (!commandLine.isEmpty() && usedLocally && !Files.isExecutable(Path.of(program))) {
      reportError(
          key,
          "@ begins with " + program + ", which is missing or not executable on this host",
          commandLine.size() == 1 && program.contains(" ")
              ? "write a program with arguments as a list, such as [/usr/local/sbin/power-off, now]"
              : "install the program at every site that may run it, and make it executable"
                  + " for the MPP user");
    }
    return commandLine;
  }

  // Nested blocks.

  /** Returns a nested block, or an empty block at this block's position if the key is absent. */
  ConfigBlock block(String key) {
    return blocks.computeIfAbsent(key, this::readBlock);
  }

  /**
   * Returns the nested block, or an empty block if it is missing or invalid, recording any error.
   */
  private ConfigBlock readBlock(String key) {
    Key definition = schemaKey(key);
    String childPath =
        definition.form() instanceof SameAs other ? other.path() : childSchemaPath(key);
    Optional<Mapping> mapping =
        yamlValue(key)
            .filter(n -> !(n instanceof NullValue && SETTINGS_BLOCKS.contains(key)))
            .flatMap(n -> expectMapping(qualifiedName(key), n));
    ConfigBlock result =
        new ConfigBlock(
            context,
            childPath,
            qualifiedName(key),
            mapping.orElse(new Mapping(positionOf(key), List.of())),
            usedLocally);
    reportIfRequiredAndMissing(key);
    result.absent = definition.isRequired() && mapping.isEmpty();
    return result;
  }

  private void reportIfRequiredAndMissing(String key) {
    if (schemaKey(key).isRequired() && !hasExactKey(key)) {
      reportMissing(key);
    }
  }

  private String childSchemaPath(String key) {
    return schemaPath.isEmpty() ? key : schemaPath + "." + key;
  }

  /** Returns the blocks in a list. */
  List<ConfigBlock> entries(String key) {
    return entries.computeIfAbsent(key, this::readEntries);
  }

  /** Returns a block for each mapping in the key's list, and records errors for other items. */
  private List<ConfigBlock> readEntries(String key) {
    reportIfRequiredAndMissing(key);
    List<YamlNode> items = sequenceItems(key);
    List<ConfigBlock> result = new ArrayList<>();
    for (int i = 0; i < items.size(); i++) {
      String displayName = qualifiedName(key) + "[" + i + "]";
      expectMapping(displayName, items.get(i))
          .ifPresent(
              m ->
                  result.add(
                      new ConfigBlock(
                          context, childSchemaPath(key) + "[]", displayName, m, usedLocally)));
    }
    return result;
  }

  /** Returns the child blocks by their user-defined names. */
  Map<String, ConfigBlock> namedBlocks(String definition) {
    Map<String, ConfigBlock> result = new LinkedHashMap<>();
    for (Entry entry : node.entries()) {
      String displayName = qualifiedName(entry.key());
      expectMapping(displayName, entry.value())
          .ifPresent(
              m ->
                  result.put(
                      entry.key(),
                      new ConfigBlock(
                          context, childSchemaPath(definition), displayName, m, usedLocally)));
    }
    return result;
  }

  /** Returns the value as a mapping, or records a type error and returns empty. */
  private Optional<Mapping> expectMapping(String displayName, YamlNode value) {
    if (value instanceof Mapping mapping) {
      return Optional.of(mapping);
    }
    reportWrongType(displayName, value, "a mapping", "write it as {key: value, ...}");
    return Optional.empty();
  }

  // Binding to records.

  /**
   * Binds this block's keys to a record's components. Returns empty if a required value is
   * unavailable.
   */
  <R extends Record> Optional<R> toRecord(Class<R> type) {
    return toRecord(type, Map.of());
  }

  /**
   * Binds this block to a record with some precomputed components.
   *
   * @param overrides values by Java component name, used instead of reading a key
   */
  <R extends Record> Optional<R> toRecord(Class<R> type, Map<String, ?> overrides) {
    reportUnknownKeys();
    List<@Nullable Object> values = new ArrayList<>();
    for (RecordComponent c : ConfigKeys.components(type)) {
      Object override = overrides.get(ConfigKeys.keyName(c));
      values.add(
          override == null ? bindComponent(c.getGenericType(), ConfigKeys.keyName(c)) : override);
    }
    if (values.contains(null)) {
      return Optional.empty();
    }
    R record = ConfigKeys.newRecord(type, values.toArray());
    context.blocksByRecord.put(record, this);
    return Optional.of(record);
  }

  /**
   * Converts the key's value to a record component's Java type, or returns null if there is no
   * usable value.
   *
   * @param key the key, or an empty string to build a nested record from this same block
   */
  private @Nullable Object bindComponent(Type type, String key) {
    if (!(type instanceof ParameterizedType container)) {
      Class<?> rawScalars = (Class<?>) type;
      return key.isEmpty()
          ? bindRecord(this, rawScalars)
          : schemaKey(key).isBlock()
              ? bindRecord(block(key), rawScalars)
              : convert(rawScalars, resolveValue(key));
    }
    Type item = container.getActualTypeArguments()[0];
    if (container.getRawType() == Optional.class) {
      return findSchemaKey(key).isPresent() && has(key)
          ? Optional.ofNullable(bindComponent(item, key)).filter(v -> !v.equals(""))
          : Optional.empty();
    }
    List<Object> items =
        schemaKey(key).form() == Structure.BLOCK_LIST
            ? entries(key).stream()
                .flatMap(b -> Stream.<Object>ofNullable(bindRecord(b, (Class<?>) item)))
                .toList()
            : ((List<?>) get(List.class, key))
                .stream()
                    .flatMap(v -> Stream.<Object>ofNullable(convert((Class<?>) item, v)))
                    .toList();
    return container.getRawType() == Set.class ? new LinkedHashSet<>(items) : items;
  }

  /** Converts the block to a record of this type, or returns null if it cannot be built. */
  private static @Nullable Object bindRecord(ConfigBlock block, Class<?> type) {
    return block.toRecord(type.asSubclass(Record.class)).orElse(null);
  }

  /**
   * Converts a parsed value to a path or enum constant if the target type requires it. Returns null
   * for an unknown constant.
   */
  private static @Nullable Object convert(Class<?> type, @Nullable Object value) {
    if (type == Path.class && value instanceof ConfiguredPath file) {
      return file.path();
    }
    if (type.isEnum() && value instanceof String word) {
      String constant = word.toUpperCase(Locale.ROOT).replace('-', '_');
      return Arrays.stream(type.getEnumConstants())
          .filter(c -> ((Enum<?>) c).name().equals(constant))
          .findFirst()
          .orElse(null);
    }
    return value;
  }
}
