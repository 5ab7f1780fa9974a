package dev.mpp.core.lease;

import java.util.Optional;
import java.util.stream.Stream;

/**
 * Size limits of the lease store.
 *
 * <p>The checks depend only on the log, so every member refuses the same commands. Changing a limit
 * therefore changes the log format. A correct member checks these limits before it proposes a
 * command.
 */
public final class LeaseStoreLimits {
  /**
   * Maximum length of a name, reason or requester, in characters. Operator input is limited to 500
   * characters per field.
   */
  public static final int MAX_TEXT_LENGTH = 1_100;

  /** A relay log identity lists session IDs of about ten characters each. */
  private static final int MAX_RELAY_LOG_LENGTH = 16_000;

  /** Enough for a MySQL GTID set with 10,000 gaps. */
  static final int MAX_POSITION_LENGTH = 250_000;

  public static final int MAX_SERVICES = 4_096;

  /** Generous: the largest Raft groups in practical use have ten members. */
  static final int MAX_SITES = 64;

  /** What a position may grow by between a switchover's last check and its fence. */
  private static final int POSITION_MARGIN = 5_000;

  public static final String POSITION_REMEDY =
      "fill the gaps in gtid_executed with empty transactions on the ACTIVE server, or use mpp"
          + " failover";

  private LeaseStoreLimits() {}

  /**
   * Returns why a switchover must not begin at a GTID position with this many characters, or empty
   * if it may. The lease store would refuse the position only after writes have paused.
   */
  public static Optional<String> explainUnusablePosition(long length) {
    int limit = MAX_POSITION_LENGTH - POSITION_MARGIN;
    return length <= limit
        ? Optional.empty()
        : Optional.of(
            "gtid_executed has more than %,d characters, too many for a switchover to another site"
                .formatted(limit));
  }

  /**
   * Returns a description of the limit that the command exceeds, or empty if it is within all
   * limits.
   */
  public static Optional<String> findViolation(LeaseStoreState state, LeaseCommand command) {
    if (Stream.concat(Stream.of(command.origin().incarnation()), textFields(command))
        .anyMatch(text -> text.length() > MAX_TEXT_LENGTH)) {
      return Optional.of("a text field exceeds %,d characters".formatted(MAX_TEXT_LENGTH));
    }
    boolean isNewService =
        command instanceof LeaseCommand.ServiceCommand serviceCommand
            && !state.entries().containsKey(serviceCommand.service());
    if (isNewService && state.entries().size() >= MAX_SERVICES) {
      return Optional.of(
          "the lease store has reached its limit of %,d services".formatted(MAX_SERVICES));
    }
    return switch (command) {
      case LeaseCommand.StartSwitchover start when start.switchover().position().isPresent() ->
          Optional.of("a new switchover must not have a GTID position");
      case LeaseCommand.Handover handover
          when handover.position().toString().length() > MAX_POSITION_LENGTH ->
          Optional.of("the GTID position exceeds %,d characters".formatted(MAX_POSITION_LENGTH));
      case LeaseCommand.SetInSyncSites update
          when update.sites().size() > MAX_SITES
              || update.relayLog().toString().length() > MAX_RELAY_LOG_LENGTH ->
          Optional.of("the in-sync set is too large");
      case LeaseCommand.SetSiteMaintenance setMode
          when !state.siteMaintenance().containsKey(setMode.site())
              && state.siteMaintenance().size() >= MAX_SITES ->
          Optional.of(
              "the limit of %d drained or maintenance sites has been reached".formatted(MAX_SITES));
      case LeaseCommand.TakeOverInstance takeOver
          when !state.actingInstances().containsKey(takeOver.origin().site())
              && state.actingInstances().size() >= MAX_SITES ->
          Optional.of(
              "the limit of %d sites with a standby instance has been reached"
                  .formatted(MAX_SITES));
      default -> Optional.empty();
    };
  }

  /** Returns the command's free-text values, such as requester, reason and switchover ID. */
  private static Stream<String> textFields(LeaseCommand command) {
    return switch (command) {
      case LeaseCommand.Pause pause -> Stream.of(pause.requestedBy(), pause.reason());
      case LeaseCommand.StartSwitchover start ->
          Stream.of(
              start.switchover().id(),
              start.switchover().requestedBy(),
              start.switchover().reason());
      case LeaseCommand.CancelSwitchover cancel -> Stream.of(cancel.id(), cancel.reason());
      case LeaseCommand.SetPreferredSite prefer -> Stream.of(prefer.requestedBy(), prefer.reason());
      case LeaseCommand.SetSiteMaintenance setMode ->
          Stream.concat(
              Stream.of(setMode.requestedBy(), setMode.reason()),
              setMode.maintenance().stream()
                  .flatMap(
                      maintenance -> Stream.of(maintenance.requestedBy(), maintenance.reason())));
      case LeaseCommand.SetManagementMode manage ->
          Stream.of(manage.management().requestedBy(), manage.management().reason());
      case LeaseCommand.ExtendForRestart extend ->
          extend.restart().stream()
              .flatMap(restart -> Stream.of(restart.requestedBy(), restart.reason()));
      case LeaseCommand.Claim _,
          LeaseCommand.Renew _,
          LeaseCommand.Release _,
          LeaseCommand.ConfirmActive _,
          LeaseCommand.SetInSyncSites _,
          LeaseCommand.TakeOverInstance _,
          LeaseCommand.ResumeAfterRestart _,
          LeaseCommand.SetFailsafe _,
          LeaseCommand.ResumeFromFailsafe _,
          LeaseCommand.Handover _,
          LeaseCommand.CompleteUnmanage _,
          LeaseCommand.NoOp _ ->
          Stream.empty();
    };
  }
}
