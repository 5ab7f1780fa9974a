# shellcheck shell=bash
# Sets JAVA_HOME to a JDK that is new enough for MPP. Sourced by ./mpp, ./mvnw and the distribution's bin/mpp. The
# version is read from the JDK's `release` file, which avoids starting a JVM.

mpp_java_release=25
# The tool that the JDK must contain. Builds need javac; the distribution's launchers set this to java.
mpp_java_tool=${mpp_java_tool:-javac}

# jdk_release DIR: stores the feature release of the JDK in DIR in $REPLY. Fails if DIR is not a usable JDK.
jdk_release() {
  local line
  REPLY=
  [[ -x $1/bin/java && -x $1/bin/$mpp_java_tool && -r $1/release ]] || return 1
  while IFS= read -r line || [[ -n $line ]]; do
    if [[ $line =~ ^JAVA_VERSION=\"?(1\.)?([0-9]+) ]]; then
      REPLY=${BASH_REMATCH[2]}
      return 0
    fi
  done <"$1/release"
  return 1
}

# Searches JAVA_HOME, then PATH, then the usual installation directories. Among those directories, the oldest suitable
# release is preferred, because MPP is tested with it.
find_jdk() {
  local dir best='' best_release=999 on_path rejected=
  if [[ -n ${JAVA_HOME:-} ]]; then
    if jdk_release "$JAVA_HOME"; then
      ((REPLY >= mpp_java_release)) && return 0
      rejected+="  JDK $REPLY in $JAVA_HOME (JAVA_HOME)"$'\n'
    else
      rejected+="  no JDK in $JAVA_HOME (JAVA_HOME)"$'\n'
    fi
  fi
  if on_path=$(command -v "$mpp_java_tool") && on_path=$(readlink -f "$on_path" 2>/dev/null); then
    dir=${on_path%/bin/*}
    if jdk_release "$dir"; then
      if ((REPLY >= mpp_java_release)); then
        export JAVA_HOME=$dir
        return 0
      fi
      rejected+="  JDK $REPLY in $dir (PATH)"$'\n'
    fi
  fi
  for dir in /usr/lib/jvm/* /usr/java/* /opt/*jdk* /opt/java/* /opt/*/jdk* \
    "${XDG_CACHE_HOME:-${HOME:-/nonexistent}/.cache}"/mpp/jdk-*/lib/jvm \
    "${HOME:-/nonexistent}"/.sdkman/candidates/java/* "${HOME:-/nonexistent}"/.jdks/* \
    /Library/Java/JavaVirtualMachines/*/Contents/Home \
    "${HOME:-/nonexistent}"/Library/Java/JavaVirtualMachines/*/Contents/Home \
    /opt/homebrew/opt/openjdk*/libexec/openjdk.jdk/Contents/Home; do
    jdk_release "$dir" || continue
    if ((REPLY >= mpp_java_release && REPLY < best_release)); then
      best=$dir best_release=$REPLY
    elif ((REPLY < mpp_java_release)) && [[ $rejected != *" $dir"* && ! -L $dir ]]; then
      rejected+="  JDK $REPLY in $dir"$'\n'
    fi
  done
  if [[ -n $best ]]; then
    export JAVA_HOME=$best
    return 0
  fi
  {
    if [[ $mpp_java_tool == javac ]]; then
      echo "MPP needs a JDK $mpp_java_release or newer (a full JDK: with javac), and none was found."
    else
      echo "MPP needs Java $mpp_java_release or newer, and none was found."
    fi
    [[ -n $rejected ]] && printf 'Found, but not usable:\n%s' "$rejected"
    echo "Install one, for example:"
    echo "  https://adoptium.net/temurin/releases/?version=$mpp_java_release   (packages and archives)"
    echo "  curl -s https://get.sdkman.io | bash && source ~/.sdkman/bin/sdkman-init.sh && sdk install java $mpp_java_release-tem"
    echo "and set JAVA_HOME to its directory if that is not a standard location."
  } >&2
  return 1
}
