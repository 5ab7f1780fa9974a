package dev.mpp.chaos.applications;

import dev.mpp.chaos.lab.LabTopology;
import java.util.Locale;

/** A driver or connection pool, and the program that writes through it. */
enum PoolClient {
  HIKARI_MYSQL(Language.JAVA, "hikari 'jdbc:mysql://%s:%d/demo?%s'"),
  HIKARI_MARIADB(Language.JAVA, "hikari 'jdbc:mariadb://%s:%d/demo?%s'"),
  /** Follows the SRV record, and therefore needs a resolver. */
  HIKARI_SRV(
      Language.JAVA,
      "hikari 'jdbc:mysql+srv:loadbalance://_mysql._tcp.%s/demo?retriesAllDown=1&%3$s'"),
  TOMCAT(Language.JAVA, "tomcat 'jdbc:mysql://%s:%d/demo?%s'"),
  C3P0(Language.JAVA, "c3p0 'jdbc:mysql://%s:%d/demo?%s'"),
  R2DBC_MARIADB(Language.JAVA, "r2dbc 'r2dbc:mariadb://%s:%d/demo?%s'"),
  R2DBC_MYSQL(Language.JAVA, "r2dbc 'r2dbc:mysql://%s:%d/demo?%s'"),
  SQLALCHEMY(Language.PYTHON, "%s %d"),
  MYSQL2(Language.NODE, "%s %d"),
  GO(Language.GO, "%s %d"),
  PHP_REQUEST(Language.PHP, "%s %d request"),
  PHP_WORKER(Language.PHP, "%s %d worker");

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
        if $python -c 'import sqlalchemy, pymysql, cryptography'; then
          printf 'exec %s "$@"' $python >python
          exit
        fi
      done
      exit 1\
      """,
        "Debian, Ubuntu: apt-get install python3-sqlalchemy python3-pymysql python3-cryptography",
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

  final Language language;

  /** A format for the host, the port and the TLS options of a URL. */
  private final String arguments;

  PoolClient(Language language, String arguments) {
    this.language = language;
    this.arguments = arguments;
  }

  String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  boolean canUse(Route route) {
    return this != HIKARI_SRV || route.isResolver();
  }

  /** Returns the command that starts the program from the programs' directory. */
  String shellCommand(Route route, LabTopology topology) {
    return language.startCommand
        + " "
        + arguments.formatted(
            route.databaseHost(topology), route.databasePort(topology), tlsOptions(route));
  }

  private String tlsOptions(Route route) {
    boolean isMariaDbDriver = this == HIKARI_MARIADB || this == R2DBC_MARIADB;
    if (route.usesTls()) {
      return isMariaDbDriver ? "sslMode=trust" : "sslMode=REQUIRED";
    }
    return (isMariaDbDriver ? "sslMode=disable" : "sslMode=DISABLED")
        + "&allowPublicKeyRetrieval=true";
  }
}
