---
# Sets mpp_is_active_site, so that the node of the ACTIVE site can be restarted last.
- name: Require a healthy deployment
  ansible.builtin.import_tasks: await_status.yml
  vars:
    mpp_patience_seconds: 15

- name: Record whether the site is ACTIVE
  ansible.builtin.set_fact:
    mpp_is_active_site: "{{ mpp_site in mpp_status.services | map(attribute='activeSite') | list }}"
