#!/usr/bin/env bash
# Unpacks Wine 10 of Debian 13 into the test cache, as a root directory of its own. Needs apt on Debian, and installs
# nothing on the host. Wine 8 of Debian 12 lacks bcryptprimitives.dll, which Bun imports.
set -euo pipefail
target="${XDG_CACHE_HOME:-$HOME/.cache}/proconsul-tests/wine-trixie"
[ -d "$target" ] && exit
mkdir -p "$(dirname "$target")"
work=$(mktemp -d "$target.XXXXXX")
trap 'rm -rf "$work"' EXIT
cd "$work"

. /etc/os-release
mirror=$(apt-get indextargets --no-release-info --format '$(REPO_URI)' "Release: $VERSION_CODENAME" | sed -n 1p)
echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg target=Packages] $mirror trixie main" >sources.list
mkdir -p lists/partial root
apt=(apt-get -qq -o "Dir::Etc::sourcelist=$work/sources.list" -o Dir::Etc::sourceparts=- -o "Dir::State::lists=$work/lists"
  -o Dir::State::status=/dev/null -o "Dir::Cache=$work" -o "APT::Sandbox::User=$(id -un)")
"${apt[@]}" update
# Leaves out the dependencies for fonts, graphics, sound and video.
"${apt[@]}" download base-files coreutils dash libc6 libgcc-s1 liblzma5 libunwind8 libwine libz-mingw-w64 wine64
for package in ./*.deb; do dpkg-deb --extract "$package" root; done
dpkg-deb --control libwine_*.deb root/tmp/libwine
echo "127.0.0.1 localhost" >root/etc/hosts

# The PID namespace ends every process of a failed start. Without winedbg, a crash cannot start a chain of debuggers.
timeout --signal=KILL 180 unshare --map-root-user --mount --pid --kill-child --mount-proc sh -ec '
  for name in dev proc sys; do mount --rbind "/$name" "root/$name"; done
  export PATH="/usr/lib/wine:$PATH:/usr/sbin" HOME=/root USER=root WINEPREFIX=/prefix WINEDEBUG=-all
  export WINEDLLOVERRIDES="mscoree,mshtml,winemenubuilder.exe,winedbg.exe="
  chroot root sh -ec "sh /tmp/libwine/postinst configure; wine64 wineboot --init; wineserver --wait"'
mv root "$target"
