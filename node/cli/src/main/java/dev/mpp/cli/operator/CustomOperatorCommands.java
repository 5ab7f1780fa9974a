package dev.mpp.cli.operator;

import dev.mpp.cli.client.Cli;
import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.client.OperatorClient;
import dev.mpp.cli.client.OperatorRequests;
import dev.mpp.cli.client.Subcommand;
import dev.mpp.cli.show.StatusSummary;
import dev.mpp.cli.terminal.CliText;
import dev.mpp.cli.terminal.Json;
import dev.mpp.core.text.ElapsedTime;
import dev.mpp.proto.v1.HealthLevel;
import dev.mpp.proto.v1.OperatorReply;
import dev.mpp.proto.v1.OperatorRequest;
import dev.mpp.proto.v1.OperatorResult;
import dev.mpp.proto.v1.PeerStatus;
import dev.mpp.proto.v1.PromotionBlocker;
import dev.mpp.proto.v1.PromotionBlockerKind;
import dev.mpp.proto.v1.ServerState;
import dev.mpp.proto.v1.ServerType;
import dev.mpp.proto.v1.ServiceStatus;
import dev.mpp.proto.v1.StatusReply;
import dev.mpp.proto.v1.SwitchoverEnd;
import dev.mpp.proto.v1.SwitchoverEnd.Result;
import dev.mpp.proto.v1.SwitchoverEvent;
import dev.mpp.proto.v1.SwitchoverPhase;
import dev.mpp.proto.v1.SwitchoverPrecondition;
import dev.mpp.proto.v1.SwitchoverRequest;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Operator commands that need more logic than {@link GeneratedOperatorCommand} generates. */
public final class CustomOperatorCommands {
  private CustomOperatorCommands() {}

  @Command(
      name = "switchover",
      description = {
        "Move the ACTIVE role to another site or server. No acknowledged commit is"
            + " lost, and writes pause for about a second.",
        "The current ACTIVE server (the source) is fenced only when the target is ready"
            + " and nearly caught up. If"
            + " a step fails before the handover, the switchover rolls back automatically.",
      },
      footer =
          """

          Phases:
            CATCH_UP       The target catches up while writes continue.
            DRAIN_TRAFFIC  Registered proxies and client libraries hold new work.
            FENCE          The source becomes read-only, and writes pause.
            POSITION       MPP reads the source's final GTID position.
            APPLY          The target applies the remaining transactions.
            HANDOVER       The lease moves to the target. This cannot be rolled back.
            TAKE_OVER      The target becomes writable.
            RESUME         In strict mode, the target waits for a semi-sync replica.
            ACKNOWLEDGE    All sites update their DNS answers and health checks.

          The switchover continues if this command is interrupted or the contacted node fails. \
          Repeat the command on any node to reattach, or use --cancel before HANDOVER.
          --timeout limits the catch-up phase (default: 30 seconds). During that phase, MPP also \
          waits for running and recent DDL, OPTIMIZE, LOAD DATA, backups, LOCK TABLES, large open \
          transactions and prepared XA transactions. Even \
          with --force, it waits for statements that have changed 50,000 rows. If the \
          target's replication lag stays above 2 s, allow a longer write pause by raising \
          switchover-pause \
          in mpp.yml at every site.

          Examples:
            mpp switchover db.example.com --to site2 --dry-run   # check the preconditions only
            mpp switchover db.example.com --to site2 --reason "rack maintenance"
            mpp switchover --to 10.1.0.2:3306 --reason "new disks"   # a server of the same site
            mpp switchover --to-primary --reason "disk replaced"
            mpp switchover db.example.com --cancel --reason "wrong site"

          Exit status: 0 done (or nothing to do, or a successful dry run), 1 refused, rolled \
          back, interrupted by a failover or result unknown, 2 usage error, 3 unreachable.""")
  public static final class Switchover extends Subcommand.WithAudit {
    private static final int CATCH_UP_SECONDS = 30;
    private static final Set<Result> SUCCESS_RESULTS =
        Set.of(Result.DONE, Result.NOTHING_TO_DO, Result.POSSIBLE);

