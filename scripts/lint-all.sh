#!/usr/bin/env bash
# Runs every linter: ShellCheck, the check of the Java formatting, and scripts/lint.sh. Outside CI, a linter that cannot
# be installed is skipped. The exit status is 1 if a linter has found a problem.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/.."

status=0
if command -v shellcheck >/dev/null || [[ ${CI:-} == true ]]; then
  scripts/check-shell.sh || status=1
else
  echo "ShellCheck is not installed, so the shell scripts are not checked." >&2
fi
./mvnw -B -ntp -q -T 1C --fail-at-end spotless:check || status=1
if command -v micromamba >/dev/null || [[ ${CI:-} == true ]]; then
  scripts/lint.sh || status=1
else
  echo "New files are not linted. To include the linters, put micromamba on the PATH." >&2
fi
exit "$status"
