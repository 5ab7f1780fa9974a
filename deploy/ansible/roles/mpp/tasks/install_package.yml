---
- name: Install the package
  ansible.builtin.apt:
    deb: "{{ mpp_cache_dir }}/mpp.deb"

# The apt module skips a package of the same version, even if its installation was interrupted.
- name: Complete an interrupted installation
  ansible.builtin.command: dpkg --force-confold --configure --pending
  register: mpp_dpkg
  changed_when: mpp_dpkg.stdout != ''
