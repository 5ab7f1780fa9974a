# shellcheck shell=bash
# Implements `./mpp test`. Sourced by ./mpp, which sets $home, after prerequisites.sh.
: "${home:?}" "${cached_mysql:?}"

test_tools=$home/chaos-tests/test-support/src/main/java/dev/mpp/testsupport

print_test_usage() {
  cat <<'TEXT'
Usage: ./mpp test [--part NAME... | --full | --all] [--record] [--coverage] [MAVEN_OPTION...]
       ./mpp test --parts [COMMIT]
Installs missing prerequisites, builds MPP, and runs the part "default": the unit tests, and one story on real servers.
  --part NAME     Run this part instead; may be repeated.
  --parts         List the parts with their times, the packages that they cover, and their classes.
  --parts COMMIT  List the parts that cover the changes since this commit.
  --full          Run every part except the nightly ones. This takes several hours.
  --all           Also run the nightly parts: the soaks, the benchmarks and the server matrix.
  --record        Store the time of each part that passes in chaos-tests/parts.
  --coverage      Write a JaCoCo report for each module.
Other options are passed to Maven. docs/testing.md shows how to run a single test.
Exit status: 0 passed, 1 failed, 2 could not start.
TEXT
}

# run_test_tool CLASS ARGUMENT...: runs a class of the test support from its source.
run_test_tool() {
  "$JAVA_HOME/bin/java" -XX:TieredStopAtLevel=1 "$test_tools/$1.java" "$home" "${@:2}"
}

# list_parts [COMMIT]
list_parts() {
  local changed files=()
  if (($# == 0)); then
    run_test_tool TestPartsCommand list
    return
  fi
  changed=$(git -C "$home" diff --name-only "$1" -- && git -C "$home" ls-files --others --exclude-standard) || exit 2
  mapfile -t files <<<"$changed"
  run_test_tool TestPartsCommand affected "${files[@]}"
}

# install_test_prerequisites NEEDS MAVEN_OPTION...: NEEDS has the words of the parts' key "needs".
install_test_prerequisites() {
  local need
  for need in $1; do
    case $need in
      any-server)
        [[ $* == *-Dmpp.mysql.base=* || $* == *-Dmpp.mariadb.base=* ]] || require_any_server
        require_program ps procps procps-ng
        ;;
      both-flavors)
        require_mariadb
        [[ $* == *-Dmpp.mysql.base=* ]] || require_test_mysql
        ;;
      network) require_network_tools ;;
      applications) require_applications ;;
      linters) require_program shellcheck shellcheck ShellCheck ;;
      tools)
        require_test_tools
        [[ $* == *-Dmpp.mysql.base=* ]] || require_test_mysql
        ;;
      browser) has_program chromium-browser || require_program chromium chromium chromium ;;
      *) fail "A file in chaos-tests/parts has the unknown prerequisite $need." ;;
    esac
  done
  install_missing
}

