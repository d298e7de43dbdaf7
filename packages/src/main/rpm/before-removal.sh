# shellcheck shell=sh
if [ "$1" = 0 ]; then
    systemctl --no-reload disable --now mure-agent.socket mure-agent.service mure-manager.service >/dev/null 2>&1 || :
    # Ends the process that keeps this socket open for containers.
    rm -f /run/mure/docker.sock
fi
