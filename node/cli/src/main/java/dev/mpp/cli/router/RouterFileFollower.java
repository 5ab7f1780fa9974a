package dev.mpp.cli.router;

import dev.mpp.node.config.yaml.ConfigException;
import dev.mpp.router.Router;
import dev.mpp.router.RouterConfig;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Starts a router from its file, and applies later changes. A refused file leaves the previous
 * configuration in use and is tried again, because a missing token file or an occupied port can be
 * corrected without an edit. Not thread-safe.
 */
final class RouterFileFollower {
  private static final System.Logger LOG = System.getLogger(RouterFileFollower.class.getName());
  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(5);

  private final Path file;
  private final Optional<Path> dataDirectory;
  private RouterConfig config;
  private String lastRead = "";
  private long lastAttemptNanos = System.nanoTime();
  private boolean isResultSaved;
  private ReloadResult result = new ReloadResult("", "");

  RouterFileFollower(Path file, Optional<Path> dataDirectory) {
    this.file = file;
    this.dataDirectory = dataDirectory;
    this.config = RouterOptions.createDefaults(dataDirectory);
  }

  /** Returns the configuration in use. */
  RouterConfig config() {
    return config;
  }

  Router start() throws ConfigException, IOException {
    try {
      lastRead = RouterFile.readText(file);
      config = RouterFile.parse(file, lastRead, dataDirectory);
      Router router = Router.start(config);
      saveResult("");
      return router;
    } catch (ConfigException | IOException | IllegalArgumentException e) {
      saveResult(describe(e));
      throw e;
    }
  }

  /** Runs until the thread is interrupted. */
  void follow(Router router, Consumer<RouterConfig> onChange) throws InterruptedException {
    while (true) {
      Thread.sleep(POLL_INTERVAL);
      try {
        if (poll(router)) {
          LOG.log(Level.INFO, "applied {0}", file);
          onChange.accept(config);
        }
      } catch (ConfigException | IOException | IllegalArgumentException e) {
        String problems = describe(e);
        if (!problems.equals(result.problems())) {
          LOG.log(
              Level.ERROR, "cannot apply {0}, so the previous configuration stays in use", file);
          problems.lines().forEach(line -> LOG.log(Level.ERROR, line));
        }
        saveResult(problems);
      }
    }
  }

  /** Returns whether the router has been reconfigured. */
  private boolean poll(Router router) throws ConfigException, IOException {
    String previous = lastRead;
    lastRead = RouterFile.readText(file);
    // A partially written file can be valid and lack a service, so wait for two equal readings.
    if (!lastRead.equals(previous) || !isReloadDue()) {
      return false;
    }
    lastAttemptNanos = System.nanoTime();
    RouterConfig next = RouterFile.parse(file, lastRead, dataDirectory);
    router.reconfigure(next);
    config = next;
    saveResult("");
    return true;
  }

  private boolean isReloadDue() {
    return !result.checksum().equals(ReloadResult.checksumOf(lastRead))
        || isResultDeleted()
        || (!result.isAccepted()
            && System.nanoTime() - lastAttemptNanos > RETRY_INTERVAL.toNanos());
  }

  /** {@code mpp router install} deletes the result to request a reload, as after a new CA file. */
  private boolean isResultDeleted() {
    return isResultSaved && !Files.exists(ReloadResult.locate(dataDirectory.orElseThrow()));
  }

  private void saveResult(String problems) {
    ReloadResult next = new ReloadResult(ReloadResult.checksumOf(lastRead), problems);
    if (dataDirectory.isPresent() && (!next.equals(result) || isResultDeleted())) {
      try {
        next.save(dataDirectory.get());
        isResultSaved = true;
      } catch (IOException e) {
        isResultSaved = false;
        LOG.log(Level.WARNING, "cannot write to the data directory: {0}", e.toString());
      }
    }
    result = next;
  }

  private static String describe(Exception e) {
    return e.getMessage() == null ? e.toString() : e.getMessage();
  }
}
