# shellcheck shell=bash
# Runs Docker or Podman. Sourced by try-containers.sh, which sets $work and $tool_cache.
#
# A running Docker engine is used as it is. Podman gets its own image store and network namespace, so it changes neither
# the user's containers nor the host's firewall.
# shellcheck disable=SC2034 # try-containers.sh reads compose_program

engine_program=docker
compose_program=(docker compose)
# Prefix for commands that must run in the engine's network namespace.
in_engine_network=()
background_pids=()

engine() { "${in_engine_network[@]}" "$engine_program" "$@"; }

# Selects the engine, and adds what it lacks to the installation plan.
select_engine() {
  local cached_compose=${tool_cache:?}/compose
  if docker info >/dev/null 2>&1; then
    docker compose version >/dev/null 2>&1 || fail "Docker has no Compose plugin. Install docker-compose-plugin."
    return
  fi
  ((EUID == 0)) || fail "No Docker engine is reachable, and the test with Podman requires root." \
    "Start Docker, or run this command with sudo."
  engine_program=podman
  require_program podman podman podman
  require_program runc runc runc
  require_program iptables iptables iptables-nft
  require_program nft nftables nftables
  require_program ip iproute2 iproute
  compgen -G '/usr/lib*/podman/netavark' >/dev/null || add_package netavark netavark
  compgen -G '/usr/lib*/podman/aardvark-dns' >/dev/null || add_package aardvark-dns aardvark-dns
  if [[ -e $cached_compose/complete ]] || has_micromamba; then
    [[ -e $cached_compose/complete ]] || conda_environments+=("compose docker-compose")
    compose_program=("$cached_compose/bin/docker-compose")
  else
    require_program docker-compose docker-compose docker-compose
    compose_program=(docker-compose)
  fi
}

# Must run in a private mount namespace, with which the mounts and the network namespace disappear.
start_podman() {
  local state=$tool_cache/container-test/run
  mkdir -p "$state"
  mount -t tmpfs tmpfs "$state"
  cat >"${work:?}/storage.conf" <<END
[storage]
driver = "overlay"
graphroot = "$tool_cache/container-test/images"
runroot = "$state/storage"
END
  # crun rejects hosts that mount both cgroup versions. The default ulimits can exceed the host's limits.
  cat >"$work/containers.conf" <<END
[containers]
default_ulimits = []
log_driver = "k8s-file"
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "file"
tmp_dir = "$state/engine"
[network]
network_backend = "netavark"
network_config_dir = "$state/networks"
END
  export CONTAINERS_STORAGE_CONF=$work/storage.conf CONTAINERS_CONF=$work/containers.conf
  export DOCKER_HOST=unix://$work/api.sock
  touch "$state/net"
  unshare --net="$state/net" ip link set lo up
  in_engine_network=(nsenter "--net=$state/net")
  # Containers and volumes remain if an earlier run was killed.
  prepare "start Podman" engine rm --all --force --time 0
  engine volume rm --all --force >/dev/null
  "${in_engine_network[@]}" podman system service --time=0 "$DOCKER_HOST" 2>"$work/podman.log" &
  background_pids+=($!)
  until_true 60 test -S "$work/api.sock" || fail "Podman's API did not start:" "$(<"$work/podman.log")"
}

# Podman schedules health checks with systemd, which may be absent and does not know the private image store.
run_podman_health_checks() {
  local id
  while sleep 2; do
    for id in $(engine ps --quiet --filter health=starting); do
      engine healthcheck run "$id" || true
    done
  done
}

stop_engine() {
  [[ ${#in_engine_network[@]} == 0 ]] || engine rm --all --force --time 0 >/dev/null || true
  ((${#background_pids[@]} == 0)) || kill "${background_pids[@]}" 2>/dev/null || true
  wait
}
