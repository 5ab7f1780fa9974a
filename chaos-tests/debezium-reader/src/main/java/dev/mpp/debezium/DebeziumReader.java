package dev.mpp.debezium;

import io.debezium.engine.DebeziumEngine;
import io.debezium.engine.format.Json;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Properties;

/** Appends each change event to a file as one line of JSON, and exits when the engine stops. */
public final class DebeziumReader {
  private DebeziumReader() {}

  /**
   * Runs the engine once. Its log goes to standard error.
   *
   * @param args the file with Debezium's properties, and the file for the events
   */
  public static void main(String[] args) throws IOException {
    var settings = new Properties();
    try (Reader in = Files.newBufferedReader(Path.of(args[0]))) {
      settings.load(in);
    }
    try (var events =
        new PrintWriter(
            Files.newBufferedWriter(
                Path.of(args[1]), StandardOpenOption.CREATE, StandardOpenOption.APPEND),
            true)) {
      DebeziumEngine.create(Json.class)
          .using(settings)
          .notifying(event -> events.println(event.value()))
          .build()
          .run();
    }
    System.exit(1);
  }
}
