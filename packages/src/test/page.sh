# shellcheck shell=bash
# Types the commands of docs/on-call.md as they stand there. A section is named by its anchor; the running part has the name of its own.

page=$(realpath ../docs/on-call.md)
section=''

# Each line of a block of commands as: section, step, command.
commands() {
    awk '/^## / { section = tolower(substr($0, 4)); gsub(/ /, "-", section); step = 0 }
        /^[0-9]+\. / { step = $1 + 0 }
        /^ *```/ { inside = !inside; next }
        inside { sub(/^ +/, ""); print section, step, $0 }' "$page"
}

sections() { commands | cut -d ' ' -f 1 | uniq; }

# The commands of a step, with the values of variables in place of the words in capitals.
script_of() {
    local text word
    text=$(commands | sed -n "s/^${section:-$part} $1 //p")
    [ -n "$text" ] || fail "step $1 of ${section:-$part} has no commands"
    for word in ADDRESS BACKUP NAME NODE PASSPHRASE_FILE PORT ROLE SERVICE TOKEN; do
        ! grep -qw "$word" <<<"$text" || text=$(sed "s|\\b$word\\b|${!word:?}|g" <<<"$text")
    done
    echo "${section:-$part} $1" >>"$work/typed"
    printf '%s\n' "$text" | sed "s/^/$2# /" >&2
    printf '%s\n' "$text"
}

# do_step STEP NODE: each of its commands has to succeed. The variable `input` is what is entered when one asks.
do_step() {
    local script
    script=$(script_of "$1" "n$2") || return
    on "$2" "exec <<INPUT"$'\n'"${input:-}"$'\nINPUT\n'"$script"
}

# see_step STEP NODE PATTERN...: for steps that look, and are typed again until they show this.
see_step() {
    local script
    script=$(script_of "$1" "n$2") || return
    await "$2" "$script" "${@:3}"
}

all_was_typed() {
    local left
    touch "$work/typed"
    left=$(commands | cut -d ' ' -f 1,2 | uniq | grep "^$part " | grep -vxFf "$work/typed") || return 0
    fail "these steps were not typed: $left"
}
