package dev.mpp.core.model;

import java.util.List;

/**
 * Which relay log a replica fills. A server throws what it received and did not apply away when it
 * is restarted, or when its replication is started after both of its threads were stopped (MariaDB
 * with GTIDs), configured anew or reset; nothing in its state shows that afterwards. It cannot
 * happen while one of the two threads goes on.
 *
 * @param server whose it is; empty when that was not said
 * @param boot when the server started, in seconds by its own clock; 0 when this is not known
 * @param receivers session numbers of the threads that receive, in order; empty when none runs
 * @param appliers of those that apply
 */
public record RelayLog(String server, long boot, String receivers, String appliers) {
  /** Of a server that was not asked. */
  public static final RelayLog UNKNOWN = new RelayLog("", 0, "", "");

  /** As a server shows its own. */
  public RelayLog(long boot, String receivers, String appliers) {
    this("", boot, receivers, appliers);
  }

  /** The same, with whose it is. */
  public RelayLog of(NodeAddress node) {
    return known() ? new RelayLog(node.toString(), boot, receivers, appliers) : this;
  }

  public boolean isOf(NodeAddress node) {
    return node.is(server);
  }

  public boolean known() {
    return boot != 0;
  }

  /** Whether nothing of {@code earlier} can have been thrown away; false when either is unknown. */
  public boolean continues(RelayLog earlier) {
    return known()
        && boot == earlier.boot
        && (server.isEmpty() || earlier.server.isEmpty() || server.equals(earlier.server))
        && (same(receivers, earlier.receivers) || same(appliers, earlier.appliers));
  }

  /** More may have come: a worker of MySQL's applier shows once it has had work. */
  private static boolean same(String now, String earlier) {
    return !earlier.isEmpty()
        && (now.equals(earlier)
            || List.of(now.split(",", -1)).containsAll(List.of(earlier.split(",", -1))));
  }

  /** As {@link #toString} writes it; unknown when the text is empty. */
  public static RelayLog parse(String text) {
    if (text.isEmpty()) {
      return UNKNOWN;
    }
    String[] part = text.split("/", -1);
    try {
      if (part.length != 3 && part.length != 4) {
        throw new NumberFormatException(text);
      }
      return new RelayLog(
          part.length == 4 ? part[3] : "", Long.parseLong(part[0]), part[1], part[2]);
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException(
          "\"" + text + "\" is no relay log (boot/receivers/appliers/server)", e);
    }
  }

  @Override
  public String toString() {
    return known()
        ? boot + "/" + receivers + "/" + appliers + (server.isEmpty() ? "" : "/" + server)
        : "";
  }
}
