---
# Two sites and a witness. See docs/how-to/ansible.md.
all:
  hosts:
    # If ansible_host is a host name, also set mpp_address to the host's IP address.
    db1: {ansible_host: 10.1.0.1, mpp_site: site1}
    db2: {ansible_host: 10.2.0.1, mpp_site: site2}
    arbiter: {ansible_host: 10.3.0.1, mpp_site: witness}
  children:
    # The hosts that run an MPP node, one per site.
    mpp_nodes:
      hosts: {db1: null, db2: null, arbiter: null}
    # The hosts that run a database server, starting with the current primary.
    mpp_servers:
      hosts: {db1: null, db2: null}
  vars:
    # The SSH account. Any other account needs sudo.
    ansible_user: root
    mpp_package: /root/mpp_0.2.0_amd64.deb
    mpp_service: db.example.com
    # For MySQL, usually mysql and /etc/mysql/mysql.conf.d.
    mpp_server_unit: mariadb
    # The directory in the last !includedir line of my.cnf.
    mpp_server_option_dir: /etc/mysql/mariadb.conf.d
    mpp_admin_user: root
    mpp_init_options:
      # Two public DNS resolvers, with which a site detects that it is isolated.
      - --checkpoint=external:dns:9.9.9.9:default
      - --checkpoint=external:dns:1.1.1.1:default
      # The CA of the servers' certificates, on db1. For self-signed certificates, use --accept-new instead.
      - --server-ca=/etc/mysql/ca.pem
    # Keep mpp_admin_password and mpp_replication_password in Ansible Vault.
