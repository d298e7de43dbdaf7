#!/bin/sh
# Creates cold-start.mure, a backup of a restarted cluster, for the test that opens it in every later version:
#   MURE=PATH/bin/mure ./store-cold-start.sh DIRECTORY
# The keys in the backup protect nothing.
set -eu

mkdir -p "$1/home"
cd "$1"
mure=${MURE:?must be the launcher of the build}
export HOME="$PWD/home" MURE_HOST="unix://$PWD/node/mure.sock"
for _ in first second; do
    "$mure" manager --init --name m1 --data-dir node --advertise 127.73.7.1 --grpc-port 17370 --raft-port 17371 >manager.log 2>&1 &
    until "$mure" node update --label-add "started=$!" m1 >/dev/null 2>&1; do sleep 0.2; done
    rm -f cold-start.mure
    "$mure" swarm backup cold-start.mure
    kill $!
    wait
done
