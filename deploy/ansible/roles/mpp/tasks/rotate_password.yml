---
# Follows docs/how-to/certificates-and-passwords.md#rotate-database-passwords.
- name: Read the node's configuration
  ansible.builtin.import_tasks: read_config.yml
  when: mpp_is_data_node

- name: Rotate the password
  when: mpp_is_data_node
  vars:
    mpp_account: "{{ 'replication-account' if mpp_rotate_replication | bool else 'mysql' }}"
    mpp_password_file: "{{ ['/etc/mpp', mpp_service_config[mpp_account]['password-file']] | path_join }}"
    mpp_account_options: --service {{ mpp_service }} {{ '--replication' if mpp_rotate_replication | bool else '' }}
    # Holds the modification time of the password file before the rotation, until the rotation is complete.
    mpp_rotation_marker: /etc/mpp/rotation-{{ mpp_service }}-{{ mpp_account }}
  block:
    - name: Require a password file
      ansible.builtin.assert:
        that: "'password-file' in mpp_service_config[mpp_account] | default({})"
        fail_msg: mpp.yml has no {{ mpp_account }}.password-file. Follow docs/how-to/certificates-and-passwords.md instead.
        quiet: true

    - name: Require that the node uses the same file
      ansible.builtin.assert:
        that: mpp_node_service_config[mpp_account]['password-file'] | default('') == mpp_service_config[mpp_account]['password-file']
        fail_msg: >-
          The node's mpp.yml and {{ mpp_config_dir }}/mpp.yml differ in {{ mpp_account }}.password-file. Run the
          playbook "configure" first.
        quiet: true

    - name: Add the new password
      when: mpp_is_admin_node
      block:
        - name: Inspect the password file
          mpp.cluster.stat:
            path: "{{ mpp_password_file }}"
            follow: true
            get_checksum: false
          register: mpp_password_stat

        - name: Mark the start of the rotation
          mpp.cluster.copy:
            content: "{{ mpp_password_stat.stat.mtime }}\n"
            dest: "{{ mpp_rotation_marker }}"
            force: false
            mode: "0600"

        - name: Read the marker
          mpp.cluster.slurp:
            src: "{{ mpp_rotation_marker }}"
          register: mpp_rotation

        # If the file has changed since the marker was written, an interrupted run has already added the password.
        - name: Make the servers accept both passwords
          ansible.builtin.import_tasks: run_as_admin.yml
          when: mpp_rotation.content | b64decode | float == mpp_password_stat.stat.mtime
          vars:
            mpp_title: mpp mysql rotate-password
            mpp_command: mpp mysql rotate-password {{ mpp_account_options }}

    - name: Copy the new password
      ansible.builtin.import_tasks: copy_passwords.yml
      when: not mpp_is_admin_node
      vars:
        mpp_password_files: "{{ [mpp_password_file] if mpp_is_data_node else [] }}"

    - name: Revoke the old password
      when: mpp_is_admin_node
      block:
        - name: Make the servers accept only the new password
          ansible.builtin.import_tasks: run_as_admin.yml
          vars:
            mpp_title: mpp mysql rotate-password --finish
            mpp_command: mpp mysql rotate-password --finish {{ mpp_account_options }}

        - name: Mark the rotation as complete
          mpp.cluster.file:
            path: "{{ mpp_rotation_marker }}"
            state: absent
