#!/bin/sh
# Creates a fixture with a stored stack, for the test that opens it in every later version:
#   MURE=PATH/bin/mure ./store-stack.sh DIRECTORY
# The keys in stack.mure protect nothing.
set -eu

mkdir -p "$1/home"
cd "$1"
mure=${MURE:?is to be the launcher of the build}
export HOME="$PWD/home" MURE_HOST="unix://$PWD/node/mure.sock"
"$mure" manager --init --name m1 --data-dir node --advertise 127.73.7.1 --grpc-port 17370 --raft-port 17371 >manager.log 2>&1 &
trap 'kill $!' EXIT
until "$mure" node ls >/dev/null 2>&1; do sleep 0.2; done
cat >compose.yml <<'END'
services:
  db: {image: "db:$V", deploy: {replicas: $N}}
  web: {image: "web:$V", deploy: {replicas: $N}, depends_on: [db], configs: [site]}
configs:
  site: {content: $V}
END
V=1 N=0 "$mure" stack deploy shop
V=2 N=0 "$mure" stack deploy shop
# Without an agent, this deployment stays in progress.
V=3 N=1 "$mure" stack deploy --detach shop
"$mure" swarm backup stack.mure
