package dev.mpp.chaos.lab;

import dev.mpp.chaos.process.LabException;

/** The ports of a deployment, the same at every address. */
public record LabPorts(int mysql, int dns, int exchange, int checkpointHttp) {
  /** The standard ports, for a dedicated network. */
  public static final LabPorts DEFAULT = new LabPorts(3_306, 53, 7_400, 8_081);

  /**
   * Returns the demo's loopback ports.
   *
   * @param offset added to every port to avoid conflicts; 0 to 40000
   */
  public static LabPorts demo(int offset) {
    if (offset < 0 || offset > 40_000) {
      throw new LabException("--port-offset " + offset + " is not in 0..40000");
    }
    return new LabPorts(13_306 + offset, 15_353 + offset, 17_400 + offset, 18_081 + offset);
  }

  /** Returns the port for Raft traffic. */
  public int leaseStore() {
    return exchange + 1;
  }

  /** Returns the port of the operator API. */
  public int operator() {
    return exchange + 2;
  }

  public int http() {
    return exchange + 80;
  }

  /** Returns the read port of the demo's router, whose write port is that of the servers. */
  public int routerReads() {
    return mysql + 1;
  }

  /** Returns the ports on which every node listens. */
  public int[] nodePorts() {
    return new int[] {exchange, leaseStore(), operator(), http()};
  }

  /** Returns the port of the TCP checkpoint targets. */
  public int checkpointTcp() {
    return checkpointHttp + 1;
  }
}
