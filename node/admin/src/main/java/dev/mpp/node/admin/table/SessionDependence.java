package dev.mpp.node.admin.table;

import static dev.mpp.node.admin.table.SessionSetting.CURRENT_DATE;
import static dev.mpp.node.admin.table.SessionSetting.FRACTION_ROUNDING;
import static dev.mpp.node.admin.table.SessionSetting.TIME_ZONE;

import dev.mpp.node.admin.table.SqlTerm.Type;
import dev.mpp.node.admin.table.TableDefinition.Column;
import dev.mpp.node.admin.table.TableDefinition.Storage;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Finds the session settings on which one computed value depends. Nearly all dependencies come from
 * a conversion, such as from text to a date, so this class follows the types of the operands
 * through the expression. In doubt, it reports a dependency. Not thread-safe.
 */
final class SessionDependence {
  /** The possible types of an operand. Each operand has a set of these, empty for {@code NULL}. */
  private enum Operand {
    /** A date, with or without a time of day. */
    DATE,
    TIME,
    /** Accompanies a date or time that can have fractional seconds. */
    FRACTIONAL,
    /** A literal that is the zero date if it is used as a date. */
    ZERO,
    INTEGER,
    /** Accompanies a number that can be unsigned. */
    UNSIGNED,
    /** Accompanies the value of a {@code CHAR} column. */
    PADDED,
    OTHER
  }

  private static final Set<String> TIME_UNITS =
      words(
          "hour hour_microsecond hour_minute hour_second microsecond minute minute_microsecond minute_second second second_microsecond");
  private static final Set<String> DATE_UNITS =
      words(
          "day day_hour day_microsecond day_minute day_second month quarter week year year_month");
  private static final Set<String> COMPARISONS = words("< = > between in is like member regexp");
  private static final Set<String> ARITHMETIC = words("+ - * / % div mod");
  private static final Set<String> BIT_OPERATORS = words("& | ^ ~");

  private static final Map<String, SessionSetting> SETTING_OF_FUNCTION =
      Map.of(
          "date_format", SessionSetting.LC_TIME_NAMES,
          "dayname", SessionSetting.LC_TIME_NAMES,
          "monthname", SessionSetting.LC_TIME_NAMES,
          "week", SessionSetting.DEFAULT_WEEK_FORMAT,
          "from_unixtime", TIME_ZONE);

  private static final Pattern ZERO_LITERAL = Pattern.compile("[-0:. ]*");
  private static final Pattern TIME_LITERAL = Pattern.compile("\\d\\d:\\d\\d:\\d\\d(\\.\\d{1,6})?");
  private static final Pattern OFFSET = Pattern.compile(".*\\d:\\d\\d(\\.\\d+)?[+-]\\d\\d:\\d\\d");

  private final TableDefinition table;
  private final boolean isMariaDb;
  private final Map<SessionSetting, String> reasons = new EnumMap<>(SessionSetting.class);
  private final Set<Column> dateColumns = new LinkedHashSet<>();
  private final Set<Column> visited = new HashSet<>();

  SessionDependence(TableDefinition table, boolean isMariaDb) {
    this.table = table;
    this.isMariaDb = isMariaDb;
  }

  /** Returns each setting with the rest of a sentence about the value. */
  Map<SessionSetting, String> reasons() {
    return Collections.unmodifiableMap(reasons);
  }

  /** Returns the columns in which an irregular date adds {@link SessionSetting#DATE_MODES}. */
  List<Column> dateColumns() {
    return List.copyOf(dateColumns);
  }

  /** Examines a generated column's expression, and the conversion to the column's type. */
  void addGeneratedColumn(Column column) {
    if (visited.add(column)) {
      var _ = convert(evaluate(column.expression()), column.type(), column.fullType());
    }
  }

  void addIndexExpression(String expression) {
    dependOnIf(evaluate(expression), Operand.PADDED, SessionSetting.PAD_CHAR_TO_FULL_LENGTH);
  }

  /** A hash index is computed from the text of its columns. */
  void addHashedColumn(Column column) {
    if (column.type().equals("timestamp")) {
      dependOn(TIME_ZONE);
    }
  }

  private Set<Operand> evaluate(String expression) {
    List<SqlTerm> terms = SqlTerm.parse(expression, isMariaDb).orElse(null);
    if (terms == null) {
      dependOn(SessionSetting.UNKNOWN);
      return EnumSet.of(Operand.OTHER);
    }
    return evaluate(terms);
  }

