# shellcheck shell=bash
# Sourced by bin/mpp and bin/mpp-lab: the JVM options and environment that all commands share.

flags=(--enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow
  -XX:+UseSerialGC -XX:+ExitOnOutOfMemoryError -XX:-CreateCoredumpOnCrash)

# Only the C library's error text distinguishes a refused connection from a timeout, and Java encodes the arguments of
# child processes according to the locale. LANGUAGE takes precedence over LC_ALL (gettext(3)).
export LC_ALL=C.UTF-8 LANGUAGE=C

# select_java ROOT: sets JAVA_HOME to MPP_JAVA_HOME, or else to the runtime bundled in ROOT, or else to an installed Java.
select_java() {
  local mpp_java_tool=java store
  # shellcheck source=.mvn/wrapper/find-jdk.sh
  source "$1/lib/find-jdk.sh"
  if [[ -n ${MPP_JAVA_HOME:-} ]]; then
    if ! jdk_release "$MPP_JAVA_HOME" || ((REPLY < mpp_java_release)); then
      echo "mpp: $MPP_JAVA_HOME does not contain Java $mpp_java_release or newer. Correct or unset MPP_JAVA_HOME." >&2
      return 1
    fi
    JAVA_HOME=$MPP_JAVA_HOME
  elif [[ -d $1/runtime ]]; then
    JAVA_HOME=$1/runtime
    # Prefer the host's Java trust store, which receives updates and includes the administrator's own CAs.
    for store in /etc/ssl/certs/java/cacerts /etc/pki/java/cacerts; do
      if [[ -r $store ]]; then
        flags+=("-Djavax.net.ssl.trustStore=$store")
        break
      fi
    done
  else
    find_jdk
  fi
}

# class_path JAR…: exports CLASSPATH, which keeps the long list of jars out of process listings.
class_path() {
  if [[ $1 == *:* ]]; then
    echo "mpp: Java cannot read ${1%/*} because the path contains a colon. Move MPP to another directory." >&2
    return 1
  fi
  local IFS=:
  export CLASSPATH="$*"
}

# cache_prefix LIB: prints the path, without extension, of the node's AOT cache for this Java and the jars in LIB. Fails if
# there is no safe cache directory. Each build has its own file, because the JVM does not replace an outdated one.
cache_prefix() {
  local home=~ cache build
  [[ -d $home && ! $home -ef / ]] || home=
  cache=${XDG_CACHE_HOME:-${home:+$home/.cache}}
  cache=${MPP_CACHE-${cache:+$cache/mpp}}
  [[ -n $cache && $cache != *:* ]] && (umask 077 && mkdir -p "$cache") 2>/dev/null || return 1
  # The cache contains code, so other users must not be able to replace it.
  [[ -O $cache && -z $(find "$cache" -maxdepth 0 -perm /022) ]] || return 1
  build=$(stat -Lc '%n %s %Z' "$JAVA_HOME/lib/modules" "$1"/*.jar 2>/dev/null | cksum) || return 1
  echo "$cache/build-${build%% *}"
}
