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

- name: Plan the restarts
  hosts: mpp_servers
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Check the service and choose the target
      ansible.builtin.import_role:
        name: mpp.cluster.mpp
        tasks_from: plan_server_restarts

- name: Restart the replicas
  hosts: mpp_servers
  serial: 1
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Restart the server
      ansible.builtin.import_role:
        name: mpp.cluster.mpp
        tasks_from: restart_server
      when: not mpp_was_active

- name: Switch over and restart the former ACTIVE server
  hosts: mpp_servers
  serial: 1
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Move the ACTIVE role
      ansible.builtin.import_role:
        name: mpp.cluster.mpp
        tasks_from: switch_over
      when: mpp_was_active

    - name: Restart the server
      ansible.builtin.import_role:
        name: mpp.cluster.mpp
        tasks_from: restart_server
      when: mpp_was_active
