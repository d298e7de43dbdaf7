# shellcheck shell=bash disable=SC2016 # scripts expand on the machines
# Tests docs/availability.md: reboots under traffic, and keepalived.

availability_page=$(realpath ../docs/availability.md)
site_address=10.77.0.100

# create_site NAME [FLAG...]: creates a service with the domain NAME.test.
create_site() {
    for node in 1 2 3; do
        cat >"$work/shared$node/site.pl" <<'PERL'
use IO::Socket::INET;
$server = IO::Socket::INET->new(LocalPort => $ENV{PORT}, Listen => 99, ReuseAddr => 1) or die $!;
while ($client = $server->accept) {
    while (<$client>) { last if /^\r?$/ }
    print $client "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 0\r\n\r\n";
    close $client;
}
PERL
    done
    image site 1 '["/usr/bin/perl", "/shared/site.pl"]'
    on 1 "mure service create --quiet --name $1 --domain $1.test:80,tls=off --health-tcp 80 --update-monitor 1s ${*:2} site:1"
}

nodes_of() { on 1 "echo \$(mure service ps $1 --filter desired-state=running --format '{{.Node}}')"; }

reboot() {
    local started
    step 'two replicas on one machine, and a single one that starts first'
    on 1 'mure node update --availability pause n1; mure node update --availability pause n2'
    create_site pair --replicas 2
    create_site single --update-order start-first
    on 1 'mure node update --availability active n1; mure node update --availability active n2'

    step 'a restart of the agent moves nothing'
    on 3 'systemctl restart mure-agent'
    await 3 'curl -fs 127.0.0.1/.well-known/mure/health && echo healthy' healthy
    [ "$(nodes_of pair) $(nodes_of single)" = 'n3 n3 n3' ] || fail 'a restart has moved tasks'

    step 'a reboot under traffic'
    # POST, because the proxy would retry a GET.
    on 1 'until [ -e /shared/stop ]; do
            for site in pair single; do curl -s -m 20 -X POST -o /dev/null -w "%{http_code}\n" -H "Host: $site.test" 127.0.0.1 || true; done
            sleep 0.1
        done >/shared/statuses 2>&1 &'
    on 2 'until [ -e /shared/stop ]; do
            curl -s -m 1 -o /dev/null -w "%{http_code}\n" 10.77.0.3/.well-known/mure/health || true
            sleep 1
        done >/shared/health 2>&1 &'
    started=$SECONDS
    shut_down 3
    echo "The shutdown took $((SECONDS - started)) s"
    boot 3
    await_health 3
    touch "$work"/shared{1,2}/stop
    sort "$work/shared1/statuses" | uniq -c
    [ "$(sort -u "$work/shared1/statuses")" = 200 ] || fail 'requests have failed'
    [ "$(grep -c 503 "$work/shared2/health")" -ge 5 ] || fail 'load balancers had no time to see the shutdown'
    await 3 'docker --host unix:///run/mure/docker.sock service ls' ' web '
    on 1 'mure service rm pair single'
}

holders() {
    for node; do on "$node" "ip -brief address | grep -q $site_address/ && echo n$node || true"; done | xargs
}

# await_holder NODE...: waits until exactly one of the machines has the address, and prints its number.
await_holder() {
    local deadline=$((SECONDS + 30)) holder
    until holder=$(holders "$@") && [[ $holder = n? ]]; do
        [ $SECONDS -lt $deadline ] || fail "the address is on: $holder"
        sleep 0.5
    done
    echo "${holder#n}"
}

await_site() { await "$1" "curl -s -m 1 -w '%{http_code}' -H 'Host: shop.test' $site_address" '^200$'; }

one_address() {
    local recipe holder others
    recipe=$(awk '/^## / { section = $0 == "## One address for the site" } /^```/ { inside = !inside; next } section && inside' \
        "$availability_page" | sed "/^apt-get /d; s/eth0/host0/; s/10.0.0.100/$site_address/")
    for node in 1 2 3; do on "$node" "$recipe"; done

    step 'somebody keeps the address while all checks fail, as they do without a domain'
    await 3 'journalctl -u keepalived' 'Script.*failed'  >/dev/null
    await_holder 1 2 3
    create_site shop --replicas 3

    step 'the holder is drained'
    holder=$(await_holder 1 2 3)
    on 1 "mure node update --availability drain n$holder"
    await "$holder" 'ip -brief address' "!$site_address/" >/dev/null
    await_site "$holder"
    on 1 "mure node update --availability active n$holder"
    await_health 1

    step 'the holder dies while the managers have no quorum'
    for node in 1 2; do on $node 'systemctl stop mure-manager'; done
    holder=$(await_holder 1 2 3)
    others=$(tr -d "$holder" <<<'1 2 3')
    disconnect "$holder"
    for node in $others; do await_site "$node"; done

    step 'it returns'
    reconnect "$holder"
    holder=$(await_holder 1 2 3)
    for node in 1 2 3; do await_site $node; done

    step 'keepalived is killed'
    on "$holder" 'systemctl kill --signal KILL keepalived'
    await "$holder" 'systemctl show --property NRestarts --property ActiveState keepalived' '=1$' '=active' >/dev/null
    await_holder 1 2 3

    for node in 1 2 3; do on $node 'systemctl stop keepalived; rm /etc/keepalived/keepalived.conf; systemctl start mure-manager'; done
    await_health 1
    on 1 'mure service rm shop'
}
