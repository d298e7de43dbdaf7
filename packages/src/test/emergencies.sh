# shellcheck shell=bash disable=SC2016,SC2034 # scripts expand on the machines; upper-case variables fill placeholders
# One function per section of docs/on-call.md, which causes the emergency and runs the documented steps. Each starts and
# ends with three managers, each running one task of the service web.

online='3 of 3 managers online'
all_replicas='web .* 3/3'
stop_all='systemctl stop mure-agent.socket mure-agent mure-manager'

# replace_manager NODE MANAGER: rejoins a disconnected machine as a new manager.
replace_manager() {
    local section=a-manager-is-gone-for-good NODE=n$1 ADDRESS=10.77.0.$2 TOKEN
    do_step 1 "$2"
    TOKEN=$(do_step 2 "$2")
    do_step 3 "$1"
    reconnect "$1"
    do_step 4 "$1"
}

first_look() {
    do_step 1 2
}

nothing_answers() {
    # Makes the manager fail until systemd gives up restarting it.
    for node in 1 2 3; do
        on "$node" "$stop_all"
    done
    on 1 'mkdir -p /run/mure-first; echo MURE_JAVA_HOME=/nowhere >/run/mure-first/manager.env; systemctl start --no-block mure-manager'
    await 1 'systemctl is-active mure-manager' '^failed'
    on 1 'rm -r /run/mure-first'
    await 1 'mure node ls' 'cannot reach a manager'
    await_step 2 1 'Active: failed'
    for node in 1 2 3; do do_step 3 "$node"; done
    await_step 4 1 "$online" '^Leader: +n'
    # Until its agent is back or its grace period ends, a node is listed as ready, and its tasks may yet be moved.
    for node in 1 2 3; do
        await "$node" 'journalctl --no-pager "_SYSTEMD_INVOCATION_ID=$(systemctl show --value -p InvocationID mure-agent)"' \
            'Session .* with manager' >/dev/null
    done
    await_health 1
}

a_machine_is_dead() {
    local NODE=n3 token
    step 'a manager loses power, and comes back'
    power_off 3
    await_step 1 1 'n3 +Down' 'n3.*down since'
    await_step 5 1 "$all_replicas"
    boot 3
    await_health 1

    step 'a worker does not'
    on 1 'mure node demote n3'
    disconnect 3
    await_step 1 1 'n3 +Down'
    do_step 3 1
    await_step 5 1 "$all_replicas"

    token=$(on 1 'mure swarm join-token -q manager')
    section=a-manager-is-gone-for-good do_step 3 3
    reconnect 3
    on 3 "mure swarm join --token $token 10.77.0.1"
    await_health 1
}

# Loses the manager that created the cluster, through which the others joined.
a_manager_is_gone_for_good() {
    local before
    before=$(on 1 "$tasks")
    disconnect 1
    await 2 'mure swarm status' 'n1 .*Unreachable'
    replace_manager 1 2
    await_step 5 1 "$online"
    await_health 1
    await 1 "$tasks" "!${before//$'\n'/|}" >/dev/null
}

