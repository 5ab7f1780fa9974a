package dev.mpp.node.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.pool.RoleRule;
import dev.mpp.core.settings.LeaseProfile;
import dev.mpp.node.config.DefaultValue.Literal;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a configuration keeps its hash when a release adds keys. */
public final class ConfigHashTest {
  private static final Duration SECOND = Duration.ofSeconds(1);

  @TempDir private Path dir;

  /** A block of an imaginary earlier release. */
  public record OldLease(@ConfigKey("renew") Duration renew) {}

  /** The same block with additional keys, before and after the original one. */
  public record NewLease(
      @ConfigKey("drift") double drift,
      @ConfigKey("renew") Duration renew,
      @ConfigKey("note") Optional<String> note,
      @ConfigKey("sites") List<String> sites) {}

  /** The hashes were printed by {@code mpp config check} of release 0.1.0. Never change them. */
  @ParameterizedTest
  @CsvSource({"default, 523df5a4cc7a11c8", "wan, aed5eed3d6c6f35f"})
  void keepsHashOfFirstRelease(String profile, String hash) throws Exception {
    assertEquals(
        hash,
        load(profile).configHash(),
        "nodes of different releases would disagree about the same file. Keep the defaults of"
            + " existing keys, and declare a new key whose default is derived as an Optional");
  }

  @Test
  void regionChangesHash() throws Exception {
    String text = ConfigFixtures.resource("hashed.yml");
    MppConfig plain = ConfigFixtures.config(dir, text);
    MppConfig regional =
        ConfigFixtures.config(dir, text.replace("witness: true", "witness: true, region: west"));

    assertEquals(Optional.empty(), plain.sites().getLast().region());
    assertEquals(Optional.of("west"), regional.sites().getLast().region());
    assertNotEquals(plain.configHash(), regional.configHash());
  }

  @Test
  void addedKeysChangeHashOnlyIfTheyDifferFromDefault() throws Exception {
    var hash =
        new ConfigHash(
            Map.of(OldLease.class, List.of("renew"), NewLease.class, List.of("renew")),
            LeaseProfile.DEFAULT);
    double drift = load("default").lease().drift();
    String old = hash.hash("lease", new OldLease(SECOND));

    assertEquals(old, hash.hash("lease", new NewLease(drift, SECOND, Optional.empty(), List.of())));
    for (NewLease changed :
        List.of(
            new NewLease(2 * drift, SECOND, Optional.empty(), List.of()),
            new NewLease(drift, Duration.ZERO, Optional.empty(), List.of()),
            new NewLease(drift, SECOND, Optional.of("x"), List.of()),
            new NewLease(drift, SECOND, Optional.empty(), List.of("x")))) {
      assertNotEquals(old, hash.hash("lease", changed), changed.toString());
    }
  }

  @Test
  void recognizesDefaultsOfNestedBlocksAndLeaseProfile() throws Exception {
    MppConfig wan = load("wan");
    var hash = new ConfigHash(wan);

    assertTrue(hash.isDefault("election", wan.election()));
    assertFalse(hash.isDefault("election", load("default").election()));
    assertTrue(hash.isDefault("sites[site1].ports", wan.localSite().ports()));
    assertTrue(hash.isDefault("journal", wan.journal()));
    assertFalse(hash.isDefault("dns", wan.dns()));
  }

  /** Covers every type of value that has a constant default, as a later key may use any of them. */
  @ParameterizedTest
  @ValueSource(strings = {"default", "wan"})
  void recognizesEveryConstantDefault(String profile) throws Exception {
    MppConfig config = load(profile);
    List<String> others = new ArrayList<>();

    collectChangedKeys(new ConfigHash(config), "", config, others);

    others.removeAll(List.of("lease.profile = WAN", "sites[].witness = true"));
    assertEquals(List.of(), others);
  }

  private static void collectChangedKeys(
      ConfigHash hash, String path, Object value, List<String> changed) {
    switch (value) {
      case Optional<?> optional ->
          optional.ifPresent(v -> collectChangedKeys(hash, path, v, changed));
      case List<?> list -> list.forEach(v -> collectChangedKeys(hash, path + "[]", v, changed));
      case Map<?, ?> map ->
          map.values().forEach(v -> collectChangedKeys(hash, path + ".name", v, changed));
      case Record block when ConfigKeys.isBlock(block) ->
          ConfigKeys.valuesByKey(block)
              .forEach(
                  (key, v) ->
                      collectChangedKeys(hash, ConfigHash.childPath(path, key), v, changed));
      case RoleRule _ -> {} // Combines several keys.
      default -> {
        boolean constant =
            ConfigSchema.findDeclaration(path)
                .filter(key -> key.defaultSpec() instanceof Literal)
                .isPresent();
        if (constant && ConfigKeys.isShared(path) && !hash.isDefault(path, value)) {
          changed.add(path + " = " + value);
        }
      }
    }
  }

  /** Loads a file that has every shared block, and only required keys within the blocks. */
  private MppConfig load(String profile) throws Exception {
    return ConfigFixtures.config(
        dir, ConfigFixtures.resource("hashed.yml") + "lease: {profile: " + profile + "}\n");
  }
}
