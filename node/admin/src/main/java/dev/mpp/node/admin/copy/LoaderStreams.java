package dev.mpp.node.admin.copy;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;

/**
 * The inputs of several clients that load rows at the same time. Writes go to one of them until
 * {@link #next}, and block while that client is busy. Not thread-safe.
 */
final class LoaderStreams {
  private static final int BUFFER_BYTES = 64 * 1024;

  private final List<BufferedOutputStream> loaders;
  private int current;

  LoaderStreams(List<OutputStream> loaders) {
    this.loaders =
        loaders.stream().map(loader -> new BufferedOutputStream(loader, BUFFER_BYTES)).toList();
  }

  int count() {
    return loaders.size();
  }

  OutputStream current() {
    return loaders.get(current);
  }

  /** Sends what has been written, and turns to the next client. Call this between statements. */
  void next() throws IOException {
    current().flush();
    current = (current + 1) % loaders.size();
  }
}
