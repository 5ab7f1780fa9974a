package dev.mpp.cli.router;

import dev.mpp.cli.terminal.CliText;
import dev.mpp.client.routing.AllowedServers;
import dev.mpp.client.routing.ServiceNodes;
import dev.mpp.core.model.HostName;
import dev.mpp.core.model.ServiceName;
import dev.mpp.dns.record.AccessList;
import dev.mpp.node.config.yaml.AddressSyntax;
import dev.mpp.node.config.yaml.InvalidValueException;
import java.net.InetAddress;
import java.net.URI;
import java.util.List;

/**
 * Parses the values that the router's options and its file have in common. The methods throw {@link
 * InvalidValueException}, whose message follows the name of the option or key.
 */
final class RouterSyntax {
  static final InetAddress LOOPBACK = InetAddress.ofLiteral("127.0.0.1");
  static final int DEFAULT_PORT = 3306;
  static final int HTTP_PORT = 7480;
  static final int HTTPS_PORT = 7443;

  private static final int MAX_PORT = 65_535;

  private RouterSyntax() {}

  static String parseServiceName(String text) {
    try {
      return new ServiceName(AddressSyntax.toPlainName(text)).name();
    } catch (IllegalArgumentException e) {
      throw invalid(text, "a service name", "use the name from mpp.yml, such as db.example.com");
    }
  }

  /**
   * Parses {@code HOST}, {@code HOST:PORT} or a URL. A missing port is the node's default port.
   *
   * @param prefersHttps whether an address without a scheme means HTTPS
   */
  static URI parseNode(String text, boolean prefersHttps) {
    String scheme = prefersHttps ? "https://" : "http://";
    try {
      URI url =
          ServiceNodes.parseUrls(List.of(text.contains("://") ? text : scheme + text.strip()))
              .getFirst();
      var _ = HostName.parse(url.getHost());
      int defaultPort = url.getScheme().equals("https") ? HTTPS_PORT : HTTP_PORT;
      int port = url.getPort() < 0 ? defaultPort : parsePort(Integer.toString(url.getPort()));
      return URI.create(url.getScheme() + "://" + url.getHost() + ":" + port);
    } catch (IllegalArgumentException e) {
      // A URL may contain a password, so the message does not repeat the text.
      throw new InvalidValueException(
          "has an entry that is not a node's address",
          "write HOST or HOST:PORT, such as 10.1.0.10:7480 or [2001:db8::10]:7480");
    }
  }

  static int parsePort(String text) {
    int port = text.matches("[0-9]{1,5}") ? Integer.parseInt(text) : 0;
    if (port < 1 || port > MAX_PORT) {
      throw invalid(text, "a port", "use a number from 1 to " + MAX_PORT);
    }
    return port;
  }

  static String parseAllowedServer(String text) {
    try {
      var _ = new AllowedServers(List.of(text));
      if (!AddressSyntax.isMalformedIpv4(text.strip().replaceFirst("[/:].*", ""))) {
        return text.strip();
      }
    } catch (IllegalArgumentException e) {
      // Reported below.
    }
    throw invalid(
        text,
        "a server or a network",
        "write 10.1.0.1:3306, db1.example.com, 10.1.0.0/28 or [2001:db8::]/64");
  }

  static String parseClientNetwork(String text) {
    try {
      var _ = AccessList.of(List.of(text.strip()));
      return text.strip();
    } catch (IllegalArgumentException e) {
      throw invalid(text, "an IP address or a network", "write 10.1.8.0/24 or 2001:db8::/64");
    }
  }

  static InetAddress parseListenAddress(String text) {
    return AddressSyntax.parseIpLiteral(text.replaceAll("^\\[|]$", ""))
        .orElseThrow(
            () -> invalid(text, "an IP address", "write an address of this host, without a port"));
  }

  static String format(InetAddress address) {
    return HostName.canonical(address.getHostAddress());
  }

  static String format(InetAddress address, int port) {
    return CliText.hostPort(format(address), port);
  }

  private static InvalidValueException invalid(String text, String expected, String remedy) {
    return new InvalidValueException(
        "has the value \"" + CliText.truncate(text, 80) + "\", which is not " + expected, remedy);
  }
}
