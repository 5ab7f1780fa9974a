package dev.mpp.cli.terminal;

import java.io.FilterReader;
import java.io.IOException;
import java.io.OutputStream;
import java.io.Reader;

/**
 * Wraps a command's streams so that they {@linkplain ProgressPrinter#pause pause} its progress
 * reports. A report then disturbs neither a prompt nor a pager that has stopped reading.
 */
final class PausingStreams {
  private PausingStreams() {}

  static Reader wrap(Reader input, ProgressPrinter progress) {
    return new FilterReader(input) {
      @Override
      public int read(char[] text, int from, int length) throws IOException {
        try (var _ = progress.pause()) {
          return input.read(text, from, length);
        }
      }
    };
  }

  static OutputStream wrap(OutputStream output, ProgressPrinter progress) {
    return new OutputStream() {
      @Override
      public void write(int value) throws IOException {
        write(new byte[] {(byte) value}, 0, 1);
      }

      @Override
      public void write(byte[] bytes, int from, int length) throws IOException {
        try (var _ = progress.pause()) {
          output.write(bytes, from, length);
          output.flush();
        }
      }
    };
  }
}
