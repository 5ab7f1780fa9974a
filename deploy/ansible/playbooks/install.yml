---
- name: Check the inventory
  hosts: mpp_nodes:mpp_servers
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Check the inventory
      ansible.builtin.import_role:
        name: mpp.cluster.mpp
        tasks_from: check_inventory
      vars:
        mpp_supports_check_mode: true

- name: Install MPP and adopt the servers
  hosts: mpp_nodes:mpp_servers
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Install and adopt
      ansible.builtin.import_role:
        name: mpp.cluster.mpp
        tasks_from: install