a_manager_does_not_start() {
    local NODE=n1 ADDRESS=10.77.0.2 before
    before=$(on 1 "$tasks")
    # The first node has no --join.
    on 1 'echo MURE_MANAGER_ARGS= >/etc/mure/manager.env
        systemctl stop mure-manager
        for log in /var/lib/mure/raft/*/current/log_*; do printf "not what was written" | dd of="$log" bs=1 seek=100 conv=notrunc status=none; done
        systemctl start --no-block mure-manager'
    await_step 1 1 'mure manager: .*damaged' | tail -n 4
    do_step 2 2
    do_step 3 1
    do_step 4 1
    await_step 1 1 'standing by' >/dev/null
    do_step 5 2
    await_step 6 1 "$online"
    await_health 1
    assert_still_running 1 "$before"
}

a_manager_is_locked() {
    local key
    on 1 'mure swarm update --autolock=true' >/dev/null
    await 3 'ls /var/lib/mure' '!data-keys.kek' >/dev/null
    on 3 'systemctl restart mure-manager'
    await 3 'mure node ls' 'Swarm is encrypted and needs to be unlocked'
    key=$(do_step 1 1)
    input=$key do_step 2 3
    await_step 3 3 "$online"
    on 1 'mure swarm update --autolock=false'
    await_health 3
}

most_managers_are_gone() {
    local before
    before=$(on 2 "$tasks")
    disconnect 1
    disconnect 3
    await 2 'mure service ls' '2 of 3 managers are unreachable'
    await_step 1 2 '1 of 3 managers online' "$all_replicas"
    do_step 4 2
    do_step 5 2
    replace_manager 1 2
    replace_manager 3 2
    await_step 7 2 "$online" "$all_replicas"
    assert_still_running 2 "$before"
    await_health 2
}

# n1 is the only manager, n3 a worker, and n2 a new machine with another address than n1 had.
all_managers_are_gone() {
    local ADDRESS=10.77.0.2 BACKUP=/shared/backup.mure PASSPHRASE_FILE=/shared/passphrase before
    on 1 'mure node demote n2 n3'
    on 2 'mure swarm leave'
    await 1 'mure node rm n2; mure node ls' 'n3 +Ready' '!n2 +(Ready|Down)' >/dev/null
    section=a-manager-is-gone-for-good do_step 3 2
    await 1 'mure service ls' "$all_replicas"
    on 1 "echo 'correct horse' >$PASSPHRASE_FILE; mure swarm backup --force --passphrase-file $PASSPHRASE_FILE $BACKUP"
    before=$(on 3 "$tasks")
    disconnect 1

    cp -p "$work"/shared1/{backup.mure,passphrase} "$work/shared2/"
    do_step 2 2
    do_step 3 2
    on 2 'grep -q ^MURE_MANAGER_ARGS= /etc/mure/manager.env' || fail 'n2 lacks the settings that other sections edit'
    do_step 4 3
    replace_manager 1 2
    await_step 7 2 'n1 +Ready' 'n2 .*Ready' 'n3 +Ready' '!Down' "$all_replicas"
    assert_still_running 3 "$before"
    on 2 'mure node promote n3'
    await_health 2
}

# Reverts the managers of n2 and n3 to before the service `lost`, which n1's manager and all agents have.
lose_history() {
    local files='raft raft-applied raft-voters'
    for node in 2 3; do
        on "$node" "systemctl stop mure-manager; tar -C /var/lib/mure -cf /root/snapshot.tar $files; systemctl start mure-manager"
        await 1 'mure swarm status' "$online" >/dev/null
    done
    on 1 'mure service create --quiet --name lost --mode global web:1'
    for node in 1 2 3; do on "$node" 'systemctl stop mure-manager'; done
    for node in 2 3; do
        on "$node" "cd /var/lib/mure; rm -r $files; tar -xf /root/snapshot.tar; systemctl start --no-block mure-manager"
    done
    await 2 'mure explain' 'history was lost' >/dev/null
    on 1 'systemctl start mure-manager'
    await_step 1 2 'n1 has the newest state' 'no new ones: n1, n2, n3' '2 of 3 managers online' 'n1 .*Diverged'
}

history_was_lost() {
    local before count="echo \$($tasks) | wc -w"
    before=$(on 1 "$count")
    step 'the loss is accepted'
    lose_history
    await_step 4 2 '^lost +n1 .*stop' '^lost +n3 .*stop' 'join again: n1'
    do_step 5 2
    await_step 6 1 "$online" 'no problems found'
    await 1 "$count" "^$before\$" >/dev/null
    await_health 1

    step 'the changes are recovered'
    lose_history
    before=$(on 1 "$tasks")
    for node in 1 2 3; do do_step 2 "$node"; done
    do_step 3 1
    replace_manager 2 1
    replace_manager 3 1
    await_step 6 1 "$online" 'no problems found'
    assert_still_running 1 "$before"
    on 1 'mure service rm lost'
    await_health 1
}

# The states are equal here; StatesDifferIT alters them.
managers_disagree() {
    local NODE=n1 before
    before=$(on 1 "$tasks")
    do_step 1 2
    await_step 2 1 "$all_replicas"
    do_step 3 2
    await_step 4 2 "$online" 'no problems found'
    await_health 1
    assert_still_running 1 "$before"
}

a_node_takes_no_tasks() {
    local NODE=n3 runtime='sed -i "s/--runtime [a-z]*/--runtime $runtime/" /etc/mure/agent.env; systemctl restart mure-agent'
    on 1 'mure node update --quiet --availability drain --wait n3'
    on 3 "touch /etc/with-engine; systemctl start docker; runtime=docker; $runtime"
    on 1 'mure node update --availability active n3'
    on 3 'systemctl stop docker.socket docker'
    await_step 1 1 'the container engine is unhealthy'
    await_step 2 3 '^wrong +engine'
    do_step 3 3
    await_step 4 1 'n3 +Ready +Active' '!unhealthy'
    on 3 "rm /etc/with-engine; runtime=process; $runtime; systemctl stop docker.socket docker containerd"
    await_health 1
}

a_port_answers_on_one_node_only() {
    local SERVICE=hello PORT=8080 ADDRESS=10.77.0.1
    image hello 1 '["/usr/bin/perl", "-MIO::Socket::INET", "-e", "$server = IO::Socket::INET->new(Listen => 9, LocalPort => $ENV{PORT}, ReuseAddr => 1); while ($client = $server->accept) { 1 while <$client> =~ /\\S/; print $client qq(HTTP/1.0 200 OK\\r\\n\\r\\nHello\\n); close $client }"]'
    on 1 'nft "table ip wall { chain in { type filter hook input priority 0; tcp dport 7373 drop; }; }"
        mure service create --quiet --name hello --update-monitor 1s --constraint node.hostname==n1 --publish 8080:80 hello:1'
    await_step 4 3 '^Hello'
    ADDRESS=10.77.0.2 await_step 4 3 'curl: \('
    await_step 1 1 '8080'
    await_step 2 2 '^active' '^wrong .*10.77.0.1:7373'
    on 1 'nft delete table ip wall'
    await_step 2 2 '^ok .*10.77.0.1:7373'
    for ADDRESS in 10.77.0.{1,2,3}; do await_step 4 3 '^Hello'; done
    on 1 'mure service rm hello'
}

