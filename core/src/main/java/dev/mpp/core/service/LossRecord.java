package dev.mpp.core.service;

import dev.mpp.core.event.StepContext;
import dev.mpp.core.model.Gap;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.ServerFacts;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The journal's account of what a promotion may lose (kind {@code at-risk}): one entry before the
 * server is opened, with the exact set, and one when the former ACTIVE is back, with what it really
 * had beyond.
 */
public final class LossRecord {
  static final String KIND = "at-risk";

  private final ServiceController state;
  private final Comparison comparison;

  /** The former ACTIVE of the last promotion here, until it was compared. */
  private @Nullable ActivePosition former;

  private long epoch;

  /** What the last promotion here may have lost, until the former ACTIVE was seen again. */
  String atRisk = "";

  public LossRecord(ServiceController state) {
    this.state = state;
    this.comparison = new Comparison(state::settle);
  }

  /** Everything received was applied: what is missing now stays missing. */
  public void weigh(Promotion p, StepContext turn) {
    if (state.cluster()) {
      return; // its nodes keep themselves in step
    }
    GtidSet executed = p.executed().orElse(null);
    state.evidence.opens(p.node(), executed == null ? p.track.known().executed() : executed);
    DataAtRisk risk =
        executed == null
            ? state.risk(p.track, turn.now())
            : state.evidence.risk(p.node(), executed, Optional.empty(), turn.now(), turn.now());
    boolean bounded = !p.inSync && !state.lossAccepted(turn.now());
    // For a moment at most, and so within any bound: but it is not nothing.
    Optional<NodeAddress> opened =
        state
            .entry()
            .writer()
            .filter(w -> !p.inSync && risk.nothing() && !w.equals(p.node()))
            .filter(w -> risk.former().filter(f -> f.node().equals(w)).isEmpty());
    p.weighed(
        opened.map(w -> DataAtRisk.without(DataAtRisk.Case.OPENED, w.toString())).orElse(risk),
        bounded
            ? state
                .service
                .bound()
                .flatMap(b -> risk.beyond(b, Evidence.stale(state.config.timing())))
            : Optional.empty());
    DataAtRisk exact = p.risk().orElse(risk);
    String leftOut = leftOut(p, exact);
    Gap gap =
        !leftOut.isEmpty()
            ? new Gap.Unknown("this server left rows out, by " + leftOut)
            : p.inSync ? new Gap.Nothing() : exact.gap();
    String from = exact.former().map(f -> f.node().toString()).orElse("");
    turn.add(state.line(KIND, p.node(), from, summary(p, exact), text(p, exact), "").lost(gap));
  }

  /** It is writable: what it may have lost is shown until the former ACTIVE is back. */
  public void promoted(Promotion p) {
    DataAtRisk risk = p.risk().orElse(null);
    if (risk == null || risk.kind() == DataAtRisk.Case.SAME) {
      return; // what an earlier promotion of it may have lost is still open
    }
    epoch = p.epoch;
    boolean all = risk.nothing() && leftOut(p, risk).isEmpty();
    atRisk = all ? "" : summary(p, risk);
    former = risk.former().orElse(null);
    comparison.forget();
  }

  public static String summary(Promotion p, DataAtRisk risk) {
    return !leftOut(p, risk).isEmpty()
        ? "rows that it left out"
        : p.inSync && !risk.nothing() ? "none acknowledged" : risk.summary();
  }

  /** Positions do not show rows that a filter kept from it. */
  private static String leftOut(Promotion p, DataAtRisk risk) {
    boolean own = risk.kind() == DataAtRisk.Case.SAME || risk.kind() == DataAtRisk.Case.FIRST;
    return own ? "" : p.track.facts().map(f -> f.copying().lacksRows()).orElse("");
  }

  private String text(Promotion p, DataAtRisk risk) {
    String leftOut = leftOut(p, risk);
    return leftOut.isEmpty()
        ? transactions(p, risk)
        : "rows of the former ACTIVE that this server left out, by "
            + leftOut
            + ": positions do not show them; transactions: "
            + transactions(p, risk);
  }

  private String transactions(Promotion p, DataAtRisk risk) {
    if (!p.inSync || risk.nothing()) {
      return risk.text();
    }
    return "none acknowledged: this site was in sync, so whatever was confirmed to a client before epoch %d is here; not confirmed to anybody: %s"
        .formatted(state.entry().epoch(), risk.text());
  }

  /** Once the former ACTIVE shows what it has, that is compared with what the new one has. */
  public void watch(StepContext turn) {
    ActivePosition f = former;
    if (f == null || !state.lease.mayAct(turn.now()) || !state.entry().serving()) {
      return;
    }
    NodeTrack own = state.active();
    if (own == null || own.address.equals(f.node())) {
      return;
    }
    ServerFacts back = state.evidence.readOnlyNow(f, turn).orElse(null);
    if (back == null || own.facts().isEmpty() || own.trouble != null) {
      return;
    }
    Sighting now = Sighting.active(state.self(), own.address, own.facts().get());
    Gap gap = comparison.compare(back, now, turn.now());
    if (!(gap instanceof Gap.Unknown)) {
      former = null;
      atRisk = "";
      // That is no proof that nothing was lost: it may have come back with other data.
      String text =
          gap instanceof Gap.Exactly lacking
              ? "; it has, and this server lacks: " + lacking.missing()
              : ", and everything that it has is here";
      String who = "the former ACTIVE of before epoch " + epoch + " is back";
      state.journal(
          turn, KIND, f.node(), gap instanceof Gap.Exactly ? "errant" : "none", who + text);
    }
  }
}
