---
- name: Switch over
  mpp.cluster.command:
    cmd: mpp switchover {{ mpp_service }} --to {{ mpp_target }} --reason {{ mpp_reason | quote }}
  delegate_to: "{{ mpp_site_node }}"
  changed_when: true
