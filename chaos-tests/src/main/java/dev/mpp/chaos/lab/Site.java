package dev.mpp.chaos.lab;

import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * One site of a deployment.
 *
 * @param label as the configuration spells it
 * @param number from 1
 * @param witness has a vote and no server
 * @param inside address of its own targets of checkpoints
 */
public record Site(String label, int number, boolean witness, String address, String inside) {
  /** Those of the demo. */
  public static final Site SITE1 = new Site("site1", 1, false, "127.0.1.1", "127.0.1.9");

  public static final Site SITE2 = new Site("site2", 2, false, "127.0.2.1", "127.0.2.9");
  public static final Site WITNESS = new Site("witness", 3, true, "127.0.3.1", "127.0.3.9");
  public static final List<Site> DEMO = List.of(SITE1, SITE2, WITNESS);

  /** So many data sites, and the rest witnesses, in a network of their own. */
  static List<Site> network(int count, int data) {
    IntFunction<String> label = i -> i > data ? "witness" + (i - data) : "site" + i;
    String net = "198.51.100.";
    return IntStream.rangeClosed(1, count)
        .mapToObj(i -> new Site(label.apply(i), i, i > data, net + i, net + (100 + i)))
        .toList();
  }

  /**
   * The same in another network.
   *
   * @param net its addresses without their last byte
   */
  public Site in(String net) {
    return new Site(label, number, witness, net + number, net + (100 + number));
  }

  /** The internal address of the site's edge router. Other sites reach it over the private link. */
  public String edge() {
    return Network.edgeAddress(address);
  }

  /** The public address of the edge router. Other sites reach it over both sites' uplinks. */
  public String publicAddress() {
    return Network.publicAddress(address);
  }

  /** Of its first server. */
  public int serverId() {
    return 10 * number + 1;
  }

  /** What runs there. */
  public List<Part> parts() {
    return witness ? List.of(Part.NODE) : List.of(Part.values());
  }

  /** Addresses of that many servers; the first is its own. */
  List<String> servers(int count) {
    String net = address.substring(0, address.lastIndexOf('.') + 1);
    int step = address.startsWith("127.") ? 1 : 10; // elsewhere the next ones are other sites
    return IntStream.range(0, count).mapToObj(i -> net + (lastByte(address) + i * step)).toList();
  }

  static int lastByte(String address) {
    return Integer.parseInt(address.substring(address.lastIndexOf('.') + 1));
  }

  @Override
  public String toString() {
    return label;
  }
}
