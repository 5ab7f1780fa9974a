package dev.mpp.cli.client;

import dev.mpp.access.OperatorCommand;
import dev.mpp.cli.terminal.Terminal;
import dev.mpp.proto.v1.OperatorGrpc.OperatorBlockingStub;
import dev.mpp.proto.v1.OperatorReply;
import dev.mpp.proto.v1.OperatorRequest;
import dev.mpp.proto.v1.OperatorResult;
import dev.mpp.proto.v1.OperatorResult.Outcome;
import dev.mpp.proto.v1.SwitchoverEnd;
import dev.mpp.proto.v1.SwitchoverEvent;
import dev.mpp.proto.v1.SwitchoverRequest;
import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.PrintWriter;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/** Sends operator requests, including switchovers, and reports their results. */
public final class OperatorRequests {
  /** Slightly longer than the interval between full inspections of an observed server. */
  private static final long MANAGE_RETRY_WINDOW_NANOS = TimeUnit.SECONDS.toNanos(13);

  private OperatorRequests() {}

  /**
   * Executes a request and prints one line per result.
   *
   * @param dryRun whether to only preview the outcome
   * @throws CliFailure if any part was refused, after printing the accepted parts
   */
  public static void executeAndPrint(
      Terminal terminal, OperatorClient nodes, OperatorRequest request, boolean dryRun) {
    // A recent repair on a server only becomes visible at MPP's next inspection, so retry until
    // then.
    long retryDeadlineNanos =
        System.nanoTime() + (request.hasManage() ? MANAGE_RETRY_WINDOW_NANOS : 0);
    OperatorReply reply = send(nodes, request, dryRun);
    while (retryDeadlineNanos - System.nanoTime() > 0 && !filterResults(reply, true).isEmpty()) {
      LockSupport.parkNanos(1_000_000_000L);
      reply = send(nodes, request, dryRun);
    }
    printReply(terminal, reply, dryRun);
  }

  /**
   * Executes a request whose preview the operator has read. Prints the first result, and the others
   * only if the preview lacked them.
   *
   * @throws CliFailure if any part was refused
   */
  public static void executeConfirmed(
      Terminal terminal, OperatorClient nodes, OperatorRequest request, OperatorReply preview) {
    OperatorReply reply = send(nodes, request, false);
    OperatorReply.Builder news = reply.toBuilder().clearResults();
    for (OperatorResult result : reply.getResultsList()) {
      if (news.getResultsCount() == 0 || !preview.getResultsList().contains(result)) {
        news.addResults(result);
      }
    }
    printReply(terminal, news.build(), false);
  }

  /**
   * Executes a request without printing.
   *
   * @throws CliFailure if any part was refused
   */
  public static void execute(OperatorClient nodes, OperatorRequest request) {
    throwIfRefused(send(nodes, request, false));
  }

  /**
   * Previews a request without executing it or printing.
   *
   * @throws CliFailure if the request would be refused now
   */
  public static void requireDryRunAccepted(OperatorClient nodes, OperatorRequest request) {
    throwIfRefused(send(nodes, request, true));
  }

  /** Returns what a request would do, without executing it or printing. */
  public static OperatorReply preview(OperatorClient nodes, OperatorRequest request) {
    return send(nodes, request, true);
  }

  /**
   * Prints what a request would do, so that the caller can ask for confirmation.
   *
   * @return whether the request would change anything
   * @throws CliFailure if the request would be refused entirely
   */
  public static boolean printConsequences(
      Terminal terminal, OperatorClient nodes, OperatorRequest request) {
    return printConsequences(terminal, preview(nodes, request));
  }

  /** Like {@link #printConsequences(Terminal, OperatorClient, OperatorRequest)}, for a preview. */
  public static boolean printConsequences(Terminal terminal, OperatorReply reply) {
    List<OperatorResult> accepted = filterResults(reply, false);
    if (accepted.isEmpty()) {
      throwIfRefused(reply);
    }
    terminal.out().println("If you continue:");
    accepted.forEach(result -> terminal.out().println("  " + result.getText()));
    reply.getWarningsList().forEach(warning -> terminal.out().println("WARNING: " + warning));
    return accepted.stream().anyMatch(result -> result.getOutcome() == Outcome.STARTED);
  }

