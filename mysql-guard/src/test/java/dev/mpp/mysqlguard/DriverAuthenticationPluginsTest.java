package dev.mpp.mysqlguard;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.mysql.cj.protocol.AuthenticationPlugin;
import com.mysql.cj.protocol.a.authentication.CachingSha2PasswordPlugin;
import com.mysql.cj.protocol.a.authentication.MysqlNativePasswordPlugin;
import com.mysql.cj.protocol.a.authentication.Sha256PasswordPlugin;
import java.net.JarURLConnection;
import java.util.Set;
import java.util.TreeSet;
import java.util.jar.JarFile;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Detects authentication plugins added by a driver upgrade, which could disclose the password in
 * new ways.
 */
class DriverAuthenticationPluginsTest {
  private static final String PLUGIN_PACKAGE_PATH = "com/mysql/cj/protocol/a/authentication/";

  @Test
  void disablesOrReplacesEveryPluginExceptNativePassword() throws Exception {
    Set<String> reviewedPlugins =
        Stream.concat(
                GuardedLogin.DISABLED_PLUGINS.stream(),
                Stream.of(
                    MysqlNativePasswordPlugin.class, // Uses challenge-response.
                    CachingSha2PasswordPlugin.class, // Replaced by GuardedCachingSha2Plugin.
                    Sha256PasswordPlugin.class)) // Replaced by GuardedSha256Plugin.
            .map(Class::getName)
            .collect(Collectors.toCollection(TreeSet::new));
    assertEquals(reviewedPlugins, findDriverPlugins());
  }

  private static Set<String> findDriverPlugins() throws Exception {
    JarURLConnection driver =
        (JarURLConnection)
            MysqlNativePasswordPlugin.class
                .getResource("MysqlNativePasswordPlugin.class")
                .openConnection();
    Set<String> found = new TreeSet<>();
    JarFile jar = driver.getJarFile();
    for (var entry :
        jar.stream().filter(e -> e.getName().startsWith(PLUGIN_PACKAGE_PATH)).toList()) {
      if (entry.getName().endsWith(".class")) {
        Class<?> type =
            Class.forName(entry.getName().replace('/', '.').replaceAll("\\.class$", ""));
        if (AuthenticationPlugin.class.isAssignableFrom(type)) {
          found.add(type.getName());
        }
      }
    }
    return found;
  }
}
