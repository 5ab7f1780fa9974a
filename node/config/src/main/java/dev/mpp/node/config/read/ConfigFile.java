package dev.mpp.node.config.read;

import dev.mpp.access.RootFileGuard;
import dev.mpp.core.reachability.CheckpointSpec;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.Utf8Text;
import dev.mpp.node.config.yaml.ConfigException;
import dev.mpp.node.config.yaml.ConfigProblem;
import dev.mpp.node.config.yaml.ConfigProblemCollector;
import dev.mpp.node.config.yaml.InvisibleCharacters;
import dev.mpp.node.config.yaml.YamlNode;
import dev.mpp.node.config.yaml.YamlNode.Position;
import dev.mpp.node.config.yaml.YamlTreeParser;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;

/** Loads {@code mpp.yml} strictly, rejecting anything unknown. */
public final class ConfigFile {
  /** About ten times the size of a configuration with 3,000 servers. */
  private static final int MAX_FILE_BYTES = 2 << 20;

  /** Help text for a {@code --config} option that defaults to {@link #defaultPath}. */
  public static final String HELP =
      "Configuration file (default: MPP_CONFIG if set, otherwise /etc/mpp/mpp.yml).";

  /**
   * The file next to {@code mpp.yml} that names the host's site, so that all hosts can share one
   * {@code mpp.yml}.
   */
  public static final String SITE_FILE = "site";

  /** The file that commands read without {@code --config} and {@code MPP_CONFIG}. */
  public static final String STANDARD_PATH = "/etc/mpp/mpp.yml";

  private ConfigFile() {}

  /**
   * Returns the file used without {@code --config}, which lets suggested commands work as printed.
   */
  public static Path defaultPath() {
    String fromEnvironment = System.getenv().getOrDefault("MPP_CONFIG", "");
    return Path.of(fromEnvironment.isEmpty() ? STANDARD_PATH : fromEnvironment);
  }

  /** A valid configuration and its warnings. */
  public record Loaded(MppConfig config, List<ConfigProblem> warnings) {}

  /**
   * Reads and validates a file without network access or starting processes.
   *
   * @param siteOverride overrides the file's {@code site:}
   * @throws ConfigException listing all problems in the file
   */
  public static Loaded load(Path file, Optional<String> siteOverride) throws ConfigException {
    return load(file, siteOverride, Optional.empty(), spec -> Optional.empty());
  }

  /**
   * Like {@link #load(Path, Optional)}, with additional node-specific checks.
   *
   * @param instanceOverride overrides the file's {@code instance:}
   * @param findProbeProblem returns why this host cannot probe a checkpoint, which becomes a
   *     warning
   */
  public static Loaded load(
      Path file,
      Optional<String> siteOverride,
      Optional<String> instanceOverride,
      Function<CheckpointSpec, Optional<String>> findProbeProblem)
      throws ConfigException {
    ConfigProblemCollector findings = new ConfigProblemCollector(file.toString());
    // Check before reading: only root can change a file that has passed.
    Optional<String> unsafeForRoot = RootFileGuard.findUnsafePath(file);
    String text =
        readText(file, findings)
            .orElseThrow(() -> new ConfigException(findings.problems(), findings.warnings()));
    Path base = Objects.requireNonNull(file.toAbsolutePath().getParent(), "a file has a parent");
    try {
      YamlNode.Mapping tree =
          YamlTreeParser.parse(text, "docs/reference/configuration.md", findings)
              .orElseThrow(() -> new ConfigException(findings.problems(), findings.warnings()));
      ConfigBlock root =
          ConfigBlock.root(tree, new ConfigBlock.FileContext(findings, base, unsafeForRoot));
      MppConfig config =
          new ConfigReader(root).read(siteOverride, instanceOverride, findProbeProblem);
      return new Loaded(config, findings.warnings());
    } catch (ConfigException e) {
      // Such a character is the probable cause of the other errors, which would only mislead.
      ConfigProblemCollector causes = new ConfigProblemCollector(file.toString());
      InvisibleCharacters.report(text, causes);
      causes.throwIfErrors();
      throw e;
    }
  }

  /**
   * Reads the file as UTF-8, or records an error and returns empty if it is unreadable or too
   * large. Warns if other users can write it.
   */
  public static Optional<String> readText(Path file, ConfigProblemCollector findings) {
    try (InputStream in = Files.newInputStream(file)) {
      // Write access controls which servers are promoted and which programs run.
      if (ValueParsers.hasAnyPermission(file, "----w--w-")) {
        findings.addWarning(
            Position.START,
            "this file is writable by users other than its owner",
            "chmod go-w " + file);
      }
      byte[] bytes = in.readNBytes(MAX_FILE_BYTES + 1);
      if (bytes.length > MAX_FILE_BYTES) {
        String message = "the file is larger than " + (MAX_FILE_BYTES >> 20) + " MiB";
        findings.addError(Position.START, message, "specify an MPP configuration file");
        return Optional.empty();
      }
      return Optional.of(Utf8Text.decode(bytes, "the file"));
    } catch (Utf8Text.NotUtf8Exception e) {
      findings.addError(Position.START, String.valueOf(e.getMessage()), "save it as UTF-8");
    } catch (IOException e) {
      String message = Files.exists(file) ? "the file cannot be read" : "there is no such file";
      findings.addError(Position.START, message, "check the path and its permissions");
    }
    return Optional.empty();
  }
}
