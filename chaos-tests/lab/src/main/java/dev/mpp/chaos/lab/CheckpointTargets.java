package dev.mpp.chaos.lab;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpHandlers;
import com.sun.net.httpserver.HttpServer;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.LocalPorts;
import dev.mpp.chaos.process.TcpForwarder;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The HTTP and TCP servers that the nodes' checkpoints probe. Thread-safe. */
final class CheckpointTargets implements AutoCloseable {
  private final LabPorts ports;
  private final Map<String, Runnable> stopActions = new HashMap<>();

  CheckpointTargets(LabPorts ports) {
    this.ports = ports;
  }

  /** Starts both servers in the calling thread's network namespace, unless they are running. */
  synchronized void start(String address) {
    if (stopActions.containsKey(address)) {
      return;
    }
    try {
      HttpServer http =
          HttpServer.create(new InetSocketAddress(address, ports.checkpointHttp()), 16);
      stopActions.put(address, () -> http.stop(0));
      http.setExecutor(Thread::startVirtualThread);
      http.createContext("/", HttpHandlers.of(200, new Headers(), "here\n"));
      http.start();
      ServerSocket listener = LocalPorts.listen(address, ports.checkpointTcp(), 50);
      TcpForwarder tcp = new TcpForwarder(listener, Optional::empty, Duration.ZERO);
      stopActions.put(
          address,
          () -> {
            http.stop(0);
            tcp.close();
          });
    } catch (IOException e) {
      stop(address);
      throw new LabException(
          "cannot start the checkpoint targets at " + address + ": " + e.getMessage());
    }
  }

  /** Stops the servers at this address, if any, so that probes are refused. */
  synchronized void stop(String address) {
    Optional.ofNullable(stopActions.remove(address)).ifPresent(Runnable::run);
  }

  @Override
  public synchronized void close() {
    List.copyOf(stopActions.keySet()).forEach(this::stop);
  }
}
