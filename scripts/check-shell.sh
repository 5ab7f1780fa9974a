#!/usr/bin/env bash
# Runs ShellCheck on every shell script in the source tree. The exit status is 1 if there is a warning or an error.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/.."

scripts=()
while IFS= read -r -d '' file; do
  IFS= read -r first_line <"$file" || true
  if [[ $file == *.sh || $first_line =~ ^#!.*[/\ ](ba)?sh($|\ ) ]]; then
    scripts+=("$file")
  fi
done < <(find mpp mvnw .ci .mvn chaos-tests deploy scripts \( -name target -o -name node_modules \) -prune -o \
  -type f \( -name '*.sh' -o ! -name '*.*' \) -print0)
shellcheck --external-sources --severity=warning "${scripts[@]}"
echo "ShellCheck found no problem in ${#scripts[@]} scripts."
