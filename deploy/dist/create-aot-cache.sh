#!/usr/bin/env bash
# Creates the JDK's ahead-of-time (AOT) cache for `mpp node` (JEP 514), which shortens restarts. Run it as the user of
# the daemon after installing or upgrading MPP or Java. The packages run it during installation.
# The training run is a temporary node on loopback addresses. It contacts no database and no other node.
set -euo pipefail

lib=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
[[ ! -d $lib/../current ]] || exec "$lib/../current/lib/create-aot-cache.sh"
# shellcheck source=deploy/dist/java-options.sh
source "$lib/java-options.sh"
select_java "${lib%/*}" || exit 1

cache=$(cache_prefix "$lib") || {
  echo "mpp: no cache directory: set MPP_CACHE to a directory that only $(id -un) can write to" >&2
  exit 1
}
cache=$(readlink -f "$cache")
umask 077
work=$(mktemp -d "$cache.XXXXXX")
trap 'kill -KILL $(jobs -p) 2>/dev/null || true; rm -rf "$work"' EXIT
cd "$work"
# If memory is short, the kernel must kill the training run and not a database server.
echo 1000 >/proc/self/oom_score_adj || true

echo unused >password
cat >mpp.yml <<'END'
deployment: training
site: a
sites:
  - {name: a, address: 127.0.78.1}
  - {name: b, address: 127.0.78.2}
  - {name: c, address: 127.0.78.3, witness: true}
services:
  - name: db.example.com
    mysql: {user: mpp, password-file: password}
    sites:
      - {site: a, addresses: [127.0.78.1], pool: "name:a;primary:127.0.78.1:1"}
      - {site: b, addresses: [127.0.78.2], pool: "name:b;primary:127.0.78.2:1"}
END
MPP_CACHE='' MPP_JAVA_OPTS=-XX:AOTCacheOutput=node.aot \
  "$lib/../bin/mpp" node --config mpp.yml --bootstrap >log 2>&1 &
node=$!

fail() {
  echo "mpp: cannot create the AOT cache: $1. MPP works without the cache, but starts more slowly." >&2
  tail log >&2
  exit 1
}

answers_http() (
  exec 3<>/dev/tcp/127.0.78.1/7480 && printf 'GET /health HTTP/1.0\r\n\r\n' >&3 && read -r -t 30 -u 3
)

until (: </dev/tcp/127.0.78.1/7402 && answers_http) 2>/dev/null; do
  kill -0 "$node" 2>/dev/null && ((SECONDS < 300)) || fail "the training node did not start"
  sleep 0.5
done
kill "$node"
wait "$node" && [[ -s node.aot ]] || fail "Java did not write it"
sync node.aot
rm -f "${cache%/*}"/build-*.aot
mv node.aot "$cache.aot"
echo "mpp: created $cache.aot"
