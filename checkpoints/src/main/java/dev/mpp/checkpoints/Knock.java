package dev.mpp.checkpoints;

import dev.mpp.checkpoints.KernelSocket.Failure;
import dev.mpp.checkpoints.KernelSocket.Kind;
import dev.mpp.core.pair.Target.Answer;
import dev.mpp.core.reach.CheckpointSpec;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/**
 * Whether anything is left at an address; a {@link Probe} asks whether it is well. Silence is that
 * nothing comes back, or that a router, this host among them, has no way there. Java's sockets
 * cannot tell that from a firewall's rejection: both are "no route to host". Thread-safe.
 */
public final class Knock {
  private static final Duration WITHIN = Duration.ofSeconds(1);
  private static final Duration LOOKS = Duration.ofMillis(10);
  private static final Resolver NAMES = Resolver.platform();

  /** errno(3) at once: a blackhole route, no such addresses here (two), no route (two). */
  private static final Set<Integer> NO_WAY = Set.of(22, 97, 99, 101, 113);

  private Knock() {}

  /** At a TCP port; takes two seconds at most. What fails on this host counts as an answer. */
  public static Answer at(String host, int port) throws InterruptedException {
    return knock(host, port, Kind.TCP, _ -> new byte[0]);
  }

  /** The same in the way of a checkpoint; a wrong answer is an answer. */
  public static Answer at(CheckpointSpec spec) throws InterruptedException {
    return switch (spec.method()) {
      case DNS ->
          knock(spec.host(), spec.port(), Kind.UDP, _ -> new DnsQuery(spec).query().toWire());
      case ICMP -> knock(spec.host(), 0, Kind.ICMP, address -> new IcmpEcho(address).request());
      default -> at(spec.host(), spec.port());
    };
  }

  private interface Question {
    byte[] to(InetAddress address) throws IOException;
  }

  private static Answer knock(String host, int port, Kind kind, Question question)
      throws InterruptedException {
    try {
      List<InetAddress> all = NAMES.resolve(host, WITHIN);
      Answer answer = Answer.SILENT;
      for (int i = 0; i < all.size() && answer == Answer.SILENT; i++) {
        answer = knock(all.get(i), port, kind, question, WITHIN.dividedBy(all.size()));
      }
      return answer;
    } catch (IOException e) {
      return Answer.ANSWERED;
    }
  }

  private static Answer knock(
      InetAddress address, int port, Kind kind, Question question, Duration within)
      throws IOException, InterruptedException {
    try (KernelSocket socket = KernelSocket.open(kind, address, port, true)) {
      byte[] message = question.to(address);
      Deadline end = Deadline.in(within);
      boolean quiet = true;
      try {
        boolean sent = false;
        for (boolean last = false; !last; Thread.sleep(LOOKS)) {
          last = end.passed();
          sent = sent || socket.send(message);
          if (sent && (kind == Kind.TCP || socket.receive().length > 0)) {
            return Answer.ANSWERED;
          }
        }
      } catch (Failure e) {
        quiet = false;
      }
      // An error that comes while connect(2) still runs is kept, and ends nothing.
      return socket.lostOnTheWayTo(address).orElse(quiet) ? Answer.SILENT : Answer.REFUSED;
    } catch (Failure e) {
      return NO_WAY.contains(e.errno) && noWayTo(address) ? Answer.SILENT : Answer.ANSWERED;
    }
  }

  /** Asked with UDP, which sends nothing: TCP says the same when it has no port left. */
  private static boolean noWayTo(InetAddress address) throws IOException {
    try (var _ = KernelSocket.open(Kind.UDP, address, 1, false)) {
      return false;
    } catch (Failure e) {
      return NO_WAY.contains(e.errno);
    }
  }
}
