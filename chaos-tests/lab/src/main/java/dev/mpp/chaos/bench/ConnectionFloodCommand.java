package dev.mpp.chaos.bench;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabOptions;
import dev.mpp.chaos.lab.LabPorts;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.lab.LabTopology;
import dev.mpp.chaos.lab.ResultTable;
import dev.mpp.chaos.lab.ScrapedMetrics;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.LabNode.Program;
import dev.mpp.chaos.process.NetworkContext;
import dev.mpp.chaos.process.UncheckedIo;
import dev.mpp.chaos.process.Waits;
import java.io.File;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The {@code ./mpp chaos idle-connections} command. Checks that a node withstands floods of
 * unauthenticated connections.
 */
@Command(
    name = "idle-connections",
    mixinStandardHelpOptions = true,
    description = {
      "Flood each port of the ACTIVE site in turn with thousands of connections"
          + " from another host. Health checks must keep responding, and the site must"
          + " stay ACTIVE.",
      "Exit status 1 if a check failed or the role was lost."
    })
public final class ConnectionFloodCommand implements Callable<Integer> {
  /** Longer than a lease, so that blocked renewals would lose it. */
  private static final Duration HOLD_DURATION = Duration.ofSeconds(10);

  private static final int MAX_PENDING_CONNECTS = 200;

  @Option(names = "--idle", description = "Idle connections per port (default: 20000)")
  private int idle = 20_000;

  @Option(
      names = "--slow",
      description = "Additional connections that send one byte per second (default: 1000)")
  private int slow = 1_000;

  private boolean passed = true;

  @Override
  public Integer call() {
    if (idle < 0 || slow < 0 || idle + slow == 0) {
      throw new LabException("--idle and --slow must not be negative");
    }
    Program node = Program.installed(List.of());
    try (Lab lab = Lab.inNamespaces(LabTopology.ofSites(3), Optional.empty(), _ -> node)) {
      LabSite site = lab.awaitReady();
      LabOptions.STDOUT.printf(
          "%s is ACTIVE; at each port %,d idle connections and %,d slow ones%n%n",
          site, idle, slow);
      List<ObjectNode> rows =
          List.of(
              floodPort(lab, site, "exchange", LabPorts.DEFAULT.exchange()),
                  floodPort(lab, site, "lease-store", LabPorts.DEFAULT.leaseStore()),
              floodPort(lab, site, "http", LabPorts.DEFAULT.http()),
                  floodPort(lab, site, "dns", LabPorts.DEFAULT.dns()));
      LabOptions.STDOUT.println(ResultTable.format(rows));
      return passed ? 0 : 1;
    }
  }

  /**
   * Floods one port and returns the connection counts and the results of concurrent health checks.
   */
  private ObjectNode floodPort(Lab lab, LabSite site, String name, int port) {
    lab.console().log("flooding the " + name + " port");
    Flooder flooder = new Flooder();
    InetSocketAddress target = new InetSocketAddress(site.address(), port);
    NetworkContext remoteHost = lab.hostOf(lab.sites().getLast()).network();
    Supplier<Integer> hold =
        () -> remoteHost.runInside(() -> UncheckedIo.get(() -> flooder.hold(target)));
    CompletableFuture<Integer> stillOpen = CompletableFuture.supplyAsync(hold, UncheckedIo.THREADS);
    File fdDirectory = new File("/proc/" + lab.node(site).running().orElseThrow().pid(), "fd");
    List<Optional<ScrapedMetrics>> checks = new ArrayList<>();
    long slowestMillis = 0;
    int files = 0;
    while (!stillOpen.isDone()) {
      files = Math.max(files, Objects.requireNonNullElse(fdDirectory.list(), new String[0]).length);
      long startNanos = System.nanoTime();
      checks.add(lab.metrics(site));
      slowestMillis = Math.max(slowestMillis, Waits.millisSince(startNanos));
      Waits.pause(Duration.ofMillis(200));
    }
    List<ScrapedMetrics> answers = checks.stream().flatMap(Optional::stream).toList();
    long withoutRole = answers.stream().filter(g -> g.sum("mpp_service_holding") == 0).count();
    passed &= answers.size() == checks.size() && withoutRole == 0;
    ObjectNode row = ResultTable.row("port", name).put("opened", flooder.opened);
    row.put("peak open", flooder.peakOpen).put("open at end", stillOpen.join());
    row.put("checks", checks.size()).put("failed", checks.size() - answers.size());
    return row.put("not ACTIVE", withoutRole)
        .put("slowest ms", slowestMillis)
        .put("open files", files);
  }

  /**
   * Opens connections to one port and holds them until the node closes them. Most are idle; the
   * others send one byte per second.
   */
  private final class Flooder {
    private final List<SocketChannel> slowChannels = new ArrayList<>();
    private long lastWriteNanos = System.nanoTime();
    private int connecting;
    private int opened;
    private int ended;
    private int peakOpen;

    /**
     * Runs the flood from the current thread's network namespace and returns the number of
     * connections still open at the end.
     *
     * @throws IOException if this process runs out of file descriptors
     */
    int hold(InetSocketAddress target) throws IOException {
      Selector selector = Selector.open();
      try {
        for (int i = 0; i < idle + slow; i++) {
          while (connecting >= MAX_PENDING_CONNECTS) {
            pollSelector(selector);
          }
          SocketChannel channel = SocketChannel.open();
          // Slow ones are spread among the others.
          boolean isSlow = slow > 0 && i % ((idle + slow) / slow) == 0;
          channel.configureBlocking(false).register(selector, SelectionKey.OP_CONNECT, isSlow);
          channel.connect(target);
          connecting++;
        }
        for (long startNanos = System.nanoTime();
            System.nanoTime() - startNanos < HOLD_DURATION.toNanos(); ) {
          pollSelector(selector);
        }
        return opened - ended;
      } finally {
        List.copyOf(selector.keys()).forEach(key -> UncheckedIo.tryRun(key.channel()::close));
        selector.close();
      }
    }

    private void pollSelector(Selector selector) throws IOException {
      selector.select(this::onReady, 100);
      peakOpen = Math.max(peakOpen, opened - ended);
      if (Waits.secondsSince(lastWriteNanos) > 1) {
        lastWriteNanos = System.nanoTime();
        slowChannels.removeIf(
            channel -> !UncheckedIo.tryRun(() -> channel.write(ByteBuffer.wrap(new byte[] {'P'}))));
      }
    }

    private void onReady(SelectionKey key) {
      SocketChannel channel = (SocketChannel) key.channel();
      boolean connects = key.isConnectable();
      try {
        if (connects) {
          connecting--;
          channel.finishConnect();
          opened++;
          key.interestOps(SelectionKey.OP_READ);
          if (Boolean.TRUE.equals(key.attachment())) {
            slowChannels.add(channel);
          }
        } else if (channel.read(ByteBuffer.allocate(1024)) < 0) {
          throw new IOException("closed");
        }
      } catch (IOException gone) {
        ended += connects ? 0 : 1;
        UncheckedIo.tryRun(channel::close);
      }
    }
  }
}
