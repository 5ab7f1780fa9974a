package dev.mpp.node.init;

import dev.mpp.cli.terminal.Text;
import dev.mpp.node.mysql.check.Portrait;
import dev.mpp.node.mysql.sql.Finding.Level;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** A survey in words. What servers say of themselves is cleaned: it must not steer a terminal. */
final class Listing {
  private final Survey survey;

  Listing(Survey survey) {
    this.survey = survey;
  }

  List<String> text() {
    List<String> lines = new ArrayList<>();
    for (Tree tree : survey.trees()) {
      for (Member m : tree.all()) {
        lines.add(
            Text.clean(
                "%s  %s  %s: %s"
                    .formatted(m.name(), version(m), survey.sites().of(m, tree), role(m, tree))));
      }
    }
    lines.add("");
    lines.addAll(changes());
    return lines;
  }

  /** What has to change, the weightiest first; then what had better change, and what is unseen. */
  List<String> changes() {
    List<String> lines = new ArrayList<>();
    section(lines, Level.ERROR, "HAS TO CHANGE before MPP may act, the weightiest first:");
    section(lines, Level.WARNING, "HAD BETTER CHANGE:");
    section(lines, Level.UNSEEN, "COULD NOT BE SEEN, look yourself:");
    section(lines, Level.OK, "GOOD TO KNOW:");
    if (!survey.prepared()) {
      lines.add(
          "MPP's account, schema and event are made by mpp mysql prepare --all, once the file is"
              + " filled in.");
    }
    return lines;
  }

  private void section(List<String> lines, Level level, String title) {
    List<Change> here = survey.changes().stream().filter(c -> c.level() == level).toList();
    if (here.isEmpty()) {
      return;
    }
    lines.add(title);
    for (Change c : here) {
      String servers = c.servers().isEmpty() ? "" : String.join(", ", c.servers()) + ": ";
      lines.add(Text.clean("  " + c.check() + "  " + servers + c.what()));
      if (!c.remedy().isEmpty()) {
        lines.add(Text.clean("    -> " + c.remedy()));
      }
      c.steps().forEach(s -> lines.add(Text.clean("       " + s)));
    }
    lines.add("");
  }

  private static String version(Member m) {
    return m.portrait()
        .map(p -> (p.mariaDb() ? "" : "MySQL ") + p.version())
        .orElse("not looked at");
  }

  private static String role(Member m, Tree tree) {
    Member source = tree.sources().get(m);
    if (m.equals(tree.primary())) {
      return m.problem().isEmpty()
          ? m.writable() ? "primary, takes the writes" : "primary, read-only now"
          : "primary by what the others say";
    }
    return source == null ? "replica" : "replica of " + source.name();
  }

  Map<String, Object> json() {
    Map<String, Object> all = new LinkedHashMap<>();
    List<Object> servers = new ArrayList<>();
    int service = 0;
    for (Tree tree : survey.trees()) {
      service++;
      for (Member m : tree.all()) {
        Map<String, Object> one = new LinkedHashMap<>();
        one.put("node", m.name());
        one.put("names", m.names().stream().map(Object::toString).toList());
        one.put("service", service);
        one.put("site", survey.sites().of(m, tree));
        one.put("version", m.portrait().map(Portrait::version).orElse(""));
        one.put("primary", m.equals(tree.primary()));
        one.put("writable", m.writable());
        one.put("wrote", m.wrote());
        Member source = tree.sources().get(m);
        one.put("follows", source == null ? "" : source.name());
        one.put("problem", m.problem());
        servers.add(one);
      }
    }
    all.put("servers", servers);
    all.put("changes", survey.changes().stream().map(Listing::json).toList());
    all.put("prepared", survey.prepared());
    return all;
  }

  private static Map<String, Object> json(Change c) {
    Map<String, Object> one = new LinkedHashMap<>();
    one.put("level", c.level().name());
    one.put("check", c.check());
    one.put("servers", c.servers());
    one.put("what", c.what());
    one.put("remedy", c.remedy());
    one.put("steps", c.steps());
    return one;
  }
}
