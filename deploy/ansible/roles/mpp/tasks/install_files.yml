---
# Installs the my.cnf fragments and the stop hook from /etc/mpp. The command asks this host's node whether the service
# is managed. A host without a node relies on mpp_is_service_managed.
- name: Run mpp config install
  mpp.cluster.command:
    cmd: >-
      mpp config install --json {{ '--dry-run' if ansible_check_mode else '' }}
      --server {{ mpp_host.server }} --unit {{ mpp_host.unit }} --option-dir {{ mpp_host.option_dir | quote }}
      {{ '--managed' if not mpp_is_node and mpp_is_service_managed | bool else '' }}
  register: mpp_installed
  # If only the service's mode is unknown, the command prints its result and fails. The next task decides that case.
  failed_when: mpp_installed.rc | default(1) != 0 and not (mpp_installed.stdout | default('')).startswith('{')
  changed_when: (mpp_installed.stdout | default('')).startswith('{') and (mpp_installed.stdout | from_json).changed
  check_mode: false

- name: Require the fragment that makes the server start read-only
  ansible.builtin.assert:
    that: (mpp_installed.stdout | from_json).servers[0].afterAdoption
    fail_msg: zz-mpp-after-adoption.cnf was not installed. Check mpp status at this site, and run the playbook again.
    quiet: true
  when: mpp_is_service_managed | bool

- name: Show the warnings of mpp config install
  ansible.builtin.debug:
    msg: "{{ (mpp_installed.stdout | from_json).warnings }}"
  when: (mpp_installed.stdout | from_json).warnings != []
