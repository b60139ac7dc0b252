#!/usr/bin/env bash
# `tests/debian/downloads.sh RELEASE` checks the signature and sums of a release as the manual says, and uses its tarballs.
# It needs a python3 with grpcio-tools.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'echo "downloads: failed: $BASH_COMMAND" >&2' ERR

cd "$1"
gpgv --keyring ./plantao.gpg SHA256SUMS.asc SHA256SUMS
sha256sum --check --strict SHA256SUMS
for file in *; do [[ $file == SHA256SUMS* ]] || grep -qF "  $file" SHA256SUMS; done
for package in plantao{,d}_*.deb; do [[ $(dpkg-deb --field "$package" Depends) == *ca-certificates* ]]; done
for tarball in *.tar.gz; do tar --extract --file "$tarball" --directory "$work"; done

cd "$work"
for package in plantao plantaod; do grep -q '^openraft ' plantao-*-linux-*/share/doc/$package/THIRD-PARTY-LICENSES.txt; done
grep -q 'plantaod setup' plantao-*-manual/operacao/instalar.html
(cd plantao-*-proto && python3 -m grpc_tools.protoc -I . --python_out=. plantao/*/v1/*.proto)
"$here/demo-page.sh" plantao-*-linux-*/bin
