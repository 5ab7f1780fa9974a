package dev.mpp.node.config.read;

import dev.mpp.core.model.FailureThresholds;
import dev.mpp.core.model.HostName;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.pool.RoleRule;
import dev.mpp.core.reachability.CheckpointProfile;
import dev.mpp.core.reachability.HttpStatusRange;
import dev.mpp.dns.answer.DnsServerIdentity;
import dev.mpp.dns.record.AccessList;
import dev.mpp.dns.transfer.TsigKey;
import dev.mpp.node.config.ConfigSchema.Key;
import dev.mpp.node.config.MySqlConfig.ConfiguredPath;
import dev.mpp.node.config.Secret;
import dev.mpp.node.config.SecretSource;
import dev.mpp.node.config.SecretSource.Shape;
import dev.mpp.node.config.Utf8Text;
import dev.mpp.node.config.ValueType.Choice;
import dev.mpp.node.config.ValueType.Format;
import dev.mpp.node.config.ValueType.Range;
import dev.mpp.node.config.ValueType.SecretType;
import dev.mpp.node.config.ValueType.SingleValue;
import dev.mpp.node.config.ValueType.Unit;
import dev.mpp.node.config.yaml.AddressSyntax;
import dev.mpp.node.config.yaml.Durations;
import dev.mpp.node.config.yaml.InvalidValueException;
import dev.mpp.node.config.yaml.SpellingSuggestions;
import dev.mpp.tls.CertificateIdentity;
import dev.mpp.tls.Pem;
import dev.mpp.tls.TlsConfigException;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Parses scalar values according to the forms in the second column of {@code ConfigSchema}. */
final class ValueParsers {
  private static final Syntax NAME =
      new Syntax(
          "[a-z]([a-z0-9-]{0,61}[a-z0-9])?",
          value -> value,
          ErrorDetail.VALUE,
          "not a valid name",
          "use up to 63 lower-case letters, digits and hyphens, starting with a letter");

  private static final Syntax SITE_NAME =
      new Syntax(
          ".*",
          SiteId::new,
          ErrorDetail.VALUE,
          "not a valid name",
          "use up to 63 lower-case letters, digits and hyphens, starting with a letter");

  private static final Syntax SERVICE_NAME =
      new Syntax(
          ".*",
          value -> new ServiceName(AddressSyntax.toPlainName(value)),
          ErrorDetail.VALUE,
          "not a valid name",
          "use a fully qualified name such as db.example.com");

  private static final Syntax DOMAIN =
      new Syntax(
          "(?=.{1,253}$)[a-z0-9_]([a-z0-9_-]{0,61}[a-z0-9])?(\\.[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?)*",
          value -> value,
          ErrorDetail.VALUE,
          "not a valid name",
          "use a name such as example.com");

  private static final Syntax IP =
      new Syntax(
          ".*",
          value ->
              Optional.of(AddressSyntax.parseHost(value)).filter(HostName::isLiteral).orElseThrow(),
          ErrorDetail.VALUE,
          "not an IP address",
          "use an address such as 192.0.2.10 or \"2001:db8::10\"");

  private static final Syntax HOST =
      new Syntax(
          ".*",
          AddressSyntax::parseHost,
          ErrorDetail.VALUE,
          "not an IP address or a host name",
          "use an address such as 192.0.2.10 or \"2001:db8::10\", or a name, without a port");

  private static final Syntax HOST_PORT =
      new Syntax(
          ".*",
          ValueParsers::parseServerAddress,
          ErrorDetail.VALUE_AND_CAUSE,
          "not a valid server address",
          "use HOST:PORT, for example 192.0.2.10:3306");

  private static final Syntax NETWORK =
      new Syntax(
          ".*",
          validateOnly(value -> AccessList.of(List.of(value))),
          ErrorDetail.VALUE_AND_CAUSE,
          "not a network",
          "use CIDR notation, for example 192.0.2.0/24");

