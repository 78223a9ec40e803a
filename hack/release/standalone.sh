#!/bin/sh
# Runs Raftsman, or its plugin for kubectl, with the Node.js in this folder. Keep the folder together. A link to this file works.
set -eu
# Not every macOS has readlink -f.
self=$0
while [ -L "$self" ]; do
  link=$(readlink "$self")
  case $link in /*) self=$link ;; *) self=$(dirname "$self")/$link ;; esac
done
lib=$(CDPATH='' cd -P -- "$(dirname "$self")" && pwd -P)/lib
node=$lib/dist/node
# The archive for Intel Macs has no Node.js, only the version that it should have.
if [ -e "$lib/node-version" ]; then
  read -r wanted <"$lib/node-version"
  node=node
  if ! found=$(node --version 2>/dev/null); then
    echo "raftsman: this archive needs Node.js on PATH. Install $wanted or newer from https://nodejs.org" >&2
    exit 1
  fi
  oldest=$(printf '%s\n' "$wanted" "${found#v}" | sort -t. -k1,1n -k2,2n -k3,3n | sed 1q)
  if [ "$oldest" != "$wanted" ] && [ "${0##*/}" != kubectl_complete-raftsman ]; then
    echo "raftsman: warning: Node.js $found on PATH may lack security fixes. Install $wanted or newer from https://nodejs.org" >&2
  fi
elif [ ! -e "$node" ]; then
  echo "raftsman: $lib/dist/node is missing. Keep the archive's folder together, and make a link to this file instead of a copy." >&2
  exit 1
fi
starts() { said=$("$node" --version 2>&1); }
# Few Linux machines have libatomic. If this one does, its own is used. The plugin hides this entry from the programs that it starts.
add_libatomic() { [ -d "$lib/atomic" ] && export LD_LIBRARY_PATH="$lib/atomic${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH}"; }
if ! starts && ! { add_libatomic && starts; }; then
  if [ -d "$lib/atomic" ]; then system='Linux with glibc 2.28'; else system='macOS 13.5'; fi
  case $said in
    *libstdc++* | *libgcc_s*) cure='Install the package libstdc++6 (Debian, Ubuntu, SUSE) or libstdc++ (Red Hat).' ;;
    *'Permission denied'*) cure='Unpack the archive on a file system that is not mounted with noexec.' ;;
    *) cure="It needs $system or newer. Check that you have the archive for this machine, $(uname -sm)." ;;
  esac
  printf 'raftsman: the Node.js of this archive does not start. %s\n%s\n' "$cure" "$said" >&2
  exit 1
fi
# The archive has this script under three names, and a link may have another one. The plugin does without bin/raftsman, whose variables
# would reach the shell of `connect`.
case /${0##*/}/${self##*/}/ in
  */kubectl_complete-raftsman/*) exec "$node" "$lib/dist/kubectl-raftsman" complete "$@" ;;
  */kubectl-raftsman/*) exec "$node" "$lib/dist/kubectl-raftsman" "$@" ;;
esac
exec "$lib/bin/raftsman" "$@"
