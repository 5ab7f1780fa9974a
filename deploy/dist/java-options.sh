# Sourced by bin/mpp and bin/mpp-lab: the JVM options and environment that all commands share.

flags=(--enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow
  -XX:+UseSerialGC -XX:+ExitOnOutOfMemoryError -XX:-CreateCoredumpOnCrash)

# Only the C library's error text distinguishes a refused connection from a timeout, and Java encodes the arguments of
# child processes according to the locale. LANGUAGE takes precedence over LC_ALL (gettext(3)).
export LC_ALL=C.UTF-8 LANGUAGE=C

# class_path JAR…: exports CLASSPATH, which keeps the long list of jars out of process listings.
class_path() {
  if [[ $1 == *:* ]]; then
    echo "mpp: Java cannot read ${1%/*}, as there is a colon in its name: move MPP to a folder without one" >&2
    return 1
  fi
  local IFS=:
  export CLASSPATH="$*"
}
