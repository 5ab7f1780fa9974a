package dev.mpp.chaos.lab;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.mpp.chaos.process.LabNode.Program;
import dev.mpp.testsupport.JavaProgram;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Shows on a real deployment that the lab fails a run whose outage no node reports. */
@Tag("safety-deadline")
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
class UnreportedOutageIT {
  @Test
  void failsRunWhenStatusStaysOkWhileClientsCannotWrite(@TempDir Path folder) throws Exception {
    assumeTrue(LabSliceIT.canCreateNamespaces(), "creating network namespaces requires root");
    JavaProgram.Result result = JavaProgram.run(folder, BlockedClients.class, "--json");
    JsonNode run = new ObjectMapper().readTree(result.output()).path("runs").path(0);

    assertEquals(1, result.status(), result::toString);
    assertTrue(run.path("violations").path(0).asText().contains("stayed OK"), result::toString);
    assertTrue(run.path("clientPauseMs").asLong() >= 15_000, result::toString);
    assertTrue(run.path("clientFailedWrites").asLong() > 0, result::toString);
  }

  /** Drops only the clients' packets to the database port, which no node can observe. */
  @Command(name = "blocked-clients")
  static final class BlockedClients implements Callable<Integer> {
    @Mixin private LabOptions options = new LabOptions();

    public static void main(String[] args) {
      System.exit(LabOptions.execute(new BlockedClients(), args));
    }

    @Override
    public Integer call() {
      try (Lab lab = options.startLab(LabTopology.ofSites(3), Program.small())) {
        String drop =
            "iif %s ipproto tcp dport %d blackhole"
                .formatted(NamespaceNetwork.CLIENTS, LabPorts.DEFAULT.mysql());
        InjectedFault fault =
            new InjectedFault(
                "block the clients",
                () -> lab.links().addRule(NamespaceNetwork.ALL, NamespaceNetwork.ALL, drop));
        ChaosCase blocked =
            new ChaosCase("blocked-clients", fault.description())
                .injecting(_ -> fault)
                .lastingSeconds(20);
        return options.runScripts(lab, List.of(blocked.toCampaignScript(1, false)));
      }
    }
  }
}
