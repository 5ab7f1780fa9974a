package dev.mpp.cli.mysql;

/** Quotes arguments for a POSIX shell. */
final class ShellWords {
  private ShellWords() {}

  /** Returns text that the shell reads as this one word. */
  static String quote(String word) {
    return word.matches("[A-Za-z0-9_./+,@%-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
  }
}
