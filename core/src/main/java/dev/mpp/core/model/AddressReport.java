package dev.mpp.core.model;

import java.util.List;

/** One node's observations of a service's addresses at all sites. */
public record AddressReport(ServiceName service, List<AddressObservation> observations) {
  public AddressReport {
    observations = List.copyOf(observations);
  }
}
