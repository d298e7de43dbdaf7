# shellcheck shell=bash
# The machines n1, n2 …, at 10.77.0.1, 2 …: systemd-nspawn containers in a private network. They receive commands
# through a shared directory, which also works while they are disconnected.

base=$PWD/target/debian
work=$(mktemp -d /tmp/mure-check.XXXXXX)
net=mure-check-$$
machines=()
script_timeout=140

step() { printf '\n== %s (%s s)\n' "$1" "$SECONDS"; }

fail() {
    echo "check: $1" >&2
    exit 1
}

# skip REASON: notes that the running part tests nothing. The reasons are repeated at the end.
skip() { echo "SKIPPED $part: $1" | tee -a "$logs/skipped"; }

# on NODE SCRIPT [SECONDS]: runs a script as root, prints its output, and returns its exit code.
on() {
    [ "$1" != "$guest" ] || { on_guest "${@:2}"; return; }
    local shared=$work/shared$1 deadline=$((SECONDS + ${3:-script_timeout + 10}))
    rm -f "$shared/code"
    echo "$script_timeout" >"$shared/timeout"
    printf '%s\n' "$2" >"$shared/script.new"
    mv "$shared/script.new" "$shared/script"
    until [ -e "$shared/code" ] || [ $SECONDS -ge $deadline ]; do sleep 0.1; done
    cat "$shared/output"
    return "$(cat "$shared/code" 2>/dev/null || echo 124)"
}

# await NODE SCRIPT PATTERN...: reruns the script until its output matches all patterns, ignoring its exit code. A
# pattern that starts with ! must not match. The variable `seconds` extends the time limit.
await() {
    local node=$1 script=$2 deadline=$((SECONDS + ${seconds:-60})) output pattern
    shift 2
    while :; do
        output=$(on "$node" "set +e; $script") || true
        for pattern; do
            case $pattern in
                !*) grep -Eq -- "${pattern#!}" <<<"$output" || continue ;;
                *) grep -Eq -- "$pattern" <<<"$output" && continue ;;
            esac
            [ $SECONDS -lt $deadline ] || fail "n$node: waited in vain for '$pattern' of: $script"$'\n'"$output"
            sleep 1
            continue 2
        done
        printf '%s\n' "$output"
        return
    done
}

# To the other machines, this looks like a power failure.
disconnect() { on "$1" 'ip link set host0 down'; }
reconnect() { on "$1" 'ip link set host0 up'; }

