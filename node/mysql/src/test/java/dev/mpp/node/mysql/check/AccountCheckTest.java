package dev.mpp.node.mysql.check;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests matching of account host patterns, including wildcards and netmasks. */
class AccountCheckTest {
  @ParameterizedTest
  @CsvSource({
    "%, db1, true",
    "10.0.0.%, 10.0.0.7, true",
    "10.0.0.%, 10.0.1.7, false",
    "DB_.example.com, db1.example.com, true",
    "db1.example.com, db1-example.com, false",
    "10.0.0.0/255.255.255.0, 10.0.0.7, true",
    "10.0.0.0/255.255.255.0, 10.0.1.7, false",
    "10.0.0.0/23, 10.0.1.7, true",
    "10.0.0.0/32, 10.0.0.7, false",
    "0.0.0.0/0, 192.0.2.1, true",
    "127.%, 127.0.0.0/255.0.0.0, true",
    // These have four parts but are not IP addresses.
    "10.0.0.0/255.255.255.0, 10.0.0.%, false",
    "10.0.0.0/255.255.255.0, db1.paris.example.com, false",
  })
  void matchesHostAgainstAccountPattern(String hostPattern, String clientHost, boolean covers) {
    assertEquals(covers, ServerAccounts.matchesHost(hostPattern, clientHost));
  }
}
