package dev.mpp.view.status.evidence;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteId;
import java.util.Optional;

/** The ACTIVE site, its lease epoch and, if known, its writable server. */
public record ActiveLocation(SiteId site, long epoch, Optional<ServerAddress> server) {
  @Override
  public String toString() {
    return site + server.map(address -> " (" + address + ")").orElse("");
  }
}