  /**
   * On an interactive terminal, prints the consequences of a request that can lose data and asks
   * for confirmation. Does nothing in a script.
   *
   * @param warnings consequences that the node's preview does not include
   * @throws CliFailure if the request would be refused, or the operator does not confirm it
   */
  public static void confirmIfInteractive(
      Terminal terminal, OperatorClient nodes, OperatorRequest request, List<String> warnings) {
    if (terminal.interactive() && printConsequences(terminal, nodes, request)) {
      warnings.forEach(warning -> terminal.out().println("WARNING: " + warning));
      if (!terminal.confirm("Type yes to continue: ", "yes")) {
        throw CliFailure.refused("not confirmed; nothing was done");
      }
    }
  }

  /** Selects the node that can execute a request. */
  private static OperatorClient route(OperatorClient client, OperatorRequest request) {
    return switch (request.getCommandCase()) {
      case ANNOUNCE_REJOIN -> client.forServer(request.getAnnounceRejoin().getServer());
      case RECOVER ->
          request.getRecover().getServer().isEmpty()
              ? client.routeTo(sites -> sites.findPoolSite(request.getRecover().getPool()))
              : client.forServer(request.getRecover().getServer());
      case SET_SERVER -> client.forServer(request.getSetServer().getServer());
      case PREPARE_STOP -> client.forServer(request.getPrepareStop().getServer());
      case UNSET_SERVER -> client.forServer(request.getUnsetServer().getServer());
      case ACTIVATE_PRIMARY -> {
        String name = request.getActivatePrimary().getPool();
        yield client.routeTo(
            sites -> sites.findPoolSite(name).or(() -> sites.findLeaseHolder(name)));
      }
      case FAILOVER ->
          client.routeTo(sites -> sites.findLeaseHolder(request.getFailover().getService()));
      case ALLOW_ASYNC ->
          client.routeTo(sites -> sites.findLeaseHolder(request.getAllowAsync().getService()));
      case PAUSE, RESUME, PREFER, DRAIN, MAINTENANCE, RETURN -> client.anyActingNode();
      case CANCEL_SWITCHOVER -> {
        OperatorClient coordinator =
            client.routeTo(
                sites -> sites.findLocalSwitchoverSite(request.getCancelSwitchover().getService()));
        yield coordinator == client ? client.anyActingNode() : coordinator;
      }
      // Commands such as a takeover or a restart must never reach a node that was not selected.
      default -> client;
    };
  }

  /**
   * Executes the request at most once and returns the reply.
   *
   * @param dryRun whether to request only a preview, which may be retried
   */
  private static OperatorReply send(
      OperatorClient client, OperatorRequest request, boolean dryRun) {
    OperatorClient nodes = route(client, request);
    if (dryRun) {
      // A preview is safe to retry, whereas a failed command may already have been executed.
      return nodes.query(stub -> withPreviewDeadline(stub, request).preview(request));
    }
    return nodes.executeAtMostOnce(
        stub -> withCommandDeadline(stub, OperatorCommand.of(request)).execute(request));
  }

  /** Extends the deadline for commands that can take longer than {@code --timeout}. */
  private static OperatorBlockingStub withCommandDeadline(
      OperatorBlockingStub stub, OperatorCommand kind) {
    return switch (kind) {
      // Allow for a new voter to catch up and for the reply to arrive.
      case ADD_MEMBER, REMOVE_MEMBER, REPLACE_MEMBER -> extendDeadline(stub, 30);
      // The nodes have often just started, and the first election can lose the first proposal.
      case MANAGE -> extendDeadline(stub, 30);
      // Slightly more than the maximum timeout of a notification target.
      case TEST_NOTIFY -> extendDeadline(stub, 65);
      // The node waits for the successor.
      case FAILOVER, PREPARE_STOP -> extendDeadline(stub, 35);
      // The node inspects the servers for up to 10 s, and then runs the hooks.
      case ACTIVATE_PRIMARY -> extendDeadline(stub, 35);
      default -> stub;
    };
  }

