# shellcheck shell=sh disable=SC2154,SC2034  # run and bin are from scripts/lib/cluster.sh; drill.sh uses the secrets
# How the drills reach a process of the cluster: on this host (scripts/run-local), or as systemd units through ssh.
#
# A process is named as its unit is: catalog-0, order-1, frontend-0. Everything that differs between the two kinds
# of cluster is in this file, so that each drill is written once. All variables of a shell are global: the library's
# own begin with _, or are set in a $( ) only.
#
#   FAULT_HOSTS=local             the cluster in $SHOP_RUN, with the programs in $SHOP_BIN; the default
#   FAULT_HOSTS=ssh               bookstored@<name> on the host that the configuration file names for it
#     FAULT_CONFIG=FILE           the cluster's configuration file, here   (/etc/bookstored/bookstored.conf)
#     FAULT_SSH=COMMAND           how to run a command there as root       (ssh -o BatchMode=yes -l root)
#     FAULT_DATA=FOLDER           where the data directories are there     (/var/lib/bookstored)
#   FAULT_SECRET_FILE=FILE        the cluster's secret-file, when it has one
#   FAULT_ADMIN_SECRET_FILE=FILE  an administrator's token, when the cluster has an admin-secret-file

hosts=${FAULT_HOSTS:-local}
ssh=${FAULT_SSH:-ssh -o BatchMode=yes -l root}
secret=${FAULT_SECRET_FILE:-}
admin_secret=${FAULT_ADMIN_SECRET_FILE:-}
case $hosts in
local) config=$run/cluster.conf data=$run ;;
ssh) config=${FAULT_CONFIG:-/etc/bookstored/bookstored.conf} data=${FAULT_DATA:-/var/lib/bookstored} ;;
*) usage "FAULT_HOSTS must be local or ssh" ;;
esac

need_hosts() {
    if [ "$hosts" = local ]; then need_cluster; fi
    [ -r "$config" ] || fail "cannot read the cluster's configuration file $config"
    [ -x "$bin/bookstorectl" ] || fail "no $bin/bookstorectl; build it (scripts/build release), or name its folder: SHOP_BIN"
}

# members [ROLE]: the names of all processes, or of those of a role, in id order.
members() {
    replicas "$config" | awk -v role="${1:-}" 'role == "" || $1 == role { print $1 "-" $2 }'
}

where() {
    replicas "$config" | awk -v name="$1" '$1 "-" $2 == name { print $3 }'
}

host_of() {
    where "$1" | sed 's/:[0-9]*$//; s/^\[//; s/\]$//'
}

# on NAME COMMAND [FILE]: runs a line of shell where that process lives, with a file of this host as its input.
on() {
    if [ "$hosts" = local ]; then
        sh -c "$2" <"${3:-/dev/null}"
    else
        # shellcheck disable=SC2086  # a command and its options
        $ssh "$(host_of "$1")" "$2" <"${3:-/dev/null}"
    fi
}

data_of() {
    if [ "$hosts" = local ]; then printf '%s\n' "$data/$1/data"; else printf '%s\n' "$data/$1"; fi
}

# log_of NAME: its log; of a unit, what it wrote since a quarter of an hour before the drill, for clocks that differ.
log_since=$(($(date +%s) - 900))
log_of() {
    if [ "$hosts" = local ]; then cat "$run/$1/log"; else on "$1" "journalctl -q -o cat -u bookstored@$1 --since=@$log_since"; fi
}

# in_logs WORDS: how often the logs of all processes have them.
in_logs() {
    for one in $(members); do log_of "$one"; done | grep -c -F "$1" || true
}

# save_shop FOLDER: the logs of all processes, and of a local shop also the data. A process pauses while its data is copied.
save_shop() {
    for _name in $(members); do
        mkdir -p "$1/$_name"
        log_of "$_name" >"$1/$_name/log"
        [ "$hosts" = local ] || continue
        _pid=''
        [ "$(state_of "$_name")" != runs ] || _pid=$(pid_of "$_name")
        [ -z "$_pid" ] || kill -STOP "$_pid"
        cp -a "$(data_of "$_name")/." "$1/$_name/data"
        [ -z "$_pid" ] || kill -CONT "$_pid"
    done
    cp "$config" "$1/cluster.conf"
}

signal_to() {
    if [ "$hosts" = local ]; then
        _pid=$(pid_of "$2")
        [ -n "$_pid" ] || fail "$2 is not running"
        kill -s "$1" "$_pid"
    else
        on "$2" "systemctl kill -s $1 bookstored@$2"
    fi
}

# crash NAME: kill -9, and it stays down.
crash() {
    signal_to KILL "$1"
    wait_down "$1"
}

# wait_down NAME: until it has died of a signal. systemd would start it again after a second: so it is told not to.
wait_down() {
    if [ "$hosts" = local ]; then
        wait_gone "$1" "$timeout" || fail "$1 is still there $timeout s after kill -9"
    else
        on "$1" "systemctl stop bookstored@$1"
    fi
}

