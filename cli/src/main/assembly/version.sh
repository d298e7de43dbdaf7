#!/bin/sh
# Prints the version of a build: Maven's version and, for a snapshot, the number of commits, which orders builds.
#
#   version.sh SOURCE_TREE MAVEN_VERSION
set -eu

# Keeps Git from finding a repository that merely surrounds the sources.
export GIT_DIR="$1/.git"
version=$2
case $version in
    *-SNAPSHOT)
        if [ "$(git rev-parse --is-shallow-repository 2>/dev/null)" = false ] && count=$(git rev-list --count HEAD -- 2>/dev/null); then
            version=$version.$count
        else
            echo "This build has no number, because Git or the full history is missing. It sorts before numbered builds." >&2
        fi
        ;;
esac
echo "$version"
