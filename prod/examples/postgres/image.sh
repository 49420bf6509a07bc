#!/bin/bash
# Makes the image for compose.yaml from Debian's packages. It needs root, and
# the packages mmdebstrap and skopeo.
#
# usage: image.sh docker://REGISTRY/NAME [FLAG OF skopeo copy]...
set -euo pipefail

packages=etcd-client,etcd-server,patroni,postgresql-15,python3-etcd
destination=${1:?usage: image.sh docker://REGISTRY/NAME [FLAG]...}
shift
scratch=$(mktemp -d)
trap 'rm -r "$scratch"' EXIT

# The package creates a database, which would be copied into each new volume.
mmdebstrap --variant=essential --include="$packages" \
  --customize-hook="chroot \"\$1\" rm -rf /var/lib/postgresql/15" \
  bookworm "$scratch/root.tar"
skopeo copy "$@" "tarball:$scratch/root.tar" "$destination"
