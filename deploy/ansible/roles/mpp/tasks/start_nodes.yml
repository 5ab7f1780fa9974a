---
- name: Start the nodes that have run before
  mpp.cluster.systemd:
    name: mpp
    state: started
    enabled: true
  when: not mpp_is_new_node

# An interrupted installation may have started only some nodes.
- name: Require observe mode before the remaining nodes bootstrap
  ansible.builtin.import_tasks: await_status.yml
  when: mpp_new_nodes != [] and not mpp_is_new_node
  vars:
    mpp_goal: proof that the deployment is new
    mpp_condition: "{{ mpp_status.services | rejectattr('observed') | list == [] }}"
    mpp_patience_seconds: 15

- name: Start the new nodes
  when: mpp_is_new_node
  block:
    - name: Pass --bootstrap to the next start
      mpp.cluster.copy:
        content: "MPP_ONCE=--bootstrap\n"
        dest: /run/mpp.once
        mode: "0644"

    - name: Start the node in observe mode
      mpp.cluster.systemd:
        name: mpp
        state: restarted
        enabled: true

- name: Prevent another bootstrap
  mpp.cluster.file:
    path: "{{ item }}"
    state: absent
  loop: ["{{ mpp_bootstrap_marker }}", /run/mpp.once]
  when: mpp_is_new_node or mpp_found.marker
