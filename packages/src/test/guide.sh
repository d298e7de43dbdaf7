# shellcheck shell=bash disable=SC2016 # scripts expand on the machines
# Types docs/guide.md on empty machines with real engines. n5 is the laptop and CI, and runs the servers that the guide
# expects on the internet: an ACME authority, S3 and ntfy.

guide_page=$(realpath ../docs/guide.md)
tools=${MURE_TEST_TOOLS:-/var/tmp/mure-peers}/bin
guide_sections=(the-site-returns-errors restore-a-database every-machine-is-gone)
laptop=5
typed_blocks=0

# code_block PAGE LANGUAGE NUMBER
code_block() {
    awk -v fence='```'"$2" -v wanted="$3" '
        $0 == fence { inside = ++count == wanted; next }
        /^```/ { inside = 0 }
        inside' "$1"
}

# guide_block LANGUAGE NUMBER: prints a code block, with this test's addresses and values for its placeholders.
guide_block() {
    local text word
    text=$(code_block "$guide_page" "$1" "$2")
    for word in TOKEN OLD_NODE ADDRESS_1 ADDRESS_2 DB_PASSWORD BACKUP_PASSWORD S3_KEY_ID S3_SECRET_KEY WEBHOOK_URL; do
        ! grep -qw "$word" <<<"$text" || text=$(sed "s|\\b$word\\b|${!word:?}|g" <<<"$text")
    done
    printf '%s\n' "${text//10.0.0./10.77.0.}"
}

# as_user USER SCRIPT: runs a script in that user's checkout on n5, after the user's earlier exports.
as_user() {
    on $laptop "export HOME=/home/$1 CURL_CA_BUNDLE=/shared/issuer.pem; cd ~/shop; . ~/exports; $2"
}

# Types the next block. Each command must succeed, and print the lines that follow it, in which … is any text.
type_block() {
    local line output='' lines
    typed_blocks=$((typed_blocks + 1))
    mapfile -t lines < <(guide_block console $typed_blocks)
    [ -n "${lines[0]}" ] || fail "the guide has no block $typed_blocks"
    for line in "${lines[@]}"; do
        echo "$line"
        case $line in
            'ci$ export '*) as_user ci "echo '${line#* }' >>~/exports" ;;
            'laptop$ '* | 'ci$ '*) output=$(as_user "${line%%\$*}" "${line#* }") ;;
            n[1-4]'# '*) output=$(on "${line:1:1}" "${line#* }") ;;
            *)
                grep -q -- "$(sed 's/ *… */.*/g' <<<"$line")" <<<"$output" || fail "the output lacks this line"
                continue
                ;;
        esac || fail "the command failed: $output"
        printf '%s\n' "$output"
    done
}

# resolve_domain NODE: points the names of the guide at the node and at n5, on all machines.
resolve_domain() {
    local node
    for node in "${machines[@]}"; do
        printf '127.0.0.1 localhost n%s\n10.77.0.%s shop.example.com\n10.77.0.%s acme.example.com s3.example.com\n' \
            "$node" "$1" $laptop >"$work/root$node/etc/hosts"
    done
}

start_servers() {
    local shared=$work/shared$laptop node
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=example.com \
        -addext subjectAltName=DNS:acme.example.com,DNS:s3.example.com -keyout "$shared/key.pem" -out "$shared/cert.pem" 2>/dev/null
    for node in "${machines[@]}"; do
        install -D -m 644 "$shared/cert.pem" "$work/root$node/etc/ssl/certs/ca-certificates.crt"
    done
    cp "$(command -v pebble)" "$tools/rclone" "$tools/ntfy" "$shared"
    mkdir -p "$shared/s3/shop-backups"
    echo '{"pebble": {"listenAddress": ":14000", "managementListenAddress": ":15000", "httpPort": 80, "tlsPort": 443,
        "certificate": "/shared/cert.pem", "privateKey": "/shared/key.pem"}}' >"$shared/pebble.json"
    on $laptop "systemd-run -q -E PEBBLE_VA_NOSLEEP=1 /shared/pebble -config /shared/pebble.json
        systemd-run -q /shared/ntfy serve --listen-http :2586
        systemd-run -q /shared/rclone serve s3 --config '' --addr :443 --cert /shared/cert.pem --key /shared/key.pem \\
            --auth-key $S3_KEY_ID,$S3_SECRET_KEY /shared/s3
        curl -fs --retry 20 --retry-all-errors --retry-delay 1 -o /shared/issuer.pem https://acme.example.com:15000/roots/0"
}

# release USER PAGE: changes the application in the user's checkout. Its only page is a shell script.
release() {
    local project=$work/root$laptop/home/$1/shop
    mkdir -p "$project/cgi-bin"
    touch "$project/../exports" "$project/healthz"
    guide_block yaml 1 >"$project/compose.yml"
    printf 'FROM postgres:17\nWORKDIR /app\nCOPY . .\nCMD trap exit TERM; httpd -f -p 8080 & wait\n' >"$project/Dockerfile"
    printf '#!/bin/sh\npsql -c "create table if not exists orders (item text)"\n' >"$project/migrate"
    printf '#!/bin/sh\n%s\n' "$2" >"$project/cgi-bin/index.cgi"
    chmod +x "$project/migrate" "$project/cgi-bin/index.cgi"
}

# orders_page VERSION: prints a page that lists the orders, and fails without the database.
orders_page() {
    echo 'orders=$(psql -Atc "select * from orders") || echo Status: 503 Down; echo; echo '"$1"': $orders'
}

order() { as_user laptop "mure run shop_web psql -c \"insert into orders values ('$1')\""; }

await_page() { await $laptop 'curl -s --cacert /shared/issuer.pem https://shop.example.com' "^$1\$"; }

await_message() { await $laptop "curl -s '$WEBHOOK_URL/json?poll=1'" "$1" >/dev/null; }

# Gives each machine an engine and the package's file, and the laptop the client and SSH access to the others.
prepare_machines() {
    local node imports=()
    ../integration-tests/postgres-image >"$work/postgres.tar"
    for node in "${machines[@]}"; do
        ln "$work/postgres.tar" "$work/shared$node/"
        cp "$deb" "$work/root$node/root/"
        # The machines have no network, so Docker and the image that readers pull are there already.
        on "$node" 'touch /etc/with-engine; rm /etc/docker/daemon.json; systemctl start docker
            docker import -c "CMD [\"docker-entrypoint.sh\", \"postgres\"]" \
                -c "ENV PATH=/usr/local/bin:/usr/bin:/bin" /shared/postgres.tar postgres:17' &
        imports+=($!)
    done
    wait "${imports[@]}"
    on $laptop 'dpkg -i mure_*.deb; mkdir -p /root/.ssh; ssh-keygen -q -t ed25519 -N "" -f /root/.ssh/id_ed25519'
    for node in "${machines[@]}"; do
        [ "$node" != $laptop ] || continue
        install -D -m 600 "$work/root$laptop/root/.ssh/id_ed25519.pub" "$work/root$node/root/.ssh/authorized_keys"
        on "$node" 'systemctl start ssh'
        on $laptop "ssh-keyscan 10.77.0.$node >>/root/.ssh/known_hosts"
    done
}

prepare_guide() {
    prepare_machines
    resolve_domain 1
    start_servers
    release laptop "$(orders_page first)"
}

# Root may always open the socket. Another user needs the group, and the advice must work as printed.
log_in_as_a_user() {
    local advice
    on 1 'useradd -m -p "*" ann; cp -r /root/.ssh ~ann; chown -R ann ~ann'
    advice=$(as_user laptop '! mure --host ssh://ann@10.77.0.1 node ls' | grep -o 'usermod -aG mure ann') || fail 'no advice to join the group'
    on 1 "$advice"
    as_user laptop 'mure --host ssh://ann@10.77.0.1 node ls'
}

guide() {
    local TOKEN OLD_NODE ADDRESS_1 ADDRESS_2 DB_PASSWORD=db-secret BACKUP_PASSWORD=backup-secret S3_KEY_ID=key-id S3_SECRET_KEY=key-secret
    local WEBHOOK_URL=http://10.77.0.$laptop:2586/ops
    prepare_guide

    step 'the cluster'
    type_block
    TOKEN=$(on 1 'mure swarm join-token -q manager')
    type_block
    log_in_as_a_user

    step 'the first deployment'
    as_user laptop 'mure swarm update --acme-directory https://acme.example.com:14000/dir --acme-roots /shared/cert.pem'
    type_block
    type_block
    await_page first:
    type_block
    order apple

    step 'backups and notifications'
    type_block
    type_block
    await_message '"event":"message"'

    step 'CI'
    type_block
    release ci "$(orders_page second)"
    mv "$work/root$laptop/home/laptop/ci.pem" "$work/root$laptop/home/ci/"
    type_block
    await_page 'second: apple'

    step 'a bad release'
    release ci 'echo Status: 500 Broken; echo'
    type_block
    await_page 'second: apple'
    await_message 'rolled back'

    step "the database's machine is replaced"
    OLD_NODE=$(as_user laptop 'mure volume ls --filter name=shop_data --format "{{.Node}}"')
    ADDRESS_1=10.77.0.$((${OLD_NODE#n} % 3 + 1)) ADDRESS_2=10.77.0.$(((${OLD_NODE#n} + 1) % 3 + 1))
    order pear
    type_block
    resolve_domain "${ADDRESS_1##*.}"
    type_block
    await_page 'second: apple pear'

    step 'and dies'
    power_off 4
    await $laptop 'HOME=/home/laptop mure explain' 'volume restore' >/dev/null
    type_block
    seconds=120 await_message 'Problem: node n4'
    type_block
    await_page 'second: apple pear'

    [ -z "$(guide_block console $((typed_blocks + 1)))" ] || fail 'some blocks of the guide were not typed'
    damage_the_database "${ADDRESS_1##*.}"
    lose_every_machine "${OLD_NODE#n}" "${ADDRESS_1##*.}" "${ADDRESS_2##*.}"
    for section in "${guide_sections[@]}"; do
        part=$section assert_all_steps_ran
    done
}

# damage_the_database MANAGER: types the sections of the on-call page that need a site with backups.
damage_the_database() {
    local SERVICE=shop_web VOLUME=shop_data URL='--cacert /shared/issuer.pem https://shop.example.com' SNAPSHOT
    step 'the site returns errors'
    cp "$work/shared$laptop/issuer.pem" "$work/shared$1/"
    as_user laptop 'mure run shop_web psql -c "drop table orders"'
    await $laptop "curl -s $URL'/?[1-10]' >/dev/null; HOME=/home/laptop mure explain" 'shop_web' >/dev/null
    section=the-site-returns-errors await_step 1 "$1" 'shop.example.com|domain' 'Second release'
    section=the-site-returns-errors do_step 2 "$1"

    step 'the database is restored'
    section=restore-a-database do_step 1 "$1"
    SNAPSHOT=$(on "$1" "mure volume backups --quiet $VOLUME | head -n 1")
    section=restore-a-database do_step 2 "$1"
    section=restore-a-database await_step 3 "$1" 'shop_db .* 1/1' 'shop_data-before-'
    await_page 'first: apple pear'
    section=the-site-returns-errors do_step 4 "$1"
}

# lose_every_machine SPARE MANAGER MANAGER: brings the site back on the spare machine, with and without the cluster's backup.
lose_every_machine() {
    local section=every-machine-is-gone shared=$work/shared$1 NODE ADDRESS=10.77.0.$1 BACKUP=/shared/backup.mure PASSPHRASE_FILE=/shared/passphrase
    local KEY_FILE=/shared/key PASSWORD_FILE=/shared/password BUCKET=https://s3.example.com/shop-backups VOLUME=shop_data STACK=shop
    local URL='--cacert /shared/issuer.pem https://shop.example.com'
    step 'every machine is gone, and the cluster has a backup'
    on "$2" "echo 'correct horse' >$PASSPHRASE_FILE; mure swarm backup --force --passphrase-file $PASSPHRASE_FILE $BACKUP"
    cp -p "$work/shared$2"/{backup.mure,passphrase} "$work/shared$laptop"/{issuer,cert}.pem "$shared"
    cp -r "$work/root$laptop/home/laptop/shop" "$shared"
    power_off "$2"
    power_off "$3"
    resolve_domain "$1"
    empty_machine "$1"
    section=all-managers-are-gone do_step 3 "$1"
    await "$1" 'mure node ls' "n$1 .*Ready" >/dev/null
    ! do_step 6 "$1" || fail 'the last check passes while nothing runs'
    for NODE in "n$2" "n$3"; do do_step 1 "$1"; done
    restore_the_site "$1"

    step 'every machine is gone, and only S3 is left'
    empty_machine "$1"
    printf 'AWS_ACCESS_KEY_ID=%s\nAWS_SECRET_ACCESS_KEY=%s\n' "$S3_KEY_ID" "$S3_SECRET_KEY" >"$shared/key"
    printf %s "$BACKUP_PASSWORD" >"$shared/password"
    do_step 2 "$1"
    on "$1" "printf $DB_PASSWORD | mure secret create db_password -
        mure swarm update --acme-agree-terms --acme-directory https://acme.example.com:14000/dir --acme-roots /shared/cert.pem"
    restore_the_site "$1"
}

empty_machine() {
    section=a-manager-is-gone-for-good do_step 3 "$1"
    on "$1" 'rm -rf /var/lib/mure-agent/* /etc/mure/*.env; docker ps -aq | xargs -r docker rm -f; docker volume ls -q | xargs -r docker volume rm'
}

restore_the_site() {
    NODE=n$1 do_step 4 "$1"
    directory=/shared/shop do_step 5 "$1"
    await_step 6 "$1" '^first: apple pear$' 'no problems found|^service shop_web: a rollback' '!shop_(db|migrate)'
}