  private static final Syntax URL =
      new Syntax(
          ".*",
          value -> AddressSyntax.parseHttpUrl(value).orElseThrow(),
          ErrorDetail.NOTHING,
          "not a valid HTTP or HTTPS URL",
          "use a complete URL, for example https://alerts.example.com/mpp");

  private static final Syntax ISSUER =
      new Syntax(
          "[^?#]*",
          ValueParsers::parseIssuer,
          ErrorDetail.VALUE,
          "not a valid issuer URL",
          "copy the https:// URL in the \"issuer\" field of the provider's"
              + " .well-known/openid-configuration");

  private static final Syntax MAILBOX =
      new Syntax(
          "[!-~&&[^<>()\\[\\],;:\"\\\\@]]{1,64}@[A-Za-z0-9.-]{1,253}",
          value -> value,
          ErrorDetail.VALUE,
          "not a valid email address",
          "use an address such as dba@example.com");

  private static final Syntax REPLICATION_USER =
      new Syntax(
          "[^'\"`\\\\\\s]{1,32}",
          value -> value,
          ErrorDetail.VALUE,
          "not a valid user name",
          "use up to 32 characters, without a host part or quotes");

  private static final Syntax CHANNEL_NAME =
      new Syntax(
          "[\\w.-]{1,64}",
          value -> value,
          ErrorDetail.VALUE,
          "not a valid channel name",
          "use up to 64 letters, digits, dots, hyphens and underscores");

  private static final Syntax SERVER_SERIES =
      new Syntax(
          "\\d+\\.\\d+",
          value -> value,
          ErrorDetail.VALUE,
          "not a release series",
          "use the first two numbers of the server's version, for example 12.3");
  private static final Syntax ACCOUNT =
      new Syntax(
          "[^'\"`\\s]{1,128}@[^'\"`\\s@]{1,255}",
          value -> value,
          ErrorDetail.VALUE,
          "not a valid account",
          "use user@host without inner quotes or spaces, for example \"app@%\"");

  private static final Syntax ACTIVE_RANGE =
      new Syntax(
          "[1-9][0-9]{0,2}\\.\\.[1-9][0-9]{0,2}",
          ValueParsers::parseActiveRange,
          ErrorDetail.VALUE,
          "not a valid range",
          "write MIN..MAX, for example 2..3");

  private static final Syntax FAILURE_THRESHOLDS =
      new Syntax(
          ".*",
          FailureThresholds::parse,
          ErrorDetail.VALUE_AND_CAUSE,
          "not a valid list of failure thresholds",
          "list the failure counts for OK_INFO, OK_WARN, OK_CRITICAL and FAIL, for"
              + " example \"1,2,3,4\"");

  private static final Syntax HTTP_PATH =
      new Syntax(
          ".*",
          validateOnly(
              value -> new CheckpointProfile.Http(value, CheckpointProfile.Http.DEFAULT.expect())),
          ErrorDetail.VALUE,
          "not a path",
          "start the path with /");

  private static final Syntax EXPECTED_RESPONSE =
      new Syntax(
          ".*",
          validateOnly(
              value ->
                  HttpStatusRange.looksLikeStatus(value) ? HttpStatusRange.parse(value) : value),
          ErrorDetail.VALUE,
          "not an HTTP status",
          "use 200, 200-399 or 2xx (for dns: NOERROR, NXDOMAIN or record data)");

  private static final Syntax DNS_NAME =
      new Syntax(
          ".*",
          validateOnly(value -> new CheckpointProfile.Dns(value, "A", Optional.empty())),
          ErrorDetail.VALUE,
          "not a DNS name",
          "write a name such as example.com, or \".\" for the root");

  private static final Syntax FINGERPRINT =
      new Syntax(
          "([0-9A-Fa-f]{2}:?){32}",
          value -> value,
          ErrorDetail.VALUE,
          "not a SHA-256 fingerprint",
          "use the value printed by openssl x509 -noout -fingerprint -sha256, in quotes");

