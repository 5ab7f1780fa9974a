---
# Decides which nodes may start with --bootstrap: only those that this playbook marked while no trace of a deployment
# existed, and that have never started.
- name: Look for an installation
  mpp.cluster.stat:
    path: "{{ item }}"
    get_checksum: false
    get_mime: false
    get_attributes: false
  loop:
    - /usr/lib/mpp/current
    - /etc/mpp/mpp.yml
    - "{{ mpp_bootstrap_marker }}"
    - /var/lib/mpp/{{ mpp_site }}/lease-store/member
    - /var/lib/mpp/{{ mpp_site }}/lease-store/pair-state
  register: mpp_paths

- name: Record the state of the node
  vars:
    mpp_exists: "{{ mpp_paths.results | map(attribute='stat.exists') | map('bool') | list }}"
  ansible.builtin.set_fact:
    mpp_found:
      package: "{{ mpp_exists[0] }}"
      config: "{{ mpp_exists[1] }}"
      marker: "{{ mpp_exists[2] }}"
      lease_store: "{{ mpp_exists[3] or mpp_exists[4] }}"

- name: Decide whether the node is new
  vars:
    mpp_all_found: "{{ groups.mpp_nodes | map('extract', hostvars, 'mpp_found') | list }}"
    mpp_is_new_deployment: >-
      {{ (mpp_config_dir ~ '/mpp.yml') is not exists
         and mpp_all_found | selectattr('config') | list == []
         and mpp_all_found | selectattr('lease_store') | list == [] }}
  ansible.builtin.set_fact:
    mpp_is_new_node: "{{ mpp_is_new_deployment or (mpp_found.marker and not mpp_found.lease_store) }}"

- name: Refuse to bootstrap a node of an existing deployment
  ansible.builtin.assert:
    that: mpp_is_new_node or mpp_found.config
    fail_msg: >-
      This host has no MPP configuration, but another node or {{ mpp_config_dir }}/mpp.yml shows that the deployment
      exists. A node must join an existing deployment; see docs/how-to/replace-node.md and docs/how-to/add-site.md.
    quiet: true
