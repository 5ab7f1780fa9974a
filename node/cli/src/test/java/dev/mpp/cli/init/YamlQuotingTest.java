package dev.mpp.cli.init;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that text supplied by a server cannot inject content into the generated YAML. */
class YamlQuotingTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "repl",
        "10.1.0.1:3306",
        "[2001:db8::1]:3306",
        "2001:db8::1",
        "a: b",
        "#x",
        "*a",
        "&a",
        "!x",
        "{a}",
        "a, b",
        "\"",
        "'",
        "\\",
        "\\n",
        "yes",
        "null",
        "1e3",
        "0x10",
        "12:30",
        " ",
        "-",
        "- a",
        "%",
        "@",
        "`",
        "ünïcode",
        "<SERVICE>",
      })
  void scalarSurvivesRoundTrip(String text) throws Exception {
    JsonNode read =
        new YAMLMapper()
            .readTree(
                "a: {b: " + YamlQuoting.scalar(text) + ", c: [" + YamlQuoting.scalar(text) + "]}");
    assertEquals(text, read.get("a").get("b").asText());
    assertEquals(text, read.get("a").get("c").get(0).asText());
  }

  @Test
  void neutralizesLineBreaksAndControlCharacters() throws Exception {
    for (String control :
        new String[] {"\n", "\r", "\u0085", "\u2028", "\u2029", "\u001b[2J", "\u009b"}) {
      String text = "a" + control + "insecure: true";
      JsonNode read =
          new YAMLMapper()
              .readTree(YamlQuoting.comment(text) + "\nb: " + YamlQuoting.scalar(text) + "\n");
      assertEquals(1, read.size(), read.toString());
      assertTrue(read.get("b").asText().chars().noneMatch(Character::isISOControl));
    }
  }

  @Test
  void parsesSiteArguments() {
    assertEquals(
        "a",
        SiteLayout.Assignment.parse("a=db1,10.1.0.1:3307,2001:db8::1,[2001:db8::2]:3306").name());
    for (String wrong : new String[] {"a", "a=", "=b", "A=b", "a=b:x", "a=b,,c"}) {
      assertThrows(IllegalArgumentException.class, () -> SiteLayout.Assignment.parse(wrong), wrong);
    }
  }
}
