package dev.mpp.core.event;

import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import java.util.Optional;

/**
 * All that a decider of an observed service can do: ask for polls, and say what it found. It has no
 * way to a command that changes a server.
 */
public final class Watch {
  private final ServiceName service;
  private final long epoch;
  private final StepContext turn;

  public Watch(ServiceName service, long epoch, StepContext turn) {
    this.service = service;
    this.epoch = epoch;
    this.turn = turn;
  }

  public long now() {
    return turn.now();
  }

  /** The peer if it was heard within the time after which it counts as silent. */
  public Optional<PeerTrack> fresh(SiteId site) {
    return turn.fresh(site);
  }

  /** When the peer was last heard; it was, if it ever showed a server. */
  public long heardAt(SiteId site) {
    return turn.heardAt(site);
  }

  public void pollWithin(NodeAddress node, long delay) {
    turn.add(new SiteCommand.PollWithin(service, node, delay));
  }

  /** Takes an override off the disk. */
  public void forget(NodeAddress node) {
    turn.add(new SiteCommand.KeepOverride(service, node, Optional.empty()));
  }

  public void show() {
    turn.add(new SiteCommand.Show());
  }

  public void journal(String kind, String subject, String from, String to, String reason) {
    turn.add(new SiteCommand.Journal(service.name(), kind, subject, from, to, epoch, reason));
  }

  /** An operator's order was carried out. */
  public void ordered(String what, String subject, String reason, String by) {
    turn.add(
        new SiteCommand.Journal(service.name(), "operator", subject, "", what, epoch, reason, by));
  }
}
