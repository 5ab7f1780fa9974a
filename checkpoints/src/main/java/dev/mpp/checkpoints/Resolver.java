package dev.mpp.checkpoints;

import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Bounded name resolution. The platform's resolver can neither be interrupted nor given a deadline,
 * and it would hold on to the carrier of a virtual thread, so every lookup has a thread of its own
 * that its callers may leave behind. Callers that ask for a name already being looked up wait for
 * the same answer: a dead DNS server costs one stuck thread for each name, never more.
 */
public final class Resolver {

  /** The platform's lookup, or a stand-in. Blocks as long as it likes. */
  @FunctionalInterface
  public interface Lookup {
    InetAddress[] all(String host) throws UnknownHostException;
  }

  /** For the names of database servers, which every part of a process shares. */
  public static final Resolver SERVERS = platform();

  private static final Duration BRIEFLY = Duration.ofMillis(200);
  private static final Duration AT_FIRST = Duration.ofMinutes(1);

  private final Lookup lookup;
  private final ConcurrentMap<String, List<InetAddress>> known = new ConcurrentHashMap<>();
  private final ConcurrentMap<String, CompletableFuture<List<InetAddress>>> running =
      new ConcurrentHashMap<>();

  public Resolver(Lookup lookup) {
    this.lookup = lookup;
  }

  /** Resolves the way the platform is configured to. */
  public static Resolver platform() {
    return new Resolver(InetAddress::getAllByName);
  }

  /**
   * The addresses of a host, at least one; a literal costs nothing.
   *
   * @throws IOException with a message for the operator: no such name, or no answer in time
   */
  List<InetAddress> resolve(String host, Duration atMost) throws IOException, InterruptedException {
    try {
      return List.of(InetAddress.ofLiteral(host));
    } catch (IllegalArgumentException notALiteral) {
      return await(host, running.computeIfAbsent(host, this::start), atMost);
    }
  }

  /**
   * The addresses that a host has; or had last, when no name server answers within 200 ms: the name
   * server may be lost with the site that another one has to take over from.
   *
   * @throws UnknownHostException if it has none, or never had; after a minute at most
   */
  public List<InetAddress> lastKnown(String host) throws UnknownHostException {
    List<InetAddress> last = known.get(host);
    try {
      return last != null && running.containsKey(host)
          ? last
          : resolve(host, last == null ? AT_FIRST : BRIEFLY);
    } catch (IOException | InterruptedException e) {
      if (e instanceof InterruptedException) {
        Thread.currentThread().interrupt();
      }
      if (known.get(host) instanceof List<InetAddress> before) {
        return before;
      }
      throw new UnknownHostException(e.getMessage());
    }
  }

  private CompletableFuture<List<InetAddress>> start(String host) {
    CompletableFuture<List<InetAddress>> answer = new CompletableFuture<>();
    Thread.ofPlatform().daemon().name("resolve-" + host).start(() -> look(host, answer));
    return answer;
  }

  private void look(String host, CompletableFuture<List<InetAddress>> answer) {
    try {
      List<InetAddress> found = Arrays.asList(lookup.all(host));
      known.put(host, found);
      answer.complete(found);
    } catch (UnknownHostException | RuntimeException e) {
      // The platform tells them apart only by words; a failure that it has cached is the name
      // alone.
      String why = String.valueOf(e.getMessage());
      if (!why.equals(host) && !why.matches(".*(Temporary failure|Try again).*")) {
        known.remove(host); // the name was withdrawn: its address may be another server's next
      }
      answer.completeExceptionally(e);
    } finally {
      running.remove(host, answer);
    }
  }

  private static List<InetAddress> await(
      String host, CompletableFuture<List<InetAddress>> answer, Duration atMost)
      throws IOException, InterruptedException {
    try {
      List<InetAddress> found = answer.get(Math.max(1, atMost.toNanos()), TimeUnit.NANOSECONDS);
      if (found.isEmpty()) {
        throw new IOException("name " + host + " has no address");
      }
      return found;
    } catch (TimeoutException e) {
      throw new IOException("no answer from DNS for " + host, e);
    } catch (ExecutionException e) {
      throw new IOException(
          "cannot resolve " + host + ": " + answer.exceptionNow().getMessage(), e);
    }
  }
}
