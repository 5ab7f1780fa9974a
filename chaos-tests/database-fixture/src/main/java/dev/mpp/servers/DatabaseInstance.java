package dev.mpp.servers;

import dev.mpp.servers.InstalledServer.Vendor;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/**
 * A disposable MySQL or MariaDB server, shared by the contract tests, the demo and the lab.
 *
 * <p>This class initializes the data directory, builds the command line and detects that the server
 * has started. The caller starts and supervises the process, because the lab runs servers in
 * network namespaces. The class uses no MPP code. Do not initialize or start one instance
 * concurrently.
 *
 * @param installation the server binaries
 * @param dataDirectory an absolute path
 * @param socket the Unix socket: an absolute path of at most 100 bytes, or a name in the data
 *     directory
 */
public record DatabaseInstance(InstalledServer installation, Path dataDirectory, Path socket) {
  private static final Duration INITIALIZATION_TIMEOUT = Duration.ofMinutes(5);

  /** Describes a server whose socket is {@code mysql.sock} in its data directory. */
  public DatabaseInstance(InstalledServer installation, Path dataDirectory) {
    this(installation, dataDirectory, Path.of("mysql.sock"));
  }

  /**
   * Creates the system tables in an empty or missing data directory. The root account has no
   * password. Blocks for up to five minutes.
   *
   * @param options server options, beginning with {@code --no-defaults} or {@code --defaults-file}
   * @throws IOException if the installation is incomplete, or the server fails or times out; the
   *     message then includes the server's output
   */
  public void initialize(List<String> options) throws IOException {
    boolean mariaDb = installation.vendor() == Vendor.MARIADB;
    String bootstrapSql = mariaDb ? readBootstrapSql() : "";
    List<String> command = buildCommand(options);
    command.addAll(
        mariaDb ? List.of("--bootstrap", "--skip-log-bin") : List.of("--initialize-insecure"));
    Files.createDirectories(dataDirectory);
    Path input = Files.createTempFile("mpp-initialize", ".sql");
    Path output = Files.createTempFile("mpp-initialize", ".log");
    try {
      Files.writeString(input, bootstrapSql);
      runToCompletion(
          new ProcessBuilder(command).redirectInput(input.toFile()),
          output,
          INITIALIZATION_TIMEOUT);
    } finally {
      Files.delete(input);
      Files.delete(output);
    }
  }

  /** Reads the SQL that creates the system tables from the MariaDB installation. */
  private String readBootstrapSql() throws IOException {
    try {
      return installation.systemTablesSql();
    } catch (IOException e) {
      throw new IOException(
          "%s is an incomplete MariaDB installation: cannot read %s; specify a directory that contains both bin and share"
              .formatted(installation.base(), e.getMessage()),
          e);
    }
  }

  /**
   * Deletes the socket, lock and PID files of a killed server, and returns the command that starts
   * the server. MySQL refuses to start if an unrelated process has reused the PID in a stale lock
   * file.
   *
   * @param options as for {@link #initialize}
   */
  public List<String> prepareStart(List<String> options) throws IOException {
    deleteRuntimeFiles();
    List<String> command = buildCommand(options);
    command.addAll(List.of("--socket=" + socket, "--pid-file=" + pidFile()));
    return command;
  }

  /** Deletes the socket, lock and PID files. The server must not be running. */
  public void deleteRuntimeFiles() throws IOException {
    Files.deleteIfExists(dataDirectory.resolve(socket));
    Files.deleteIfExists(dataDirectory.resolve(socket + ".lock"));
    Files.deleteIfExists(pidFile());
  }

  private Path pidFile() {
    return dataDirectory.resolve(
        installation.vendor() == Vendor.MARIADB ? "mariadbd.pid" : "mysqld.pid");
  }

  /**
   * Returns the server's command line: the executable, the given options, and the directory and
   * platform options.
   */
  private List<String> buildCommand(List<String> options) {
    List<String> command = new ArrayList<>(List.of(installation.program().toString()));
    command.addAll(options);
    command.addAll(List.of("--basedir=" + installation.base(), "--datadir=" + dataDirectory));
    if (installation.vendor() == Vendor.MYSQL) {
      // Containers run out of AIO contexts, and all servers would compete for the X Protocol port.
      command.addAll(List.of("--innodb-use-native-aio=0", "--secure-file-priv=NULL"));
      if (!options.contains("--mysqlx=ON")) {
        command.add("--mysqlx=OFF");
      }
    }
    if ("root".equals(System.getProperty("user.name"))) {
      command.add("--user=root");
    }
    return command;
  }

  /**
   * Returns a path to the running server's socket that fits the length limit of socket addresses.
   */
  public Path socketPath(long pid) {
    return Path.of("/proc/" + pid + "/cwd").resolve(socket);
  }

  /** Returns whether the server has opened its Unix socket, which it does after its TCP port. */
  public boolean isListening(long pid) {
    try {
      SocketChannel.open(UnixDomainSocketAddress.of(socketPath(pid))).close();
      return true;
    } catch (IOException notListening) {
      return false;
    }
  }

  /** Returns the path of the TLS certificate that MySQL generates during initialization. */
  public Path generatedCertificate() {
    return dataDirectory.resolve("server-cert.pem");
  }

  /** Returns the SHA-256 fingerprint of a PEM certificate, as written in {@code known-servers}. */
  public static String fingerprint(InputStream pem) throws GeneralSecurityException {
    byte[] encoded = CertificateFactory.getInstance("X.509").generateCertificate(pem).getEncoded();
    return HexFormat.ofDelimiter(":")
        .withUpperCase()
        .formatHex(MessageDigest.getInstance("SHA-256").digest(encoded));
  }

  /**
   * Runs a database program and writes its output to {@code log}. The program is killed on timeout,
   * on interruption and when the JVM exits.
   *
   * @throws IOException unless the program exits with status 0; the message includes the output
   */
  public static void runToCompletion(ProcessBuilder program, Path log, Duration timeout)
      throws IOException {
    Process process = program.redirectErrorStream(true).redirectOutput(log.toFile()).start();
    // Killing a process that has exited has no effect, so the hook can stay registered.
    Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
    try {
      boolean exited = process.waitFor(timeout);
      if (!exited || process.exitValue() != 0) {
        String outcome =
            exited
                ? "exited with status " + process.exitValue()
                : "timed out after " + timeout.toSeconds() + " s";
        throw new IOException(
            program.command().getFirst() + " " + outcome + ":\n" + Files.readString(log));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while running " + program.command().getFirst());
    } finally {
      process.destroyForcibly();
    }
  }
}
