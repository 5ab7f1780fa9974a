---
# Runs mpp init on this node. The passwords stay here, and the other files go to the control host. The bundles'
# certificates and CA are discarded, because the real CA's key must never be on a node.
- name: Check the name of the witness
  ansible.builtin.assert:
    that: mpp_node_hosts | map(attribute='site') | difference(mpp_data_sites + ['witness']) | length == 0
    fail_msg: Set mpp_site to "witness" for the node whose site has no servers.
    quiet: true

- name: Delete the bundles of an interrupted run
  ansible.builtin.file:
    path: "{{ mpp_run_dir }}"
    state: absent

- name: Create the directory for the bundles
  ansible.builtin.file:
    path: "{{ mpp_run_dir }}"
    state: directory
    mode: "0700"

- name: Stage the replication password
  ansible.builtin.copy:
    content: "{{ mpp_replication_password }}\n"
    dest: "{{ mpp_run_dir }}/replication-password"
    mode: "0600"
  when: mpp_replication_password is defined
  no_log: true

- name: Discover the servers
  ansible.builtin.import_tasks: run_as_admin.yml
  vars:
    mpp_title: mpp init
    mpp_command: >-
      mpp init --out {{ mpp_run_dir }} --deployment {{ mpp_deployment }} --service {{ mpp_service }}
      {% for host in mpp_server_hosts %} --from {{ host.server }} {% endfor %}
      {% for node in mpp_node_hosts %}
      {% if node.site in mpp_data_sites %}
      --site {{ node.site }}={{ mpp_server_hosts | selectattr('site', '==', node.site) | map(attribute='address') | unique | join(',') }}
      --node-address {{ node.site }}={{ node.address }}
      {% else %} --witness {{ node.address }} {% endif %}
      {% endfor %}
      {% if mpp_replication_password is defined %} --replication-password-file {{ mpp_run_dir }}/replication-password {% endif %}
      {{ mpp_init_options | map('quote') | join(' ') }}
    # Status 1 means that the servers need changes, most of which mpp mysql prepare makes.
    mpp_exit_codes: [0, 1]

- name: List the generated files
  ansible.builtin.find:
    paths: "{{ mpp_run_dir }}/hosts"
    recurse: true
  register: mpp_bundles

- name: Keep the generated files
  vars:
    mpp_bundle: "{{ mpp_run_dir }}/hosts/{{ mpp_site }}"
    mpp_generated: "{{ mpp_bundles.files | default([]) | map(attribute='path') | list }}"
  block:
    - name: Install the passwords
      ansible.builtin.copy:
        remote_src: true
        src: "{{ item }}"
        dest: /etc/mpp/secrets/{{ item | basename }}
        owner: mpp
        group: mpp
        mode: "0600"
      loop: "{{ mpp_generated | select('match', mpp_bundle ~ '/secrets/') | list }}"
      no_log: true

    # mpp.yml is last, because its presence marks this step as complete.
    - name: Fetch the my.cnf fragments and the configuration
      ansible.builtin.fetch:
        src: "{{ item }}"
        dest: "{{ mpp_config_dir }}/{{ item | regex_replace('^.*?/hosts/[^/]+/', '') }}"
        flat: true
      loop: >-
        {{ mpp_generated | select('search', '[.]cnf$') | list
           + [mpp_bundle ~ '/known-servers', mpp_bundle ~ '/tls/server-ca.pem', mpp_bundle ~ '/mpp.yml']
           | select('in', mpp_generated) | list }}

- name: Delete the bundles
  ansible.builtin.file:
    path: "{{ mpp_run_dir }}"
    state: absent
