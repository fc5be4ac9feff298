#!/bin/sh
# Builds an image around the executable of a release's archive for Linux with glibc, and compiles nothing:
#
#     deploy/docker/build-from-archive.sh ARCHIVE [OPTION OF DOCKER BUILD]...
set -eu

archive=${1:?name the archive}
shift
here=$(dirname "$0")

# Replaces the Dockerfile's stage `build`. The image's user is not the owner of these files.
umask 022
stage=$(mktemp -d)
trap 'rm -rf "$stage"' EXIT
mkdir "$stage/built" "$stage/empty"
tar -xzf "$archive" -C "$stage/built"

docker build --file "$here/Dockerfile" --build-context "build=$stage" "$@" "$here/../.."
