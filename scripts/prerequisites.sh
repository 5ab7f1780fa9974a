# shellcheck shell=bash
# Installs what `./mpp demo` and `./mpp test` need. Sourced by ./mpp, after find-jdk.sh.
#
# The require_* functions collect what is missing. install_missing prints that plan and carries it out.
# MPP_INSTALL=yes uses sudo without asking, as does CI=true. MPP_INSTALL=no installs nothing.

tool_cache=${XDG_CACHE_HOME:-${HOME:-/nonexistent}/.cache}/mpp
cached_mysql=$tool_cache/mysql-8.4
apt_get_script=$(cd "${BASH_SOURCE[0]%/*}" && pwd)/apt-get-when-unlocked.sh
system_packages=()
# Services that Debian would enable with those packages. The tests start their own instances.
unwanted_services=()
# Each entry is a directory name in the cache, followed by conda-forge packages.
conda_environments=()
needs_haproxy_3=
needs_mariadb_plugins=

has_program() {
  PATH=$PATH:/usr/sbin:/sbin:/usr/libexec:/usr/local/sbin:/usr/local/mysql/bin command -v "$1" >/dev/null
}

has_micromamba() {
  command -v micromamba >/dev/null
}

package_manager=
if command -v apt-get >/dev/null; then
  package_manager=apt
elif command -v dnf >/dev/null; then
  package_manager=dnf
fi

# fail LINE...: prints the lines and exits with the status for "could not start".
fail() {
  printf '%s\n' "$@" >&2
  exit 2
}

is_sudo_approved() {
  [[ ${MPP_INSTALL:-} == yes || ${CI:-} == true ]]
}

can_install_system_packages() {
  [[ -n $package_manager ]] || return 1
  ((EUID == 0)) || { has_program sudo && { [[ -t 0 ]] || is_sudo_approved; }; }
}

# add_package APT_PACKAGE DNF_PACKAGE [SERVICE]
add_package() {
  local package=$1
  [[ $package_manager != dnf ]] || package=$2
  [[ " ${system_packages[*]} " == *" $package "* ]] || system_packages+=("$package")
  [[ -z ${3:-} ]] || unwanted_services+=("$3")
}

# require_program PROGRAM APT_PACKAGE DNF_PACKAGE [SERVICE]
require_program() {
  has_program "$1" || add_package "${@:2}"
}

# Maven is installed together with the JDK. If only Maven is missing, ./mvnw downloads it.
require_build_tools() {
  require_program tar tar tar
  require_program gzip gzip gzip
  require_program find findutils findutils
  if find_jdk 2>/dev/null; then
    return
  elif has_micromamba; then
    conda_environments+=("jdk-25 openjdk=25 maven=3.9")
  elif [[ -z $package_manager ]] || grep -qsE '^1[0-2]\.' /etc/debian_version; then
    find_jdk || fail "This system has no JDK 25 package. With micromamba on the PATH, ./mpp installs the JDK itself."
  else
    add_package openjdk-25-jdk-headless java-25-openjdk-devel
    require_program mvn maven maven
  fi
}

require_cached_mysql() {
  [[ -e $cached_mysql/complete ]] || conda_environments+=("${cached_mysql##*/} mysql-server=8.4 mysql-client=8.4")
}

require_mariadb() {
  require_program mariadbd mariadb-server-core mariadb-server
  require_program mariadb-dump mariadb-client mariadb
}

# The demo and the default tests need one server and prefer MariaDB. conda-forge has no MariaDB server, so a user who is
# not root gets MySQL from there.
require_any_server() {
  if has_program mariadbd; then
    return
  elif [[ -e $cached_mysql/complete ]] || { has_micromamba && [[ $EUID != 0 || -z $package_manager ]]; }; then
    require_cached_mysql
  elif ! has_program mysqld; then # MariaDB's packages would replace an installed MySQL
    require_mariadb
  fi
}

