#!/bin/sh
# Creates fixtures with stored state, for the tests that open them in every later version:
#   MURE=PATH/bin/mure ./store.sh DIRECTORY
# format-1.zip is the resulting `node` directory without `agent`, which is a fixture of the agent's tests. format-1.mure
# is the backup. The keys in them protect nothing.
set -eu

mkdir -p "$1"
cd "$1"
mure=${MURE:?is to be the launcher of the build}
mkdir -p home images/web/1 images/web/2 images/job/1
for release in 1 2; do
    echo '{"Entrypoint": ["/bin/sleep", "100000"], "Env": ["RELEASE='$release'"]}' >images/web/$release/image.json
done
echo '{"Entrypoint": ["/bin/sh", "-c", "echo migrated"]}' >images/job/1/image.json

export HOME=$PWD/home MURE_AOT=off XDG_CACHE_HOME=$PWD/cache
export MURE_HOST=unix://$PWD/node/mure.sock
"$mure" manager --init --name m1 --data-dir node --advertise 127.73.7.1 --grpc-port 17370 --raft-port 17371 \
    --snapshot-entries 100 >manager.log 2>&1 &
manager=$!
until "$mure" node ls >/dev/null 2>&1; do sleep 0.2; done
"$mure" agent --data-dir node --name m1 --runtime process --images images --join 127.73.7.1:17370 \
    --token "$("$mure" swarm join-token -q worker)" >agent.log 2>&1 &
agent=$!
until "$mure" node ls | grep -q Ready; do sleep 0.2; done
"$mure" node update --label-add zone=a --label-add 'note=ü "x"' m1
"$mure" service create --quiet --name web --replicas 2 --env GREETING='höre, "du"' --label tier=front \
    --container-label team=a --constraint 'node.labels.zone==a' --publish mode=host,target=80 --reserve-memory 16m \
    --limit-cpu 0.5 --health-cmd true --health-interval 1s --update-delay 100ms --update-order start-first \
    --update-monitor 500ms --max-unavailable 1 --restart-delay 1s web:1
"$mure" service update --quiet --image web:2 --env-add MORE=1 web
"$mure" service create --quiet --name every --mode global web:1
"$mure" service create --detach --name job --restart-condition none job:1
"$mure" service create --detach --name missing --replicas 3 --constraint node.labels.zone==b web:1
"$mure" service update --quiet --update-canary 1 --image web:1 web || true
"$mure" swarm ca --rotate --detach >/dev/null 2>&1 || true
"$mure" swarm client-certificate --role admin -o home/alice.pem alice
# Enough entries for a snapshot, and some after it.
for i in $(seq 110); do
    curl -sS --unix-socket node/mure.sock -H 'Content-Type: application/json' \
        -d "{\"node\": \"m1\", \"addLabels\": [{\"key\": \"round\", \"value\": \"$i\"}]}" \
        http://localhost/mure.v1.Control/UpdateNode >/dev/null
done
until ls node/raft/*/sm/snapshot* >/dev/null 2>&1; do sleep 0.2; done
"$mure" node update --label-add after=snapshot m1
"$mure" swarm backup backup.mure
kill -9 $agent $manager
for task in node/agent/process/*/; do
    [ -e "$task/exit" ] || kill -9 -- "-$(cut -d ' ' -f 1 "$task/identity")"
done
