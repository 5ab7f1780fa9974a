---
# The second condition stops the playbook if a failover or failback has made this server ACTIVE in the meantime.
- name: Require a healthy service that does not write to this server
  ansible.builtin.import_tasks: await_status.yml
  vars:
    mpp_goal: the status OK with this server as a standby
    mpp_condition: "{{ mpp_service_status.verdict.level == 'OK' and mpp_own_server_views[0].state == 'SERVER_STATE_STANDBY' }}"

- name: Restart the database server
  mpp.cluster.systemd:
    name: "{{ mpp_server_unit }}"
    state: restarted

- name: Read the node's clock
  ansible.builtin.import_tasks: await_status.yml
  vars:
    mpp_goal: the node's clock
    mpp_condition: true

- name: Record the time of the restart
  ansible.builtin.set_fact:
    mpp_restarted_millis: "{{ mpp_status.wallMillis }}"

# A status that is based on a poll from before the restart would prove nothing.
- name: Verify the restart
  ansible.builtin.import_tasks: await_status.yml
  vars:
    mpp_goal: the recovery of the server
    mpp_condition: >-
      {{ mpp_service_status.verdict.level == 'OK'
         and mpp_own_server_views[0].state == 'SERVER_STATE_STANDBY'
         and mpp_own_server_views[0].consecutiveFailures == 0
         and mpp_own_server_views[0].lastWallMillis | int > mpp_restarted_millis | int + 3000 }}
