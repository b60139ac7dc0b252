#!/bin/sh
# Makes all files of a release in target/publish, and signs them with KEY from your own GnuPG keyring (docs/testing.md).
#   deploy/release.sh KEY           builds and signs; needs what debian/build.sh needs, and gpg
#   deploy/release.sh --sign KEY    signs the files that are there, so that you publish exactly what the gate has installed
# The folder is flat, so that the attachments of a release page can serve as the APT repository.
set -eu
cd "$(dirname "$0")/.."
umask 022
out=target/publish
version=$(sed -n 's/^version = "\(.*\)"$/\1/p' Cargo.toml | head -n 1)

# pack FOLDER: packs a folder of $work.
pack() { tar --directory "$work" --sort name --owner 0 --group 0 --numeric-owner --create --gzip --file "$new/$1.tar.gz" "$1"; }

build() {
    packages=${CARGO_TARGET_DIR:-target}/debian
    rm -rf "$packages"
    deploy/debian/build.sh
    cp "$packages"/*deb LICENSE target/manual/doc/THIRD-PARTY-LICENSES.txt "$new"

    # The tarball takes its files from the packages, so both hold the same programs.
    name=plantao-$version
    programs=$name-linux-$(dpkg --print-architecture)
    for package in "$new"/plantao_*.deb "$new"/plantaod_*.deb; do dpkg-deb --extract "$package" "$work"; done
    mv "$work/usr" "$work/$programs"
    cp -R target/manual/doc/html "$work/$name-manual"
    mkdir "$work/$name-proto"
    cp -R proto/plantao "$work/$name-proto"
    cp "$new/THIRD-PARTY-LICENSES.txt" "$work/$programs"
    for folder in "$programs" "$name-manual" "$name-proto"; do
        cp LICENSE "$work/$folder"
        pack "$folder"
    done
}

# Takes only the listed files, so that nothing changed or added after the build gets a signature.
reuse() (
    [ -f $out/SHA256SUMS ] || { echo "$out holds no release; make one with: .ci/run tools packages" >&2; exit 1; }
    cd $out
    sha256sum --check --quiet --strict SHA256SUMS
    while read -r _ file; do cp "$file" "$new"; done < SHA256SUMS
)

sign() {
    deploy/debian/repository.sh "$new" "$key"
    gpg --export "$key" > "$new/plantao.gpg"
    (cd "$new" && sha256sum -- *) > "$work/SHA256SUMS"
    mv "$work/SHA256SUMS" "$new"
    gpg --local-user "$key" --armor --detach-sign "$new/SHA256SUMS"
}

case $#:${1:-} in
    1:[!-]*) key=$1 ;;
    2:--sign) key=$2 ;;
    *) echo "usage: $0 [--sign] KEY" >&2; exit 2 ;;
esac
# The build is long, so the key is checked first. A name that fits two keys would export both, and clinics would trust both.
if [ "$(gpg --with-colons --list-keys "$key" | grep -c ^pub)" != 1 ] || ! gpg --list-secret-keys "$key" > /dev/null; then
    echo "'$key' does not name exactly one of your keys; take a fingerprint from: gpg --list-secret-keys" >&2
    exit 2
fi
mkdir -p target
work=$(mktemp -d "$PWD/$out.XXXXXX")
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT TERM
new=$work/new
mkdir "$new"
if [ "$1" = --sign ]; then reuse; else build; fi
sign
rm -rf $out
mv "$new" $out
echo "Release $version is in $out:"
ls $out
