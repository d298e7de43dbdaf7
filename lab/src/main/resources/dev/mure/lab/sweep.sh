# Removes what is left of the cluster in the directory $1 when standard input ends, which it does however the cluster's owner ends.
# The line `directory` before that leaves the files.

directory=$1
read -r keep

# By variables that only managers, agents and tasks have: a user's shell or editor may well mention the directory.
processes() {
    grep -lsF -e "MURE_LAB_FOLDER=$directory/" -e "MURE_TASK_DIR=$directory/" /proc/[0-9]*/environ | cut -d / -f 3
}

# Until two looks in a row find none: a process shows no variables while it becomes another program.
kill_all() {
    looks=0 empty=0
    while [ $empty -lt 2 ] && [ $looks -lt 400 ]; do
        looks=$((looks + 1)) empty=$((empty + 1))
        for pid in $(processes); do
            kill -s KILL -- "-$pid" "$pid" 2>/dev/null
            empty=0
        done
        sleep 0.02
    done
}

kill_all
# Secrets of tasks, which agents keep in memory.
for node in "$directory"/*/node; do
    [ -f "$node" ] && IFS='=' read -r _ id <"$node" || continue
    case $id in
        '' | *[!a-z0-9]*) ;;
        *) rm -rf "/run/mure-$id" "/dev/shm/mure-$id" ;;
    esac
done
cut -d ' ' -f 2 /proc/mounts | while read -r disk; do
    case $disk in "$directory"/*) umount -l "$disk" ;; esac
done
[ "$keep" = directory ] || rm -rf "$directory"
