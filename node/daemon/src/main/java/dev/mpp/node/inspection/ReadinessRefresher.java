package dev.mpp.node.inspection;

import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.node.loop.RunningNode;
import dev.mpp.node.peers.PeerExchange;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Collects fresh inspections from all reachable sites before a planned switchover. Thread-safe. */
public record ReadinessRefresher(
    RunningNode node,
    ServerProfileRegistry profiles,
    ServerProfileCollector local,
    PeerExchange peers) {
  /**
   * Updates the profile registry. Blocks for at most {@code timeout}.
   *
   * @return whether every reachable site with a pool of these services answered in time
   */
  public boolean refresh(List<ServiceName> services, Duration timeout) {
    List<CompletableFuture<?>> answers = new ArrayList<>();
    for (SiteView view : node.requireSnapshot().freshViews(node.nanos())) {
      if (services.stream().anyMatch(service -> view.pool(service).isPresent())) {
        SiteId site = view.site();
        var answer =
            site.equals(node.config().site())
                ? local.inspect(services)
                : peers.inspectServers(site, services, timeout);
        answers.add(
            answer.thenAccept(servers -> servers.forEach(profile -> profiles.put(site, profile))));
      }
    }
    try {
      CompletableFuture.allOf(answers.toArray(CompletableFuture<?>[]::new))
          .get(timeout.toMillis(), TimeUnit.MILLISECONDS);
      services.forEach(profiles::markInspectedTogether);
      return true;
    } catch (ExecutionException | TimeoutException e) {
      return false;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
