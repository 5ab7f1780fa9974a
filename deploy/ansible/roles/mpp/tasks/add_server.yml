---
# Follows docs/how-to/servers.md#add-a-database-server for the host mpp_new_server.
- name: Require a managed service
  ansible.builtin.import_tasks: await_status.yml
  when: mpp_is_admin_node
  vars:
    mpp_goal: a service that is not in observe mode
    mpp_condition: "{{ not mpp_service_status.observed }}"
    mpp_patience_seconds: 6

- name: Trust the new server's certificate
  ansible.builtin.include_tasks: trust_new_server.yml
  when:
    - mpp_is_admin_node and '--accept-new' in mpp_add_options
    # The file has no entries if the servers use a CA, or no TLS.
    - (mpp_config_dir ~ '/known-servers') is file and lookup('file', mpp_config_dir ~ '/known-servers') is search('(?m)^[^#]*:')

- name: Let the command contact the other nodes
  ansible.builtin.include_tasks: issue_operator_certificate.yml
  when: mpp_is_admin_node

# The nodes ignore the file until mpp server add reloads them.
- name: Give the nodes the new configuration
  when: mpp_is_node
  block:
    - name: Validate the configuration on every node
      ansible.builtin.import_tasks: validate_config.yml

    - name: Install the configuration
      ansible.builtin.import_tasks: copy_config.yml
      vars:
        mpp_destination: /etc/mpp

- name: Rehearse the addition
  when: mpp_is_admin_node
  block:
    - name: Ask for the plan
      ansible.builtin.import_tasks: run_as_admin.yml
      vars:
        mpp_title: mpp server add --dry-run
        mpp_command: "{{ mpp_add_command }} --dry-run"
        mpp_changed_when: false
        mpp_exit_codes: [0, 1, 2, 3]
        mpp_hides_output: true

    - name: Record the problems of the new server
      vars:
        mpp_output: "{{ mpp_result.stdout }}\n{{ mpp_result.stderr }}"
        mpp_needs_consent: "{{ 'after confirmation' in mpp_result.stdout }}"
        mpp_advice: >-
          {{ 'To delete the data on this server, add --overwrite to mpp_add_options.' if mpp_needs_consent
             else 'mpp server add has refused. Its options belong in mpp_add_options.' }}
        mpp_problem: "mpp_new_server: {{ mpp_advice }}\n{{ mpp_output | trim }}"
      ansible.builtin.set_fact:
        mpp_is_refused: "{{ mpp_result.rc != 0 or mpp_needs_consent }}"
        mpp_problems: "{{ [mpp_problem] if mpp_result.rc != 0 or mpp_needs_consent else [] }}"

- name: Restore the nodes' configuration
  ansible.builtin.import_tasks: restore_config.yml
  when: hostvars[mpp_admin_node].mpp_is_refused

- name: Delete the operator certificate
  mpp.cluster.file:
    path: "{{ mpp_run_dir }}"
    state: absent
  changed_when: false
  when: mpp_is_admin_node and mpp_is_refused

- name: Report the problems of the new server
  ansible.builtin.import_tasks: report_problems.yml

- name: Install MPP's package, for the stop hook
  when: not mpp_found.package
  block:
    - name: Upload the package
      ansible.builtin.import_tasks: copy_package.yml

    - name: Install the uploaded package
      ansible.builtin.import_tasks: install_package.yml

- name: Add the server
  when: mpp_is_admin_node
  block:
    - name: Copy the data and start replication
      ansible.builtin.import_tasks: run_as_admin.yml
      vars:
        mpp_title: mpp server add
        mpp_command: "{{ mpp_add_command }}"
        mpp_changed_when: "{{ 'is already in the pool' not in mpp_result.stdout | default('') }}"
        # A server that is in the pool but not ready needs its fragments too.
        mpp_exit_codes: "{{ [0, 1] if 'is in the pool but not ready' in mpp_result.stderr | default('') else [0] }}"
        mpp_hides_output: true

    - name: Delete the operator certificate
      mpp.cluster.file:
        path: "{{ mpp_run_dir }}"
        state: absent
      changed_when: false

    - name: Read the new server's my.cnf fragments
      mpp.cluster.slurp:
        src: /etc/mpp/{{ hostvars[mpp_new_server].mpp_host.fragment_dir }}/{{ item }}
      loop: [zz-mpp.cnf, zz-mpp-after-adoption.cnf]
      when: (mpp_config_dir ~ '/' ~ hostvars[mpp_new_server].mpp_host.fragment_dir ~ '/' ~ item) is not exists
      register: mpp_read

    - name: Create their directory on the control host
      mpp.cluster.file:
        path: "{{ mpp_config_dir }}/{{ hostvars[mpp_new_server].mpp_host.fragment_dir }}"
        state: directory
        mode: u+rwx
      delegate_to: localhost
      become: false

    - name: Write the fragments on the control host
      mpp.cluster.copy:
        content: "{{ item.content | b64decode | string }}"
        dest: "{{ mpp_config_dir }}/{{ hostvars[mpp_new_server].mpp_host.fragment_dir }}/{{ item.item }}"
        mode: u+rw
      loop: "{{ mpp_read.results | selectattr('content', 'defined') | list }}"
      loop_control:
        label: "{{ item.item }}"
      delegate_to: localhost
      become: false

- name: Let MPP choose the semi-sync replica among three or more servers
  vars:
    mpp_fragment: "{{ mpp_config_dir }}/{{ mpp_host.fragment_dir }}/zz-mpp.cnf"
  mpp.cluster.copy:
    content: "{{ lookup('file', mpp_fragment, rstrip=false) | regex_replace('(?m)^(loose-)?rpl_semi_sync_(slave|replica)_enabled=.*\\n', '') }}"
    dest: "{{ mpp_fragment }}"
    mode: u+rw
  delegate_to: localhost
  become: false
  when: mpp_is_server and groups.mpp_servers | length > 2 and mpp_fragment is file

# mpp config install does this only on a host that has mpp.yml.
- name: Delete that setting on the hosts without a node
  mpp.cluster.command:
    argv:
      - sh
      - -c
      - grep -sE "$0" "$1" || exit 0; sed -i -E "/$0/d" "$1"
      - ^(loose-)?rpl_semi_sync_(slave|replica)_enabled=
      - "{{ mpp_host.option_dir }}/zz-mpp.cnf"
  register: mpp_deleted
  changed_when: mpp_deleted.stdout != ''
  when: mpp_is_server and not mpp_is_node and groups.mpp_servers | length > 2

- name: Copy the my.cnf fragments
  ansible.builtin.import_tasks: copy_fragments.yml

- name: Install the my.cnf fragments and the stop hook
  ansible.builtin.include_tasks: install_files.yml
  when: mpp_is_server
  vars:
    mpp_is_service_managed: true

- name: Verify the addition
  when: mpp_is_admin_node
  block:
    - name: Require that the server is ready
      ansible.builtin.assert:
        that: mpp_result.rc == 0
        fail_msg: "{{ mpp_result.stderr_lines + [''] }}"
        quiet: true

    - name: Wait for the final status
      ansible.builtin.import_tasks: await_status.yml

    - name: Show whether a failover would succeed
      ansible.builtin.import_tasks: show_readiness.yml