  private Set<Operand> evaluate(List<SqlTerm> terms) {
    boolean hasRange = terms.stream().anyMatch(term -> term.is("between"));
    List<List<SqlTerm>> conditions =
        SqlTerm.split(terms, hasRange ? Set.of("or", "xor") : Set.of("and", "or", "xor"));
    if (conditions.size() == 1) {
      return evaluateOperation(terms);
    }
    conditions.forEach(condition -> useAsNumber(evaluateOperation(condition)));
    return EnumSet.of(Operand.INTEGER);
  }

  /** Assumes that each operand can meet every other. */
  private Set<Operand> evaluateOperation(List<SqlTerm> terms) {
    Set<Operand> operands = EnumSet.noneOf(Operand.class);
    Set<String> operators = new HashSet<>();
    for (int i = 0; i < terms.size(); i++) {
      SqlTerm term = terms.get(i);
      List<SqlTerm> rest = terms.subList(i + 1, terms.size());
      if (term.is("interval")) {
        i += addInterval(rest, operands);
      } else if (startsWith(rest, "is", "null") || startsWith(rest, "is", "not", "null")) {
        List<Column> columns = findColumns(term);
        columns.forEach(this::addIfVirtual);
        if (columns.isEmpty() && term.type() != Type.WORD) {
          operands.addAll(evaluateOperand(term));
        }
      } else if (term.type() != Type.WORD || !findColumns(term).isEmpty()) {
        operands.addAll(evaluateOperand(term));
      } else if (!startsWith(rest, "interval")) {
        examineWord(term.text(), rest, operands);
        operators.add(term.text());
      }
    }
    unify(operands);
    if (operators.contains("-")) {
      dependOnIf(operands, Operand.UNSIGNED, SessionSetting.NO_UNSIGNED_SUBTRACTION);
    }
    if (!Collections.disjoint(operators, ARITHMETIC)
        || !Collections.disjoint(operators, BIT_OPERATORS)
        || operators.contains("!")) {
      boolean isInteger = isInteger(operands) && !operators.contains("/");
      operands = useAsNumber(operands);
      operands.add(isInteger ? Operand.INTEGER : Operand.OTHER);
    }
    if (Collections.disjoint(operators, COMPARISONS)) {
      return operands;
    }
    // MariaDB's usual collations ignore trailing spaces, and it rejects an index with the others.
    if (!isMariaDb || operators.contains("like") || operators.contains("regexp")) {
      dependOnIf(operands, Operand.PADDED, SessionSetting.PAD_CHAR_TO_FULL_LENGTH);
    }
    operands.retainAll(Set.of(Operand.UNSIGNED));
    operands.add(Operand.INTEGER);
    return operands;
  }

  private void examineWord(String word, List<SqlTerm> rest, Set<Operand> operands) {
    if (BIT_OPERATORS.contains(word) || (word.matches("[<>]") && startsWith(rest, word))) {
      operands.add(Operand.UNSIGNED);
    }
    switch (word) {
      case "/" -> dependOn(SessionSetting.DIV_PRECISION_INCREMENT);
      case "date", "timestamp" -> operands.add(Operand.DATE);
      case "time" -> operands.add(Operand.TIME);
      case "true", "false" -> operands.add(Operand.INTEGER);
      case "regexp" -> useRegexp();
      case "like" -> {
        // Only a literal pattern, perhaps with its character set, is known to have no backslash.
        if (!isMariaDb
            && !rest.stream()
                .allMatch(
                    t ->
                        t.type() == Type.STRING
                            || t.text().matches("_(utf|latin|ascii|binary).*"))) {
          dependOn(SessionSetting.NO_BACKSLASH_ESCAPES);
        }
      }
      default -> {
        if (word.startsWith("0x")) {
          operands.add(Operand.OTHER);
        } else if (word.equals("@") || word.startsWith("current_") || word.startsWith("utc_")) {
          dependOn(SessionSetting.UNKNOWN);
        }
      }
    }
  }

  /** Adds an interval to the operands, and returns the number of terms of its amount and unit. */
  private int addInterval(List<SqlTerm> terms, Set<Operand> operands) {
    int length = (int) terms.stream().takeWhile(term -> !isUnit(term)).count();
    String unit = length < terms.size() ? terms.get(length).text() : "";
    Set<Operand> amount = evaluate(terms.subList(0, length));
    var _ = useAsNumber(amount);
    if (TIME_UNITS.contains(unit)) {
      parse(operands);
    } else {
      useAsDate(operands);
    }
    if (!operands.contains(Operand.TIME) || !TIME_UNITS.contains(unit)) {
      operands.add(Operand.DATE);
    }
    if (unit.contains("microsecond") || (unit.contains("second") && !isInteger(amount))) {
      operands.add(Operand.FRACTIONAL);
    }
    return length + 1;
  }