# quit NAME: SIGTERM if it runs, and waits until it has gone. systemd does not try to start it any more.
quit() {
    if [ "$hosts" = local ]; then
        [ -z "$(pid_of "$1")" ] || signal_to TERM "$1"
        wait_gone "$1" "$timeout" || fail "$1 is still there $timeout s after SIGTERM"
    else
        on "$1" "systemctl stop bookstored@$1"
    fi
}

# ended NAME: whether it has ended by itself; systemd would be about to try it again.
ended() {
    if [ "$hosts" = local ]; then [ -z "$(pid_of "$1")" ]; else on "$1" "! systemctl -q is-active bookstored@$1"; fi
}

# up NAME: starts it again with what data it has. Does not wait.
up() {
    if [ "$hosts" = local ]; then
        (hold "$1"; start "${1%-*}" "${1##*-}")
    else
        on "$1" "systemctl reset-failed bookstored@$1 2>/dev/null; systemctl start --no-block bookstored@$1"
    fi
}

# up_with NAME VARIABLE=VALUE...: starts it once with these variables in its environment.
up_with() {
    _name=$1
    shift
    if [ "$hosts" = local ]; then
        # shellcheck disable=SC2163  # assignments
        (export "$@" && up "$_name")
        return
    fi
    _drop_in=/run/systemd/system/bookstored@$_name.service.d
    on "$_name" "mkdir -p $_drop_in && printf %s $(quoted "$(echo '[Service]' && printf 'Environment="%s"\n' "$@")") >$_drop_in/fault.conf &&
        systemctl daemon-reload && timeout 60 systemctl start bookstored@$_name; rm -r $_drop_in; systemctl daemon-reload"
}

# wipe NAME: empties the data directory of a process that does not run; through a symbolic link, too.
wipe() {
    _data=$(quoted "$(data_of "$1")")
    on "$1" "test -f $_data/lock && find $_data/ -mindepth 1 -delete" || fail "$_data is no data directory"
}

# ask NAME TARGET [CURL_OPTION...]: what the process answers to another one of the cluster; fails unless it is 2xx.
ask() {
    send_as cluster "$@"
}

# administer NAME TARGET [CURL_OPTION...]: the same for an administrator.
administer() {
    send_as administrator "$@"
}

# send_as CREDENTIAL NAME TARGET [CURL_OPTION...]: with the header in $work/CREDENTIAL, if there is one.
send_as() {
    _header=$work/$1 _name=$2 _target=$3
    shift 3
    [ ! -e "$_header" ] || set -- -H "@$_header" "$@"
    curl -fs --max-time 2 "$@" "http://$(where "$_name")$_target" 2>/dev/null
}

# leader ROLE: the name of the current leader of that group, or nothing.
leader() {
    for one in $(members "$1"); do
        case $(ask "$one" /heartbeat) in *'"leader":true'*) echo "$one" && return ;; esac
    done
}

# wait_leader ROLE: the same, once there is one.
wait_leader() {
    _end=$(($(now_ms) + bound * 1000))
    while ! _found=$(leader "$1") || [ -z "$_found" ]; do
        [ "$(now_ms)" -lt $_end ] || fail "no $1 leads"
        sleep 0.05
    done
    echo "$_found"
}

# followers ROLE: the others.
followers() {
    members "$1" | grep -v -x -e "$(leader "$1")" || true
}

ready() {
    ask "$1" /readyz -o /dev/null
}

# cut_link NAME OTHER: what is sent from NAME's host does not arrive at OTHER's, without an error, until mend_link NAME OTHER.
# Here each must live in a network namespace of its own (lib/hosts-here). On real hosts the rule ends after five minutes, even
# if this script is killed.
cut_link() {
    if [ "$hosts" = local ]; then
        nsenter --net="$(cat "$run/$1/netns")" ip neighbour replace "$(host_of "$2")" lladdr 02:00:00:00:00:fe nud permanent dev eth0
    elif [ "$(host_of "$1")" != "$(host_of "$2")" ]; then
        on "$1" "nft 'table ip $(table_for "$2") {
            set others { type ipv4_addr; timeout 5m; elements = { $(host_of "$2") }; }
            chain output { type filter hook output priority 0; ip daddr @others drop; }
        }'"
    fi
}

# Several processes may share the other host: removing the rules again is no error.
mend_link() {
    if [ "$hosts" = local ]; then
        nsenter --net="$(cat "$run/$1/netns")" ip neighbour del "$(host_of "$2")" dev eth0
    elif [ "$(host_of "$1")" != "$(host_of "$2")" ]; then
        on "$1" "nft 'add table ip $(table_for "$2"); delete table ip $(table_for "$2")'"
    fi
}

table_for() {
    echo "fault-$(host_of "$1")"
}