  private static final Syntax OPERATOR_NAME =
      new Syntax(
          ".*",
          validateOnly(
              value -> new CertificateIdentity("mpp", CertificateIdentity.Role.OPERATOR, value)),
          ErrorDetail.VALUE,
          "not an operator's name",
          "use the name that mpp certs check prints, for example ann");

  private static final Syntax SERIAL_NUMBER =
      new Syntax(
          "([0-9A-Fa-f]:?){1,42}",
          value -> value.replace(":", ""),
          ErrorDetail.VALUE,
          "not a serial number",
          "use the hexadecimal number printed by openssl x509 -noout -serial");

  private static final Syntax VERSION =
      new Syntax(
          ".*",
          validateOnly(value -> new DnsServerIdentity(Optional.empty(), Optional.of(value))),
          ErrorDetail.VALUE_AND_CAUSE,
          "not a valid version string",
          "use a short string such as MPP");

  /** The detail quoted in an error. Values that may contain a password are never quoted. */
  private enum ErrorDetail {
    NOTHING,
    VALUE,
    VALUE_AND_CAUSE
  }

  /** A scalar format: the text must match {@code regex} and be accepted by {@code parser}. */
  private record Syntax(
      String regex,
      Function<String, Object> parser,
      ErrorDetail detail,
      String problem,
      String remedy) {
    Object parse(String text) {
      String cause = "";
      try {
        if (text.matches(regex)) {
          return parser.apply(text);
        }
      } catch (IllegalArgumentException | NoSuchElementException e) {
        cause = detail == ErrorDetail.VALUE_AND_CAUSE ? ": " + e.getMessage() : "";
      }
      String quoted = detail == ErrorDetail.NOTHING ? "" : "\"" + text + "\", which is ";
      throw new InvalidValueException("is " + quoted + problem + cause, remedy);
    }
  }

  private ValueParsers() {}

  /** Returns a parser that runs the validator for its exceptions and yields the original text. */
  private static Function<String, Object> validateOnly(Function<String, ?> validator) {
    return text -> {
      var unused = validator.apply(text);
      return text;
    };
  }

  /**
   * Parses one value.
   *
   * @param form the form as written in the schema
   * @param block the block containing the key
   * @throws InvalidValueException if the value is invalid
   */
  static Object parse(SingleValue form, String text, ConfigBlock block) {
    return switch (form) {
      case Choice allowed -> parseChoice(text.strip(), allowed.words());
      case Range range -> parseInRange(range, text.strip());
      case Format format -> parseFormat(format, text, block);
    };
  }

  private static Object parseFormat(Format format, String text, ConfigBlock block) {
    return switch (format) {
      case TEXT, POOL -> text;
      case FLAG -> parseBoolean(text.strip());
      case SITE ->
          new SiteId(
              requireKnownName(
                  text, block.context.sites, "not one of the sites", "the sites are "));
      case SERVICE -> {
        String name = AddressSyntax.toPlainName(text);
        yield new ServiceName(
            requireKnownName(
                name, block.context.services, "not a configured service", "the services are "));
      }

      case IP_OR_SERVERS -> text.equals("servers") ? text : IP.parse(text);
      case HOST -> HOST.parse(text);
      case IP_PORT -> parseDnsEndpoint(text);
      case PATH -> block.resolvePath(text);
      case FILE -> parseReadableFile(text, block);
      case PEM_FILE -> parsePemFile(text, block);
      case NAME -> NAME.parse(text);
      case SITE_NAME -> SITE_NAME.parse(text);
      case SERVICE_NAME -> SERVICE_NAME.parse(text);
      case DOMAIN -> DOMAIN.parse(AddressSyntax.toPlainName(text));
      case IP -> IP.parse(text);
      case HOST_PORT -> HOST_PORT.parse(text);
      case NETWORK -> NETWORK.parse(text);
      case URL -> URL.parse(text);
      case ISSUER -> ISSUER.parse(text);
      case MAILBOX -> MAILBOX.parse(text);
      case REPLICATION_USER -> REPLICATION_USER.parse(text);
      case CHANNEL_NAME -> CHANNEL_NAME.parse(text);
      case SERVER_SERIES -> SERVER_SERIES.parse(text);
      case ACCOUNT -> ACCOUNT.parse(text);
      case ACTIVE_RANGE -> ACTIVE_RANGE.parse(text);
      case FAILURE_THRESHOLDS -> FAILURE_THRESHOLDS.parse(text);
      case HTTP_PATH -> HTTP_PATH.parse(text);
      case EXPECTED_RESPONSE -> EXPECTED_RESPONSE.parse(text);
      case DNS_NAME -> DNS_NAME.parse(text);
      case FINGERPRINT -> FINGERPRINT.parse(text);
      case OPERATOR_NAME -> OPERATOR_NAME.parse(text);
      case SERIAL_NUMBER -> SERIAL_NUMBER.parse(text);
      case VERSION -> VERSION.parse(text);
    };
  }

