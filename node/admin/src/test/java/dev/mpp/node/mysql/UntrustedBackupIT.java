package dev.mpp.node.mysql;

import static dev.mpp.TextAssertions.assertContains;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mpp.TestProcesses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs {@code mpp-seed-ssh} as root with real MariaDB programs, against a forged backup and data
 * directories whose owner is hostile. Scripts take the place of {@code ssh}, so that a test can act
 * between the steps, and of {@code systemctl}. {@link PhysicalCopyIT} uses a real sshd.
 */
final class UntrustedBackupIT {
  private static final Path SCRIPT = Path.of("../../deploy/dist/mpp-seed-ssh").toAbsolutePath();

  /** The page size is not the default, so preparing needs the options in backup-my.cnf. */
  private static final String SERVER_OPTIONS =
      "--no-defaults --user=nobody --innodb-log-file-size=8M --innodb-page-size=8k";

  private static final List<Process> SERVERS = new ArrayList<>();

  @TempDir private static Path shared;
  private static Process donor;

  @TempDir private Path dir;
  private final Map<String, String> environment = new HashMap<>();

  /** The accounts root and nobody use unix_socket authentication, as in a default installation. */
  @BeforeAll
  static void startDonor() throws Exception {
    assumeTrue(System.getProperty("user.name").equals("root"), "changing the user requires root");
    shell(
        shared,
        """
        chmod 755 . && install -d -o nobody donor
        mariadb-install-db %s --datadir=$PWD/donor --skip-test-db
        rm -r donor/sys
        cp -a donor installed
        """
            .formatted(SERVER_OPTIONS));
    donor = startServer(shared.resolve("donor"), 1);
    shell(
        shared,
        """
        mariadb --no-defaults -S donor/sock -e 'CREATE DATABASE shop; CREATE TABLE shop.t SELECT 42 AS v'
        mariadb-backup --no-defaults --backup --target-dir=$PWD/backup --socket=$PWD/donor/sock
        mkdir -m 700 donor/lost+found
        """);
  }

  @AfterAll
  static void stopServers() throws InterruptedException {
    for (Process server : SERVERS) {
      server.destroyForcibly().waitFor();
    }
  }

  /** By default, the recipient is stopped and the donor sends the files in {@code backup}. */
  @BeforeEach
  void setUpHosts() throws Exception {
    shell(
        dir,
        """
        chmod 755 . && install -d -m 777 public && install -d -m 755 protected
        echo original >protected/file
        install -d -o nobody recipient && install -o nobody /dev/null recipient/aria_log_control
        cp -r %s/backup . && echo >password && echo 0 >main-pid
        """
            .formatted(shared));
    TestProcesses.writeScript(
        dir.resolve("bin/ssh"),
        """
        for command; do :; done
        cd %s
        for step in send_backup prepare_backup install_backup; do
          case $command in *"; $step /"*) [ ! -e $step ] || . ./$step ;; esac
        done
        exec bash -c "$command"
        """
            .formatted(dir));
    beforeStep("send_backup", "cd backup; exec mbstream -c $(find . -type f -printf '%P ')");
    TestProcesses.writeScript(
        dir.resolve("bin/systemctl"),
        """
        cd %s
        pid=$(cat main-pid)
        case $1 in
          show) case $2 in *=MainPID) echo $pid ;; *=LoadState) echo loaded ;; esac ;;
          reset-failed) ;;
          is-active) [ $pid != 0 ] ;;
          *) echo "$*" >>unit-commands
             if [ "$*" = 'stop mariadb@b' ]; then kill -9 $pid; while kill -0 $pid; do sleep 0.1; done; fi ;;
        esac
        """
            .formatted(dir));
    environment.putAll(
        Map.of(
            "MPP_DONOR_HOST", "donor",
            "MPP_DONOR_DATADIR", shared + "/donor",
            "MPP_DONOR_SOCKET", shared + "/donor/sock",
            "MPP_DONOR_SERVER_ID", "1",
            "MPP_RECIPIENT_HOST", "recipient",
            "MPP_RECIPIENT_DATADIR", dir + "/recipient",
            "MPP_RECIPIENT_SOCKET", "",
            "MPP_RECIPIENT_SERVER_ID", ""));
  }

  @Test
  void copiesAsOwnerAndStopsOnlyUnitOfRecipient() throws Exception {
    Files.delete(dir.resolve("send_backup"));
    shell(dir, "rm -r recipient; cp -a %s/installed recipient".formatted(shared));
    Process recipient = startServer(dir.resolve("recipient"), 2);
    environment.put("MPP_RECIPIENT_SOCKET", dir + "/recipient/sock");
    environment.put("MPP_RECIPIENT_SERVER_ID", "2");
    for (String program : List.of("mariadb", "mariadbd", "mariadb-backup", "mbstream")) {
      TestProcesses.write(
          dir.resolve("bin/" + program),
          "#!/bin/sh\nid -un >>%s/users\nPATH=${PATH#*:} exec %s \"$@\"".formatted(dir, program),
          "rwxr-xr-x");
    }
    TestProcesses.write(dir.resolve("users"), "", "rw-rw-rw-");

    setMainPid(donor.pid());
    assertContains(seed(1), "the unit mariadb on", "does not run the server");
    assertFalse(exists("unit-commands"));

    setMainPid(recipient.pid());
    seed(0, "--stop", "systemctl stop mariadb@b");
    assertEquals("stop mariadb@b\nstart mariadb@b\n", read("unit-commands"));
    assertEquals(List.of("nobody"), read("users").lines().distinct().toList());
    assertRecipientHasDonorRows();
  }

