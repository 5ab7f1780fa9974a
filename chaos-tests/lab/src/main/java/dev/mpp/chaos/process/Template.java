package dev.mpp.chaos.process;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A text with {@code ${name}} placeholders. */
public final class Template {
  private static final Pattern PLACEHOLDER = Pattern.compile("\\$\\{([a-z0-9.-]+)}");
  private static final Pattern INCLUDE = Pattern.compile("\\bSOURCE (\\S+\\.sql);");

  private static final String READ_ONLY_PLACEHOLDER = "${read-only}";

  private Template() {}

  /**
   * Fills in a class path resource, and inlines the files that its SQL {@code SOURCE} commands name
   * and the expression in {@code read-only.sql}.
   */
  public static String fill(String resource, Map<String, ?> values) {
    try (InputStream in = Template.class.getResourceAsStream(resource)) {
      if (in == null) {
        throw new LabException("the installation is incomplete: no " + resource, "rebuild MPP");
      }
      String text = new String(in.readAllBytes(), StandardCharsets.UTF_8);
      if (text.contains(READ_ONLY_PLACEHOLDER)) {
        String expression = fillSql("/mysql/read-only.sql", Map.of()).strip();
        text = text.replace(READ_ONLY_PLACEHOLDER, expression);
      }
      text = fillText(text, values);
      String directory = resource.substring(0, resource.lastIndexOf('/') + 1);
      return INCLUDE
          .matcher(text)
          .replaceAll(
              include -> Matcher.quoteReplacement(fillSql(directory + include.group(1), values)));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Omits the file's unindented comments, because the file may become part of a string. */
  private static String fillSql(String resource, Map<String, ?> values) {
    return fill(resource, values).replaceAll("(?m)^--.*\n", "");
  }

  /**
   * Returns the text with its placeholders replaced. Fails on a placeholder without a value,
   * because an incomplete file must not reach a server.
   */
  public static String fillText(String text, Map<String, ?> values) {
    Function<String, Object> value =
        name -> Objects.requireNonNull(values.get(name), "no value for ${" + name + "}");
    return PLACEHOLDER
        .matcher(text)
        .replaceAll(found -> Matcher.quoteReplacement(value.apply(found.group(1)).toString()));
  }
}
