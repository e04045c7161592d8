# shellcheck shell=sh
# Shared by the scripts: where a local cluster lives and how its processes are started and found.
#
# A local cluster is a folder ($SHOP_RUN, default run/ in the checkout) that holds `cluster.conf`, a copy of
# its configuration file; `options`, those of run-local; and for each process <role>-<id>/ with `data/`, `log` and `pid`.
# `opened` has the time at which run-local found it ready, and `catalog-leader` the processes that were hit under that name.
# Scripts that start or end processes lock these folders with flock, on the descriptors 8 and 9.

# shellcheck source=scripts/lib/script.sh
. "${SHOP_TOP:-$(dirname "$0")/..}/scripts/lib/script.sh"
run=${SHOP_RUN:-$top/run}
# Processes are recognised by the path of their data.
run=$(realpath -m "$run")
# A proxy for the web cannot reach a shop's own addresses. The servers get the caller's setting, for their calls to the outside.
export SHOP_NO_PROXY="${SHOP_NO_PROXY-${no_proxy:-${NO_PROXY:-}}}" no_proxy='*'
# When a script gives up waiting for a process to start or to end, in seconds: far more than a busy machine takes.
timeout=120
export top run bin timeout

# replicas FILE: "role id host:port" for each process of the cluster, in the file's order. Like bookstored, it ignores
# quotes, a byte order mark and invisible characters.
replicas() {
    LC_ALL=C tr -d "\"'\200-\377" <"$1" | tr '\r' '\n' | awk '
        { sub(/#.*/, "") }
        /^[ \t]*\[/ { gsub(/[][ \t]/, ""); role = $0; next }
        /^[ \t]*replica[ \t]*=/ && (role == "catalog" || role == "order" || role == "frontend") {
            sub(/^[^=]*=/, ""); gsub(/[ \t]/, "")
            for (i = 1; i <= split($0, several, ","); i++) print role, n[role]++, several[i]
        }'
}

need_cluster() {
    [ -f "$run/cluster.conf" ] || fail "no local cluster in $run; start one: scripts/run-local etc/pygmy.conf"
}

# address ROLE ID: where that process listens.
address() {
    replicas "$run/cluster.conf" | awk -v role="$1" -v id="$2" '$1 == role && $2 == id { print $3 }'
}

frontends() {
    replicas "$run/cluster.conf" | awk '$1 == "frontend" { printf "%s%s", sep, $3; sep = "," }'
}

# quoted TEXT: as one word of a line of shell.
quoted() {
    case $1 in
    '' | *[!A-Za-z0-9_./-]*) printf "'%s'" "$(printf '%s' "$1" | sed "s/'/'\\\\''/g")" ;;
    *) printf %s "$1" ;;
    esac
}

# note WORDS: tells the user why a script waits, or what else is no failure.
note() {
    echo "${0##*/}: $*" >&2
}

# names_of [ROLE]: catalog-0, catalog-1 and so on, without the retired.
names_of() {
    replicas "$run/cluster.conf" | awk -v role="${1:-}" '(role == "" || $1 == role) && $3 != "retired" { print $1 "-" $2 }'
}

# choose_process ARGUMENT...: sets role and id from "catalog 1" or "catalog-1", and words to the number of those arguments.
# For the leader of a group, the id is "leader"; choose_leader replaces it.
# shellcheck disable=SC2034 # for the caller
choose_process() {
    case ${1:-}/${2:-} in
    [a-z]*-[0-9]*/* | catalog-leader/* | order-leader/*) role=${1%-*} id=${1##*-} words=1 ;;
    [a-z]*/[0-9]* | catalog/leader | order/leader) role=$1 id=$2 words=2 ;;
    catalog/* | order/* | frontend/*) role=$1 id=0 words=1 ;;
    *) usage "name a process, such as catalog 1, catalog-1 or catalog-leader" ;;
    esac
    need_cluster
    [ "$1$words" != "${role}1" ] || [ -z "$(address "$role" 1)" ] || usage "name one of its replicas, such as $role 1"
    [ "$id" = leader ] || names_of | grep -q -x -F "$role-$id" || fail "the cluster has no $role-$id, only $(names_of | xargs)"
}

# choose_leader [STATE...]: sets id to the leader of the group $role, once there is one. As in the lab, a repair means the
# former leader: the latest process that was hit under this name, if it is in one of these states.
choose_leader() {
    for _former in $(tac "$run/$role-leader" 2>/dev/null); do
        case " $* " in *" $(state_of "$_former") "*) id=${_former##*-} && return 0 ;; esac
    done
    _began=$(date +%s) _told=''
    until id=$(leader_id "$role") && [ -n "$id" ]; do
        ! lacks_majority "$role" || fail "the $role group has no leader, and cannot elect one without $(absent_voters "$role")"
        go_on_waiting "$role-leader" 'its group has not elected one'
    done
}

# leader_id ROLE: of those that believe that they lead, the one with the highest term.
leader_id() (
    for name in $(names_of "$1"); do
        [ "$(state_of "$name")" = runs ] || continue
        curl -s --max-time 1 "http://$(address "$1" "${name##*-}")/readyz" | sed -n "s/^ready: leader in term \([0-9]*\).*/\1 ${name##*-}/p"
    done | sort -n | tail -n 1 | cut -d' ' -f2
)

# state_of NAME: runs, paused or down.
state_of() {
    case $(cut -d' ' -f3 "/proc/$(pid_of "$1" | grep . || echo none)/stat" 2>/dev/null) in
    '') echo down ;;
    [Tt]) echo paused ;;
    *) echo runs ;;
    esac
}

