#!/bin/bash
# A client that connects by the service name, keeps its session as long as possible, and inserts a row every 20 ms.
# It records every write in /root/acknowledged or /root/failed. Its IDs follow the optional first argument, and
# the second is how many seconds it waits for a commit.
trap '' PIPE
id=${1:-0}
while [[ ! -e /root/stop-writer ]]; do
  host=$(getent ahostsv4 db.example.com | awk 'NR == 1 {print $1}')
  if [[ -z $host ]]; then
    echo "$(date +%T) the service name has no address" >>/root/failed
    sleep 0.2
    continue
  fi
  coproc db {
    exec mariadb --no-defaults --ssl-ca=/srv/tls/db.crt -h "$host" -u app -papp -BN \
      --unbuffered --skip-reconnect --connect-timeout=2 shop 2>&1
  }
  exec {out}<&"${db[0]}" # Bash closes the original descriptor as soon as the client exits.
  while [[ ! -e /root/stop-writer ]]; do
    id=$((id + 1)) answer=''
    echo "INSERT INTO orders VALUES ($id); SELECT 'done', $id;" >&"${db[1]}"
    if read -r -t "${2:-5}" answer <&"$out" && [[ $answer == done* ]]; then
      echo "$id" >>/root/acknowledged
    else
      # The client echoes the statement before it prints the error.
      while [[ $answer != ERROR* ]] && read -r -t 1 answer <&"$out"; do :; done
      echo "$(date +%T) $host $answer" >>/root/failed
      break
    fi
    sleep 0.02
  done
  # shellcheck disable=SC2154 # coproc sets db_PID
  kill "$db_PID" 2>/dev/null
  wait
  sleep 0.1
  exec {out}<&-
done
