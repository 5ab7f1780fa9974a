# shellcheck shell=bash
# Sourced by bin/mpp and bin/mpp-lab: the JVM options and environment that all commands share.

flags=(--enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow
  -XX:+UseSerialGC -XX:+ExitOnOutOfMemoryError -XX:-CreateCoredumpOnCrash)
# gRPC and Micronaut would load the native library of Netty, which only the router needs. The router overrides this.
flags+=(-Dio.netty.transport.noNative=true)

# Added for `mpp node`, and for the training run of its AOT cache.
node_flags=(-Xms32m -XX:+UseCompactObjectHeaders)
# New classes and compiled code would otherwise trigger full collections, most likely during the first failover.
node_flags+=(-XX:MetaspaceSize=128m -XX:ReservedCodeCacheSize=240m)
# Returns the memory that the compilers have freed to the operating system.
node_flags+=(-XX:TrimNativeHeapInterval=60000)
# Keeps the optimizing compiler from competing with start-up, which must fit into lease.restart-grace.
node_flags+=(-XX:Tier4InvocationThreshold=100000 -XX:Tier4MinInvocationThreshold=12000
  -XX:Tier4CompileThreshold=300000 -XX:Tier4BackEdgeThreshold=800000)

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
  # The JVM accepts a cache in any directory if the jars have kept their sizes and modification times. A reproducible
  # build can change MPP's code without changing either.
  build=$({
    stat -Lc %s "$JAVA_HOME/lib/modules" && cat "$JAVA_HOME/release" &&
      cd "$1" && stat -Lc '%n %s %Y' -- *.jar && cksum mpp-*.jar
  } 2>/dev/null | cksum) || return 1
  echo "$cache/build-${build%% *}"
}
