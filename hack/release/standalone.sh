#!/bin/sh
# Runs Raftsman with the Node.js in this folder. Keep the folder together. A link to this file works.
set -eu
lib=$(dirname "$(readlink -f "$0")")/lib
starts() { said=$("$lib/dist/node" --version 2>&1); }
# Few servers have libatomic. If this one does, its own is used.
if ! starts && export LD_LIBRARY_PATH="$lib/atomic${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH}" && ! starts; then
  case $said in
    *libstdc++* | *libgcc_s*) cure='Install the package libstdc++6 (Debian, Ubuntu, SUSE) or libstdc++ (Red Hat).' ;;
    *'Permission denied'*) cure='Unpack the archive on a file system that is not mounted with noexec.' ;;
    *) cure="It needs glibc 2.28 or newer, and the archive for this machine's architecture, $(uname -m)." ;;
  esac
  printf 'raftsman: the Node.js of this archive does not start. %s\n%s\n' "$cure" "$said" >&2
  exit 1
fi
exec "$lib/bin/raftsman" "$@"