# voters ROLE: the replicas of that group, and the first frontend if their number is even.
voters() {
    names_of "$1"
    [ $(($(names_of "$1" | wc -l) % 2)) -eq 1 ] || names_of frontend | head -n 1
}

absent_voters() (
    for name in $(voters "$1"); do [ "$(state_of "$name")" = runs ] || echo "$name"; done | xargs
)

lacks_majority() {
    [ $((2 * $(absent_voters "$1" | wc -w))) -ge "$(voters "$1" | wc -l)" ]
}

# lock DESCRIPTOR -s|-x WHAT
lock() {
    flock -n "$2" "$1" && return
    note "waiting for another script, which starts or stops $3"
    flock -w $((2 * timeout)) "$2" "$1" || fail "another script has been busy with $3 for $((2 * timeout)) s"
}

# hold_cluster: no other script starts or ends a process until this shell ends.
hold_cluster() {
    exec 8<"$run"
    lock 8 -x 'processes'
}

# hold NAME: the same for one process.
hold() {
    exec 8<"$run"
    lock 8 -s 'the whole cluster'
    mkdir -p "$run/$1"
    exec 9<"$run/$1"
    lock 9 -x "$1"
}

# running: the pids of all processes with their data in the cluster's folder, even if that folder was removed.
running() {
    grep -lszF -e "--data-dir=$run/" /proc/[0-9]*/cmdline | cut -d/ -f3 | while read -r pid; do
        data=$(sed -nz 's/^--data-dir=//p' "/proc/$pid/cmdline" 2>/dev/null | tr -d '\0')
        [ "${data%/*/data} $(cat "/proc/$pid/comm" 2>/dev/null)" != "$run bookstored" ] || echo "$pid"
    done
}

# pid_of NAME: the pid of a running process of this cluster, or nothing.
pid_of() {
    pid=$(cat "$run/$1/pid" 2>/dev/null) || return 0
    # A pid is reused in time: it is ours only while it is a bookstored, and not a zombie (Z). A zombie still holds its
    # lock and its port until its other threads have ended; field 20 counts the threads.
    case $(cut -d' ' -f2,3,20 "/proc/$pid/stat" 2>/dev/null) in
    "(bookstored) "[ZX]" "[01]) ;;
    "(bookstored) "*) ! is_ours "$1" "$pid" || echo "$pid" ;;
    esac
}

# is_ours NAME PID: it has that process's data, or writes its log if the folder was renamed. One that is ending has no arguments.
is_ours() {
    [ "$(readlink "/proc/$2/fd/1")" = "$run/$1/log" ] || grep -qszxF -e "--data-dir=$run/$1/data" "/proc/$2/cmdline" ||
        ! grep -qsaz . "/proc/$2/cmdline"
}

