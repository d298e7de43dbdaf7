# shellcheck shell=bash disable=SC2016 # scripts expand on the machines
# Tests the package on hosts that differ from the build machine: with an old CPU, behind NAT, or overloaded.

# Unpacks the package into a new working directory, and sets `mure` to a launcher that runs on QEMU's default CPU, which has no AVX.
emulate_old_cpu() {
    dpkg-deb --extract "$deb" "$work/old-cpu"
    cd "$work/old-cpu" || return # for the JVM's crash reports
    local java=usr/lib/mure/runtime/bin/java
    mv $java $java.native
    # With AOTMode=on, the JVM fails instead of ignoring a cache.
    printf '#!/bin/sh\nexec qemu-x86_64 -cpu qemu64 "$0.native" -XX:AOTMode=on "$@"\n' >$java
    chmod +x $java
    ulimit -c 0
    unset MURE_JAVA_HOME MURE_HOST MURE_CONTEXT
    mure=$PWD/usr/lib/mure/bin/mure
    [ "$("$mure" java-home)" = "$PWD/${java%/bin/java}" ] ||
        fail "the launcher does not use the package's runtime: $(ls -l ${java%/java}; sh -x "$mure" java-home 2>&1)"
}

old_cpu() {
    [ "$(uname -m)" = x86_64 ] || { skip 'the package is not for x86-64'; return; }
    emulate_old_cpu
    assert_caches_are_accepted "$mure"
}

# Forming a cluster also runs the native libraries, but takes a minute.
old_cpu_cluster() {
    [ "$(uname -m)" = x86_64 ] || { skip 'the package is not for x86-64'; return; }
    local deadline=$((SECONDS + 400))
    emulate_old_cpu
    export MURE_DATA_DIR=$PWD/data MURE_CONFIG=$PWD/config MURE_JAVA_OPTS=-XX:TieredStopAtLevel=1
    trap 'jobs -p | xargs -r kill -9' EXIT
    unshare --net sh -c 'ip link set lo up; exec "$0" manager --init' "$mure" >manager.log 2>&1 &
    local manager=$!
    await_line $manager manager.log 'Manager .* is ready'
    nsenter --target $manager --net "$mure" agent --runtime process >agent.log 2>&1 &
    await_line $! agent.log 'Session .* with manager'
    until "$mure" node ls | grep Ready; do
        [ $SECONDS -lt $deadline ] || fail "the node is not ready: $(cat ./*.log)"
    done
}

# await_line PID FILE PATTERN: waits until the process has written a matching line.
await_line() {
    local deadline=$((SECONDS + 180))
    until grep -Es -m 1 "$3" "$2"; do
        if ! kill -0 "$1" 2>/dev/null || [ $SECONDS -ge $deadline ]; then
            fail "$2 has no line with '$3':"$'\n'"$(head -n 50 "$2")"
        fi
        sleep 0.2
    done
}

# The manager and the agent are protected against overload, and the processes of tasks are not.
priorities() {
    [ "$older" = "$deb" ] || { skip 'the older package is installed'; return; }
    local unit show='grep -e ^0:: -e name=systemd /proc/$pid/cgroup; cat /proc/$pid/oom_score_adj'
    for unit in mure-manager mure-agent; do
        await 1 "pid=\$(systemctl show --value --property MainPID $unit); $show" ":/mure.slice/$unit.service"
    done
    # A container may not lower OOM scores. A higher one shows just as well whether it is inherited.
    on 1 'for task in $(grep -l "dev[.]mure[.]agent" /proc/[0-9]*/cmdline); do echo 1 >${task%/*}/oom_score_adj; done'
    on 1 "echo 'pid=\$\$; { $show; } >/run/priority-of-\$1; [ \$1 != task ] || exec sleep 1000' >/run/show-priority"
    image priority 1 '["/bin/sh", "/run/show-priority", "task"]'
    on 1 'mure service create --quiet --name priority --constraint node.hostname==n1 --update-monitor 1s \
            --health-cmd "sh /run/show-priority check" --health-interval 1s priority:1
        mure exec priority sh /run/show-priority exec'
    assert_unprotected 1 task check exec
    # Only now, because the removal may kill a health check that has just emptied its file.
    on 1 'mure service rm priority'
}

# assert_unprotected NODE NAME...: checks the cgroups and OOM scores that processes wrote to /run/priority-of-NAME.
assert_unprotected() {
    local name
    for name in "${@:2}"; do
        await "$1" "cat /run/priority-of-$name" ':/system.slice/mure-workload.service$' '!mure.slice' '^0$'
    done
}

# Prints a root file system with BusyBox as a tar archive.
busybox_image() {
    local root=$work/busybox applet
    install -D "$(command -v busybox)" "$root/bin/busybox"
    { ldd "$root/bin/busybox" || true; } | awk '{ for (i = 1; i <= NF; i++) if ($i ~ /^\//) print $i }' |
        xargs -r cp --parents --dereference --target-directory "$root"
    for applet in sh httpd wget sleep timeout; do ln -sf busybox "$root/bin/$applet"; done
    mkdir -p "$root/tmp"
    tar -C "$root" -c .
}

# install_with_engine NODE: installs the package, and starts an engine that has the image busybox.
install_with_engine() {
    cp "$deb" "$work/shared$1/mure.deb"
    busybox_image >"$work/shared$1/busybox.tar"
    on "$1" 'touch /etc/with-engine; rm /etc/docker/daemon.json; systemctl start docker
        docker import /shared/busybox.tar busybox
        dpkg -i /shared/mure.deb'
}

