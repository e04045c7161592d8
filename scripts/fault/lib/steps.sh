# shellcheck shell=sh disable=SC2154,SC2034  # hosts and chosen are from hosts.sh; drill.sh uses failed_step
# The steps of a drill: step WORD NAME... They are the same in the lab, in the shop of scripts/run-local and on real hosts;
# docs/use/drills.md explains them. Each checks that it has had its effect, and otherwise ends the drill.

step_words='kill stop restart wipe pause resume disconnect slow cut split heal'
failed_step='' # the one that runs
cuts=''        # CAUSE/NAME/OTHER for each cut link; the cause is a disconnected process, or else heal
slowed=''

step() {
    failed_step="step $*"
    case " $step_words " in *" ${1:-none} "*) ;; *) fail "there is no step '${1:-}'; allowed are $step_words" ;; esac
    case $1/$# in
    heal/1 | cut/3) ;;
    heal/* | cut/* | */1) fail "wrong number of names; allowed is, e.g., step kill catalog-1, step cut catalog-1 order-0, or step heal" ;;
    split/* | */2) ;;
    *) fail "step $1 takes one name" ;;
    esac
    need_hosts
    _word=$1
    shift
    "step_$_word" "$@"
    failed_step=''
}

step_kill() {
    crash "$1"
    say "$chosen was killed"
}

step_stop() {
    signal_to TERM "$1"
    wait_down "$chosen"
    say "$chosen was stopped"
}

# is_new_run NAME FORMER_PID
is_new_run() {
    case $(process_of "$1") in '' | "$2 "*) return 1 ;; esac
}

step_restart() {
    choose "$1" down paused
    _pid_before=$(process_of "$chosen" | cut -d' ' -f1)
    if [ "$hosts" != lab ] && [ -n "$_pid_before" ]; then
        signal_to CONT "$chosen" # a paused process would not notice SIGTERM
        quit "$chosen"
    fi
    up "$chosen"
    comes_true "$chosen does not start" is_new_run "$chosen" "$_pid_before"
    say "$chosen was restarted"
}

step_wipe() {
    choose "$1"
    is_in_condition "$chosen" down || crash "$chosen"
    wipe "$chosen"
    say "$chosen lost its disk"
}

step_pause() {
    choose "$1"
    ! is_in_condition "$chosen" paused || fail "$chosen is paused already"
    signal_to STOP "$chosen"
    say "$chosen was paused"
}

# is_disturbed NAME: it is disconnected or slow.
is_disturbed() {
    case " $cuts $slowed " in *" $1/"* | *" $1 "*) return 0 ;; esac
    return 1
}

step_resume() {
    choose "$1" paused disturbed
    _resumed=$chosen
    is_in_condition "$_resumed" paused || is_disturbed "$_resumed" || fail "$_resumed is not paused, disconnected or slow"
    signal_to CONT "$_resumed" # the lab then undoes all three
    mend_cuts "$_resumed"
    slowed=$(echo " $slowed " | sed "s/ $_resumed / /")
    say "$_resumed was resumed"
}

step_slow() {
    [ "$hosts" = lab ] || fail 'only the lab can slow a process down; scripts/fault/slow-link delays a host'
    choose "$1"
    lab_command slow "$chosen"
    slowed="$slowed $chosen" _is_slow=''
    call_between "$(members | grep -v -x -e "$chosen" | head -n 1)" "$chosen" --max-time 0.2 || [ $? -ne 28 ] || _is_slow=yes
    [ -n "$_is_slow" ] || fail "calls to $chosen are not delayed"
    say "$chosen was slowed down"
}

# cut_all CAUSE NAMES OTHERS: cuts the links between two lists of processes, unless the lab has done so, and checks them.
cut_all() {
    _checks=''
    for _one_side in $2; do
        for _other_side in $3; do
            have_link "$_one_side" "$_other_side" || continue
            cuts="$cuts $1/$_one_side/$_other_side"
            [ "$hosts" = lab ] || { drop_packets "$_one_side" "$_other_side" && drop_packets "$_other_side" "$_one_side"; }
            is_cut "$_one_side" "$_other_side" &
            _checks="$_checks $!"
        done
    done
    [ -n "$_checks" ] || fail 'these processes share a host, so no link between them can be cut; the lab can do that'
    for _check in $_checks; do wait "$_check" || fail 'calls still pass a link that should be cut'; done
}

# mend_cuts CAUSE
mend_cuts() {
    _kept=''
    for _cut in $cuts; do
        _ends=${_cut#*/}
        if [ "${_cut%%/*}" != "$1" ]; then
            _kept="$_kept $_cut"
        elif [ "$hosts" != lab ]; then
            mend_link "${_ends%/*}" "${_ends#*/}"
            mend_link "${_ends#*/}" "${_ends%/*}"
        fi
    done
    cuts=$_kept
}

step_disconnect() {
    choose "$1"
    [ "$hosts" != lab ] || lab_command disconnect "$chosen"
    cut_all "$chosen" "$chosen" "$(members)"
    say "$chosen was disconnected"
}

step_cut() {
    choose "$1" && _side=$chosen
    choose "$2"
    [ "$_side" != "$chosen" ] || fail "both names mean $chosen"
    [ "$hosts" != lab ] || lab_command cut "$_side" "$chosen"
    cut_all heal "$_side" "$chosen"
    say "$_side lost its link to $chosen"
}

step_split() {
    _side=''
    for _given; do choose "$_given" && _side="$_side $chosen"; done
    _side=$(echo "$_side" | xargs -n 1 | sort -u)
    # shellcheck disable=SC2086  # names, a word each
    [ "$hosts" != lab ] || lab_command split $_side
    cut_all heal "$_side" "$(members | grep -v -x -F -e "$_side")"
    say "$(echo "$_side" | xargs) lost all links to the others"
}

step_heal() {
    case "$cuts" in *' heal/'*) ;; *) fail 'the network is not split, and no link is cut' ;; esac
    [ "$hosts" != lab ] || lab_command heal
    mend_cuts heal
    say 'the links are mended'
}