# wait_gone NAME SECONDS: until that process has ended; 1 when it does not in time.
wait_gone() {
    tries=0
    while [ -n "$(pid_of "$1")" ]; do
        tries=$((tries + 1))
        [ $tries -le $(($2 * 20)) ] || return 1
        [ $tries -ne 40 ] || note "waiting for $1 to end: it hands over its work, and finishes its requests"
        sleep 0.05
    done
}

# end_process NAME -SIGNAL: sends a signal that ends the process, and waits until it has gone. A paused process would not
# notice SIGTERM, so it is continued.
end_process() {
    pid=$(pid_of "$1")
    kill "$2" "$pid" 2>/dev/null || [ -z "$(pid_of "$1")" ] || fail "cannot send a signal to $1 (pid $pid)"
    kill -CONT "$pid" 2>/dev/null || true
    wait_gone "$1" "$timeout" || fail "$1 (pid $pid) is still there $timeout s after kill $2"
    rm -f "$run/$1/pid"
}

# option_lines OPTION...: the variables BOOKSTORED_* and the options as NAME=VALUE, each on a line, with whole paths.
option_lines() {
    {
        env -0 | grep -z '^BOOKSTORED_' || true
        while [ $# -gt 0 ]; do
            case $1 in *=*) option=$1 ;; *) option=$1=${2:-}; [ $# -lt 2 ] || shift ;; esac
            printf '%s\0' "$option"
            shift
        done
    } | tr '\n\0' '\r\n' | while IFS= read -r line; do
        case ${line%%=*} in
        --first-start | BOOKSTORED_FIRST_START) continue ;; # true only once
        *-file | *_FILE) case ${line#*=} in [!/]*) line=${line%%=*}=$PWD/${line#*=} ;; esac ;;
        esac
        printf '%s\n' "$line"
    done
}

# keep_options OPTION...: adds them to those of every later start, or replaces those of the same name.
keep_options() (
    umask 077
    touch "$run/options"
    option_lines "$@" | awk -F= '!old { given[$1]; print } old && !($1 in given)' - old=1 "$run/options" >"$run/options.new"
    mv "$run/options.new" "$run/options"
)

# with_options COMMAND...: becomes that command, with the kept options and variables that the caller does not give again.
with_options() {
    given=" $* " no_proxy=$SHOP_NO_PROXY
    [ ! -f "$run/options" ] || while IFS= read -r kept; do
        kept=$(printf %s "$kept" | tr '\r' '\n')
        case $kept in
        BOOKSTORED_*) printenv "${kept%%=*}" >/dev/null || export "${kept?}" ;;
        *) case $given in *" ${kept%%=*}"[=\ ]*) ;; *) set -- "$@" "$kept" ;; esac ;;
        esac
    done <"$run/options"
    exec "$@"
}

# check_options ROLE ID [OPTION...]: ends the script with bookstored's message if that would refuse them.
check_options() {
    name=$1-$2
    shift 2
    said=$(with_options "$bin/bookstored" --check-config --instance="$name" --config="$run/cluster.conf" \
        --data-dir="$run/$name/data" "$@" 2>&1) || { echo "$said" >&2; exit 2; }
}

# restart_command: for the remedies of the console and of `bookstorectl doctor`, which add the name of a process.
restart_command() {
    [ "$run" = "$top/run" ] || printf 'SHOP_RUN=%s ' "$(quoted "$run")"
    [ -z "${SHOP_BIN:-}" ] || printf 'SHOP_BIN=%s ' "$(quoted "$(realpath -m "$SHOP_BIN")")"
    quoted "$top/scripts/restart-replica"
}

# A daemon would keep the locks and pipes of whoever has called the script. Only bash can close a descriptor above 9.
# shellcheck disable=SC2016 # expanded there
without_descriptors='for fd in /proc/self/fd/*; do fd=${fd##*/}; ((fd < 3)) || exec {fd}>&-; done; exec "$@"'

