package dev.mpp.release;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import dev.mpp.access.AccessRole;
import dev.mpp.access.AccessToken;
import dev.mpp.access.TokenFile;
import dev.mpp.certs.CertificateAuthority;
import dev.mpp.node.FrozenDataDirectory;
import dev.mpp.node.admin.binlog.FrozenArchive;
import dev.mpp.node.config.ConfigSchema;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.leasestore.FrozenPairState;
import dev.mpp.node.loop.FrozenNodeStore;
import dev.mpp.proto.v1.LeaseCommand;
import dev.mpp.tls.CertificateIdentity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.stream.Stream;

/**
 * The Java steps of {@code scripts/freeze-release.sh}, which compiles this class against the
 * release's jars. This class and those that it uses therefore cannot use test libraries.
 */
final class ReleaseFreezer {
  private static final String DEPLOYMENT = "test-only";

  /** Keys are valid from the past, so that a test host with an earlier date accepts them. */
  private static final Instant KEYS_VALID_FROM = Instant.parse("2020-01-01T00:00:00Z");

  private static final Duration KEY_VALIDITY = Duration.ofDays(200 * 365);

  private ReleaseFreezer() {}

  /** Takes the step's name, the folder and the script's working directory. */
  public static void main(String[] args) {
    var folder = new FrozenFolder(Path.of(args[1]));
    Path work = Path.of(args[2]);
    try {
      switch (args[0]) {
        case "keys" -> writeKeys(folder, work.resolve("ca"));
        case "data" -> writeData(folder);
        case "record" -> record(folder, work);
        default -> throw new IllegalArgumentException("unknown step " + args[0]);
      }
    } catch (Exception e) {
      e.printStackTrace();
      System.exit(1);
    }
    System.exit(0);
  }

  private static void writeKeys(FrozenFolder folder, Path ca) throws Exception {
    var authority = CertificateAuthority.create(ca, DEPLOYMENT, KEY_VALIDITY, KEYS_VALID_FROM);
    List<CertificateIdentity> identities = new ArrayList<>();
    Stream.of("site1", "site2", "witness")
        .forEach(site -> identities.add(CertificateIdentity.site(DEPLOYMENT, site)));
    identities.add(new CertificateIdentity(DEPLOYMENT, CertificateIdentity.Role.OPERATOR, "admin"));
    for (CertificateIdentity identity : identities) {
      authority.issue(identity, List.of(), KEY_VALIDITY.minusDays(1), KEYS_VALID_FROM, ca);
    }

    Path config = folder.path().resolve("config");
    List<AccessToken> tokens = new ArrayList<>();
    for (AccessRole role : AccessRole.values()) {
      String name = DEPLOYMENT + "-" + role;
      var expiry = Optional.of(KEYS_VALID_FROM.plus(KEY_VALIDITY)).filter(_ -> tokens.isEmpty());
      tokens.add(new AccessToken(name, role, expiry, AccessToken.hashSecret(name)));
    }
    new TokenFile(config.resolve("tokens")).update(config.resolve("mpp.yml"), _ -> tokens);
  }

  private static void writeData(FrozenFolder folder) throws Exception {
    for (String mode : List.of(FrozenFolder.QUORUM, FrozenFolder.PAIR)) {
      List<MppConfig> sites = folder.sitesOf(mode);
      for (MppConfig site : sites) {
        FrozenDataDirectory.prepare(site);
        FrozenNodeStore.create(site);
      }
      FrozenNodeStore.write(sites.getFirst());
      FrozenArchive.write(sites.getFirst().dataDir());
    }
    for (MppConfig site : folder.sitesOf(FrozenFolder.PAIR)) {
      FrozenPairState.write(site);
    }
    try (var _ = FrozenAddresses.reserve()) {
      FrozenRaftCluster.write(folder.sitesOf(FrozenFolder.QUORUM));
    }
  }

  private static void record(FrozenFolder folder, Path work) throws Exception {
    FrozenFolder copy = folder.copyInto(Files.createDirectory(work.resolve("copy")));
    Path sources = work.resolve("sources");
    Map<String, SortedSet<String>> lists = PublicNames.collect(sources, copy);
    List<String> contents;
    try (var _ = FrozenAddresses.reserve()) {
      contents = StoredContents.read(copy);
    }

    List<String> problems = new ArrayList<>();
    lists.get("configurations").stream()
        .filter(line -> line.contains(": invalid, "))
        .forEach(problems::add);
    findUnusedKeys(folder)
        .forEach(key -> problems.add("use the key " + key + " in resources/release/config"));
    findUnstoredCommands(contents)
        .forEach(kind -> problems.add("add the command " + kind + " to LeaseScenario"));
    new SourceScanner(sources)
        .findUnlistedJsonWriters()
        .forEach(name -> problems.add("add the class " + name + " to a table in SourceScanner"));
    if (contents.stream().noneMatch(line -> line.startsWith("quorum: site1 snapshot "))) {
      problems.add("the Raft member of site1 took no snapshot; try again");
    }
    if (!problems.isEmpty()) {
      throw new IllegalStateException("incomplete folder:\n" + String.join("\n", problems));
    }

    Files.write(folder.contentsFile(), contents);
    for (var list : lists.entrySet()) {
      Files.createDirectories(folder.listFile(list.getKey()).getParent());
      Files.write(folder.listFile(list.getKey()), list.getValue());
    }
  }

  private static Stream<String> findUnstoredCommands(List<String> contents) {
    List<String> log = contents.stream().filter(line -> line.contains(" log accepted ")).toList();
    return LeaseCommand.getDescriptor().getRealOneofs().getFirst().getFields().stream()
        .map(field -> field.getName())
        .filter(kind -> log.stream().noneMatch(line -> line.contains(" " + kind + "={")));
  }

  private static Stream<String> findUnusedKeys(FrozenFolder folder) throws IOException {
    Set<String> used = new HashSet<>();
    for (Path file : folder.findFiles("config", ".*\\.yml")) {
      addKeys("", new YAMLMapper().readTree(file.toFile()), used);
    }
    return ConfigSchema.all().stream()
        .filter(key -> !used.contains(key.path()) && !used.contains(key.displayPath()))
        .map(ConfigSchema.Key::displayPath);
  }

  private static void addKeys(String path, JsonNode node, Set<String> used) {
    used.add(path);
    if (node.isArray()) {
      node.forEach(element -> addKeys(path + "[]", element, used));
    }
    for (Map.Entry<String, JsonNode> child : node.properties()) {
      String name = path.equals("profiles") ? "<name>" : child.getKey();
      addKeys(path.isEmpty() ? name : path + "." + name, child.getValue(), used);
    }
  }
}
