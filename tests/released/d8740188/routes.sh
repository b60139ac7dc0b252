#!/bin/bash
# routes.sh BIN_DIR: does each line of routes.txt still have an answer? Exit code 0, or names what is gone.
# It asks the stored network of data/. Nobody is signed in, so nothing changes. The gateway answers every POST, so its lines name a status.
set -euo pipefail
shopt -s extglob
HERE=$(cd "$(dirname "$0")/data" && pwd) BIN=$(cd "$1" && pwd)
# shellcheck source=data/network.sh
. "$HERE/network.sh"
# shellcheck source=data/web.sh
. "$HERE/web.sh"

unpack_network
open_with_card
for node in "${NODES[@]}"; do start "$node"; done
for unit in manaus centro; do start_page $unit; done
eventually at_door --fail "$FHIR/metadata" || fail 'the gateway does not answer'

status_of() { "$1" --request "$2" --data '' --globoff --output /dev/null --write-out '%{http_code}' "${@:3}" || true; }
while read -r line; do
    read -ra words <<<"$line"
    if [ "${words[0]}" = gateway ]; then
        status=$(status_of at_door "${words[1]}" "$AT_DOOR${words[2]}")
        [ "$status" = "${words[3]}" ] || echo "$line: answers $status"
    else
        # Until the nodes have a leader, a form is answered with 503, which curl retries.
        status=$(status_of fetch "${words[0]}" --retry 5 --header "Origin: $PAGE" "$PAGE${words[1]}")
        [[ $status != @(000|404|405|5??) ]] || echo "$line: answers $status"
    fi
done <"$HERE/../routes.txt" >"$DIR/gone"
code=0
python3 "$HERE/../broken.py" "$(wc -l <"$HERE/../routes.txt") addresses" <"$DIR/gone" || code=$?
stop_all
clean_up
exit $code
