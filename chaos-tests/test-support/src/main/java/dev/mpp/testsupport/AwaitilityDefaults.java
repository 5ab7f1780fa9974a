package dev.mpp.testsupport;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.platform.launcher.LauncherSession;
import org.junit.platform.launcher.LauncherSessionListener;

/** Configures Awaitility before the first test of a JVM. JUnit loads this class as a service. */
public final class AwaitilityDefaults implements LauncherSessionListener {
  @Override
  public void launcherSessionOpened(LauncherSession session) {
    Awaitility.setDefaultTimeout(Duration.ofSeconds(30));
    Awaitility.setDefaultPollDelay(Duration.ZERO);
    // Back off, because many conditions log in to a server that needs the CPU itself.
    Awaitility.setDefaultPollInterval((polls, _) -> Duration.ofMillis(Math.min(50, 4 + polls)));
    // Conditions use the test thread's JDBC connections and network namespace.
    Awaitility.pollInSameThread();
    // Otherwise Awaitility would replace the uncaught exception handler of the node under test.
    Awaitility.doNotCatchUncaughtExceptionsByDefault();
  }
}
