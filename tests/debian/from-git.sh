#!/usr/bin/env bash
# `tests/debian/from-git.sh DIR` runs the manual's commands that install from Git, on the last commit and with DIR as the home folder.
# It empties DIR first, and leaves the clone in DIR/plantao, the programs in DIR/.cargo/bin and Cargo's log in DIR/log.
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
# shellcheck disable=SC2016 # The backticks are Markdown.
commands=$(sed -n '/^\$ git clone URL /,/^```/s/^\$ //p' "$root/docs/operations/deploy.md")
if [[ -z $commands ]]; then
    echo "docs/operations/deploy.md has no commands that begin with 'git clone URL'" >&2
    exit 1
fi

rm -rf "$1"
mkdir -p "$1"
cd "$1"
# Cargo keeps its downloads and its toolchain where they are.
export CARGO_HOME=${CARGO_HOME:-$HOME/.cargo} RUSTUP_HOME=${RUSTUP_HOME:-$HOME/.rustup} CARGO_TERM_COLOR=never
unset CARGO_TARGET_DIR
# shellcheck disable=SC2016 # The inner shell expands the variable.
HOME=$PWD URL=file://$root bash -exc "${commands/URL/'"$URL"'}" 2>&1 | tee log

compiled=$(awk '$1 == "Compiling" { print $2, $3 }' log | sort)
twice=$(uniq --repeated <<<"$compiled")
if [[ $compiled != *'plantao-proto '* ]]; then
    echo "Cargo's log does not name the crates that it compiled" >&2
    exit 1
elif [[ -n $twice ]]; then
    printf 'Cargo compiled these crates more than once:\n%s\n' "$twice" >&2
    exit 1
fi
echo "Cargo compiled each of $(wc -l <<<"$compiled") crates once"
"$root/tests/debian/demo-page.sh" .cargo/bin