    @Parameters(paramLabel = "SERVICE", arity = "0..1", description = SERVICE_HELP)
    private String service = "";

    @Option(
        names = "--to",
        paramLabel = "SITE|HOST:PORT",
        description = "Site or server to make ACTIVE.")
    private String target = "";

    @Option(
        names = "--to-primary",
        description =
            "Within the ACTIVE site, make the pool's PRIMARY server ACTIVE. The server must be"
                + " STANDBY. Use this option with server-failback: manual, or to fail back without"
                + " waiting. SERVICE may also be a pool name. The phases are not shown.")
    private boolean toPrimary;

    @Option(names = "--dry-run", description = "Check the preconditions without changing anything.")
    private boolean dryRun;

    @Option(
        names = "--ignore-unreachable",
        description = "Proceed even if nodes other than the source and target are unreachable.")
    private boolean ignoreUnreachable;

    @Option(
        names = "--force",
        description =
            "Proceed even if mpp ready reports a finding of severity ERROR, and interrupt running DDL, bulk loads and backups.")
    private boolean force;

    @Option(names = "--cancel", description = "Cancel the running switchover.")
    private boolean cancel;

    @Option(
        names = "--json",
        description = "Print one JSON object for each precondition, each phase and the result.")
    private boolean json;

    @Override
    public Integer call() {
      if (toPrimary) {
        if (!target.isEmpty() || cancel || force || ignoreUnreachable || json) {
          throw usageError(
              "--to-primary excludes --to, --cancel, --force, --ignore-unreachable and --json");
        }
        OperatorRequest.Builder operatorRequest = OperatorRequest.newBuilder();
        operatorRequest.getActivatePrimaryBuilder().setPool(service);
        executeAndPrint(client(), operatorRequest, "mpp switchover --to-primary", dryRun);
        return 0;
      }
      if (cancel) {
        OperatorRequest.Builder operatorRequest = OperatorRequest.newBuilder();
        operatorRequest.getCancelSwitchoverBuilder().setService(service);
        executeAndPrint(client(), operatorRequest, "mpp switchover --cancel", dryRun);
        return 0;
      }
      if (target.isEmpty()) {
        throw CliFailure.usage("mpp switchover needs --to SITE, --to HOST:PORT or --to-primary");
      }
      int seconds =
          spec().commandLine().getParseResult().matchedOptionValue("--timeout", CATCH_UP_SECONDS);
      Cli.requirePositive("--timeout", seconds);
      String reason = dryRun ? audit.reason() : audit.requireReason("mpp switchover", terminal());
      var request = SwitchoverRequest.newBuilder().setReason(reason).setUser(audit.user());
      var switchover =
          request.setDryRun(dryRun).getSwitchoverBuilder().setService(service).setSite(target);
      switchover
          .setIgnoreUnreachable(ignoreUnreachable)
          .setForce(force)
          .setTimeoutMillis(seconds * 1000L);
      SwitchoverEnd end = OperatorRequests.runSwitchover(cli(), request, this::printEvent);
      if (!SUCCESS_RESULTS.contains(end.getResult())) {
        throw CliFailure.refused(formatOutcome(end));
      }
      return 0;
    }

    private void printEvent(SwitchoverEvent e) {
      String line = json ? Json.of(e).toString() : formatEvent(e);
      if (!line.isEmpty()) {
        out().println(line);
      }
    }

    /**
     * Formats switchover progress with its elapsed time. Returns an empty string for an unknown
     * event or a failed outcome, which is reported separately.
     */
    private static String formatEvent(SwitchoverEvent e) {
      SwitchoverPrecondition precondition = e.getPrecondition();
      SwitchoverPhase phase = e.getPhase();
      SwitchoverEnd end = e.getEnd();
      String description =
          switch (e.getEventCase()) {
            case PRECONDITION ->
                "%-4s %-9s %s"
                    .formatted(
                        precondition.getWarning() ? "WARN" : precondition.getOk() ? "ok" : "FAIL",
                        precondition.getName(),
                        precondition.getText());
            case PHASE ->
                "%-14s at %s: %s".formatted(phase.getName(), phase.getSite(), phase.getText());
            case END ->
                SUCCESS_RESULTS.contains(end.getResult())
                    ? formatOutcome(end) + formatWritePause(end)
                    : "";
            case EVENT_NOT_SET -> "";
          };
      return description.isEmpty() // A failed outcome is reported by the exception.
          ? ""
          : String.format(Locale.ROOT, "%8.3f s  %s", e.getElapsedMillis() / 1e3, description);
    }

