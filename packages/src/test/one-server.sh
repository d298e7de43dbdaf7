# shellcheck shell=bash disable=SC2016 # scripts expand on the machines
# Upgrades, downgrades and freezes the agent of a single server, while visitors and a task keep using it.

# repackage NAME [DISTRIBUTION COMMIT]: creates /shared/NAME.deb, a package of another version. With a distribution of an
# earlier commit, it has that program and unit.
repackage() {
    local root=$work/package-$1
    dpkg-deb --raw-extract "$deb" "$root"
    sed -i "s/^Version: .*/&+$1/" "$root/DEBIAN/control"
    if [ $# = 1 ]; then
        sed -i "s/\$/+$1/" "$root/usr/lib/mure/lib/version"
    else
        rm -r "$root/usr/lib/mure/lib" "$root/DEBIAN/md5sums"
        cp -a "$2/lib" "$2/bin" "$root/usr/lib/mure"
        git show "$3:packages/src/main/systemd/mure-agent.service" >"$(find "$root" -name mure-agent.service)"
    fi
    dpkg-deb -Znone --build "$root" "$work/shared1/$1.deb" >/dev/null
    rm -r "$root"
}

create_shop() {
    cat >"$work/shared1/websocket" <<'SERVER'
#!/bin/sh
while read -r line && [ ${#line} -gt 1 ]; do :; done
printf 'HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n'
exec busybox cat
SERVER
    on 1 'mure swarm init --advertise 10.77.0.1
        mure network create shop
        create="mure service create --quiet --update-monitor 1s --stop-grace-period 0s"
        serve="echo ok >/tmp/index.html; exec httpd -f -h /tmp"
        $create --name db --network shop busybox sh -c "$serve"
        $create --name web --domain shop.test:80,tls=internal --publish 8080:80 busybox sh -c "$serve"
        $create --name chat --domain chat.test:80,tls=off --mount type=bind,source=/shared/websocket,target=/websocket,readonly \
            busybox busybox nc -ll -p 80 -e sh /websocket
        $create --name worker --network shop --health-cmd "timeout 2 wget -qO- db" --health-interval 5s \
            busybox sh -c "while sleep 0.1; do timeout 5 wget -qO- db || echo failed; done"'
    await_shop
}

await_shop() { await 1 'curl -sk -m 5 --resolve shop.test:443:127.0.0.1 https://shop.test' '^ok$'; }

# Every request has a new connection, and fails if it takes over 5 s. The WebSocket echoes a masked frame with one letter.
start_clients() {
    cat >"$work/shared1/chat" <<'CLIENT'
exec 3<>/dev/tcp/127.0.0.1/80
printf 'GET / HTTP/1.1\r\nHost: chat.test\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n' >&3
while read -r line <&3 && [ ${#line} -gt 1 ]; do :; done
while printf '\x81\x81\1\1\1\1x' >&3 && LC_ALL=C read -r -t 5 -N 7 _ <&3; do echo ok; sleep 0.5; done
echo failed
CLIENT
    on 1 'repeat() {
            systemd-run -q --unit "$1" -p "StandardOutput=file:/shared/$1.log" sh -c "while sleep 0.1; do curl -fsk -m 5 $2 || echo failed \$?; done"
        }
        repeat visits "--resolve shop.test:443:127.0.0.1 https://shop.test"
        repeat port 127.0.0.1:8080
        systemd-run -q --unit chat -p StandardOutput=file:/shared/chat.log bash /shared/chat'
}

assert_clients_lost_nothing() {
    local client log
    on 1 'docker logs $(docker ps -q -f name=worker) >/shared/worker.log 2>&1'
    for client in visits port chat worker; do
        log=$work/shared1/$client.log
        ! grep -v '^ok$' "$log" || fail "the client $client has lost requests"
        [ "$(wc -l <"$log")" -ge 10 ] || fail "the client $client has hardly sent anything"
        echo "$client: $(wc -l <"$log") so far, and none has failed"
    done
}

# Waits until only the current agent process listens.
await_takeover() {
    await 1 "$agent_jvm"'; ss -Hltunp | grep -E ":(53|80|443|8080) " | grep -c "pid=$jvm,"; ss -Hltunp | grep -E ":(53|80|443|8080) " | grep -v "pid=$jvm,"' \
        '^5$' '!pid='
}

agent_jvm='shell=$(systemctl show --value --property MainPID mure-agent); read -r jvm _ </proc/$shell/task/$shell/children || true'

one_server() {
    local key kept started commit previous survivors='docker ps -q | sort; grep -l "^wireguard-go" /proc/[0-9]*/comm || true'
    repackage next
    install_with_engine 1
    create_shop
    kept=$(on 1 "$survivors")
    start_clients

    step 'an upgrade'
    on 1 'dpkg -i /shared/next.deb'
    await_takeover
    await 1 'mure node ls' 'Ready.*[+]next'
    assert_clients_lost_nothing

    step 'an upgrade with autolock, a second restart, and over a minute until the unlock'
    key=$(on 1 'mure swarm update --autolock=true >/dev/null; mure swarm unlock-key -q')
    started=$SECONDS
    on 1 'dpkg -i /shared/mure.deb; systemctl restart mure-agent'
    await 1 'mure doctor' '^note +agent .* waits for a manager'
    await 1 'journalctl -u mure-agent -n 20 --no-pager' 'waits for a manager' >/dev/null
    seconds=120 await 1 "echo \$((\$(date +%s) >= $(date +%s) + 75 - $((SECONDS - started))))" '^1$' >/dev/null
    on 1 "echo $key | mure swarm unlock; mure swarm update --autolock=false"
    await_takeover
    assert_clients_lost_nothing
    on 1 'systemctl stop visits port'

    step 'the watchdog replaces a frozen agent, but neither its draining predecessor nor the tasks'
    on 1 "$agent_jvm"'; kill -STOP $jvm'
    seconds=180 await_shop
    await_takeover
    await 1 'mure explain' 'no problems found'
    ! grep failed "$work/shared1/chat.log" || fail 'the WebSocket of the first process has ended'
    await 1 'docker ps -f name=worker' '[(]healthy'
    [ "$(on 1 "$survivors")" = "$kept" ] || fail 'a task or wireguard-go was replaced'

    step 'a restart ends a frozen agent'
    on 1 "$agent_jvm"'; kill -STOP $jvm; timeout 60 systemctl restart mure-agent'
    await_takeover

    step 'a stop also releases the ports of a predecessor'
    on 1 'systemctl stop mure-manager; systemctl restart mure-agent; curl -fs -m 5 127.0.0.1:8080
        systemctl stop mure-agent.socket mure-agent
        if ss -Hltun | grep -E ":(53|80|443|8080) "; then exit 1; fi
        systemctl start mure-manager mure-agent'
    await_takeover

    step 'a downgrade to the previous release'
    commit=$(tail -n 1 ../integration-tests/previous-builds)
    previous=$(../integration-tests/build-previous "$commit") || { skip 'the history lacks the previous release'; return; }
    repackage previous "$previous" "$commit"
    on 1 'dpkg -i /shared/previous.deb'
    seconds=30 await_takeover
    await_shop
    [ "$(on 1 "$survivors")" = "$kept" ] || fail 'a task or wireguard-go was replaced'
}
