package dev.mpp.chaos.lab;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.process.Console;
import dev.mpp.chaos.process.Entrance;
import dev.mpp.chaos.process.Family;
import dev.mpp.chaos.process.Place;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TrialTest {
  @TempDir private Path folder;

  /** Whatever stops a script: the deployment is mended, and the run judged and kept. */
  @Test
  void aScriptThatBreaksOffFailsItsRun() throws IOException {
    Down lab = new Down(folder);
    Run run;
    try (Load load = new Load(lab.stage(), 1, new Load.Clients(0, 0, false));
        Trial trial = new BreaksOff(new Scene(lab, load, Site.SITE1, Site.SITE1, 0, 1))) {
      run = trial.run();
    }
    assertTrue(lab.healed);
    List<String> violations = run.findings().violations();
    assertTrue(violations.toString().contains("no server came back"), violations::toString);
    try (var kept = Files.list(folder.resolve("evidence"))) {
      assertEquals(1, kept.filter(one -> Files.exists(one.resolve("history.txt"))).count());
    }
  }

  private static final class BreaksOff extends Trial {
    BreaksOff(Scene scene) {
      super(scene, "breaks-off");
    }

    @Override
    protected void play() {
      // Without a stack trace, which would be in the log of every build.
      throw new RuntimeException("no server came back", null, false, false) {};
    }

    @Override
    protected void awaitStep() {}

    @Override
    protected Duration anyPhase() {
      return Duration.ZERO;
    }
  }

  /** Nothing listens at port 1. */
  private static final class Down implements Deployment {
    private final Path folder;
    private boolean healed;

    Down(Path folder) {
      this.folder = folder;
    }

    @Override
    public Console console() {
      return new Console(new PrintStream(OutputStream.nullOutputStream()));
    }

    @Override
    public Stage stage() {
      List<Place> places =
          List.of(
              new Place("site1", folder, "127.0.1.1", Entrance.HERE),
              new Place("site2", folder, "127.0.2.1", Entrance.HERE));
      return new Stage("mysql.eraser.test", places, 1, 1, "", Family.MARIADB);
    }

    @Override
    public List<Site> sites() {
      return Site.DEMO;
    }

    @Override
    public void order(Part.Order order, Part part, Site site) {}

    @Override
    public void cut(Site from, Site to) {}

    @Override
    public Optional<Gauges> gauges(Site site) {
      return Optional.empty();
    }

    @Override
    public Optional<String> ended() {
      return Optional.empty();
    }

    @Override
    public void heal() {
      healed = true;
    }

    @Override
    public void close() {}

    @Override
    public int repair() {
      return 0;
    }

    @Override
    public Path folder() {
      return folder;
    }

    @Override
    public List<Path> logs() {
      return List.of();
    }
  }
}