  /** Extends the deadline for a dry run that inspects the servers for up to 10 s. */
  private static OperatorBlockingStub withPreviewDeadline(
      OperatorBlockingStub stub, OperatorRequest request) {
    return request.hasActivatePrimary() ? extendDeadline(stub, 15) : stub;
  }

  private static OperatorBlockingStub extendDeadline(OperatorBlockingStub stub, int seconds) {
    Deadline current = stub.getCallOptions().getDeadline();
    Deadline extended = Deadline.after(seconds, TimeUnit.SECONDS);
    return current != null && extended.isBefore(current) ? stub : stub.withDeadline(extended);
  }

  /**
   * Prints the accepted results and warnings, then throws if the request was refused.
   *
   * @param dryRun whether to present the results as a preview
   */
  public static void printReply(Terminal terminal, OperatorReply reply, boolean dryRun) {
    List<OperatorResult> accepted = filterResults(reply, false);
    if (dryRun && !accepted.isEmpty()) {
      boolean changesState = accepted.stream().anyMatch(a -> a.getOutcome() == Outcome.STARTED);
      terminal
          .out()
          .println(changesState ? "Dry run. This would happen:" : "Nothing would change:");
    }
    accepted.forEach(a -> terminal.out().println((dryRun ? "  " : "OK: ") + a.getText()));
    reply.getWarningsList().forEach(w -> terminal.out().println("WARNING: " + w));

    throwIfRefused(reply);
  }

  /** Returns the refused results if {@code refused} is true, otherwise all other results. */
  private static List<OperatorResult> filterResults(OperatorReply reply, boolean refused) {
    return reply.getResultsList().stream()
        .filter(a -> refused == (a.getOutcome() == Outcome.REFUSED))
        .toList();
  }

  private static void throwIfRefused(OperatorReply reply) {
    List<OperatorResult> refused = filterResults(reply, true);
    if (!refused.isEmpty()) {
      throw CliFailure.refused(refused);
    }
  }

  /**
   * Starts or joins a switchover and waits for it to end. If the node becomes unreachable,
   * continues with another node.
   *
   * @param requestBuilder the request, to which this method assigns a unique ID
   * @param eventListener receives each event, including the final one
   */
  public static SwitchoverEnd runSwitchover(
      Cli cli, SwitchoverRequest.Builder requestBuilder, Consumer<SwitchoverEvent> eventListener) {
    SwitchoverRequest request = requestBuilder.setId(UUID.randomUUID().toString()).build();
    while (true) {
      Optional<SwitchoverEnd> end =
          cli.client().anyActingNode().stream(
              stub -> awaitSwitchoverEnd(stub.switchover(request), eventListener));
      if (end.isPresent()) {
        return end.get();
      }
      PrintWriter err = cli.terminal().err();
      err.println(
          "mpp: lost the connection to the node; reconnecting (switchover "
              + request.getId()
              + ")");
    }
  }

  /** Forwards events until the switchover ends. Returns empty if the connection is lost first. */
  private static Optional<SwitchoverEnd> awaitSwitchoverEnd(
      Iterator<SwitchoverEvent> events, Consumer<SwitchoverEvent> eventListener) {
    boolean receivedEvent = false;
    try {
      while (events.hasNext()) {
        receivedEvent = true;
        SwitchoverEvent e = events.next();
        eventListener.accept(e);
        if (e.hasEnd()) {
          return Optional.of(e.getEnd());
        }
      }
    } catch (StatusRuntimeException e) {
      if (!receivedEvent || e.getStatus().getCode() != Status.Code.UNAVAILABLE) {
        throw e;
      }
    }
    return Optional.empty();
  }
}
