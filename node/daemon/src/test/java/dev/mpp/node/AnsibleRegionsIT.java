package dev.mpp.node;

import static dev.mpp.TextAssertions.assertContains;
import static dev.mpp.TextAssertions.assertNotContains;

import dev.mpp.TestProcesses;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the collection's checks, which contact no host, on an inventory with regions. */
final class AnsibleRegionsIT {
  @TempDir private Path dir;

  @Test
  void passesRegionsAndWitnessToInit() throws Exception {
    Path collections = Files.createDirectories(dir.resolve("ansible_collections/mpp"));
    Files.createSymbolicLink(
        collections.resolve("cluster"), Path.of("../../deploy/ansible").toRealPath());
    Files.writeString(
        dir.resolve("inventory.yml"),
        """
        all:
          vars: {mpp_service: db.example.com, ansible_connection: local}
          children:
            mpp_servers:
              hosts:
                h1: {mpp_address: 192.0.2.1, mpp_site: b1, mpp_region: b}
                h2: {mpp_address: 192.0.2.2, mpp_site: b2, mpp_region: b}
                h3: {mpp_address: 192.0.2.3, mpp_site: a1, mpp_region: a}
            mpp_nodes:
              children: {mpp_servers: {}}
              hosts:
                h4: {mpp_address: 192.0.2.4, mpp_site: vote}
        """);
    Files.writeString(
        dir.resolve("play.yml"),
        """
        - hosts: all
          gather_facts: false
          tasks:
            - ansible.builtin.import_role: {name: mpp.cluster.mpp, tasks_from: check_inventory}
            - mpp.cluster.check_deployment:
                host: "{{ mpp_host }}"
                nodes: "{{ mpp_node_hosts }}"
                servers: "{{ mpp_server_hosts }}"
                service: db.example.com
                deployment: mysql
                options: [--no-checkpoints]
                config_dir: mpp
                ca_dir: ca
                is_new: true
              register: plan
              run_once: true
            - ansible.builtin.debug: {msg: "{{ (plan.init_arguments + plan.problems) | join(' ') }}"}
              run_once: true
        """);
    var program = new ProcessBuilder("ansible-playbook", "-i", "inventory.yml", "play.yml");
    program
        .environment()
        .putAll(
            Map.of(
                "HOME",
                dir.toString(),
                "LC_ALL",
                "C.UTF-8",
                "PYTHONDONTWRITEBYTECODE",
                "1",
                "ANSIBLE_COLLECTIONS_PATH",
                dir.toString()));

    String output = TestProcesses.runForOutput(0, program.directory(dir.toFile()));

    assertContains(output, "--region=b=b1 --region=b=b2 --region=a=a1 --witness=vote=192.0.2.4");
    assertNotContains(output, "mpp_site:");
  }
}
