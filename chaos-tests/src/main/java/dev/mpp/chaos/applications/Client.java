package dev.mpp.chaos.applications;

import dev.mpp.chaos.lab.Production;
import dev.mpp.chaos.process.Tool;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;

/** A program, and how it comes to the service. */
enum Client {
  HIKARI_MYSQL(Language.JAVA, Way.DNS, "hikari jdbc:mysql://%s:%d/demo"),
  HIKARI_MARIADB(Language.JAVA, Way.DNS, "hikari jdbc:mariadb://%s:%d/demo?sslMode=disable"),
  TOMCAT(Language.JAVA, Way.DNS, "tomcat jdbc:mysql://%s:%d/demo"),
  C3P0(Language.JAVA, Way.DNS, "c3p0 jdbc:mysql://%s:%d/demo"),
  R2DBC_MARIADB(Language.JAVA, Way.DNS, "r2dbc r2dbc:mariadb://%s:%d/demo"),
  R2DBC_MYSQL(Language.JAVA, Way.DNS, "r2dbc r2dbc:mysql://%s:%d/demo"),
  /** It runs with the settings that docs/applications.md names, not with its defaults. */
  HIKARI_SETTINGS(Language.JAVA, Way.DNS, "hikari jdbc:mysql://%s:%d/demo"),
  SQLALCHEMY(Language.PYTHON, Way.DNS, "%s %d"),
  MYSQL2(Language.NODE, Way.DNS, "%s %d"),
  GO(Language.GO, Way.DNS, "%s %d"),
  PHP_REQUEST(Language.PHP, Way.DNS, "%s %d request"),
  PHP_WORKER(Language.PHP, Way.DNS, "%s %d worker"),
  UNBOUND(Language.PYTHON, Way.UNBOUND, "%s %d"),
  BIND(Language.PYTHON, Way.BIND, "%s %d"),
  HAPROXY(Language.PYTHON, Way.HAPROXY, "%s %d"),
  LDIRECTORD(Language.PYTHON, Way.LDIRECTORD, "%s %d");

  /** What the programs of {@code deploy/integrations/clients} are written in. */
  enum Language {
    JAVA(
        "[ -d java/target/lib ] || \"$MPP_HOME/mvnw\" -q -B -ntp -f java/pom.xml package",
        "its libraries come from Maven Central: run ./mpp chaos applications --prepare where that is"
            + " reached",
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
        "Debian, Ubuntu: apt-get install nodejs npm; then ./mpp chaos applications --prepare where"
            + " the npm registry is reached",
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

    /** For a shell in a copy of that folder: brings what is missing, and fails when it cannot. */
    final String prepare;

    /** How somebody gets what is missing. */
    final String remedy;

    /** Words of a shell; the program's arguments follow. */
    final String start;

    Language(String prepare, String remedy, String start) {
      this.prepare = prepare;
      this.remedy = remedy;
      this.start = start;
    }
  }

  /** How a program comes to the server that takes writes: by a program that listens somewhere. */
  enum Way {
    /** By the service's name, through a resolver beside the program. */
    DNS("dnsmasq", "127.0.9.53", 53),
    UNBOUND("unbound", "127.0.9.56", 53),
    /** BIND listens only at addresses that are assigned to an interface. */
    BIND("named", "127.0.0.1", 53),
    HAPROXY("haproxy", "127.0.9.54", 3306),
    /** LVS; where the kernel has no IPVS, {@link Surroundings} has a stand-in. */
    LDIRECTORD("ldirectord", "127.0.9.55", 3306);

    final String program;
    final String address;
    final int port;

    Way(String program, String address, int port) {
      this.program = program;
      this.address = address;
      this.port = port;
    }

    boolean isResolver() {
      return port == DNS.port;
    }

    /** Empty when it can be gone here; otherwise what is to be done. */
    Optional<String> missing() {
      String debian =
          switch (this) {
            case DNS -> "dnsmasq-base";
            case BIND -> "bind9";
            default -> program;
          };
      return Optional.of(
              "%s is not on the PATH: apt-get install %s (no service of it has to run)"
                  .formatted(program, debian))
          .filter(_ -> Tool.onPath(program).isEmpty());
    }
  }

  final Language language;
  final Way way;
  private final String arguments;

  Client(Language language, Way way, String arguments) {
    this.language = language;
    this.way = way;
    this.arguments = arguments;
  }

  String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** How much longer than other programs it may need: Java keeps an address, and JDBC asks Java. */
  Duration addressCache() {
    boolean keeps = arguments.contains(" jdbc:") && this != HIKARI_SETTINGS;
    return Duration.ofSeconds(keeps ? 30 : 0);
  }

  /** For a shell, in the folder of the programs. */
  String command(Production demo) {
    String host = way.isResolver() ? demo.service() : way.address;
    int port = way.isResolver() ? demo.ports().mysql() : way.port;
    return "exec " + language.start + " " + arguments.formatted(host, port);
  }
}
