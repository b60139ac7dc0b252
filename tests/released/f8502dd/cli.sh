#!/bin/bash
# cli.sh BIN_DIR: the --help page of every command of plantao and plantaod, one below the other, to compare versions flag by flag.
set -euo pipefail
BIN=$(cd "$1" && pwd)
export PLANTAO_LANG=en COLUMNS=100 NO_COLOR=1

pages() {                                # PROGRAM, COMMAND…
    local page command
    page=$("$BIN/$1" "${@:2}" --help </dev/null)
    printf '== %s\n%s\n\n' "$*" "$page"
    for command in $(sed -n '/^Commands:/,/^$/s/^  \([a-z0-9-]\+\) .*/\1/p' <<<"$page"); do
        [ "$command" = help ] || pages "$@" "$command"
    done
}
pages plantao
pages plantaod
