#!/bin/sh
# Creates level-13.mure, a backup that uses that level's features, for the test that opens it in every later version:
#   DOCKER_HOST=unix://ENGINE_SOCKET MURE=PATH/bin/mure ./store-level-13.sh DIRECTORY
# The keys in the backup protect nothing.
set -eu

mkdir -p "$1/home" "$1/shop/root"
cd "$1"
mure=${MURE:?must be the launcher of the build}
export HOME="$PWD/home" MURE_HOST="unix://$PWD/node/mure.sock"
"$mure" manager --init --name m1 --data-dir node --advertise 127.73.7.1 --grpc-port 17370 --raft-port 17371 >manager.log 2>&1 &
manager=$!
until "$mure" node ls >/dev/null 2>&1; do sleep 0.2; done
"$mure" agent --name m1 --data-dir node --runtime docker --join 127.73.7.1:17370 >agent.log 2>&1 &
trap 'kill $manager $!' EXIT
until "$mure" node ls --format '{{.EngineVersion}}' | grep -q .; do sleep 0.2; done

# shellcheck disable=SC2046 # a list
cp -L --parents /bin/busybox $(ldd /bin/busybox | grep -o '/[^ ]*') shop/root
printf 'FROM scratch\nCOPY root /\nENTRYPOINT ["/bin/busybox"]\n' >shop/Dockerfile
cat >shop/compose.yaml <<'END'
services:
  web:
    build: .
    image: app
    command: httpd -f -p 8080
    stop_grace_period: 1s
    x-mure: {endpoint: {domains: ["shop.internal:8080,tls=off"]}}
END
git -C shop init -q
git -C shop add .
git -C shop -c user.name=test -c user.email=test@example.test commit -q -m first
"$mure" stack deploy --build --detach=false --message first -c shop/compose.yaml shop
"$mure" service update --message second --args 'httpd -f -p 9090' --domain-add shop.internal:9090,tls=off shop_web
"$mure" service rollback shop_web
# It never listens, so the domain stays pending.
"$mure" service create --name next --stop-grace-period 1s app sleep 600
"$mure" domain move --detach shop.internal next
"$mure" service update --env-add A=1 next
"$mure" service rm missing || true
"$mure" swarm backup level-13.mure
