#!/bin/bash
# Makes the stack's four images from Debian's packages. It needs root, and the
# packages mmdebstrap and skopeo.
#
# usage: images.sh docker://REGISTRY [FLAG OF skopeo copy]...
set -euo pipefail

destination=${1:?usage: images.sh docker://REGISTRY [FLAG]...}
shift
scratch=$(mktemp -d)
trap 'rm -r "$scratch"' EXIT

for image in nginx=nginx,curl python=python3-psycopg2,python3-redis,curl \
  postgresql=postgresql redis=redis-server; do
  mmdebstrap --variant=essential --include="${image#*=}" bookworm \
    "$scratch/root.tar"
  skopeo copy "$@" "tarball:$scratch/root.tar" "$destination/${image%=*}"
done
