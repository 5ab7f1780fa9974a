package dev.mpp.core.pair;

import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LedgerCommand;
import dev.mpp.core.lease.LedgerCommand.Renew;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * One service's entry of the ledger as one of the two sites keeps it.
 *
 * @param owner alone puts the register's commands in order: the holder's site; of a vacant one the
 *     last holder's
 * @param durable version of the last change that has to be on disk before it is acknowledged
 * @param last the command that made this version; of a renewal only this service's part
 * @param forced by whom the present epoch was opened without evidence, if it was
 */
public record Register(
    LeaseEntry entry,
    SiteId owner,
    Version version,
    Version durable,
    LedgerCommand last,
    Optional<Forced> forced) {

  public Register {
    if (version.epoch() != entry.epoch() || durable.compareTo(version) > 0) {
      throw new IllegalArgumentException(
          "register of %s: epoch %d, version %s, durable %s"
              .formatted(entry.service(), entry.epoch(), version, durable));
    }
  }

  /** An operator's {@code mpp takeover --force}. */
  public record Forced(String by, String reason) {}

  /**
   * Orders the copies of one register: the higher epoch wins wholly, within an epoch the one with
   * more changes. Two copies of one version are equal: the changes of an epoch are made by one
   * site, and no two sites ever open the same epoch.
   *
   * @param changes ever made to the register, epochs included
   */
  public record Version(long epoch, long changes) implements Comparable<Version> {
    public static final Version NONE = new Version(0, 0);

    public Version {
      if (epoch < 0 || changes < 0) {
        throw new IllegalArgumentException("version " + epoch + "/" + changes + " is negative");
      }
    }

    @Override
    public int compareTo(Version o) {
      int byEpoch = Long.compare(epoch, o.epoch);
      return byEpoch != 0 ? byEpoch : Long.compare(changes, o.changes);
    }

    boolean atLeast(Version o) {
      return compareTo(o) >= 0;
    }
  }

  ServiceName service() {
    return entry.service();
  }

  /** The register after {@code command} was accepted and left {@code next}. */
  static Register after(
      long changes,
      Version durable,
      LeaseEntry next,
      SiteId owner,
      LedgerCommand command,
      Optional<Forced> forced) {
    Version version = new Version(next.epoch(), changes + 1);
    Version kept = command instanceof Renew ? durable : version;
    LedgerCommand last = part(command, List.of(next.service()));
    return new Register(next, next.holder().orElse(owner), version, kept, last, forced);
  }

  /**
   * Whether it has to reach the disk, though nothing waits for it: {@link
   * LeaseEntry#RENEWALS_KEPT}.
   */
  boolean countsSince(@Nullable Register before) {
    return before != null
        && before.entry().renewal() / LeaseEntry.RENEWALS_KEPT
            != entry.renewal() / LeaseEntry.RENEWALS_KEPT;
  }

  /** What concerns these services of a renewal; any other command as it is. */
  static LedgerCommand part(LedgerCommand command, Collection<ServiceName> services) {
    return command instanceof Renew r && r.held().size() > services.size()
        ? new Renew(
            r.origin(), r.held().stream().filter(h -> services.contains(h.service())).toList())
        : command;
  }
}
