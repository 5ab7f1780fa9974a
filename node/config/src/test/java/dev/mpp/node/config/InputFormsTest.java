package dev.mpp.node.config;

import static dev.mpp.TextAssertions.assertContains;
import static dev.mpp.TextAssertions.assertNotContains;
import static dev.mpp.TextAssertions.assertThrowsWithMessage;
import static dev.mpp.node.config.ConfigFixtures.edit;
import static dev.mpp.node.config.ConfigFixtures.minimal;
import static dev.mpp.node.config.ConfigFixtures.problemsAfterEdit;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.config.yaml.ConfigException;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An ordinary form of a file gives the same result as a clean one, or a message with the cause. */
class InputFormsTest {
  private static final String BOM = "\uFEFF";

  @TempDir private Path dir;

  @ParameterizedTest
  @ValueSource(strings = {"DB1.example.com", "db1.example.com."})
  void refusesSameServerInAnotherSpellingButKeepsSpelling(String host) throws Exception {
    String text = edit(minimal(), "127.0.1.1:13306", host + ":3306");
    ServerAddress server =
        ConfigFixtures.config(dir, text).services().getFirst().servers().getFirst();
    assertEquals(host + ":3306", server.toString());
    assertContains(
        findProblems(edit(text, "127.0.2.1:13306", "db1.example.com:3306")), "which is also in");
  }

  @ParameterizedTest
  @ValueSource(strings = {"10.1.1", "10.1.0.300"})
  void refusesMalformedIpAddressOfServer(String host) throws IOException {
    String replica = "{site: a, external-replicas: [%s], addr".formatted(host);
    assertContains(
        problemsAfterEdit(dir, "{site: a, addr", replica).toString(), "has four numbers");
  }

  @Test
  void keepsDecimalMeaningOfLeadingZeroAndWarns() throws Exception {
    var loaded = ConfigFixtures.load(dir, edit(minimal(), "127.0.3.1,", "127.0.3.010,"));
    assertEquals("127.0.3.10", loaded.config().sites().getLast().address());
    assertContains(loaded.warnings().toString(), "sites[2].address has a leading zero");
  }

  @Test
  void refusesBlockScalarAsUserName() throws IOException {
    String block = "\n      password-env: PATH\n      user: |\n        mpp";
    assertContains(
        problemsAfterEdit(dir, " {user: mpp, password-env: PATH}", block).toString(),
        "mysql.user ends with a line break");
  }

  @ParameterizedTest
  @CsvSource({"UTF-8, true, byte order mark", "UTF-16LE, false, as in UTF-16"})
  void nodeKeepsStrayCharacterButCommandsRefuseIt(Charset charset, boolean hasBom, String cause)
      throws Exception {
    byte[] bytes = ((hasBom ? BOM : "") + "secret").getBytes(charset);
    Path file = Files.write(dir.resolve("pw"), bytes);
    var loaded = ConfigFixtures.load(dir, withPasswordFile());
    assertEquals(
        hasBom ? BOM + "secret" : "s\0e\0c\0r\0e\0t\0",
        loaded.config().services().getFirst().mysql().password().reveal());
    assertContains(loaded.warnings().toString(), cause);
    assertThrowsWithMessage(
        IOException.class,
        () -> SecretSource.readPlainPassword("--new-password-file", file),
        cause);
  }

  @ParameterizedTest
  @ValueSource(strings = {"ISO-8859-1", "UTF-16"})
  void namesPasswordFileThatIsNotUtf8(Charset charset) throws IOException {
    Path file = Files.writeString(dir.resolve("pw"), "sécret\n", charset);
    String problems = findProblems(withPasswordFile());
    assertContains(problems, file + " must be UTF-8");
    assertNotContains(problems, "cret");
    assertThrowsWithMessage(
        IOException.class,
        () -> SecretSource.readPassword("--admin-password-file", file),
        "--admin-password-file: " + file + " must be UTF-8");
  }

  @Test
  void readsOnlyFirstLineOfPasswordFile() throws IOException {
    Path file = Files.write(dir.resolve("pw"), new byte[] {'p', '\r', '\n', (byte) 0xE9});
    assertEquals("p", SecretSource.readFile(file, SecretSource.Shape.FIRST_LINE));
  }

