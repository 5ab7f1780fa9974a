package dev.mpp.core.model;

import dev.mpp.core.Buildable;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The last known position of each member of a Galera cluster. Each site records its own members,
 * learns the others from its peers' views, and stores all of them on disk.
 *
 * @param uuid the cluster to which the positions belong; empty if none is known
 * @param acceptedLosses how often an operator has discarded the positions; a history replaces any
 *     history with a lower count
 * @param members sorted by descending position
 */
public record ClusterHistory(String uuid, long acceptedLosses, List<Member> members) {
  public static final ClusterHistory EMPTY = new ClusterHistory("", 0, List.of());

  public ClusterHistory {
    members =
        members.stream()
            .sorted(
                Comparator.comparingLong(Member::position)
                    .reversed()
                    .thenComparing(member -> member.address().toString()))
            .toList();
  }

  /** Whether a member's component is known to have the cluster's transactions. */
  public enum Standing {
    /** The component has them, although the member itself may lag. */
    VERIFIED("verified"),
    /** The member has left its Primary component and must be verified again. */
    UNVERIFIED("unverified"),
    /** The member lacks transactions, but may receive them from a member that MPP cannot poll. */
    BEHIND("behind"),
    /** The whole component started without them. Later commits cannot make up for that. */
    OUTDATED("outdated");

    private final String storedName;

    Standing(String storedName) {
      this.storedName = storedName;
    }

    public String storedName() {
      return storedName;
    }

    /**
     * Returns the standing with this stored name.
     *
     * @throws IllegalArgumentException if there is none
     */
    public static Standing of(String storedName) {
      return Stream.of(values())
          .filter(standing -> standing.storedName.equals(storedName))
          .findFirst()
          .orElseThrow(() -> new IllegalArgumentException("unknown standing of a Galera member"));
    }
  }

  /**
   * One member, with the values of {@link GaleraStatus.Progress} from its last verified poll.
   *
   * @param position -1 if the member was never verified
   * @param restartPosition the position at which a withheld member's component was found; otherwise
   *     0
   */
  @Buildable
  public record Member(
      ServerAddress address,
      long position,
      int processId,
      long viewId,
      Standing standing,
      long restartPosition)
      implements MemberBuilder.With {
    /** Returns whether clients must not be sent to the member. */
    public boolean isWithheld() {
      return standing == Standing.BEHIND || standing == Standing.OUTDATED;
    }

    public Member withStanding(Standing newStanding, long newRestartPosition) {
      return with().standing(newStanding).restartPosition(newRestartPosition).build();
    }
  }

  public Optional<Member> find(ServerAddress address) {
    return members.stream().filter(member -> member.address().equals(address)).findFirst();
  }

  /** Returns whether clients must not be sent to the member. */
  public boolean isWithheld(ServerAddress address) {
    return find(address).filter(Member::isWithheld).isPresent();
  }

  /** Returns the highest recorded position, or -1 if there is none. */
  public long highestPosition() {
    return members.isEmpty() ? -1 : members.getFirst().position();
  }

  /** Returns a copy with the member's record added or replaced. */
  public ClusterHistory with(Member member) {
    return new ClusterHistory(
        uuid,
        acceptedLosses,
        Stream.concat(
                Stream.of(member),
                members.stream().filter(other -> !other.address().equals(member.address())))
            .toList());
  }

  /** Returns whether the histories differ at most in routine progress. */
  public boolean hasSameStandings(ClusterHistory other) {
    return uuid.equals(other.uuid)
        && acceptedLosses == other.acceptedLosses
        && members.size() == other.members.size()
        && members.stream()
            .allMatch(
                member ->
                    other
                        .find(member.address())
                        .filter(found -> found.standing() == member.standing())
                        .isPresent());
  }

  /** Tells an operator how to start the cluster after all members have stopped. */
  public String describeBootstrap() {
    if (members.isEmpty()) {
      return "run mariadbd --wsrep-recover on every member, and bootstrap the one with the highest position";
    }
    String best =
        members.stream()
            .filter(member -> member.position() == highestPosition())
            .map(member -> member.address().toString())
            .collect(Collectors.joining(" or "));
    return "confirm with mariadbd --wsrep-recover on every member that %s (last seen at position %d) is the most advanced, and bootstrap only that member"
        .formatted(best, highestPosition());
  }
}
