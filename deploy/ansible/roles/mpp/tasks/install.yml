---
# Follows docs/getting-started/install.md, after check_hosts.yml and check_servers.yml have found no problem.
- name: Show the planned changes to the database servers
  ansible.builtin.debug:
    msg: "{{ mpp_server_check.plan }}"
  changed_when: ansible_check_mode and mpp_server_check.plan | select('match', 'Would change [1-9]') | list != []
  when: mpp_is_admin_node

- name: Show the planned changes to the host
  ansible.builtin.debug:
    msg: >-
      {{ ([] if mpp_found.package else ['Install the package ' ~ mpp_package | basename])
         + (['Write /etc/mpp and start the node of ' ~ mpp_site] if mpp_is_new_node else [])
         + (['Install zz-mpp.cnf, with the required settings that the server lacks, in ' ~ mpp_host.option_dir,
             'Add a stop hook to the database unit, which switches over before the ACTIVE server stops',
             'Stop and disable the socket units of the database, if it has any and can listen without them',
             'Let MPP manage semi-sync replication, in which each commit waits for a replica',
             'After the adoption, install zz-mpp-after-adoption.cnf, with which the server starts read-only and without replication']
            if mpp_is_server and not mpp_observe_only | bool else []) }}
  changed_when: ansible_check_mode
  when: mpp_is_new_node or not mpp_found.package

- name: End the check, because the remaining steps need MPP
  ansible.builtin.meta: end_play
  when: ansible_check_mode and (mpp_new_nodes != [] or ansible_play_hosts | map('extract', hostvars, 'mpp_found') | rejectattr('package') | list != [])

- name: Install MPP
  when: not mpp_found.package
  block:
    - name: Upload the package
      ansible.builtin.import_tasks: copy_package.yml

    - name: Install the uploaded package
      ansible.builtin.import_tasks: install_package.yml

- name: Set up the new nodes
  ansible.builtin.include_tasks: set_up_node.yml
  when: mpp_is_new_node

# The servers have accepted this password in the check.
- name: Update the replication password
  mpp.cluster.copy:
    content: "{{ mpp_replication_password }}\n"
    dest: /etc/mpp/{{ mpp_replication_file }}
    owner: mpp
    group: mpp
    mode: "0600"
  when: mpp_is_data_node and mpp_replication_password is defined and mpp_replication_file != ''
  no_log: true

- name: Copy the my.cnf fragments
  ansible.builtin.import_tasks: copy_fragments.yml

- name: Install the required server settings and the stop hook
  ansible.builtin.include_tasks: install_files.yml
  when: mpp_is_server and not mpp_observe_only | bool
  vars:
    mpp_is_service_managed: false

- name: Prepare the servers
  ansible.builtin.import_tasks: prepare_servers.yml
  when: mpp_is_admin_node and not ansible_check_mode
  vars:
    mpp_is_monitoring_only: "{{ mpp_observe_only }}"

- name: Start the nodes
  ansible.builtin.import_tasks: start_nodes.yml
  when: mpp_is_node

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
        cmd: mpp service manage {{ mpp_service }} --reason {{ mpp_reason | quote }}
      register: mpp_adoption
      until: ansible_check_mode or mpp_adoption.rc == 0
      retries: 10
      delay: 2
      changed_when: true
      when: mpp_service_status.observed and not mpp_observe_only | bool

    - name: Report that automatic failover would be enabled
      ansible.builtin.debug:
        msg: End observe mode, and enable automatic failover for {{ mpp_service }}
      changed_when: true
      when: ansible_check_mode and mpp_service_status.observed and not mpp_observe_only | bool

    - name: Record whether MPP manages the servers
      ansible.builtin.set_fact:
        mpp_is_managed: "{{ not mpp_service_status.observed or not (mpp_observe_only | bool or ansible_check_mode) }}"

- name: Make the servers start read-only
  ansible.builtin.include_tasks: adopt_server.yml
  when: mpp_is_server and hostvars[mpp_admin_node].mpp_is_managed

- name: Verify the installation
  when: mpp_is_admin_node and not ansible_check_mode
  block:
    - name: Wait for the final status
      ansible.builtin.import_tasks: await_status.yml
      vars:
        mpp_goal: the status OK, or OBSERVING in observe mode
        mpp_condition: "{{ mpp_service_status.verdict.level == ('OK' if mpp_is_managed else 'OBSERVING') }}"

    - name: Show whether a failover would succeed
      ansible.builtin.import_tasks: show_readiness.yml
      when: mpp_is_managed

    # mpp ready would ask for the preparation that this mode postpones.
    - name: Read the status in observe mode
      mpp.cluster.command:
        cmd: mpp status
      register: mpp_observed
      changed_when: false
      failed_when: false
      when: not mpp_is_managed

    - name: Show the status in observe mode
      ansible.builtin.debug:
        msg: "{{ mpp_observed.stdout_lines + ['To enable automatic failover, run this playbook without mpp_observe_only.'] }}"
      when: not mpp_is_managed
