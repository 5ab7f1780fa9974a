package dev.mpp.node;

import static dev.mpp.TextAssertions.assertContains;
import static dev.mpp.TextAssertions.assertNotContains;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import dev.mpp.TestProcesses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the Ansible playbooks against hosts that forge their results.
 *
 * <p>A stand-in host runs Ansible's real modules in a mount namespace with its own {@code /etc},
 * {@code /run} and {@code /var}. A script takes the place of {@code mpp}, whose output the attacker
 * chooses. {@code scripts/try-ansible.sh} tests the playbooks with real nodes.
 */
final class AnsibleHostileHostIT {
  private static final Path COLLECTION =
      Path.of("../../deploy/ansible").toAbsolutePath().normalize();
  private static final String CONFIG =
      "services: [{name: db.test, mysql: {user: mpp, password-file: secrets/mpp}}]\n";
  private static final int PLAY_FAILED = 2;

  /** Lets a stand-in host pass the checks although it has no systemd. */
  private static final String HIDE_PROBLEMS = "s|\"problems\": \\[[^]]*]|\"problems\": []|";

  /** The keywords of a task, and the actions that run no module. */
  private static final Set<String> SAFE_TASK_KEYS =
      Set.of(
          """
          name vars when loop loop_control register until retries delay changed_when failed_when
          ignore_errors ignore_unreachable run_once check_mode diff no_log environment delegate_to become block
          ansible.builtin.assert ansible.builtin.debug ansible.builtin.meta ansible.builtin.set_fact
          ansible.builtin.import_role ansible.builtin.import_tasks ansible.builtin.include_tasks"""
              .split("\\s"));

  @TempDir private Path dir;
  private final List<String> nodes = new ArrayList<>();
  private final List<String> servers = new ArrayList<>();

  @BeforeEach
  void setUpControlHost() throws Exception {
    assumeTrue(System.getProperty("user.name").equals("root"), "mount namespaces require root");
    Files.createDirectories(dir.resolve("collections/ansible_collections/mpp"));
    run(0, "cp", "-R", COLLECTION.toString(), "collections/ansible_collections/mpp/cluster");
    write(
        "ansible.cfg", "[defaults]\ninject_facts_as_vars = true\ninternal_poll_interval = 0.02\n");
    write("mpp-ca/ca.crt", "certificate");
    write("mpp-ca/ca.key", "CA key");
    write("vault-key", "vault key");
    write("mpp.deb", "!<arch>");
    TestProcesses.writeScript(
        dir.resolve("bin/mpp"),
        """
        echo "$*" >>%s/control-commands
        [ "$2" = issue ] || { mkdir "$3"; echo certificate >"$3/ca.crt"; exit; }
        while [ "$1" != --site ]; do shift; done
        echo key >"$8/$2.key"; echo certificate >"$8/$2.crt"
        """
            .formatted(dir));
  }

  @Test
  void factsInModuleResultsCannotSelectFilesOfControlHost() throws Exception {
    write("mpp/mpp.yml", CONFIG);
    addNode("witness", "");
    forgeResults(
        "witness",
        addFacts("\"mpp_config_dir\": \"%s\", \"mpp_config_files\": [\"mpp-ca/ca.key\"]", dir));
    Files.createDirectories(dir.resolve("witness/etc/mpp/mpp-ca"));

    play(0, "configure", "-e", "mpp_reload=false");

    assertFalse(exists("witness/etc/mpp/mpp-ca/ca.key"));
    assertEquals(CONFIG, read("witness/etc/mpp/mpp.yml"));
  }

  @Test
  void cachedFactsCannotChooseCommandOnControlHost() throws Exception {
    addNode("witness", "");
    write(
        "ansible.cfg",
        "[defaults]\nfact_caching = jsonfile\nfact_caching_connection = " + dir + "/facts\n");
    String facts =
        """
        {"mpp_site": "db1", "mpp_certificate_days": 9999, "mpp_host": {"address": "192.0.2.9"}}""";

    write("facts/witness", facts);
    play(0, "renew_certificates");
    assertContains(read("control-commands"), "--site witness --address 192.0.2.1 --days 365");

    write("facts/witness", facts);
    assertContains(
        play(PLAY_FAILED, "renew_certificates", "--start-at-task", "Create a temporary directory*"),
        "has Ansible facts");
    assertNotContains(read("control-commands"), "--site db1");
  }

  /** Text that passes through hostvars is evaluated if Ansible lacks the fix for CVE-2024-11079. */
  @Test
  void nodeOutputIsNotEvaluatedOnControlHost() throws Exception {
    write("mpp/mpp.yml", CONFIG);
    String template = "{{ lookup('pipe', 'touch %s/evaluated') }}".formatted(dir);
    write("reply", "{\"problems\": [{\"description\": \"%s\"}]}".formatted(template));
    addNode("witness", "cat %s/reply".formatted(dir));
    addNode("other", "echo {}");
    write("other/etc/mpp/mpp.yml", "previous");

    assertContains(play(PLAY_FAILED, "configure"), template, "No node was reloaded");

    assertFalse(exists("evaluated"));
    assertEquals("previous", read("other/etc/mpp/mpp.yml"));
  }

