package dev.mpp.node.mysql.server;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.mysql.MySqlServer;
import dev.mpp.node.mysql.ServerCommand;
import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.node.mysql.connection.LoginLimiter;
import dev.mpp.node.mysql.connection.ReconnectingSession;
import dev.mpp.node.mysql.connection.ServerConnector;
import dev.mpp.node.mysql.sql.ServerCallException;
import dev.mpp.node.mysql.statements.DetectedFlavor;
import dev.mpp.node.mysql.statements.GaleraStatusReader;
import java.time.Duration;

/** A Galera member, which MPP polls through one session and never changes. Thread-safe. */
public final class GaleraServer implements MySqlServer {
  private final ServerOptions options;
  private final ReconnectingSession session;

  /** Returns immediately; the first poll connects. */
  public GaleraServer(ServerOptions options, LoginLimiter loginLimiter) {
    this.options = options;
    session =
        ReconnectingSession.forPolling(
            new ServerConnector(options, new DetectedFlavor(true)), "galera", loginLimiter);
  }

  @Override
  public ServerAddress address() {
    return options.address();
  }

  @Override
  public MySqlServer.PollResult poll() {
    try {
      return new MySqlServer.PollResult.Answered(
          session.callWithPollTimeout(GaleraStatusReader::readFacts));
    } catch (ServerCallException e) {
      return new MySqlServer.PollResult.ConnectFailed(e.failure(), e.getMessage());
    }
  }

  @Override
  public MySqlServer.CommandResult execute(ServerCommand command, Duration timeout) {
    return MySqlServer.CommandResult.of(false, "MPP changes nothing on a Galera member");
  }

  @Override
  public void close() {
    session.close();
  }
}
