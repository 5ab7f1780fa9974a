package dev.mpp.cli;

import static dev.mpp.cli.Shell.mpp;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.access.Role;
import dev.mpp.access.Token;
import dev.mpp.access.TokenFile;
import dev.mpp.cli.OperatorBench.Result;
import dev.mpp.node.config.ConfigFixtures;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code mpp token}. */
final class TokenCommandsTest {
  @TempDir private Path dir;

  private Result token(String line) {
    return mpp("token " + line + " --config %s", dir.resolve("mpp.yml"));
  }

  @Test
  void aTokenIsShownOnceAndItsHashIsKept() throws Exception {
    Path config = ConfigFixtures.write(dir, ConfigFixtures.resource("minimal.yml"));
    Files.setPosixFilePermissions(config, PosixFilePermissions.fromString("rw-rw----"));
    Result added = token("add alice --role operator");
    assertEquals(0, added.exit(), added.err());
    String secret = added.out().strip();
    assertTrue(secret.matches("mpp_[A-Za-z0-9_-]{43}"), "nothing else, for scripts");
    assertFalse(added.err().contains(secret), added.err());
    assertEquals(0, token("add grafana --role viewer --days 2").exit());

    Path file = dir.resolve("tokens");
    assertEquals("rw-r-----", PosixFilePermissions.toString(Files.getPosixFilePermissions(file)));
    assertFalse(Files.readString(file).contains(secret));
    Token kept = new TokenFile(file).read().getFirst();
    assertEquals(Token.hash(secret), kept.hash());
    assertEquals(Role.OPERATOR, kept.role());

    Result again = token("add alice --role admin");
    assertEquals(1, again.exit());
    assertTrue(again.err().contains("first mpp token remove alice"), again.err());
    assertEquals(2, token("add bob --role root").exit());
    assertEquals(
        2, mpp("token add %s --role viewer --config %s", "bob the builder", config).exit());
    Result list = token("list");
    assertTrue(
        list.out().matches("(?s)NAME .*alice +operator +never\ngrafana +viewer +2.*Z\n"),
        list.out());
    assertEquals(0, token("remove alice").exit());
    assertEquals(1, token("remove alice").exit());

    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-rw-r--"));
    Result exposed = token("list");
    assertEquals(1, exposed.exit());
    assertTrue(exposed.err().contains("chmod go-w"), exposed.err());
  }

  /** Else a token that was just taken away might come back. */
  @Test
  void changesAtTheSameTimeAreAllKept() throws Exception {
    TokenFile file = new TokenFile(dir.resolve("tokens"));
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<?>> all = new ArrayList<>();
      for (int i = 0; i < 20; i++) {
        Token own = new Token("t" + i, Role.VIEWER, Optional.empty(), Token.hash("s" + i));
        all.add(threads.submit(() -> add(file, own)));
      }
      for (Future<?> one : all) {
        Object unused = one.get();
      }
    }
    assertEquals(20, file.read().size());
  }

  private Void add(TokenFile file, Token token) throws IOException {
    file.change(
        dir,
        before -> {
          List<Token> next = new ArrayList<>(before);
          next.add(token);
          return next;
        });
    return null;
  }

  @Test
  void whatAKilledChangeLeftIsNamed() throws Exception {
    Path left = Files.createFile(dir.resolve("tokens.part"));
    TokenFile file = new TokenFile(dir.resolve("tokens"));
    IOException e = assertThrows(IOException.class, () -> file.change(dir, before -> before));
    assertTrue(String.valueOf(e.getMessage()).contains("remove " + left), e.getMessage());
  }
}
