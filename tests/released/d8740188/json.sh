#!/bin/bash
# json.sh BIN_DIR: do the commands that scripts use most still print each JSON key of json.txt, with its type? Exit code 0, or names what is gone.
# json.sh BIN_DIR --make: prints a new json.txt for the same commands.
# The commands ask the stored network of data/, so that their lists have items.
set -euo pipefail
shopt -s extglob
HERE=$(cd "$(dirname "$0")/data" && pwd) BIN=$(cd "$1" && pwd)
# shellcheck source=data/network.sh
. "$HERE/network.sh"

unpack_network
open_with_card
for node in "${NODES[@]}"; do start "$node"; done
eventually as integration outbox result $(<"$HERE/outbox.ids") && eventually plantao digest || fail 'the stored network does not work'
code=0
python3 "$HERE/../keys.py" "$BIN/plantao" "$DIR/contexts.toml" "$HERE/../json.txt" "${@:2}" || code=$?
stop_all
clean_up
exit $code
