package dev.mpp.node.operator;

import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.event.AppendJournalBuilder;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.node.api.control.NodeControl;
import dev.mpp.node.api.control.NodeControl.MemberChange;
import dev.mpp.node.leasestore.LeaseStore;
import dev.mpp.node.leasestore.LeaseStore.Member;
import dev.mpp.node.monitor.PeerConfigTracker;
import dev.mpp.proto.v1.RaftVoter;
import dev.mpp.view.snapshot.NodeSnapshot;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Adds, removes and replaces Raft voters on an operator's command, with checks that preserve a
 * quorum. The change itself is one committed entry (A2).
 *
 * <pre>
 * Command  Refused if
 * any      no majority responds, or the membership changed concurrently
 * add      the site already votes, is not in mpp.yml, or is not connected with new storage
 * replace  the site does not vote, still has its voting storage, or fails the checks for add
 * remove   the site does not vote; one voter would remain; no majority of the rest is
 *          connected; or the site holds a lease (unless forced)
 * </pre>
 *
 * @param configuredAddresses each site's lease store {@code host:port} in the local configuration
 */
public record RaftMembershipManager(
    SiteId self,
    LeaseStore leaseStore,
    PeerConfigTracker versions,
    Supplier<Map<SiteId, String>> configuredAddresses,
    Supplier<NodeSnapshot> snapshots,
    Consumer<SiteCommand.AppendJournal> journal) {
  /** Until a restarted process reports its storage ID, its predecessor's ID is still assumed. */
  private static final String JUST_JOINED_HINT =
      ". If the node was just started with --join, wait until mpp status suggests"
          + " this command";

  private static final String UNKNOWN_LEADER_TEXT =
      "the Raft leader (see mpp node list at another site)";
  private static final String FIXED_MEMBERS_NOTE =
      "from mpp.yml: membership is fixed in pair and solo mode";
  private static final String NOT_VOTING_NOTE = "unknown: this site is not a voting node yet";

  List<RaftVoter> listVoters() {
    List<Member> currentVoters = leaseStore.voters();
    if (currentVoters.isEmpty()) {
      return new TreeMap<>(configuredAddresses.get())
          .entrySet().stream()
              .map(
                  entry ->
                      toProto(
                          entry.getKey(),
                          "",
                          entry.getValue(),
                          false,
                          isWaitingToJoin() ? NOT_VOTING_NOTE : FIXED_MEMBERS_NOTE))
              .toList();
    }
    String leader = leaseStore.health().leader();
    List<RaftVoter> result = new ArrayList<>();
    for (Member member : currentVoters) {
      result.add(
          toProto(
              member.site(),
              member.id(),
              member.address(),
              member.site().name().equals(leader),
              noteFor(member)));
    }
    for (var entry : new TreeMap<>(configuredAddresses.get()).entrySet()) {
      if (currentVoters.stream().noneMatch(member -> member.site().equals(entry.getKey()))) {
        result.add(
            toProto(
                entry.getKey(),
                "",
                entry.getValue(),
                false,
                "in mpp.yml but not a voting node: run mpp node add " + entry.getKey()));
      }
    }
    return result;
  }

  private RaftVoter toProto(SiteId site, String id, String address, boolean leader, String note) {
    var voter = RaftVoter.newBuilder().setSite(site.name()).setId(id).setAddress(address);
    return voter.setLeader(leader).setConnected(isConnected(site)).setNote(note).build();
  }

  /**
   * Returns warnings about sites that lost their Raft storage, with the command that restores their
   * vote.
   */
  List<NodeWarning> warnings() {
    if (isWaitingToJoin()) {
      return List.of(
          new NodeWarning(
              FaultCode.LEASE_STORE_LOST,
              self.name(),
              ("%s has a new lease store and does not vote yet. At %s: %s (for a new site:"
                      + " mpp node add %s)")
                  .formatted(self, UNKNOWN_LEADER_TEXT, replaceCommand(self), self)));
    }
    String leader = leaseStore.health().leader();
    String instruction =
        " lost its lease store and does not vote. At %s: "
            .formatted(leader.isEmpty() ? UNKNOWN_LEADER_TEXT : leader);
    var perSite =
        sitesWithLostStorage().stream()
            .map(
                s ->
                    new NodeWarning(
                        FaultCode.LEASE_STORE_LOST, s.name(), s + instruction + replaceCommand(s)));
    return quorumLostWarning()
        .map(text -> List.of(new NodeWarning(FaultCode.LEASE_STORE_QUORUM_LOST, text)))
        .orElseGet(perSite::toList);
  }

  /** Returns the voters that have returned with a different storage. */
  private List<SiteId> sitesWithLostStorage() {
    return leaseStore.voters().stream()
        .filter(member -> replacementStorageId(member).isPresent())
        .map(Member::site)
        .toList();
  }

  /**
   * Returns a warning if so many voters lost their storage that no membership change can be
   * committed.
   */
  private Optional<String> quorumLostWarning() {
    List<String> lost = sitesWithLostStorage().stream().map(SiteId::name).toList();
    String text =
        String.join(" and ", lost)
            + " lost their lease store, so there is no quorum and no site can be ACTIVE."
            + " Reattach their original disks (never a backup) or, if those are lost, see"
            + " docs/runbooks/permanent-quorum-loss.md";
    boolean quorumLost = !lost.isEmpty() && 2 * lost.size() >= leaseStore.voters().size();
    return quorumLost ? Optional.of(text) : Optional.empty();
  }

  /** Returns the CLI command that replaces the site's Raft member after a disk loss. */
  private static String replaceCommand(SiteId site) {
    return "mpp node replace " + site + " --reason \"disk lost\"";
  }

  /**
   * Returns whether this site's storage was created with {@code --join} and has not been added yet.
   */
  private boolean isWaitingToJoin() {
    return leaseStore.voters().isEmpty() && storageId(self).isPresent();
  }

  /** Returns the ID of the voter's current storage if it differs from the voting one. */
  private Optional<String> replacementStorageId(Member member) {
    return storageId(member.site()).filter(s -> !s.equals(member.id()));
  }

  /**
   * Describes how the Raft member differs from its configuration or current storage, or returns an
   * empty string if it does not.
   */
  private String noteFor(Member member) {
    String address = configuredAddresses.get().get(member.site());
    if (address == null) {
      return "not in mpp.yml";
    }
    return replacementStorageId(member)
        .map(s -> "has new, non-voting storage " + s + ": run " + replaceCommand(member.site()))
        .or(() -> nonVotingReason(member.site()))
        .orElse(address.equals(member.address()) ? "" : "mpp.yml has the address " + address);
  }

  /** Returns why a connected site cannot vote, according to its own view. */
  private Optional<String> nonVotingReason(SiteId site) {
    NodeSnapshot snapshot = snapshots.get();
    Optional<SiteView> view =
        site.equals(self)
            ? Optional.of(snapshot.localView())
            : snapshot
                .peer(site)
                .filter(NodeSnapshot.Peer::connected)
                .flatMap(NodeSnapshot.Peer::view);
    return view.flatMap(SiteView::leaseStore)
        .map(SiteView.LeaseStoreReplicaView::nonVotingReason)
        .filter(reason -> !reason.isEmpty());
  }

  /**
   * Validates the request and, unless it is a dry run, commits and journals it. Blocks.
   *
   * @throws IllegalStateException if the change is refused
   */
  OperatorResult change(MemberChange request) {
    List<Member> oldVoters = leaseStore.voters();
    refuseIf(isWaitingToJoin(), self + " does not vote yet: use another site's node (--node)");
    refuseIf(
        !LeaseStore.isVoter(leaseStore.localMemberId()),
        "this instance does not vote: use a node of the Raft leader, %s (--node)"
            .formatted(leaseStore.health().leader()));
    Optional<String> quorumLost = quorumLostWarning();
    refuseIf(quorumLost.isPresent(), quorumLost.orElse(""));
    refuseIf(
        oldVoters.isEmpty(),
        "in pair and solo mode, mpp.yml defines the nodes, and they cannot be"
            + " changed at run time; do not move or delete any data");
    Optional<Member> existing =
        oldVoters.stream().filter(member -> member.site().equals(request.site())).findFirst();
    List<Member> newVoters = new ArrayList<>(oldVoters);
    existing.ifPresent(newVoters::remove);
    switch (request.kind()) {
      case ADD -> {
        refuseIf(
            existing.isPresent(), request.site() + " is already a voting node (mpp node list)");
        newVoters.add(requireJoinableMember(request.site()));
      }
      case REPLACE -> {
        refuseIf(
            existing.isEmpty(), request.site() + " does not vote: mpp node add " + request.site());
        Member next = requireJoinableMember(request.site());
        refuseIf(
            existing.map(member -> member.id().equals(next.id())).orElse(false),
            request.site()
                + " still has its voting storage: there is nothing to replace. If that storage was"
                + " rolled back, move it away and start the node with --join"
                + JUST_JOINED_HINT);
        newVoters.add(next);
      }
      case REMOVE -> {
        refuseIf(existing.isEmpty(), request.site() + " does not vote");
        requireRemovable(request, newVoters);
      }
    }
    String summary = describeChange(request, oldVoters, newVoters);
    if (request.dryRun()) {
      return OperatorResult.started(summary);
    }
    try {
      leaseStore.changeVoters(oldVoters, newVoters);
    } catch (IOException e) {
      throw new NodeControl.UnconfirmedException(e.getMessage() + " (mpp node list)", e);
    }
    String reason = (request.reason().isEmpty() ? "" : request.reason() + " — ") + summary;
    journal.accept(
        AppendJournalBuilder.builder()
            .service("")
            .type(JournalKind.MEMBER)
            .subject(request.site().name())
            .epoch(0)
            .message(reason)
            .requestedBy(request.requestedBy())
            .build());
    return OperatorResult.done(summary);
  }

  private Member requireJoinableMember(SiteId site) {
    String address = configuredAddresses.get().get(site);
    refuseIf(
        address == null,
        site
            + " is not in this node's mpp.yml: first add the site and its address to"
            + " mpp.yml at every site");
    Optional<String> storageId = storageId(site);
    String state =
        isConnected(site)
            ? "is connected, but has no storage that can join yet"
            : "is not connected";
    refuseIf(
        storageId.isEmpty(), site + " " + state + ": start it with --join, on an empty data-dir");
    String id = storageId.orElseThrow();
    String remedy =
        "move the directory DATA-DIR/lease-store away and start the node with --join"
            + JUST_JOINED_HINT;
    refuseIf(
        id.equals(site.name()),
        "the lease store of " + site + " was not created with --join: " + remedy);
    return new Member(site, id, String.valueOf(address));
  }

  private void requireRemovable(MemberChange request, List<Member> remaining) {
    refuseIf(remaining.size() < 2, "at least two voting nodes must remain; three are recommended");
    List<String> heldServices =
        snapshots.get().services().stream()
            .filter(s -> s.entry().holder().filter(request.site()::equals).isPresent())
            .map(s -> s.name().name())
            .toList();
    refuseIf(
        !heldServices.isEmpty() && !request.force(),
        "%s holds the lease for %s: drain the site first (mpp site drain), or use --force"
            .formatted(request.site(), String.join(", ", heldServices)));
    long connectedCount = remaining.stream().filter(member -> isConnected(member.site())).count();
    refuseIf(
        2 * connectedCount <= remaining.size(),
        "of the %d nodes that would remain only %d are connected to %s: no majority"
            .formatted(remaining.size(), connectedCount, self));
  }

  private static String describeChange(
      MemberChange request, List<Member> oldVoters, List<Member> newVoters) {
    String effect =
        switch (request.kind()) {
          case ADD -> request.site() + " is now a voting node";
          case REMOVE -> request.site() + " is no longer a voting node";
          case REPLACE -> request.site() + " now votes with its new storage";
        };
    String voters =
        String.join(", ", newVoters.stream().map(member -> member.site().name()).sorted().toList());
    String evenCountWarning =
        newVoters.size() == 2
            ? " (quorum now requires both: add a third node; switching to pair mode"
                + " requires a new lease store)"
            : " (an even number of nodes tolerates no more failures than the next lower"
                + " odd number)";
    return effect
        + "; voting nodes: "
        + voters
        + (newVoters.size() % 2 == 0 && newVoters.size() < oldVoters.size()
            ? evenCountWarning
            : "");
  }

  /** Returns the Raft member ID of the site's current storage, or empty if it is unknown. */
  private Optional<String> storageId(SiteId site) {
    return site.equals(self)
        ? Optional.of(leaseStore.localMemberId())
            .filter(id -> !id.isEmpty() && LeaseStore.isVoter(id))
        : versions.raftMemberId(site);
  }

  private boolean isConnected(SiteId site) {
    return site.equals(self) || snapshots.get().peer(site).filter(p -> p.connected()).isPresent();
  }

  /** Throws {@code IllegalStateException} with the reason if the condition holds. */
  private static void refuseIf(boolean condition, String reason) {
    if (condition) {
      throw new IllegalStateException(reason);
    }
  }
}
