# Sourced by the repository's ./mpp and by bin/mpp of a distribution: how Java is started for a command of MPP.

# Whether the options of `mpp node` name a site that is a witness: its mpp.yml has `witness: true` in the entry
# with that name. What this does not understand gets the memory of a site with servers, which serves a witness too.
witness() {
  local file=mpp.yml site= option
  while (($# > 0)); do
    option=$1
    case $option in
      --config=* | --site=*) set -- "${option%%=*}" "${option#*=}" "${@:2}" ;;
    esac
    case $1 in
      --config) file=${2:-} && shift ;;
      --site) site=${2:-} && shift ;;
    esac
    (($# > 0)) && shift
  done
  [[ -r $file ]] || return 1
  awk -v site="$site" '
    { sub(/(^|[ \t])#.*/, "") }
    /^site:/ && site == "" { site = $2; gsub(/["\047]/, "", site) }
    /^[^] \t-]/ { inside = /^["\047]?sites["\047]?:/ }
    inside { text = text $0 "\n" }
    END {
      # A list in brackets, as one with dashes.
      gsub(/[[,][ \t\n]*\{/, "\n- {", text)
      n = split(text, entry, /\n[ \t]*-[ \t]/)
      for (i = 2; i <= n; i++) {
        gsub(/["\047]/, "", entry[i])
        gsub(/[{},]/, " ", entry[i])
        gsub(/[ \t\n]+/, " ", entry[i])
        own = index(" " entry[i] " ", " name: " site " ")
        if (own && index(" " entry[i] " ", " witness: true ")) exit 0
      }
      exit 1
    }' "$file"
}

# For every command.
flags=(--enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow
  -XX:+UseSerialGC -XX:+ExitOnOutOfMemoryError -XX:-CreateCoredumpOnCrash)
# Only the C library's words tell a refused connection from one that timed out, and Java encodes the arguments of
# programs (a schema for mariadb-dump) as the locale says. LANGUAGE outranks LC_ALL (gettext(3)).
export LC_ALL=C.UTF-8 LANGUAGE=C
small=
archive=

# java_options COMMAND…: adds to `flags` what this command needs; leaves in $role what it is: node, dns, or operator
# for those that only ask, and in $main the class to start. $archive names the archive of classes that suits it, if any.
java_options() {
  role=operator
  main=dev.mpp.node.Main
  [[ ! ${1:-} =~ ^(status|list|ready|why-not|is-active|journal|watch)$ ]] || archive=$1
  # `mpp status` alone, and what a shell asks to complete a word, do without most libraries.
  [[ ! $* =~ ^(status|names [A-Z:]+)$ || -n ${!MPP_TLS*}${MPP_CONTEXT:-} || -z ${HOME:-} ||
    -e ${XDG_CONFIG_HOME:-${HOME:-}/.config}/mpp/contexts.yml ]] || archive=quick main=dev.mpp.cli.QuickStatus
  case ${1:-} in
    # Their subcommands ask a running daemon.
    node) [[ ${2:-} =~ ^(restart|stop)$ ]] || role=node ;;
    dns) [[ ! " $* " =~ \ --zone[\ =] ]] || role=dns ;;
  esac
  case $role in
    node)
      [[ " $* " =~ \ (--check|--help|-h)\  ]] || archive=node
      # A heap that gives back what it does not use; what the C library holds in vain is returned twice a minute.
      flags+=(-Xmx256m -XX:+UseCompactObjectHeaders -XX:TrimNativeHeapInterval=30000)
      if witness "$@"; then
        # A vote needs little: no optimising compiler, the other one only for what runs often.
        archive=${archive:+witness}
        small=true
        flags+=(-Xms16m -Xmn2m -XX:MinHeapFreeRatio=5 -XX:MaxHeapFreeRatio=10
          -XX:TieredStopAtLevel=1 -XX:CompileThresholdScaling=5 -XX:ReservedCodeCacheSize=32m)
      else
        # The young generation, all of which is always in use, grows with what lives in the heap. The optimising
        # compiler waits for what runs really often: else it costs more at the start than it ever saves.
        flags+=(-Xms32m -XX:NewSize=8m -XX:MaxNewSize=32m -XX:NewRatio=4 -XX:MinHeapFreeRatio=10 -XX:MaxHeapFreeRatio=20
          -XX:Tier4InvocationThreshold=100000 -XX:Tier4MinInvocationThreshold=12000
          -XX:Tier4CompileThreshold=300000 -XX:Tier4BackEdgeThreshold=800000)
      fi
      # Two copies of Netty (Ratis' own, and that of gRPC and the HTTP server) with a pool each: one small arena instead
      # of several of 4 MiB chunks.
      local netty
      for netty in io.netty org.apache.ratis.thirdparty.io.netty; do
        flags+=("-D$netty.allocator.numHeapArenas=1" "-D$netty.allocator.numDirectArenas=1" "-D$netty.allocator.maxOrder=3" "-D$netty.jfr.enabled=false")
      done
      export MALLOC_ARENA_MAX=${MALLOC_ARENA_MAX:-2}
      ;;
    dns)
      # Serving goes on for long and wants the optimising compiler; questions about DNS do not.
      # What a short connection leaves behind is to die young: else a slow-loris fills the heap before it is looked at.
      flags+=(-Xms64m -Xmx256m -Xmn32m -XX:SurvivorRatio=2)
      ;;
    *)
      # Most of it runs once: neither worth compiling nor, when called by reflection, a class of its own; one question
      # needs no pool of memory, and nobody watches so short a life.
      flags+=(-XX:TieredStopAtLevel=1 -XX:CompileThresholdScaling=5 -Djdk.reflect.useNativeAccessorOnly=true -Xmx256m
        -XX:-UsePerfData -Dio.netty.jfr.enabled=false -Dio.netty.allocator.type=unpooled)
      ;;
  esac
}

# class_path JAR…: goes by the environment, so that process lists stay readable.
class_path() {
  local jar
  CLASSPATH=
  for jar in "$@"; do
    if [[ $jar == *:* ]]; then
      echo "mpp: Java cannot read ${jar%/*}, as there is a colon in its name: move MPP to a folder without one" >&2
      return 1
    fi
    # Each class that is looked for in vain has Java read every jar.
    if [[ $archive == quick ]]; then
      case ${jar##*/} in
        mpp-node-* | mpp-core-* | mpp-proto-* | grpc-* | netty-*) ;;
        protobuf-java-[0-9]* | guava-* | failureaccess-* | perfmark-* | picocli-* | jspecify-*) ;;
        *) continue ;;
      esac
    fi
    # Java keeps the table of contents of each jar in its heap: a node goes without those that it never opens. Bouncy
    # Castle signs for `mpp certs`.
    case ${role:-}${small:+-witness}/${jar##*/} in
      node*/bc*-jdk18on-* | node-witness/jmh-* | node-witness/commons-math* | node-witness/mpp-chaos-tests-*) continue ;;
    esac
    CLASSPATH+=${CLASSPATH:+:}$jar
  done
  export CLASSPATH
}

# class_archive FOLDER: Java starts in half the time with an archive of the classes that the same command loaded before.
# The first start writes their names down, and a process with little priority makes the archive soon after. At its end
# Java adds what it had linked: the next start makes a better archive of that. Its name says from which Java and which
# jars, so that an upgrade has its own; without a folder to write to all works as well.
# After `class_path`, just before Java is started; its options have to be complete but for the class.
class_archive() {
  local folder=$1 file of
  [[ -n $archive && -n $folder ]] && { [[ -d $folder ]] || (umask 077 && mkdir -p "$folder") 2>/dev/null; } || return 0
  # What somebody else wrote would run with our rights.
  [[ -O $folder && -z $(find "$folder" -maxdepth 0 -perm /022) ]] || return 0
  of=$(IFS=: && stat -Lc '%n %s %Y %Z' "$JAVA_HOME/lib/modules" $CLASSPATH 2>/dev/null | cksum) || return 0
  file=$folder/$archive-${of%% *}
  if [[ -O $file.jsa && ! -L $file.jsa ]]; then
    flags+=("-XX:SharedArchiveFile=$file.jsa" -Xlog:cds=off -Xlog:aot=off -Xlog:class+path=off)
  fi
  if [[ -e $file.jsa ]] && to_improve "$file"; then
    # Twice: Java, which takes the place of this shell, would not bury its child.
    (make_archive "$file" "$file.linked" </dev/null >/dev/null 2>&1 &)
  elif [[ ! -e $file.jsa ]]; then
    # Left behind by a process that was killed.
    [[ ! -e $file.classes ]] || find "$file.classes" -mmin +10 -delete 2>/dev/null || true
    if [[ -w $folder ]] && (umask 077 && set -o noclobber && : >"$file.classes") 2>/dev/null; then
      (make_archive "$file" "$file.classes" </dev/null >/dev/null 2>&1 &)
      flags+=("-XX:DumpLoadedClassList=$file.classes")
    fi
  fi
}

# to_improve FILE: whether FILE.linked is for us to read: a list that is complete, or whose last reader was killed.
to_improve() {
  { grep -qs '^@cp' "$1.classes" && mv "$1.classes" "$1.linked" 2>/dev/null; } ||
    [[ -n $(find "$1.linked" -mmin +10 2>/dev/null) ]] || return 1
  touch "$1.linked"
}

# worth_it CLASSES: what ended at once, or had no answer, did not load much.
worth_it() {
  if [[ $archive == node || $archive == witness ]]; then
    grep -q 'mpp/node/api/OperatorServer' "$1" # the last to be started
  else
    grep -q MessagesAvailable "$1"
  fi
}

# make_archive FILE CLASSES: FILE.jsa of these classes, when the start is over.
make_archive() {
  local wait=5 ended= new=$1.$BASHPID.new
  trap '' HUP
  [[ $archive != node && $archive != witness ]] || wait=20
  sleep "$wait"
  if ! worth_it "$2"; then
    rm -f "$2"
    return
  fi
  ! grep -q '^@cp' "$2" || ended=true
  # It takes some 450 MB for seconds: nothing that is needed may end for that.
  echo 1000 >/proc/self/oom_score_adj || true
  umask 077
  find "${1%/*}" -maxdepth 1 -type f -mtime +7 ! -name "${1##*/}.*" \
    \( -name '*-[0-9]*.jsa' -o -name '*-[0-9]*.classes' -o -name '*-[0-9]*.linked' -o -name '*-[0-9]*.new' \) -delete || true
  if (($(awk '/^MemAvailable/ { print $2 }' /proc/meminfo) > 1000000)); then
    # Classes that are linked already save a node a quarter of its start.
    nice -n 15 "$JAVA_HOME/bin/java" "${flags[@]}" -Xshare:dump -XX:+AOTClassLinking \
      "-XX:SharedClassListFile=$2" "-XX:SharedArchiveFile=$new" && mv "$new" "$1.jsa"
  fi
  rm -f "$new"
  # To the list of a node that runs something will be added.
  [[ -z $ended ]] || rm -f "$2"
}
