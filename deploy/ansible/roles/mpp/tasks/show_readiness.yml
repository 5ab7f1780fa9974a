---
# The nodes compare the servers every 10 s, so a finding may predate the playbook's last change. Status 4 means that a
# failover would work, but there are findings or the topology cannot survive the loss of a site.
- name: Run mpp ready until its findings are current
  mpp.cluster.command:
    cmd: mpp ready {{ mpp_service }}
  register: mpp_readiness
  until: >-
    mpp_readiness.rc == 0 or ': READY' in mpp_readiness.stdout | default('')
    or mpp_readiness.attempts | default(1) > 3
  retries: 5
  delay: 4
  changed_when: false
  failed_when: false
  no_log: true # The next task shows the report in a readable form.

- name: Show the result of mpp ready
  ansible.builtin.assert:
    that: mpp_readiness.rc in [0, 4]
    fail_msg: "{{ mpp_readiness.stdout_lines + mpp_readiness.stderr_lines + [''] }}"
    success_msg: "{{ mpp_readiness.stdout_lines + [''] }}"
