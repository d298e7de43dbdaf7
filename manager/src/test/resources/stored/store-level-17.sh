#!/bin/sh
# Creates level-17.mure, a backup that uses that level's features, for the test that opens it in every later version:
#   MURE=PATH/bin/mure unshare --net ./store-level-17.sh DIRECTORY
# The keys in the backup protect nothing.
set -eu

ip link set lo up
mkdir -p "$1/home" "$1/images/app/1"
cd "$1"
mure=${MURE:?must be the launcher of the build}
export HOME="$PWD/home" MURE_HOST="unix://$PWD/node/mure.sock"
"$mure" manager --init --name m1 --data-dir node --advertise 127.73.7.1 --grpc-port 17370 --raft-port 17371 >manager.log 2>&1 &
manager=$!
until "$mure" node ls >/dev/null 2>&1; do sleep 0.2; done
"$mure" agent --name m1 --data-dir node --runtime process --images images --join 127.73.7.1:17370 >agent.log 2>&1 &
agent=$!
trap '"$mure" service rm web crash; kill $manager $agent' EXIT

echo '{"Entrypoint": ["/bin/sh", "-c"]}' >images/app/1/image.json
"$mure" swarm update --log-retention 48h --log-size 100m
"$mure" service create --name web --replicas 0 \
    --domain 'shop.test/api:80,tls=off,allow=10.0.0.0/8,allow=fd00::/8,compress,strip-path,"header=Vary: A, B"' app:1 true
"$mure" service create --detach --name crash --restart-delay 100ms --restart-max-attempts 2 app:1 'sleep 1; exit 1'
cat >compose.yaml <<'END'
services:
  api:
    image: app:1
    command: [exit 1]
    networks: [host]
    deploy: {restart_policy: {condition: none}, update_config: {failure_action: rollback}}
networks: {host: {external: true}}
END
"$mure" stack deploy shop || true
until "$mure" service history crash | grep -q ' 3 '; do sleep 1; done
"$mure" swarm backup level-17.mure
