package dev.mpp.core.model;

import static dev.mpp.core.model.MppCommand.mpp;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RemedyTest {
  private static final SiteId B = new SiteId("b");
  private static final ServerAddress SERVER = ServerAddress.parse("db:3306");
  private static final Map<String, String> FILES =
      Map.of("a", "/a/mpp.yml", "b", "/it's b/mpp.yml");
  private static final ReseedAdvice ADVICE = new ReseedAdvice("--seed-command x", "convert a.$1");

  private static CommandContext at(String site, Map<String, String> files) {
    return new CommandContext(site, true, files);
  }

  @Test
  void namesTheHostUnlessTheReaderIsThere() {
    Remedy remedy = FaultCode.RECOVERING.remedyFor(B, SERVER);
    String remote = "wait, or skip the wait on the MPP host of b: mpp recover db:3306";
    assertEquals("wait, or skip the wait: mpp recover db:3306", at("b", Map.of()).toLine(remedy));
    assertEquals(remote, at("a", Map.of()).toLine(remedy));
    assertEquals(remote, at("b", Map.of()).forNotification().toLine(remedy));
  }

  @Test
  void takeoverNamesItsSiteEverywhere() {
    Remedy remedy = Remedy.of(MppCommand.takeover("db", B));
    assertEquals("mpp takeover db --force --at b", remedy.toString());
    assertEquals("mpp takeover db --force --at b", at("b", Map.of()).toLine(remedy));
  }

  @Test
  void addsTheConfigurationFileOfTheHostThatRunsTheCommand() {
    Remedy remedy =
        Remedy.of(mpp("journal").at(B)).then("or", MppCommand.reseed()).forServer(B, SERVER);
    assertEquals(
        List.of(
            "mpp journal --at b --config /a/mpp.yml",
            "or on the MPP host of b: mpp rejoin db:3306 --reseed --admin root --config '/it'\\''s b/mpp.yml'"),
        at("a", FILES).render(remedy));
    assertEquals(
        "on the MPP host of a: mpp journal --at b --config /a/mpp.yml",
        at("a", FILES).forNotification().render(remedy).getFirst());
  }

  @Test
  void completesOnlyCommandsThatCopyData() {
    Remedy remedy =
        Remedy.of(MppCommand.forServer("recover HOST:PORT --reseeded"))
            .then("", MppCommand.discardErrant(false))
            .then("", MppCommand.reseed())
            .forServer(B, SERVER);
    assertEquals(
        List.of(
            "mpp recover db:3306 --reseeded",
            "mpp rejoin db:3306 --discard-errant --out discarded.sql --admin root --seed-command x",
            "before a reseed, convert a.$1",
            "mpp rejoin db:3306 --reseed --admin root --seed-command x"),
        CommandContext.NONE.render(ADVICE.complete(remedy)));
    assertEquals(remedy, ReseedAdvice.NONE.complete(remedy));
  }

  @Test
  void usualRemediesHoldRepairCommandsAsValues() {
    Stream.concat(
            Stream.of(FaultCode.values()).map(FaultCode::remedy),
            Stream.of(ConsistencyRisk.values()).map(ConsistencyRisk::remedy))
        .flatMap(remedy -> remedy.steps().stream())
        .forEach(
            step ->
                assertFalse(
                    step.text().matches(".*mpp (rejoin|recover|takeover|server).*"), step.text()));
  }
}
