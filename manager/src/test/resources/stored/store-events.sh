#!/bin/sh
# Creates fixtures with stored events, for the tests that open them in every later version:
#   MURE=PATH/bin/mure ./store-events.sh DIRECTORY
# events.zip is the resulting `node` directory, and events.mure is the backup. The keys in them protect nothing.
set -eu

mkdir -p "$1/home"
cd "$1"
mure=${MURE:?is to be the launcher of the build}
export HOME=$PWD/home MURE_AOT=off XDG_CACHE_HOME=$PWD/cache
export MURE_HOST=unix://$PWD/node/mure.sock
"$mure" manager --init --name m1 --data-dir node --advertise 127.73.7.1 --grpc-port 17370 --raft-port 17371 \
    --snapshot-entries 100 >manager.log 2>&1 &
manager=$!
until "$mure" node ls >/dev/null 2>&1; do sleep 0.2; done
"$mure" service create --detach --name web --replicas 2 web:1
"$mure" service update --detach --replicas 3 --image web:2 web
# Enough entries for a snapshot, and some after it.
for i in $(seq 110); do
    curl -sS --unix-socket node/mure.sock -H 'Content-Type: application/json' \
        -d "{\"node\": \"m1\", \"addLabels\": [{\"key\": \"round\", \"value\": \"$i\"}]}" \
        http://localhost/mure.v1.Control/UpdateNode >/dev/null
done
until ls node/raft/*/sm/snapshot* >/dev/null 2>&1; do sleep 0.2; done
"$mure" service rm web
"$mure" swarm backup backup.mure
"$mure" events --since 1h --until 0s >events.txt
kill -9 $manager