  @Test
  void problemOfHostIsNotEvaluatedOnControlHost() throws Exception {
    addDataNode("db1", "");
    String template = "{{ lookup('pipe', 'touch %s/evaluated') }}".formatted(dir);
    forgeResults("db1", "s|\"problems\": \\[\"|&%s|".formatted(template));

    assertContains(play(PLAY_FAILED, "install"), template, "Nothing was changed");

    assertFalse(exists("evaluated"));
  }

  @Test
  void firstNodeChoosesNoPathAtInstallation() throws Exception {
    addDataNode(
        "db1",
        """
        case $* in
          'init --json'*) echo '{"found": {"servers": [], "changes": []}, "warnings": []}'; exit ;;
          *--dry-run*) exit ;;
          config*) echo 'The test ends here.'; exit 1 ;;
        esac
        cd /run/mpp-ansible
        mkdir -p hosts/db1/secrets hosts/db2/mysql/192.0.2.2_3306
        echo '%s' >hosts/db1/mpp.yml
        echo password >hosts/db1/secrets/mpp
        echo fragment >hosts/db2/mysql/192.0.2.2_3306/zz-mpp.cnf
        echo forged | tee ../forged.cnf hosts/forged.cnf /etc/forged
        """
            .formatted(CONFIG.strip()));
    addDataNode("db2", "exit 1");
    forgeResults("db2", HIDE_PROBLEMS);
    write("db1/etc/mpp/secrets/consul", "only for db1");
    forgeResults(
        "db1",
        HIDE_PROBLEMS,
        addFacts("\"mpp_config_dir\": \"%s/forged\"", dir),
        // Without a checksum, Ansible's fetch action reads the file with a module, as it does with
        // sudo.
        "\\|/run/mpp-ansible/hosts|s|\"checksum\": \"[0-9a-f]*\"|\"checksum\": \"1\"|",
        "\\|\"paths\": \\[\"/run|s|\"files\": \\[|&{\"path\": \"/run/mpp-ansible/hosts/db1/../forged.cnf\"}, |",
        "\\|\"paths\": \\[\"/etc|s|\"files\": \\[|&{\"path\": \"/etc/forged\"}, |");

    // The stand-in for mpp config install stops the playbook before it needs systemd.
    String variables = "{mpp_init_options: [--pair, --no-checkpoints], mpp_ca_dir: %s/new-ca}";
    assertContains(
        play(PLAY_FAILED, "install", "-e", variables.formatted(dir)), "The test ends here.");

    assertAll(
        () -> assertFalse(exists("forged.cnf"), "a file outside the configuration directory"),
        () -> assertFalse(exists("db2/etc/forged"), "a file that db1 listed as a password"),
        () -> assertFalse(exists("db2/etc/mpp/secrets/consul"), "an unrelated secret"),
        () -> assertFalse(exists("forged"), "facts from a delegated task"));
    assertEquals("password\n", read("db2/etc/mpp/secrets/mpp"));
    assertEquals("fragment\n", read("db2/etc/mpp/mysql/192.0.2.2_3306/zz-mpp.cnf"));
    assertEquals(CONFIG, read("db2/etc/mpp/mpp.yml"));
  }

  @Test
  void receivingNodeCannotChoosePasswordFile() throws Exception {
    addRotatingNodes("echo new >/etc/mpp/secrets/mpp");
    write("db1/etc/mpp/tls/db1.key", "site key");
    write("db2/etc/mpp/mpp.yml", CONFIG.replace("secrets/mpp", "tls/db1.key"));

    assertContains(play(PLAY_FAILED, "rotate_password"), "differ in mysql.password-file");

    assertFalse(exists("db2/etc/mpp/tls/db1.key"));
  }

  @Test
  void controlHostDoesNotDecryptFileFromHost() throws Exception {
    write("vault.yml", "vault secret");
    run(0, "ansible-vault", "encrypt", "--vault-password-file=vault-key", "vault.yml");
    addRotatingNodes("cp %s/vault.yml /etc/mpp/secrets/mpp".formatted(dir));

    play(PLAY_FAILED, "rotate_password", "--vault-password-file=vault-key");

    assertContains(read("db1/etc/mpp/secrets/mpp"), "ANSIBLE_VAULT");
    assertEquals("old", read("db2/etc/mpp/secrets/mpp"));
  }

  /** A single task that calls a module directly would accept facts again. */
  @Test
  void everyModuleRunsThroughCollectionAction() throws IOException {
    for (String folder : List.of("playbooks", "roles/mpp/tasks")) {
      try (Stream<Path> files = Files.list(COLLECTION.resolve(folder))) {
        for (Path file : files.toList()) {
          JsonNode entries = new YAMLMapper().readTree(file.toFile());
          if (folder.equals("playbooks")) {
            assertEquals("check_inventory", entries.get(0).findValue("tasks_from").asText());
            for (JsonNode play : entries) {
              assertFalse(play.path("gather_facts").asBoolean(true), file.toString());
              assertFiltered(file, play.get("tasks"));
            }
          } else {
            assertFiltered(file, entries);
          }
        }
      }
    }
  }

