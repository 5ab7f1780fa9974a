package dev.mpp.chaos.client;

import java.util.List;
import java.util.Optional;

/**
 * A stub resolver for the service name that caches an answer for exactly its TTL; a TTL of 0 allows
 * one use. After SERVFAIL or a timeout it switches to the next name server and stays there. Not
 * thread-safe.
 */
public final class StubResolver {
  private final String name;
  private final List<NameServerClient> servers;
  private int preferred;
  private Optional<String> cached = Optional.empty();
  private long cachedUntilNanos;

  public StubResolver(String name, List<NameServerClient> servers, int firstServerIndex) {
    this.name = name;
    this.servers = List.copyOf(servers);
    this.preferred = Math.floorMod(firstServerIndex, this.servers.size());
  }

  /** The address to connect to now; empty when no server knows one. */
  public Optional<String> resolve() {
    long nowNanos = System.nanoTime();
    if (cached.isPresent() && nowNanos - cachedUntilNanos < 0) {
      return cached;
    }
    cached = Optional.empty();
    for (int i = 0; i < servers.size(); i++) {
      int index = (preferred + i) % servers.size();
      long askedNanos = System.nanoTime();
      NameServerClient.Answer answer = servers.get(index).lookUp(name);
      if (answer.ip().isPresent()) {
        preferred = index;
        cached = answer.ip();
        cachedUntilNanos = askedNanos + answer.ttlSeconds() * 1_000_000_000L;
        return answer.ip();
      }
    }
    return Optional.empty();
  }
}
