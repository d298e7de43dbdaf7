# shellcheck shell=bash
# Runs the commands of docs/on-call.md verbatim. Sections are identified by their anchors; the default section is the
# one named like the running part.

page=$(realpath ../docs/on-call.md)
section=''

# Prints each line of each code block as: section, step, command.
commands() {
    awk '/^## / { section = tolower(substr($0, 4)); gsub(/ /, "-", section); step = 0 }
        /^[0-9]+\. / { step = $1 + 0 }
        /^ *```/ { inside = !inside; next }
        inside { sub(/^ +/, ""); print section, step, $0 }' "$page"
}

sections() { commands | cut -d ' ' -f 1 | uniq; }

# Prints the commands of a step, with upper-case placeholders replaced by the variables of the same name.
script_of() {
    local text word
    text=$(commands | sed -n "s/^${section:-$part} $1 //p")
    [ -n "$text" ] || fail "step $1 of ${section:-$part} has no commands"
    for word in ADDRESS BACKUP BUCKET KEY_FILE NAME NODE PASSPHRASE_FILE PASSWORD_FILE PORT ROLE SERVICE SIZE SNAPSHOT STACK TOKEN URL VOLUME; do
        ! grep -qw "$word" <<<"$text" || text=$(sed "s|\\b$word\\b|${!word:?}|g" <<<"$text")
    done
    echo "${section:-$part} $1" >>"$work/typed"
    printf '%s\n' "$text" | sed "s/^/$2# /" >&2
    printf '%s\n' "$text"
}

# do_step STEP NODE: runs a step, all of whose commands must succeed. The variables `input` and `directory` are its
# standard input and working directory.
do_step() {
    local script
    script=$(script_of "$1" "n$2") || return
    on "$2" "cd ${directory:-.}; exec <<INPUT"$'\n'"${input:-}"$'\nINPUT\n'"$script"
}

# await_step STEP NODE PATTERN...: reruns a read-only step until its output matches the patterns.
await_step() {
    local script
    script=$(script_of "$1" "n$2") || return
    await "$2" "$script" "${@:3}"
}

assert_all_steps_ran() {
    local left
    touch "$work/typed"
    left=$(commands | cut -d ' ' -f 1,2 | uniq | grep "^$part " | grep -vxFf "$work/typed") || return 0
    fail "these steps were not typed: $left"
}
