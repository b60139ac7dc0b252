#!/bin/sh
# Checks repository.sh against apt, with dummy packages, throw-away keys and private directories. Installs nothing.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
export GNUPGHOME="$work/keys" APT_CONFIG="$work/apt.conf" LC_ALL=C
trap 'gpgconf --kill gpg-agent; rm -rf "$work"' EXIT
cd "$work"
fail() { echo "repository: $1" >&2; exit 1; }
refuses() { if "$@" > refusal 2>&1; then fail "succeeded, but must fail: $*"; fi; }
update() { rm -rf var/lib/apt/lists; mkdir -p var/lib/apt/lists/partial; apt-get -qq update --error-on=any; }
mkdir -m 700 keys
mkdir -p repository package/DEBIAN etc/apt/apt.conf.d etc/apt/preferences.d var/cache/apt/archives/partial
for name in owner stranger; do gpg -q --batch --passphrase '' --quick-generate-key "$name" ed25519 sign never; done
gpg --export owner > owner.gpg
: > status
echo "Dir \"$work\"; Dir::State::status \"$work/status\"; APT::Sandbox::User \"$(id -un)\";" > apt.conf
echo "deb [signed-by=$work/owner.gpg] file:$work/repository ./" > etc/apt/sources.list
cp "$here/unattended/52plantao" etc/apt/apt.conf.d/

refuses "$here/repository.sh" repository owner
for version in 1 2; do
    printf 'Package: dummy\nVersion: %s\nArchitecture: all\nMaintainer: nobody\nDescription: dummy\n' $version > package/DEBIAN/control
    dpkg-deb --root-owner-group --build package repository > /dev/null
done
"$here/repository.sh" repository owner
refuses "$here/repository.sh" repository missing
update
apt-cache policy dummy | grep -q 'Candidate: 2' || fail 'apt does not choose the newest version'
apt-get -qq download dummy=1 || fail 'the old version is gone'
apt-cache policy | grep -q 'o=Plantao,.*l=Plantao' || fail 'the repository has another origin'
apt-config dump | grep -q 'Origins-Pattern:: "origin=Plantao,label=Plantao"' || fail 'the configuration names another origin'

cp repository/dummy_1_all.deb repository/dummy_2_all.deb
refuses apt-get download dummy=2
"$here/repository.sh" repository stranger
refuses update
echo 'repository: apt accepts only what the owner signed'