    /**
     * Returns a message suffix with the duration of the write outage, or an empty string if none
     * was measured.
     */
    private static String formatWritePause(SwitchoverEnd end) {
      if (end.getWritePauseMillis() == 0) {
        return "";
      }
      return end.getResult() == Result.POSSIBLE
          ? "; the last switchover paused writes for " + end.getWritePauseMillis() + " ms"
          : "; writes paused for about " + end.getWritePauseMillis() + " ms";
    }

    private static String formatOutcome(SwitchoverEnd end) {
      String word = end.getResult().name().toLowerCase(Locale.ROOT).replace('_', ' ');
      return word + ": " + end.getText();
    }
  }

  @Command(
      name = "takeover",
      description = {
        "Force the contacted site to take over a service when MPP will not fail over"
            + " automatically. You confirm that the former ACTIVE server is permanently"
            + " gone and accept losing transactions that exist only there. Use it in these cases:",
        "- In pair mode, the other site is unreachable but not proven down. If it is"
            + " still serving, a takeover causes split brain. First make sure that it is"
            + " down, for example by powering it off or disconnecting it.",
        "- With rpo: zero or rpo: bounded, no site is eligible because the possible"
            + " data loss exceeds the policy (mpp ready --blockers SERVICE SITE).",
        "- Before the first promotion, a server at another site has not been"
            + " reached, or has transactions that this site lacks.",
        "- The ACTIVE region is lost. A region that is only partitioned keeps writing, so"
            + " first power off its ACTIVE server or that server's semi-sync replica. With"
            + " regions, the site with the most advanced server takes over, unless you name"
            + " a site with --at.",
      },
      footer =
          """

          The command shows the transactions that would be lost and asks you to type the service \
          name. It is refused if a reachable site holds the lease or this site cannot serve. The \
          request expires after 60 s, or if a lost site returns first, because that site may \
          still have the data.

          Example:
            mpp --at site2 takeover db.example.com --force --reason "site1 burnt down"

          Exit status: 0 started (follow with mpp watch), 1 refused, 2 usage error, 3 unreachable.""")
  public static final class Takeover extends Subcommand.WithAudit {
    /** The promotion blockers that an operator must weigh before forcing a takeover. */
    private static final Set<PromotionBlockerKind> TAKEOVER_RELEVANT_BLOCKERS =
        Set.of(
            PromotionBlockerKind.PROMOTION_BLOCKER_KIND_PAUSED,
            PromotionBlockerKind.PROMOTION_BLOCKER_KIND_RPO_BOUND,
            PromotionBlockerKind.PROMOTION_BLOCKER_KIND_NOT_IN_SYNC,
            PromotionBlockerKind.PROMOTION_BLOCKER_KIND_RELAY_LOG_AT_RISK,
            PromotionBlockerKind.PROMOTION_BLOCKER_KIND_INCOMPLETE_DATA,
            PromotionBlockerKind.PROMOTION_BLOCKER_KIND_PEER_NOT_PROVEN_DOWN,
            PromotionBlockerKind.PROMOTION_BLOCKER_KIND_FIRST_ACTIVE);

    @Parameters(paramLabel = "SERVICE", description = "Name of the service.")
    private String service = "";

    @Option(
        names = "--force",
        required = true,
        description = "Required, to acknowledge the risk of data loss.")
    private boolean unusedForce;

    @Option(
        names = "--dry-run",
        description = "Show the risks and check the preconditions without taking over.")
    private boolean dryRun;

