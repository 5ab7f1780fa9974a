#!/usr/bin/env bash
# Usage: fuzz.sh TARGET SECONDS
# Fuzzes the parsers of untrusted input with Jazzer. TARGET is a single target, or the group dns, node or all, whose
# targets share the time. Each run continues with the previous corpus. `fuzz.sh total` prints cumulative statistics, and
# deleting target/fuzz resets them. Useful inputs are saved in MODULE/src/test/resources/fuzz, where every build replays
# them. A crashing input is left in target/fuzz/TARGET and makes the exit status non-zero. Requires JDK 25. The first
# run downloads Jazzer. The script also works under `nice -n 19`.
set -euo pipefail

home=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
runs=$home/target/fuzz/runs
target=${1:-} seconds=${2:-}

# name:module:class:maximum input length:relative share of the time
targets=(
  wire:dns-responder:dev.mpp.dns.answer.WireFuzz:1500:10
  engine:dns-responder:dev.mpp.dns.answer.EngineFuzz:1500:20
  signed:dns-responder:dev.mpp.dns.dnssec.SignedFuzz:1500:25
  transfer:dns-responder:dev.mpp.dns.transfer.TransferFuzz:1500:20
  tcp:dns-responder:dev.mpp.dns.socket.TcpFuzz:4096:10
  zone:dns-responder:dev.mpp.dns.zonefile.ZoneFileFuzz:2048:15
  # Input from database servers: packets, the handshake, GTID sets and text values.
  packets:node/daemon:dev.mpp.fuzz.Fuzz:2048:10
  greeting:node/daemon:dev.mpp.fuzz.Fuzz:600:10
  gtid:node/daemon:dev.mpp.fuzz.Fuzz:600:10
  words:node/daemon:dev.mpp.fuzz.Fuzz:1500:10
  # Responses to checkpoint probes.
  http:node/daemon:dev.mpp.fuzz.Fuzz:2048:10
  dns-answer:node/daemon:dev.mpp.fuzz.Fuzz:1500:10
  # Messages from other sites, the lease store and the site's other instance.
  view:node/daemon:dev.mpp.fuzz.Fuzz:4096:10
  # Feeds peer messages and poll results into the site controller.
  controller:node/daemon:dev.mpp.fuzz.Fuzz:4096:20
  traits:node/daemon:dev.mpp.fuzz.Fuzz:2048:10
  instance:node/daemon:dev.mpp.fuzz.Fuzz:4096:10
  lease-store:node/daemon:dev.mpp.fuzz.Fuzz:1500:10
  snapshot:node/daemon:dev.mpp.fuzz.Fuzz:2048:10
  pair:node/daemon:dev.mpp.fuzz.Fuzz:2048:10
  # The file mpp.yml.
  config:node/daemon:dev.mpp.fuzz.Fuzz:4096:10
)

# Each line of $runs describes one run: target, executions, seconds, and 1 if it found a crash.
total() {
  awk '
    { executions += $2; seconds += $3; stopped += $4; of[$1] += $2 }
    END {
      for (name in of) each = each sprintf("%s%s %.1f", each == "" ? "" : ", ", name, of[name] / 1e6)
      printf "%.1f million executions in %d min %d s (%s), %d crashes\n",
        executions / 1e6, seconds / 60, seconds % 60, each, stopped
    }' "$runs"
}

if [[ $target == total && -f $runs ]]; then
  total
  exit
fi

chosen=() shares=0
for entry in "${targets[@]}"; do
  IFS=: read -r name module _ _ share <<<"$entry"
  if [[ $target == "$name" || $target == all || $target == "${module%[-/]*}" ]]; then
    chosen+=("$entry")
    shares=$((shares + share))
  fi
done
[[ ${#chosen[@]} -gt 0 && $seconds =~ ^[0-9]+$ ]] || {
  sed -n '2,9s/^# //p' "${BASH_SOURCE[0]}" >&2
  printf '%s\n' "${targets[@]%%:*}" | paste -sd ' ' >&2
  exit 2
}
# shellcheck source=.mvn/wrapper/find-jdk.sh
source "$home/.mvn/wrapper/find-jdk.sh"
find_jdk || exit 1

# Prints a module's test class path. The result is cached, because Maven takes longer than a short fuzzing run.
classpath() {
  local module=$home/$1 cache_file=$home/target/fuzz/classpath-${1##*/}
  mkdir -p "$home/target/fuzz"
  if [[ ! -s $cache_file || -n $(find "$home"/pom.xml "$home"/{.,node,chaos-tests}/*/{pom.xml,src} -type f -name '*[al]' -newer "$cache_file" -print -quit) ]]; then
    "$home/mvnw" -q -B -Pfuzz -f "$home/pom.xml" -pl "$1" -am test-compile \
      dependency:build-classpath -Dmdep.outputFile="$cache_file.part" >&2 || return 1
    mv "$cache_file.part" "$cache_file"
    touch "$cache_file"
  fi
  printf '%s' "$module/target/classes:$module/target/test-classes:$home/dns-responder/target/test-classes:$(<"$cache_file")"
}

jazzer() {
  "$JAVA_HOME/bin/java" -Xmx512m -XX:+UseSerialGC -XX:+EnableDynamicAgentLoading \
    --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow "-Dmpp.fuzz=$name" -cp "$classpath" \
    com.code_intelligence.jazzer.Jazzer --instrumentation_includes='dev.mpp.**' \
    --custom_hook_includes='dev.mpp.**' "$@"
}

corpus() {
  "$JAVA_HOME/bin/java" -cp "$classpath" dev.mpp.dns.FuzzCorpus "$@"
}

fuzz() {
  local name=$1 module=$2 class=$3 max_length=$4 time=$5 work=$home/target/fuzz/$1 start stopped=0 classpath corpus_directory
  classpath=$(classpath "$module") || return 1
  start=$SECONDS corpus_directory=$home/$module/src/test/resources/fuzz
  mkdir -p "$work/inputs" "$corpus_directory"
  corpus unpack "$corpus_directory/$name.b64" "$work/inputs"
  cd "$work"
  # The first input loads all classes, which has taken two minutes on a busy machine. Only an input that runs for ten
  # minutes counts as an endless loop.
  jazzer --target_class="$class" -max_total_time="$time" -max_len="$max_length" -timeout=600 \
    -rss_limit_mb=2048 -print_final_stats=1 inputs 2>&1 | tee log |
    grep --line-buffered -E '^#[0-9]+|^==|stat::|Exception' || true
  if grep -q '^== libFuzzer crashing input\|libFuzzer: timeout\|out-of-memory' log; then
    stopped=1
  fi
  awk -v name="$name" -v seconds=$((SECONDS - start)) -v stopped=$stopped \
    '/stat::number_of_executed_units/ { n = $2 } END { print name, n + 0, seconds, stopped }' log >>"$runs"
  if ((stopped)); then
    echo "$name: an input caused a crash; see $work/log" >&2
    return 1
  fi
  # Keep every input that added coverage. Jazzer's -merge would minimize them, but its helper processes fail.
  corpus pack inputs "$corpus_directory/$name.b64"
  echo "$name: $(wc -l <"$corpus_directory/$name.b64") inputs kept"
}

failed=0
for entry in "${chosen[@]}"; do
  IFS=: read -r name module class max_length share <<<"$entry"
  (fuzz "$name" "$module" "$class" "$max_length" $((seconds * share / shares))) || failed=1
done
total
exit $failed
