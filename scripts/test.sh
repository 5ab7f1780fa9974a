# shellcheck shell=bash
# Implements `./mpp test`. Sourced by ./mpp, which sets $home, after prerequisites.sh.

print_test_usage() {
  cat <<'TEXT'
Usage: ./mpp test [--all] [MAVEN_OPTION...]
Installs missing prerequisites, builds MPP, and runs the unit and integration tests.
  --all   Also run the nightly tests and the benchmarks.
Other options are passed to Maven. docs/testing.md shows how to run a single test.
TEXT
}

run_tests() {
  local argument options=() status=0
  for argument; do
    case $argument in
      -h | --help)
        print_test_usage
        return
        ;;
      --all)
        options+=(-Pnightly)
        has_program chromium-browser || require_program chromium chromium chromium
        ;;
      *) options+=("$argument") ;;
    esac
  done
  export PATH=$PATH:/usr/sbin:/sbin
  require_build_tools
  require_test_tools
  [[ $* == *-Dmpp.mysql.base=* ]] || require_test_mysql
  install_missing
  find_jdk || exit 2
  if [[ $* != *-Dmpp.mysql.base=* && -e $cached_mysql/complete ]]; then
    options+=("-Dmpp.mysql.base=$cached_mysql")
  fi

  cd "$home" || exit 2
  rm -rf {.,node,chaos-tests}/*/target/{surefire,failsafe}-reports
  # No -T: safety-deadline tests must run alone. Within each module, several test JVMs run in parallel.
  ./mvnw -B -ntp verify "${options[@]}" || status=$?
  "$JAVA_HOME/bin/java" chaos-tests/test-support/src/main/java/dev/mpp/testsupport/TestSummary.java .
  ((status == 0)) || echo "The build FAILED. Maven's output above has the details."
  return "$status"
}
