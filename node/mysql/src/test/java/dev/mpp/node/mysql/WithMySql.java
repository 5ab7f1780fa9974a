package dev.mpp.node.mysql;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.condition.EnabledIf;

/**
 * Makes a {@link RealServerTestBase} test class use MySQL. If MySQL is not installed, the class is
 * skipped; with {@code CI=true} it fails instead.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@EnabledIf(
    value = "dev.mpp.node.mysql.MySqlProcess#isInstalledOrRequired",
    disabledReason = WithMySql.NOT_INSTALLED)
public @interface WithMySql {
  String NOT_INSTALLED =
      "MySQL is not installed; put micromamba on the PATH and run ./mpp test --full";
}
