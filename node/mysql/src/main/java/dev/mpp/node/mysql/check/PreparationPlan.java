package dev.mpp.node.mysql.check;

import dev.mpp.node.mysql.account.Credentials;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The changes that one server needs. {@link ServerPreparation} fills the plan, and {@link
 * PreparationExecutor} runs it. Object steps change accounts, plugins and the {@code mpp} schema;
 * setting steps change server variables. Not thread-safe.
 */
public final class PreparationPlan {

  /** A feature without which MPP can still manage the server, so that its steps may fail. */
  enum OptionalFeature {
    STOP_HOOK("the stop hook cannot disconnect clients"),
    ADDRESS_PROBES("address probes stay suspended"),
    ADMINISTRATOR_ROLES("administrators' procedures and events may write on a fenced server"),
    CLONE("mpp rejoin cannot reseed");

    private final String consequenceOfAbsence;

    OptionalFeature(String consequenceOfAbsence) {
      this.consequenceOfAbsence = consequenceOfAbsence;
    }
  }

  private final List<String> sessionSetup = new ArrayList<>();
  private final List<SqlStep> objectSteps = new ArrayList<>();

  /** The subset of {@link #objectSteps} that may fail. */
  private final Map<OptionalFeature, List<SqlStep>> optionalSteps =
      new EnumMap<>(OptionalFeature.class);

  private final List<SqlStep> settingSteps = new ArrayList<>();
  private final List<OptionFileLine> optionFileLines = new ArrayList<>();
  private String pendingDecision = "";
  private final List<String> advice = new ArrayList<>();

  PreparationPlan() {}

  /** Returns the steps in execution order; empty if the server is fully prepared. */
  public List<SqlStep> steps() {
    return Stream.concat(objectSteps.stream(), settingSteps.stream()).toList();
  }

  /**
   * Returns the steps that change the server's settings rather than accounts, plugins or MPP's
   * schema.
   */
  public List<SqlStep> settingSteps() {
    return List.copyOf(settingSteps);
  }

  /** Returns the lines that appear to be missing from the server's option file. */
  public List<OptionFileLine> optionFileLines() {
    return List.copyOf(optionFileLines);
  }

  /**
   * Describes optional improvements, such as removing excess privileges; empty if there are none.
   */
  public String advice() {
    return String.join("; ", advice);
  }

  /** Describes what was skipped because it needs an operator's decision; empty if nothing. */
  public String pendingDecision() {
    return pendingDecision;
  }

  /** Returns the statements that configure the session before the first step. */
  List<String> sessionSetup() {
    return List.copyOf(sessionSetup);
  }

  /** Returns the required and the optional object steps. */
  List<SqlStep> objectSteps() {
    return List.copyOf(objectSteps);
  }

  List<SqlStep> requiredObjectSteps() {
    List<SqlStep> required = new ArrayList<>(objectSteps);
    optionalSteps.values().forEach(required::removeAll);
    return required;
  }

  List<SqlStep> optionalSteps(OptionalFeature feature) {
    return List.copyOf(optionalSteps.getOrDefault(feature, List.of()));
  }

  /**
   * Adds a step that sets the password of an existing account, unless the plan has one.
   *
   * @param account the quoted account name
   */
  public void addPasswordChange(String account, Credentials login) {
    String statement = "ALTER USER " + account;
    if (objectSteps.stream()
        .map(SqlStep::redactedSql)
        .noneMatch(
            sql ->
                sql.equals("DROP USER " + account)
                    || sql.equals("DROP USER IF EXISTS " + account)
                    || (sql.startsWith(statement) && sql.contains("IDENTIFIED")))) {
      objectSteps.add(SqlStep.withPassword(statement + " IDENTIFIED", login, ""));
    }
  }

  void addSessionSetup(List<String> statements) {
    sessionSetup.addAll(statements);
  }

  void addObjectStep(SqlStep step) {
    objectSteps.add(step);
  }

  /** Adds a statement that contains no password. */
  void addObjectStep(String sql) {
    objectSteps.add(SqlStep.of(sql));
  }

  void addOptionalStep(OptionalFeature feature, String sql) {
    addObjectStep(sql);
    optionalSteps.computeIfAbsent(feature, _ -> new ArrayList<>()).add(SqlStep.of(sql));
  }

  /** Removes the feature's steps, which have failed. */
  void removeOptionalSteps(OptionalFeature feature) {
    objectSteps.removeAll(optionalSteps(feature));
    optionalSteps.remove(feature);
  }

  void addSettingStep(SqlStep step) {
    settingSteps.add(step);
  }

  void removeSettingSteps() {
    settingSteps.clear();
  }

  void addOptionFileLines(List<OptionFileLine> lines) {
    optionFileLines.addAll(lines);
  }

  /** Ignores an empty text. */
  void addAdvice(String text) {
    if (!text.isEmpty()) {
      advice.add(text);
    }
  }

  /** Adds the advice that the server lacks the feature. */
  void reportUnavailable(OptionalFeature feature, String reason) {
    addAdvice(feature.consequenceOfAbsence + ": " + reason);
  }

  void setPendingDecision(String description) {
    pendingDecision = description;
  }
}
