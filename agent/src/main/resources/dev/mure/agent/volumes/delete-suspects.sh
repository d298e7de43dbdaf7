# shellcheck shell=sh disable=SC2016 # the inner shells expand their variables
# Runs in a mirror's data directory. Splits the source's list, ../mure-listed, into changed files, the sizes of the large
# ones, and directories with their inodes. Then deletes what must be copied again: changed files with several names, whose
# link the source may have broken, and directories that others have replaced, because a rename changes no time of the
# files within. It looks only at those paths, not at the whole mirror. Each step writes a file, because a pipe would hide
# its failure.
set -e
cd ..
sort -zu -o mure-listed mure-listed
sed -z '/^[.]/!d' mure-listed >mure-changed
sed -zE '/^size=[1-9][0-9]{0,17},(0|[1-9][0-9]{0,14}) /!d; s/^size=//' mure-listed >mure-sizes
sed -z '/^[0-9]/!d' mure-listed >mure-directories.new
: >>mure-directories
comm -z13 mure-directories mure-directories.new >mure-replaced
sed -z 's/^[0-9]* //' mure-changed mure-replaced >mure-suspects
cd "$OLDPWD"

# Fails for paths that leave the mirror or lead through a symbolic link.
inside='inside() {
    case $1/ in */../*) return 1 ;; ./?*) ;; *) return 1 ;; esac
    parent=$1
    while [ "$parent" != . ] && [ ! -L "$parent" ]; do parent=${parent%/*}; done
    [ "$parent" = . ] && [ -e "$1" ]
}
'
xargs -0r sh -ec "$inside"'for path; do
    if inside "$path"; then printf "%s\0" "$path"; fi
done' sh <../mure-suspects >../mure-inside

xargs -0r sh -c 'find "$@" -maxdepth 0 "(" -type d -o -type f -links +1 ")" -print0' sh \
    <../mure-inside >../mure-deletable
xargs -0r rm -rf --one-file-system -- <../mure-deletable

# Extends sparse files by a hole, which an update in place would fill with zeros. With --sparse instead, the copy would be
# exact only if every version of rsync cleared the old data under each hole.
xargs -0r sh -ec "$inside"'for entry; do
    path=${entry#* } numbers=${entry%% *}
    size=${numbers%,*} blocks=${numbers#*,}
    if [ $((blocks * 512)) -lt "$size" ] && inside "$path" && [ -f "$path" ]; then truncate -s ">$size" "$path"; fi
done' sh <../mure-sizes
cd ..
mv mure-directories.new mure-directories
rm mure-listed mure-sizes mure-replaced mure-suspects mure-inside mure-deletable