# start ROLE ID [ARGUMENT...]: starts one process in the background. Returns when pid_of knows it, or when it has ended.
start() {
    name=$1-$2
    [ -z "$(pid_of "$name")" ] || fail "$name is running already (pid $(pid_of "$name"))"
    mkdir -p "$run/$name"
    role=$1 id=$2
    shift 2
    set -- "$bin/bookstored" --role="$role" --id="$id" --config="$run/cluster.conf" --data-dir="$run/$name/data" "$@"
    [ ! -f "$run/$name/netns" ] || set -- nsenter --net="$(cat "$run/$name/netns")" "$@"
    date -u "+%FT%T.%3NZ info  $name: starting" >>"$run/$name/log" # the time for a refusal, which has none
    (
        SHOP_START_COMMAND=$(restart_command)
        export SHOP_START_COMMAND
        with_options setsid bash -p -c "$without_descriptors" bash "$@"
    ) >>"$run/$name/log" 2>&1 </dev/null &
    echo $! >"$run/$name/pid.new"
    mv "$run/$name/pid.new" "$run/$name/pid"
    tries=$((timeout * 100))
    until [ -n "$(pid_of "$name")" ] || has_ended "$name"; do
        tries=$((tries - 1))
        [ $tries -gt 0 ] || fail "$name (pid $!) has not become bookstored"
        sleep 0.01
    done
}

# has_ended NAME. Not by pid_of: the shell that was started may not have become bookstored yet.
has_ended() {
    case $(cut -d' ' -f3 "/proc/$(cat "$run/$1/pid" 2>/dev/null || echo none)/stat" 2>/dev/null) in '' | [ZX]) return 0 ;; esac
    return 1
}

# why_ended NAME
why_ended() {
    if [ -f "$run/$1/pid" ]; then echo "$1 has ended: $(tail -n 1 "$run/$1/log")"; else echo "another script has ended $1"; fi
}

# listens NAME HOST:PORT: whether that process has the port, and not some other program.
listens() {
    pid=$(cat "$run/$1/pid" 2>/dev/null) || return 1
    sockets=$(cat "/proc/$pid/net/tcp" "/proc/$pid/net/tcp6" 2>/dev/null |
        awk -v port="$(printf ':%04X$' "${2##*:}")" '$2 ~ port && $4 == "0A" { print "socket:[" $10 "]" }')
    [ -n "$sockets" ] && readlink "/proc/$pid/fd/"* 2>/dev/null | grep -qxF "$sockets"
}

# what_is_missing CONFIG: the reasons why that shop is not whole, a line each; nothing if it is.
what_is_missing() {
    ! _shown=$("$bin/bookstorectl" --config="$1" --timeout=1 status 2>&1) || return 0
    printf '%s\n' "$_shown" | sed -n '/^The shop is not whole:$/,$s/^  //p' | grep . || printf '%s\n' "status fails: $_shown"
}

# serves NAME: whether that process serves and votes. If not, `reason` says why.
serves() {
    reason='it does not listen yet'
    listens "$1" "$(address "${1%-*}" "${1##*-}")" || return 1
    reason=$(what_is_missing "$run/cluster.conf" | sed -n "s/^$1 is not ready: //p; s/^$1 /it /p; /^the \|^status fails/p" | head -n 1)
    [ -z "$reason" ]
}

# go_on_waiting NAME REASON: one pause of a wait since $_began. After 2 s it tells each new reason, and in the end it fails.
go_on_waiting() {
    _waited=$(($(date +%s) - _began))
    [ $_waited -lt $timeout ] || fail "gave up on $1 after $timeout s: $2; see scripts/logs --all"
    if [ $_waited -gt 2 ] && [ "$1: $2" != "$_told" ]; then
        _told="$1: $2"
        note "waiting for $_told"
    fi
    sleep 0.1
}

# wait_ready NAME...: until these processes serve and vote. Fails as soon as one of them ends, with the end of its log.
wait_ready() {
    _began=$(date +%s) _told=''
    for name; do
        until serves "$name"; do
            for other; do ! has_ended "$other" || fail "$(why_ended "$other")"; done
            go_on_waiting "$name" "$reason"
        done
    done
}