create_base() {
    local packages=systemd,systemd-sysv,dbus,iproute2,sudo,curl,nftables,libfaketime,docker.io
    packages+=,conntrack,wireguard-tools,wireguard-go,rsync,restic,ca-certificates,keepalived,openssh-server
    local units=$base/etc/systemd/system debian
    step 'a small Debian'
    # In a mount namespace, so that an interrupted run leaves no mounts in the cache.
    debian=$(../.ci/cached "bookworm-$(sha256sum <<<$packages | cut -c 1-12)" \
        unshare --mount sh -c "debootstrap --variant=minbase --include=$packages bookworm root >/dev/null")
    rm -rf "$base"
    cp -a "$debian/root" "$base"
    cat >"$units/orders.service" <<'UNIT'
[Service]
ExecStart=/usr/local/bin/orders
WorkingDirectory=/root
KillMode=process
[Install]
WantedBy=multi-user.target
UNIT
    cat >"$base/usr/local/bin/orders" <<'ORDERS'
#!/bin/sh
ip link set lo up
ip address add "$(cat /shared/address)" dev host0
ip link set host0 up
while :; do
    if [ -e /shared/script ]; then
        mv /shared/script /shared/running
        timeout --foreground "$(cat /shared/timeout)" sh -e /shared/running >/shared/output 2>&1
        echo $? >/shared/code.new
        mv /shared/code.new /shared/code
    fi
    sleep 0.1
done
ORDERS
    chmod +x "$base/usr/local/bin/orders"
    ln -sf ../orders.service "$units/multi-user.target.wants/orders.service"

    # To save time, tasks are plain processes, whichever runtime a documented command requests, unless a part has
    # created /etc/with-engine. The engine runs only when a part starts it.
    mkdir -p "$units"/{mure-agent,docker}.service.d "$base/etc/docker"
    cat >"$units/mure-agent.service.d/processes.conf" <<'UNIT'
[Service]
ExecStartPre=sh -c "[ -e /etc/with-engine ] || sed -i 's/--runtime docker/--runtime process/' /etc/mure/agent.env"
UNIT
    # The machines share the host's disk, which may be nearly full.
    printf '[Service]\nEnvironment=MURE_DISK_SPACE_CHECK=off\n' >"$units/mure-agent.service.d/disk-space.conf"
    # Enough for an engine that only has to respond. The guide's machines use the default settings.
    echo '{"storage-driver": "vfs", "iptables": false, "ip-forward": false, "bridge": "none"}' >"$base/etc/docker/daemon.json"
    # With cgroup v1, systemd-nspawn mounts the controllers read-only, and the engine could not run containers.
    cat >"$units/docker.service.d/cgroups.conf" <<'UNIT'
[Service]
ExecStartPre=sh -c "findmnt --list --noheadings --types cgroup --output TARGET | xargs -r -n 1 mount -o remount,bind,rw"
UNIT
    rm -f "$units"/*.wants/{docker,containerd,ssh}.*
}

boot() {
    # shellcheck disable=SC2016 # for the inner shell
    # Not `ip netns exec`, which hides the cgroups.
    nsenter --net="/run/netns/$net" sh -c '
        for kind in systemd unified; do
            [ -d /sys/fs/cgroup/$kind ] || continue
            mkdir -p "/sys/fs/cgroup/$kind/$2"
            echo $$ >"/sys/fs/cgroup/$kind/$2/cgroup.procs"
        done
        exec systemd-nspawn --boot -D "$1/root$3" --register=no --keep-unit --network-bridge=mesh --link-journal=no \
            --system-call-filter="add_key keyctl bpf pidfd_getfd" --resolv-conf=off --console=pipe --bind="$1/shared$3:/shared"' boot "$work" "$net-$1" "$1" \
        >>"$work/console$1" 2>&1 </dev/null &
    echo $! >"$work/pid$1"
    on "$1" 'systemctl is-system-running --wait || true'
}

is_up() { grep -qs nspawn "/proc/$(cat "$work/pid$1")/cmdline"; }

await_down() {
    local deadline=$((SECONDS + $2))
    while is_up "$1"; do
        [ $SECONDS -lt $deadline ] || return 1
        sleep 0.2
    done
}

# Killing a machine's init process kills all its other processes.
power_off() {
    local pid
    pid=$(cat "$work/pid$1")
    # shellcheck disable=SC2046 # a list
    kill -9 $(cat "/proc/$pid/task/$pid/children")
    await_down "$1" 30
}

has_memory_cgroups() { [ -e /sys/fs/cgroup/memory/memory.limit_in_bytes ]; }

memory_cgroup() { echo "/sys/fs/cgroup/memory$(sed -n 's/^[0-9]*:memory://p' /proc/self/cgroup)/$net-$1"; }

# limit_services NODE BYTES: limits the total memory of the services that the machine starts from now on. They inherit
# the cgroup from its init process, because systemd in a container cannot set limits with cgroup v1.
limit_services() {
    local cgroup pid
    cgroup=$(memory_cgroup "$1") pid=$(cat "$work/pid$1")
    mkdir -p "$cgroup"
    echo "$2" >"$cgroup/memory.limit_in_bytes"
    cat "/proc/$pid/task/$pid/children" >"$cgroup/cgroup.procs"
    # A cached page is charged to the cgroup that first read it, so Mure's files have to be read again.
    find "$work/root$1/usr/lib/mure"/{lib,runtime} -type f -size +100k \
        -exec dd of={} oflag=nocache conv=notrunc,fdatasync count=0 status=none \;
}

remove_limit() { echo -1 >"$(memory_cgroup "$1")/memory.limit_in_bytes"; }

# Fails unless the machine's manager and agent run under the limit, and the kernel has killed nothing to enforce it.
assert_services_fit() {
    local cgroup programs
    cgroup=$(memory_cgroup "$1")
    programs=$(sed 's|.*|/proc/&/cmdline|' "$cgroup/cgroup.procs" | xargs grep -hoas 'ManagerMain\|AgentMain' | sort -u | xargs) || true
    [ "$programs" = 'AgentMain ManagerMain' ] || fail "n$1: the limit applies only to: $programs"
    grep -qx 'oom_kill 0' "$cgroup/memory.oom_control" || fail "n$1 ran out of memory"
    echo "n$1: at most $(($(cat "$cgroup/memory.max_usage_in_bytes") / 1000000)) MB, including the page cache"
}

# create_machines NODE...
create_machines() {
    machines=("$@")
    ip netns add "$net"
    ip netns exec "$net" ip link add mesh type bridge
    ip netns exec "$net" ip link set mesh up
    for node; do
        cp -a "$base" "$work/root$node"
        echo "n$node" >"$work/root$node/etc/hostname"
        echo "127.0.0.1 localhost n$node" >"$work/root$node/etc/hosts"
        mkdir "$work/shared$node"
        echo "10.77.0.$node/24" >"$work/shared$node/address"
        boot "$node"
    done
}

save_journals() {
    mkdir -p "$1"
    for node in "${machines[@]}"; do
        cp "$work/console$node" "$1/"
        ! is_up "$node" || on "$node" 'journalctl --no-pager --lines 1000' 20 >"$1/journal$node" || true
    done
}

remove_machines() {
    for node in "${machines[@]}"; do
        ! { [ -e "$work/pid$node" ] && is_up "$node"; } || power_off "$node" || true
    done
    ip netns delete "$net" 2>/dev/null || true
    rm -rf "${work:?}"/*
    find /sys/fs/cgroup -depth -type d -path "*/$net-*" -exec rmdir {} + 2>/dev/null || true
}
