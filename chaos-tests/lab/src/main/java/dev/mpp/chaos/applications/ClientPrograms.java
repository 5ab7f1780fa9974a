package dev.mpp.chaos.applications;

import dev.mpp.chaos.applications.PoolClient.Language;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.chaos.process.UncheckedIo;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Builds a local copy of the programs in {@code deploy/integrations/clients}.
 *
 * @param folder the directory of the copy
 */
record ClientPrograms(Path folder) {
  /** The variables that the scripts and commands of {@link Language} use. */
  static final Map<String, String> ENVIRONMENT =
      Map.of(
          "MPP_HOME", LabDirectory.HOME.toString(), "JAVA_HOME", System.getProperty("java.home"));

  private static final Path SOURCE = LabDirectory.HOME.resolve("deploy/integrations/clients");
  private static final Pattern BUILD_OUTPUT = Pattern.compile("(^|/)(target|node_modules)/");

  /**
   * Fetches any missing libraries for these clients.
   *
   * @return the clients that cannot run on this machine, with remedies
   */
  Map<PoolClient, String> prepare(List<PoolClient> clients) {
    syncSources();
    Map<Language, Boolean> languageReady = new EnumMap<>(Language.class);
    Map<PoolClient, String> missing = new EnumMap<>(PoolClient.class);
    for (PoolClient client : clients) {
      if (!languageReady.computeIfAbsent(client.language, this::prepareLanguage)) {
        missing.put(client, client.language.remedy);
      }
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
}