    @Override
    public Integer call() {
      String reason = dryRun ? audit.reason() : audit.requireReason("mpp takeover", terminal());
      OperatorClient client = client();
      Target target = contact(client, reason);
      OperatorReply preview = target.preview();
      String mostAdvanced = preview.getMostAdvancedSite();
      if (!mostAdvanced.isEmpty() && !client.isPinned()) {
        try {
          Target better = contact(client.pinToSite(mostAdvanced), reason);
          OperatorRequests.requireDryRunAccepted(better.client(), better.request());
          printLine("%s has the most advanced server, so the takeover goes there.", mostAdvanced);
          target = better;
          preview = better.preview();
        } catch (CliFailure e) {
          printLine(
              "%s has the most advanced server, but cannot take over: %s",
              mostAdvanced, String.valueOf(e.getMessage()));
        }
      }
      printTakeoverRisks(target.status(), target.service());
      if (dryRun) {
        OperatorRequests.printReply(terminal(), preview, true);
        return 0;
      }
      var _ = OperatorRequests.printConsequences(terminal(), preview);
      Optional<String> assumption =
          preview.getResultsList().stream()
              .map(OperatorResult::getAssumption)
              .filter(fact -> !fact.isEmpty())
              .findFirst();
      String purpose = assumption.map("confirm that "::concat).orElse("continue");
      if (!terminal().confirm("Type the service name to " + purpose + ": ", service)) {
        throw CliFailure.refused("not confirmed; nothing was done");
      }
      OperatorRequest.Builder request = target.request().toBuilder();
      request.getTakeoverBuilder().setConfirm(service).setRefuseAssumptions(assumption.isEmpty());
      OperatorRequests.executeConfirmed(terminal(), target.client(), request.build(), preview);
      printLine("The takeover has started; mpp status shows when writes resume.");
      return 0;
    }

    /** A site's node, its status, and the unconfirmed request for a takeover at that site. */
    private record Target(
        OperatorClient client, StatusReply status, ServiceStatus service, OperatorRequest request) {

      OperatorReply preview() {
        return OperatorRequests.preview(client, request);
      }
    }

    private Target contact(OperatorClient client, String reason) {
      StatusReply status = client.status();
      ServiceStatus serviceStatus =
          status.getServicesList().stream()
              .filter(s -> s.getService().equals(service))
              .findFirst()
              .orElseThrow(
                  () -> CliFailure.refused("the contacted node has no service " + service));
      OperatorRequest.Builder request =
          OperatorRequest.newBuilder().setReason(reason).setUser(audit.user());
      request.getTakeoverBuilder().setService(service).setSite(status.getLocal().getSite());
      return new Target(client.pinToLastResponder(), status, serviceStatus, request.build());
    }

