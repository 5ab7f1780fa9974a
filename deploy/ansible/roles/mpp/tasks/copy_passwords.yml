---
# Copies the files in mpp_password_files from the admin node to this host. They are not stored on the control host.
# The paths must come from the control host, because root reads and writes them.
- name: Read the password files
  mpp.cluster.slurp:
    src: "{{ item }}"
  loop: "{{ mpp_password_files }}"
  delegate_to: "{{ mpp_admin_node }}"
  register: mpp_passwords
  no_log: true

- name: Write the password files
  mpp.cluster.copy:
    content: "{{ item.content | b64decode | string }}"
    dest: "{{ item.item }}"
    owner: mpp
    group: mpp
    mode: "0600"
  loop: "{{ mpp_passwords.results | default([]) }}"
  no_log: true