require_demo_server() {
  local planned=${#system_packages[@]}
  require_any_server
  # The commands that the demo suggests use dig, which alone is no reason to ask for root privileges.
  ((${#system_packages[@]} == planned)) || require_program dig bind9-dnsutils bind-utils
}

# Prints the base directory of the MySQL server for the demo, or nothing if the demo uses MariaDB.
demo_mysql_directory() {
  local program
  if has_program mariadbd; then
    return
  elif [[ -e $cached_mysql/complete ]]; then
    echo "$cached_mysql"
  elif program=$(PATH=$PATH:/usr/sbin:/usr/libexec:/usr/local/mysql/bin command -v mysqld); then
    echo "${program%/*/mysqld}"
  fi
}

require_test_mysql() {
  local remedy="micromamba create -p DIR -c conda-forge mysql-server=8.4 && ./mpp test --part NAME -Dmpp.mysql.base=DIR"
  if [[ -e $cached_mysql/complete ]] || has_micromamba; then
    require_cached_mysql
  elif [[ $(mysqld --version 2>/dev/null || echo MariaDB) != *MariaDB* ]]; then
    return
  elif [[ ${CI:-} == true ]]; then
    fail "CI=true requires MySQL, which cannot be installed beside MariaDB without micromamba." \
      "Put micromamba on the PATH, or run: $remedy"
  else
    echo "The MySQL tests will be skipped. To include them, put micromamba on the PATH." >&2
  fi
}

# For deployments in network namespaces.
require_network_tools() {
  require_program setpriv util-linux util-linux
  require_program ps procps procps-ng
  require_program openssl openssl openssl
  require_program ip iproute2 iproute
  require_program nft nftables nftables
}

require_test_tools() {
  require_mariadb
  require_network_tools
  compgen -G "/usr/lib*/galera*/libgalera_smm.so" >/dev/null || add_package galera-4 galera
  compgen -G "/usr/lib*/faketime" >/dev/null || compgen -G "/usr/lib/*/faketime" >/dev/null ||
    add_package libfaketime libfaketime
  require_program mariadb-backup mariadb-backup mariadb-backup
  require_mariadb_plugins
  require_program ssh openssh-client openssh-clients
  require_program sshd openssh-server openssh-server ssh
  require_program ansible-playbook ansible-core ansible-core
  require_program curl curl curl
  require_program mkfs.ext4 e2fsprogs e2fsprogs
  require_program haproxy haproxy haproxy haproxy
  require_program sysbench sysbench sysbench
  /usr/bin/python3 -c 'import pymysql' 2>/dev/null || add_package python3-pymysql python3-PyMySQL
  require_program keepalived keepalived keepalived keepalived
  require_program named bind9 bind named
  require_program dig bind9-dnsutils bind-utils
  require_program dnssec-verify bind9-utils bind-dnssec-utils
  require_program knotd knot knot knot
  require_program kdig knot-dnsutils knot-utils
  require_program nsd nsd nsd nsd
  require_program unbound unbound unbound unbound
  require_program dnsmasq dnsmasq-base dnsmasq
  require_program dnsperf dnsperf dnsperf
  require_program ldns-verify-zone ldnsutils ldns-utils
  require_program pdns_server pdns-server pdns pdns
  require_program pdns_server pdns-backend-sqlite3 pdns-backend-sqlite
  require_program prometheus prometheus golang-github-prometheus prometheus
  require_program sqlite3 sqlite3 sqlite
  require_program shellcheck shellcheck ShellCheck
  require_program spin spin spin
  require_program gcc gcc gcc
  [[ -e /usr/include/stdio.h ]] || add_package libc6-dev glibc-devel
  require_publisher_targets
}

# The applications that ApplicationsIT runs. Only Debian is known to have a package of the Zabbix server.
require_applications() {
  if grep -qs '^ID=debian' /etc/os-release; then
    require_program zabbix_server zabbix-server-mysql zabbix-server-mysql zabbix-server
  elif ! has_program zabbix_server; then
    echo "The applications will run without Zabbix, which this system has not installed." >&2
  fi
  require_program php php-cli php-cli
  php -m 2>/dev/null | grep -x mysqli >/dev/null || add_package php-mysql php-mysqlnd
  if ! /usr/bin/python3 -c 'import sqlalchemy, pymysql, cryptography' 2>/dev/null; then
    add_package python3-sqlalchemy python3-sqlalchemy
    add_package python3-pymysql python3-PyMySQL
    add_package python3-cryptography python3-cryptography
  fi
}

# Debian has the plugins in mariadb-server, which would also create a database and a system service.
require_mariadb_plugins() {
  if [[ $package_manager == apt && ! -e /usr/lib/mysql/plugin/server_audit.so &&
    ! -e $tool_cache/mariadb-plugins/usr/lib/mysql/plugin/server_audit.so ]]; then
    needs_mariadb_plugins=yes
  fi
}

# Unpacks only the plugins of mariadb-server into the cache. Private package lists make root privileges unnecessary.
install_mariadb_plugins() (
  local directory=$tool_cache/mariadb-plugins work options
  work=$(mktemp -d) && cd "$work" || exit
  trap 'rm -rf "$work"' EXIT
  mkdir -p lists/partial "$directory" || exit
  options=(-qq -o "Dir::State::Lists=$work/lists" -o "Dir::Cache=$work" -o "APT::Sandbox::User=$(id -un)")
  # An unreachable third-party repository fails the update, but need not stop the download.
  apt-get "${options[@]}" update
  apt-get "${options[@]}" download mariadb-server &&
    dpkg-deb --fsys-tarfile mariadb-server_*.deb |
    tar -x -C "$directory" --exclude='auth_pam*' ./usr/lib/mysql/plugin
)

# The tests look for these programs in the cache and then on the PATH; see RoutingPrograms.
require_publisher_targets() {
  if [[ -e $tool_cache/discovery/complete ]]; then
    :
  elif has_micromamba; then
    conda_environments+=("discovery consul etcd valkey-server")
  else
    require_program etcd etcd-server etcd etcd
    require_program etcdctl etcd-client etcd
    has_program valkey-server || require_program redis-server redis-server redis
    has_program consul || echo "The Consul tests need consul or micromamba on the PATH." >&2
  fi
  if [[ ! -x $tool_cache/haproxy-3/bin/haproxy ]] && grep -qs '^12\.' /etc/debian_version; then
    needs_haproxy_3=yes
  fi
}

# Debian 12 has HAProxy 2.6, which cannot hold connections. This unpacks Debian 13's HAProxy and its libraries into
# the cache. It uses the system's mirror with private package lists, so the system's packages do not change.
install_haproxy_3() (
  local directory=$tool_cache/haproxy-3 mirror work options package loader
  # shellcheck disable=SC2016 # apt expands the field name
  mirror=$(apt-get indextargets --no-release-info --format '$(REPO_URI)' 'Release: bookworm' 'Component: main' |
    grep '/debian/$' | sed -n 1p) || exit
  work=$(mktemp -d) && cd "$work" || exit
  trap 'rm -rf "$work"' EXIT
  mkdir -p lists/partial archives/partial "$directory/bin" && touch status || exit
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror trixie main" >sources.list
  options=(-qq -o "Dir::Etc::SourceList=$work/sources.list" -o Dir::Etc::SourceParts=- -o "Dir::State=$work"
    -o "Dir::State::Status=$work/status" -o "Dir::Cache=$work" -o "APT::Sandbox::User=$(id -un)")
  apt-get "${options[@]}" update &&
    apt-get "${options[@]}" install -y --download-only --no-install-recommends haproxy || exit
  for package in archives/*.deb; do
    dpkg-deb -x "$package" "$directory/root" || exit
  done
  loader=("$directory"/root/usr/lib/*-linux-gnu/ld-linux*)
  printf '#!/usr/bin/env bash\nexec %q --library-path %q %q "$@"\n' \
    "${loader[0]}" "${loader[0]%/*}" "$directory/root/usr/sbin/haproxy" >"$directory/bin/haproxy"
  chmod +x "$directory/bin/haproxy"
)

# Prints the shell command that installs the missing system packages when root runs it.
system_install_command() {
  local apt_get=${apt_get_script@Q}
  if [[ $package_manager == dnf ]]; then
    echo "dnf install -y ${system_packages[*]}"
    return
  fi
  # An unreachable third-party repository fails the update, but need not stop the installation.
  # SYSTEMD_OFFLINE keeps Debian from starting five name servers that compete for port 53.
  printf '%s' "$apt_get -qq update; DEBIAN_FRONTEND=noninteractive SYSTEMD_OFFLINE=1" \
    " $apt_get -qq install -y --no-install-recommends --no-remove ${system_packages[*]}"
  if ((${#unwanted_services[@]} > 0)) && [[ -d /run/systemd/system ]]; then
    printf '%s' " && systemctl disable --now ${unwanted_services[*]}"
  fi
}

install_system_packages() {
  local command remedy answer sudo=()
  [[ -n $package_manager ]] ||
    fail "Neither apt nor dnf was found. Install your system's equivalents of: ${system_packages[*]}"
  command=$(system_install_command)
  remedy=("Run this command as root, then try again:" "  $command"
    "To continue without these packages, set MPP_INSTALL=no.")
  can_install_system_packages || fail "Installing packages requires root, or sudo on a terminal." "${remedy[@]}"
  if ((EUID != 0)); then
    sudo=(sudo)
    [[ -t 0 ]] || sudo+=(-n)
    if ! is_sudo_approved; then
      read -r -p "Install the $package_manager packages with sudo? [y/N] " answer || true
      [[ $answer == [yY]* ]] || fail "Nothing was installed." "${remedy[@]}"
    fi
  fi
  "${sudo[@]}" sh -c "$command" </dev/null >&2 || fail "The packages could not be installed." "${remedy[@]}"
}

# install_conda_environment NAME PACKAGE...
install_conda_environment() {
  local directory=$tool_cache/$1
  local command=(micromamba create -y -q -p "$directory" --override-channels -c conda-forge "${@:2}")
  "${command[@]}" </dev/null >&2 ||
    fail "micromamba could not install ${*:2}. Run this command, then try again:" "  ${command[*]}"
  touch "$directory/complete"
}

install_missing() {
  local environment
  [[ ${MPP_INSTALL:-} != no ]] || return 0
  ((${#system_packages[@]} + ${#conda_environments[@]} + ${#needs_haproxy_3} + ${#needs_mariadb_plugins} > 0)) ||
    return 0
  echo "MPP needs to install:" >&2
  ((${#system_packages[@]} == 0)) || echo "  with ${package_manager:-the package manager}: ${system_packages[*]}" >&2
  for environment in "${conda_environments[@]}"; do
    echo "  with micromamba, into $tool_cache/${environment%% *}: ${environment#* }" >&2
  done
  [[ -z $needs_haproxy_3 ]] || echo "  from Debian 13, unpacked into $tool_cache/haproxy-3: haproxy" >&2
  [[ -z $needs_mariadb_plugins ]] || echo "  unpacked into $tool_cache/mariadb-plugins: mariadb-server's plugins" >&2
  ((${#system_packages[@]} == 0)) || install_system_packages
  [[ -z $needs_mariadb_plugins ]] || install_mariadb_plugins </dev/null >&2 ||
    fail "MariaDB's plugins could not be downloaded. To continue without them, set MPP_INSTALL=no."
  [[ -z $needs_haproxy_3 ]] || install_haproxy_3 </dev/null >&2 ||
    fail "HAProxy 3 could not be downloaded. To continue without it, set MPP_INSTALL=no."
  for environment in "${conda_environments[@]}"; do
    # shellcheck disable=SC2086 # an entry is a list of words
    install_conda_environment $environment
  done
  system_packages=() unwanted_services=() conda_environments=() needs_haproxy_3='' needs_mariadb_plugins=''
}
