#!/bin/sh
# Creates level-12.mure, a backup that uses that level's features, for the test that opens it in every later version:
#   MURE=PATH/bin/mure ./store-level-12.sh DIRECTORY
# The keys in the backup protect nothing.
set -eu

mkdir -p "$1/home"
cd "$1"
mure=${MURE:?must be the launcher of the build}
export HOME="$PWD/home" MURE_HOST="unix://$PWD/node/mure.sock"
# The name resolves to a closed port, and so does the authority, which leaves an account key and a failed attempt.
echo '127.73.7.1 localhost acme.test shop.example.test' >hosts
MURE_JAVA_OPTS="-Djdk.net.hosts.file=$PWD/hosts" \
    "$mure" manager --init --name m1 --data-dir node --advertise 127.73.7.1 --grpc-port 17370 --raft-port 17371 >manager.log 2>&1 &
trap 'kill $!' EXIT
until "$mure" node ls >/dev/null 2>&1; do sleep 0.2; done
"$mure" swarm update --acme-agree-terms --acme-directory https://acme.test:17372/dir --trusted-proxy 10.0.0.0/8
"$mure" service create --detach --no-resolve-image --replicas 2 --name shop --health-http /health \
    --domain shop.example.test:8080 --domain shop.internal/api:8080,tls=internal,sticky \
    --update-shares 10%,50% --update-canary-wait 10m app:1
until "$mure" domain ls | grep -q 'acme.test'; do sleep 0.2; done
"$mure" swarm backup level-12.mure