# Moves the data directory to a small file system of its own.
disk_full() {
    on 3 "$stop_all"'
        cp -a /var/lib/mure /root/data
        mount -t tmpfs -o "size=100m,mode=0700,uid=$(id -u mure),gid=$(id -g mure)" small /var/lib/mure
        cp -a /root/data/. /var/lib/mure; rm -r /root/data
        systemctl start mure-manager mure-agent docker
        systemctl stop mure-manager
        mkdir /var/lib/mure/raft-left-1
        cat /dev/zero >/var/lib/mure/raft-left-1/log || true
        systemctl start --no-block mure-manager'
    await 3 'journalctl -u mure-manager -n 10 --no-pager' 'only 0 MiB are free'
    await_step 1 3 '100% /var/lib/mure$'
    do_step 2 3
    do_step 3 3
    await_step 4 3 "$online" '!n3.*since'
    on 3 "$stop_all docker.socket docker containerd"'
        cp -a /var/lib/mure /root/data
        umount /var/lib/mure
        rm -r /var/lib/mure; mv /root/data /var/lib/mure
        systemctl start mure-manager mure-agent'
    await_health 3
}

the_state_is_too_large() {
    local SIZE
    on 1 'mure swarm update --state-quota 1MiB
        for name in one two; do head -c 600000 /dev/zero | mure config create $name -; done'
    await 1 'echo text | mure config create three -' 'has reached its quota'
    SIZE=$(await 1 'mure explain' 'state-quota [0-9]+MiB' | sed -nE 's/.*state-quota ([0-9]+MiB).*/\1/p')
    do_step 2 1
    on 1 'echo text | mure config create three -; mure config rm one two three; mure swarm update --state-quota 256MiB'
    on 3 'echo MURE_JAVA_OPTS=-Xmx1536m >>/etc/mure/manager.env'
    do_step 3 3
    await 3 'tr "\0" " " <"/proc/$(systemctl show -P MainPID mure-manager)/cmdline"' '-Xmx1536m'
    on 3 'sed -i /Xmx1536m/d /etc/mure/manager.env'
    await_health 3
}

a_node_missed_a_new_root_certificate() {
    local ADDRESS=10.77.0.1 ROLE TOKEN id
    id=$(on 3 'cat /var/lib/mure/node')
    for ROLE in manager worker; do
        [ $ROLE = manager ] || on 1 'mure node demote n3'
        await 1 'mure node inspect n3 --format "{{.Spec.Role}}"' "^$ROLE"
        [ $ROLE = manager ] || await 3 'ls /var/lib/mure' standby >/dev/null
        on 3 "$stop_all"
        await 1 'mure node ls' 'n3 +Down'
        on 1 'mure swarm ca --rotate --wait-for-down 1s' | tail -n 3
        on 3 'systemctl start --no-block mure-manager mure-agent'
        await 3 'journalctl -u mure-manager -u mure-agent --since -20s --no-pager | grep -m 1 "root was rotated"' 'the root was rotated while this node was offline'
        TOKEN=$(do_step 1 1)
        do_step 2 3
        do_step 3 3
        await_step 4 1 'n3 +Ready' '!Unreachable'
    done
    on 1 'mure node promote n3'
    await_health 3
    [ "$(on 3 'cat /var/lib/mure/node')" = "$id" ] || fail 'n3 is another node now'
}

a_service_has_too_few_tasks() {
    local SERVICE=web
    image web bad '["/bin/sh", "-c", "echo no database; exit 1"]'
    await 1 'mure service update --quiet --image web:bad web' paused
    await_step 1 1 'non-zero exit' 'web\.[0-9].*\| no database'
    do_step 2 1
    await_step 3 1 "$all_replicas"
    await_health 1
}

# Simulates all machines being off for 100 days. The clocks of Mure's processes stay ahead afterwards.
certificates_have_expired() {
    local NAME=ann certificate='cksum /var/lib/mure/certificates/node.pem' before=()
    for node in 1 2 3; do
        before[node]=$(on "$node" "$stop_all; $certificate")
        on "$node" 'for file in /etc/mure/*.env; do
            printf "%s\n" LD_PRELOAD=$(ls /usr/lib/*/faketime/libfaketimeMT.so.1) FAKETIME=+100d FAKETIME_DONT_FAKE_MONOTONIC=1 \
                FAKETIME_FORCE_MONOTONIC_FIX=0 >>"$file"
        done'
    done
    do_step 1 1
    for node in 3 1 2; do do_step 2 "$node"; done
    for node in 1 2 3; do await "$node" "$certificate" "!${before[node]}" >/dev/null; done
    await_health 1
    do_step 3 1
    await_step 4 1 'n1 .*Ready' 'n2 +Ready' 'n3 +Ready'
}
