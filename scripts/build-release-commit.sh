#!/usr/bin/env bash
# Builds a commit of this repository, unless its build is cached, and prints the directory that contains bin/mpp and lib.
#
#   scripts/build-release-commit.sh "$(cat releases/previous-commit)"
#
# A build enters the cache with one rename, so an interrupted run leaves nothing that a later run would use.
set -euo pipefail

fail() {
  printf '%s\n' "$@" >&2
  exit 1
}

if [[ $# != 1 || $1 == -* ]]; then
  echo "Usage: scripts/build-release-commit.sh COMMIT" >&2
  exit 2
fi
repository=$(readlink -f "$(dirname "$(readlink -f "$0")")/..")
cache=${XDG_CACHE_HOME:-$HOME/.cache}/mpp

# A full hash finds a cached build even if the repository lacks the commit.
commit=$1
if [[ ! $commit =~ ^[0-9a-f]{40}$ || ! -d $cache/release-$commit ]]; then
  shallow=$(git -C "$repository" rev-parse --is-shallow-repository) ||
    fail "Cannot build the commit $1, because git cannot read $repository. Use a git clone of MPP."
  if ! commit=$(git -C "$repository" rev-parse --quiet --verify "$1^{commit}"); then
    [[ $shallow == false ]] ||
      fail "Cannot build the commit $1, because $repository is a shallow clone that does not contain it." \
        "Run 'git fetch --unshallow', or check out with 'fetch-depth: 0' in a workflow."
    fail "Cannot build the commit $1, because $repository does not contain it. Check the name, or run 'git fetch'."
  fi
fi
build=$cache/release-$commit

if [[ ! -d $build ]]; then
  mkdir -p "$cache"
  exec 9>"$build.lock"
  flock -n 9 || {
    echo "waiting for another build of $commit to finish …" >&2
    flock 9
  }
fi

if [[ ! -d $build ]]; then
  # Each run has its own sources, because the Maven process of a killed run may still be writing.
  rm -rf "$build".sources-* || true
  sources=$(mktemp -d "$build.sources-XXXXXX")
  git -C "$repository" archive "$commit" | tar -x -C "$sources"
  # The ceiling keeps the build from finding a repository above the cache.
  (cd "$sources" && GIT_CEILING_DIRECTORIES=$cache ./mpp --version) >&2 9>&- ||
    fail "The build of $commit failed. Its sources remain in $sources until the next attempt."
  mv -T "$(readlink -f "$sources/chaos-tests/target/run")" "$build"
  rm -rf "$sources"
fi
echo "$build"
