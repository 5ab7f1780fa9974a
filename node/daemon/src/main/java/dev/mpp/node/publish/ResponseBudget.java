package dev.mpp.node.publish;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.util.concurrent.Callable;
import java.util.concurrent.Semaphore;

/**
 * Limits what one call to a target may read, and how many calls in this process may read much.
 * Adapters reserve bytes before they allocate them. Each budget belongs to its call's thread.
 */
final class ResponseBudget {
  /** Reserved for each line, packet or value, which takes memory even if it is empty. */
  static final int ELEMENT_BYTES = 32;

  private static final int MAX_BYTES = 1 << 20;

  /** Available to every call, whatever other targets send. Ordinary responses are smaller. */
  private static final int GUARANTEED_BYTES = 128 << 10;

  private static final Semaphore LARGE_RESPONSES = new Semaphore(4, true);
  private static final ScopedValue<ResponseBudget> CURRENT = ScopedValue.newInstance();

  private long reservedBytes;
  private boolean large;

  private ResponseBudget() {}

  /** Runs an operation on this thread with a new budget. */
  static <T> T call(Callable<T> operation) throws Exception {
    var budget = new ResponseBudget();
    try {
      return ScopedValue.where(CURRENT, budget).call(operation::call);
    } finally {
      if (budget.large) {
        LARGE_RESPONSES.release();
      }
    }
  }

  /**
   * Reserves bytes for the running {@link #call}. May wait for other large responses to finish.
   *
   * @throws IOException if the budget is exhausted or the thread is interrupted
   */
  static void reserve(long bytes) throws IOException {
    ResponseBudget budget = CURRENT.get();
    if (bytes < 0 || bytes > MAX_BYTES - budget.reservedBytes) {
      throw new IOException(
          "the response is larger than 1 MB; check the kind and address keys in mpp.yml,"
              + " and delete oversized values from MPP's keys");
    }
    budget.reservedBytes += bytes;
    if (budget.reservedBytes > GUARANTEED_BYTES && !budget.large) {
      try {
        LARGE_RESPONSES.acquire();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("interrupted while waiting for other large responses");
      }
      budget.large = true;
    }
  }

  /** Reads UTF-8 text to the end of the stream, within the running call's budget. */
  static String readText(InputStream in) throws IOException {
    var text = new ByteArrayOutputStream();
    byte[] block = new byte[8192];
    for (int count = in.read(block); count >= 0; count = in.read(block)) {
      reserve(count);
      text.write(block, 0, count);
    }
    return text.toString(UTF_8);
  }
}