    private void printTakeoverRisks(StatusReply status, ServiceStatus s) {
      String localSite = status.getLocal().getSite();
      printLine(
          "%s would take over %s. Last known state at %s:", localSite, s.getService(), localSite);
      String holder = s.getHolder().isEmpty() ? "no site" : s.getHolder();
      String serving = s.getActiveConfirmed() ? ", which was serving" : "";
      printLine("  epoch %d, held by %s%s", s.getEpoch(), holder, serving);
      for (PeerStatus p : status.getPeersList()) {
        if (p.hasLastContactAgeMillis()) {
          printLine(
              "  last contact with %s was %s ago",
              p.getSite(), ElapsedTime.formatMillis(p.getLastContactAgeMillis()));
        } else {
          printLine("  no contact with %s since this node started", p.getSite());
        }
      }
      printLine("  %s", s.getLastDecision());
      List<PromotionBlocker> blockers =
          status.getLocal().getPoolsList().stream()
              .filter(p -> p.getService().equals(s.getService()))
              .flatMap(p -> p.getBlockersList().stream())
              .toList();
      boolean hasAllAcknowledgedWrites =
          s.getInSyncSitesList().contains(localSite)
              && blockers.stream()
                  .map(PromotionBlocker::getKind)
                  .filter(TAKEOVER_RELEVANT_BLOCKERS::contains)
                  .allMatch(
                      PromotionBlockerKind.PROMOTION_BLOCKER_KIND_PEER_NOT_PROVEN_DOWN::equals);
      printLine(
          hasAllAcknowledgedWrites
              ? "  %s had every acknowledged commit when the sites last agreed"
              : "  acknowledged commits that did not reach %s will be lost",
          localSite);
      blockers.stream()
          .filter(g -> TAKEOVER_RELEVANT_BLOCKERS.contains(g.getKind()))
          .filter(g -> !s.getLastDecision().contains(g.getDescription()))
          .forEach(g -> printLine("  %s", g.getDescription()));
      if (!s.getActiveSite().isEmpty()) {
        printLine(
            "%s is ACTIVE. No site can take over until its lease expires.", s.getActiveSite());
        return;
      }
      if (StatusSummary.mayBeWritableWithoutLease(s)) {
        printLine(
            "The server at %s %s writable in failsafe mode. A takeover interrupts its clients.",
            s.getHolder(), StatusSummary.isInFailsafeMode(s) ? "is still" : "may still be");
        return;
      }
      boolean pairPeerUnreachable =
          status.getPeersCount() == 1 && !status.getPeers(0).getConnected();
      boolean noOtherActivePossible =
          !pairPeerUnreachable
              && blockers.stream()
                  .noneMatch(
                      g -> g.getKind() == PromotionBlockerKind.PROMOTION_BLOCKER_KIND_FIRST_ACTIVE);
      printLine(
          noOtherActivePossible
              ? "No other site is ACTIVE. Any transactions at risk will be lost unless"
                  + " you later recover them from the former ACTIVE server."
              : "If the other site is still serving, this causes split brain: both sites"
                  + " accept writes and their data diverges.");
    }
  }

  @Command(
      name = "set",
      description = {
        "Override a server's state, status, type or weight.",
        "Health checks continue, and the override is displayed with the server. It"
            + " survives MPP restarts and lasts until --for expires or you run mpp server"
            + " unset. Previously overridden values are kept, and the new --for, --reason"
            + " and --user apply to all of them.",
      },
      footer =
          """

          An override never makes two servers writable. A server becomes ACTIVE only after the \
          previous one is fenced and this site holds the lease. A server forced out of ACTIVE \
          is fenced first.
          Examples:
            mpp server set 10.1.0.2:3306 --weight 0 --reason "slow disk"
            mpp server set 10.1.0.2:3306 --state STANDBY --for 2h --reason "schema change"
            mpp server set 10.1.0.2:3306 --state ACTIVE --for 30m --reason "PRIMARY is drained"
            mpp server set 10.1.0.1:3306 --status FAIL --reason "out of the load balancer"

          Exit status: 0 applied, 1 refused, 2 usage error, 3 no node can be reached.""")
  public static final class SetServer extends Subcommand.WithAudit {

    @Parameters(paramLabel = "HOST:PORT", description = "The MySQL server, as mpp list prints it.")
    private String serverAddress = "";

    @Option(
        names = "--state",
        paramLabel = "STATE",
        description =
            "ACTIVE promotes the server as soon as that is safe, and keeps it ACTIVE even"
                + " if it fails. Losing the site's MPP node still causes a failover"
                + " (see mpp pause). STANDBY, FAILED_ONLINE (FAIL_ONLINE) and FAILED_OFFLINE"
                + " (FAIL_OFFLINE) keep the server fenced in that state.")
    private @Nullable String state;

    @Option(
        names = "--status",
        paramLabel = "STATUS",
        description =
            "OK, OK_INFO, OK_WARN, OK_CRITICAL or FAIL. Replaces the measured status in"
                + " displays and load balancer checks. FAIL also prevents promotion. No value"
                + " makes a failed server eligible.")
    private @Nullable String status;

    @Option(
        names = "--type",
        paramLabel = "TYPE",
        description = "PRIMARY (the pool's preferred server) or SECONDARY.")
    private @Nullable String type;

    @Option(
        names = "--weight",
        paramLabel = "N",
        description =
            "Promotion priority among SECONDARY servers, 0 to 1000 (normally 100)."
                + " Higher weights are preferred; 0 prevents automatic promotion.")
    private @Nullable String weight;

