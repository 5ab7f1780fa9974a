---
# Afterwards, mpp_node_service_config is the service's entry in the mpp.yml of this host's site.
- name: Read mpp.yml
  mpp.cluster.slurp:
    src: /etc/mpp/mpp.yml
  delegate_to: "{{ mpp_site_node }}"
  register: mpp_config_file
  no_log: true
