# shellcheck shell=bash
# Sourced by ./mpp, which sets $home. `locked_build` rebuilds MPP if the sources have changed.

target=${home:?}/chaos-tests/target
lab_target=$home/chaos-tests/lab/target
stamp=$target/.mpp-built
log=$target/.mpp-build.log
# Link to the current build. Each build has its own directory, so that it never replaces the jars of a running process.
run=$target/run

is_build_current() {
  [[ -f $stamp && -d $run/lab ]] || return 1
  cd "$home" || return
  [[ -z $(find pom.xml {.,node,chaos-tests}/*/{pom.xml,src} deploy/dist deploy/integrations/*[.-]* .mvn/wrapper -newer "$stamp" -type f \
    ! -path '*/src/test/*' -print -quit 2>/dev/null) ]]
}

progress() {
  local line shown='' downloads=0 step=0 steps=0 name='' text bar
  while IFS= read -r line; do
    printf '%s\n' "$line" >>"$log"
    if [[ $line == *Building\ *\[*/*\]* && $line =~ Building\ (.*)\ [^\ ]+\ +\[([0-9]+)/([0-9]+)\] ]]; then
      name=${BASH_REMATCH[1]} step=${BASH_REMATCH[2]} steps=${BASH_REMATCH[3]}
    elif [[ $line == *Downloaded\ from* ]]; then
      downloads=$((downloads + 1))
      ((downloads % 10 == 0)) || continue
      [[ -t 2 ]] || ((downloads % 200 == 0)) || continue
    else
      continue
    fi
    text="module $step of $steps · ${name%%:*}"
    ((downloads > 0)) && text+=" · $downloads files downloaded"
    [[ $text == "$shown" ]] && continue
    shown=$text
    if [[ -t 2 ]]; then
      bar=
      ((steps > 0)) && printf -v bar '%*s' $((step * 20 / steps)) '' && bar=${bar// /#}
      printf '\r\033[Kbuilding MPP [%-20s] %s' "$bar" "$text" >&2
    else
      printf 'building MPP: %s\n' "$text" >&2
    fi
  done
  [[ -t 2 ]] && printf '\r\033[K' >&2
  return 0
}

# Assembles the distribution and the test tools in a new directory, and deletes older builds that are no longer in use.
keep_build() {
  local next old jar part
  next=$(mktemp -d "$target/run-XXXXXX")
  chmod 755 "$next"
  mkdir "$next"/{bin,lib,lab}
  install -m 755 "$home"/deploy/dist/{mpp,mpp-lab,mpp-seed-ssh} "$next/bin"
  install -m 755 "$home"/deploy/dist/create-{aot,command}-cache.sh "$next/lib"
  install -m 644 "$home/deploy/dist/java-options.sh" "$home/.mvn/wrapper/find-jdk.sh" "$next/lib"
  mv "$lab_target"/mpp-lab-*.jar "$next/lab"
  for jar in "$lab_target"/lib/*.jar; do
    part=lab
    [[ ! -e $home/deploy/target/runtime/${jar##*/} ]] || part=lib
    ln "$jar" "$next/$part" 2>/dev/null || cp "$jar" "$next/$part"
  done
  echo "building MPP: start-up cache" >&2
  "$next/lib/create-command-cache.sh" >>"$log" || true
  ln -sfn "${next##*/}" "$run.next"
  mv -T "$run.next" "$run"
  rm -rf "$target/classes-of-commands"
  # Keep recent builds: a process may not have opened its jars yet, and only root can see other users' open files.
  find "$target" -maxdepth 1 -name 'run-*' -mmin +$((EUID == 0 ? 1 : 1440)) -print0 | while IFS= read -r -d '' old; do
    [[ $old == "$next" || -n $(find /proc/[0-9]*/fd -lname "$old/*" -print -quit 2>/dev/null) ]] || rm -rf "$old"
  done
}

# A build consists of begin_build, Maven's `package` phase for deploy and chaos-tests/lab, and end_build.
begin_build() {
  # Remove old jars, which would otherwise remain after a version change.
  rm -rf "${lab_target:?}/lib" "$lab_target"/mpp-lab-*.jar "$home/deploy/target/runtime"
  mkdir -p "$target"
  : >"$stamp.next" # A source file that changes during the build triggers another build.
}

end_build() {
  keep_build
  mv "$stamp.next" "$stamp"
}

build() {
  is_build_current && return 0
  if [[ ! -w $target ]]; then
    [[ -d $run/lab ]] || {
      echo "MPP is not built yet, and $(id -un) may not write to $home: run ./mpp --version as its owner" >&2
      return 1
    }
    echo "note: the sources are newer than the build, and $(id -un) may not write to $home" >&2
    return 0
  fi
  # Skip static analysis for the first build of an unmodified checkout, which has passed CI.
  local attempt first='' update=''
  [[ -e $stamp || -n $(git -C "$home" status --porcelain 2>/dev/null) ]] || first=-Dunchecked
  begin_build
  : >"$log"
  echo "building MPP (takes a minute or two; later runs reuse the build) …" >&2
  for attempt in 1 2 3; do
    # -U: Maven remembers for a day that a download failed.
    ((attempt == 1)) || update=-U
    "$home/mvnw" -B $update -f "$home/pom.xml" -T 2 -pl deploy,chaos-tests/lab -am package $first \
      -Dmaven.test.skip=true -Dspotless.check.skip=true </dev/null 2>&1 | progress && break
    if [[ $attempt != 3 ]] && grep -qE 'Could not transfer|Premature end|Checksum validation failed' "$log"; then
      echo "a download was interrupted; retrying …" >&2
      : >"$log"
      continue
    fi
    {
      echo "The build failed:"
      grep -E '^\[ERROR\]|BUILD FAILURE' "$log" | head -n 20 || tail -n 20 "$log"
      echo "Full log: $log"
    } >&2
    return 1
  done
  end_build
  # Otherwise the next Maven build would reuse these classes without static analysis.
  [[ -z $first ]] || rm -rf "$home"/{.,node,chaos-tests}/*/target/{classes,maven-status}
}

# Serializes concurrent builds. A caller that had to wait finds the build up to date.
locked_build() {
  mkdir -p "$target" 2>/dev/null || true
  if [[ ! -w $target ]]; then
    build
  elif command -v flock >/dev/null; then
    (
      flock -n 9 || {
        echo "waiting for another ./mpp build to finish …" >&2
        flock 9
      }
      build 9>&-
    ) 9>"$target/.mpp-build.lock"
  else
    local pid
    until mkdir "$target/.mpp-build.dir" 2>/dev/null; do
      pid=$(cat "$target/.mpp-build.dir/pid" 2>/dev/null || true)
      if [[ -n $pid ]] && ! kill -0 "$pid" 2>/dev/null; then
        rm -rf "$target/.mpp-build.dir" # The lock's owner was killed.
      fi
      sleep 0.2
    done
    echo $$ >"$target/.mpp-build.dir/pid"
    local result=0
    (build) || result=$?
    rm -rf "$target/.mpp-build.dir"
    return $result
  fi
}
