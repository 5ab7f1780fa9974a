package dev.mpp.cli.init;

import dev.mpp.core.model.RemoteRejoinUser;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.read.ConfigFile;
import dev.mpp.node.config.yaml.ConfigException;
import dev.mpp.node.mysql.account.KnownServersFile;
import dev.mpp.tls.CertificateIdentity;
import dev.mpp.tls.TlsConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Stages the output of {@code mpp init}. Not thread-safe.
 *
 * <pre>
 * ca/          the CA and its key, which no host receives
 * operator/    a certificate for the first operator
 * hosts/SITE/  the content of /etc/mpp on the site's host; a witness receives no passwords
 * </pre>
 */
public final class HostBundles {
  /** The path of MPP's database password within a bundle. */
  public static final String MPP_PASSWORD_FILE = "secrets/mpp";

  /** The user of automatic rejoin, and the path of its password within a bundle. */
  public static final String REJOIN_USER = "mpp_rejoin";

  public static final String REMOTE_REJOIN_USER = RemoteRejoinUser.nameFor(REJOIN_USER);

  public static final String REJOIN_PASSWORD_FILE = "secrets/rejoin";

  static final String SERVER_CA_FILE = "tls/server-ca.pem";
  private static final String KNOWN_SERVERS_FILE = "known-servers";

  private final StagedDirectory directory;
  private final TopologySurvey survey;
  private final DeploymentOptions options;
  private final InitialConfigWriter.Result config;
  private final boolean force;
  private final Set<String> confirmedPasswords = new LinkedHashSet<>();

  /**
   * Creates bundles without content.
   *
   * @param force whether a different {@code mpp.yml} or password may be replaced
   */
  public HostBundles(
      StagedDirectory directory,
      TopologySurvey survey,
      DeploymentOptions options,
      InitialConfigWriter.Result config,
      boolean force) {
    this.directory = directory;
    this.survey = survey;
    this.options = options;
    this.config = config;
    this.force = force;
  }

  /** Returns a staged file that starts with the server certificates accepted in earlier runs. */
  public static KnownServersFile stageKnownServers(StagedDirectory directory) throws IOException {
    directory.add(KNOWN_SERVERS_FILE, directory.readPublished(KNOWN_SERVERS_FILE).orElse(""));
    return new KnownServersFile(directory.staged(KNOWN_SERVERS_FILE));
  }

  /** Returns the path of a bundle's file, relative to the output directory. */
  public static String pathOf(String site, String file) {
    return "hosts/" + site + "/" + file;
  }

  /** Returns the password that an earlier run wrote to this file of a bundle. */
  public Optional<String> findPassword(String file) throws IOException {
    for (String site : survey.sites().names()) {
      Optional<String> password =
          directory.readPublished(pathOf(site, file)).flatMap(text -> text.lines().findFirst());
      if (password.isPresent()) {
        return password;
      }
    }
    return Optional.empty();
  }

  /** Lets the password in this file of a bundle replace an earlier one, because servers have it. */
  public void markConfirmed(String file) {
    confirmedPasswords.add(file);
  }

  /**
   * Stages all files, and validates each bundle as its node would.
   *
   * @param passwords the passwords, keyed by their path within a bundle
   * @param authority an existing CA's directory
   * @return the warnings about the configuration
   * @throws IllegalArgumentException if the configuration is invalid or a file would be overwritten
   */
  public Set<String> stage(Map<String, String> passwords, Optional<Path> authority)
      throws IOException, TlsConfigException {
    if (!options.noTls) {
      stageCertificates(authority);
    }
    for (String site : survey.sites().names()) {
      stageDatabaseAccess(site, passwords);
    }
    for (SurveyedTopology topology : survey.topologies()) {
      for (SurveyedServer server : topology.allServers()) {
        stageFragments(survey.sites().siteOf(server, topology), server);
      }
    }
    Set<String> warnings = new LinkedHashSet<>();
    for (String site : config.hosts().keySet()) {
      directory.add(pathOf(site, ConfigFile.SITE_FILE), site + "\n");
      directory.add(pathOf(site, "mpp.yml"), config.text());
      load(site).warnings().forEach(warning -> warnings.add(config.describe(warning)));
      requireReplaceable(pathOf(site, "mpp.yml"), config.text());
    }
    return warnings;
  }

  private void stageCertificates(Optional<Path> authority) throws IOException, TlsConfigException {
    var certificates = new BundleCertificates(directory, options.deployment, authority);
    for (Map.Entry<String, String> host : config.hosts().entrySet()) {
      certificates.add(
          pathOf(host.getKey(), "tls"),
          CertificateIdentity.site(options.deployment, host.getKey()),
          List.of(host.getValue()));
    }
    certificates.add(
        "operator",
        new CertificateIdentity(options.deployment, CertificateIdentity.Role.OPERATOR, "admin"),
        List.of());
  }

  private void stageDatabaseAccess(String site, Map<String, String> passwords) throws IOException {
    for (Map.Entry<String, String> password : passwords.entrySet()) {
      if (!confirmedPasswords.contains(password.getKey())) {
        requireReplaceable(pathOf(site, password.getKey()), password.getValue());
      }
      directory.addSecret(pathOf(site, password.getKey()), password.getValue() + "\n");
    }
    directory.add(
        pathOf(site, KNOWN_SERVERS_FILE), Files.readString(directory.staged(KNOWN_SERVERS_FILE)));
    if (options.serverCa.isPresent()) {
      directory.add(pathOf(site, SERVER_CA_FILE), Files.readString(options.serverCa.get()));
    }
  }

  private void stageFragments(String site, SurveyedServer server) throws IOException {
    if (server.optionFileLines.isEmpty()) {
      return;
    }
    String section = server.session.orElseThrow().optionFileSection();
    for (OptionFileFragment fragment : OptionFileFragment.values()) {
      String path = pathOf(site, fragment.pathFor(server.address()));
      directory.add(
          path,
          fragment.render(
              server.address(),
              section,
              server.optionFileLines,
              directory.readPublished(path).orElse("")));
    }
  }

  private void requireReplaceable(String path, String text) throws IOException {
    String existing = directory.readPublished(path).orElse(text);
    if (!force && !existing.lines().toList().equals(text.lines().toList())) {
      throw new IllegalArgumentException(
          directory.published(path)
              + " already exists with other content: add --force to replace it");
    }
  }

  /** Returns the staged configuration, as the first site reads it. */
  public MppConfig loadStagedConfig() {
    return load(config.hosts().keySet().iterator().next()).config();
  }

  private ConfigFile.Loaded load(String site) {
    try {
      return ConfigFile.load(directory.staged(pathOf(site, "mpp.yml")), Optional.empty());
    } catch (ConfigException e) {
      throw new IllegalArgumentException(
          e.problems().stream()
              .map(problem -> "\n  " + config.describe(problem))
              .distinct()
              .collect(Collectors.joining("", "correct these options:", "")),
          e);
    }
  }
}
