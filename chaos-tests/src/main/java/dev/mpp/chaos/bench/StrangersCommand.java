package dev.mpp.chaos.bench;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mpp.chaos.lab.Gauges;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabOptions;
import dev.mpp.chaos.lab.Ports;
import dev.mpp.chaos.lab.Production;
import dev.mpp.chaos.lab.Site;
import dev.mpp.chaos.lab.Table;
import dev.mpp.chaos.process.Deadline;
import dev.mpp.chaos.process.Entrance;
import dev.mpp.chaos.process.Io;
import dev.mpp.chaos.process.Mpp.Program;
import dev.mpp.chaos.process.Trouble;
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

/** {@code ./mpp chaos strangers}. */
@Command(
    name = "strangers",
    mixinStandardHelpOptions = true,
    description = {
      "Holds thousands of connections at each port of the ACTIVE site, one port after the other,"
          + " from another host: checks must answer, and the site must keep its role.",
      "Exit status 1 if a check failed or the role was lost."
    })
public final class StrangersCommand implements Callable<Integer> {
  /** Longer than a lease: without renewals the role would be gone. */
  private static final Duration HELD = Duration.ofSeconds(10);

  /** Connections that are being made. */
  private static final int AT_ONCE = 200;

  @Option(
      names = "--idle",
      description = "connections that say nothing, at each port (default: 20000)")
  private int idle = 20_000;

  @Option(
      names = "--slow",
      description = "connections that send one byte a second, beside them (default: 1000)")
  private int slow = 1_000;

  private boolean good = true;

  @Override
  public Integer call() {
    if (idle < 0 || slow < 0 || idle + slow == 0) {
      throw new Trouble("--idle and --slow are numbers of connections");
    }
    Program node = Program.installed(List.of());
    try (Lab lab = Lab.inNamespaces(Production.network(3), Optional.empty(), _ -> node)) {
      Site site = lab.ready();
      LabOptions.ANSWER.printf(
          "%s is ACTIVE; at each port %,d idle connections and %,d slow ones%n%n",
          site, idle, slow);
      List<ObjectNode> rows =
          List.of(
              besiege(lab, site, "exchange", Ports.USUAL.exchange()),
                  besiege(lab, site, "ledger", Ports.USUAL.ledger()),
              besiege(lab, site, "http", Ports.USUAL.http()),
                  besiege(lab, site, "dns", Ports.USUAL.dns()));
      LabOptions.ANSWER.println(Table.text(rows));
      return good ? 0 : 1;
    }
  }

  /** What the strangers got at one port, and what the site's checks were like meanwhile. */
  private ObjectNode besiege(Lab lab, Site site, String name, int port) {
    lab.console().say("strangers at the port of " + name);
    Strangers strangers = new Strangers();
    InetSocketAddress target = new InetSocketAddress(site.address(), port);
    Entrance far = lab.place(lab.sites().getLast()).entrance();
    Supplier<Integer> hold = () -> far.inside(() -> Io.get(() -> strangers.hold(target)));
    CompletableFuture<Integer> left = CompletableFuture.supplyAsync(hold, Io.THREADS);
    File open = new File("/proc/" + lab.node(site).running().orElseThrow().pid(), "fd");
    List<Optional<Gauges>> checks = new ArrayList<>();
    long slowest = 0;
    int files = 0;
    while (!left.isDone()) {
      files = Math.max(files, Objects.requireNonNullElse(open.list(), new String[0]).length);
      long asked = System.nanoTime();
      checks.add(lab.gauges(site));
      slowest = Math.max(slowest, Deadline.millisSince(asked));
      Deadline.pause(Duration.ofMillis(200));
    }
    List<Gauges> answers = checks.stream().flatMap(Optional::stream).toList();
    long withoutRole = answers.stream().filter(g -> g.sum("mpp_service_holding") == 0).count();
    good &= answers.size() == checks.size() && withoutRole == 0;
    ObjectNode row = Table.row("port", name).put("opened", strangers.opened);
    row.put("held at most", strangers.most).put("at the end", left.join());
    row.put("checks", checks.size()).put("failed", checks.size() - answers.size());
    return row.put("without role", withoutRole)
        .put("slowest ms", slowest)
        .put("MPP's files", files);
  }

  /**
   * Opens connections to one port and holds each until the other end hangs up. Most of them say
   * nothing, the others one byte a second.
   */
  private final class Strangers {
    private final List<SocketChannel> talking = new ArrayList<>();
    private long spoke = System.nanoTime();
    private int connecting;
    private int opened;
    private int ended;
    private int most;

    /**
     * Blocks; by this thread's own network. Returns how many were held at the end.
     *
     * @throws IOException when this process has no more files
     */
    int hold(InetSocketAddress target) throws IOException {
      Selector held = Selector.open();
      try {
        for (int i = 0; i < idle + slow; i++) {
          while (connecting >= AT_ONCE) {
            look(held);
          }
          SocketChannel channel = SocketChannel.open();
          // Slow ones are spread among the others.
          boolean talks = slow > 0 && i % ((idle + slow) / slow) == 0;
          channel.configureBlocking(false).register(held, SelectionKey.OP_CONNECT, talks);
          channel.connect(target);
          connecting++;
        }
        for (long begun = System.nanoTime(); System.nanoTime() - begun < HELD.toNanos(); ) {
          look(held);
        }
        return opened - ended;
      } finally {
        List.copyOf(held.keys()).forEach(key -> Io.quietly(key.channel()::close));
        held.close();
      }
    }

    private void look(Selector held) throws IOException {
      held.select(this::ready, 100);
      most = Math.max(most, opened - ended);
      if (Deadline.secondsSince(spoke) > 1) {
        spoke = System.nanoTime();
        talking.removeIf(one -> !Io.quietly(() -> one.write(ByteBuffer.wrap(new byte[] {'P'}))));
      }
    }

    private void ready(SelectionKey key) {
      SocketChannel channel = (SocketChannel) key.channel();
      boolean connects = key.isConnectable();
      try {
        if (connects) {
          connecting--;
          channel.finishConnect();
          opened++;
          key.interestOps(SelectionKey.OP_READ);
          if (Boolean.TRUE.equals(key.attachment())) {
            talking.add(channel);
          }
        } else if (channel.read(ByteBuffer.allocate(1024)) < 0) {
          throw new IOException("hung up");
        }
      } catch (IOException gone) {
        ended += connects ? 0 : 1;
        Io.quietly(channel::close);
      }
    }
  }
}
