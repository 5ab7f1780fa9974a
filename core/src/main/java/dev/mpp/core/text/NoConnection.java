package dev.mpp.core.text;

/** The message of a server that a poll did not reach (M10), and its short form. */
public final class NoConnection {
  private static final String TO = "Could not connect to mysql host ";

  private NoConnection() {}

  public static String text(Object server, String error) {
    return TO + server + ": " + error;
  }

  /** The error alone, for a line that names the server already; other text stays as it is. */
  public static String withoutHost(String text) {
    return text.contains(TO) ? text.replaceAll(TO + "\\S+: ", "") : text;
  }
}
