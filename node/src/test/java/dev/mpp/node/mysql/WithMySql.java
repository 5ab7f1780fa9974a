package dev.mpp.node.mysql;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.condition.EnabledIf;

/**
 * Its {@link RealServers} are MySQL. Skipped as a whole where none is installed, before anything is
 * begun that would need it.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@EnabledIf(
    value = "dev.mpp.node.mysql.MySqlProcess#isInstalled",
    disabledReason =
        "no MySQL here: micromamba create -p DIR -c conda-forge mysql-server, and put DIR/bin on the"
            + " PATH")
public @interface WithMySql {}
