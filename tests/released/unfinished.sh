#!/bin/bash
# unfinished.sh BIN_DIR: the data of 3f30fac has format level 4, which the programs in BIN_DIR open and do not serve.
# While a member is silent, the level must stay and the nodes must say why. Once all answer, it must rise to 7, and no further.
set -euo pipefail
HERE=$(cd "$(dirname "$0")/3f30fac/data" && pwd)
BIN=$(cd "$1" && pwd) DIR=$(mktemp -d)
# shellcheck source-path=SCRIPTDIR/3f30fac/data
. "$HERE/network.sh"

unpack network.tar.xz
sed -i "s|@DIR@|$DIR|g" "$DIR/contexts.toml" "$DIR"/*/plantaod.toml
level() { as legado upgrade status -o json | json 'it["level"]'; }
is_refused() { ! "$BIN/plantao" --config "$DIR/contexts.toml" --timeout 3 --context "$@" 2>"$DIR/refusal" && grep -q PLT-2108 "$DIR/refusal"; }

echo 'a majority without the third member'
cp "$DIR/centro/data/identity" "$DIR/identity"
start centro
start manaus
eventually grep -q 'plantao upgrade finalize.*cofre\|cofre.*plantao upgrade finalize' "$DIR/centro.log" || fail 'the log does not name the silent member'
says() { { as legado --lang en "${@:2}" || true; } | grep -q "$1" || fail "${*:2} does not say: $1"; }
says 'WORK HAS STOPPED' status
says PLT-2108 status
says PLT-2108 health
says 'go back to the former version' upgrade status
is_refused integration patient get maria || fail 'a program is served'
is_refused legado notice test || fail 'an operator is served'
[ "$(level)" = 4 ] && cmp "$DIR/centro/data/identity" "$DIR/identity" || fail 'the level has not stayed'

echo 'all members'
start cofre
eventually as integration patient get maria || fail 'the cluster does not serve'
[ "$(level)" = 7 ] || fail "the level is $(level)"

for node in "${NODES[@]}"; do stop "$node"; done
rm -r "$DIR"
