package dev.mpp.chaos.process;

import java.nio.file.Path;

/**
 * Where the processes of one site live, or one more server of it.
 *
 * @param label the site as the configuration spells it; with the address for one more server
 * @param folder its files, absolute
 * @param address that its processes listen at
 */
public record Place(String label, Path folder, String address, Entrance entrance) {
  /** A server of this site; that with its own address is itself. */
  public Place with(String other) {
    Place more = new Place(label + " (" + other + ")", folder.resolve(other), other, entrance);
    return other.equals(address) ? this : more;
  }

  /** Label of its site. */
  public String site() {
    return label.replaceFirst(" .*", "");
  }
}