  private static boolean parseBoolean(String text) {
    return switch (text.toLowerCase(Locale.ROOT)) {
      case "true", "yes", "on" -> true;
      case "false", "no", "off" -> false;
      default -> throw new InvalidValueException("is \"" + text + "\"", "write true or false");
    };
  }

  /** Returns the choice that equals the text without regard to case, in the schema's spelling. */
  private static String parseChoice(String text, List<String> choices) {
    return choices.stream()
        .filter(text::equalsIgnoreCase)
        .findFirst()
        .orElseThrow(
            () ->
                new InvalidValueException(
                    "is \"" + text + "\"",
                    SpellingSuggestions.suggestOrList(text, choices, "choose one of ")));
  }

  /**
   * Returns the text if it is one of the names, and otherwise throws with a suggestion.
   *
   * @param problem the error's description
   * @param listPrefix the text that introduces the valid names
   */
  private static String requireKnownName(
      String text, Collection<String> names, String problem, String listPrefix) {
    if (!names.contains(text)) {
      throw new InvalidValueException(
          "is \"" + text + "\", which is " + problem,
          SpellingSuggestions.suggestOrList(text, names, listPrefix));
    }
    return text;
  }

  /** Parses a quantity and checks it against the inclusive bounds. */
  private static Object parseInRange(Range form, String text) {
    String range = form.min() + " to " + form.max();
    Object value = parseQuantity(text, form.unit(), range);
    if (compare(value, parseQuantity(form.min(), form.unit(), range)) < 0
        || compare(value, parseQuantity(form.max(), form.unit(), range)) > 0) {
      throw new InvalidValueException(
          "is " + text + ", outside " + range, "choose a value in that range");
    }
    if (form.unit() == Unit.WHOLE_SECONDS && ((Duration) value).toNanosPart() != 0) {
      throw new InvalidValueException(
          "is " + text + ", but must be a whole number of seconds",
          "write " + Durations.format(Duration.ofSeconds(((Duration) value).toSeconds() + 1)));
    }
    return value;
  }

  @SuppressWarnings("unchecked") // Both values have the same type.
  private static int compare(Object a, Object b) {
    return ((Comparable<Object>) a).compareTo(b);
  }

  /** Parses a quantity such as 10, 0.1, 5m or 256MB; {@code range} is for the error message. */
  private static Object parseQuantity(String text, Unit unit, String range) {
    boolean isInteger = unit == Unit.INTEGER;
    if (unit == Unit.SIZE) {
      if (!text.matches("[0-9]{1,7} ?[MG](i?B)?")) {
        throw new InvalidValueException(
            "is \"" + text + "\", which is not a size", "write a whole number and MB or GB: 256MB");
      }
      return Long.parseLong(text.replaceAll("[^0-9]", "")) << (text.contains("G") ? 30 : 20);
    } else if (unit == Unit.DURATION || unit == Unit.WHOLE_SECONDS) {
      return Durations.parse(text);
    } else if (!text.matches(isInteger ? "[0-9]{1,9}" : "[0-9]{1,9}(\\.[0-9]{1,9})?")) {
      throw new InvalidValueException(
          "is \"" + text + "\", which is not a " + (isInteger ? "whole " : "") + "number",
          "write a value from " + range);
    }
    return isInteger ? (Object) Integer.valueOf(text) : (Object) Double.valueOf(text);
  }

