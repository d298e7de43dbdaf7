# shellcheck shell=bash disable=SC2016 # scripts expand on the machines
# Types docs/automation.md with real engines, under traffic. n4 to n6 replace n1 to n3. n7 is the operator's computer and
# the load balancer.

automation_page=$(realpath ../docs/automation.md)

# Prints the commands of a console block.
automation_commands() { code_block "$automation_page" console "$1" | sed 's/^\$ //'; }

prepare_automation() {
    local home=$work/root$laptop/root node script number=0
    prepare_machines
    for node in "${machines[@]}"; do
        printf '%s\n' "${machines[@]}" | sed 's/.*/10.77.0.& n&/; 1i127.0.0.1 localhost' >"$work/root$node/etc/hosts"
        : >"$work/root$node/etc/apt/sources.list"
        [ "$node" = "$laptop" ] || on "$node" 'rm mure_*.deb; systemctl --quiet enable docker ssh'
    done
    on $laptop 'ssh-keyscan n1 n2 n3 n4 n5 n6 >>/root/.ssh/known_hosts 2>/dev/null'
    for script in provision patch replace; do
        code_block "$automation_page" sh $((++number)) >"$home/$script"
        chmod +x "$home/$script"
    done

    mkdir -p "$home/shop"
    printf 'FROM postgres:17\nWORKDIR /app\nCOPY . .\nCMD trap exit TERM; httpd -f -p 8080 & wait\n' >"$home/shop/Dockerfile"
    cat >"$home/compose.yml" <<'YAML'
services:
  web:
    build: shop
    deploy:
      replicas: 2
      update_config: {order: start-first}
      rollback_config: {order: start-first}
    x-mure:
      domain: shop.test:8080,tls=off
      health-http: /cgi-bin/version
  db:
    image: postgres:17
    environment: {POSTGRES_PASSWORD_FILE: /run/secrets/db_password}
    secrets: [db_password]
    volumes: ["data:/var/lib/postgresql/data"]
    healthcheck: {test: pg_isready -h 127.0.0.1 -U postgres, interval: 2s, start_period: 1m}
volumes:
  data:
    x-mure: {backup-schedule: "@daily"}
secrets:
  db_password: {external: true}
YAML
}

operate() { on $laptop "export HOME=/root; $1"; }

deploy_version() {
    printf '#!/bin/sh\necho; echo %s\n' "$1" | install -D /dev/stdin "$work/root$laptop/root/shop/cgi-bin/version"
    operate 'mure stack deploy --build shop'
}

query() { operate "mure exec shop_db psql -U postgres -Atc \"$1\""; }

assert_orders() {
    local orders
    orders=$(query 'select * from orders' | xargs)
    [ "$orders" = "$1" ] || fail "the orders are '$orders' instead of '$1'"
}

# Prints what provisioning could change.
provisioned_state() {
    local node
    for node in 1 2 3; do
        on $node 'stat -c "%n %y" /etc/mure/* /var/lib/dpkg/status; systemctl show --property=MainPID mure-manager mure-agent'
    done
    operate 'mure node ls --quiet'
}

# Nothing retries a request: Traefik does not by default, and Mure's proxy never repeats a POST that a task has received.
start_traffic() {
    local shared=$work/shared$laptop
    cp "$tools/traefik" "$shared"
    cat >"$shared/balancer.yml" <<YAML
http:
  routers:
    shop: {rule: 'PathPrefix("/")', service: nodes}
  services:
    nodes:
      loadBalancer:
        healthCheck: {path: /.well-known/mure/health, interval: 2s, unhealthyInterval: 2s, timeout: 2s}
        servers: [$(printf '{url: "http://n%s"},' 1 2 3 4 5 6)]
YAML
    on $laptop 'systemd-run -q /shared/traefik --global.checknewversion=false --global.sendanonymoususage=false \
        --entrypoints.web.address=127.0.0.1:80 --providers.file.filename=/shared/balancer.yml'
    await_version second
    on $laptop 'systemd-run -q --unit visitor -p StandardOutput=null -p StandardError=file:/shared/statuses \
        curl -s -m 20 --rate 5/s -X POST -w "%{stderr}%{http_code} %header{date}\n" -H "Host: shop.test" "127.0.0.1/cgi-bin/version?[1-99999]"'
}

# Asks often enough to reach every server of the load balancer.
await_version() { await $laptop 'echo $(curl -s -H "Host: shop.test" "127.0.0.1/cgi-bin/version?[1-12]" | sort -u)' "^$1\$"; }

assert_no_request_failed() {
    local statuses=$work/shared$laptop/statuses
    on $laptop 'systemctl is-active --quiet visitor' || fail 'the traffic has ended'
    # The last line may be incomplete.
    ! head -n -1 "$statuses" | grep -v '^200 ' || fail 'requests have failed'
    [ "$(wc -l <"$statuses")" -ge 100 ] || fail 'there was hardly any traffic'
    echo "$(wc -l <"$statuses") requests so far, and none has failed"
}

# A container that reboots only exits, so this boots it again.
patch_machines() {
    local script node rebooted=()
    operate "$(automation_commands 2)" &
    script=$!
    while kill -0 $script 2>/dev/null; do
        for node in 1 2 3; do
            is_up $node || { boot $node; rebooted+=("$node"); }
        done
        sleep 1
    done
    wait $script
    [ "${rebooted[*]}" = '1 2 3' ] || fail "these machines were rebooted: ${rebooted[*]}"
}

automation() {
    local laptop=7 script_timeout=900 before snapshots kept node
    prepare_automation

    step 'provisioning, twice'
    operate "$(automation_commands 1)"
    before=$(provisioned_state)
    operate "$(automation_commands 1 | head -n 1)"
    diff <(echo "$before") <(provisioned_state) || fail 'the second run has changed something'

    step 'two releases, and two backups'
    operate 'printf db-secret | mure secret create db_password -'
    deploy_version first
    deploy_version second
    query "create table orders as select 'apple' as item"
    operate 'mure volume backup shop_data'
    query "insert into orders values ('pear')"
    operate 'mure volume backup shop_data'
    snapshots=$(operate 'mure volume backups --format "{{.Time}}" shop_data')
    start_traffic

    step 'patching'
    patch_machines
    assert_no_request_failed

    for node in 1 2 3; do
        step "n$node is replaced"
        query "insert into orders values ('$node')"
        operate "$(automation_commands 3 | awk -v by=$((node - 1)) '{ for (n = 4; n >= 1; n--) gsub("n" n, "n" (n + by)); print }')"
        power_off $node
        assert_no_request_failed
    done

    step 'nothing is lost'
    assert_orders 'apple pear 1 2 3'
    kept=$(operate 'mure volume backups --format "{{.Time}}" shop_data')
    [[ $kept = *"$snapshots" ]] || fail "of the snapshots $snapshots, these are left: $kept"
    operate 'mure volume restore --snapshot "$(mure volume backups --quiet shop_data | tail -n 1)" shop_data'
    assert_orders apple
    operate 'mure stack rollback shop'
    await_version first
    operate 'mure explain --check'
    assert_no_request_failed
}