# run_maven ARGUMENT...: runs Maven and adds its failed steps to the array `failed_steps`.
run_maven() {
  local log=target/maven.log status=0 before=${#failed_steps[@]}
  mkdir -p target
  # The linters check the formatting.
  ./mvnw -B -ntp -Dspotless.check.skip "$@" 2>&1 | tee "$log" || status=$?
  mapfile -t -O "$before" failed_steps < <(
    sed -nE 's/^\[ERROR\] Failed to execute goal ([^ ]*:)?([^ :]+) .*on project ([^ :]+):.*/\2 in \3/p' "$log")
  # With --fail-never, only the output shows a failure.
  ! grep -q '^\[INFO\] BUILD FAILURE' "$log" || status=1
  ((status == 0 || ${#failed_steps[@]} > before)) || failed_steps+=(Maven)
  return "$status"
}

# run_test_classes MAVEN_OPTION...: fails only if the code does not compile. Builds once per run, and sets `is_built`.
run_test_classes() {
  [[ -n $is_built ]] || run_maven -T 1C --fail-at-end package "${options[@]}" -DskipTests || return
  is_built=yes
  # Failsafe would add the failures of an earlier part to those of this one.
  rm -f {.,node,chaos-tests}/*/target/failsafe-reports/failsafe-summary.xml
  # Modules are tested one at a time, because safety-deadline tests must run alone. Within each module, several test
  # JVMs run in parallel. The libraries have been copied already; that would fail after a test JVM has crashed.
  run_maven --fail-never verify -Dcontinue.after.failure -Dmdep.skip "$@" "${options[@]}" || true
}

# count_failures: prints the number of failed tests and steps so far.
count_failures() {
  { run_test_tool TestSummary "${failed_steps[@]}" || true; } | sed -nE '$s/.* ([0-9]+) failed.*/\1/p'
}

# run_part NAME: fails only if the code does not compile.
run_part() {
  local plan=() start=$SECONDS failures=
  mapfile -t plan < <(run_test_tool TestPartsCommand plan "$1")
  [[ -z $record ]] || failures=$(count_failures)
  echo "Running the test part $1"
  ((${#plan[@]} == 1)) || run_test_classes "${plan[@]:1}" || return
  [[ -z ${plan[0]} || " ${options[*]}" == *" -pl "* ]] || bash -c "${plan[0]}" </dev/null || failed_steps+=("${plan[0]}")
  part_times+=("The part $1 took $(((SECONDS - start) / 60)) min $(((SECONDS - start) % 60)) s.")
  if [[ -n $record && $(count_failures) == "$failures" ]]; then
    run_test_tool TestPartsCommand record "$1" $((SECONDS - start))
  fi
}

# run_selection LEVEL: runs the classes that -Dtest and -Dit.test name, whatever their part.
run_selection() {
  local selection=()
  [[ " ${options[*]}" == *" -Dtest="* ]] || selection+=(-Dskip.unit.tests)
  [[ " ${options[*]}" == *" -Dit.test="* ]] || selection+=(-DskipITs)
  [[ $1 != all ]] || selection+=('-Dtest.tags=any() | none()' -Pbrowser)
  run_test_classes "${selection[@]}"
}

prepare_java() {
  require_build_tools
  install_missing
  find_jdk || exit 2
}

run_tests() {
  local part needs level='' record='' coverage='' is_built='' parts=() options=() failed_steps=() part_times=()
  while (($# > 0)); do
    case $1 in
      -h | --help)
        print_test_usage
        return
        ;;
      --parts)
        prepare_java
        list_parts "${@:2}"
        return
        ;;
      --part)
        (($# > 1)) || fail "--part needs a name. ./mpp test --parts lists the parts."
        parts+=("$2")
        shift
        ;;
      --part=*) parts+=("${1#*=}") ;;
      --all) level=all ;;
      --full) level=${level:-full} ;;
      --record) record=yes ;;
      --coverage) coverage=yes options+=(-Pcoverage) ;;
      *) options+=("$1") ;;
    esac
    shift
  done

  export PATH=$PATH:/usr/sbin:/sbin
  prepare_java
  if [[ " ${options[*]}" =~ \ -D(it\.)?test= ]]; then
    ((${#parts[@]} == 0)) || fail "Select tests either with --part, or with -Dtest and -Dit.test."
    needs=any-server
    [[ " ${options[*]}" != *" -Dit.test="* ]] || needs=tools
    [[ $level != all ]] || needs+=" browser"
  else
    [[ -z $level || ${#parts[@]} == 0 ]] || fail "--$level runs all parts, so it cannot be combined with --part."
    case $level in
      full) mapfile -t parts < <(run_test_tool TestPartsCommand names ci push) ;;
      all) mapfile -t parts < <(run_test_tool TestPartsCommand names ci push nightly) ;;
    esac
    ((${#parts[@]} > 0)) || parts=(default)
    needs=$(run_test_tool TestPartsCommand needs "${parts[@]}") || exit 2
  fi
  install_test_prerequisites "$needs" "${options[@]}"
  if [[ ${options[*]} != *-Dmpp.mysql.base=* && -e $cached_mysql/complete ]]; then
    options+=("-Dmpp.mysql.base=$cached_mysql")
  fi

  cd "$home" || exit 2
  rm -rf target/jacoco.exec {.,node,chaos-tests}/*/target/{surefire,failsafe}-reports
  ((${#parts[@]} > 0)) || run_selection "$level" || true
  for part in "${parts[@]}"; do
    run_part "$part" || break
  done
  if [[ -n $coverage && -n $is_built ]] && run_maven -q -Pcoverage jacoco:report; then
    echo "Coverage: MODULE/target/site/jacoco/index.html"
  fi
  ((${#part_times[@]} == 0)) || printf '%s\n' "" "${part_times[@]}"
  run_test_tool TestSummary "${failed_steps[@]}"
}
