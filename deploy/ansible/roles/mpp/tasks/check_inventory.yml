---
# A host chooses its own facts, and a fact from an earlier play or from the fact cache outranks the inventory.
- name: Forget the hosts' facts
  ansible.builtin.meta: clear_facts

- name: Check the play's hosts and mode
  ansible.builtin.assert:
    that:
      - (groups.mpp_nodes + groups.mpp_servers) | difference(ansible_play_hosts) | length == 0
      - mpp_supports_check_mode | default(false) or not ansible_check_mode
    fail_msg: >-
      MPP's playbooks need every host of mpp_nodes and mpp_servers, so do not use --limit. Only the playbooks
      "install" and "configure" support --check.
    quiet: true

- name: Describe the host
  ansible.builtin.set_fact:
    mpp_host:
      name: "{{ inventory_hostname }}"
      site: "{{ mpp_site }}"
      address: "{{ mpp_address }}"
      server: "{{ ('[%s]' if ':' in mpp_address else '%s') | format(mpp_address) }}:{{ mpp_server_port }}"
      fragment_dir: mysql/{{ mpp_address | regex_replace('[^A-Za-z0-9.-]', '_') }}_{{ mpp_server_port }}

- name: Check the sites
  ansible.builtin.assert:
    that:
      - mpp_node_hosts | selectattr('site', '==', mpp_site) | list | length == 1
    fail_msg: The site {{ mpp_site }} needs exactly one host in the group mpp_nodes.
    quiet: true
