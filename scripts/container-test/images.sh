# shellcheck shell=bash
# Provides the Debian, MariaDB and MySQL images. Sourced by try-containers.sh, which defines `engine` and sets $work,
# $scripts and $cached_mysql.
# shellcheck disable=SC2034 # try-containers.sh reads the image names

debian_image=docker.io/library/debian:trixie-slim
mariadb_image=docker.io/library/mariadb:11.4
mysql_image=docker.io/library/mysql:8.4
# Describes the stand-ins, or is empty if the vendors' images are used.
stand_in_note=

# Pulls run outside the test's network namespace.
pull_images() {
  local image
  for image in "$debian_image" "$mariadb_image" "$mysql_image"; do
    timeout 600 "${engine_program:?}" pull --quiet "$image" || return
  done
}

has_image() { engine image inspect "$1" >/dev/null 2>&1; }

# import_image DIR NAME
import_image() {
  tar -C "$1" --one-file-system --exclude='./var/cache/apt/*' --exclude='./var/lib/apt/*' -c . |
    engine import --change 'ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin' - "$2"
}

# The first image has only Debian's essential packages, so MPP's image cannot depend on others unnoticed.
create_debian_systems() {
  local root=${work:?}/debian
  debootstrap --variant=minbase trixie "$root" && import_image "$root" "$debian_image" || return
  install -m 755 <(printf '#!/bin/sh\nexit 101\n') "$root/usr/sbin/policy-rc.d"
  chroot "$root" sh -ec 'apt-get -qq update
    DEBIAN_FRONTEND=noninteractive apt-get -qq -o Dpkg::Options::=--force-unsafe-io install --no-install-recommends \
      mariadb-server
    rm -rf /var/lib/mysql/*' && import_image "$root" "$mariadb_image-system"
}

build_mariadb_stand_in() {
  local context=$work/mariadb
  install -D -m 755 "${scripts:?}/container-test/mariadb-entrypoint.sh" "$context/entrypoint.sh"
  install -m 755 <(printf '#!/bin/sh\nexec mariadb -e "DO 1"\n') "$context/healthcheck.sh"
  printf '%s\n' "FROM $mariadb_image-system" 'COPY *.sh /usr/local/bin/' 'ENTRYPOINT ["entrypoint.sh"]' \
    >"$context/Dockerfile"
  engine build --tag "$mariadb_image" "$context"
}

create_mysql_system() {
  local context=$work/mysql
  mkdir -p "$context/bin"
  cp "${cached_mysql:?}/bin/mysqld" "$context/bin"
  tar -C "$cached_mysql" --exclude='*.a' -c lib share/mysql | tar -C "$context" -x || return
  printf '%s\n' "FROM $debian_image" 'COPY . /opt/mysql' >"$context/Dockerfile"
  engine build --tag "$mysql_image-system" "$context"
}

build_mysql_stand_in() {
  local context=$work/mysql-entrypoint
  install -D -m 755 "$scripts/container-test/mysql-entrypoint.sh" "$context/entrypoint.sh"
  printf '%s\n' "FROM $mysql_image-system" 'COPY *.sh /usr/local/bin/' 'ENTRYPOINT ["entrypoint.sh"]' \
    >"$context/Dockerfile"
  engine build --tag "$mysql_image" "$context"
}

# The images with the servers' binaries are kept for the next run.
build_stand_ins() {
  debian_image=localhost/mpp-stand-in:debian
  mariadb_image=localhost/mpp-stand-in:mariadb
  mysql_image=localhost/mpp-stand-in:mysql
  if ! has_image "$debian_image" || ! has_image "$mariadb_image-system" || ! has_image "$mysql_image-system"; then
    ((EUID == 0)) || fail "Building the stand-in images requires root."
    require_program debootstrap debootstrap debootstrap
    [[ -e /usr/share/keyrings/debian-archive-keyring.gpg ]] || add_package debian-archive-keyring debian-keyring
    [[ -e $cached_mysql/complete ]] || has_micromamba || fail "The MySQL stand-in requires micromamba on the PATH."
    require_cached_mysql
    install_missing
    has_image "$mariadb_image-system" || prepare "create Debian 13 with MariaDB" create_debian_systems
    prepare "create Debian 13 with MySQL 8.4" create_mysql_system
  fi
  prepare "build the MariaDB stand-in" build_mariadb_stand_in
  prepare "build the MySQL stand-in" build_mysql_stand_in
}

provide_images() {
  local reason="MPP_PULL is no"
  if [[ ${MPP_PULL:-} != no ]]; then
    ! pull_images >"$work/pull.log" 2>&1 || return 0
    reason="the pull failed: $(tail -n 1 "$work/pull.log")"
  fi
  stand_in_note="The debian, mariadb and mysql images were NOT tested. Locally built stand-ins replaced them."
  echo "Building stand-ins for the debian, mariadb and mysql images, because $reason"
  build_stand_ins
}
