#!/bin/sh
# Starts the Drover CLI with the Node.js on the PATH. Set DROVER_NODE to use a different binary.
set -eu
self=$0
# Resolve symlinks, because kubectl plugins are often installed as links.
while [ -h "$self" ]; do
  link=$(readlink "$self")
  case $link in
    /*) self=$link ;;
    *) self=$(dirname "$self")/$link ;;
  esac
done
here=$(CDPATH='' cd "$(dirname "$self")" && pwd -P)
node=${DROVER_NODE:-node}
if ! command -v "$node" >/dev/null 2>&1; then
  echo "error: Node.js not found ($node); install 20.19 or newer, or set DROVER_NODE to its path" >&2
  exit 3
fi
exec "$node" "$here/bin/$(basename "$self").js" "$@"
