---
# Copies the files in mpp_password_files from the admin node to this host. They are not stored on the control host.
- name: Read the password files
  ansible.builtin.slurp:
    src: "{{ item }}"
  loop: "{{ mpp_password_files }}"
  delegate_to: "{{ mpp_admin_node }}"
  register: mpp_passwords
  no_log: true

- name: Write the password files
  ansible.builtin.copy:
    content: "{{ item.content | b64decode }}"
    dest: "{{ item.item }}"
    owner: mpp
    group: mpp
    mode: "0600"
  loop: "{{ mpp_passwords.results | default([]) }}"
  no_log: true