  /** The programs that replace the files each try to start the server first. */
  @Test
  void serverCannotStartWhileFilesAreReplaced() throws Exception {
    shell(dir, "rm -r recipient; cp -a %s/installed recipient".formatted(shared));
    TestProcesses.write(
        dir.resolve("bin/mv"),
        """
        #!/bin/sh
        case "$*" in *mysql*|*ibdata1|*aria_log_control)
          mariadbd %s --datadir=$PWD --bootstrap </dev/null >/dev/null 2>&1 && result=started || result=failed
          echo $result >>%s/public/starts
        esac
        PATH=${PATH#*:} exec mv "$@"
        """
            .formatted(SERVER_OPTIONS, dir),
        "rwxr-xr-x");
    seed(0);
    assertEquals(List.of("failed"), read("public/starts").lines().distinct().toList());
    assertRecipientHasDonorRows();
  }

  @Test
  void copiesAgainAfterInterruptedReplacement() throws Exception {
    TestProcesses.write(dir.resolve("bin/mv"), "#!/bin/sh\nexit 1", "rwxr-xr-x");
    seed(1);
    assertTrue(Files.isSymbolicLink(dir.resolve("recipient/ibdata1")));
    Files.delete(dir.resolve("bin/mv"));
    seed(0);
    assertRecipientHasDonorRows();
  }

  @Test
  void checkChangesNothingAndFindsMissingPrerequisites() throws Exception {
    shell(dir, "install -d -o nobody recipient/.mpp-seed");
    seed(0, "--check");
    assertEquals(".mpp-seed\naria_log_control\n", shell(dir, "LC_ALL=C ls -A recipient"));
    assertFalse(exists("unit-commands"));

    TestProcesses.write(dir.resolve("bin/df"), "#!/bin/sh\necho 2048", "rwxr-xr-x");
    assertContains(seed(1, "--check"), "but 2 MiB are free");
    TestProcesses.write(
        dir.resolve("bin/mariadb-backup"), "#!/bin/sh\necho server 10.5.9-MariaDB", "rwxr-xr-x");
    assertContains(seed(1, "--check"), "mariadb-backup on", "does not belong to MariaDB");
    Files.delete(dir.resolve("bin/mariadb-backup"));

    shell(
        shared,
        "mariadb --no-defaults -S donor/sock -e 'CREATE USER weak@localhost; GRANT RELOAD, PROCESS ON *.* TO weak@localhost'");
    environment.put("MPP_SEED_USER", "weak");
    assertContains(seed(1, "--check"), "needs BINLOG MONITOR ON *.* for weak@localhost");
  }

  private void assertRecipientHasDonorRows() throws Exception {
    startServer(dir.resolve("recipient"), 2);
    assertEquals(
        "42\n", shell(dir, "mariadb --no-defaults -S recipient/sock -NBe 'SELECT v FROM shop.t'"));
  }

  @Test
  void checksUnitAgainBeforeStoppingIt() throws Exception {
    beforeStep("install_backup", "echo %d >main-pid".formatted(donor.pid()));
    assertContains(seed(1), "restarting", "does not run the server");
    assertFalse(exists("unit-commands"));
  }

  @Test
  void refusesDataDirectoryOfRunningServerForStoppedRecipient() throws Exception {
    environment.put("MPP_RECIPIENT_DATADIR", shared + "/donor");
    setMainPid(donor.pid());
    assertContains(seed(1), "a server is running in");
    assertFalse(exists("unit-commands"));
  }

  @Test
  void doesNotLoadLibraryFromBackup() throws Exception {
    shell(
        dir,
        """
        echo '#include <fcntl.h>
          __attribute__((constructor)) void run(void) { creat("'$PWD'/public/ran", 0644); }' |
          gcc -shared -fPIC -xc -o backup/provider_lz4.so -
        cp backup/provider_lz4.so backup/marker.so
        echo plugin_dir=$PWD/recipient/.mpp-seed/data >>backup/backup-my.cnf
        cp backup/backup-my.cnf options
        """);
    for (String option :
        List.of(
            "plugin_load=marker.so", "plugin_load=provider_lz4.so", "loose-plugin-load-add=x")) {
      shell(dir, "{ cat options; echo '%s'; } >backup/backup-my.cnf".formatted(option));
      String output = seed(1);
      assertFalse(exists("public/ran"), "the library has run");
      assertContains(output, "is not accepted");
    }

    // A donor with a compression library writes this line.
    shell(
        dir, "{ cat options; echo plugin_load=provider_lz4=provider_lz4; } >backup/backup-my.cnf");
    seed(0);
    assertFalse(exists("public/ran"));
  }

