package dev.mpp.chaos.applications;

import dev.mpp.chaos.applications.ClientApplication.Language;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.process.ChildProcess;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.ProcessLauncher;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.chaos.process.UncheckedIo;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Builds and runs a local copy of the programs in {@code deploy/integrations/clients}. Each runs in
 * its own mount namespace with its own resolver configuration.
 *
 * @param folder the directory of the copy
 */
record ClientPrograms(Path folder, ProcessLauncher children) {
  /** Bind mounts override the files for one process without modifying the host's. */
  private static final String BIND_RESOLVER_FILES =
      "mount --bind resolv-%s.conf /etc/resolv.conf && mount --bind nsswitch.conf /etc/nsswitch.conf"
          + " && ";

  private static final Path SOURCE = LabDirectory.HOME.resolve("deploy/integrations/clients");
  private static final Pattern BUILD_OUTPUT = Pattern.compile("(^|/)(target|node_modules)/");
  private static final Map<String, String> ENVIRONMENT =
      Map.of(
          "MPP_HOME", LabDirectory.HOME.toString(), "JAVA_HOME", System.getProperty("java.home"));

  /**
   * Fetches any missing libraries for these clients.
   *
   * @return the clients that cannot run on this machine, with remedies
   */
  Map<ClientApplication, String> prepare(List<ClientApplication> clients) {
    syncSources();
    for (ClientApplication.Route route : ClientApplication.Route.values()) {
      String resolver = (route.isResolver() ? route : ClientApplication.Route.DNS).address;
      LabDirectory.write(
          folder.resolve("resolv-" + route.program + ".conf"), "nameserver " + resolver + "\n");
    }
    LabDirectory.write(folder.resolve("nsswitch.conf"), "passwd: files\nhosts: files dns\n");
    Map<Language, Boolean> languageReady = new EnumMap<>(Language.class);
    Map<ClientApplication, String> missing = new EnumMap<>(ClientApplication.class);
    for (ClientApplication client : clients) {
      if (!languageReady.computeIfAbsent(client.language, this::prepareLanguage)) {
        missing.put(client, client.language.remedy);
      }
      client.route.missingToolHint().ifPresent(remedy -> missing.put(client, remedy));
    }
    return missing;
  }

  /**
   * Runs the script that prepares the language's client programs, and returns whether it succeeded.
   */
  private boolean prepareLanguage(Language language) {
    List<String> shell = List.of("/bin/sh", "-ec", language.prepareScript);
    return SystemCommands.execute(shell, ENVIRONMENT, folder, "").exitCode() == 0;
  }

  /** Copies the sources without build output. Any change wipes the copy and forces a rebuild. */
  private void syncSources() {
    List<Path> files =
        LabDirectory.files(SOURCE).stream()
            .map(SOURCE::relativize)
            .filter(file -> !BUILD_OUTPUT.matcher(file.toString()).find())
            .toList();
    if (files.isEmpty()) {
      throw new LabException(
          "there are no programs in " + SOURCE,
          "the programs are in deploy/integrations/clients in the MPP repository");
    }
    if (!files.stream().allMatch(this::isUpToDate)) {
      LabDirectory.deleteRecursively(folder);
      files.forEach(
          file -> LabDirectory.write(folder.resolve(file), UncheckedIo.read(SOURCE.resolve(file))));
    }
  }

  /**
   * Returns whether the working copy of the file exists and equals its source.
   *
   * @param file a path relative to both directories
   */
  private boolean isUpToDate(Path file) {
    Path copy = folder.resolve(file);
    return Files.exists(copy)
        && UncheckedIo.read(copy).equals(UncheckedIo.read(SOURCE.resolve(file)));
  }

  /** Returns the path of the client's log file. */
  Path log(ClientApplication client) {
    return folder.resolve(client.label() + ".log");
  }

  /**
   * Starts a program with the lab's resolver and an empty log.
   *
   * @param useRecommendedSettings whether to apply the settings from
   *     docs/how-to/connect-applications.md
   */
  ChildProcess start(ClientApplication client, Lab demo, boolean useRecommendedSettings) {
    Map<String, String> environment = new HashMap<>(ENVIRONMENT);
    environment.put("MYSQL_PWD", demo.endpoints().password());
    if (useRecommendedSettings || client == ClientApplication.HIKARI_SETTINGS) {
      environment.put("SETTINGS", "1");
    }
    String shell =
        BIND_RESOLVER_FILES.formatted(client.route.program) + client.shellCommand(demo.topology());
    List<String> command = List.of("unshare", "--mount", "/bin/sh", "-c", shell);
    Path log = LabDirectory.write(log(client), "");
    return children.start("client-" + client.label(), command, environment, folder, log);
  }
}
