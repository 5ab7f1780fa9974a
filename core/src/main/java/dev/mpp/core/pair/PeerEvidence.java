package dev.mpp.core.pair;

import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.pair.Target.Answer;
import dev.mpp.core.pair.Target.Kind;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Whether the peer's site is gone as far as this site can find out. There are two proofs; each has
 * to hold without a break for as long as a holder that lost the world needs to stand down:
 *
 * <pre>
 * DARK    no address of the peer answers, and an independent path is among those that did
 *         while the peer was heard
 * FENCED  every server of its pool was fenced from here and read back
 * </pre>
 *
 * All other addresses may be routed over the inter-site link. Their answers prevent a takeover, but
 * their silence proves nothing (rule P11 in docs/safety.md).
 *
 * <p>A refused connection proves neither: the host is up, or a firewall answers for a server that
 * takes writes. A server that is writable is a sign of life: its dead-man would have fenced it had
 * its MPP died.
 */
final class PeerEvidence {
  private static final long NEVER = LeaseClock.NEVER;

  /**
   * An independent path is broken after this many unanswered probes while the peer is heard. Fewer
   * would prevent the takeover from a site whose router loses power before its hosts do.
   */
  private static final int BROKEN_PATH_PROBES = 4;

  /** Verdict; the sentence says what is missing, or what proves it. */
  record Verdict(boolean gone, String sentence) {}

  private static final class Seen {
    private final Target target;
    private @Nullable Answer last;
    private long silentSince = NEVER;
    private long safeSince = NEVER;
    private long answeredAt = NEVER;
    private int missesWhilePeerHeard;

    Seen(Target target) {
      this.target = target;
    }
  }

  private final List<Seen> seen;
  private final List<Seen> independentPaths;
  private final Set<String> answered;
  private final long fresh;
  private long lookedAt = NEVER;

  /**
   * @param fresh an older look proves nothing, nor does a longer pause between two
   */
  PeerEvidence(List<Target> targets, Set<String> answeredBefore, long fresh) {
    this.seen = targets.stream().map(Seen::new).toList();
    this.independentPaths =
        seen.stream().filter(s -> s.target.kind() == Kind.INDEPENDENT_PATH).toList();
    this.answered = new HashSet<>(answeredBefore);
    this.fresh = fresh;
  }

  /** What answered while the peer was heard. */
  Set<String> answered() {
    return Set.copyOf(answered);
  }

  /**
   * @param heard whether the peer is heard at the time: what answers then is what can fall silent
   * @return whether {@link #answered} changed
   */
  boolean looked(long startedAt, Map<Target, Answer> answers, boolean heard) {
    // Nobody looked for a while: what was seen before says nothing about the time between.
    boolean anew = lookedAt == NEVER || startedAt - lookedAt > fresh;
    boolean changed = false;
    lookedAt = Math.max(lookedAt, startedAt);
    for (Seen s : seen) {
      Answer a = answers.get(s.target);
      if (anew) {
        s.silentSince = NEVER;
        s.safeSince = NEVER;
      }
      if (a != null) {
        s.last = a;
        s.answeredAt = a == Answer.SILENT ? s.answeredAt : startedAt;
        s.silentSince = LeaseClock.since(a == Answer.SILENT, s.silentSince, startedAt);
        s.safeSince = LeaseClock.since(a == Answer.FENCED, s.safeSince, startedAt);
        if (heard && a != Answer.SILENT) {
          changed |= answered.add(key(s.target));
          s.missesWhilePeerHeard = 0;
        } else if (heard && s.target.kind() == Kind.INDEPENDENT_PATH) {
          s.missesWhilePeerHeard++;
          if (s.missesWhilePeerHeard >= BROKEN_PATH_PROBES) {
            changed |= answered.remove(key(s.target));
          }
        }
      }
    }
    return changed;
  }

  /** Whether independent paths are configured and all of them are broken. */
  boolean areIndependentPathsDown() {
    return !independentPaths.isEmpty()
        && independentPaths.stream().allMatch(s -> s.missesWhilePeerHeard >= BROKEN_PATH_PROBES);
  }

  static String key(Target t) {
    return t.kind() + " " + t.address();
  }

  /**
   * @param silentSince when the peer was heard last, or this site saw too little to judge
   * @param hold how long the proof has to hold
   */
  Verdict judge(ServiceName service, long silentSince, long hold, long now) {
    if (lookedAt == NEVER || now - lookedAt > fresh || lookedAt - silentSince < 0) {
      return no("its addresses were not tried since it fell silent");
    }
    List<Seen> mine =
        seen.stream().filter(s -> s.target.service().orElse(service).equals(service)).toList();
    Verdict fenced = fenced(mine, silentSince, hold, now);
    if (fenced.gone()) {
      return fenced;
    }
    Verdict dark = dark(mine, silentSince, hold, now);
    return dark.gone() || fenced.sentence().isEmpty()
        ? dark
        : no(dark.sentence() + "; " + fenced.sentence());
  }

  private static Verdict fenced(List<Seen> mine, long silent, long hold, long now) {
    List<Seen> servers = mine.stream().filter(s -> s.target.kind() == Kind.MYSQL).toList();
    long since = silent;
    for (Seen s : servers) {
      if (s.last == Answer.WRITABLE) {
        return no(s.target.shown() + " is writable, so its dead-man is held: MPP is alive there");
      }
      if (s.safeSince == NEVER) {
        return no("");
      }
      since = Math.max(since, s.safeSince);
    }
    return servers.isEmpty()
        ? no("")
        : lasting("every server of its pool is fenced", since, hold, now);
  }

  private static Verdict no(String why) {
    return new Verdict(false, why);
  }

  private Verdict dark(List<Seen> mine, long silent, long hold, long now) {
    long since = silent;
    boolean any = false;
    for (Seen s : mine) {
      Target t = s.target;
      if (s.last != null && s.silentSince == NEVER) {
        return no(
            t.shown()
                + (s.last == Answer.REFUSED ? " refuses (its host, or a firewall)" : " answers"));
      }
      // Servers are tried only while the peer is silent: their answers are signs of life, too.
      boolean known = answered.contains(key(t));
      if (s.silentSince != NEVER && (known || s.answeredAt >= silent)) {
        any |= known && t.kind() == Kind.INDEPENDENT_PATH;
        since = Math.max(since, s.silentSince);
      }
    }
    return any
        ? lasting("none of its addresses answers", since, hold, now)
        : no(
            independentPaths.isEmpty()
                ? "no independent path to it is configured, so only the inter-site link may have failed"
                : "its independent paths did not answer while it was up, so their silence proves nothing");
  }

  private static Verdict lasting(String what, long since, long hold, long now) {
    return now - since >= hold
        ? new Verdict(true, what)
        : no(what + ", but that has to last " + (hold + 999_999_999L) / 1_000_000_000L + " s");
  }
}
