package dev.mpp.node.config;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** Turns the bytes of a user's file into text. Only UTF-8 is accepted. */
public final class Utf8Text {
  /** The bytes are not UTF-8. The message names their origin, and never quotes them. */
  public static final class NotUtf8Exception extends IOException {
    private static final long serialVersionUID = 1L;

    // There is no cause, because users are shown the root cause's message.
    private NotUtf8Exception(String origin) {
      super(origin + " must be UTF-8, but has another encoding");
    }
  }

  private Utf8Text() {}

  public static String read(Path file) throws IOException {
    return decode(Files.readAllBytes(file), file.toString());
  }

  /**
   * Decodes the bytes.
   *
   * @param origin names the file or program, for the error message
   */
  public static String decode(byte[] bytes, String origin) throws NotUtf8Exception {
    try {
      return StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
    } catch (CharacterCodingException _) {
      throw new NotUtf8Exception(origin);
    }
  }
}