    @Option(
        names = "--for",
        paramLabel = "TIME",
        description =
            "Duration from 1s to 30d, such as 90s, 30m or 2h (default: until mpp server unset).")
    private @Nullable String duration;

    @Option(
        names = "--pool",
        paramLabel = "NAME",
        description = "Needed when the server is in several pools.")
    private String pool = "";

    @Option(names = "--dry-run", description = DRY_RUN_HELP)
    private boolean dryRun;

    @Override
    public Integer call() {
      OperatorRequest.Builder operatorRequest = OperatorRequest.newBuilder();
      OperatorRequest.SetServer.Builder set =
          operatorRequest.getSetServerBuilder().setServer(serverAddress).setPool(pool);
      var override = set.getOverrideBuilder();
      if (state != null) {
        override.setState(parseState(state));
      }
      if (status != null) {
        var invalid = EnumSet.of(HealthLevel.HEALTH_LEVEL_UNSPECIFIED, HealthLevel.UNRECOGNIZED);
        override.setStatus(parseEnum("--status", status, EnumSet.complementOf(invalid)));
      }
      if (type != null) {
        var types = List.of(ServerType.SERVER_TYPE_PRIMARY, ServerType.SERVER_TYPE_SECONDARY);
        override.setType(parseEnum("--type", type, types));
      }
      if (weight != null) {
        if (!weight.matches("[0-9]{1,4}") || Integer.parseInt(weight) > 1000) {
          throw CliFailure.usage("--weight " + weight + " is not a whole number from 0 to 1000");
        }
        override.setWeight(Integer.parseInt(weight));
      }
      if (state == null && status == null && type == null && weight == null) {
        throw CliFailure.usage("nothing to set: give --state, --status, --type or --weight");
      }
      set.setDurationSeconds(duration == null ? 0 : Cli.parseDurationSeconds("--for", duration));
      executeAndPrint(client(), operatorRequest, "mpp server set", dryRun);
      return 0;
    }

    /**
     * Parses the state in which an override should keep a server, rejecting UNKNOWN. Also accepts
     * the original MPP's spellings from 2007.
     */
    private static ServerState parseState(String word) {
      String upper = word.toUpperCase(Locale.ROOT);
      if (upper.equals("UNKNOWN")) {
        throw CliFailure.usage(
            ("--state %s: a server cannot be held UNKNOWN; to re-run its health checks,"
                    + " use mpp recover HOST:PORT")
                .formatted(word));
      }
      String name = upper.matches("FAIL_(ON|OFF)LINE") ? upper.replace("FAIL", "FAILED") : word;
      return parseEnum(
          "--state",
          name,
          List.of(
              ServerState.SERVER_STATE_ACTIVE,
              ServerState.SERVER_STATE_STANDBY,
              ServerState.SERVER_STATE_FAILED_ONLINE,
              ServerState.SERVER_STATE_FAILED_OFFLINE));
    }

    /**
     * Parses a value case-insensitively.
     *
     * @throws CliFailure with the usage status if the value is not allowed
     */
    private static <E extends Enum<E>> E parseEnum(
        String option, String word, Collection<E> values) {
      StringJoiner allowed = new StringJoiner(", ");
      for (E value : values) {
        if (CliText.enumName(value).equalsIgnoreCase(word)) {
          return value;
        }
        allowed.add(CliText.enumName(value));
      }
      throw CliFailure.usage(option + " " + word + " is not one of " + allowed);
    }
  }

  @Command(
      name = "restart",
      description = {
        "Restart an MPP node through its supervisor and wait for it to return.",
        "The site's ACTIVE servers stay ACTIVE and writable if the new process"
            + " starts within lease.restart-grace.",
      },
      footer =
          """

          The process exits with status 10 and relies on a supervisor to restart it (systemd: \
          Restart=on-failure or always). The command is refused if the restart would interrupt \
          writes or mpp.yml is invalid. Before a long stop, run mpp site drain.
          Exit status: 0 restarted with roles unchanged; 1 refused, or a role moved; 2 \
          usage error; 3 not reachable, or it did not come back.""")
  public static final class RestartNode extends Subcommand.WithAudit {

