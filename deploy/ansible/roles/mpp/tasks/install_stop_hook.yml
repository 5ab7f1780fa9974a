---
# Makes a stop of the database's unit hand the ACTIVE role over first. Root runs these files, so they come from the
# control host. On a node, the package provides the hook.
- name: Create the directories for the stop hook
  mpp.cluster.file:
    path: "{{ item }}"
    state: directory
    mode: "0755"
  loop: [/usr/lib/mpp/bin, "{{ mpp_drop_in_dir }}"]

- name: Install the stop hook on a host without a node
  mpp.cluster.copy:
    src: mpp-stop-hook
    dest: /usr/lib/mpp/bin/mpp-stop-hook
    mode: "0755"
  when: not mpp_is_node

- name: Install the drop-in of the database's unit
  mpp.cluster.copy:
    content: "{{ lookup('file', 'database-unit.conf', rstrip=false) | replace('MPP_SERVER=\n', 'MPP_SERVER=' ~ mpp_host.server ~ '\n') }}"
    dest: "{{ mpp_drop_in_dir }}/mpp.conf"
    mode: "0644"

# Also after an interrupted run, so this does not depend on a change of the file.
- name: Reload systemd's units
  mpp.cluster.systemd:
    daemon_reload: true
  changed_when: false

- name: Test the stop hook and its login
  mpp.cluster.command:
    cmd: /usr/lib/mpp/bin/mpp-stop-hook --check {{ mpp_server_unit | quote }}
  changed_when: false