  private Set<Operand> evaluateOperand(SqlTerm term) {
    return switch (term.type()) {
      case CALL -> evaluateCall(term);
      case STRING, NUMBER -> evaluateLiteral(term.text());
      case NAME, WORD -> {
        Set<Operand> operands = EnumSet.noneOf(Operand.class);
        List<Column> columns = findColumns(term);
        if (columns.isEmpty()) {
          dependOn(SessionSetting.UNKNOWN);
        }
        columns.forEach(column -> operands.addAll(read(column)));
        yield operands;
      }
    };
  }

  private Set<Operand> evaluateLiteral(String text) {
    if (OFFSET.matcher(text).matches()) {
      dependOn(TIME_ZONE);
    }
    // MySQL parses the expression again in the session that opens the table.
    if (!isMariaDb && text.contains("\\")) {
      dependOn(SessionSetting.NO_BACKSLASH_ESCAPES);
    }
    String[] dateAndTime = text.split(" ", 2);
    boolean isDate =
        ComputedValues.isRegularDate(dateAndTime[0])
            && (dateAndTime.length == 1 || TIME_LITERAL.matcher(dateAndTime[1]).matches());
    if (isDate || TIME_LITERAL.matcher(text).matches()) {
      Operand kind = isDate ? Operand.DATE : Operand.TIME;
      return text.contains(".") ? EnumSet.of(kind, Operand.FRACTIONAL) : EnumSet.of(kind);
    }
    if (ZERO_LITERAL.matcher(text).matches()) {
      return EnumSet.of(Operand.ZERO);
    }
    if (!text.matches("\\d+")) {
      return EnumSet.of(Operand.OTHER);
    }
    return text.length() < String.valueOf(Long.MAX_VALUE).length()
        ? EnumSet.of(Operand.INTEGER)
        : EnumSet.of(Operand.INTEGER, Operand.UNSIGNED);
  }

  private Set<Operand> evaluateCall(SqlTerm call) {
    String name = call.text();
    SqlFunctionKind kind = SqlFunctionKind.of(name);
    SessionSetting setting =
        kind == SqlFunctionKind.UNKNOWN
            ? SessionSetting.UNKNOWN
            : SETTING_OF_FUNCTION.get(
                name.equals("extract") && startsWith(call.terms(), "week") ? "week" : name);
    if (setting != null) {
      reasons.putIfAbsent(setting, "calls " + name + "(), which " + setting.predicate());
    }
    List<List<SqlTerm>> arguments = call.arguments();
    List<List<SqlTerm>> others = arguments.subList(1, arguments.size());
    Set<Operand> result = EnumSet.of(Operand.OTHER);
    switch (kind) {
      case PLAIN, UNKNOWN -> result.addAll(useAsNumber(evaluateAll(arguments)));
      case UNSIGNED -> {
        var _ = useAsNumber(evaluateAll(arguments));
        result.add(Operand.UNSIGNED);
      }
      case CONCATENATION -> useAsText(evaluateAll(arguments));
      case TRIM -> {
        Set<Operand> text = evaluateAll(arguments);
        if (call.terms().size() > 1) {
          useAsText(text);
        }
      }
      case REGEXP -> {
        useRegexp();
        useAsText(evaluateAll(arguments));
      }
      case CHOICE -> result = choose(arguments);
      case IF -> {
        var _ = useAsNumber(evaluate(arguments.getFirst()));
        result = choose(others);
      }
      case CASE -> result = evaluateCase(call.terms());
      case CAST -> result = evaluateCast(call.terms());
      case DATE_PART, TIME_PART -> {
        readPart(arguments.getFirst(), kind == SqlFunctionKind.DATE_PART);
        useAsText(evaluateAll(others));
        result = name.equals("time_to_sec") ? result : EnumSet.of(Operand.INTEGER);
      }
      case DATE_DIFFERENCE -> {
        useAsDate(evaluateAll(arguments));
        result = EnumSet.of(Operand.INTEGER);
      }
      case DATE -> {
        useAsDate(evaluateAll(arguments));
        result = EnumSet.of(Operand.DATE);
      }
      case TIME_DIFFERENCE -> {
        result = choose(arguments);
        parse(result);
        result.remove(Operand.DATE);
        result.add(Operand.TIME);
      }
      case CONSTRUCTOR -> {
        useAsText(evaluateAll(arguments));
        parse(result);
        result.add(name.matches("maketime|sec_to_time") ? Operand.TIME : Operand.DATE);
      }
      case UNIX_TIMESTAMP -> {
        List<Column> columns = findSoleColumn(arguments.getFirst());
        if (!columns.isEmpty() && columns.stream().allMatch(c -> c.type().equals("timestamp"))) {
          columns.forEach(this::addIfVirtual);
        } else {
          dependOn(call.terms().isEmpty() ? CURRENT_DATE : TIME_ZONE);
          useAsDate(evaluateAll(arguments));
        }
      }
    }
    return result;
  }

