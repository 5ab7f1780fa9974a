---
- name: Check the inventory
  hosts: "{{ 'mpp_nodes:mpp_servers' if groups.mpp_nodes | default([]) else 'localhost' }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Check the inventory
      ansible.builtin.import_role:
        name: mpp.cluster.mpp
        tasks_from: check_inventory
      vars:
        mpp_required_variables: [mpp_package, mpp_admin_password, mpp_server_unit, mpp_server_option_dir]

- name: Prepare the upgrade
  hosts: mpp_nodes
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Upload the package and update the schema
      ansible.builtin.import_role:
        name: mpp.cluster.mpp
        tasks_from: prepare_upgrade

- name: Upgrade the nodes of the standby sites
  hosts: mpp_nodes
  serial: 1
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Upgrade the node
      ansible.builtin.import_role:
        name: mpp.cluster.mpp
        tasks_from: upgrade_node
      when: mpp_needs_upgrade and mpp_is_data_node and not mpp_is_active_site

- name: Upgrade the witnesses
  hosts: mpp_nodes
  serial: 1
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Upgrade the node
      ansible.builtin.import_role:
        name: mpp.cluster.mpp
        tasks_from: upgrade_node
      when: mpp_needs_upgrade and not mpp_is_data_node and not mpp_is_active_site

- name: Upgrade the nodes of the ACTIVE sites
  hosts: mpp_nodes
  serial: 1
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Upgrade the node
      ansible.builtin.import_role:
        name: mpp.cluster.mpp
        tasks_from: upgrade_node
      when: mpp_needs_upgrade and mpp_is_active_site

- name: Upgrade the database hosts without a node
  hosts: mpp_servers
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Upload the package
      ansible.builtin.import_role:
        name: mpp.cluster.mpp
        tasks_from: copy_package
      when: not mpp_is_node

    - name: Install the package
      ansible.builtin.import_role:
        name: mpp.cluster.mpp
        tasks_from: install_package
      when: not mpp_is_node

- name: Update the servers' option files and systemd units
  hosts: mpp_servers
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Update the files
      ansible.builtin.import_role:
        name: mpp.cluster.mpp
        tasks_from: upgrade_server_files
