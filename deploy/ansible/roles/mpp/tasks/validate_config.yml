---
# Validates the new files in a copy of /etc/mpp.
- name: Require a configuration that fits every host
  ansible.builtin.assert:
    that: "'site' not in lookup('file', mpp_config_dir ~ '/mpp.yml') | from_yaml"
    fail_msg: Remove the key "site" from {{ mpp_config_dir }}/mpp.yml. Each host names its site in /etc/mpp/site.
    quiet: true

- name: Validate the configuration in a staging directory
  check_mode: false
  block:
    - name: Delete the staging directory of an interrupted run
      mpp.cluster.file:
        path: "{{ mpp_staging_dir }}"
        state: absent
      changed_when: false

    - name: Create the staging directory
      mpp.cluster.command:
        cmd: cp -a /etc/mpp/. {{ mpp_staging_dir }}
      changed_when: false

    - name: Stage the configuration
      mpp.cluster.copy:
        src: "{{ mpp_config_dir }}/{{ item }}"
        dest: "{{ mpp_staging_dir }}/{{ item }}"
        mode: "0644"
      loop: "{{ mpp_existing_config_files }}"
      changed_when: false
      diff: false

    - name: Validate the staged configuration
      ansible.builtin.import_tasks: check_config.yml
      vars:
        mpp_checked_dir: "{{ mpp_staging_dir }}"

    - name: Delete the staging directory
      mpp.cluster.file:
        path: "{{ mpp_staging_dir }}"
        state: absent
      changed_when: false

- name: Require a valid configuration
  ansible.builtin.assert:
    that: mpp_validation.rc == 0
    fail_msg: "{{ mpp_validation.stdout_lines + mpp_validation.stderr_lines + ['No file was changed.'] }}"
    quiet: true
