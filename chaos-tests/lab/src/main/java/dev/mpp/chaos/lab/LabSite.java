package dev.mpp.chaos.lab;

import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * One site of a test deployment.
 *
 * @param label its name in the configuration
 * @param number starts at 1
 * @param witness whether it votes but has no server
 * @param internalTarget the address of its internal checkpoint targets
 */
public record LabSite(
    String label, int number, boolean witness, String address, String internalTarget) {
  /** The demo's first site. */
  public static final LabSite SITE1 = new LabSite("site1", 1, false, "127.0.1.1", "127.0.1.9");

  public static final LabSite SITE2 = new LabSite("site2", 2, false, "127.0.2.1", "127.0.2.9");
  public static final LabSite WITNESS = new LabSite("witness", 3, true, "127.0.3.1", "127.0.3.9");
  public static final List<LabSite> DEMO = List.of(SITE1, SITE2, WITNESS);

  /** Creates {@code count} sites for a dedicated network: data sites first, then witnesses. */
  static List<LabSite> forNetwork(int count, int dataSiteCount) {
    IntFunction<String> label =
        i -> i > dataSiteCount ? "witness" + (i - dataSiteCount) : "site" + i;
    String subnetPrefix = "198.51.100.";
    return IntStream.rangeClosed(1, count)
        .mapToObj(
            i ->
                new LabSite(
                    label.apply(i),
                    i,
                    i > dataSiteCount,
                    subnetPrefix + i,
                    subnetPrefix + (100 + i)))
        .toList();
  }

  /**
   * Returns a copy in another /24 network.
   *
   * @param subnetPrefix the first three octets with a trailing dot
   */
  public LabSite inSubnet(String subnetPrefix) {
    return new LabSite(
        label, number, witness, subnetPrefix + number, subnetPrefix + (100 + number));
  }

  /** The internal address of the site's edge router. Other sites reach it over the private link. */
  public String edge() {
    return NamespaceNetwork.edgeAddress(address);
  }

  /** The public address of the edge router. Other sites reach it over both sites' uplinks. */
  public String publicAddress() {
    return NamespaceNetwork.publicAddress(address);
  }

  /** Returns the {@code server_id} of the site's first server. */
  public int serverId() {
    return 10 * number + 1;
  }

  public List<ProcessKind> processKinds() {
    return witness ? List.of(ProcessKind.NODE) : List.of(ProcessKind.values());
  }

  /** Returns the addresses of the site's servers, starting with the site's own address. */
  List<String> serverAddresses(int count) {
    String subnetPrefix = address.substring(0, address.lastIndexOf('.') + 1);
    // Outside loopback, adjacent addresses belong to other sites.
    int step = address.startsWith("127.") ? 1 : 10;
    return IntStream.range(0, count)
        .mapToObj(i -> subnetPrefix + (lastByte(address) + i * step))
        .toList();
  }

  static int lastByte(String address) {
    return Integer.parseInt(address.substring(address.lastIndexOf('.') + 1));
  }

  @Override
  public String toString() {
    return label;
  }
}