    @Option(
        names = "--force",
        description =
            "Restart even if this interrupts writes. Leases that cannot be kept are released.")
    private boolean force;

    @Option(
        names = "--wait",
        paramLabel = "SECONDS",
        description = "Time to wait for the new process (default: 60).")
    private int waitSeconds = 60;

    @Option(names = "--dry-run", description = DRY_RUN_HELP)
    private boolean dryRun;

    @Override
    public Integer call() {
      OperatorClient client = client().requireSingleNode("mpp node restart");
      OperatorRequest.Builder operatorRequest = OperatorRequest.newBuilder();
      operatorRequest.getRestartNodeBuilder().setForce(force);
      if (dryRun) {
        executeAndPrint(client, operatorRequest, "mpp node restart", true);
        return 0;
      }
      StatusReply before = client.status();
      OperatorClient pinnedClient = client.pinToLastResponder();
      executeAndPrint(pinnedClient, operatorRequest, "mpp node restart", false);
      out()
          .printf(
              "Waiting for the node to restart. If it has no supervisor, start it now in"
                  + " another terminal to avoid a failover.%n")
          .flush();
      long startNanos = System.nanoTime();
      StatusReply after = awaitRestart(pinnedClient, before, startNanos);
      double seconds = (System.nanoTime() - startNanos) / 1e9;
      String restartedMessage =
          "%s is back after %.1f s".formatted(after.getLocal().getSite(), seconds);
      Set<String> lostLeases = servicesWithLease(before);
      lostLeases.removeAll(servicesWithLease(after));
      if (!lostLeases.isEmpty()) {
        throw CliFailure.refused(
            "%s, but no longer holds the lease for %s: check mpp status"
                .formatted(restartedMessage, String.join(", ", lostLeases)));
      }
      String roles = String.join(", ", servicesWithLease(after));
      String holds = roles.isEmpty() ? "" : " and still holds the lease for " + roles;
      out().println("OK: " + restartedMessage + holds);
      return 0;
    }

    /**
     * Waits until a new incarnation has regained its leases or sees another holder. On timeout,
     * returns that incarnation's last status.
     *
     * @throws CliFailure if no new incarnation answers in time
     */
    private StatusReply awaitRestart(OperatorClient client, StatusReply before, long startNanos) {
      @Nullable StatusReply last = null;
      while (System.nanoTime() - startNanos < TimeUnit.SECONDS.toNanos(waitSeconds)) {
        try {
          StatusReply current = client.status();
          if (!current.getLocal().getIncarnation().equals(before.getLocal().getIncarnation())) {
            last = current;
            if (servicesWithLease(current).containsAll(servicesWithLease(before))
                || isAnyLeaseHeldElsewhere(current, servicesWithLease(before))) {
              return current;
            }
          }
        } catch (CliFailure e) {
          // The node is still starting.
        }
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(300));
      }
      if (last == null) {
        throw CliFailure.unreachable(
            ("the node did not come back within %d s: start it on its host (systemctl"
                    + " start). Its services fail over when lease.restart-grace expires, or failsafe-takeover-delay later in failsafe mode")
                .formatted(waitSeconds));
      }
      return last;
    }

    /**
     * Returns whether another site holds the lease of any given service. Always false while the
     * node replays its lease store, because it sees historical holders during the replay.
     */
    private static boolean isAnyLeaseHeldElsewhere(StatusReply reply, Set<String> services) {
      String localSite = reply.getLocal().getSite();
      return reply.getLeaseStore().hasStalenessMillis()
          && reply.getServicesList().stream()
              .filter(s -> services.contains(s.getService()))
              .anyMatch(s -> !s.getHolder().isEmpty() && !s.getHolder().equals(localSite));
    }

    /** Returns the sorted names of the services whose lease the responding node holds. */
    private static Set<String> servicesWithLease(StatusReply reply) {
      return reply.getServicesList().stream()
          .filter(ServiceStatus::getHoldsLease)
          .map(ServiceStatus::getService)
          .collect(Collectors.toCollection(TreeSet::new));
    }
  }
}
