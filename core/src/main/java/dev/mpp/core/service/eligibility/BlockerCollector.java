package dev.mpp.core.service.eligibility;

import static dev.mpp.core.model.MppCommand.mpp;

import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteView.PoolView;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Collects promotion blockers in the order in which they are found. Not thread-safe. */
public final class BlockerCollector {
  /** A blocker that is built only when it is read. */
  record LazyBlocker(PromotionBlocker.Kind kind, Supplier<PromotionBlocker> blocker) {}

  private final List<LazyBlocker> entries = new ArrayList<>();

  void addLazy(PromotionBlocker.Kind kind, Supplier<String> description, Remedy remedy) {
    entries.add(new LazyBlocker(kind, () -> new PromotionBlocker(kind, description.get(), remedy)));
  }

  void addLazy(PromotionBlocker.Kind kind, Supplier<String> description, String remedy) {
    addLazy(kind, description, Remedy.of(remedy));
  }

  void addIneligibleServer(ServerAddress server, Supplier<String> description, String remedy) {
    var kind = PromotionBlocker.Kind.SERVER_INELIGIBLE;
    entries.add(
        new LazyBlocker(
            kind,
            () ->
                new PromotionBlocker(
                    kind, description.get(), Remedy.of(remedy), Optional.of(server))));
  }

  public void add(PromotionBlocker blocker) {
    entries.add(new LazyBlocker(blocker.kind(), () -> blocker));
  }

  public void add(PromotionBlocker.Kind kind, String description, Remedy remedy) {
    addLazy(kind, () -> description, remedy);
  }

  public void add(PromotionBlocker.Kind kind, String description, String remedy) {
    add(kind, description, Remedy.of(remedy));
  }

  /**
   * Returns as many blockers as a view can carry. If there are more, the last entry counts the
   * omitted ones.
   */
  public List<PromotionBlocker> toList() {
    List<PromotionBlocker> blockers = new ArrayList<>();
    for (LazyBlocker entry :
        entries.subList(0, Math.min(entries.size(), PoolView.MAX_BLOCKERS - 1))) {
      blockers.add(entry.blocker().get());
    }
    int omitted = entries.size() - blockers.size();
    if (omitted > 0) {
      blockers.add(
          new PromotionBlocker(
              PromotionBlocker.Kind.OTHER,
              "and " + omitted + " more",
              Remedy.of("list all servers:", mpp("status"))));
    }
    return blockers;
  }

  /** Returns the blocker that was added first, or empty if there is none. */
  Optional<LazyBlocker> first() {
    return entries.stream().findFirst();
  }
}
