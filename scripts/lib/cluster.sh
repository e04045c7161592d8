# shellcheck shell=sh
# Shared by the scripts: where a local cluster lives and how its processes are started and found.
#
# A local cluster is a folder ($SHOP_RUN, default run/ in the checkout) that holds `cluster.conf`, a copy of
# its configuration file; `options`, those of run-local; and for each process <role>-<id>/ with `data/`, `log` and `pid`.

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

# choose_process ARGUMENT...: sets role and id from "catalog 1" or "catalog-1", and words to the number of those arguments.
# shellcheck disable=SC2034 # for the caller
choose_process() {
    case ${1:-}/${2:-} in
    [a-z]*-[0-9]*/*) role=${1%-*} id=${1##*-} words=1 ;;
    [a-z]*/[0-9]*) role=$1 id=$2 words=2 ;;
    [a-z]*/*) role=$1 id=0 words=1 ;;
    *) usage "name a process, such as catalog 1 or catalog-1" ;;
    esac
    need_cluster
    [ "$1$words" != "${role}1" ] || [ -z "$(address "$role" 1)" ] || usage "name one of its replicas, such as $role 1"
    [ -n "$(address "$role" "$id")" ] ||
        fail "the cluster has no $role-$id, only$(replicas "$run/cluster.conf" | awk '{ printf " %s-%s", $1, $2 }')"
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
    [ -f "$run/$1/pid" ] || return 0
    pid=$(cat "$run/$1/pid")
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
    tries=$(($2 * 20))
    while [ -n "$(pid_of "$1")" ]; do
        [ $tries -gt 0 ] || return 1
        sleep 0.05
        tries=$((tries - 1))
    done
}

# end_process NAME -SIGNAL: sends a signal that ends the process, and waits until it has gone. A paused process would not
# notice SIGTERM, so it is continued.
end_process() {
    pid=$(pid_of "$1")
    kill "$2" "$pid" 2>/dev/null || [ -z "$(pid_of "$1")" ] || fail "cannot send a signal to $1 (pid $pid)"
    kill -CONT "$pid" 2>/dev/null || true
    wait_gone "$1" "$timeout" || fail "$1 (pid $pid) is still there $timeout s after kill $2"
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

# start ROLE ID [ARGUMENT...]: starts one process in the background.
start() {
    name=$1-$2
    [ -z "$(pid_of "$name")" ] || fail "$name is running already (pid $(pid_of "$name"))"
    mkdir -p "$run/$name"
    role=$1 id=$2
    shift 2
    set -- "$bin/bookstored" --role="$role" --id="$id" --config="$run/cluster.conf" --data-dir="$run/$name/data" "$@"
    [ ! -f "$run/$name/netns" ] || set -- nsenter --net="$(cat "$run/$name/netns")" "$@"
    date -u "+%FT%T.%3NZ info  $name: starting" >>"$run/$name/log" # the time for a refusal, which has none
    (with_options setsid "$@") >>"$run/$name/log" 2>&1 </dev/null &
    echo $! >"$run/$name/pid"
}

# has_ended NAME. Not by pid_of: on a busy machine the shell that was started has not become bookstored yet.
has_ended() {
    case $(cut -d' ' -f3 "/proc/$(cat "$run/$1/pid")/stat" 2>/dev/null) in '' | [ZX]) return 0 ;; esac
    return 1
}

# listens NAME HOST:PORT: whether that process has the port, and not some other program.
listens() {
    pid=$(cat "$run/$1/pid")
    sockets=$(cat "/proc/$pid/net/tcp" "/proc/$pid/net/tcp6" 2>/dev/null |
        awk -v port="$(printf ':%04X$' "${2##*:}")" '$2 ~ port && $4 == "0A" { print "socket:[" $10 "]" }')
    [ -n "$sockets" ] && readlink "/proc/$pid/fd/"* 2>/dev/null | grep -qxF "$sockets"
}

# wait_ready NAME...: until these processes can serve. Fails as soon as one of them ends, with the end of its log.
wait_ready() {
    began=$(date +%s) told=''
    for name; do
        where=$(address "${name%-*}" "${name##*-}") answer=''
        until listens "$name" "$where" && answer=$(curl -s --fail-with-body --max-time 1 "http://$where/readyz"); do
            for other; do
                ! has_ended "$other" || fail "$other has ended: $(tail -n 1 "$run/$other/log")"
            done
            waited=$(($(date +%s) - began))
            [ $waited -lt $timeout ] || fail "$name cannot serve after $timeout s; see scripts/logs"
            if [ $waited -ge 5 ] && [ "$answer" != "$told" ]; then
                told=$answer
                echo "$answer" | sed -n "s/.*\"detail\":\"\([^\"]*\).*/$name is not ready yet: \1/p" >&2
            fi
            sleep 0.1
        done
    done
}