  /** A part of a column's date is the same in every mode, even if the date is irregular. */
  private void readPart(List<SqlTerm> argument, boolean needsDate) {
    Set<Column> before = Set.copyOf(dateColumns);
    Set<Operand> operands = evaluate(argument);
    if (needsDate) {
      useAsDate(operands);
    } else {
      parse(operands);
    }
    findSoleColumn(argument).stream()
        .filter(column -> !before.contains(column))
        .forEach(dateColumns::remove);
  }

  private Set<Operand> evaluateCase(List<SqlTerm> terms) {
    List<List<SqlTerm>> compared = new ArrayList<>();
    List<List<SqlTerm>> results = new ArrayList<>();
    List<List<SqlTerm>> branches = SqlTerm.split(terms, Set.of("else"));
    results.addAll(branches.subList(1, branches.size()));
    for (List<SqlTerm> branch : SqlTerm.split(branches.getFirst(), Set.of("when"))) {
      List<List<SqlTerm>> parts = SqlTerm.split(branch, Set.of("then"));
      compared.add(parts.getFirst());
      results.addAll(parts.subList(1, parts.size()));
    }
    useAsText(choose(compared));
    return choose(results);
  }

  private Set<Operand> evaluateCast(List<SqlTerm> terms) {
    List<List<SqlTerm>> parts = SqlTerm.split(terms, Set.of("as", "returning"));
    Set<Operand> operands = evaluateAll(SqlTerm.split(parts.getFirst(), Set.of(",")));
    if (parts.size() == 1 || parts.getLast().isEmpty()) {
      return convert(operands, "char", "");
    }
    SqlTerm type = parts.getLast().getFirst();
    if (type.is("date")) {
      useAsDate(operands); // Unlike an assignment to a column, this never rounds.
      return EnumSet.of(Operand.DATE);
    }
    String precision = type.terms().isEmpty() ? "" : "(" + type.terms().getFirst().text() + ")";
    Set<Operand> result = convert(operands, type.text(), type.text() + precision);
    result.remove(Operand.PADDED);
    return result;
  }

  /** Converts to a column's or a cast's type, and returns the converted operand. */
  private Set<Operand> convert(Set<Operand> operands, String type, String fullType) {
    Set<Operand> result = describeType(type, fullType);
    if (result.contains(Operand.DATE) || type.equals("year")) {
      dependOnIf(operands, Operand.TIME, CURRENT_DATE);
    }
    if (type.equals("timestamp")) {
      dependOn(TIME_ZONE);
    }
    if (isTemporal(result)) {
      parse(operands);
    }
    if (!(isTemporal(result) && fullType.contains("(6)")) && !type.matches(".*(char|text)")) {
      dependOnIf(operands, Operand.FRACTIONAL, FRACTION_ROUNDING);
    }
    useAsText(operands);
    return result;
  }

  private static Set<Operand> describeType(String type, String fullType) {
    Set<Operand> operands =
        switch (type) {
          case "date", "datetime", "timestamp" -> EnumSet.of(Operand.DATE);
          case "time" -> EnumSet.of(Operand.TIME);
          case "tinyint", "smallint", "mediumint", "int", "bigint", "signed" ->
              EnumSet.of(Operand.INTEGER);
          case "bit", "year", "unsigned" -> EnumSet.of(Operand.INTEGER, Operand.UNSIGNED);
          case "char" -> EnumSet.of(Operand.OTHER, Operand.PADDED);
          default -> EnumSet.of(Operand.OTHER);
        };
    if (isTemporal(operands) && fullType.matches("\\w+\\([1-6]\\).*")) {
      operands.add(Operand.FRACTIONAL);
    }
    if (fullType.contains(" unsigned")) {
      operands.add(Operand.UNSIGNED);
    }
    return operands;
  }

  private Set<Operand> read(Column column) {
    addIfVirtual(column);
    Set<Operand> operands = describeType(column.type(), column.fullType());
    if (column.type().equals("timestamp")) {
      dependOn(TIME_ZONE);
    }
    // A virtual date is irregular only if its own expression has such a dependency.
    if (operands.contains(Operand.DATE) && column.storage() != Storage.VIRTUAL) {
      dateColumns.add(column);
    }
    return operands;
  }

