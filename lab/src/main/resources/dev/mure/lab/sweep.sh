# shellcheck shell=sh
# Cleans up the cluster in the directory $1 when standard input is closed, which happens however the cluster's owner
# exits. If the line `directory` is read first, the files are kept.

directory=$1
read -r keep

# Matches environment variables that only managers, agents and tasks have, because a user's shell or editor may also
# mention the directory.
processes() {
    grep -lsF -e "MURE_LAB_FOLDER=$directory/" -e "MURE_TASK_DIR=$directory/" /proc/[0-9]*/environ | cut -d / -f 3
}

# Repeats until two consecutive scans find nothing, because a process shows no environment during exec.
kill_all() {
    scans=0 empty=0
    while [ $empty -lt 2 ] && [ $scans -lt 400 ]; do
        scans=$((scans + 1)) empty=$((empty + 1))
        for pid in $(processes); do
            kill -s KILL -- "-$pid" "$pid" 2>/dev/null
            empty=0
        done
        sleep 0.02
    done
}

disks() {
    cut -d ' ' -f 2 /proc/mounts | while read -r disk; do
        case $disk in "$directory"/*) echo "$disk" ;; esac
    done
}

# A process that waits for a frozen disk cannot be killed.
disks | while read -r disk; do fsfreeze --unfreeze "$disk" 2>/dev/null; done
kill_all
# Removes the tasks' secrets, which agents keep in tmpfs.
for node in "$directory"/*/node; do
    [ -f "$node" ] || continue
    IFS='=' read -r _ id <"$node" || continue
    case $id in
        '' | *[!a-z0-9]*) ;;
        *) rm -rf "/run/mure-$id" "/dev/shm/mure-$id" ;;
    esac
done
disks | while read -r disk; do umount -l "$disk"; done
[ "$keep" = directory ] || rm -rf "$directory"
