---
# With mpp_is_monitoring_only, this creates only the monitoring account.
- name: Create or update MPP's accounts and schema
  ansible.builtin.import_tasks: run_as_admin.yml
  vars:
    mpp_title: mpp mysql prepare
    mpp_command: >-
      mpp mysql prepare --all --no-next-steps
      {{ '--monitoring-only' if mpp_is_monitoring_only | bool else mpp_prepare_options | map('quote') | join(' ') }}
    mpp_changed_when: "{{ mpp_result.stdout | default('') is search('Changed [1-9]') }}"
    mpp_exit_codes: "{{ [0, 1] if mpp_allow_unprepared | bool else [0] }}"
    mpp_hides_output: true

# The findings about startup options last until the server restarts with the fragment that the playbook installs.
- name: Show the result of mpp mysql prepare
  ansible.builtin.debug:
    msg: "{{ mpp_result.stdout_lines | map('regex_replace', '(READ_ONLY_AT_BOOT|SKIP_[A-Z]+_START)(, )?', '') | reject('search', 'findings: $') | map('regex_replace', ', $', '') | list }}"
