#!/usr/bin/env bash
# Creates the JDK's ahead-of-time (AOT) cache for `mpp node` (JEP 514), which shortens restarts. Run it as the user of
# the daemon after installing or upgrading MPP or Java. The packages run it during installation.
# The training run is a temporary deployment on loopback addresses. It contacts no database and no other node.
set -euo pipefail

lib=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
[[ ! -d $lib/../current ]] || exec "$lib/../current/lib/create-aot-cache.sh"
# shellcheck source=deploy/dist/java-options.sh
source "$lib/java-options.sh"
select_java "${lib%/*}" || exit 1
class_path "$lib"/*.jar

cache=$(cache_prefix "$lib") || {
  echo "mpp: no cache directory: set MPP_CACHE to a directory that only $(id -un) can write to" >&2
  exit 1
}
cache=$(readlink -f "$cache")
umask 077
work=$(mktemp -d "$cache.XXXXXX")
trap 'rm -rf "$work"' EXIT
cd "$work"
# If memory is short, the kernel must kill the training run and not a database server.
echo 1000 >/proc/self/oom_score_adj || true

# The training run does not use the operator's settings.
unset "${!MPP_TLS@}" NOTIFY_SOCKET
java=("$JAVA_HOME/bin/java" "${flags[@]}" "${node_flags[@]}" -Xmx256m -XX:TieredStopAtLevel=1)
if ! "${java[@]}" dev.mpp.cli.training.TrainingCertificates . >log 2>&1 ||
  ! "${java[@]}" -XX:AOTCacheOutput=node.aot dev.mpp.cli.training.NodeCacheTraining . >log 2>&1 ||
  [[ ! -s node.aot ]]; then
  tail log >&2
  echo "mpp: cannot create the AOT cache: the training run failed. MPP works without the cache, but starts more slowly." >&2
  exit 1
fi
sync node.aot
rm -f "${cache%/*}"/build-*.aot
mv node.aot "$cache.aot"
echo "mpp: created $cache.aot"
