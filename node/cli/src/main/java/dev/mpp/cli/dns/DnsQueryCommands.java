package dev.mpp.cli.dns;

import dev.mpp.checkpoints.dns.DnsClient;
import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.client.Subcommand;
import dev.mpp.cli.terminal.FindingText;
import dev.mpp.core.check.Finding;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.read.ConfigReport;
import dev.mpp.node.config.yaml.ConfigException;
import dev.mpp.node.resolve.DnsServerOptions;
import dev.mpp.node.resolve.DnsServerOptions.Server;
import dev.mpp.node.resolve.HostPort;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Commands that query a deployment's name servers. */
public abstract class DnsQueryCommands extends Subcommand {

  @Mixin private DnsServerOptions servers = new DnsServerOptions();

  /**
   * Queries the selected servers and prints the results.
   *
   * @return whether no problem was found
   * @throws IllegalArgumentException if an option is invalid
   */
  abstract boolean run(Optional<MppConfig> config, List<Server> targets);

  @Override
  public final Integer call() {
    try {
      Optional<MppConfig> config = servers.loadConfig();
      return run(config, servers.selectedServers(config)) ? 0 : CliFailure.REFUSED;
    } catch (ConfigException e) {
      ConfigReport.print(System.err, e);
      return CliFailure.USAGE;
    } catch (IllegalArgumentException e) {
      throw usageError(e.getMessage());
    }
  }

  @Command(
      name = "check",
      description =
          "Check the DNS zone end to end: each name server over UDP and TCP,"
              + " consistency of answers, secondaries, dynamic updates, DNSSEC keys and"
              + " signatures, and the parent's NS, glue and DS records.",
      footer =
          """

          Examples:
            mpp dns check --config /etc/mpp/mpp.yml
            mpp dns check --config /etc/mpp/mpp.yml --resolver 9.9.9.9

          Exit status: 0 no check failed, 1 a check failed, 2 usage error.""")
  public static final class Check extends DnsQueryCommands {
    @Option(
        names = "--resolver",
        paramLabel = "ADDRESS[:PORT]",
        description =
            "Resolver with access to public DNS for the delegation checks, or \"none\""
                + " to skip them (default: the first in /etc/resolv.conf).")
    private Optional<String> resolver = Optional.empty();

    @Override
    boolean run(Optional<MppConfig> config, List<Server> targets) {
      String resolverAddress = resolver.orElseGet(Check::systemResolver);
      Optional<InetSocketAddress> address =
          resolverAddress.equals("none")
              ? Optional.empty()
              : Optional.of(HostPort.parseLiteral(resolverAddress, 53));
      MppConfig file =
          config.orElseThrow(() -> new IllegalArgumentException("--config FILE is missing"));
      List<Finding> findings =
          DnsCheck.run(file, targets, address, InstantSource.system().instant());
      findings.forEach(finding -> FindingText.toLines(finding).forEach(out()::println));
      return findings.stream().noneMatch(Finding::isError);
    }

    /** Returns the first name server in {@code /etc/resolv.conf}, or {@code "none"}. */
    private static String systemResolver() {
      try {
        return Files.readAllLines(Path.of("/etc/resolv.conf")).stream()
            .map(l -> l.trim().split("\\s+"))
            .filter(w -> w.length > 1 && w[0].equals("nameserver"))
            .map(w -> w[1].replaceAll("%.*", ""))
            .map(a -> a.contains(":") ? "[" + a + "]" : a)
            .findFirst()
            .orElse("none");
      } catch (IOException e) {
        return "none";
      }
    }
  }

  @Command(
      name = "query",
      description = "Query every name server of the deployment and show each answer.",
      footer =
          """

          Each name server answers from its local copy of the lease store. A TTL of 0 means that \
          the address is not confirmed by a valid lease. SERVFAIL means that the local copy is \
          older than \
          the lease duration.

          Examples:
            mpp dns query db.example.com --config /etc/mpp/mpp.yml
            mpp dns query db.example.com TXT --server 192.0.2.53

          Exit status: 0 every server answered without an error, 1 one did not, 2 usage error.""")
  public static final class Query extends DnsQueryCommands {
    @Parameters(
        index = "0",
        paramLabel = "NAME",
        description = "Fully qualified name. The trailing dot is optional.")
    private String name = "";

    @Parameters(
        index = "1",
        arity = "0..1",
        paramLabel = "TYPE",
        description = "Record type (default: A).")
    private String type = "A";

    @Override
    boolean run(Optional<MppConfig> config, List<Server> targets) {
      int typeCode = Type.value(type.toUpperCase(Locale.ROOT), true);
      if (typeCode < 0) {
        throw new IllegalArgumentException("\"" + type + "\" is not a record type");
      }
      Message query = DnsClient.newQuery(DnsCheck.parseName(name), typeCode, false);
      return targets.stream().filter(server -> !queryAndPrint(server, query)).toList().isEmpty();
    }

    /**
     * Queries the name server and prints its response or the error.
     *
     * @return whether the response code was NOERROR
     */
    private boolean queryAndPrint(Server server, Message query) {
      try {
        DnsClient.Answer answer = new DnsClient(server.address(), DnsCheck.TIMEOUT).query(query);
        Message response = answer.message();
        String authorityNote = response.getHeader().getFlag(Flags.AA) ? "" : ", not authoritative";
        String latency = String.format(Locale.ROOT, "%.1f ms", answer.roundTripNanos() / 1e6);
        printLine(
            "%s  %s%s  %s",
            server.displayName(), Rcode.string(response.getRcode()), authorityNote, latency);
        List<Record> answers = response.getSection(Section.ANSWER);
        for (Record r : answers.isEmpty() ? response.getSection(Section.AUTHORITY) : answers) {
          printLine(
              "  %s  %d  %s  %s",
              r.getName(), r.getTTL(), Type.string(r.getType()), r.rdataToString());
        }
        return response.getRcode() == Rcode.NOERROR;
      } catch (IOException e) {
        out().println(server.displayName() + "  " + e.getMessage());
        return false;
      }
    }
  }
}
