---
# The last step of docs/how-to/upgrade.md. In observe mode, the servers' files stay as they are.
- name: Read the service's mode
  ansible.builtin.import_tasks: await_status.yml
  vars:
    mpp_goal: the node's status
    mpp_condition: true

- name: Update the my.cnf fragments and the units
  ansible.builtin.include_tasks: install_files.yml
  when: not mpp_service_status.observed
  vars:
    mpp_is_service_managed: true
