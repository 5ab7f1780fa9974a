package dev.mpp.node.mysql;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.Statement;
import java.util.regex.Pattern;

/**
 * Imitates a system variable of a newer series by rewriting the SQL that is sent to a real server.
 *
 * @param variable the text to replace, in any case
 * @param expression the SQL that the server evaluates instead
 */
public record StandInVariable(String variable, String expression) {
  /** Returns a wrapper that rewrites every statement. Closing the wrapper closes the connection. */
  public Connection applyTo(Connection connection) {
    return wrap(Connection.class, connection);
  }

  private <T> T wrap(Class<T> type, T target) {
    InvocationHandler handler =
        (_, method, arguments) -> {
          if (arguments != null && arguments[0] instanceof String sql) {
            arguments[0] = sql.replaceAll("(?i)" + Pattern.quote(variable), expression);
          }
          try {
            Object result = method.invoke(target, arguments);
            return method.getReturnType() == Statement.class
                ? wrap(Statement.class, (Statement) result)
                : result;
          } catch (InvocationTargetException e) {
            throw e.getCause();
          }
        };
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }
}
