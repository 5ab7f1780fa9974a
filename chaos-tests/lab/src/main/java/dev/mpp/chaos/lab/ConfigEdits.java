package dev.mpp.chaos.lab;

import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.LabNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;

/** Applies random valid and invalid edits to mpp.yml and checks how running nodes reload them. */
final class ConfigEdits {
  /** A piece of the file and its possible replacements. */
  private record Edit(String original, List<String> replacements) {
    Edit(String original, String... replacements) {
      this(original, List.of(replacements));
    }
  }

  private static final List<Edit> VALID_EDITS =
      List.of(
          new Edit("hold-down: 5s", "hold-down: 1s", "hold-down: 30s", "hold-down: 10m"),
          new Edit(
              "poll: {interval: 1s, retry-interval: 200ms, timeout: 700ms}",
              "poll: {interval: 700ms, retry-interval: 100ms, timeout: 2s}",
              "poll: {interval: 2s, retry-interval: 500ms, timeout: 1s}"),
          new Edit(
              "semi-sync: true",
              "semi-sync: true\n    failure-thresholds: \"2,3,4,6\"",
              "semi-sync: true\n    fail-at: OK_CRITICAL\n    recovery: manual",
              "semi-sync: true\n    heartbeat: {interval: 1s, on-stall: warn}",
              // These take effect only after a restart.
              "semi-sync: false",
              "semi-sync: true\n    fence: {offline-mode: true}"),
          new Edit("interval: 2s\n", "interval: 1s\n", "interval: 5s\n    concurrency: 8\n"),
          new Edit("ttl: 1s", "ttl: 2s", "ttl: 3s\n  rate-limit: 500", "ttl: 0ms"),
          new Edit("lag-limit: 30s", "lag-limit: 1m"),
          new Edit("priority: 50", "priority: 500", "priority: 100"),
          new Edit("\ndns:", "\njournal: {keep: 7d, size: 64MB}\ndns:", "\ndashboard: false\ndns:"),
          new Edit("profile: default", "profile: wan"));

  private static final List<Edit> INVALID_EDITS =
      List.of(
          new Edit("hold-down: 5s", "hold-dwon: 5s", "hold-down: 5", "hold-down: yes"),
          new Edit("ttl: 1s", "ttl: 90s", "ttl: 1s\n  ttl: 2s"),
          new Edit("semi-sync: true", "semi-sync: on", "\tsemi-sync: true"),
          new Edit("- site: site1", "- site: site9"),
          new Edit("interval: 1s,", "interval: 1s, {", "interval: 100ms,"),
          new Edit("password-file:", "password: hunter2, password-file:"),
          new Edit("\ndeployment:", "\n#", "\nsite: site1\n---\ndeployment:", "\n%\u0001"));

  private static final Duration RELOAD_TIMEOUT = Duration.ofSeconds(60);

  private ConfigEdits() {}

  /**
   * Reloads edited files at random sites, expecting exactly the invalid ones to be rejected, and
   * finally restores the originals.
   */
  static void run(Lab lab, long seed, int times) {
    Random random = new Random(seed);

    for (int i = 0; i < times; i++) {
      LabSite site = pickRandom(lab.sites(), random);
      boolean valid = random.nextInt(3) > 0;
      String text = lab.node(site).configuration();
      String next = valid ? withValidEdits(text, random) : withMistake(text, random);
      String logLine = reload(lab, site, next);
      if (logLine.contains("reload rejected") == valid) {
        throw new LabException("unexpected reload result: " + logLine, next);
      }
    }
    lab.sites().forEach(s -> lab.console().log(reload(lab, s, lab.node(s).configuration())));
  }

  /** Writes the file, sends SIGHUP and returns the log line with the result. */
  private static String reload(Lab lab, LabSite site, String text) {
    LabNode node = lab.node(site);
    long startNanos = System.nanoTime();
    try (LogTailer log = new LogTailer(List.of(site), _ -> node.log())) {
      LabDirectory.write(node.configFile(), text);
      node.running().orElseThrow().sendSighup();
      return log.await(
              RELOAD_TIMEOUT,
              startNanos,
              line ->
                  line.text().contains(" - configuration reloaded: ")
                      || line.text().contains(" - reload rejected"))
          .orElseThrow(() -> new LabException(site + " did not reload its configuration", text))
          .text();
    }
  }

  /** Returns the configuration text with a random, non-empty selection of valid edits applied. */
  private static String withValidEdits(String text, Random random) {
    List<Edit> edits = new ArrayList<>(VALID_EDITS);
    Collections.shuffle(edits, random);
    String next = text;
    for (Edit edit : edits.subList(0, 1 + random.nextInt(edits.size()))) {
      next = apply(next, edit, random);
    }
    return next;
  }

  /** Returns the configuration text with one random mistake or, occasionally, truncated. */
  private static String withMistake(String text, Random random) {
    if (random.nextInt(8) == 0) {
      return text.substring(0, text.length() / (2 + random.nextInt(4)));
    }
    return apply(text, pickRandom(INVALID_EDITS, random), random);
  }

  private static <T> T pickRandom(List<T> all, Random random) {
    return all.get(random.nextInt(all.size()));
  }

  /**
   * Returns the text with the edit's original fragment, which must be present, replaced by a
   * randomly chosen alternative.
   */
  private static String apply(String text, Edit edit, Random random) {
    if (!text.contains(edit.original())) {
      throw new IllegalArgumentException("the file has no " + edit.original());
    }
    return text.replace(edit.original(), pickRandom(edit.replacements(), random));
  }
}
