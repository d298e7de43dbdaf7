# complete.zsh DIR WORDS: types WORDS and a tab into a zsh with DIR/_mure loaded, and prints the resulting command line.
zmodload zsh/zpty
export TERM=dumb HOME=$1 PATH=$1:$PATH
zpty shell zsh -f -i
zpty -w shell "PS1= fpath=($1 \$fpath); autoload -U compinit && compinit -u -D
show() { print -r -- \"\$BUFFER\" >$1/buffer; exit }; zle -N show; bindkey '^I' complete-word '^Xs' show"
zpty -w -n shell "$2"$'\t\x18s'
while zpty -r shell output; do print -rn -- $output >>$1/output; done
cat $1/buffer
