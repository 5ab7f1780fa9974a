---
- name: Copy the configuration to {{ mpp_destination }}
  mpp.cluster.copy:
    src: "{{ mpp_config_dir }}/{{ item }}"
    dest: "{{ mpp_destination }}/{{ item }}"
    owner: root
    group: mpp
    mode: "0644"
    backup: true
  loop: "{{ mpp_existing_config_files }}"
  register: mpp_copied
  diff: false # mpp.yml may contain webhook URLs with tokens.
