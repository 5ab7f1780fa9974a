package dev.mpp.chaos.applications;

import dev.mpp.chaos.lab.LabTopology;
import dev.mpp.chaos.process.SystemCommands;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;

/** A client application and the route by which it reaches the service. */
enum ClientApplication {
  HIKARI_MYSQL(Language.JAVA, Route.DNS, "hikari jdbc:mysql://%s:%d/demo"),
  HIKARI_MARIADB(Language.JAVA, Route.DNS, "hikari jdbc:mariadb://%s:%d/demo?sslMode=disable"),
  TOMCAT(Language.JAVA, Route.DNS, "tomcat jdbc:mysql://%s:%d/demo"),
  C3P0(Language.JAVA, Route.DNS, "c3p0 jdbc:mysql://%s:%d/demo"),
  R2DBC_MARIADB(Language.JAVA, Route.DNS, "r2dbc r2dbc:mariadb://%s:%d/demo"),
  R2DBC_MYSQL(Language.JAVA, Route.DNS, "r2dbc r2dbc:mysql://%s:%d/demo"),
  /**
   * Uses the settings recommended in docs/how-to/connect-applications.md instead of the defaults.
   */
  HIKARI_SETTINGS(Language.JAVA, Route.DNS, "hikari jdbc:mysql://%s:%d/demo"),
  /** Follows the SRV record, with the JVM's default address cache. */
  HIKARI_SRV(
      Language.JAVA,
      Route.DNS,
      "hikari jdbc:mysql+srv:loadbalance://_mysql._tcp.%s/demo?retriesAllDown=1"),
  SQLALCHEMY(Language.PYTHON, Route.DNS, "%s %d"),
  MYSQL2(Language.NODE, Route.DNS, "%s %d"),
  GO(Language.GO, Route.DNS, "%s %d"),
  PHP_REQUEST(Language.PHP, Route.DNS, "%s %d request"),
  PHP_WORKER(Language.PHP, Route.DNS, "%s %d worker"),
  UNBOUND(Language.PYTHON, Route.UNBOUND, "%s %d"),
  BIND(Language.PYTHON, Route.BIND, "%s %d"),
  HAPROXY(Language.PYTHON, Route.HAPROXY, "%s %d"),
  LDIRECTORD(Language.PYTHON, Route.LDIRECTORD, "%s %d");

  /** The languages of the programs in {@code deploy/integrations/clients}. */
  enum Language {
    JAVA(
        "[ -d java/target/lib ] || \"$MPP_HOME/mvnw\" -q -B -ntp -f java/pom.xml package",
        "run ./mpp chaos applications --prepare with access to Maven Central to"
            + " download the libraries",
        "\"$JAVA_HOME/bin/java\" -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmx96m"
            + " -cp 'java/target/classes:java/target/lib/*' PoolWriter"),
    PYTHON(
        """
      for python in python3 /usr/bin/python3; do
        if $python -c 'import sqlalchemy, pymysql'; then
          printf 'exec %s "$@"' $python >python
          exit
        fi
      done
      exit 1\
      """,
        "Debian, Ubuntu: apt-get install python3-sqlalchemy python3-pymysql",
        "sh python sqlalchemy_writer.py"),
    NODE(
        "node --version && { [ -d node_modules/mysql2 ] || npm install --no-audit --no-fund; }",
        "Debian, Ubuntu: apt-get install nodejs npm; then run ./mpp chaos"
            + " applications --prepare with access to the npm registry",
        "node mysql2_writer.js"),
    GO(
        """
      [ -x go/writer ] || {
        cd go
        GO111MODULE=off GOPATH=/usr/share/gocode GOCACHE="$PWD/cache" go build -o writer main.go ||
          { go mod tidy && go build -o writer .; }
      }\
      """,
        "Debian, Ubuntu: apt-get install golang-go golang-github-go-sql-driver-mysql-dev",
        "go/writer"),
    PHP(
        "php -r 'exit(extension_loaded(\"mysqli\") ? 0 : 1);'",
        "Debian, Ubuntu: apt-get install php-cli php-mysql",
        "php mysqli_writer.php");

    /** A shell script that installs missing dependencies in a copy of that directory, or fails. */
    final String prepareScript;

    /** Installation instructions, shown if the script fails. */
    final String remedy;

    /** A shell command to which the program's arguments are appended. */
    final String startCommand;

    Language(String prepareScript, String remedy, String startCommand) {
      this.prepareScript = prepareScript;
      this.remedy = remedy;
      this.startCommand = startCommand;
    }
  }

  /** The resolver or load balancer through which a program finds the ACTIVE server. */
  enum Route {
    /** The service name, looked up through a local dnsmasq. */
    DNS("dnsmasq", "127.0.9.53", 53),
    UNBOUND("unbound", "127.0.9.56", 53),
    /** BIND listens only at addresses that are assigned to an interface. */
    BIND("named", "127.0.0.1", 53),
    HAPROXY("haproxy", "127.0.9.54", 3306),
    /** LVS; where the kernel has no IPVS, {@link RoutingServices} has a stand-in. */
    LDIRECTORD("ldirectord", "127.0.9.55", 3306);

    final String program;
    final String address;
    final int port;

    Route(String program, String address, int port) {
      this.program = program;
      this.address = address;
      this.port = port;
    }

    /**
     * Returns whether this route leads through a DNS resolver rather than a proxy or load balancer.
     */
    boolean isResolver() {
      return port == DNS.port;
    }

    /** Returns installation instructions if the required tool is missing. */
    Optional<String> missingToolHint() {
      String debianPackage =
          switch (this) {
            case DNS -> "dnsmasq-base";
            case BIND -> "bind9";
            default -> program;
          };
      return Optional.of(
              "%s is not on the PATH: apt-get install %s (its service does not need to run)"
                  .formatted(program, debianPackage))
          .filter(_ -> SystemCommands.onPath(program).isEmpty());
    }
  }

  final Language language;
  final Route route;
  private final String arguments;

  ClientApplication(Language language, Route route, String arguments) {
    this.language = language;
    this.route = route;
    this.arguments = arguments;
  }

  String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** Returns the extra recovery time allowed for JDBC clients, which use the JVM's DNS cache. */
  Duration addressCacheTime() {
    boolean cachesAddress =
        arguments.contains(" jdbc:") && this != HIKARI_SETTINGS && this != HIKARI_SRV;
    return Duration.ofSeconds(cachesAddress ? 30 : 0);
  }

  /** Returns the command that starts the program from the programs' directory. */
  String shellCommand(LabTopology demo) {
    String host = route.isResolver() ? demo.service() : route.address;
    int port = route.isResolver() ? demo.ports().mysql() : route.port;
    return "exec " + language.startCommand + " " + arguments.formatted(host, port);
  }
}