  private void addIfVirtual(Column column) {
    if (column.storage() == Storage.VIRTUAL) {
      addGeneratedColumn(column);
    }
  }

  /** Servers may omit the quotes around a name, and MySQL garbles unusual names. */
  private List<Column> findColumns(SqlTerm term) {
    boolean isKeyword = isUnit(term) || term.isAnyOf(COMPARISONS) || term.isAnyOf(ARITHMETIC);
    if (term.type() != Type.NAME && (term.type() != Type.WORD || isKeyword)) {
      return List.of();
    }
    List<Column> exact =
        table.columns().stream().filter(c -> c.name().equalsIgnoreCase(term.text())).toList();
    return exact.isEmpty() && term.type() == Type.NAME
        ? table.columns().stream().filter(c -> !c.name().matches("\\w+")).toList()
        : exact;
  }

  private List<Column> findSoleColumn(List<SqlTerm> terms) {
    return terms.size() == 1 ? findColumns(terms.getFirst()) : List.of();
  }

  private Set<Operand> evaluateAll(List<List<SqlTerm>> arguments) {
    Set<Operand> operands = EnumSet.noneOf(Operand.class);
    arguments.forEach(argument -> operands.addAll(evaluate(argument)));
    return operands;
  }

  private Set<Operand> choose(List<List<SqlTerm>> arguments) {
    Set<Operand> operands = evaluateAll(arguments);
    unify(operands);
    return operands;
  }

  /** Operands that meet a date or time are converted to its type. */
  private void unify(Set<Operand> operands) {
    if (operands.contains(Operand.DATE)) {
      useAsDate(operands);
    } else if (operands.contains(Operand.TIME)) {
      parse(operands);
    }
  }

  private void useAsDate(Set<Operand> operands) {
    dependOnIf(operands, Operand.TIME, CURRENT_DATE);
    parse(operands);
  }

  /** Converts the operands that are neither a date nor a time to one of these. */
  private void parse(Set<Operand> operands) {
    dependOnIf(operands, Operand.ZERO, SessionSetting.NO_ZERO_DATE);
    dependOnIf(operands, Operand.ZERO, SessionSetting.NO_ZERO_IN_DATE);
    if (operands.contains(Operand.INTEGER) || operands.contains(Operand.OTHER)) {
      SessionSetting.DATE_MODES.forEach(this::dependOn);
      dependOn(FRACTION_ROUNDING);
      if (!isMariaDb) {
        dependOn(SessionSetting.TIME_ZONE_FOR_OFFSETS);
      }
    }
    useAsText(operands);
  }

  private void useAsText(Set<Operand> operands) {
    dependOnIf(operands, Operand.PADDED, SessionSetting.PAD_CHAR_TO_FULL_LENGTH);
  }

  /** Returns what a number that is computed from the operands inherits from them. */
  private Set<Operand> useAsNumber(Set<Operand> operands) {
    useAsText(operands);
    dependOnIf(operands, Operand.FRACTIONAL, FRACTION_ROUNDING);
    return operands.contains(Operand.UNSIGNED)
        ? EnumSet.of(Operand.UNSIGNED)
        : EnumSet.noneOf(Operand.class);
  }

  private void useRegexp() {
    if (isMariaDb) {
      dependOn(SessionSetting.DEFAULT_REGEX_FLAGS);
    }
  }

  private void dependOnIf(Set<Operand> operands, Operand cause, SessionSetting setting) {
    if (operands.contains(cause)) {
      dependOn(setting);
    }
  }

  private void dependOn(SessionSetting setting) {
    reasons.putIfAbsent(setting, setting.predicate());
  }

  private static boolean isTemporal(Set<Operand> operands) {
    return operands.contains(Operand.DATE) || operands.contains(Operand.TIME);
  }

  private static boolean isInteger(Set<Operand> operands) {
    return EnumSet.of(Operand.INTEGER, Operand.UNSIGNED, Operand.ZERO).containsAll(operands);
  }

  private static boolean isUnit(SqlTerm term) {
    return term.isAnyOf(TIME_UNITS) || term.isAnyOf(DATE_UNITS);
  }

  private static boolean startsWith(List<SqlTerm> terms, String... words) {
    for (int i = 0; i < words.length; i++) {
      if (i == terms.size() || !terms.get(i).is(words[i])) {
        return false;
      }
    }
    return true;
  }

  private static Set<String> words(String text) {
    return Set.of(text.split(" "));
  }
}
