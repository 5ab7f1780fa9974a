---
# Sets mpp_found and mpp_is_new_node. Only a new node may start with --bootstrap: one that this playbook marked while no
# trace of a deployment existed, and that has never started.
- name: Look for an installation
  mpp.cluster.command:
    argv: [find, /usr/lib/mpp/current, /etc/mpp/mpp.yml, /etc/mpp/secrets/mpp, "{{ mpp_bootstrap_marker }}", /var/lib/mpp, -maxdepth, "3"]
  register: mpp_paths
  changed_when: false
  failed_when: false
  ignore_unreachable: true
  check_mode: false

- name: Record the state of the host
  vars:
    mpp_existing: "{{ mpp_paths.stdout_lines | default([]) }}"
    mpp_no_access: >-
      ansible_user: Ansible cannot run commands as root, so the hosts and the servers have not been checked. Connect
      as root or as an account that can use sudo, to a host with Python 3. The error is:
      {{ (mpp_paths.module_stderr | default('') ~ mpp_paths.module_stdout | default('')) | trim
         or mpp_paths.msg | default('') }}
  ansible.builtin.set_fact:
    mpp_problems: "{{ mpp_problems + ([] if 'cmd' in mpp_paths else [mpp_no_access]) }}"
    mpp_found:
      answer: "{{ 'cmd' in mpp_paths }}"
      package: "{{ '/usr/lib/mpp/current' in mpp_existing }}"
      config: "{{ '/etc/mpp/mpp.yml' in mpp_existing }}"
      password: "{{ '/etc/mpp/secrets/mpp' in mpp_existing }}"
      marker: "{{ mpp_bootstrap_marker in mpp_existing }}"
      lease_store: "{{ mpp_existing | select('search', '/lease-store/(member|pair-state)$') | list != [] }}"

- name: Report the hosts that do not answer
  ansible.builtin.import_tasks: report_problems.yml
  when: ansible_play_hosts | map('extract', hostvars, 'mpp_found') | rejectattr('answer') | list != []

- name: Decide whether the node is new
  vars:
    mpp_all_found: "{{ groups.mpp_nodes | map('extract', hostvars, 'mpp_found') | list }}"
    mpp_has_no_trace: >-
      {{ ('mpp_config_dir' in mpp_variables.invalid or (mpp_config_dir ~ '/mpp.yml') is not exists)
         and mpp_all_found | selectattr('config') | list == []
         and mpp_all_found | selectattr('lease_store') | list == [] }}
  ansible.builtin.set_fact:
    mpp_is_new_node: "{{ mpp_is_node and (mpp_has_no_trace or (mpp_found.marker and not mpp_found.lease_store)) }}"

- name: List the new nodes
  ansible.builtin.set_fact:
    mpp_new_nodes: "{{ groups.mpp_nodes | map('extract', hostvars) | selectattr('mpp_is_new_node') | map(attribute='inventory_hostname') | list }}"
