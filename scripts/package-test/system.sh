# shellcheck shell=bash
# Runs a minimal Debian system with its own systemd and network namespace. Sourced by try-package.sh and
# try-ansible.sh, which set $work and $root.

cgroup=$(findmnt -n -o TARGET -t cgroup2 | head -n 1)/mpp-try-package-$$
init=

# Makes $root the root file system of the new namespaces and runs systemd as PID 1. The system shares the kernel with
# this machine, so it must not be able to change the kernel's settings, modules or clock, or to reboot the kernel.
boot() {
  local node
  mount --bind "$root" "$root"
  cd "$root" || exit
  mount -t proc proc proc
  for node in proc/sys proc/sysrq-trigger; do
    [[ ! -e $node ]] || mount --bind -o ro $node $node
  done
  # This setting belongs to the system's own network namespace.
  mount --bind proc/sys/net/ipv4/ping_group_range proc/sys/net/ipv4/ping_group_range
  mount -o remount,bind,rw proc/sys/net/ipv4/ping_group_range
  mount -t sysfs -o ro sysfs sys
  mount -t cgroup2 cgroup2 sys/fs/cgroup
  mount -t tmpfs tmpfs run
  mount -t tmpfs tmpfs dev
  for node in "null 1 3" "zero 1 5" "full 1 7" "random 1 8" "urandom 1 9" "tty 5 0" "console 1 3"; do
    # shellcheck disable=SC2086 # name, major and minor number
    mknod -m 666 dev/${node/ / c }
  done
  ln -s pts/ptmx dev/ptmx
  mkdir dev/pts dev/shm dev/mqueue
  mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
  mkdir -p old
  pivot_root . old
  exec chroot . /bin/sh -c 'umount -l /old && exec setpriv --bounding-set -sys_boot,-sys_module,-sys_time,-sys_rawio \
    env -i container=mpp /lib/systemd/systemd --unit=multi-user.target'
}
export -f boot
export root

# inside COMMAND...: runs a command as root in the test system.
inside() {
  nsenter --target "$init" --mount --uts --ipc --net --pid --cgroup --root \
    env -C / -i PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root LC_ALL=C.UTF-8 "$@"
}

# create_system SUITE TEMPLATE [PACKAGE,...]: copies the Debian release to $root. TEMPLATE caches the download.
create_system() {
  local template=$2
  if [[ ! -d $template ]]; then
    rm -rf --one-file-system "$template.new"
    check "debootstrap creates $template" \
      debootstrap --variant=minbase --include=systemd,dbus,mariadb-server,iproute2"${3:+,$3}" "$1" "$template.new"
    mv "$template.new" "$template"
  fi
  cp -a "$template" "$root"
  tr -d - </proc/sys/kernel/random/uuid >"$root/etc/machine-id"
}

# boot_system [NETWORK_NAMESPACE_FILE]: starts systemd and sets $init. By default, the system has only loopback.
# shellcheck disable=SC2120 # hosts.sh passes the argument
boot_system() {
  local group=$cgroup/$SRANDOM
  mkdir -p "$group"
  (
    echo "$BASHPID" >"$group/cgroup.procs"
    local command=(unshare --fork --kill-child --pid --mount --uts --ipc --cgroup)
    (($# == 0)) || exec nsenter --net="$1" "${command[@]}" bash -ec boot
    exec "${command[@]}" --net bash -ec boot
  ) >"${work:?}/boot.log" 2>&1 &
  until_true 10 pgrep -P $! || fail "The test system did not start:" "$(<"$work/boot.log")"
  init=$(pgrep -P $!)
  # Until systemd runs, commands would still see the host's file system.
  until_true 60 grep -qx systemd "/proc/$init/comm" || fail "systemd did not start:" "$(<"$work/boot.log")"
}

# start_system SUITE CACHE: boots a new system with rpm, MariaDB and mariadb-backup. MariaDB does not start.
start_system() {
  create_system "$1" "$2/$1-rpm-backup" rpm,mariadb-backup
  rm -f "$root"/etc/systemd/system/*.wants/mariadb{.service,.socket,-extra.socket}
  boot_system
  check "Debian $(<"$root/etc/debian_version") boots" until_true 60 inside systemctl is-active multi-user.target
}

stop_system() {
  [[ -z $init ]] || kill -9 "$init" 2>/dev/null || true
  wait
  find "$cgroup" -depth -type d -exec rmdir {} \; 2>/dev/null || true
}
