#!/bin/sh
# Creates level-14.mure, a backup that uses that level's features, for the test that opens it in every later version:
#   DOCKER_HOST=unix://ENGINE_SOCKET MURE=PATH/bin/mure ./store-level-14.sh DIRECTORY
# level-14.zip, a sample of the agent's tests, has the files in the resulting `node/agent`. The keys protect nothing.
set -eu

mkdir -p "$1/home" "$1/image/root"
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
cp -L --parents /bin/busybox $(ldd /bin/busybox | grep -o '/[^ ]*') image/root
echo ok >image/root/up
printf 'FROM scratch\nCOPY root /\nENTRYPOINT ["/bin/busybox"]\nHEALTHCHECK --interval=1s CMD ["/bin/busybox", "true"]\n' >image/Dockerfile
docker build -q -t app -t unused image
"$mure" image push app
"$mure" image push unused

# Nothing listens at the directory's address.
echo c2FtcGxlLWtleS10aGF0LXByb3RlY3RzLW5vdGhpbmch | "$mure" swarm update --acme-directory https://127.73.7.1:1/directory \
    --acme-eab-key-id sample --acme-eab-key-file - --trusted-proxy 10.0.0.0/8 --proxy-protocol --prune-images-after 24h
# shellcheck disable=SC2016 # a password hash
echo 'ann:$2y$05$c4WoMPo3SXsafkva.HHa6uXQZWr7oboPiC2bT/r7q1BB8I2s0BRqC' | "$mure" secret create passwords -
"$mure" service create --name web --stop-grace-period 1s --health-http /up:8080 --health-host shop.internal --health-interval 1s \
    --domain shop.internal:8080,basic-auth=passwords,allow-preflight,http1-only app httpd -f -p 8080
"$mure" service create --name nightly --mode replicated-job --schedule @daily app true
"$mure" service create --name hangs --mode replicated-job --job-timeout 2s --stop-grace-period 1s app sleep 600 || true
"$mure" swarm backup level-14.mure
