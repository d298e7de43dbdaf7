# Implements all services of the shop stack except its database.
set -eu
/bin/busybox --install -s /bin 2>/dev/null || true

query_db() {
    read -r _ password </run/secrets/password
    printf 'AUTH %s\r\n%s\r\nQUIT\r\n' "$password" "$1" | nc db 6379 | tr -d '\r' | grep '^:'
}

case $1 in
    migrate) query_db "RPUSH migrations $RELEASE" ;;
    worker)
        echo "worker $RELEASE at work"
        exec sleep 3600
        ;;
    web)
        [ "$RELEASE" != broken ] || { echo "no such release" >&2; exit 1; }
        grep -q '^tmpfs /www ' /proc/mounts
        until migrations=$(query_db 'LLEN migrations'); do :; done
        echo "release $RELEASE, $(cat /banner), migrations$migrations" | tee /www/long >/www/index.html
        exec httpd -f -p 0.0.0.0:80 -h /www
        ;;
    proxy) exec nc -ll -p 80 -e /bin/busybox nc web 80 ;;
    probe)
        echo 'on the node itself' >/tmp/index.html
        exec httpd -f -p 0.0.0.0:8090 -h /tmp
        ;;
esac