  /** Java would read 10.1.1 as 10.1.0.1. */
  private static ServerAddress parseServerAddress(String text) {
    ServerAddress address = ServerAddress.parse(text);
    if (AddressSyntax.isMalformedIpv4(address.host())) {
      throw new IllegalArgumentException("an IPv4 address has four numbers from 0 to 255");
    }
    return address;
  }

  /**
   * Validates an IP address with an optional port, which defaults to 53.
   *
   * @return {@code address:port}, with an IPv6 address in brackets
   */
  private static String parseDnsEndpoint(String text) {
    boolean hasNoPort = text.endsWith("]") || AddressSyntax.parseIpLiteral(text).isPresent();
    int colon = hasNoPort ? text.length() : text.lastIndexOf(':');
    String host = text.substring(0, Math.max(0, colon));
    String port = hasNoPort ? "53" : text.substring(colon + 1);
    if (host.startsWith("[") && host.endsWith("]")) {
      host = host.substring(1, host.length() - 1);
    } else if (!hasNoPort && host.indexOf(':') >= 0) {
      host = ""; // The port of an unbracketed IPv6 address is ambiguous.
    }
    if (AddressSyntax.parseIpLiteral(host).isEmpty()
        || !port.matches("[1-9][0-9]{0,4}")
        || Integer.parseInt(port) > 65_535) {
      throw new InvalidValueException(
          "is \"" + text + "\", which is not an address with a port",
          "write \"192.0.2.53:53\" or \"[2001:db8::53]:53\"");
    }
    return HostName.bracketed(host) + ":" + port;
  }

  /** Parses an OpenID issuer URL, which must use HTTPS unless its host is a loopback address. */
  private static URI parseIssuer(String text) {
    return AddressSyntax.parseHttpUrl(text)
        .filter(u -> u.getScheme().equals("https") || AddressSyntax.isLoopback(u.getHost()))
        .orElseThrow();
  }

  /** Parses {@code MIN..MAX}, the permitted number of ACTIVE servers in a cluster pool. */
  private static RoleRule.Cluster parseActiveRange(String text) {
    String[] range = text.split("\\.\\.", 2);
    return new RoleRule.Cluster(Integer.parseInt(range[0]), Integer.parseInt(range[1]));
  }

  /** Resolves a path and requires a readable file if this node uses it. */
  private static ConfiguredPath parseReadableFile(String text, ConfigBlock block) {
    ConfiguredPath file = block.resolvePath(text);
    if (block.usedLocally && Files.isRegularFile(file.path()) && !Files.isReadable(file.path())) {
      String user = System.getProperty("user.name");
      throw new InvalidValueException(
          "refers to " + file.path() + ", which user " + user + " cannot read",
          "make the file readable by the MPP user, and run the check as that user");
    }
    if (block.usedLocally && !Files.isRegularFile(file.path())) {
      throw new InvalidValueException(
          "refers to " + file.path() + ", which is not a readable file", "");
    }
    return file;
  }

  /** Resolves a certificate file's path, and validates its contents if this node uses it. */
  private static ConfiguredPath parsePemFile(String text, ConfigBlock block) {
    ConfiguredPath file = block.resolvePath(text);
    try {
      if (block.usedLocally) {
        var unused = Pem.parseCertificates(file.path(), Files.readAllBytes(file.path()));
      }
      return file;
    } catch (IOException | TlsConfigException e) {
      throw new InvalidValueException(
          "cannot be used: " + e.getMessage(),
          "specify a PEM file with the CA certificate of the server");
    }
  }

