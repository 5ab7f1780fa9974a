#!/usr/bin/env bash
# Usage: chaos-tests/bench/startup-cpu.sh
# Measures the CPU time of `mpp status` and of a node's start. Each figure is printed beside a reference measured in the
# same run. The demo's addresses must be free. `./mpp chaos fleet` measures idle nodes.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/../.."
work=$(mktemp -d)
export MPP_DEMO_DIR=$work/demo
source .mvn/wrapper/find-jdk.sh
find_jdk
children=()

clean_up() {
  ((${#children[@]} == 0)) || kill "${children[@]}" 2>/dev/null || true
  wait
  rm -rf "$work"
}
trap clean_up EXIT

print_row() { printf '%-46s %10s %8s   %s\n' "$@"; }

# median_cpu_millis COMMAND...: prints the median CPU time of nine runs.
median_cpu_millis() {
  for _ in 1 2 3 4 5 6 7 8 9; do
    { TIMEFORMAT='%U %S'; time "$@" >/dev/null 2>&1; } 2>&1 | awk '{ printf "%d\n", ($1 + $2) * 1000 }'
  done | sort -n | sed -n 5p
}

# cpu_millis PID: prints the CPU time of a process since its start, excluding its children.
cpu_millis() {
  local stat
  stat=$(<"/proc/$1/stat")
  # shellcheck disable=SC2086 # fields
  set -- ${stat##*) }
  echo $(((${12} + ${13}) * 1000 / $(getconf CLK_TCK)))
}

accepts_connections() { (exec 3<>"/dev/tcp/${1%:*}/${1#*:}") 2>/dev/null; }

# until_true SECONDS COMMAND…
until_true() {
  local last=$((SECONDS + $1))
  shift
  until "$@"; do
    ((SECONDS < last)) || { echo "chaos-tests/bench/startup-cpu.sh: timed out waiting for: $*" >&2 && return 1; }
    sleep 0.1
  done
}

# Prints the CPU time that a node without database servers uses until it accepts operator connections.
startup_cpu_millis() {
  local node
  rm -rf "$work/node/data"
  MPP_CACHE=$work/cache ./mpp node --config "$work/node/mpp.yml" --bootstrap >"$work/node/log" 2>&1 &
  node=$!
  until_true 60 accepts_connections 127.0.77.1:7402
  cpu_millis "$node"
  kill "$node"
  wait "$node" || true
}

mkdir -p "$work/node"
(umask 077 && echo none >"$work/node/secret")
cat >"$work/node/mpp.yml" <<'END'
deployment: light
site: site1
sites: [{name: site1, address: 127.0.77.1}, {name: site2, address: 127.0.77.2}, {name: witness, address: 127.0.77.3, witness: true}]
services:
  - name: db.example.com
    mysql: {user: mpp, password-file: secret}
    sites:
      - {site: site1, addresses: [127.0.77.1], pool: "name:site1;primary:127.0.77.1:3306"}
      - {site: site2, addresses: [127.0.77.2], pool: "name:site2;primary:127.0.77.2:3306"}
END

./mpp --version >/dev/null # Builds MPP if necessary.
echo "starting the demo" >&2
./mpp demo --no-relays </dev/null >"$work/demo.log" 2>&1 &
children+=($!)
has_active_site() { grep -q ACTIVE < <(./mpp status 2>/dev/null); }
until_true 300 has_active_site

print_row "" "now" "peer" "peer"
print_row "mpp status, processor ms" "$(median_cpu_millis ./mpp status)" "$(median_cpu_millis "$JAVA_HOME/bin/java" -version)" "java -version"
first=$(startup_cpu_millis)
MPP_CACHE=$work/cache chaos-tests/target/run/lib/create-aot-cache.sh >&2
print_row "node startup, CPU ms" "$(for _ in 1 2 3; do startup_cpu_millis; done | sort -n | sed -n 2p)" "$first" \
  "the same without the AOT cache"
