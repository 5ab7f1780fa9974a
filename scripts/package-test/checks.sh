# shellcheck shell=bash
# Functions shared by the try-*.sh scripts, which set $work.

# check DESCRIPTION COMMAND...: runs a command, and ends the test with the command's output if it fails.
check() {
  if "${@:2}" >"${work:?}/output" 2>&1; then
    printf 'ok %4d s  %s\n' "$SECONDS" "$1"
  else
    echo "FAILED     $1"
    cat "$work/output"
    exit 1
  fi
}

# until_true SECONDS COMMAND...: repeats a command until it succeeds. Prints its last output after a timeout.
until_true() {
  local end=$((SECONDS + $1)) output
  shift
  until output=$("$@" 2>&1); do
    ((SECONDS < end)) || { echo "$output" && return 1; }
    sleep 0.5
  done
}

# exits_with PATTERN COMMAND...: succeeds if the command's exit status matches the regular expression.
exits_with() {
  local status=0
  "${@:2}" || status=$?
  [[ $status =~ ^($1)$ ]]
}

# prints TEXT COMMAND...: succeeds if the command's output contains the text, whatever its exit status.
prints() {
  local output
  output=$("${@:2}" 2>&1) || true
  echo "$output"
  [[ $output == *"$1"* ]]
}

prints_nothing() { ! grep . < <("$@" 2>&1); }

# rebuild_with_higher_version PACKAGE OUTPUT: as in a real upgrade, MPP's jars get new names and report a new version.
rebuild_with_higher_version() (
  dpkg-deb --raw-extract "$1" "$work/rebuilt"
  cd "$work" || exit
  sed -i '/^Version:/s/$/.1/' rebuilt/DEBIAN/control
  rm rebuilt/DEBIAN/md5sums
  for jar in rebuilt/usr/lib/mpp/lib/mpp-*.jar; do
    unzip -qo "$jar" META-INF/MANIFEST.MF
    sed -i '/^Implementation-Version:/s/\r$/.1\r/' META-INF/MANIFEST.MF
    zip -q "$jar" META-INF/MANIFEST.MF
    mv "$jar" "${jar%.jar}.1.jar"
  done
  dpkg-deb -Znone --build rebuilt "$2" >/dev/null
)
