package dev.mpp.chaos.applications;

import dev.mpp.chaos.applications.Client.Language;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.process.Child;
import dev.mpp.chaos.process.Children;
import dev.mpp.chaos.process.Folder;
import dev.mpp.chaos.process.Io;
import dev.mpp.chaos.process.Tool;
import dev.mpp.chaos.process.Trouble;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * The programs of {@code deploy/integrations/clients} on this machine: in a copy, with their
 * libraries. Each is started with a resolver of its own, in a mount namespace that ends with it.
 *
 * @param folder gets the copy
 */
record Programs(Path folder, Children children) {
  /** The host's own files are never touched: the others lie over them for one process. */
  private static final String RESOLVING =
      "mount --bind resolv-%s.conf /etc/resolv.conf && mount --bind nsswitch.conf /etc/nsswitch.conf"
          + " && ";

  private static final Path SOURCE = Folder.HOME.resolve("deploy/integrations/clients");
  private static final Pattern BUILT = Pattern.compile("(^|/)(target|node_modules)/");
  private static final Map<String, String> ENVIRONMENT =
      Map.of("MPP_HOME", Folder.HOME.toString(), "JAVA_HOME", System.getProperty("java.home"));

  /**
   * Fetches the libraries that these clients need, unless they are there.
   *
   * @return those of them that cannot run here, with the remedy
   */
  Map<Client, String> prepare(List<Client> clients) {
    copy();
    for (Client.Way way : Client.Way.values()) {
      String resolver = (way.isResolver() ? way : Client.Way.DNS).address;
      Folder.write(
          folder.resolve("resolv-" + way.program + ".conf"), "nameserver " + resolver + "\n");
    }
    Folder.write(folder.resolve("nsswitch.conf"), "passwd: files\nhosts: files dns\n");
    Map<Language, Boolean> able = new EnumMap<>(Language.class);
    Map<Client, String> missing = new EnumMap<>(Client.class);
    for (Client client : clients) {
      if (!able.computeIfAbsent(client.language, this::ready)) {
        missing.put(client, client.language.remedy);
      }
      client.way.missing().ifPresent(what -> missing.put(client, what));
    }
    return missing;
  }

  private boolean ready(Language language) {
    List<String> shell = List.of("/bin/sh", "-ec", language.prepare);
    return Tool.answer(shell, ENVIRONMENT, folder, "").status() == 0;
  }

  /**
   * Without what somebody built there. A program that has changed is built anew: everything goes.
   */
  private void copy() {
    List<Path> files =
        Folder.files(SOURCE).stream()
            .map(SOURCE::relativize)
            .filter(file -> !BUILT.matcher(file.toString()).find())
            .toList();
    if (files.isEmpty()) {
      throw new Trouble(
          "there are no programs in " + SOURCE, "they are in deploy/integrations/clients of MPP");
    }
    if (!files.stream().allMatch(this::copied)) {
      Folder.wipe(folder);
      files.forEach(file -> Folder.write(folder.resolve(file), Io.read(SOURCE.resolve(file))));
    }
  }

  private boolean copied(Path file) {
    Path copy = folder.resolve(file);
    return Files.exists(copy) && Io.read(copy).equals(Io.read(SOURCE.resolve(file)));
  }

  Path log(Client client) {
    return folder.resolve(client.label() + ".log");
  }

  /**
   * It asks the run's resolver. Its lines so far are forgotten.
   *
   * @param configured whether to apply the settings that docs/applications.md recommends
   */
  Child start(Client client, Lab demo, boolean configured) {
    Map<String, String> environment = new HashMap<>(ENVIRONMENT);
    environment.put("MYSQL_PWD", demo.stage().password());
    if (configured || client == Client.HIKARI_SETTINGS) {
      environment.put("SETTINGS", "1");
    }
    String shell = RESOLVING.formatted(client.way.program) + client.command(demo.production());
    List<String> command = List.of("unshare", "--mount", "/bin/sh", "-c", shell);
    Path log = Folder.write(log(client), "");
    return children.start("client-" + client.label(), command, environment, folder, log);
  }
}
