---
- name: Create the directory for the package
  ansible.builtin.file:
    path: "{{ mpp_cache_dir }}"
    state: directory
    mode: "0700"

- name: Copy the package
  ansible.builtin.copy:
    src: "{{ mpp_package }}"
    dest: "{{ mpp_cache_dir }}/mpp.deb"
    mode: "0600"
  diff: false
