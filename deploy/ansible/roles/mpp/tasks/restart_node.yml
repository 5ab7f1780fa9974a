---
# MPP refuses a restart that would interrupt writes.
- name: Restart the node
  mpp.cluster.command:
    cmd: mpp node restart --reason {{ mpp_reason | quote }}
  changed_when: true

- name: Verify the restart
  ansible.builtin.import_tasks: await_status.yml
