package dev.mpp.cli.training;

import com.google.common.reflect.ClassPath;
import java.io.IOException;
import java.util.regex.Pattern;

/** Loads the classes for database sessions, since a training run has no server to log in to. */
final class DatabaseClasses {
  private static final Pattern PACKAGES =
      Pattern.compile(
          "dev.mpp.mysqlguard|dev.mpp.node.mysql(.(check|connection|server|sql|statements))?"
              + "|com.mysql.cj(.(conf|exceptions|jdbc|jdbc.result|protocol|protocol.a.*|result|util))?");

  private DatabaseClasses() {}

  static void load() throws IOException {
    ClassLoader loader = ClassLoader.getSystemClassLoader();
    for (ClassPath.ClassInfo type : ClassPath.from(loader).getAllClasses()) {
      if (PACKAGES.matcher(type.getPackageName()).matches()) {
        try {
          var _ = type.load();
        } catch (LinkageError e) {
          // The class needs an optional dependency of the driver, so MPP does not use it.
        }
      }
    }
  }
}
