---
# Optional variables. examples/inventory.yml shows the required ones.

# The IP address of a host's node and server, as in mpp.yml.
mpp_address: "{{ ansible_host | default(inventory_hostname) }}"
mpp_server_port: 3306

# mpp_region, which has no default, names the region of a host's site (docs/how-to/regions.md).

# The administrative database account. Its password is mpp_admin_password.
mpp_admin_user: root

# Directories on the control host. The configuration directory contains no passwords or keys.
mpp_config_dir: "{{ ansible_inventory_sources[0] | dirname }}/mpp"
mpp_ca_dir: "{{ '~/mpp-ca' | expanduser }}"
# The files that are copied from mpp_config_dir to /etc/mpp if they exist, in this order.
mpp_config_files: [known-servers, tls/server-ca.pem, mpp.yml]

# The deployment name, which cannot be changed after the installation.
mpp_deployment: mysql
mpp_certificate_days: 365

# Further options for mpp init, mpp mysql prepare and mpp server add. A file name refers to the first node whose site
# has servers.
mpp_init_options: []
mpp_prepare_options: []
mpp_add_options: []

# Continue although mpp mysql prepare reports a server as not ready, such as a primary that still needs a restart.
mpp_allow_unprepared: false
# Leave a new deployment in observe mode, and create only a monitoring account on the servers.
mpp_observe_only: false
# With false, the playbook "configure" only validates and copies the files.
mpp_reload: true
# Rotate the password of the replication account instead of that of MPP's account.
mpp_rotate_replication: false
# Make the playbook "restart_servers" reboot all hosts, and wait this long for each.
mpp_reboot: false
mpp_reboot_seconds: 900
# Without this, the playbook "uninstall" only shows what it would do.
mpp_confirm_uninstall: false
# The site or HOST:PORT to switch over to. By default, a standby at the ACTIVE site is preferred.
mpp_switchover_to: ""

# The reason that MPP records in its journal.
mpp_reason: Ansible
# How long to wait for the status OK after a step. It must exceed the service's hold-down.
mpp_wait_seconds: 300