# create_peers NODE...: creates a service peerN for each node, in one network, that serves its name on the port 800N.
create_peers() {
    local node
    on 1 'mure network create peers'
    for node; do
        on 1 "mure service create --detach --name peer$node --network peers --publish 800$node:80 --constraint node.hostname==n$node \
            busybox sh -c 'echo peer$node >/tmp/index.html; trap exit TERM; httpd -f -h /tmp & wait'"
    done
}

# await_peer FROM TO: waits until one node reaches another's service, at its published port and in the network.
await_peer() {
    await "$1" "curl -sS -m 10 localhost:800$2" "^peer$2\$"
    await "$1" "docker exec \$(docker ps -q -f name=peer$1) timeout 10 wget -qO- peer$2" "^peer$2\$"
}

# Each machine has only the private address 192.168.N.2, and is reachable only at 203.0.113.N, but not from itself.
hide_behind_nat() {
    local node
    ip netns exec "$net" sh -c 'cd /proc/sys/net/ipv4; echo 1 >ip_forward; echo 0 | tee conf/*/send_redirects >/dev/null'
    ip netns exec "$net" nft 'add table nat
        add chain nat in { type nat hook prerouting priority dstnat; }
        add chain nat out { type nat hook postrouting priority srcnat; }
        add chain nat forward { type filter hook forward priority filter; policy drop; }
        add rule nat forward ct status dnat accept'
    for node in "${machines[@]}"; do
        ip -n "$net" address add "192.168.$node.1/24" dev mesh
        ip netns exec "$net" nft "add rule nat in ip saddr != 192.168.$node.2 ip daddr 203.0.113.$node dnat to 192.168.$node.2
            add rule nat out ip saddr 192.168.$node.2 snat to 203.0.113.$node"
        on "$node" "ip address flush dev host0; ip address add 192.168.$node.2/24 dev host0; ip route add default via 192.168.$node.1"
    done
}

nat() {
    local address='mure node inspect --pretty n2 | grep Address' reach_itself token
    hide_behind_nat
    install_with_engine 1
    install_with_engine 2
    reach_itself=$(grep -o 'ip address add ADDRESS[^`]*' ../docs/install.md)
    on 1 "${reach_itself/ADDRESS/203.0.113.1}; mure swarm init --advertise 203.0.113.1"
    token=$(on 1 'mure swarm join-token -q worker')
    on 2 "mure swarm join --advertise-addr 203.0.113.2 --token $token 203.0.113.1"
    await 1 "$address" '203.0.113.2:7373'
    create_peers 1 2
    await_peer 1 2
    await_peer 2 1
    await 1 'mure explain' 'no problems found'
    await 2 'mure doctor' '^ok +port 7373' '^ok +firewall'

    step 'a volume is backed up across the NAT, by programs without the protection of the agent'
    on 1 'for name in rsync restic; do
            printf "#!/bin/sh\ncat /proc/self/cgroup /proc/self/oom_score_adj >/run/priority-of-$name\nexec /usr/bin/$name \"\$@\"\n" |
                install /dev/stdin /usr/local/bin/$name
        done
        mure service create --quiet --name keeper --update-monitor 1s --constraint node.hostname==n2 --mount source=data,target=/data \
            busybox sh -c "echo kept >/data/file; exec sleep 1000"
        mure volume backup data'
    assert_unprotected 1 rsync restic

    step 'the worker keeps its address as a manager'
    on 2 "${reach_itself/ADDRESS/203.0.113.2}"
    on 1 'mure node promote n2'
    await 1 "mure swarm status; $address" '2 of 2 managers online' '!192.168'

    step 'a node whose settings an earlier release wrote keeps the address that it had'
    on 2 'ip address del 203.0.113.2/32 dev lo; sed -i "s/ --advertise [^ ]*//" /etc/mure/agent.env; systemctl restart mure-agent'
    await 1 "$address" '192.168.2.2:7373'
}

host_restarts() {
    local task ping_socket
    install_with_engine 1
    on 1 'mure swarm init'
    create_peers 1
    await_peer 1 1

    step "a task keeps its Docker socket when the socket's unit is stopped and started"
    on 1 'mure service create --quiet --name tool --update-monitor 1s --mount type=bind,source=/var/run/docker.sock,target=/run/docker.sock \
        --mount type=bind,source=/usr,target=/usr,readonly --mount type=bind,source=/usr/lib,target=/lib,readonly busybox sleep 1000'
    task=$(on 1 'docker ps -q -f name=tool')
    ping_socket="docker exec $task /usr/bin/curl -sS -m 10 --unix-socket /run/docker.sock http://docker/services"
    await 1 "$ping_socket" '"Name": ?"tool"' >/dev/null
    for _ in 1 2; do
        on 1 'systemctl stop mure-agent.socket mure-agent; systemctl start mure-agent'
        await 1 "$ping_socket" '"Name": ?"tool"' >/dev/null
    done
    on 1 "grep -F docker.sock//deleted /proc/\$(docker inspect -f '{{.State.Pid}}' $task)/mountinfo
        docker --host unix:///run/mure/docker.sock service rm tool"

    step 'a saved ruleset loads at boot, and the agent replaces its outdated rules'
    await 1 'nft list tables' 'table ip mure_ports'
    on 1 'nft add table inet saved
        { echo flush ruleset; nft list table inet saved; nft list ruleset | sed -n "/^table [a-z]* mure/,/^}/p"; } >/etc/nftables.conf
        systemctl enable nftables docker
        mure service update --quiet --force --update-monitor 1s --publish-add 8009:80 peer1'
    shut_down 1
    boot 1
    on 1 'systemctl is-active nftables; nft list table inet saved'
    await_peer 1 1
    await 1 'nft list set inet mure_ports open; mure explain' 'tcp \. 8009' 'no problems found'
}
