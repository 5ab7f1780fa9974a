---
# Follows docs/how-to/upgrade.md. Sets mpp_new_version and mpp_needs_upgrade.
- name: Find the ACTIVE sites
  ansible.builtin.import_tasks: find_active_sites.yml

- name: Upload the package
  ansible.builtin.import_tasks: copy_package.yml

- name: Read the package's version
  mpp.cluster.command:
    cmd: dpkg-deb --field {{ mpp_cache_dir }}/mpp.deb Version
  register: mpp_package_version
  changed_when: false

# Comparing with the running process, not the installed package, also completes an interrupted run.
- name: Record whether the node needs the upgrade
  ansible.builtin.set_fact:
    mpp_new_version: "{{ mpp_package_version.stdout | replace('~', '-') }}"
    mpp_needs_upgrade: "{{ mpp_status.local.version != mpp_package_version.stdout | replace('~', '-') }}"

- name: Update the mpp schema with the new version
  when: mpp_is_admin_node and groups.mpp_nodes | map('extract', hostvars, 'mpp_needs_upgrade') | select | list != []
  block:
    - name: Delete the files of an interrupted run
      mpp.cluster.file:
        path: "{{ mpp_cache_dir }}/new"
        state: absent

    - name: Unpack the new version
      mpp.cluster.command:
        cmd: dpkg-deb --extract {{ mpp_cache_dir }}/mpp.deb {{ mpp_cache_dir }}/new
      changed_when: true

    - name: Prepare the servers
      ansible.builtin.import_tasks: prepare_servers.yml
      vars:
        mpp_environment:
          PATH: "{{ mpp_cache_dir }}/new/usr/bin:/usr/bin:/bin"

    - name: Delete the unpacked version
      mpp.cluster.file:
        path: "{{ mpp_cache_dir }}/new"
        state: absent
