---
# Issues a certificate for this host's site on the control host, and installs it if the node's CA has signed it.
- name: Create a temporary directory on the control host
  mpp.cluster.tempfile:
    state: directory
    prefix: mpp-
  delegate_to: localhost
  become: false
  register: mpp_issued

- name: Issue the site's certificate
  mpp.cluster.command:
    cmd: >-
      mpp certs issue {{ mpp_ca_dir | quote }} --site {{ mpp_site }} --address {{ mpp_host.address }}
      --days {{ mpp_certificate_days }} --out {{ mpp_issued.path | quote }}
  delegate_to: localhost
  become: false
  changed_when: true

- name: Stage the key and the certificate
  mpp.cluster.copy:
    src: "{{ mpp_issued.path }}/"
    dest: "{{ mpp_run_dir }}/"
    mode: "0600"
    directory_mode: "0700"
  no_log: true

- name: Delete the key from the control host
  mpp.cluster.file:
    path: "{{ mpp_issued.path }}"
    state: absent
  delegate_to: localhost
  become: false

- name: Check the certificate against the node's CA
  mpp.cluster.command:
    cmd: mpp certs check --ca /etc/mpp/tls/ca.crt {{ mpp_run_dir }}/{{ mpp_site }}.crt
  changed_when: false

# A running node keeps its previous certificate until both files match.
- name: Install the key and the certificate
  mpp.cluster.copy:
    remote_src: true
    src: "{{ mpp_run_dir }}/{{ mpp_site }}.{{ item.extension }}"
    dest: /etc/mpp/tls/{{ mpp_site }}.{{ item.extension }}
    owner: "{{ item.owner }}"
    group: mpp
    mode: "{{ item.mode }}"
  loop:
    - {extension: key, owner: mpp, mode: "0600"}
    - {extension: crt, owner: root, mode: "0644"}
  diff: false

- name: Delete the staged key
  mpp.cluster.file:
    path: "{{ mpp_run_dir }}"
    state: absent
