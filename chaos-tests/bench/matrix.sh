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

# fetch_debian_server SUITE FLAVOR: installs mariadb or mysql from a Debian release, and prints its directory. A wrapper
# runs the server with that release's libraries.
fetch_debian_server() {
  local to=$cache/debian-$1-$2 server
  if [[ ! -e $to/complete ]]; then
    rm -rf "$to"
    debootstrap --variant=minbase "--include=$2-server-core" "$1" "$to" >&2
    server=$to/usr/sbin/$2d
    mv "$server" "$server.program"
    printf '#!/bin/sh\nexec %q --library-path %q --argv0 %q %q "$@"\n' \
      "$to/lib64/ld-linux-x86-64.so.2" "$to/usr/lib/x86_64-linux-gnu" "$2d" "$server.program" >"$server"
    chmod +x "$server"
    touch "$to/complete"
  fi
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
  ./mpp compatibility "${option[@]}" --json >"$work/report" || failed=1
  print_row "$work/report" "$server" >>"$work/rows"
done
echo "| Server | Result |"
echo "|---|---|"
cat "$work/rows"
exit $failed
