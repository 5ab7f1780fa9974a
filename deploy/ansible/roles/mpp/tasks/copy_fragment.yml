---
- name: Install {{ mpp_fragment }}
  vars:
    mpp_source: "{{ mpp_config_dir }}/{{ mpp_host.fragment_dir }}/{{ mpp_fragment }}"
  mpp.cluster.copy:
    src: "{{ mpp_source }}"
    dest: "{{ mpp_server_option_dir }}/{{ mpp_fragment }}"
    mode: "0644"
  when: mpp_is_server and mpp_source is file