  // Secrets.

  /** Returns the secret's {@code -file}, {@code -env} and {@code -command} key names. */
  static List<String> secretSourceKeys(String secretName) {
    return List.of(secretName + "-file", secretName + "-env", secretName + "-command");
  }

  /**
   * Reads a secret's source from exactly one of its {@code -file}, {@code -env} and {@code
   * -command} keys, plus the previous password's source during a rotation.
   *
   * @param block the source is validated only if this node uses the block, which a witness does not
   * @return null if an error was reported
   */
  static @Nullable Secret readSecret(ConfigBlock block, Key key) {
    Secret current = readSecret(block, key, key.name(), block.usedLocally);
    String previousName = "previous-" + key.name();
    // The previous password's file exists only during a rotation.
    return current != null && secretSourceKeys(previousName).stream().anyMatch(block::hasExactKey)
        ? current.withPrevious(Optional.ofNullable(readSecret(block, key, previousName, false)))
        : current;
  }

  /**
   * Creates a secret from its configured source, or records an error and returns null if the source
   * is missing or ambiguous.
   *
   * @param usedLocally whether this node needs the secret, so that its file or variable must exist
   *     here
   */
  private static @Nullable Secret readSecret(
      ConfigBlock block, Key key, String secretName, boolean usedLocally) {
    if (block.hasExactKey(secretName)) {
      return readInlineSecret(block, key, secretName);
    }
    List<String> given = secretSourceKeys(secretName).stream().filter(block::hasExactKey).toList();
    if (given.isEmpty()) {
      block.reportMissing(secretName);
      return null;
    }
    if (given.size() > 1) {
      String alternatives = String.join(", ", secretSourceKeys(secretName));
      block.reportError(
          "",
          "%s has two %ss".formatted(block.name, secretName),
          "set only one of " + alternatives);
      return null;
    }
    String sourceKey = given.getFirst();
    Shape shape = key.form() == SecretType.TSIG_KEY ? Shape.WHOLE : Shape.FIRST_LINE;
    if (sourceKey.endsWith("-command")) {
      // The command runs at startup, not during validation.
      List<String> commandLine = block.readCommandLine(sourceKey);
      if (!commandLine.isEmpty()) {
        return new Secret(
            "command " + commandLine.getFirst(),
            new SecretSource.CommandSource(commandLine, block.context.baseDirectory, shape));
      }
      block.reportError(
          sourceKey,
          "@ is not a command",
          "list the program and its arguments: [/usr/bin/pass, mpp]");
      return null;
    }
    if (!(block.parseScalar(sourceKey, Format.TEXT) instanceof String reference)) {
      return null;
    }
    Secret secret =
        sourceKey.endsWith("-env")
            ? new Secret("variable " + reference, () -> SecretSource.readEnvironment(reference))
            : new Secret(
                "file " + reference,
                new SecretSource.FileSource(block.resolvePath(reference).path(), shape));
    boolean valid =
        sourceKey.endsWith("-env")
            ? validateVariable(block, sourceKey, reference, usedLocally, shape)
            : !usedLocally
                || validateSecretFile(block, sourceKey, block.resolvePath(reference).path(), shape);
    if (valid && usedLocally && shape == Shape.WHOLE) {
      validateTsigKey(block, secret);
    }
    return secret;
  }

