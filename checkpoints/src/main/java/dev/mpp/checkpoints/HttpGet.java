package dev.mpp.checkpoints;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.mpp.core.reach.CheckpointMethod;
import dev.mpp.core.reach.CheckpointSpec;
import dev.mpp.core.reach.Profile;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.util.Locale;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/**
 * One GET (RFC 9112) on a connection of its own. The answer counts when its status is expected and
 * its body arrives, or the first {@value #BODY_CAP} bytes of it. A redirect is an answer like any
 * other and is not followed.
 *
 * <p>Sizes are capped, so a target that pours gains nothing; {@link BoundedSocket} sees to one that
 * drips.
 */
final class HttpGet {
  /** Enough to see that the body flows. */
  static final int BODY_CAP = 65_536;

  private static final int LINE_CAP = 8_192;

  private static final int HEADER_LINES = 200;

  private static final Pattern STATUS_LINE = Pattern.compile("HTTP/1\\.[01] ([1-5]\\d\\d)( .*)?");

  private HttpGet() {}

  static String run(CheckpointSpec spec, Supplier<SSLContext> tls, Socket plain)
      throws IOException {
    Socket socket =
        spec.method() == CheckpointMethod.HTTPS ? encrypt(spec, tls.get(), plain) : plain;
    Profile.Http wanted = spec.profile().http();
    boolean usual = spec.method().defaultPort().orElse(0) == spec.port();
    String request =
        "GET %s HTTP/1.1\r\nHost: %s%s\r\n"
                .formatted(wanted.path(), Probes.host(spec), usual ? "" : ":" + spec.port())
            + "User-Agent: mpp-checkpoint\r\nAccept: */*\r\nConnection: close\r\n\r\n";
    socket.getOutputStream().write(request.getBytes(US_ASCII));
    int status = status(new BufferedInputStream(socket.getInputStream()));
    if (!wanted.expect().contains(status)) {
      throw new IOException("HTTP " + status + ", expected " + wanted.expect());
    }
    return "HTTP " + status;
  }

  /** The watchdog closes the plain socket: closing the encrypted one may wait for the peer. */
  private static Socket encrypt(CheckpointSpec spec, SSLContext tls, Socket plain)
      throws IOException {
    SSLSocket socket =
        (SSLSocket) tls.getSocketFactory().createSocket(plain, spec.host(), spec.port(), true);
    SSLParameters parameters = socket.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    socket.setSSLParameters(parameters);
    socket.startHandshake();
    return socket;
  }

  /**
   * Reads status, headers and body, and throws the content away.
   *
   * @throws IOException if it is not HTTP/1.x, ends early or takes too long
   */
  static int status(InputStream in) throws IOException {
    while (true) {
      String first = line(in);
      Matcher m = STATUS_LINE.matcher(first);
      if (!m.matches()) {
        throw new IOException("not an HTTP answer: " + printable(first));
      }
      int status = Integer.parseInt(m.group(1));
      headersAndBody(in, status >= 200 && status != 204 && status != 304);
      if (status >= 200) { // interim answers come before the real one
        return status;
      }
    }
  }

  private static void headersAndBody(InputStream in, boolean hasBody) throws IOException {
    long length = -1;
    boolean chunked = false;
    int lines = 0;
    for (String line = line(in); !line.isEmpty(); line = line(in)) {
      if (++lines > HEADER_LINES) {
        throw new IOException("more than " + HEADER_LINES + " header lines");
      }
      String header = line.toLowerCase(Locale.ROOT);
      String value = header.substring(header.indexOf(':') + 1).strip();
      if (header.startsWith("content-length:")) {
        length = number("content-length", value, "\\d{1,18}", 10);
      } else if (header.startsWith("transfer-encoding:")) {
        chunked = value.endsWith("chunked");
      }
    }
    if (hasBody && chunked) {
      chunks(in);
    } else if (hasBody && length >= 0) {
      skip(in, (int) Math.min(length, BODY_CAP));
    } else if (hasBody) {
      var unused = in.readNBytes(BODY_CAP);
    }
  }

  private static void chunks(InputStream in) throws IOException {
    for (long left = BODY_CAP; left > 0; ) {
      long bytes = number("chunk size", line(in).split(";", 2)[0].strip(), "[0-9A-Fa-f]{1,15}", 16);
      if (bytes == 0) {
        return;
      }
      skip(in, (int) Math.min(bytes, left));
      left -= bytes;
      if (left > 0) {
        line(in);
      }
    }
  }

  private static long number(String what, String text, String form, int radix) throws IOException {
    if (!text.matches(form)) {
      throw new IOException(what + " \"" + printable(text) + "\" is not a number");
    }
    return Long.parseLong(text, radix);
  }

  private static void skip(InputStream in, int bytes) throws IOException {
    int missing = bytes - in.readNBytes(bytes).length;
    if (missing > 0) {
      throw new IOException("the connection ended " + missing + " bytes early");
    }
  }

  private static String line(InputStream in) throws IOException {
    StringBuilder line = new StringBuilder();
    for (int c = in.read(); c != '\n'; c = in.read()) {
      if (c < 0) {
        throw new IOException("the connection ended in the middle of the answer");
      }
      if (line.length() == LINE_CAP) {
        throw new IOException("a line is longer than " + LINE_CAP + " bytes");
      }
      line.append((char) c);
    }
    String text = line.toString();
    return text.endsWith("\r") ? text.substring(0, text.length() - 1) : text;
  }

  private static String printable(String text) {
    return text.substring(0, Math.min(40, text.length())).replaceAll("[^ -~]", "?");
  }
}
