#!/usr/bin/env bash
# Scans the dashboard and HTTP API of a running node for vulnerabilities with Wapiti and testssl.sh (Debian packages).
# The scan sends no operator commands, but thousands of requests: do not run it against a production node.
#   chaos-tests/bench/web-security-scan.sh http://localhost:7480
#   chaos-tests/bench/web-security-scan.sh https://db1:7443 FILE    (FILE contains a token from `mpp token`)
# The exit status is 1 if a vulnerability was found.
set -euo pipefail

url=${1:?usage: chaos-tests/bench/web-security-scan.sh URL [FILE]}
report=$(mktemp -d)
trap 'rm -rf "$report"' EXIT
found=0

wapiti_options=()
for path in status journal ready history 'journal?after=3&max=10&service=x&kind=y' \
  'why-not?site=x&service=y' 'plan?lostSites=x&service=y'; do
  wapiti_options+=(-s "$url/api/v1/$path")
done
[[ $# -lt 2 ]] || wapiti_options+=(-H "Authorization: Bearer $(<"$2")")

# Wapiti's header check demands obsolete headers, so CommandControllerTest checks the headers instead.
wapiti -u "$url/" "${wapiti_options[@]}" --flush-session --scope folder --max-attack-time 60 --verify-ssl 0 -v 0 \
  -m backup,blindsql,cookieflags,crlf,csp,exec,file,htaccess,methods,permanentxss,redirect,shellshock,sql,xss,xxe \
  -f txt -o "$report/wapiti" >/dev/null
grep -E ' : +[0-9]+$' "$report/wapiti"
! grep -qE ' : +[1-9][0-9]*$' "$report/wapiti" || found=1

if [[ $url == https:* ]]; then
  testssl --quiet --color 0 --warnings off --ip one -p -s -U "$url" | tee "$report/testssl"
  # BREACH requires cross-site requests that carry the session cookie, and MPP refuses those.
  ! grep -v BREACH "$report/testssl" | grep -qE 'NOT ok|VULNERABLE \(' || found=1
fi
exit "$found"
