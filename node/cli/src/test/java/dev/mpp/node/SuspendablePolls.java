package dev.mpp.node;

import dev.mpp.node.mysql.MySqlServer;
import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.node.mysql.connection.LoginLimiter;
import dev.mpp.node.mysql.server.MySqlServers;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;

/** Opens real servers whose polls a test can hold back, to stage a fault between two polls. */
final class SuspendablePolls {
  /** Polls hold the read lock. */
  private final ReadWriteLock lock = new ReentrantReadWriteLock(true);

  /** Waits for running polls, and blocks new ones until this thread calls {@link #resume}. */
  void suspend() {
    lock.writeLock().lock();
  }

  void resume() {
    lock.writeLock().unlock();
  }

  MySqlServer open(ServerOptions options, LoginLimiter limiter) {
    MySqlServer server = MySqlServers.open(options, limiter);
    InvocationHandler handler =
        (_, method, arguments) -> {
          if (!method.getName().equals("poll")) {
            return method.invoke(server, arguments);
          }
          lock.readLock().lock();
          try {
            return server.poll();
          } finally {
            lock.readLock().unlock();
          }
        };
    return (MySqlServer)
        Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {MySqlServer.class}, handler);
  }
}
