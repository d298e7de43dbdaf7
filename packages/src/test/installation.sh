# shellcheck shell=bash disable=SC2016 # scripts expand on the machines
# Tests from package installation to removal. Each part starts and ends with three managers and the service web.

# Lists the task processes of web on a machine, if any. The brackets keep grep from matching itself.
tasks='grep -sl "10000[0]" /proc/[0-9]*/cmdline || true'

install_machines() {
    step 'three machines'
    create_machines 1 2 3
    for node in 1 2 3; do
        cp "$deb" "$work/shared$node/mure.deb"
        cp "$older" "$work/shared$node/older.deb"
        on "$node" 'dpkg -i /shared/older.deb'
    done
}

# Resets the machines after a part has failed.
reset_machines() {
    for node in 1 2 3; do
        ! is_up "$node" || power_off "$node"
        rm -rf "$work/root$node"/{etc/mure,var/lib/mure/*,var/lib/mure-*,etc/systemd/system/*.wants/mure-*} "$work/shared$node/script"
        boot "$node"
        on "$node" '[ -e /usr/bin/mure ] || dpkg -i /shared/mure.deb'
    done
}

# image NAME TAG ENTRYPOINT: creates an image on all machines.
image() {
    for node in 1 2 3; do
        local directory=$work/root$node/var/lib/mure-agent/images/$1/$2
        mkdir -p "$directory"
        echo "{\"Entrypoint\": $3}" >"$directory/image.json"
    done
}

create_cluster() {
    step 'the first node'
    local started=$SECONDS worker manager
    on 1 'mure swarm init --runtime process'
    for tag in 1 2; do image web $tag '["/bin/sleep", "100000"]'; done
    on 1 'mure service create --quiet --name web --update-monitor 1s web:1'
    echo "From the installed package to the first service: $((SECONDS - started)) s"

    step 'a worker and a manager join, and the worker is promoted'
    worker=$(on 1 'mure swarm join-token -q worker')
    manager=$(on 1 'mure swarm join-token -q manager')
    on 2 "mure swarm join --runtime process --token $worker 10.77.0.1" | grep 'as a worker'
    on 3 "mure swarm join --runtime process --token $manager 10.77.0.1" | grep 'as a manager'
    [ "$older" != "$deb" ] || await_no_manager 2
    on 1 'mure node promote n2'
    await_health 2
}

# await_no_manager NODE: waits until the manager of a worker has exited, without failing.
await_no_manager() {
    await "$1" 'systemctl is-active mure-manager; grep -l "dev[.]mure[.]manager" /proc/[0-9]*/cmdline' '^inactive' '!^/' >/dev/null
}

# await_health NODE: waits until NODE reports a healthy cluster, with one task of web on each node.
await_health() {
    await "$1" 'mure swarm status; echo $(mure node ls --format "{{.Status}}")' '3 of 3 managers online' '^Ready Ready Ready$' >/dev/null
    local spread='echo $(mure service ps web --filter desired-state=running --format "{{.Node}}" | sort)'
    [ "$(on "$1" "$spread")" = 'n1 n2 n3' ] || on "$1" 'mure service scale web=0; mure service scale web=3' >/dev/null
    await "$1" "$spread; mure service ls" '^n1 n2 n3$' 'web .* 3/3' >/dev/null
}

# assert_still_running NODE TASKS: TASKS is earlier output of the `tasks` script.
assert_still_running() {
    [ -n "$2" ] && on "$1" "ls ${2//$'\n'/ }" >/dev/null || fail "n$1 does not run the tasks that it had: $2"
}

rpm() {
    local rpm_root=$work/root-rpm before
    files() { find "$rpm_root" ! -type d ! -path '*/.rpmdb/*' ! -path '*/etc/*' | sort; }
    cp -a "$base" "$rpm_root"
    before=$(files)
    # --nodeps, because rpm does not see the installed Debian packages.
    command rpm --root "$rpm_root" --nodeps --install "$PWD"/target/mure-*.rpm
    assert_package_versions "$rpm_root"
    grep '^mure:' "$rpm_root/etc/passwd"
    assert_caches_are_accepted "$rpm_root/usr/bin/mure"
    diff <(ls src/main/systemd) <(cd "$rpm_root/usr/lib/systemd/system" && ls -d mure*)
    ls "$rpm_root/usr/share/man/man1/mure-manager.1" "$rpm_root/usr/share/doc/mure/on-call.md" "$rpm_root/usr/lib/mure/licenses/THIRD-PARTY.txt"
    command rpm --root "$rpm_root" --erase mure
    [ "$before" = "$(files)" ] || fail 'the .rpm left something behind'
    rm -r "$rpm_root"
}

# Compares the versions of the .deb, and of the .rpm that is installed in $1, with the program's own.
assert_package_versions() {
    local version
    version=$("$1/usr/bin/mure" --version | sed 's/^mure //; s/-SNAPSHOT/~snapshot/')
    [ "$(dpkg-deb --field "$deb" Version)" = "$version" ] || fail "the .deb's version is not $version"
    [ "$(command rpm --root "$1" --query --queryformat '%{EVR}' mure)" = "1:$version-1" ] || fail "the .rpm's version is not 1:$version-1"
}

# The JVM silently ignores a start-up cache if packaging has changed the modification times of the jars.
assert_caches_are_accepted() {
    local program output
    for program in '' manager agent; do
        # Only _JAVA_OPTIONS follows the launcher's -Xlog:disable, which hides why a cache is refused.
        if ! output=$(_JAVA_OPTIONS=-Xlog:aot JDK_JAVA_OPTIONS='-XX:AOTMode=on -XX:+PrintCommandLineFlags' "$1" $program --version 2>&1) ||
            [[ $output != *XX:AOTCache=*[Mm]'ure '[0-9]* ]]; then
            fail "$1 $program does not start from its cache: $output"
        fi
    done
}

archive() {
    mkdir "$work/archive"
    tar -xzf target/mure-*.tar.gz -C "$work/archive" --strip-components 1
    assert_caches_are_accepted "$work/archive/bin/mure"
    assert_ratis_is_patched "$work/archive"
    rm -r "$work/archive"
    assert_bom_marks_ratis_as_modified
}

# assert_ratis_is_patched INSTALLATION: an official jar beside ours could hide the fixes.
assert_ratis_is_patched() {
    local class jars module
    for class in server/impl/RaftServerImpl grpc/server/GrpcLogAppender; do
        jars=$(cd "$1/lib" && grep -lF "org/apache/ratis/$class.class" -- *.jar | xargs)
        [[ $jars =~ ^mure-ratis-[^\ ]*$ ]] || fail "$class must be only in mure-ratis, but is in: $jars"
    done
    for module in ratis-server ratis-grpc; do
        grep -F "org.apache.ratis:$module:" "$1/licenses/THIRD-PARTY.txt"
        ls "$1/licenses/$module"/META-INF/{LICENSE,NOTICE}
    done
    grep 'modified by the Mure project' "$1/licenses/mure-ratis/NOTICE"
    diff <(ls ../common/ratis/src/main/edits) <(sed -n 's/^==> \(.*\) <==$/\1/p' "$1/licenses/mure-ratis/EDITS")
}

# Scanners need the coordinates of the official release.
assert_bom_marks_ratis_as_modified() {
    local version modified
    version=$(sed -n 's|.*<ratis.version>\(.*\)</.*|\1|p' ../pom.xml)
    modified=$(jq -r '.components[] | select(.modified and .pedigree.patches and (.hashes | not)) | .purl' archive/target/bom.json | sort)
    diff <(printf "pkg:maven/org.apache.ratis/%s@$version?type=jar\n" ratis-grpc ratis-server) - <<<"$modified" ||
        fail 'the bill of materials does not mark exactly the patched modules of Ratis as modified'
}

# A missing provider makes Java search the class path, which delays every program's first TLS connection.
assert_security_providers_exist() {
    local listed loaded
    listed=$(sed -n 's/^security\.provider\.[0-9]*=//p' "$1/conf/security/java.security" | xargs)
    loaded=$("$1/bin/java" -XshowSettings:security:providers -version 2>&1 | sed -n 's/^ *Provider name: //p' | xargs)
    [[ -n $listed && $listed = "$loaded" ]] || fail "the runtime lists the security providers $listed, but has $loaded"
}

manual() {
    [ "$older" = "$deb" ] || { skip 'the older package is installed'; return; }
    assert_caches_are_accepted "$work/root1/usr/bin/mure"
    assert_security_providers_exist "$work/root1/usr/lib/mure/runtime"
    assert_ratis_is_patched "$work/root1/usr/lib/mure"
    ! cmp -s /etc/ssl/certs/java/cacerts "$work/root1/usr/lib/mure/runtime/lib/security/cacerts" ||
        fail "the package contains the build machine's CAs"
    on 1 'mure help on-call | grep "^MOST MANAGERS ARE GONE"
        mure help topics
        grep ratis-server /usr/lib/mure/licenses/THIRD-PARTY.txt
        grep -l "election" /usr/share/man/man1/mure-manager.1 /usr/share/doc/mure/reference/manager.md /usr/share/bash-completion/completions/mure |
            wc -l | grep -x 3'
}

# Only a machine without the build directory shows whether the start-up caches still refer to it.
demo() {
    [ "$older" = "$deb" ] || { skip 'the older package is installed'; return; }
    on 1 'mure demo --quick'
}

tutorial() {
    # The first agent listened on loopback until it learned its manager's address. It must keep the standard port, the
    # only one that firewalls allow.
    await 2 'mure doctor' '^ok .*10.77.0.1:7373' '^ok .*10.77.0.3:7373'
    on 1 'mure service inspect --pretty web
        mure service update --image web:2 web
        mure node update --availability drain --wait n2
        mure service ps web
        mure node update --availability active n2
        mure service create --name hello --update-monitor 1s web:1
        mure service rm hello
        mure service ls'
    await_health 1
}

# A manager and an agent that share 400 MB run the tutorial and survive a killed leader.
small_machines() {
    local node
    has_memory_cgroups || { skip 'it needs the memory controller of cgroup v1'; return; }
    for node in 1 2 3; do
        on "$node" 'systemctl stop mure-agent.socket mure-agent mure-manager'
        limit_services "$node" $((400 * 1000 * 1000))
        on "$node" 'systemctl start mure-manager mure-agent'
        await_health "$node"
    done
    tutorial

    step 'the leader is killed'
    local leader
    leader=$(await 1 'mure swarm status | grep ^Leader' '^Leader: +n[123]' | sed -E 's/^Leader: +n([123]).*/\1/')
    on "$leader" 'systemctl kill --signal KILL mure-manager'
    on $((leader % 3 + 1)) 'mure service update --quiet --image web:1 web'
    await_health "$leader"
    for node in 1 2 3; do
        assert_services_fit "$node"
        remove_limit "$node"
    done
}

# Upgrades one machine at a time, n2 as a worker. Tasks must keep running.
upgrade() {
    local programs='systemctl show --property=MainPID mure-manager mure-agent' before=() old
    on 1 'mure node demote n2'
    await 2 'journalctl -u mure-manager -n 10 --no-pager; ls /var/lib/mure' 'standing by' '^standby' >/dev/null
    for node in 2 3 1; do
        before[node]=$(on "$node" "$tasks")
        old=$(on "$node" "$programs")
        on "$node" 'dpkg -i /shared/mure.deb'
        if [ "$node" = 2 ]; then
            await_no_manager 2
            on 1 'mure node promote n2'
        fi
        await_health "$node"
        [ "$old" != "$(on "$node" "$programs")" ] || fail "n$node still runs the old programs"
    done
    on 1 'mure service scale web=4' # after this, every agent has reported its tasks
    for node in 1 2 3; do assert_still_running "$node" "${before[node]}"; done
    on 1 'mure service scale web=3'
    await_health 1
}

restarts() {
    step 'a connection goes on while its agent is restarted'
    image loud 1 '["/usr/bin/perl", "-MIO::Socket::INET", "-e", "$server = IO::Socket::INET->new(Listen => 9, LocalPort => $ENV{PORT}, ReuseAddr => 1); while ($client = $server->accept) { next if fork; print $client uc while <$client>; exit }"]'
    on 1 'mure service create --quiet --name loud --update-monitor 1s --constraint node.hostname==n1 --publish 8080:80 loud:1
bash -e <<"TALK"
expect_reply() { echo "$1" >&3; read -r -t 20 reply <&3; [ "$reply" = "$2" ]; }
exec 3<>/dev/tcp/127.0.0.1/8080
expect_reply before BEFORE
systemctl restart mure-agent
expect_reply after AFTER
TALK
mure service rm loud'

    step "Docker's client goes on while the agent is restarted"
    local docker='docker --host unix:///run/mure/docker.sock'
    on 1 "$docker service ls | grep web
        systemctl restart mure-agent &
        for i in \$(seq 20); do $docker service ls --quiet >/dev/null; done
        wait \$!
        systemctl restart mure-manager
        [ -S /run/mure/docker.sock ]"
    await 1 "$docker service ls" ' web '

    step 'root runs commands and a manager by hand on the directory of the service'
    on 3 'systemctl stop mure-manager
        mure manager recover --data-dir /var/lib/mure || true # the other managers may have a leader
        mure manager --data-dir /var/lib/mure >/dev/null 2>&1 &
        for i in $(seq 100); do [ -S /var/lib/mure/mure.sock ] && break; sleep 0.3; done
        kill -9 $!; wait $! || true
        systemctl start mure-manager'
    await_health 3
}

shut_down() {
    on "$1" 'systemctl reboot' 1 || true # the machine may go down before it responds
    await_down "$1" 60 || fail "n$1 takes more than a minute to shut down"
}

roles() {
    step 'a worker runs no manager, after its demotion and after a reboot'
    on 1 'mure node demote n3'
    await_no_manager 3
    shut_down 3
    boot 3
    await_no_manager 3

    step 'a worker is promoted while it is off, and its manager knows only outdated addresses'
    shut_down 3
    on 1 'mure node promote n3'
    # As if its options and its list of managers were years old.
    sed -i 's/10.77.0.1/10.77.0.9/' "$work/root3/etc/mure/manager.env"
    echo managers=10.77.0.9:7370 >"$work/root3/var/lib/mure/standby"
    boot 3
    await_health 3
    sed -i 's/10.77.0.9/10.77.0.1/' "$work/root3/etc/mure/manager.env"

    step 'the agent does not start a manager that was stopped'
    on 3 'systemctl stop mure-manager; systemctl restart mure-agent'
    on 1 'mure service update --quiet --force web' # after this, the agent has a session
    await_no_manager 3
    on 3 'systemctl start mure-manager'
    await_health 3
}

# interrupt_join RULE PATTERN ARGUMENTS: lets a firewall rule stall a join of n3, and ends the command as a timeout does,
# once it has said what it waits for. The rule stays.
interrupt_join() {
    on 3 "nft 'add table ip stall; add chain ip stall in { type filter hook input priority 0; }; add rule ip stall in $1 drop'
        timeout 120 mure swarm join --runtime process $3 >join.log 2>&1 &
        echo \$! >join.pid"
    await 3 'cat join.log' "^mure: waiting for $2"
    on 3 'kill $(cat join.pid)'
    await 3 '[ -e /proc/$(cat join.pid) ] || echo gone; ls /run/mure-first; systemctl is-enabled mure-agent' '^gone' '!^token' '^disabled' >/dev/null
}

# Lets n3 leave, after which only the operator's own settings remain.
leave_and_compare() {
    on 3 'mure swarm leave; diff -r own /etc/mure; [ ! -e /run/mure-first ]; [ ! -e /var/lib/mure/certificates/node.pem ]'
    await 3 'systemctl is-enabled mure-manager mure-agent; systemctl is-active mure-manager mure-agent' '!^(enabled|activ)' >/dev/null
}

interrupted_join() {
    local worker manager unblock='nft delete table ip stall'
    worker="--token $(on 1 'mure swarm join-token -q worker') 10.77.0.1"
    manager="--token $(on 1 'mure swarm join-token -q manager') --availability drain 10.77.0.1:7379 10.77.0.1"

    step 'a manager has handed its task over when its leave returns'
    on 3 'mure swarm leave'
    [ -z "$(on 3 "$tasks")" ] || fail 'n3 still runs a task'
    on 1 'mure node rm n3'
    on 3 'printf "# Mine\nMURE_MANAGER_ARGS=\"--snapshot-entries 9000\"\n" >/etc/mure/manager.env
        printf "MURE_KEEP_CONNECTIONS=59m\nMURE_AGENT_ARGS=\n" >/etc/mure/agent.env
        rm -rf own; cp -r /etc/mure own'

    step 'a worker gets its certificate after the interruption, and leaves'
    interrupt_join 'tcp sport 7370' 'a certificate.*10.77.0.1:7370' "$worker"
    on 3 "$unblock"
    await 3 'systemctl is-active mure-manager' '^active' >/dev/null
    leave_and_compare
    await 1 'mure node ls' ' n1 ' '! n3 ' >/dev/null

    step 'a manager that was never admitted leaves'
    interrupt_join 'tcp dport 7371' 'admission.*10.77.0.3:7371' "$manager"
    leave_and_compare
    on 3 "$unblock"
    await 1 'mure node ls; mure swarm status' '2 of 2 managers online' '! n3 ' >/dev/null

    step 'a manager repeats its join'
    interrupt_join 'tcp dport 7371' admission "$manager"
    on 3 "$unblock; mure swarm join --runtime process $manager" | grep 'as a manager'
    await 1 'mure node ls' 'n3 +Ready +Drain +Reachable'
    on 3 '[ ! -e /run/mure-first ]
        grep -x MURE_KEEP_CONNECTIONS=59m /etc/mure/agent.env
        xargs -0 </proc/$(systemctl show --property MainPID --value mure-manager)/cmdline | grep -o -e "--snapshot-entries 9000"'
    on 3 "mure swarm join $manager || echo code \$?" | grep -x 'code 1'

    # Other parts edit these files.
    on 3 'echo MURE_MANAGER_ARGS=--standby --join 10.77.0.1:7370 >/etc/mure/manager.env
        echo MURE_AGENT_ARGS=--runtime process --join 10.77.0.1:7370 >/etc/mure/agent.env'
    on 1 'mure node update --availability active n3'
    await_health 1
}

# A node leaves the cluster, and the package is removed.
removal() {
    on 2 'mure node demote n2; mure swarm leave'
    await 2 'systemctl is-enabled mure-manager mure-agent; systemctl is-active mure-manager mure-agent mure-agent.socket mure-workload' '!^(enabled|active)'
    on 2 'dpkg --purge mure'
    await 2 'grep -l "dev[.]mure" /proc/[0-9]*/cmdline; ls -d /usr/lib/mure /usr/share/doc/mure /etc/mure 2>/dev/null' '!/'
    await 1 'mure node ls; mure service ls' 'n2 +Down' 'web .* 3/3'

    step 'the package goes from a node that has not left'
    local before
    before=$(on 3 "$tasks")
    on 3 'dpkg --remove mure'
    await 3 'grep -l "dev[.]mure" /proc/[0-9]*/cmdline; systemctl is-active mure-agent.socket' '!^(/|active)'
    assert_still_running 3 "$before"
}
