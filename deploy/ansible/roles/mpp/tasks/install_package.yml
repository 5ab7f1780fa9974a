---
- name: Install the package
  mpp.cluster.apt:
    deb: "{{ mpp_cache_dir }}/mpp.deb"

# The apt module skips a package of the same version, even if its installation was interrupted.
- name: Complete an interrupted installation
  mpp.cluster.command:
    cmd: dpkg --force-confold --configure --pending
  register: mpp_dpkg
  changed_when: mpp_dpkg.stdout != ''
