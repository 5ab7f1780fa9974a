package dev.mpp.release;

import dev.mpp.access.AccessToken;
import dev.mpp.access.TokenFile;
import dev.mpp.cli.init.OptionFileFragment;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.FrozenDataDirectory;
import dev.mpp.node.admin.binlog.FrozenArchive;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.read.ConfigFile;
import dev.mpp.node.leasestore.FrozenPairState;
import dev.mpp.node.loop.FrozenNodeStore;
import dev.mpp.node.mysql.account.KnownServersFile;
import dev.mpp.tls.KeyMaterial;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Reads the stored files of a frozen folder with the code on the class path. The release itself
 * recorded the result in {@code contents.txt}, and every later version must get the same lines.
 */
final class StoredContents {
  private final FrozenFolder folder;
  private final List<String> lines = new ArrayList<>();

  private StoredContents(FrozenFolder folder) {
    this.folder = folder;
  }

  /** Changes the folder. The caller must have reserved the {@link FrozenAddresses}. */
  static List<String> read(FrozenFolder copy) throws Exception {
    var contents = new StoredContents(copy);
    contents.readDataDirectories(FrozenFolder.QUORUM);
    contents.add(
        FrozenFolder.QUORUM, FrozenRaftCluster.describe(copy.sitesOf(FrozenFolder.QUORUM)));
    contents.readDataDirectories(FrozenFolder.PAIR);
    for (MppConfig site : copy.sitesOf(FrozenFolder.PAIR)) {
      contents.add(site.dataDir(), FrozenPairState.describe(site));
    }
    contents.readBundles();
    contents.readTokens();
    return contents.lines;
  }

  private void readDataDirectories(String mode) throws Exception {
    for (MppConfig site : folder.sitesOf(mode)) {
      FrozenDataDirectory.prepare(site);
      add(site.dataDir(), FrozenNodeStore.describe(site));
      add(site.dataDir(), FrozenArchive.describe(site.dataDir()));
    }
  }

  private void readBundles() throws Exception {
    for (Path file : folder.findFiles("bundle", "mpp\\.yml")) {
      MppConfig config = ConfigFile.load(file, Optional.empty()).config();
      var identity = KeyMaterial.load(config.tls().orElseThrow(), Instant.now()).identity();
      add(file, List.of("site " + config.site(), "certificate " + identity));
      var known = new KnownServersFile(file.resolveSibling("known-servers"));
      for (ServerAddress server : config.services().getFirst().servers()) {
        add(known.path(), List.of(server + " " + known.fingerprintsOf(server)));
      }
    }
    for (Path file : folder.findFiles("bundle", ".*\\.cnf")) {
      ServerAddress server = OptionFileFragment.findServer(Files.readString(file)).orElseThrow();
      add(file, List.of("server " + server));
    }
  }

  private void readTokens() throws IOException {
    Path file = folder.path().resolve("config/tokens");
    for (AccessToken token : new TokenFile(file).read()) {
      String expiry = token.expiresAt().map(Instant::toString).orElse("never");
      add(file, List.of(token.name() + " " + token.role() + " " + expiry + " " + token.hash()));
    }
  }

  private void add(Path source, List<String> described) {
    add(folder.path().toAbsolutePath().relativize(source.toAbsolutePath()).toString(), described);
  }

  private void add(String source, List<String> described) {
    described.forEach(line -> lines.add(source + ": " + line));
  }
}
