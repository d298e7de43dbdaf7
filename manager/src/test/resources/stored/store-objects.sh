#!/bin/sh
# Creates fixtures with stored secrets, configs, volumes, registry credentials and networks, for the tests that open
# them in every later version:
#   MURE=PATH/bin/mure ./store-objects.sh DIRECTORY
# Needs root, dockerd, docker and busybox; runs in its own namespaces. format-2.zip is the resulting `node` directory
# without `agent`, and format-2.mure is the backup. The keys in them protect nothing.
set -eu

if [ -z "${INSIDE:-}" ]; then
    mkdir -p "$1"
    INSIDE=yes exec unshare --net --mount --pid --fork --mount-proc --kill-child "$0" "$1"
fi
cd "$1"
mure=${MURE:?is to be the launcher of the build}
ip link set lo up
# Agents mount a tmpfs under /run.
mount -t tmpfs none /run
mkdir -p home image/bin
export HOME=$PWD/home MURE_AOT=off XDG_CACHE_HOME=$PWD/cache DOCKER_CONFIG=$PWD/home
export MURE_HOST=unix://$PWD/node/mure.sock DOCKER_HOST=unix://$PWD/engine/docker.sock
printf '{"auths": {"registry.lan:5000": {"auth": "%s"}}}' "$(printf %s 'app:planted-login' | base64)" >home/config.json
echo '{}' >home/daemon.json
dockerd --host "$DOCKER_HOST" --data-root "$PWD/engine/data" --exec-root "$PWD/engine/exec" --pidfile "$PWD/engine/pid" --bridge none \
    --config-file home/daemon.json --iptables=false --ip-forward=false >engine.log 2>&1 &
until docker version >/dev/null 2>&1; do sleep 0.2; done
cp "$(command -v busybox)" image/bin/busybox
for release in 1 2; do
    tar -C image -c bin | docker import --change 'ENTRYPOINT ["/bin/busybox", "sleep", "100000"]' - db:$release
done

"$mure" manager --init --name m1 --data-dir node --advertise 127.73.7.1 --grpc-port 17370 --raft-port 17371 \
    --snapshot-entries 100 >manager.log 2>&1 &
manager=$!
until "$mure" node ls >/dev/null 2>&1; do sleep 0.2; done
"$mure" agent --data-dir node --name m1 --runtime docker --join 127.73.7.1:17370 --token "$("$mure" swarm join-token -q worker)" \
    >agent.log 2>&1 &
agent=$!
until "$mure" node ls | grep -q Ready; do sleep 0.2; done
printf %s 'planted-one' | "$mure" secret create --label team=a password -
printf 'listen=80\n' | "$mure" config create site -
"$mure" network create --subnet 10.90.0.0/18 --internal app
"$mure" service create --quiet --name db --mount type=volume,source=dbdata,target=/data,volume-label=team=a \
    --secret source=password,target=key,uid=1000,mode=0400 --secret source=password,env=PASSWORD \
    --config source=site,target=/etc/site --restart-delay 1s --update-monitor 500ms --no-resolve-image db:1
printf %s 'planted-two' | "$mure" secret update --quiet password -
"$mure" service create --detach --name app --with-registry-auth --no-resolve-image --network app --publish 8080:80 \
    --constraint node.labels.zone==b registry.lan:5000/team/app:1
# Enough entries for a snapshot, and some after it.
for i in $(seq 110); do
    curl -sS --unix-socket node/mure.sock -H 'Content-Type: application/json' \
        -d "{\"node\": \"m1\", \"addLabels\": [{\"key\": \"round\", \"value\": \"$i\"}]}" \
        http://localhost/mure.v1.Control/UpdateNode >/dev/null
done
until ls node/raft/*/sm/snapshot* >/dev/null 2>&1; do sleep 0.2; done
"$mure" config create --label after=snapshot late home/daemon.json
"$mure" volume ls
"$mure" swarm backup backup.mure
kill -9 $agent $manager
docker ps -aq | xargs -r docker rm --force >/dev/null
