#!/usr/bin/env bash
# Usage: chaos-tests/bench/matrix.sh [DIR...]
# Runs `mpp compatibility` on several server versions, and prints a Markdown table. The result of each check goes to
# standard error. The exit status is 1 if any version fails. Use an otherwise idle Linux machine.
# Each DIR contains bin/mariadbd or bin/mysqld. Without arguments, these servers are used and cached in ~/.cache/mpp:
#   - the installed MariaDB
#   - with micromamba: MySQL 8.0, 8.4 and 9
#   - with debootstrap, as root: MariaDB from Debian stable and unstable, and MySQL from unstable
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/../.."
cache=${XDG_CACHE_HOME:-$HOME/.cache}/mpp
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# fetch_conda_mysql VERSION: installs that MySQL version unless it is cached, and prints its directory.
fetch_conda_mysql() {
  local to=$cache/mysql-$1
  [[ -e $to/complete ]] ||
    { micromamba create -y -q -p "$to" --override-channels -c conda-forge "mysql-server=$1" >&2 && touch "$to/complete"; }
  echo "$to"
}

# wrap_program ROOT PATH: replaces a program of a Debian system by a script that runs it with that system's libraries.
wrap_program() {
  local program=$1/$2
  mv "$program" "$program.program"
  printf '#!/bin/sh\nexec %q --library-path %q --argv0 %q %q "$@"\n' \
    "$1/lib64/ld-linux-x86-64.so.2" "$1/usr/lib/x86_64-linux-gnu" "${2##*/}" "$program.program" >"$program"
  chmod +x "$program"
}

# unpack_mariadb_extras ROOT: adds the plugins and client programs that a reseed and ServerProfilesIT need to a Debian system. The
# packages are only unpacked, because installing mariadb-server would also create a database.
unpack_mariadb_extras() (
  options=(-qq -o "Dir=$1" -o "Dir::State::status=$1/var/lib/dpkg/status" -o APT::Sandbox::User=root)
  cd "$(mktemp -d -p "$work")" &&
    apt-get "${options[@]}" download mariadb-{server,client,client-core} libedit2 libncurses6 || exit
  for library in lib*.deb; do dpkg-deb -x "$library" "$1" || exit; done
  for package in mariadb-client*.deb; do dpkg-deb -x "$package" client || exit; done
  dpkg-deb --fsys-tarfile mariadb-server_*.deb | tar -x -C "$1" --exclude='auth_pam*' ./usr/lib/mysql/plugin &&
    install -D -t "$1/usr/clients" client/usr/bin/mariadb{,-dump} &&
    wrap_program "$1" usr/clients/mariadb && wrap_program "$1" usr/clients/mariadb-dump
)

# fetch_debian_server SUITE FLAVOR: installs mariadb or mysql from a Debian release, and prints its directory.
fetch_debian_server() {
  local to=$cache/debian-$1-$2
  if [[ ! -e $to/complete ]]; then
    rm -rf "$to"
    debootstrap --variant=minbase "--include=$2-server-core" "$1" "$to" >&2
    wrap_program "$to" "usr/sbin/$2d"
    touch "$to/complete"
  fi
  [[ $2 != mariadb || -e $to/usr/clients/mariadb-dump.program ]] || unpack_mariadb_extras "$to" >&2
  echo "$to/usr"
}

servers=("$@")
if ((${#servers[@]} == 0)); then
  servers=("")
  if ((EUID == 0)) && command -v debootstrap >/dev/null; then
    servers+=("$(fetch_debian_server stable mariadb)" "$(fetch_debian_server unstable mariadb)" "$(fetch_debian_server unstable mysql)")
  fi
  if command -v micromamba >/dev/null; then
    for version in 8.0 8.4 9; do servers+=("$(fetch_conda_mysql "$version")"); done
  fi
fi

# print_row FILE DIR: prints the table row for a JSON report, which is empty if the checks could not start.
print_row() {
  python3 - "$@" <<'PYTHON'
import json, sys
text = open(sys.argv[1]).read()
if text:
    report = json.loads(text)
    failed = [check["name"] for check in report["checks"] if check["outcome"] == "FAIL"]
    print(f"| {report['server']} | {'PASS' if report['passed'] else 'FAIL: ' + ', '.join(failed)} |")
else:
    print(f"| {sys.argv[2] or 'installed server'} | FAIL: could not start |")
PYTHON
}

failed=0
for server in "${servers[@]}"; do
  option=()
  [[ -z $server ]] || option=(--server "$server")
  PATH=${server:+$server/clients:}$PATH ./mpp compatibility "${option[@]}" --json >"$work/report" || failed=1
  print_row "$work/report" "$server" >>"$work/rows"
done
echo "| Server | Result |"
echo "|---|---|"
cat "$work/rows"
exit $failed