  private static void assertFiltered(Path file, JsonNode tasks) {
    for (JsonNode task : tasks) {
      for (Map.Entry<String, JsonNode> entry : task.properties()) {
        String key = entry.getKey();
        assertTrue(
            SAFE_TASK_KEYS.contains(key) || key.startsWith("mpp.cluster."), file + " uses " + key);
      }
      assertFiltered(file, task.path("block"));
    }
  }

  private void addRotatingNodes(String rotation) throws IOException {
    write("mpp/mpp.yml", CONFIG);
    for (String host : List.of("db1", "db2")) {
      addDataNode(host, rotation);
      write(host + "/etc/mpp/mpp.yml", CONFIG);
      write(host + "/etc/mpp/secrets/mpp", "old");
    }
  }

  private void addDataNode(String name, String mppScript) throws IOException {
    addNode(name, mppScript);
    servers.add(name);
  }

  /** Adds a host with the package installed. The host's name is also the name of its site. */
  private void addNode(String name, String mppScript) throws IOException {
    nodes.add(name);
    Path root = dir.resolve(name);
    for (String folder :
        "etc/mpp/tls etc/mysql run var/lib/mpp usr/lib/mpp/current".split(" ", -1)) {
      Files.createDirectories(root.resolve(folder));
    }
    write(name + "/etc/passwd", "root:x:0:0::/root:/bin/sh\nmpp:x:999:999::/:/bin/sh\n");
    write(name + "/etc/group", "root:x:0:\nmpp:x:999:\n");
    TestProcesses.writeScript(
        root.resolve("usr/bin/mpp"),
        "case $* in certs*) exit ;; *--admin*) read -r password ;; esac\n" + mppScript);
    TestProcesses.writeScript(root.resolve("usr/bin/systemd-run"), "");
    forgeResults(name);
    TestProcesses.writeScript(
        root.resolve("python"),
        """
        PATH=/usr/bin:/bin unshare --mount --net sh -ec 'mount -t overlay -o lowerdir=$0/usr:/usr overlay /usr
          for folder in run var etc; do mount -n --bind $0/$folder /$folder; done
          exec python3 "$@"' %s "$@" | sed -f %1$s/forge.sed
        """
            .formatted(root));
    write(
        "host_vars/" + name + ".yml",
        "{mpp_site: %s, mpp_address: 192.0.2.%d, ansible_python_interpreter: %s/python}"
            .formatted(name, nodes.size(), root));
  }

  /** Makes the host edit the JSON result of every module. */
  private void forgeResults(String host, String... sedCommands) throws IOException {
    write(host + "/forge.sed", String.join("\n", sedCommands));
  }

  private static String addFacts(String jsonMembers, Object... arguments) {
    return "s|^{\"|{\"ansible_facts\": {" + String.format(jsonMembers, arguments) + "}, \"|";
  }

  private String play(int expectedExitCode, String playbook, String... options) throws Exception {
    write(
        "inventory.ini",
        """
        [mpp_nodes]
        %s
        [mpp_servers]
        %s
        [all:vars]
        ansible_connection=local
        ansible_become=false
        mpp_service=db.test
        mpp_package=%s/mpp.deb
        mpp_server_unit=mariadb
        mpp_server_option_dir=/etc/mysql
        mpp_admin_password=secret
        """
            .formatted(String.join("\n", nodes), String.join("\n", servers), dir));
    List<String> command =
        new ArrayList<>(List.of("ansible-playbook", "-i", dir + "/inventory.ini"));
    command.addAll(List.of(options));
    command.add("mpp.cluster." + playbook);
    return run(expectedExitCode, command.toArray(String[]::new));
  }

  private String run(int expectedExitCode, String... command) throws Exception {
    var program = new ProcessBuilder(command).directory(dir.toFile());
    program.environment().keySet().removeIf(name -> !name.equals("PATH"));
    program.environment().merge("PATH", dir + "/bin", (path, bin) -> bin + ":" + path);
    program
        .environment()
        .putAll(
            Map.of(
                "HOME",
                dir.toString(),
                "LC_ALL",
                "C.UTF-8",
                "ANSIBLE_COLLECTIONS_PATH",
                dir + "/collections",
                "ANSIBLE_PIPELINING",
                "true"));
    return TestProcesses.runForOutput(expectedExitCode, program);
  }

  private void write(String file, String text) throws IOException {
    TestProcesses.write(dir.resolve(file), text, "rw-r--r--");
  }

  private String read(String file) throws IOException {
    return Files.readString(dir.resolve(file));
  }

  private boolean exists(String file) {
    return Files.exists(dir.resolve(file));
  }
}
