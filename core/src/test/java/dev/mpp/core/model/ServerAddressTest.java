package dev.mpp.core.model;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ServerAddressTest {
  @ParameterizedTest
  @CsvSource({
    "db1.example.com:3306, DB1.Example.com:3306",
    "db1.example.com:3306, db1.example.com.:3306",
    "[2001:db8::1]:3306, [2001:db8::1]:3306"
  })
  void spellingsOfOneServerAreEqualAndKept(String plain, String written) {
    ServerAddress first = ServerAddress.parse(plain);
    ServerAddress second = ServerAddress.parse(written);
    assertEquals(first, second);
    assertEquals(first.hashCode(), second.hashCode());
    assertEquals(0, first.compareTo(second));
    assertTrue(first.matches(written) && second.matches(plain));
    assertEquals(written, second.toString());
  }

  @ParameterizedTest
  @ValueSource(strings = {"db1:3307", "db1:33060", "db10:3306", "db1.a:3306"})
  void otherServersDiffer(String other) {
    ServerAddress server = new ServerAddress("db1", 3306);
    assertNotEquals(server, ServerAddress.parse(other));
    assertFalse(server.matches(other));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "db1", ":3306", "[", "[:3306"})
  void incompleteTextMatchesNoServer(String text) {
    assertFalse(new ServerAddress("db1", 3306).matches(text));
  }
}
