---
- name: Create or update MPP's accounts and schema
  ansible.builtin.import_tasks: run_as_admin.yml
  vars:
    mpp_title: mpp mysql prepare
    mpp_command: mpp mysql prepare --all {{ mpp_prepare_options | map('quote') | join(' ') }} {{ '--dry-run' if ansible_check_mode else '' }}
    mpp_changed_when: "{{ mpp_result.stdout | default('') is search('steps done|updated MPP|DELIMITER') }}"
    mpp_exit_codes: "{{ [0, 1] if mpp_defers_failure | default(false) or mpp_allow_unprepared | bool else [0] }}"
