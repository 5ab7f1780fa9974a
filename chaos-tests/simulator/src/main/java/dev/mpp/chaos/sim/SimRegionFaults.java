package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.base.SimRandom;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/**
 * Faults that strike all sites of a region at once. Each region has two sites, and the witness is
 * in neither. Simulation thread only.
 */
final class SimRegionFaults {
  private final SimWorld world;
  private final SimRandom random;

  SimRegionFaults(SimWorld world) {
    this.world = world;
    this.random = world.randomStream("region faults");
  }

  List<Runnable> faultKinds() {
    return List.of(
        () -> failTemporarily(this::setPartitioned),
        () -> failTemporarily(this::setLongLinkDown),
        () -> failTemporarily(this::setUplinksDown),
        () -> sitesNear(randomDataSite()).forEach(world.faults::cutPower));
  }

  /** Returns the sites in the given site's region, including that site. */
  List<SimSite> sitesNear(int site) {
    return Stream.of(world.sites).filter(s -> world.areInSameRegion(s.index, site)).toList();
  }

  private int randomDataSite() {
    return random.nextInt(world.deployment.dataSites());
  }

  private void failTemporarily(BiConsumer<Integer, Boolean> setFailed) {
    int site = randomDataSite();
    setFailed.accept(site, true);
    world.time.after(random.nanosBetweenMillis(500, 30_000), () -> setFailed.accept(site, false));
  }

  /** Cuts or restores the links from the site's region to the other region and the witness. */
  private void setPartitioned(int site, boolean on) {
    world.faults.logFault(on ? "partition the region of" : "rejoin the region of", idOf(site));
    cutLinks(site, world.sites.length, on);
  }

  /** Cuts or restores the links between the regions. Both keep their links to the witness. */
  void setLongLinkDown(int site, boolean down) {
    world.faults.logFault(down ? "link between regions lost at" : "link restored at", idOf(site));
    cutLinks(site, world.deployment.dataSites(), down);
  }

  /** Cuts the region off from its external checkpoints and clients, or reconnects it. */
  void setUplinksDown(int site, boolean down) {
    if (!world.uplinks.isDetailed()) {
      world.uplinks.enableDetailedModel();
    }
    sitesNear(site).forEach(near -> world.faults.setUplinkDown(near, down));
  }

  private void cutLinks(int site, int memberLimit, boolean on) {
    world.faults.changeLinks(
        () -> {
          for (SimSite near : sitesNear(site)) {
            for (int other = 0; other < memberLimit; other++) {
              if (!world.areInSameRegion(site, other)) {
                world.net.cutBothDirections(near.index, other, on);
              }
            }
          }
        });
  }

  private Object idOf(int site) {
    return world.sites[site].id;
  }
}
