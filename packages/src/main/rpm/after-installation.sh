# shellcheck shell=sh
systemd-sysusers mure.conf
[ -d /var/lib/mure ] || install -d -m 0700 -o mure -g mure /var/lib/mure
systemctl daemon-reload >/dev/null 2>&1 || :
# Installing starts nothing. An upgrade restarts the running services.
if [ "$1" -gt 1 ]; then
    # One command would keep the agent stopped until the manager is ready, and the node could lose its tasks.
    for unit in mure-manager.service mure-agent.service; do
        systemctl try-restart "$unit" >/dev/null 2>&1 || :
    done
fi
