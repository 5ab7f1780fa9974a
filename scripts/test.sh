# shellcheck shell=bash
# Implements `./mpp test`. Sourced by ./mpp, which sets $home, after prerequisites.sh.
: "${home:?}" "${cached_mysql:?}"

print_test_usage() {
  cat <<'TEXT'
Usage: ./mpp test [--all] [--coverage] [MAVEN_OPTION...]
Installs missing prerequisites, checks the shell scripts, builds MPP, and runs the unit and integration tests.
  --all        Also run the nightly tests and the benchmarks.
  --coverage   Write a JaCoCo report for each module.
Other options are passed to Maven. docs/testing.md shows how to run a single test.
TEXT
}

run_tests() {
  local argument options=() status=0 coverage=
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
      --coverage)
        options+=(-Pcoverage)
        coverage=yes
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
  if has_program shellcheck; then
    scripts/check-shell.sh || return
  else
    echo "ShellCheck is not installed, so the shell scripts are not checked." >&2
  fi
  rm -rf target/jacoco.exec {.,node,chaos-tests}/*/target/{surefire,failsafe}-reports
  # No -T: safety-deadline tests must run alone. Within each module, several test JVMs run in parallel.
  ./mvnw -B -ntp verify "${options[@]}" || status=$?
  if [[ -n $coverage ]]; then
    ./mvnw -B -ntp -q -Pcoverage jacoco:report && echo "Coverage: MODULE/target/site/jacoco/index.html" || status=$?
  fi
  "$JAVA_HOME/bin/java" chaos-tests/test-support/src/main/java/dev/mpp/testsupport/TestSummary.java .
  ((status == 0)) || echo "The build FAILED. Maven's output above has the details."
  return "$status"
}