  @Test
  void refusesBackupThatLinksToOtherTablespace() throws Exception {
    shell(dir, "echo $PWD/public/other.ibd >backup/shop/other.isl");
    assertContains(seed(1), "links to files outside");
  }

  @Test
  void installsOnlyDataFromBackup() throws Exception {
    shell(
        dir,
        """
        mkdir recipient/tls backup/tls
        echo original | tee recipient/tls/server.key recipient/ca.pem
        chown -R nobody recipient
        echo forged | tee backup/my.cnf backup/master.info backup/ca.pem backup/tls/db.opt backup/tls/server.key
        """);
    seed(0);
    assertEquals(
        "original\noriginal\n", read("recipient/tls/server.key") + read("recipient/ca.pem"));
    assertFalse(exists("recipient/my.cnf") || exists("recipient/master.info"));
    assertTrue(exists("recipient/shop/t.ibd"));
  }

  /** mbstream does not confine the paths of the chunks that delete or rename a file. */
  @Test
  void streamCannotDeleteFileOfRoot() throws Exception {
    String path = dir + "/protected/file";
    beforeStep(
        "send_backup",
        "printf 'XBSTCK01\\000D\\%03o\\000\\000\\000%s'; exit".formatted(path.length(), path));
    seed(1);
    assertEquals("original\n", read("protected/file"));
  }

  @Test
  void rootDoesNotFollowLinkInStagingDirectory() throws Exception {
    beforeStep("install_backup", "ln -s $PWD/protected/file recipient/.mpp-seed/log");
    seed(0);
    assertEquals("original\n", read("protected/file"));
  }

  @Test
  void donorCannotSendFileOfRoot() throws Exception {
    Files.delete(dir.resolve("send_backup"));
    Path secret = TestProcesses.writeSecret(dir.resolve("protected/secret"), "secret");
    Path link = Files.createSymbolicLink(shared.resolve("donor/shop/stolen.frm"), secret);
    try {
      assertContains(seed(1), "mariadb-backup failed");
    } finally {
      Files.delete(link);
    }
    assertEquals("", shell(dir, "find recipient -name stolen.frm -size +0"));
  }

  @Test
  void refusesDirectoryThatWouldBeUsedAsRoot() throws Exception {
    shell(dir, "mv recipient real; ln -s protected recipient");
    assertContains(seed(1), "neither a MariaDB data directory");

    shell(dir, "rm recipient; mv real recipient; chown root recipient");
    assertContains(seed(1), "another user can change its files");
  }

  /** Runs shell commands in {@link #dir} before a step of the script. */
  private void beforeStep(String step, String commands) throws IOException {
    Files.writeString(dir.resolve(step), commands);
  }

  private void setMainPid(long pid) throws IOException {
    Files.writeString(dir.resolve("main-pid"), Long.toString(pid));
  }

  private String seed(int expectedExitCode, String... options) throws Exception {
    var script = new ProcessBuilder(SCRIPT.toString());
    script.command().addAll(List.of(options));
    Map<String, String> variables = script.environment();
    variables.putAll(environment);
    variables.merge("PATH", dir + "/bin", (path, bin) -> bin + ":" + path);
    variables.putIfAbsent("MPP_SEED_USER", "root");
    variables.put("MPP_SEED_PASSWORD_FILE", dir + "/password");
    variables.put("MPP_SEED_POSITION_FILE", dir + "/position");
    return TestProcesses.runForOutput(expectedExitCode, script);
  }

  private static Process startServer(Path dataDirectory, int serverId) throws IOException {
    Path socket = dataDirectory.resolve("sock");
    Files.deleteIfExists(socket);
    String command =
        "exec mariadbd %s --datadir=%s --socket=%s --server-id=%d --skip-networking --log-bin=binlog"
            .formatted(SERVER_OPTIONS, dataDirectory, socket, serverId);
    Process server =
        newShell(dataDirectory, command).redirectError(ProcessBuilder.Redirect.DISCARD).start();
    SERVERS.add(server);
    String login = "mariadb --no-defaults -S sock -e 'DO 1'";
    await().atMost(Duration.ofMinutes(2)).untilAsserted(() -> shell(dataDirectory, login));
    return server;
  }

  private static String shell(Path directory, String commands) throws Exception {
    return TestProcesses.runForOutput(0, newShell(directory, commands));
  }

  private static ProcessBuilder newShell(Path directory, String commands) {
    return new ProcessBuilder("bash", "-ec", "PATH=$PATH:/usr/sbin:/usr/libexec\n" + commands)
        .directory(directory.toFile());
  }

  private String read(String file) throws IOException {
    return Files.readString(dir.resolve(file));
  }

  private boolean exists(String file) {
    return Files.exists(dir.resolve(file));
  }
}
