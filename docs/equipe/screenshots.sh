#!/usr/bin/env bash
# `docs/equipe/screenshots.sh BIN_DIR [OUT_DIR]` takes the pictures of the staff guides from a demo of its own.
# BIN_DIR holds plantaod, plantao-web and plantao. OUT_DIR is docs/equipe/imagens by default.
# `.ci/run tools` installs the tools. The script fails, and leaves OUT_DIR alone, if a page does not show what its guide says.
set -euo pipefail

fail() {
    echo "screenshots: $*" >&2
    exit 1
}

if (($# < 1 || $# > 2)); then
    echo "usage: docs/equipe/screenshots.sh BIN_DIR [OUT_DIR]" >&2
    exit 2
fi
root=$(realpath "$(dirname "${BASH_SOURCE[0]}")/../..")
bin=$(realpath -m "$1")
out=$(realpath -m "${2:-$root/docs/equipe/imagens}")
for program in plantaod plantao-web plantao; do
    [[ -x $bin/$program ]] || fail "$bin has no $program; build it with: cargo build --workspace --bins"
done
PATH=$bin:${PLANTAO_CI_TOOLS:-${XDG_CACHE_HOME:-$HOME/.cache}/plantao-ci}/browser/node_modules/.bin:$PATH
hash node chromium certutil playwright-core pgrep || fail "a tool is missing; install it with: .ci/run tools"
# The caller's settings could point the programs at a real network.
unset "${!PLANTAO_@}"
export PLANTAO_LANG=pt-br

work=$(mktemp -d "${TMPDIR:-/tmp}/plantao-screenshots.XXXXXX")
demo='' scene=''
# The scene leaves nodes frozen, so they cannot stop in order. The demo is frozen first, because it restarts nodes that end.
clean_up() {
    set +e
    [[ -z $scene ]] || { kill "$scene" && wait "$scene"; }
    if [[ -n $demo ]] && kill -STOP "$demo"; then
        mapfile -t children < <(pgrep -P "$demo")
        kill -KILL "${children[@]}" "$demo"
        wait "$demo"
    fi
    rm -rf "$work"
} 2>/dev/null
trap clean_up EXIT

# The demo's own agenda has fixed dates and random names. It gets only the units here, and the scene fills them.
mkdir "$work/clinic" "$work/pictures"
for unit in centro jardins; do
    echo "{\"resourceType\": \"Organization\", \"id\": \"$unit\", \"name\": \"Unidade ${unit^}\"}"
done >"$work/clinic/organizations.ndjson"
log=$work/demo.log
: >"$log"
plantaod demo --dir "$work/network" --import "$work/clinic" </dev/null &>"$log" &
demo=$!
nodes=$work/network/nodes
until grep -q 'Ctrl-C para parar' "$log" && (($(grep -c 'ready http=' "$log") == 2)); do
    if ((SECONDS > 120)) || ! kill -0 "$demo" 2>/dev/null; then fail "the demo did not start: $(cat "$log")"; fi
    sleep 0.2
done

# The demo prints its addresses and process ids. It uses other ports if the usual ones are taken.
address() { grep -E "^ +$1 +Posso atender" "$log" | grep -oE "$2://[0-9.:]+"; }
node_pid() { awk -v name="$1" '$1 == "kill" && $5 == name { print $3 }' "$log"; }
# As in an installed network, `plantao` acts as the operator. The clinic's software has a certificate of its own.
identities=$work/network/identities
export PLANTAO_CONFIG=$work/network/cli/config.toml PLANTAO_CERT=$identities/operador.crt PLANTAO_KEY=$identities/operador.key
mkdir "$nodes/desk"
cd "$nodes/desk"
cat >world.json <<END
{
  "software": "plantao --cert '$identities/sistema.crt' --key '$identities/sistema.key'",
  "origins": {"centro": "$(address centro https)", "jardins": "$(address jardins https)"},
  "wall": "$(address centro http)",
  "nodes": {"centro": $(node_pid centro), "jardins": $(node_pid jardins), "cofre": $(node_pid cofre)},
  "pages": {"centro": $(pgrep -P "$demo" -f /nodes/centro/web)},
  "cut": "touch '$work/network/sem-internet/centro'",
  "mend": "rm '$work/network/sem-internet/centro'",
  "pictures": "$work/pictures"
}
END
# The page uses the system's font. Inter stands in for that of a clinic's computer.
cat >fonts.conf <<END
<fontconfig>
  <include>/etc/fonts/fonts.conf</include>
  <match><edit name="family" mode="prepend" binding="strong"><string>Inter</string></edit></match>
</fontconfig>
END

FONTCONFIG_FILE=$PWD/fonts.conf timeout 600 node "$root/tests/browser/screenshots.js" &
scene=$!
wait "$scene" || fail "the scene failed; no picture was replaced"
scene=''

# Each picture of a guide was taken, and each picture that was taken is in a guide.
diff <(grep -ohE 'imagens/[a-z-]+\.png' "$root"/docs/equipe/*.md | sort -u) <(cd "$work/pictures" && printf 'imagens/%s\n' *.png | sort) ||
    fail "the guides (<) and the scene (>) name different pictures"
mkdir -p "$out"
cp "$work"/pictures/*.png "$out"
echo "screenshots: the pictures are in $out"
