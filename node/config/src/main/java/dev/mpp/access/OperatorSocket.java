package dev.mpp.access;

import java.nio.file.Path;

/** The location of the Unix socket on which a node serves operators on its own host. */
public final class OperatorSocket {
  private OperatorSocket() {}

  /** Returns the directory whose permissions control access to the socket. */
  public static Path directory(Path dataDir) {
    return dataDir.resolve("operator");
  }

  /** Returns the path of the socket, which need not exist. */
  public static Path path(Path dataDir) {
    return directory(dataDir).resolve("socket");
  }
}
