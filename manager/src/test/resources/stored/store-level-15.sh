#!/bin/sh
# Creates level-15.mure, a backup that uses that level's features, for the test that opens it in every later version:
#   DOCKER_HOST=unix://ENGINE_SOCKET SECOND_ENGINE=unix://ENGINE_SOCKET MURE=PATH/bin/mure ./store-level-15.sh DIRECTORY
# The keys protect nothing.
set -eu

mkdir -p "$1/home" "$1/image/root"
cd "$1"
mure=${MURE:?must be the launcher of the build}
export HOME="$PWD/home" MURE_HOST="unix://$PWD/node/mure.sock"
"$mure" manager --init --name m1 --data-dir node --advertise 127.73.7.1 --grpc-port 17370 --raft-port 17371 --http-port 17372 >manager.log 2>&1 &
processes=$!
trap 'kill $processes' EXIT
until token=$("$mure" swarm join-token -q worker 2>/dev/null); do sleep 0.2; done
"$mure" agent --name m1 --data-dir node --runtime docker --join 127.73.7.1:17370 >agent.log 2>&1 &
processes="$processes $!"
until "$mure" node ls --format '{{.EngineVersion}}' | grep -q .; do sleep 0.2; done

# shellcheck disable=SC2046 # a list
cp -L --parents /bin/busybox $(ldd /bin/busybox | grep -o '/[^ ]*') image/root
printf 'FROM scratch\nCOPY root /\nENTRYPOINT ["/bin/busybox"]\n' >image/Dockerfile
cat >compose.yml <<'COMPOSE'
services:
  db:
    build: image
    command: sleep 600
    environment: {RELEASE: "${RELEASE:-1}"}
    network_mode: none
    stop_grace_period: 1s
    volumes: ["data:/data"]
    deploy: {update_config: {monitor: 1s}, rollback_config: {monitor: 1s}}
volumes:
  data:
    x-mure: {backup-schedule: "@yearly", backup-keep: "last=2,weekly=3", backup-max-pause: 1m}
COMPOSE
"$mure" stack deploy --build shop
DOCKER_HOST=${SECOND_ENGINE:?} "$mure" agent --name w1 --data-dir worker --runtime docker --join 127.73.7.1:17370 --token "$token" >worker.log 2>&1 &
processes="$processes $!"
until "$mure" node ls --format '{{.Hostname}} {{.EngineVersion}}' | grep -q 'w1 .'; do sleep 0.2; done

"$mure" volume move shop_data w1
"$mure" volume backup shop_data
"$mure" volume restore --as copy shop_data
"$mure" swarm client-certificate --role deploy --stack shop --max-replicas 4 -o ci.pem ci
RELEASE=2 MURE_HOST=tcp://127.73.7.1:17372 MURE_CERT=ci.pem "$mure" stack deploy --build shop

# Nothing listens at the receiver's address, so the notification of the rollback stays queued.
echo http://127.73.7.1:1/ops | "$mure" notify add --format ntfy --include-output ops
"$mure" service rollback shop_db
"$mure" service create --name crash --network none --detach --restart-condition none shop_db false
"$mure" run --no-volumes shop_db sleep 600 &
processes="$processes $!"
until "$mure" notify ls | grep -q 'cannot connect' && "$mure" service ls | grep -q 'run-.* 1/1'; do sleep 1; done
"$mure" swarm backup level-15.mure
