package dev.mpp.node.config;

import dev.mpp.core.model.ServerAddress;

/** The paths of a server's files, relative to a bundle or to the directory of {@code mpp.yml}. */
public final class BundleLayout {
  private BundleLayout() {}

  /** Returns the directory with the server's my.cnf fragments. */
  public static String directoryOf(ServerAddress server) {
    return "mysql/%s_%d".formatted(server.host().replaceAll("[^A-Za-z0-9.-]", "_"), server.port());
  }

  /**
   * Returns the empty file that {@code mpp config install} leaves until it has installed the
   * server's after-adoption fragment.
   */
  public static String pendingMarkerOf(ServerAddress server) {
    return directoryOf(server) + "/.after-adoption-pending";
  }

  /**
   * Returns the file in which {@code mpp config install} records the absolute path of the server's
   * after-adoption fragment. The node cannot find the server's option directory by itself.
   */
  public static String fragmentLocationOf(ServerAddress server) {
    return directoryOf(server) + "/.after-adoption-path";
  }
}
