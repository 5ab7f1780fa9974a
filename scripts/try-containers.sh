#!/usr/bin/env bash
# Runs MySqlContainerIT, builds the container image, and takes the Compose example through one failover.
set -euo pipefail
umask 022

scripts=$(dirname "$(readlink -f "$0")")
home=${scripts%/*}
# shellcheck source=.mvn/wrapper/find-jdk.sh
source "$home/.mvn/wrapper/find-jdk.sh"
# shellcheck source=scripts/prerequisites.sh
source "$scripts/prerequisites.sh"
# shellcheck source=scripts/package-test/checks.sh
source "$scripts/package-test/checks.sh"
# shellcheck source=scripts/container-test/engine.sh
source "$scripts/container-test/engine.sh"
# shellcheck source=scripts/container-test/images.sh
source "$scripts/container-test/images.sh"

usage='Usage: scripts/try-containers.sh [testcontainers | compose [ARCHIVE]]
Runs both tests, or the one that is named:
  testcontainers   Runs MySqlContainerIT.
  compose          Builds the image and takes deploy/container/compose.yml through a failover. ARCHIVE is the release
                   archive for x86-64. By default, scripts/release.sh builds it, which requires Eclipse Temurin 25.
Uses a running Docker engine, or otherwise installs and uses Podman, which requires root. If the base images cannot be
pulled, or with MPP_PULL=no, stand-ins are built locally. Podman keeps its images in ~/.cache/mpp/container-test.
Exit status: 0 passed, 1 failed, 2 could not start.'

export MPP_IMAGE=localhost/mpp-under-test DB_ROOT_PASSWORD=root-of-the-test

compose() {
  timeout 600 "${compose_program[@]}" --project-name mpp-test -f "$home/deploy/container/compose.yml" \
    -f "$home/deploy/container/compose.router.yml" "$@" </dev/null
}

# prepare DESCRIPTION COMMAND...: like `check`, for a step whose failure says nothing about MPP.
prepare() { (check "$@") || exit 2; }

clean_up() {
  local status=$?
  if [[ -n ${MARIADB_IMAGE:-} ]]; then
    ((status == 0)) || compose logs --no-color --tail 25 || true
    compose down --volumes --timeout 0 >/dev/null 2>&1 || true
    engine rmi "$MPP_IMAGE" >/dev/null 2>&1 || true
  fi
  stop_engine
  rm -rf --one-file-system "$work"
}

# sql CONTAINER HOST USER PASSWORD STATEMENTS
sql() { compose exec -T -e "MYSQL_PWD=$4" "$1" mariadb --skip-ssl --connect-timeout=10 -h "$2" -u "$3" -BN -e "$5"; }
as_root() { sql "$1" 127.0.0.1 root "$DB_ROOT_PASSWORD" "$2"; }
# The client runs in db2 and finds the ACTIVE server through MPP's name servers.
as_application() { sql db2 db.example.com app app "$1"; }

# resolves_to NAME_SERVER ADDRESS: also makes NAME_SERVER the client's name server.
resolves_to() {
  prints "$2 " compose exec -T db2 sh -c "echo nameserver $1 >/etc/resolv.conf; getent ahostsv4 db.example.com"
}

is_served_by() { prints $'served by\t'"$1" compose logs --no-color --tail 1 application; }

have_nodes_kept_running() {
  local site
  for site in site1 site2 witness; do
    prints "running 0" engine inspect --format '{{.State.Status}} {{.RestartCount}}' "$(compose ps -a -q "$site")" ||
      return
  done
}

test_testcontainers() {
  local java=$work/jdk/bin/java
  # Only the test JVM enters the engine's network namespace, so Maven can still download.
  mkdir -p "${java%/*}"
  printf '#!/usr/bin/env bash\nexec %s "$@"\n' "$(printf '%q ' "${in_engine_network[@]}" "$JAVA_HOME/bin/java")" >"$java"
  chmod +x "$java"
  # Both disabled features would pull images of their own.
  check "MySqlContainerIT passes" env TESTCONTAINERS_RYUK_DISABLED=true TESTCONTAINERS_CHECKS_DISABLE=true \
    "$home/mvnw" -B -ntp -f "$home/pom.xml" -pl chaos-tests/external-scenarios -am test -Dtest=MySqlContainerIT \
    "-Djvm=$java" "-Dmpp.mysql.image=$mysql_image"
  cp "$work/output" "$work/maven.log"
  check "MySqlContainerIT was not skipped" grep 'Tests run: [1-9].*Skipped: 0.*MySqlContainerIT' "$work/maven.log"
}

build_image() {
  mkdir "$work/context"
  if [[ -z $archive ]]; then
    "$scripts/release.sh" </dev/null >"$work/release.log" 2>&1 || { (($? == 2)) && fail "$(<"$work/release.log")"; } ||
      { cat "$work/release.log" && echo "FAILED     the release builds" && exit 1; }
    cp "$home"/deploy/target/dist/mpp-*-linux-x86_64.tar.gz "$work/context"
  else
    cp "$archive" "$work/context"
  fi
  check "the image builds" engine build --network none --build-arg "DEBIAN=$debian_image" \
    --file "$home/deploy/container/Dockerfile" --tag "$MPP_IMAGE" "$work/context"
  check "the image contains the licences" engine run --rm --network none --entrypoint ls "$MPP_IMAGE" -L \
    /opt/mpp/{NOTICE,licenses/{THIRD-PARTY.txt,mysql-connector-j/LICENSE.txt,java-runtime/java.base/LICENSE}}
}

# Follows docs/how-to/containers.md.
test_compose() {
  local health_checks=
  export MARIADB_IMAGE=$mariadb_image
  if [[ $engine_program == podman ]]; then
    run_podman_health_checks >/dev/null 2>&1 &
    health_checks=$!
    background_pids+=("$health_checks")
  fi
  check "the example starts" compose up --detach
  [[ -z $health_checks ]] || kill "$health_checks"
  check "the status is OK" until_true 180 compose exec -T site1 mpp status
  check "site2 is ready to take over" until_true 120 prints "site2 ready to take over" compose exec -T site1 mpp status
  check "site1 resolves the service name to db1" until_true 60 resolves_to 172.30.57.10 172.30.57.11
  check "site2 resolves the service name to db1" until_true 60 resolves_to 172.30.57.20 172.30.57.11
  check "the application gets a table" as_root db1 "CREATE DATABASE shop; CREATE TABLE shop.orders (id INT PRIMARY KEY);
    CREATE USER app IDENTIFIED BY 'app'; GRANT SELECT, INSERT ON shop.* TO app"
  check "the application writes" as_application 'INSERT INTO shop.orders VALUES (1)'
  check "db2 rejects writes" until_true 60 prints "ERROR 1290" sql db2 127.0.0.1 app app 'INSERT INTO shop.orders VALUES (0)'
  check "the sidecar leads to db1" until_true 60 is_served_by 1

  check "db1 is killed" compose kill db1
  check "site2 is ACTIVE" until_true 120 prints "writable at site2" compose exec -T site1 mpp status --json
  check "site2 resolves the service name to db2" until_true 60 resolves_to 172.30.57.20 172.30.57.21
  check "the application writes again" until_true 120 as_application 'INSERT IGNORE INTO shop.orders VALUES (2)'
  check "both acknowledged rows exist" prints "[1,2]" as_application 'SELECT JSON_ARRAYAGG(id ORDER BY id) FROM shop.orders'
  check "the sidecar leads to db2" until_true 60 is_served_by 2
  check "no node has exited" have_nodes_kept_running
}

archive=${2:-}
case $#:${1:-} in
  0: | 1:testcontainers | 1:compose) ;;
  2:compose) [[ -f $archive && $archive == *-linux-x86_64.tar.gz ]] || fail "$archive is not an archive for x86-64." ;;
  1:-h | 1:--help) echo "$usage" && exit ;;
  *) fail "$usage" ;;
esac

export PATH=$PATH:/usr/sbin:/sbin
select_engine
require_build_tools
install_missing
system_packages=() conda_environments=()
find_jdk || exit 2
if [[ $engine_program == podman && -z ${MPP_TEST_IS_ISOLATED:-} ]]; then
  unshare --mount --net true || fail "Podman needs the privilege to create namespaces."
  mkdir -p "$tool_cache/container-test"
  MPP_TEST_IS_ISOLATED=yes exec flock --close "$tool_cache/container-test/lock" unshare --mount "$0" "$@"
fi

work=$(mktemp -d /var/tmp/mpp-containers-XXXXXX)
trap clean_up EXIT
[[ $engine_program == docker ]] || start_podman
provide_images
# Testcontainers comes first, because the release build discards the classes that Maven could reuse.
[[ ${1:-} == compose ]] || test_testcontainers
if [[ ${1:-} != testcontainers ]]; then
  build_image
  test_compose
fi
echo "All checks passed with $engine_program. $stand_in_note"