  @Test
  void refusesMoreServicesThanLeaseStoreHolds() throws IOException {
    String services = "  - {name: x.example.com}\n".repeat(4_096);
    assertContains(
        findProblems(edit(minimal(), "services:\n", "services:\n" + services)),
        "services has 4097 entries, but the limit is 4096");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          witness: true|witness: True|witness: true
          witness: true|witness: YES|witness: true
          witness: true|witness: on|witness: true
          witness: true|witness: !!bool "true"|witness: true
          '    mysql:'|'    failsafe: Off\\n    mysql:'|'    failsafe: false\\n    mysql:'
          '    mysql:'|'    rpo: ZERO\\n    mysql:'|'    rpo: zero\\n    mysql:'
          '    mysql:'|'    rpo: >\\n      zero\\n    mysql:'|'    rpo: zero\\n    mysql:'
          '    mysql:'|'    hold-down: 90 s\\n    mysql:'|'    hold-down: 90s\\n    mysql:'
          '    mysql:'|'    hold-down: 1m30s\\n    mysql:'|'    hold-down: 90s\\n    mysql:'
          '    mysql:'|'    hold-down: 1.5 min\\n    mysql:'|'    hold-down: 90s\\n    mysql:'
          checkpoints:|notify:\\nlease:\\nprofiles:\\ncheckpoints:|checkpoints:
          checkpoints:|journal: {size: 1 GiB}\\ncheckpoints:|journal: {size: 1GB}\\ncheckpoints:
          db.example.com|DB.example.com.|db.example.com
          address: 127.0.3.1|address: "[2001:DB8::2]"|address: "2001:db8::2"
          address: 127.0.3.1|address: W.example.com.|address: w.example.com
          """)
  void ordinaryFormEqualsCleanForm(String original, String form, String clean) throws Exception {
    String base = minimal() + "insecure: true\n";
    assertSameMeaning(
        edit(base, original, clean.replace("\\n", "\n")),
        edit(base, original, form.replace("\\n", "\n")));
  }

  @Test
  void ignoresDocumentMarkersAndWindowsConventions() throws Exception {
    assertSameMeaning(minimal(), "---\n" + minimal() + "---\n# end\n");
    assertSameMeaning(minimal(), BOM + minimal().replace("\n", "\r\n"));
    assertContains(findProblems(minimal() + "---\nsite: b\n"), "more than one YAML document");
  }

  @Test
  void resolvesAliasesAndMergeKeys() throws Exception {
    String head = minimal().substring(0, minimal().indexOf("checkpoints:"));
    String first =
        "checkpoints:\n  - &a {site: a, probes: &p [&u \"external:http:127.0.9.1:18081\"]}\n";
    for (String second :
        List.of(
            "{site: b, probes: *p}",
            "{site: b, probes: [*u]}",
            "{site: b, <<: *a}",
            "{<<: [{site: b}, *a]}")) {
      assertSameMeaning(minimal(), head + first + "  - " + second + "\n");
    }
  }

  @Test
  void wordsAreBooleansOnlyWhereFlagIsExpected() throws Exception {
    assertEquals("on", ConfigFixtures.config(dir, edit(minimal(), ": demo", ": on")).deployment());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          'site: a\\nsites'|'site:\u00A0a\\nsites'|:2:6: this line has a no-break space
          '    mysql:'|'\u00A0\u00A0  mysql:'|:6:1: this line has a no-break space
          user: mpp|user: !vault mpp|YAML tags are not supported
          user: mpp|user: *mpp|does not refer to a complete value
          user: mpp|user: {{ mpp }}|render the template first
          checkpoints:|https:\\ncheckpoints:|https has no value
          '    mysql:'|'    hold-down: 1M\\n    mysql:'|not a duration
          '    mysql:'|'    hold-down: 30s1m\\n    mysql:'|not a duration
          '    mysql:'|'    hold-down: 1m30\\n    mysql:'|not a duration
          '    mysql:'|'    hold-down: 0.5ms\\n    mysql:'|not a duration
          """)
  void namesCauseOfOtherForms(String original, String form, String cause) throws IOException {
    assertContains(
        findProblems(edit(minimal(), original.replace("\\n", "\n"), form.replace("\\n", "\n"))),
        cause);
  }

  private void assertSameMeaning(String clean, String form) throws Exception {
    assertEquals(
        ConfigFixtures.config(dir, clean).toString(), ConfigFixtures.config(dir, form).toString());
  }

  private static String withPasswordFile() throws IOException {
    return edit(minimal(), "password-env: PATH", "password-file: pw");
  }

  private String findProblems(String text) {
    List<?> problems =
        assertThrows(ConfigException.class, () -> ConfigFixtures.load(dir, text)).problems();
    return problems.toString();
  }
}
