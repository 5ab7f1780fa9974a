---
# Adds the problems of the control host and the hosts to mpp_problems, and sets mpp_deployment_check. Changes nothing.
# A check runs whenever the variables that it needs are valid, so that one run reports as many problems as possible.
- name: Inspect the hosts
  ansible.builtin.import_tasks: inspect_hosts.yml

- name: Compare the inventory with the deployment
  mpp.cluster.check_deployment:
    host: "{{ mpp_host }}"
    nodes: "{{ mpp_node_hosts }}"
    servers: "{{ mpp_server_hosts }}"
    service: "{{ 'db.example.com' if 'mpp_service' in mpp_variables.invalid else mpp_service }}"
    deployment: "{{ 'mysql' if 'mpp_deployment' in mpp_variables.invalid else mpp_deployment }}"
    options: "{{ mpp_init_options }}"
    config_dir: "{{ mpp_config_dir }}"
    ca_dir: "{{ mpp_ca_dir }}"
    is_new: "{{ mpp_are_all_nodes_new }}"
    new_server: "{{ mpp_new_server | default('') }}"
  register: mpp_deployment_check
  when: mpp_variables.invalid | intersect(['mpp_init_options', 'mpp_config_dir', 'mpp_ca_dir']) | length == 0

- name: Check the host
  vars:
    mpp_needs: "{{ mpp_deployment_check.needs | default({}) if mpp_is_new_node else {} }}"
  mpp.cluster.check_host:
    package_format: "{{ '' if mpp_found.package else mpp_host.package_format }}"
    unit: "{{ mpp_host.unit }}"
    option_dir: "{{ mpp_host.option_dir }}"
    address: "{{ mpp_host.address if mpp_is_new_node else '' }}"
    ports: "{{ mpp_needs.ports | default([]) }}"
    dns_port: "{{ mpp_needs.dns_port | default(0) }}"
    ping: "{{ mpp_needs.ping | default(false) }}"
    checkpoints: "{{ mpp_needs.checkpoints | default([]) }}"
    peers: "{{ mpp_needs.peers | default([]) }}"
    servers: "{{ mpp_server_hosts | selectattr('address') | selectattr('port') | map(attribute='server') | list if mpp_is_server or mpp_is_data_node else [] }}"
  register: mpp_host_check

- name: Record the problems of the host
  vars:
    mpp_must_join: >-
      This host has no MPP configuration, but another node or mpp.yml in mpp_config_dir shows that the deployment
      exists. A node must join an existing deployment; see docs/how-to/nodes-and-sites.md.
    mpp_no_servers: "mpp_servers: This group is empty. List the database hosts in it."
  ansible.builtin.set_fact:
    mpp_problems: >-
      {{ mpp_problems + mpp_deployment_check.problems | default([]) + mpp_host_check.problems
         + ([mpp_must_join] if mpp_is_node and not mpp_is_new_node and not mpp_found.config else [])
         + ([] if groups.mpp_servers else [mpp_no_servers]) }}
