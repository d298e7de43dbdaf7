#!/bin/sh
# Creates level-10.mure, a backup that uses that level's features, for the test that opens it in every later version:
#   MURE=PATH/bin/mure ./store-level-10.sh DIRECTORY
# The keys in the backup protect nothing.
set -eu

mkdir -p "$1/home"
cd "$1"
mure=${MURE:?must be the launcher of the build}
export HOME="$PWD/home" MURE_HOST="unix://$PWD/node/mure.sock"
"$mure" manager --init --name m1 --data-dir node --advertise 127.73.7.1 --grpc-port 17370 --raft-port 17371 >manager.log 2>&1 &
trap 'kill $!' EXIT
until "$mure" node ls >/dev/null 2>&1; do sleep 0.2; done
"$mure" network create --attachable edge
echo 'services: {web: {image: "web:1", deploy: {replicas: 0}}}' | "$mure" stack deploy -c - shop
"$mure" service create --detach --name api --shutdown-delay 45s api:1
"$mure" service create --detach --name job --mode replicated-job job:1
"$mure" service update --detach --constraint-add node.role==worker job
curl -fsS --unix-socket node/mure.sock -H 'Content-Type: application/json' localhost/services/create \
    -d '{"Name": "sent", "TaskTemplate": {"ContainerSpec": {"Image": "sent:1"}}}'
"$mure" swarm backup level-10.mure
