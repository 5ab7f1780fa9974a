---
# Follows docs/getting-started/install.md.
- name: Inspect the nodes
  ansible.builtin.import_tasks: inspect_nodes.yml
  when: mpp_is_node

- name: List the new nodes
  ansible.builtin.set_fact:
    mpp_new_nodes: "{{ groups.mpp_nodes | map('extract', hostvars) | selectattr('mpp_is_new_node') | map(attribute='inventory_hostname') | list }}"

- name: Report what the installation would do
  ansible.builtin.debug:
    msg: Would install MPP, prepare the servers and start a new node on {{ mpp_new_nodes | join(', ') }}.
  changed_when: true
  when: ansible_check_mode and inventory_hostname in mpp_new_nodes

- name: End the check, because the remaining steps need MPP
  ansible.builtin.meta: end_play
  when: ansible_check_mode and mpp_new_nodes != []

- name: Set up the new nodes
  ansible.builtin.include_tasks: set_up_node.yml
  when: inventory_hostname in mpp_new_nodes
  vars:
    mpp_are_all_nodes_new: "{{ mpp_new_nodes | length == groups.mpp_nodes | length }}"

- name: Prepare the servers
  ansible.builtin.import_tasks: prepare_servers.yml
  when: mpp_is_admin_node
  vars:
    mpp_defers_failure: true # A server that needs a restart must get its fragment first.

- name: Install the required server settings
  ansible.builtin.import_tasks: copy_fragment.yml
  vars:
    mpp_fragment: zz-mpp.cnf

- name: Require prepared servers
  ansible.builtin.assert:
    that: mpp_result.rc == 0 or mpp_allow_unprepared | bool
    fail_msg: >-
      A server is not ready; see the output of mpp mysql prepare above. If a restart is required, restart only the
      replicas, and run this playbook again with -e mpp_allow_unprepared=true.
    quiet: true
  when: mpp_is_admin_node

- name: Start the nodes
  ansible.builtin.import_tasks: start_nodes.yml
  when: mpp_is_node

- name: Install the stop hook
  ansible.builtin.import_tasks: install_stop_hook.yml
  when: mpp_is_server

- name: Adopt the servers
  when: mpp_is_admin_node
  block:
    - name: Read the service's mode
      ansible.builtin.import_tasks: await_status.yml
      vars:
        mpp_goal: all nodes
        mpp_condition: "{{ mpp_status.peers | rejectattr('connected') | list == [] and mpp_status.leaseStore.stalenessMillis is defined }}"
        mpp_patience_seconds: 60

    # The command is refused until every node has polled its servers.
    - name: Enable automatic failover
      mpp.cluster.command:
        cmd: mpp service manage {{ mpp_service }} --reason {{ mpp_reason | quote }} {{ '--dry-run' if ansible_check_mode else '' }}
      register: mpp_adoption
      until: mpp_adoption.rc == 0
      retries: 10
      delay: 2
      changed_when: true
      check_mode: false
      when: mpp_service_status.observed and not mpp_observe_only | bool

    - name: Record whether MPP manages the servers
      ansible.builtin.set_fact:
        mpp_is_managed: "{{ not mpp_service_status.observed or (mpp_adoption is changed and not ansible_check_mode) }}"

- name: Make the servers start read-only
  ansible.builtin.import_tasks: copy_fragment.yml
  when: hostvars[mpp_admin_node].mpp_is_managed
  vars:
    mpp_fragment: zz-mpp-after-adoption.cnf

- name: Verify the installation
  ansible.builtin.import_tasks: await_status.yml
  when: mpp_is_admin_node and mpp_is_managed and not ansible_check_mode
  vars:
    mpp_condition: "{{ mpp_service_status.verdict.level == 'OK' }}"
