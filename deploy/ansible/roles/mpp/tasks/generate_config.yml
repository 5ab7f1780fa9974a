---
# Runs mpp init on this node. The passwords stay here, and the other files go to the control host. The bundles'
# certificates and CA are discarded, because the real CA's key must never be on a node.
# This node chooses the contents of the files, but their names come from the inventory.
- name: Check the name of the witness
  ansible.builtin.assert:
    that: mpp_node_hosts | map(attribute='site') | difference(mpp_data_sites + ['witness']) | length == 0
    fail_msg: Set mpp_site to "witness" for the node whose site has no servers.
    quiet: true

- name: Delete the bundles of an interrupted run
  mpp.cluster.file:
    path: "{{ mpp_run_dir }}"
    state: absent

- name: Create the directory for the bundles
  mpp.cluster.file:
    path: "{{ mpp_run_dir }}"
    state: directory
    mode: "0700"

- name: Stage the replication password
  mpp.cluster.copy:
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
  mpp.cluster.find:
    paths: "{{ mpp_run_dir }}/hosts"
    recurse: true
  register: mpp_bundles

- name: Keep the generated files
  vars:
    mpp_bundle: "{{ mpp_run_dir }}/hosts/{{ mpp_site }}"
    mpp_generated: "{{ mpp_bundles.files | default([]) | map(attribute='path') | list }}"
    # Pairs of a site and a path within that site's bundle.
    mpp_fragments: >-
      {{ mpp_server_hosts | map(attribute='site') | zip(mpp_fragment_dirs | map('regex_replace', '$', '/zz-mpp.cnf')) | list
         + mpp_server_hosts | map(attribute='site') | zip(mpp_fragment_dirs | map('regex_replace', '$', '/zz-mpp-after-adoption.cnf')) | list }}
    mpp_fragment_dirs: "{{ mpp_server_hosts | map(attribute='fragment_dir') | list }}"
    mpp_shared_files: "{{ [mpp_site] | product(['known-servers', 'tls/server-ca.pem', 'mpp.yml']) | list }}"
  block:
    - name: Install the passwords
      mpp.cluster.copy:
        remote_src: true
        src: "{{ item }}"
        dest: /etc/mpp/secrets/{{ item | basename }}
        owner: mpp
        group: mpp
        mode: "0600"
      loop: "{{ mpp_generated | select('match', mpp_bundle ~ '/secrets/') | list }}"
      no_log: true

    # mpp.yml is last, because its presence marks this step as complete.
    - name: Read the my.cnf fragments and the configuration
      mpp.cluster.slurp:
        src: "{{ mpp_run_dir }}/hosts/{{ item[0] }}/{{ item[1] }}"
      loop: "{{ mpp_fragments + mpp_shared_files }}"
      when: mpp_run_dir ~ '/hosts/' ~ item[0] ~ '/' ~ item[1] in mpp_generated
      register: mpp_read

    - name: Create the directories on the control host
      mpp.cluster.file:
        path: "{{ mpp_config_dir }}/{{ item }}"
        state: directory
        mode: u+rwx
      loop: "{{ mpp_read.results | selectattr('content', 'defined') | map(attribute='item.1') | map('dirname') | unique | list }}"
      delegate_to: localhost
      become: false

    - name: Write the files on the control host
      mpp.cluster.copy:
        content: "{{ item.content | b64decode | string }}"
        dest: "{{ mpp_config_dir }}/{{ item.item[1] }}"
        mode: u+rw
      loop: "{{ mpp_read.results | selectattr('content', 'defined') | list }}"
      loop_control:
        label: "{{ item.item[1] }}"
      delegate_to: localhost
      become: false
      diff: false

- name: Delete the bundles
  mpp.cluster.file:
    path: "{{ mpp_run_dir }}"
    state: absent