  /**
   * Reads a secret written directly in the file, which is allowed only for URLs. Returns null after
   * reporting an error.
   */
  private static @Nullable Secret readInlineSecret(ConfigBlock block, Key key, String secretName) {
    if (key.form() != SecretType.URL_OR_SECRET) {
      block.reportError(
          secretName,
          "@ contains an inline " + secretName + ", which is not allowed",
          ("move the secret to a file that only MPP can read and set %s (or use %s or"
                  + " %s), then rotate the secret")
              .formatted(secretSourceKeys(secretName).toArray()));
      return null;
    }
    URI url = block.parseScalar(secretName, Format.URL) instanceof URI read ? read : null;
    if (url != null && url.getScheme().equals("http") && !AddressSyntax.isLoopback(url.getHost())) {
      block.reportWarning(
          secretName, "@ is not encrypted, so notifications can be read in transit", "use https");
    }
    return url == null ? null : new Secret("url " + url, url::toString);
  }

  /**
   * Returns whether the environment variable reference is valid, and records an error if not.
   *
   * @param usedLocally whether the variable must also be set in this process
   */
  private static boolean validateVariable(
      ConfigBlock block, String sourceKey, String name, boolean usedLocally, Shape shape) {
    if (!name.matches("[A-Za-z_][A-Za-z0-9_]*")) {
      block.reportError(
          sourceKey,
          "@ is not a valid environment variable name",
          "specify the variable's name, not its value");
    } else if (usedLocally && System.getenv(name) == null) {
      block.reportError(
          sourceKey, "@ refers to " + name + ", which is not set", "set it in MPP's environment");
    } else {
      if (usedLocally && shape == Shape.FIRST_LINE) {
        warnAboutStrayCharacter(block, sourceKey, name, System.getenv().getOrDefault(name, ""));
      }
      return true;
    }
    return false;
  }

  private static void warnAboutStrayCharacter(
      ConfigBlock block, String sourceKey, String origin, String secret) {
    SecretSource.findStrayCharacter(secret)
        .ifPresent(
            character ->
                block.reportWarning(
                    sourceKey,
                    "@ refers to %s, which has %s that counts as part of the secret"
                        .formatted(origin, character),
                    SecretSource.STRAY_CHARACTER_REMEDY));
  }

  /**
   * Returns whether the file contains a readable secret, and records an error if not. Warns if all
   * users can access the file.
   */
  private static boolean validateSecretFile(
      ConfigBlock block, String sourceKey, Path path, Shape shape) {
    try {
      if (!Files.isRegularFile(path)) {
        block.reportError(
            sourceKey, "@ refers to " + path + ", which is not a file", "create it with mode 0600");
        return false;
      }
      String secret = SecretSource.readFile(path, shape);
      if (shape == Shape.FIRST_LINE) {
        warnAboutStrayCharacter(block, sourceKey, path.toString(), secret);
      }
      if (hasAnyPermission(path, "------rw-")) {
        block.reportWarning(
            sourceKey,
            "@ refers to " + path + ", which is world-readable",
            "run chmod 0600 on the file");
      }
      return true;
    } catch (IOException e) {
      String remedy =
          e instanceof Utf8Text.NotUtf8Exception
              ? "save the file as UTF-8 without a byte order mark"
              : "make the file readable by the MPP user";
      block.reportError(sourceKey, "@ cannot be used: " + e.getMessage(), remedy);
      return false;
    }
  }

  private static void validateTsigKey(ConfigBlock block, Secret secret) {
    try {
      var unused = TsigKey.parse(secret.reveal());
    } catch (IOException | IllegalArgumentException e) {
      String subject = "%s: the key from %s".formatted(block.name, secret.describeOrigin());
      String remedy = "provide exactly one TSIG key";
      block.reportError("", subject + " cannot be used: " + e.getMessage(), remedy);
    }
  }

  /**
   * Returns whether the file has any of the permissions; false if that cannot be determined.
   *
   * @param permissions in {@code ls -l} notation
   */
  static boolean hasAnyPermission(Path file, String permissions) {
    try {
      return !Collections.disjoint(
          Files.getPosixFilePermissions(file), PosixFilePermissions.fromString(permissions));
    } catch (UnsupportedOperationException | IOException e) {
      return false; // No POSIX permissions, or the file has disappeared.
    }
  }
}
