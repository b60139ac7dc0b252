#!/bin/sh
# Makes FOLDER an APT repository of the packages in it, signed with KEY from your own GnuPG keyring. Needs dpkg-dev and gpg.
#   deploy/debian/repository.sh FOLDER KEY
# Older packages in FOLDER stay in the index, so that an operator can go back.
set -eu
if [ $# != 2 ] || [ -z "$2" ]; then echo "usage: $0 FOLDER KEY" >&2; exit 2; fi
folder=$1 key=$2
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
(cd "$folder" && dpkg-scanpackages --multiversion .) > "$work/Packages"
[ -s "$work/Packages" ] || { echo "$folder holds no package; copy the .deb files there first" >&2; exit 1; }
# unattended/52plantao names the origin. There is no Valid-Until: the repository must not expire between two releases.
cat > "$work/Release" <<END
Origin: Plantao
Label: Plantao
Date: $(date -Ru)
SHA256:
 $(sha256sum < "$work/Packages" | cut -d' ' -f1) $(wc -c < "$work/Packages") Packages
END
gpg --local-user "$key" --digest-algo SHA512 --output "$work/InRelease" --clearsign "$work/Release"
# The folder changes only after the signature exists, so a wrong key leaves a working repository as it was.
install -m 644 "$work/Packages" "$work/InRelease" "$folder"
