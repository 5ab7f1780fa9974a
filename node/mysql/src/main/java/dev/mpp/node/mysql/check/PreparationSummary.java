package dev.mpp.node.mysql.check;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Describes a {@link PreparationPlan} for a dry run. */
public final class PreparationSummary {
  private PreparationSummary() {}

  /**
   * Describes the steps in a few lines, without passwords: each account, role, plugin and setting,
   * and one line for the schema and the grants.
   */
  public static List<String> describe(PreparationPlan plan) {
    List<String> lines = new ArrayList<>();
    List<String> created = new ArrayList<>();
    List<String> changed = new ArrayList<>();
    List<String> remaining = new ArrayList<>();
    List<SqlStep> roleSteps =
        plan.optionalSteps(PreparationPlan.OptionalFeature.ADMINISTRATOR_ROLES);
    for (SqlStep step : plan.objectSteps()) {
      String sql = step.redactedSql();
      Optional<AccountStatement> statement = AccountStatement.parse(sql);
      if (statement.isPresent()) {
        String account = statement.get().account();
        if (sql.contains("IDENTIFIED")) {
          (statement.get().isCreation() ? created : changed).add(account);
        } else if (!created.contains(account)) {
          lines.add(sql);
        }
      } else if (sql.matches("(INSTALL PLUGIN|DROP USER|REVOKE|GRANT ALL) .*")
          || roleSteps.contains(step)) {
        lines.add(sql);
      } else {
        remaining.add(sql);
      }
    }
    if (remaining.stream().anyMatch(sql -> !sql.startsWith("GRANT "))) {
      lines.addFirst("install the mpp schema, and grant MPP's accounts their privileges");
    } else {
      lines.addAll(remaining);
    }
    if (!changed.isEmpty()) {
      lines.addFirst("set the password of " + String.join(", ", changed));
    }
    if (!created.isEmpty()) {
      lines.addFirst("create the accounts " + String.join(", ", created));
    }
    plan.settingSteps().forEach(step -> lines.add(step.redactedSql()));
    return lines;
  }
}
