package dev.mpp.node.probe;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.model.ServiceName;
import dev.mpp.node.config.read.ConfigFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which addresses and ports are probed. */
final class AddressProbeTargetTest {
  private static final String CONFIG =
      """
      deployment: test
      site: a
      sites: [{name: a, address: 127.0.1.1}]
      services:
        - name: one.example.com
          mysql: {user: mpp, password-env: PATH}
          sites: [{site: a, addresses: [127.0.1.100], pool: "name:one;primary:127.0.1.1:3306"}]
        - name: two.example.com
          mysql: {user: mpp, password-env: PATH}
          address-probe: {%s}
          sites: [{site: a, addresses: %s, pool: "name:two;primary:127.0.1.2:4000"}]
      """;

  @TempDir private Path dir;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
      servers       | interval: 4s                      | ''
      [127.0.1.2]   | interval: 4s                      | ''
      [127.0.1.101] | interval: 0ms                     | ''
      [127.0.1.101] | interval: 4s                      | 3316/3317 4000/4001 3306/3307
      [127.0.1.100] | interval: 4s                      | 3316/3317
      [127.0.1.2]   | write-port: 5000                  | 5000/5001
      [127.0.1.100] | write-port: 5000, read-port: 6000 | 5000/6000
      """)
  void probesOnlyLoadBalancersAndAvoidsPortsOfOtherServices(
      String addresses, String settings, String expected) throws Exception {
    Path file = Files.writeString(dir.resolve("mpp.yml"), CONFIG.formatted(settings, addresses));
    assertEquals(
        expected,
        AddressProbeTarget.of(ConfigFile.load(file, Optional.empty()).config())
            .getOrDefault(new ServiceName("two.example.com"), List.of())
            .stream()
            .flatMap(target -> target.candidates().stream())
            .map(ports -> ports.write() + "/" + ports.read())
            .collect(Collectors.joining(" ")));
  }
}
