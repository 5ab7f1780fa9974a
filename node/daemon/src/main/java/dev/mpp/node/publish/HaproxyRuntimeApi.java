package dev.mpp.node.publish;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Sends commands to HAProxy's runtime API, using one connection per batch. Thread-safe. See section
 * 9.3 of HAProxy's Management Guide.
 */
record HaproxyRuntimeApi(Optional<Path> unixSocket, TargetConnector connector) {
  /** Captures a session's backend, its server, and the state of its connection to that server. */
  private static final Pattern SESSION =
      Pattern.compile(" be=(\\S+) srv=(\\S+) .* scb=\\[(\\d{1,2}),");

  /** HAProxy's SC_ST_EST. Lower states are still connecting, and higher states are closing. */
  private static final int ESTABLISHED = 8;

  private static final int MAX_SESSION_LIST_BYTES = 4 << 20;
  private static final int MAX_SESSION_LINE_LENGTH = 1024;

  @FunctionalInterface
  private interface ResponseReader<T> {
    T read(InputStream in) throws IOException;
  }

  /** Runs the commands in order and returns one response for each, which may be empty. */
  List<String> query(List<String> commands) throws IOException {
    String output = send(String.join(";", commands) + "\n", ResponseBudget::readText);
    ResponseBudget.reserve(output.lines().count() * ResponseBudget.ELEMENT_BYTES);
    // An empty line ends each response, but HAProxy 2.6 omits it after the value of a variable.
    output = output.replaceAll("(?m)^(proc\\..*>)\n+", "$1\n\n");
    List<String> responses = new ArrayList<>();
    StringBuilder response = new StringBuilder();
    for (String line : output.lines().toList()) {
      if (line.isEmpty()) {
        responses.add(response.toString().strip());
        response.setLength(0);
      } else {
        response.append(line).append('\n');
      }
    }
    if (responses.size() != commands.size()) {
      throw new IOException(
          "unexpected response \"%s\"; check that this is a stats socket with level admin"
              .formatted(output.lines().findFirst().orElse("")));
    }
    return responses;
  }

  /** Runs commands that print nothing on success. */
  void execute(List<String> updates) throws IOException {
    // "set var" requires this mode, which lasts only for the connection.
    List<String> commands = new ArrayList<>(List.of("experimental-mode on"));
    commands.addAll(updates);
    List<String> responses = query(commands);
    for (int i = 0; i < commands.size(); i++) {
      if (!responses.get(i).isEmpty()) {
        throw new IOException("HAProxy rejected \"" + commands.get(i) + "\": " + responses.get(i));
      }
    }
  }

  /**
   * Returns the backend's servers that have established sessions and no session that is still
   * connecting. If HAProxy 3.0.11 shuts down a connecting session, the client stays connected
   * without a server or a timeout. Sessions beyond {@link #MAX_SESSION_LIST_BYTES} are not
   * considered.
   */
  Set<String> findServersReadyForShutdown(String backend) throws IOException {
    Map<String, Integer> lowestStates =
        send("show sess\n", in -> readLowestStates(new BufferedInputStream(in), backend));
    lowestStates.values().removeIf(state -> state != ESTABLISHED);
    return lowestStates.keySet();
  }

  /** Returns the lowest connection state by server. Keeps only one line of the list in memory. */
  private static Map<String, Integer> readLowestStates(InputStream in, String backend)
      throws IOException {
    Map<String, Integer> lowestStates = new HashMap<>();
    StringBuilder line = new StringBuilder();
    for (int count = 0, next; count < MAX_SESSION_LIST_BYTES && (next = in.read()) >= 0; count++) {
      if (next == '\n') {
        Matcher session = SESSION.matcher(line);
        if (session.find() && session.group(1).equals(backend)) {
          String server = session.group(2);
          if (!lowestStates.containsKey(server)) {
            ResponseBudget.reserve((long) ResponseBudget.ELEMENT_BYTES + server.length());
          }
          lowestStates.merge(server, Integer.parseInt(session.group(3)), Math::min);
        }
        line.setLength(0);
      } else if (line.length() < MAX_SESSION_LINE_LENGTH) {
        line.append((char) next);
      }
    }
    return lowestStates;
  }

  private <T> T send(String request, ResponseReader<T> reader) throws IOException {
    if (unixSocket.isPresent()) {
      try (SocketChannel channel =
          SocketChannel.open(UnixDomainSocketAddress.of(unixSocket.get()))) {
        Channels.newOutputStream(channel).write(request.getBytes(UTF_8));
        return reader.read(Channels.newInputStream(channel));
      }
    }
    try (Socket plain = connector.connect();
        Socket socket = connector.secure(plain)) {
      socket.getOutputStream().write(request.getBytes(UTF_8));
      return reader.read(socket.getInputStream());
    }
  }

  /** Parses the output of {@code show stat typed} into the fields of each frontend or server. */
  static List<Map<String, String>> parseStatistics(String response) {
    Map<String, Map<String, String>> objects = new LinkedHashMap<>();
    for (String line : response.lines().toList()) {
      // For example: S.3.1.17.status.1:SGP:str:UP
      String[] columns = line.split(":", 4);
      String[] position = columns[0].split("\\.", -1);
      if (columns.length == 4 && position.length >= 5) {
        objects
            .computeIfAbsent(position[1] + "." + position[2], _ -> new HashMap<>())
            .put(position[4], columns[3]);
      }
    }
    return List.copyOf(objects.values());
  }

  /** Parses the output of {@code get var}. Returns an empty string if the variable is not set. */
  static String parseVariable(String response) {
    int start = response.indexOf("value=<");
    return start < 0
        ? ""
        : response.substring(start + "value=<".length(), response.lastIndexOf('>'));
  }
}
