---
# Waits until mpp_condition holds at the node of this host's site; by default, until every service is OK or OBSERVING.
# Afterwards, mpp_status is that node's status.
- name: Wait for {{ mpp_goal | default('the status OK') }}
  mpp.cluster.command:
    cmd: mpp status --json
  delegate_to: "{{ mpp_site_node }}"
  register: mpp_status_result
  until: mpp_status_result.rc | default(1) == 0 and (mpp_condition if mpp_condition is defined else mpp_is_healthy) | bool
  retries: "{{ mpp_patience_seconds | default(mpp_wait_seconds) | int // 3 }}"
  delay: 2
  changed_when: false
  check_mode: false
  ignore_errors: true
  no_log: true # The next task shows the status in a readable form.

- name: Stop and show the status after waiting for {{ mpp_goal | default('the status OK') }}
  mpp.cluster.command:
    cmd: mpp status
  delegate_to: "{{ mpp_site_node }}"
  when: mpp_status_result is failed
  changed_when: false
  failed_when: true
  check_mode: false
