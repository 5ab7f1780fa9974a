package dev.mpp.core.pair;

import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LedgerCommand;
import dev.mpp.core.lease.LedgerOutcome;
import dev.mpp.core.lease.LedgerState;
import dev.mpp.core.lease.Origin;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.pair.PairMessage.Copy;
import dev.mpp.core.pair.PairStored.Ordered;
import dev.mpp.core.pair.Register.Version;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One side of the ledger of two sites, or that of a site alone. Inputs in, outputs out; it reads no
 * clock and does no I/O. Confined to one thread.
 *
 * <p>Each service is a register with one owner, which alone puts its commands in order. A command
 * is committed when the peer has acknowledged it, on disk for all but renewals; or, the peer not
 * acknowledging for a while, when the owner may go on alone:
 *
 * <pre>
 * who                       commits without its peer
 * the owner                 while its reach is sufficient, and was without a break longer than a
 *                           lease since it last had all that the peer knew ({@link #stands})
 * the other, or the owner   a claim only: after long silence on every way, with sufficient reach
 * after such a break or a   and a proof that the peer is gone ({@link PeerEvidence}), or forced by
 * restart                   an operator. It owns the register from then on
 * a site without a peer     what is on its disk, and renewals at once
 * </pre>
 *
 * <p>Copies are ordered by {@link Version}. Whoever learns of a higher one adopts it, whatever it
 * believed before: when the two meet again, the higher epoch wins; but see {@link #outbid}.
 */
public final class PairLedger {
  /**
   * Epochs that a claim without the peer leaves out for each second since the two met: the peer may
   * have opened some alone, and none of them may win when they meet again. A role cannot change
   * more often than that, and of two sites that were alone in turn the later one leaves out more.
   */
  static final long LEFT_OUT_PER_SECOND = 10;

  /** And for an operator's word: it has to win over whatever the site that is gone did before. */
  private static final long LEFT_OUT_BY_FORCE = 1_000_000;

  /** More than a site changes while a message is on its way. */
  private static final long LEFT_OUT_AFTER_RESTART = 1_000;

  static final long SECOND = 1_000_000_000L;

  /** Between two looks at the peer's addresses while it is heard, and while it is silent. */
  private static final long LOOK_CALM = 10 * SECOND;

  private static final long LOOK_SILENT = SECOND;
  private static final long FORCED_FOR = 60 * SECOND;
  private static final int MESSAGES = 64;
  private static final int ANSWERS = 256;
  private static final int RUNS = 8;

  private static final String EARLIER =
      " has the ledger of an earlier time, which would undo what was written here since: stop MPP"
          + " there, move the folder ledger out of its data-dir, and start it with --bootstrap";

  private final PairConfig config;
  private final PairTiming timing;
  private final PeerEvidence evidence;
  private final long startedAt;

  // What this site knows.
  private final Map<ServiceName, Register> registers;
  private final Map<SiteId, Ordered> orders;

  /** What the registers say together, commands included that are not committed yet. */
  private LedgerState ahead;

  /** What was told to the controller. */
  private LedgerState view;

  private PairStored disk;
  private @Nullable PairStored writing;
  private boolean dirty;

  /** Whether it ever had all that the peer knew; and whether since this process began. */
  private boolean met;

  private boolean metNow;

  /** See {@link PairStored#lone}; and whether the peer's last message was of an earlier ledger. */
  private boolean lone;

  private boolean earlier;

  // Commands on their way.
  private final Deque<Waiting> waiting = new ArrayDeque<>();
  private final List<Tentative> tentative = new ArrayList<>();
  private final List<Marker> markers = new ArrayList<>();

  /** What the peer has granted to this site, and is not on disk here yet. */
  private final Map<ServiceName, Register> adopted = new LinkedHashMap<>();

  /** Services in which this process has put a change in order. */
  private final Set<ServiceName> ordered = new HashSet<>();

  // Leases and roles.
  /** Until when a lease that was agreed may run, at the latest. */
  private final Map<ServiceName, Long> heldUntil = new HashMap<>();

  /** Until when a lease of this site may run that a higher epoch of the peer has ended. */
  private final Map<ServiceName, Long> displaced = new HashMap<>();

  /** When a role was taken without the peer that does not know of it yet. */
  private final Map<ServiceName, Long> tookAt = new HashMap<>();

  /** The epochs, when the two met last, of what was opened since. */
  private final Map<ServiceName, Long> opened = new HashMap<>();

  private final Map<ServiceName, Forced> forced = new HashMap<>();

  // How far this site sees.
  /** By which run of a checkpoint the reach here is sufficient. */
  private Map<ServiceName, Long> seenAt = Map.of();

  /** Since when without a break every run has succeeded. */
  private final Map<ServiceName, Long> clearSince = new HashMap<>();

  /** When it stood last without its peer's word, as the truth about what it owns. */
  private final Map<ServiceName, Long> stoodAt = new HashMap<>();

  /** When the next of these runs is too old. */
  private long staleAt = PairInput.Reaches.ALWAYS;

  // Messages.
  /** The peer's incarnation, empty before it was heard. */
  private String peer = "";

  private final Map<Long, Sent> sent = bounded(MESSAGES);
  private final Map<Long, List<Copy>> received = bounded(MESSAGES);
  private final Map<String, Long> newest = bounded(RUNS);

  /** What the peer is known to have. */
  private final Map<ServiceName, Version> acked = new HashMap<>();

  /** Services of which the peer acknowledged nothing in its last message. */
  private Set<ServiceName> withheld = Set.of();

  private final Map<Origin, Answered> answers = bounded(ANSWERS);

  /** The peer's commands that wait for an answer; and own ones that it was sent. */
  private List<Origin> current = List.of();

  private Set<Long> asked = Set.of();
  private long sequence;
  private long highestAcked;
  private long heardAt;

  /** The same without views. */
  private long messageAt;

  /** When the last message came that was acknowledged: on that the peer may count. */
  private long vouchedAt;

  /** Until then none is: a peer that hears nothing, and is heard, would count on it for ever. */
  private long muteUntil;

  /** When the last message was sent that the peer is known to have got. */
  private long provenAt;

  private long lastSend = LeaseClock.NEVER;
  private long lastLook = LeaseClock.NEVER;
  private boolean looking;

  /** The peer gets a message now, not with the next heartbeat; and one that it has to answer. */
  private boolean sends;

  private boolean asks;
  private @Nullable PairSnapshot snapshot;
  private List<PairOutput> out = new ArrayList<>();

  /** An own proposal that is not in order yet. */
  private record Waiting(LedgerCommand command, long since) {}

  /**
   * A command that this site put in order as the owner and that is not committed yet.
   *
   * @param at when it put it in order
   * @param after the registers it changed, as it left them; those committed already are taken out
   */
  private record Tentative(LedgerCommand command, long at, Map<ServiceName, Register> after) {
    Tentative(LedgerCommand command, long at, List<Register> after) {
      this(command, at, new TreeMap<>());
      after.forEach(r -> this.after.put(r.service(), r));
    }
  }

  /**
   * An own command that changed nothing: it is told once this replica is proved fresh.
   *
   * @param message number of the first message that was sent after it
   */
  private record Marker(LedgerCommand command, LedgerOutcome outcome, long message, long since) {}

  /** What the peer gets to hear, once {@code after} is on disk. */
  private record Answered(LedgerOutcome outcome, Optional<Register> after) {}

  private record Sent(long at, List<Copy> copies) {}

  private record Forced(Register.Forced by, long until) {}

  /**
   * @param stored what was on disk; {@link PairStored#EMPTY} for a new storage
   */
  public PairLedger(PairConfig config, PairStored stored, long now) {
    this.config = config;
    this.timing = config.timing();
    this.evidence = new PeerEvidence(config.targets(), stored.answered(), 5 * LOOK_SILENT);
    this.startedAt = now;
    this.heardAt = now;
    this.messageAt = now;
    this.vouchedAt = now;
    this.muteUntil = now;
    this.provenAt = now;
    this.registers = new TreeMap<>(stored.registers());
    this.orders = new TreeMap<>(stored.orders());
    this.disk = stored;
    this.met = stored.met();
    this.lone = stored.lone();
    this.ahead = stored.state();
    this.view = ahead;
    stored.displaced().forEach(s -> displaced.put(s, now + timing.lease()));
  }

  private static <K, V> Map<K, V> bounded(int most) {
    return new LinkedHashMap<>() {
      @Override
      protected boolean removeEldestEntry(Map.Entry<K, V> eldest) {
        return size() > most;
      }
    };
  }

  /** What the controller knows at the start. */
  public LedgerState view() {
    return view;
  }

  /**
   * Handles one input and everything that is due.
   *
   * @param now monotonic nanoseconds, never less than before
   */
  public List<PairOutput> on(PairInput input, long now) {
    switch (input) {
      case PairInput.Tick t -> {}
      case PairInput.Propose p -> propose(p.command(), now);
      case PairInput.Received r -> received(r.message(), now);
      case PairInput.Heard h -> heardNow(now);
      case PairInput.Persisted p -> persisted();
      case PairInput.Reaches r -> seenAt = r.seenAt();
      case PairInput.Looked l -> {
        looking = false;
        dirty |= evidence.looked(l.startedAt(), l.answers(), heard(now));
      }
      case PairInput.Force f -> {
        if (!heard(now)) { // no word for one that is heard
          Register.Forced by = new Register.Forced(f.by(), f.reason());
          forced.put(f.service(), new Forced(by, now + FORCED_FOR));
        }
      }
    }
    see(now);
    while (takeBack(now)) {
      // Each service may have one, and all of them would be committed next.
    }
    order(now);
    settle(now);
    boolean fresh = !markers.isEmpty() && fresh(now);
    markers.removeIf(m -> told(m, fresh, now));
    persist();
    look(now);
    send(now);
    show(now);
    List<PairOutput> all = out;
    out = new ArrayList<>();
    return all;
  }

  /**
   * Until then ticks change nothing unless something else happens; {@code now} or less while the
   * peer is silent. One tick is owed before the process is suspended: it is the proof that it
   * lived.
   */
  public long dueAt(long now) {
    boolean unwritten = dirty && writing == null;
    if (!heard(now) || !acknowledged(now) || lastSend == LeaseClock.NEVER || unwritten) {
      return now;
    }
    long due = Math.min(staleAt, Math.min(heardAt, provenAt) + timing.alone());
    due = Math.min(due, lastSend + timing.heartbeat());
    if (!looking && !config.targets().isEmpty()) {
      due = Math.min(due, lastLook + LOOK_CALM);
    }
    for (Waiting w : waiting) {
      due = Math.min(due, w.since() + timing.cut() + 1);
    }
    for (Marker m : markers) {
      due = Math.min(due, m.since() + timing.lease() + 1);
    }
    return due;
  }

  // ---- what this site may do ----------------------------------------------------------------

  private boolean heard(long now) {
    return now - heardAt < timing.alone();
  }

  private boolean acknowledged(long now) {
    return !peer.isEmpty() && now - provenAt < timing.alone();
  }

  private SiteId owner(ServiceName service) {
    Register r = registers.get(service);
    return r == null ? config.first() : r.owner();
  }

  /** Whether this site puts the service's commands in order now. */
  private boolean orders(ServiceName service, long now) {
    return owner(service).equals(config.self()) && stands(service, now);
  }

  /**
   * Whether this site's copy is still the truth about what it owns: since it last had all that its
   * peer knew, it must have been in contact or had the reach to go on alone, without a break longer
   * than a lease. After a longer break, a suspended process included, the peer may have taken over.
   */
  private boolean stands(ServiceName service, long now) {
    Long stood = stoodAt.get(service);
    return config.solo()
        || (metNow && now - provenAt <= timing.lease())
        || (stood != null && now - stood <= timing.lease());
  }

  private boolean reaches(ServiceName service, long now) {
    Long at = seenAt.get(service);
    return config.solo() || (at != null && recent(at, timing.reachMaxAge(), now));
  }

  /** Whether it may commit the service's commands without its peer. */
  private boolean alone(ServiceName service, long now) {
    return !acknowledged(now) && orders(service, now) && reaches(service, now);
  }

  /** How far this site sees, forgetting what was seen too long ago. */
  private void see(long now) {
    staleAt = PairInput.Reaches.ALWAYS;
    clearSince.keySet().retainAll(seenAt.keySet());
    seenAt.forEach(
        (s, at) -> {
          boolean clear = recent(at, timing.probeMaxAge(), now);
          if (clear) {
            clearSince.putIfAbsent(s, now);
          } else {
            clearSince.remove(s);
          }
          if (reaches(s, now)) {
            if (stands(s, now)) {
              stoodAt.put(s, now);
            }
            if (at != PairInput.Reaches.ALWAYS) {
              long within = clear ? timing.probeMaxAge() : timing.reachMaxAge();
              staleAt = Math.min(staleAt, at + within + 1);
            }
          }
        });
  }

  private static boolean recent(long at, long within, long now) {
    return at == PairInput.Reaches.ALWAYS || now - at <= within;
  }

  private Optional<Register.Forced> forcedBy(ServiceName service, long now) {
    return Optional.ofNullable(forced.get(service)).filter(f -> now < f.until()).map(Forced::by);
  }

  /** A claim without the peer and without the right of an owner: why not, empty when it may. */
  private Optional<String> claimBlocker(ServiceName service, long now) {
    if (config.solo()) {
      return Optional.empty();
    }
    String other = config.peer().name();
    if (heard(now)) {
      return Optional.of(other + (earlier ? EARLIER : " is heard, but did not agree yet"));
    }
    if (!met) {
      return Optional.of(
          "this site's ledger is new and "
              + other
              + " is silent: it does not know which epochs were used");
    }
    Long sighted = clearSince.get(service);
    if (sighted == null) {
      return Optional.of(
          reaches(service, now)
              ? other + " is silent, and the latest run of a checkpoint failed here"
              : other + " is silent and the reach here is not sufficient");
    }
    if (forcedBy(service, now).isPresent()) {
      return Optional.empty();
    }
    PeerEvidence.Verdict v =
        evidence.judge(service, Math.max(heardAt, sighted), timing.takeover(), now);
    return v.gone()
        ? missing(service, now)
        : Optional.of(other + " is silent, which does not prove that it is gone: " + v.sentence());
  }

  /** Under {@code rpo: zero} a proof is not enough then. */
  private Optional<String> missing(ServiceName service, long now) {
    String why = metNow ? "was alone for too long" : "was not met since this MPP started";
    return Optional.of(
            "%s is gone, but %s: it may have acknowledged writes that are missing here (rpo: zero)"
                .formatted(config.peer(), why))
        .filter(_ -> config.zero().contains(service) && leftBehind(service, now));
  }

  /**
   * Whether the peer may have gone on without this site in sync: it does so only {@link
   * PairTiming#desert} after it acknowledged a message of this site. After a restart no list on
   * disk tells: an operator may have had the peer take over meanwhile. Without {@code rpo: zero}
   * the peer need not be in sync to take over, and opens its server without waiting for this site
   * to hear of it.
   */
  private boolean leftBehind(ServiceName service, long now) {
    LeaseEntry g = ahead.entry(service);
    boolean deserted = now - provenAt >= timing.desert() - timing.lease() / 6;
    boolean opens = g.heldAt(config.peer()) && !g.servedBy().equals(g.holder());
    return !metNow
        || (config.zero().contains(service) ? deserted && peerInSync(g) : deserted || opens);
  }

  /** Whether the peer has every acknowledged write: all have while there is no list. */
  private boolean peerInSync(LeaseEntry entry) {
    return entry.inSync().isEmpty() || entry.inSync().contains(config.peer());
  }

  /**
   * Whether the command, committed without the peer, would take it off the sites that are in sync
   * while it may still rely on being one.
   *
   * @param before the entry that the command meets
   */
  private boolean dropsPeerFromInSync(LedgerCommand command, LeaseEntry before, long now) {
    return command instanceof LedgerCommand.SetInSyncSites i
        && !acknowledged(now)
        && config.zero().contains(i.service())
        && !i.sites().contains(config.peer())
        && peerInSync(before)
        && !claimedWhilePeerSilent(i.service())
        && now - vouchedAt < timing.desert();
  }

  /** The role was taken from the peer, which was not heard since: it knows nothing of it. */
  private boolean claimedWhilePeerSilent(ServiceName service) {
    Long at = tookAt.get(service);
    return at != null && heardAt < at;
  }

  // ---- own proposals ------------------------------------------------------------------------

  private void propose(LedgerCommand command, long now) {
    if (command instanceof LedgerCommand.NoOp) {
      mark(command, new LedgerOutcome.Accepted(List.of()), now);
    } else if (command instanceof LedgerCommand.OrderSite o) {
      // In force here once it is on disk, and at the peer when that hears of it.
      LedgerState.Applied applied = ahead.apply(o);
      if (applied.outcome() instanceof LedgerOutcome.Refused r) {
        mark(command, r, now);
      } else {
        Ordered before = orders.get(o.site());
        orders.put(o.site(), new Ordered(before == null ? 1 : before.changes() + 1, o));
        ahead = applied.state();
        dirty = true;
      }
    } else {
      waiting.add(new Waiting(command, now));
    }
  }

  private void mark(LedgerCommand command, LedgerOutcome outcome, long now) {
    markers.add(new Marker(command, outcome, sequence + 1, now));
    asks = true;
  }

  /** What changes nothing is told once everything that the peer knew before it is here. */
  private boolean told(Marker m, boolean fresh, long now) {
    if (fresh || highestAcked >= m.message()) {
      tell(m.command(), m.outcome());
      return true;
    }
    return now - m.since() > timing.lease() && givenUp(m.command(), config.peer() + " is silent");
  }

  /** Whether this replica needs nothing of the peer to be the newest. */
  private boolean fresh(long now) {
    return config.services().stream()
        .anyMatch(s -> alone(s, now) || claimBlocker(s, now).isEmpty());
  }

  private boolean givenUp(LedgerCommand command, String why) {
    return out.add(new PairOutput.GivenUp(command.origin().sequence(), why));
  }

  /** Puts in order what can be, and gives up what waited too long. */
  private void order(long now) {
    for (int i = waiting.size(); i > 0; i--) {
      Waiting w = waiting.remove();
      boolean over =
          now - w.since() > timing.cut()
              ? givenUp(w.command(), config.peer() + " did not agree in time")
              : order(w.command(), now);
      if (!over) {
        waiting.add(w);
      }
    }
  }

  private boolean order(LedgerCommand command, long now) {
    if (command instanceof LedgerCommand.Renew r) {
      // The part that is this site's to renew now; the rest is as good as lost.
      Set<ServiceName> mine =
          r.held().stream()
              .map(LedgerCommand.Held::service)
              .filter(s -> orders(s, now) && (acknowledged(now) || reaches(s, now)))
              .collect(Collectors.toSet());
      if (!mine.isEmpty()) {
        apply(Register.part(r, mine), now, false);
      }
      return !mine.isEmpty();
    }
    ServiceName service = service(command);
    if (dropsPeerFromInSync(command, ahead.entry(service), now)) {
      // Not in a cut both ways: at its end two sites that are mute would stay so.
      muteUntil = vouchedAt - provenAt > timing.alone() ? now + timing.lease() : muteUntil;
      return false;
    }
    boolean agreed = acknowledged(now) || config.solo();
    if (orders(service, now) && (agreed || (!opens(command) && reaches(service, now)))) {
      apply(command, now, false);
      return true;
    }
    if (opens(command) && claimBlocker(service, now).isEmpty()) {
      // With a proof, or forced; the register is this site's from here on.
      if (apply(command, now, true) instanceof LedgerOutcome.Accepted) {
        stoodAt.put(service, now);
        tookAt.put(service, now);
        forced.remove(service);
      }
      return true;
    }
    sends |= ofPeer(command) && !asked.contains(command.origin().sequence());
    return false;
  }

  private static boolean opens(LedgerCommand command) {
    return command instanceof LedgerCommand.Claim;
  }

  private static ServiceName service(LedgerCommand command) {
    if (command instanceof LedgerCommand.OfService c) {
      return c.service();
    }
    throw new IllegalArgumentException("not of one service: " + command);
  }

  // ---- from a command in order to one that is committed, and told ---------------------------

  /**
   * As the owner: computes what the command does and keeps it as tentative.
   *
   * @param taking a claim without the peer
   */
  private LedgerOutcome apply(LedgerCommand command, long now, boolean taking) {
    LedgerState.Applied applied = (taking ? resumed(command, now) : ahead).apply(command);
    if (applied.outcome() instanceof LedgerOutcome.Accepted a) {
      List<Register> changed = new ArrayList<>(a.services().size());
      for (ServiceName s : a.services()) {
        changed.add(changed(applied.state().entry(s), command, now, taking));
      }
      changed.forEach(this::put);
      // A claim's epoch is adjusted; of everything else the entries are what was applied.
      ahead = opens(command) ? ahead.with(entries(changed)) : applied.state();
      Register first = changed.getFirst();
      if (first.owner().equals(config.self())) {
        tentative.add(new Tentative(command, now, changed));
      } else {
        // The peer's claim: from here on it alone decides; what was tentative here is overtaken.
        overtaken(first.service());
        publish(command, changed);
      }
    } else if (own(command.origin())) {
      mark(command, applied.outcome(), now);
    }
    return applied.outcome();
  }

  /** What a claim without the peer meets: an order to take over ends a pause. */
  private LedgerState resumed(LedgerCommand claim, long now) {
    ServiceName s = service(claim);
    return forcedBy(s, now)
        .filter(by -> ahead.entry(s).paused().isPresent())
        .map(by -> new LedgerCommand.Pause(claim.origin(), s, false, by.by(), by.reason()))
        .map(resume -> ahead.apply(resume).state())
        .orElse(ahead);
  }

  private Register changed(LeaseEntry next, LedgerCommand command, long now, boolean taking) {
    ServiceName service = next.service();
    Register before = registers.get(service);
    // The first change that a process puts in order leaves some out: what its former run did last
    // may still be on its way to the peer, and two with one version would never be told apart.
    long changes = version(service).changes() + (ordered.add(service) ? LEFT_OUT_AFTER_RESTART : 0);
    return Register.after(
        changes,
        before == null ? Version.NONE : before.durable(),
        opens(command) && !config.solo() ? inNextEpoch(next, now, taking) : next,
        owner(service),
        command,
        opens(command)
            ? forcedBy(service, now).filter(by -> taking)
            : Optional.ofNullable(before).flatMap(Register::forced));
  }

  /**
   * The claim in the next epoch that its holder may open: the site that is first by name opens the
   * even ones, the other the odd ones. So an epoch is never held by two sites, not even when both
   * claim without each other.
   */
  private LeaseEntry inNextEpoch(LeaseEntry claimed, long now, boolean taking) {
    long least = claimed.epoch();
    if (taking) {
      ServiceName s = claimed.service();
      long seconds = (now - provenAt) / SECOND + 1;
      long common = opened.getOrDefault(s, version(s).epoch());
      long byForce = forcedBy(s, now).isPresent() ? LEFT_OUT_BY_FORCE : 0;
      least = Math.max(least, common + seconds * LEFT_OUT_PER_SECOND + byForce);
    }
    boolean selfFirst = config.self().compareTo(config.peer()) < 0;
    boolean even = claimed.heldAt(selfFirst ? config.self() : config.peer());
    return claimed.change().epoch(least % 2 == (even ? 0 : 1) ? least : least + 1).build();
  }

  private Version version(ServiceName service) {
    Register r = registers.get(service);
    return r == null ? Version.NONE : r.version();
  }

  private void put(Register r) {
    Version before = version(r.service());
    if (r.version().epoch() > before.epoch()) {
      opened.putIfAbsent(r.service(), before.epoch());
    }
    replace(r);
    asks = true;
  }

  private void replace(Register r) {
    Register before = registers.put(r.service(), r);
    dirty |= !onDisk(r) || r.countsSince(before);
  }

  /** Commits what the peer has acknowledged, and what may be committed alone. */
  private void settle(long now) {
    for (Tentative t : tentative) {
      List<Register> done =
          t.after().values().stream().filter(r -> committed(t.command(), r, now)).toList();
      if (!done.isEmpty()) {
        // What the ledger made up itself, without a number, prolongs nothing.
        Origin origin = t.command().origin();
        boolean granted = LeaseClock.grants(t.command()) && own(origin) && origin.sequence() != 0;
        for (Register r : done) {
          t.after().remove(r.service());
          if (granted) {
            heldUntil.put(r.service(), t.at() + timing.lease());
          } else if (own(origin) && r.entry().holder().isEmpty()) {
            heldUntil.computeIfPresent(r.service(), (_, until) -> Math.min(until, t.at()));
          }
        }
        publish(Register.part(t.command(), services(done)), done);
      }
    }
    tentative.removeIf(t -> t.after().isEmpty());
  }

  /**
   * An owner that is alone goes on with a role it holds, but takes one that was given up only as
   * the other site would: that one may have had the proof meanwhile that this site serves nobody.
   */
  private boolean committed(LedgerCommand command, Register r, long now) {
    ServiceName s = r.service();
    return peerHas(s, r.version())
        || (onDisk(r) && onlyRenews(command, r, now))
        || (onDisk(r)
            && alone(s, now)
            && (!opens(command) || claimedWhilePeerSilent(s) || claimBlocker(s, now).isEmpty()));
  }

  /**
   * What a displaced peer withholds (P10) is the next claim: a role goes on as if it were silent.
   */
  private boolean onlyRenews(LedgerCommand command, Register r, long now) {
    ServiceName s = r.service();
    LeaseEntry told = view.entry(s);
    return withheld.contains(s)
        && command instanceof LedgerCommand.Renew
        && told.heldBy(config.self(), config.incarnation())
        && told.inSync().equals(r.entry().inSync())
        && orders(s, now)
        && reaches(s, now);
  }

  /**
   * A statement without the peer that it did not acknowledge in time is taken back, and with it
   * what came after it: renewals must not wait for it. Whoever got it nevertheless only knows too
   * little.
   *
   * @return whether there was one
   */
  private boolean takeBack(long now) {
    Map<ServiceName, LeaseEntry> before = new HashMap<>();
    for (Tentative t : tentative) {
      for (Register r : t.after().values()) {
        ServiceName s = r.service();
        LeaseEntry base = before.getOrDefault(s, view.entry(s));
        before.put(s, r.entry());
        if (!peerHas(s, r.version()) && dropsPeerFromInSync(t.command(), base, now)) {
          takeBack(base, t);
          return true;
        }
      }
    }
    return false;
  }

  private void takeBack(LeaseEntry base, Tentative from) {
    ServiceName service = base.service();
    for (Tentative t : tentative.subList(tentative.indexOf(from), tentative.size())) {
      if (removed(t, service) != null) {
        givenUp(t.command(), config.peer() + " may still rely on being in sync");
      }
    }
    tentative.removeIf(t -> t.after().isEmpty());
    restate(base, from.at());
  }

  /** Puts an entry of this site in order in the place of the newest, as if it had been renewed. */
  private void restate(LeaseEntry base, long at) {
    Register last = Objects.requireNonNull(registers.get(base.service()));
    LeaseEntry renewed = base.change().renewal(last.entry().renewal() + 1).build();
    long changes = last.version().changes();
    LedgerCommand again = assumedRenewal(base);
    Version next = new Version(renewed.epoch(), changes + 1);
    Register durable = Register.after(changes, next, renewed, config.self(), again, last.forced());
    put(durable);
    ahead = ahead.with(List.of(renewed));
    tentative.add(new Tentative(again, at, List.of(durable)));
  }

  /** Takes the service out; what it had left when that was all of an own command. */
  private @Nullable Register removed(Tentative t, ServiceName service) {
    Register after = t.after().remove(service);
    return t.after().isEmpty() && own(t.command().origin()) ? after : null;
  }

  /** Without a number: nobody proposed it. */
  private static LedgerCommand assumedRenewal(LeaseEntry e) {
    return new LedgerCommand.Renew(
        new Origin(e.holder().orElseThrow(), e.incarnation(), 0),
        List.of(new LedgerCommand.Held(e.service(), e.epoch())));
  }

  private void overtaken(ServiceName service) {
    for (Tentative t : tentative) {
      Register after = removed(t, service);
      if (after != null) {
        if (t.command() instanceof LedgerCommand.Release
            || t.command() instanceof LedgerCommand.Handover) {
          publish(t.command(), List.of(after)); // nobody but its holder could refuse
        } else {
          givenUp(t.command(), "overtaken: the role has moved");
        }
      }
    }
    tentative.removeIf(t -> t.after().isEmpty());
    adopted.remove(service);
  }

  private void publish(LedgerCommand command, List<Register> changed) {
    view = view.with(entries(changed));
    tell(command, new LedgerOutcome.Accepted(services(changed)));
  }

  private static List<LeaseEntry> entries(List<Register> registers) {
    return registers.stream().map(Register::entry).toList();
  }

  private static List<ServiceName> services(List<Register> registers) {
    return registers.stream().map(Register::service).toList();
  }

  private void tell(LedgerCommand command, LedgerOutcome outcome) {
    boolean own = own(command.origin());
    if (own) {
      long number = command.origin().sequence();
      waiting.removeIf(w -> w.command().origin().sequence() == number);
    }
    out.add(new PairOutput.Applied(command, outcome, view, own));
  }

  private boolean own(Origin o) {
    return o.site().equals(config.self()) && o.incarnation().equals(config.incarnation());
  }

  // ---- the disk -----------------------------------------------------------------------------

  /** Whether the register is on disk as far as it has to be. */
  private boolean onDisk(Register r) {
    Register there = disk.registers().get(r.service());
    return (there == null ? Version.NONE : there.version()).atLeast(r.durable());
  }

  /** Writes what has changed, unless that is under way. */
  private void persist() {
    if (dirty && writing == null) {
      dirty = false;
      writing =
          new PairStored(met, lone, registers, orders, evidence.answered(), displaced.keySet());
      out.add(new PairOutput.Persist(writing));
    }
  }

  private void persisted() {
    PairStored before = disk;
    if (writing == null) {
      return;
    }
    disk = writing;
    writing = null;
    for (Ordered o : orders.values()) {
      SiteId site = o.last().site();
      if (o.equals(disk.orders().get(site)) && !o.equals(before.orders().get(site))) {
        view = o.in(view);
        tell(o.last(), new LedgerOutcome.Accepted(List.of()));
      }
    }
    for (Register r : List.copyOf(adopted.values())) {
      if (onDisk(r)) {
        adopted.remove(r.service());
        publish(r.last(), List.of(r));
      }
    }
    sends = true;
  }

  // ---- what the peer says -------------------------------------------------------------------

  /** Nobody has to vouch for a peer that is heard. */
  private void heardNow(long now) {
    heardAt = now;
    forced.clear();
  }

  private void received(PairMessage m, long now) {
    if (!m.from().equals(config.peer())) {
      return;
    }
    // What only this site has ever put in order cannot have gone on elsewhere.
    earlier =
        lone
            && m.copies().stream()
                .map(Copy::register)
                .filter(r -> registers.containsKey(r.service()))
                .anyMatch(r -> r.version().compareTo(version(r.service())) > 0);
    if (earlier) {
      heardNow(now);
      return;
    }
    if (!m.incarnation().equals(peer)) {
      // What the former run had but did not keep is not known of this one. A late message of that
      // run may come after the first of its successor; that costs a repetition.
      peer = m.incarnation();
      acked.clear();
      sent.clear();
      received.clear();
    }
    heardNow(now);
    messageAt = now;
    withheld = m.holds();
    List<Register> newer = new ArrayList<>();
    List<Register> news = new ArrayList<>();
    for (Copy c : m.copies()) {
      Register r = c.register();
      if (!m.holds().contains(r.service())) {
        peerGot(r); // a peer that has restarted sends back what it has not agreed to yet
      }
      if (r.version().compareTo(version(r.service())) > 0 && !outbid(r.entry(), now)) {
        adopt(c, news, now);
        newer.add(r);
      }
    }
    ahead = ahead.with(entries(newer));
    for (Ordered o : m.orders()) {
      Ordered mine = orders.get(o.last().site());
      if (mine == null || o.newerThan(mine)) {
        orders.put(o.last().site(), o);
        ahead = o.in(ahead);
        dirty = true;
      }
    }
    publishAdopted(news);
    boolean again = received.put(m.sequence(), m.copies()) != null;
    if (m.to().equals(config.incarnation())) {
      dirty |= !met || lone;
      met = true;
      lone = false;
      metNow = true;
      opened.clear();
      if (!again) {
        acknowledged(m.acked(), m.holds());
      }
      tookAt.keySet().removeIf(s -> peerHas(s, new Version(version(s).epoch(), 0)));
      for (PairMessage.Answer a : m.answers()) {
        for (Waiting w : List.copyOf(waiting)) {
          if (w.command().origin().sequence() == a.sequence()) {
            tell(w.command(), a.outcome());
          }
        }
      }
    }
    long before = newest.getOrDefault(peer, 0L);
    if (m.sequence() > before) {
      newest.put(peer, m.sequence());
      answer(m.forwards(), now);
    }
    sends |= m.ask();
  }

  /**
   * P8 for a process that could not count since when the two were apart: a role that it took alone
   * and still serves goes on above what the peer opened before, and has no longer.
   *
   * @return whether that was so
   */
  private boolean outbid(LeaseEntry theirs, long now) {
    ServiceName s = theirs.service();
    LeaseEntry mine = view.entry(s); // what is not committed yet is given up
    if (!tookAt.containsKey(s)
        || !mine.serving()
        || !ahead.entry(s).heldBy(config.self(), config.incarnation())
        || now >= heldUntil.getOrDefault(s, now)
        || theirs.heldBy(config.peer(), peer)) {
      return false;
    }
    // The peer may claim once more before it hears of this.
    LeaseEntry above = mine.change().epoch(theirs.epoch() + LEFT_OUT_AFTER_RESTART).build();
    overtaken(s);
    restate(inNextEpoch(above, now, false), now);
    return true;
  }

  private void adopt(Copy c, List<Register> news, long now) {
    Register r = c.register();
    ServiceName service = r.service();
    displace(c, now);
    overtaken(service);
    tookAt.remove(service);
    boolean gap = missed(version(service), r.version(), now - provenAt);
    replace(r);
    if (r.entry().heldBy(config.self(), config.incarnation())) {
      // Granted by the peer: nothing is done with it before it is on disk.
      waiting.removeIf(w -> w.command().origin().equals(r.last().origin()));
      adopted.put(service, r);
      heldUntil.put(service, now + timing.lease());
      return;
    }
    if (gap
        && !opens(r.last())
        && !(r.last() instanceof LedgerCommand.Renew)
        && r.entry().holder().isPresent()) {
      // What was missed may have been a grant: everybody but the holder counts from now.
      publish(assumedRenewal(r.entry()), List.of(r));
    }
    news.add(r);
  }

  /**
   * A higher epoch ends what this site held alone, or its former run, but not at once: what the
   * peer opens next is agreed to when that lease is over.
   */
  private void displace(Copy c, long now) {
    LeaseEntry next = c.register().entry();
    ServiceName service = next.service();
    Register register = registers.get(service);
    LeaseEntry mine = register == null ? LeaseEntry.none(service) : register.entry();
    if (next.epoch() <= mine.epoch()) {
      return;
    }
    // Also what it held alone and has given up since may have overlapped.
    boolean ours = mine.heldBy(config.self(), config.incarnation()) || mine.holder().isEmpty();
    Long held = ours ? heldUntil.get(service) : null;
    long until = held == null ? startedAt + timing.lease() : held;
    if (now < until && mine.heldAt(config.self())) {
      displaced.merge(service, until, Math::max);
    }
    long untilAgo = Math.max(0, now - until);
    // Nobody could act yet on what is not on disk.
    if (held != null && !adopted.containsKey(service) && c.claimedAgo() > untilAgo) {
      Optional<Register.Forced> by = c.register().forced();
      out.add(
          new PairOutput.Overlap(
              service, mine.epoch(), next.epoch(), c.claimedAgo(), untilAgo, by));
    } else if ((held == null || c.claimedAgo() < 0)
        && bothServedAlone(mine, c.register(), held != null && now < until)) {
      out.add(
          new PairOutput.Overlap(
              service,
              mine.epoch(),
              next.epoch(),
              PairOutput.Overlap.UNKNOWN,
              untilAgo,
              Optional.empty()));
    }
  }

  /**
   * Detects a split brain from the registers alone, after a restart has lost the times. The peer
   * has served in an epoch that this site never agreed to, although this site kept its lease or had
   * removed the peer from the in-sync set.
   */
  private boolean bothServedAlone(LeaseEntry mine, Register theirs, boolean leaseRuns) {
    ServiceName service = mine.service();
    boolean keptLease = leaseRuns && !tookAt.containsKey(service);
    return mine.servedBy().equals(Optional.of(config.self()))
        && owner(service).equals(config.self())
        && theirs.entry().servedBy().equals(Optional.of(config.peer()))
        && theirs.forced().isEmpty()
        && (keptLease || (config.zero().contains(service) && !peerInSync(mine)));
  }

  /**
   * Whether a copy of the peer comes after changes that this site never saw. What a restarted peer
   * leaves out was none; but after a longer silence as many may have been real, renewals of a lease
   * that still runs among them.
   *
   * @param silence since the two met
   */
  boolean missed(Version mine, Version next, long silence) {
    long later = next.changes() - mine.changes();
    boolean leftOut = later == LEFT_OUT_AFTER_RESTART + 1 && silence < 2 * timing.lease();
    return (later > 1 && !leftOut) || next.epoch() != mine.epoch(); // each counted its own then
  }

  /** One renewal of many services is told as one. */
  private void publishAdopted(List<Register> news) {
    Map<Origin, List<Register>> renewals = new LinkedHashMap<>();
    for (Register r : news) {
      if (r.last() instanceof LedgerCommand.Renew) {
        renewals.computeIfAbsent(r.last().origin(), o -> new ArrayList<>()).add(r);
      } else {
        publish(r.last(), List.of(r));
      }
    }
    renewals.forEach((origin, same) -> publish(joined(origin, same), same));
  }

  private static LedgerCommand joined(Origin origin, List<Register> renewed) {
    List<LedgerCommand.Held> held = new ArrayList<>();
    renewed.forEach(r -> held.addAll(((LedgerCommand.Renew) r.last()).held()));
    return renewed.size() == 1 ? renewed.getFirst().last() : new LedgerCommand.Renew(origin, held);
  }

  /** The peer's commands for what this site owns. */
  private void answer(List<LedgerCommand> forwards, long now) {
    current = forwards.stream().map(LedgerCommand::origin).distinct().toList();
    for (LedgerCommand f : forwards) {
      if (!answers.containsKey(f.origin())
          && f.origin().site().equals(config.peer())
          && f instanceof LedgerCommand.OfService s
          && orders(s.service(), now)
          && !(opens(f) && ranHere(s.service(), now))) {
        LedgerOutcome outcome = apply(f, now, false);
        Optional<Register> after =
            Optional.ofNullable(registers.get(s.service()))
                .filter(r -> outcome instanceof LedgerOutcome.Accepted);
        answers.put(f.origin(), new Answered(outcome, after));
      }
    }
  }

  /**
   * Whether the lease of a former run of this process may still run. Renewals are not on disk: what
   * that run went on with alone is known to nobody now, the claimant's waiting included.
   */
  private boolean ranHere(ServiceName service, long now) {
    LeaseEntry g = ahead.entry(service);
    return g.heldAt(config.self())
        && !g.heldBy(config.self(), config.incarnation())
        && now - startedAt < timing.lease();
  }

  /**
   * @param holds services of which nothing counts as acknowledged yet; it is sent again
   */
  private void acknowledged(List<Long> messages, Set<ServiceName> holds) {
    for (Long number : messages) {
      Sent message = sent.remove(number);
      if (message != null) {
        provenAt = Math.max(provenAt, message.at());
        highestAcked = Math.max(highestAcked, number);
        message.copies().stream()
            .map(Copy::register)
            .filter(r -> !holds.contains(r.service()))
            .forEach(this::peerGot);
      }
    }
  }

  private void peerGot(Register r) {
    acked.merge(r.service(), r.version(), (a, b) -> a.atLeast(b) ? a : b);
  }

  private boolean peerHas(ServiceName service, Version version) {
    return acked.getOrDefault(service, Version.NONE).atLeast(version);
  }

  // ---- messages and looks -------------------------------------------------------------------

  private void send(long now) {
    boolean due = lastSend == LeaseClock.NEVER || now - lastSend >= timing.heartbeat();
    if (config.solo() || !(due || sends || asks)) {
      return;
    }
    List<Copy> copies = new ArrayList<>();
    for (Register newest : registers.values()) {
      // The peer may hear of what no crash undoes. It has to hear of some state: a message without
      // the register says that the peer knows it.
      Register r = onDisk(newest) ? newest : disk.registers().get(newest.service());
      if (r != null && !peerHas(r.service(), r.version())) {
        boolean committed =
            view.entry(r.service()).epoch() >= r.version().epoch()
                || r.last() instanceof LedgerCommand.Renew;
        Long took = committed ? tookAt.get(r.service()) : null;
        copies.add(new Copy(r, took == null ? -1 : now - took));
      }
    }
    List<LedgerCommand> forwards =
        waiting.stream().map(Waiting::command).filter(this::ofPeer).toList();
    asked = forwards.stream().map(c -> c.origin().sequence()).collect(Collectors.toSet());
    List<PairMessage.Answer> replies = new ArrayList<>();
    for (Origin origin : current) {
      Answered a = answers.get(origin);
      if (a != null && a.after().filter(r -> !onDisk(r)).isEmpty()) {
        replies.add(new PairMessage.Answer(origin.sequence(), a.outcome()));
      }
    }
    dirty |= displaced.values().removeIf(until -> now >= until);
    boolean vouches = now >= muteUntil || acknowledged(now);
    vouchedAt = vouches ? messageAt : vouchedAt;
    List<Long> kept = new ArrayList<>(received.size());
    received.forEach(
        (message, its) -> {
          boolean all = vouches;
          for (int i = 0; all && i < its.size(); i++) {
            all = onDisk(its.get(i).register());
          }
          if (all) {
            kept.add(message);
          }
        });
    sent.put(++sequence, new Sent(now, copies));
    out.add(
        new PairOutput.Send(
            new PairMessage(
                config.self(),
                config.incarnation(),
                peer,
                sequence,
                due || asks,
                copies,
                List.copyOf(disk.orders().values()),
                kept,
                displaced.keySet(),
                forwards,
                replies)));
    lastSend = due ? now : lastSend;
    sends = false;
    asks = false;
  }

  /** Whether the peer has to put it in order. */
  private boolean ofPeer(LedgerCommand command) {
    return command instanceof LedgerCommand.OfService s && owner(s.service()).equals(config.peer());
  }

  private void look(long now) {
    boolean calm = heard(now);
    long every = calm ? LOOK_CALM : LOOK_SILENT;
    if (!looking
        && !config.targets().isEmpty()
        && (lastLook == LeaseClock.NEVER || now - lastLook >= every)) {
      looking = true;
      lastLook = now;
      out.add(new PairOutput.Look(!calm && now - heardAt >= timing.cut()));
    }
  }

  private void show(long now) {
    if (config.solo()) {
      return;
    }
    boolean heard = heard(now);
    Map<ServiceName, String> held = new TreeMap<>();
    Set<ServiceName> behind = new HashSet<>();
    for (ServiceName s : heard && !earlier ? Set.<ServiceName>of() : config.services()) {
      if (earlier || !orders(s, now) || ahead.entry(s).holder().isEmpty()) {
        claimBlocker(s, now).ifPresent(why -> held.put(s, why));
      }
      if (!heard && !orders(s, now) && leftBehind(s, now)) {
        behind.add(s);
      }
    }
    boolean cut = now - Math.max(heardAt, provenAt) >= timing.cut();
    PairSnapshot next =
        new PairSnapshot(
            heard,
            acknowledged(now),
            cut,
            held,
            heard || met,
            behind,
            heard && evidence.areIndependentPathsDown());
    if (!next.equals(snapshot)) {
      snapshot = next;
      out.add(new PairOutput.Snapshot(next));
    }
  }

  /** For tests and logs. */
  @Override
  public String toString() {
    return "%s: registers %s, told %s, tentative %s, waiting %s"
        .formatted(config.self(), registers.values(), view.entries().values(), tentative, waiting);
  }
}
