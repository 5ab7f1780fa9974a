package dev.mpp.node.mysql.sql;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.text.PlainText;
import dev.mpp.node.admin.server.PasswordRotation;
import dev.mpp.node.mysql.binlog.HarmlessErrantTransactions;
import java.lang.management.ManagementFactory;
import java.sql.SQLException;
import java.util.List;

/**
 * Fuzzes the parsers for text that comes from servers: grants, accounts, statements, errors and
 * addresses.
 */
public final class WordsFuzz {
  private static final long MAX_CPU_NANOS = 2_000_000_000L;

  private WordsFuzz() {}

  public static void run(byte[] input) {
    String text = new String(input, UTF_8);
    long startCpuNanos = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
    assertNotNull(Privileges.parse(List.of(text, "GRANT " + text)));
    assertNotNull(PasswordRotation.MariaDbAccount.parseAuthMethods(text));
    assertNotNull(Privileges.requiredByError(text));
    boolean unused = HarmlessErrantTransactions.isHarmless(text);
    String message = ServerCallException.of(new SQLException(text, "42000", 1)).getMessage();
    assertEquals(PlainText.sanitizeLine(message), message);
    try {
      ServerAddress address = ServerAddress.parse(text);
      assertEquals(address, ServerAddress.parse(address.toString()));
      assertTrue(address.toString().matches("[\\[\\]\\w.:%-]+"), "a shell could read it");
    } catch (IllegalArgumentException e) {
      // Rejecting the input is a valid outcome.
    }
    long cpuNanos = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - startCpuNanos;
    assertTrue(cpuNanos < MAX_CPU_NANOS, "it took " + cpuNanos / 1_000_000 + " ms");
  }
}
