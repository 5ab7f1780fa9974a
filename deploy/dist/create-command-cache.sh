#!/usr/bin/env bash
# Creates lib/commands.aot, the JDK's ahead-of-time (AOT) cache (JEP 514) with which commands such as `mpp status` start
# faster. The cache contains code that every user runs, so only the owner of the installation can create it.
# The packages and ./mpp run this script themselves. The training run contacts only a temporary node of its own.
set -euo pipefail

lib=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
[[ ! -d $lib/../current ]] || exec "$lib/../current/lib/create-command-cache.sh"
[[ -n ${MPP_CACHE-unset} ]] || exit 0
# shellcheck source=deploy/dist/java-options.sh
source "$lib/java-options.sh"
select_java "${lib%/*}" || exit 1
class_path "$lib"/*.jar

fail() {
  echo "mpp: cannot create $lib/commands.aot: $1. Commands work without this cache, but start more slowly." >&2
  exit 1
}

work=$(mktemp -d "$lib/training.XXXXXX" 2>/dev/null) || fail "run this script as the owner of that directory"
# The path of the training node's socket must be short.
data=$(mktemp -d)
trap 'rm -rf "$work" "$data"' EXIT
cd "$work"
# If memory is short, the kernel must kill the training run and not a database server.
echo 1000 2>/dev/null >/proc/self/oom_score_adj || true
unset "${!MPP_TLS@}" MPP_NODE MPP_CONTEXT NOTIFY_SOCKET
export MPP_CONFIG=$data/mpp.yml

# The cache holds no machine code, so that it remains valid in an image that runs on another processor.
if ! "$JAVA_HOME/bin/java" "${flags[@]}" -Xmx256m -XX:TieredStopAtLevel=1 -XX:AOTCacheOutput=commands.aot \
  -XX:+UnlockDiagnosticVMOptions -XX:-AOTAdapterCaching dev.mpp.cli.training.CommandCacheTraining "$data" >log 2>&1 ||
  [[ ! -s commands.aot ]]; then
  tail log >&2
  fail "the training run failed"
fi
chmod 644 commands.aot
sync commands.aot
mv -f commands.aot "$lib"
echo "mpp: created $lib/commands.aot"
