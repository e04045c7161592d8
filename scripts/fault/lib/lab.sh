# shellcheck shell=sh
# The parts of a drill with a shop of its own in the lab, `bookstorectl demo`. The lab's relays cut and delay links without root.
#
#     . CHECKOUT/scripts/fault/lib/lab.sh
#     open_lab 2+2+1                 catalogs + orders + frontends
#     begin 'What happens'           and the other parts of drill.sh
#     step kill catalog-leader       any of steps.sh
#     finish
#
#   FAULT_PORT=N    of the lab's page; the processes use the next ones      (free ones)

set -eu
# A drill may lie anywhere. bash names the file that it reads, and sh keeps it open.
# shellcheck disable=SC3028
SHOP_TOP=${SHOP_TOP:-$({ readlink -f "${BASH_SOURCE:-/}" /proc/$$/fd/* || true; } | sed -n 's|/scripts/fault/lib/lab\.sh$||p')}
export FAULT_HOSTS=lab FAULT_LOSE="${FAULT_LOSE:-10}"
unset FAULT_SECRET_FILE FAULT_ADMIN_SECRET_FILE

# lab_command WORD...: leaves the lab's answer in $_said.
lab_command() {
    _until=$(($(now_ms) + bound * 1000))
    until _said=$("$bin/bookstorectl" demo --port="$lab_port" "$@" 2>&1); do
        case $_said in *'try again'*) [ "$(now_ms)" -gt $_until ] || { sleep 0.05 && continue; } ;; esac
        fail "lab $*: $_said"
    done
}

# shellcheck source=scripts/fault/lib/drill.sh
. "$SHOP_TOP/scripts/fault/lib/drill.sh"

lab_pid=''

need_hosts() {
    [ -n "$lab_pid" ] || fail 'there is no shop yet; open one first: open_lab 2+2+1'
}

# with_times: each line after the time that the clients use.
with_times() {
    while IFS= read -r line; do
        read -r uptime _ </proc/uptime
        printf '%s\n' "${uptime%.*}${uptime#*.} $line"
    done
}

# start_lab LAYOUT: at $lab_port. Fails if the lab ends before its shop is open. It also ends with this script.
start_lab() {
    : >"$work/log"
    rm -f "$work/output"
    mkfifo "$work/output"
    with_times <"$work/output" >>"$work/log" &
    _writer=$!
    TMPDIR=$work setsid setpriv --pdeathsig TERM "$bin/bookstorectl" demo --layout="$1" --port="$lab_port" --customers=1 --logs \
        --record="$work/recording" </dev/null >"$work/output" 2>&1 &
    lab_pid=$!
    _began=$(date +%s) _told=''
    until grep -q 'The shop is open' "$work/log"; do
        kill -0 $_writer 2>/dev/null || { lab_pid='' && return 1; }
        go_on_waiting 'the lab' 'its shop is not open yet'
    done
}

open_lab() {
    [ -z "$lab_pid" ] || fail 'the lab is open already'
    need_programs
    make_folder
    for _try in 1 2 3 4 5; do
        lab_port=${FAULT_PORT:-$((25000 + $(od -An -N1 -tu1 /dev/urandom) * 25))}
        ! start_lab "${1:-2+2+1}" || break
        if [ $_try -eq 5 ] || [ -n "${FAULT_PORT:-}" ] || ! grep -q 'in use' "$work/log"; then
            fail "the lab does not start: $(cut -d' ' -f2- "$work/log" | tail -n 3)"
        fi
    done
    config=$work/cluster.conf data=$(echo "$work"/bookstored-demo.*)
    # The frontends have the ports after the page's, then the order servers, then the catalog servers.
    echo "${1:-2+2+1}" | awk -F+ -v port="$lab_port" '{
        split("catalog order frontend", roles, " ")
        for (role = 3; role > 0; role--) for (i = 0; i < $role; i++) printf "[%s]\nreplica = 127.0.0.1:%d\n", roles[role], ++port
    }' >"$config"
    lab_command stop customers # the drill has its own, and counts their copies
    say "the lab is at http://127.0.0.1:$lab_port/"
}

# lab WORD...: a step, or any other command of the lab, such as `lab stock 5`.
lab() {
    need_hosts
    case ${1:-} in add | retire) fail "a drill keeps its processes, so it cannot $1 one" ;; '') fail 'lab needs a command' ;; esac
    if [ "$*" != 'stop customers' ] && echo " $step_words " | grep -q -F -e " $1 "; then
        step "$@"
    else
        lab_command "$@"
        say "$_said"
    fi
}

log_of() {
    grep "^[0-9]* $1 " "$work/log" || true
}

# close_shop: the lab's processes die with it, and leave their data as a power cut does.
close_shop() {
    [ -z "$lab_pid" ] || kill -9 "$lab_pid" 2>/dev/null
    wait "$lab_pid" "${_writer:-}" 2>/dev/null
    for _folder in "$work"/bookstored-demo.*; do
        for _lock in "$_folder"/*/lock; do [ ! -f "$_lock" ] || flock -w "$timeout" "$_lock" true; done
    done
    rm -f "$work/output"
}

save_shop() {
    [ ! -d "$_folder" ] || mv "$_folder" "$1"
}
