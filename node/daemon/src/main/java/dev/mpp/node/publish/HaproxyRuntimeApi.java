package dev.mpp.node.publish;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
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

  /** Runs the commands in order and returns one response for each, which may be empty. */
  List<String> query(List<String> commands) throws IOException {
    String output = send(String.join(";", commands) + "\n");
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
   * without a server or a timeout. Sessions beyond the response size limit are not considered.
   */
  Set<String> findServersReadyForShutdown(String backend) throws IOException {
    Map<String, Integer> lowestStates = new HashMap<>();
    SESSION
        .matcher(send("show sess\n"))
        .results()
        .filter(session -> session.group(1).equals(backend))
        .forEach(
            session ->
                lowestStates.merge(
                    session.group(2), Integer.parseInt(session.group(3)), Math::min));
    lowestStates.values().removeIf(state -> state != ESTABLISHED);
    return lowestStates.keySet();
  }

  private String send(String request) throws IOException {
    if (unixSocket.isPresent()) {
      try (SocketChannel channel =
          SocketChannel.open(UnixDomainSocketAddress.of(unixSocket.get()))) {
        return exchange(
            request, Channels.newOutputStream(channel), Channels.newInputStream(channel));
      }
    }
    try (Socket plain = connector.connect();
        Socket socket = connector.secure(plain)) {
      return exchange(request, socket.getOutputStream(), socket.getInputStream());
    }
  }

  private static String exchange(String request, OutputStream out, InputStream in)
      throws IOException {
    out.write(request.getBytes(UTF_8));
    return new String(in.readNBytes(TargetConnector.MAX_RESPONSE_BYTES), UTF_8);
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
