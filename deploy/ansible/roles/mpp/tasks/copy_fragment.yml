---
- name: Install {{ mpp_fragment }}
  vars:
    mpp_source: "{{ mpp_config_dir }}/mysql/{{ mpp_host.address | regex_replace('[^A-Za-z0-9.-]', '_') }}_{{ mpp_server_port }}/{{ mpp_fragment }}"
  ansible.builtin.copy:
    src: "{{ mpp_source }}"
    dest: "{{ mpp_server_option_dir }}/{{ mpp_fragment }}"
    mode: "0644"
  when: mpp_is_server and mpp_source is file
