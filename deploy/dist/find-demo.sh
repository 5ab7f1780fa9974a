# shellcheck shell=bash
# Sourced by the launchers of a checkout and of an unpacked archive. The deb and rpm packages omit this file.

# connect_to_demo HOME: directs operator commands to the demo that was started from HOME. Fails if that demo is not
# running, or if the user has selected a node.
connect_to_demo() {
  local demo=${MPP_DEMO_DIR:-$1/.mpp-demo} pid
  [[ -z ${MPP_NODE:-} && -r $demo/supervisor.pid && -r $demo/operators ]] || return 1
  read -r pid _ <"$demo/supervisor.pid" && [[ -d /proc/$pid ]] || return 1
  MPP_NODE=$(<"$demo/operators")
  export MPP_NODE
}
