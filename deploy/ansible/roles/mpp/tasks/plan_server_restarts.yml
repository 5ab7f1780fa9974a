---
# Sets mpp_was_active, mpp_restarts_last and, for the ACTIVE server, mpp_target. Changes nothing.
- name: Require a healthy service
  ansible.builtin.import_tasks: await_status.yml
  vars:
    mpp_condition: "{{ mpp_service_status.verdict.level == 'OK' }}"
    mpp_patience_seconds: 15

- name: Require an inventory that matches the pools
  ansible.builtin.assert:
    that:
      - mpp_own_server_views | length == 1 or not mpp_is_server
      - mpp_server_views | length == groups.mpp_servers | length
    fail_msg: The group mpp_servers must contain exactly the servers that mpp status lists for {{ mpp_service }}.
    quiet: true

- name: Check the server's unit
  mpp.cluster.check_host:
    unit: "{{ mpp_host.unit }}"
  register: mpp_host_check
  when: mpp_is_server

- name: Check that the units start at boot
  mpp.cluster.command:
    cmd: systemctl is-enabled {{ item }}
  loop: "{{ ([mpp_host.unit] if mpp_is_server else []) + (['mpp'] if mpp_is_node else []) if mpp_reboot | bool else [] }}"
  register: mpp_enabled
  changed_when: false
  failed_when: false

- name: Record the problems of the host
  ansible.builtin.set_fact:
    mpp_problems: >-
      {{ mpp_host_check.problems | default([])
         or mpp_enabled.results | selectattr('rc') | map(attribute='item')
         | map('regex_replace', '^', 'mpp_reboot: A unit would not start at boot. Run: systemctl enable ') | list }}

- name: Report the problems of the hosts
  ansible.builtin.import_tasks: report_problems.yml

- name: Record the server's role
  vars:
    mpp_view: "{{ mpp_own_server_views[0] if mpp_is_server else {'state': 'none'} }}"
  ansible.builtin.set_fact:
    # A reboot may also stop the site's node, so the ACTIVE role must leave the site first.
    mpp_restarts_last: "{{ mpp_site == mpp_service_status.activeSite if mpp_reboot | bool else mpp_view.state == 'SERVER_STATE_ACTIVE' }}"
    mpp_was_active: "{{ mpp_view.state == 'SERVER_STATE_ACTIVE' }}"
    mpp_is_promotable_standby: >-
      {{ mpp_view.state == 'SERVER_STATE_STANDBY' and mpp_view.type != 'SERVER_TYPE_READ_ONLY' and mpp_view.override is not defined }}

- name: Plan the switchover
  when: mpp_was_active
  vars:
    mpp_standbys: "{{ groups.mpp_servers | map('extract', hostvars) | selectattr('mpp_is_promotable_standby') | map(attribute='mpp_host') | list }}"
    mpp_targets: >-
      {{ ([] if mpp_reboot | bool else mpp_standbys | selectattr('site', '==', mpp_site) | map(attribute='server') | list)
         + mpp_standbys | map(attribute='site') | reject('==', mpp_site) | list }}
  block:
    - name: Read the service's settings
      ansible.builtin.import_tasks: read_config.yml

    - name: Compare the file with the running configuration
      mpp.cluster.command:
        cmd: mpp reload --dry-run --json
      delegate_to: "{{ mpp_site_node }}"
      register: mpp_preview
      changed_when: false

    - name: Require that the file shows the settings in effect
      ansible.builtin.assert:
        that: (mpp_preview.stdout | from_json).changes == []
        fail_msg: mpp.yml differs from the running configuration. Run the playbook "configure" first.
        quiet: true

    - name: Require a failover service with a standby
      ansible.builtin.assert:
        that:
          - mpp_node_service_config.logic | default('failover') == 'failover'
          - mpp_standbys != []
        fail_msg: This playbook needs a standby that can be promoted and has no override. It does not support Galera.
        quiet: true

    - name: Refuse to stop the last replica in strict mode
      ansible.builtin.assert:
        that: not mpp_node_service_config['semi-sync-strict'] | default(false) | bool or mpp_standbys | length > 1
        fail_msg: >-
          {{ mpp_service }} is in strict mode, and restarting its last replica would stop writes. No server was
          restarted. Add a server, or turn off semi-sync-strict for the duration of the restarts.
        quiet: true

    - name: Require another site for a reboot
      ansible.builtin.assert:
        that:
          - mpp_targets != [] and groups.mpp_nodes | length > 2
          - mpp_switchover_to not in [mpp_site] + mpp_server_hosts | selectattr('site', '==', mpp_site) | map(attribute='server') | list
        fail_msg: >-
          mpp_reboot needs at least three nodes and a standby at another site, which mpp_switchover_to may name.
          Otherwise follow docs/how-to/maintenance.md#patch-or-reboot-a-database-host.
        quiet: true
      when: mpp_reboot | bool

    - name: Choose the target
      ansible.builtin.set_fact:
        mpp_target: "{{ mpp_switchover_to or mpp_targets | first }}"

    - name: Check that a switchover is possible
      mpp.cluster.command:
        cmd: mpp switchover {{ mpp_service }} --to {{ mpp_target }} --dry-run
      delegate_to: "{{ mpp_site_node }}"
      changed_when: false
