# shellcheck shell=sh disable=SC2154,SC2034  # run and bin are from scripts/lib/cluster.sh; drill.sh uses the secrets
# How the drills reach a process of the cluster: on this host (scripts/run-local), as systemd units through ssh, or in
# the lab (lab.sh). steps.sh builds the steps of a drill from these parts.
#
# A process is named as its unit is: catalog-0, order-1, frontend-0. Everything that differs between the kinds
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
lab) config=/dev/null ;; # until open_lab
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
    if [ "$hosts" != ssh ]; then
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

# process_of NAME: its pid, and runs or paused. Nothing if it is down.
process_of() {
    # shellcheck disable=SC2062 # it takes the files for the pattern
    case $hosts in
    local) cat "/proc/$(pid_of "$1" | grep . || echo none)/stat" 2>/dev/null || true ;;
    ssh) on "$1" "cat /proc/\$(systemctl show --value -p MainPID bookstored@$1)/stat 2>/dev/null || true" ;;
    # With the pattern as an argument of its own, grep would find itself.
    lab) grep -lszxF --regexp="--data-dir=$data/$1" /proc/[0-9]*/cmdline | sed 's/cmdline$/stat/' | xargs -r cat 2>/dev/null || true ;;
    esac | awk '$3 !~ /[ZX]/ { print $1, $3 ~ /[Tt]/ ? "paused" : "runs" }'
}

# condition_of NAME: runs, paused or down.
condition_of() {
    process_of "$1" | cut -d' ' -f2 | grep . || echo down
}

# comes_true COMPLAINT COMMAND...: ends the drill unless the command succeeds soon.
comes_true() {
    _complaint=$1 _by=$(($(now_ms) + bound * 1000))
    shift
    until "$@"; do
        [ "$(now_ms)" -lt $_by ] || fail "$_complaint"
        sleep 0.02
    done
}

is_in_condition() {
    [ "$(condition_of "$1")" = "$2" ]
}

has_not_pid() {
    [ "$(process_of "$1" | cut -d' ' -f1)" != "$2" ]
}

# choose NAME [CONDITION...]: sets `chosen` to that process. catalog-leader and order-leader mean the present leader. With
# conditions, they first mean the latest process that was chosen by that name, and is in one of them.
former_leaders=''
choose() {
    chosen=${1:-}
    case $chosen in
    catalog-leader | order-leader) ;;
    *)
        members | grep -q -x -F -e "$chosen" || fail "'$chosen' is no process; allowed are $(members | xargs), catalog-leader and order-leader"
        return 0
        ;;
    esac
    for _former in $former_leaders; do
        [ $# -gt 1 ] || break
        [ "${_former%-*}" = "${1%-*}" ] || continue
        _condition=$(condition_of "$_former")
        ! is_disturbed "$_former" || _condition=disturbed
        case " $* " in *" $_condition "*) chosen=$_former && return 0 ;; esac
    done
    chosen=$(wait_leader "${1%-*}") || exit 1 # also in a condition, where set -e is off
    former_leaders="$chosen $former_leaders"
}

# signal_to SIGNAL NAME
signal_to() {
    if [ "$1" = CONT ]; then choose "${2:-}" paused; else choose "${2:-}"; fi
    [ "$(condition_of "$chosen")" != down ] || fail "$chosen is not running"
    case $hosts/$1 in
    local/*) kill -s "$1" "$(pid_of "$chosen")" ;;
    ssh/*) on "$chosen" "systemctl kill -s $1 bookstored@$chosen" ;;
    lab/KILL) lab_command kill "$chosen" ;;
    lab/STOP) lab_command pause "$chosen" ;;
    lab/CONT) lab_command resume "$chosen" ;;
    *) fail "the lab cannot send the signal $1" ;;
    esac || fail "cannot send the signal $1 to $chosen"
    case $1 in
    STOP) comes_true "$chosen is not paused after SIGSTOP" is_in_condition "$chosen" paused ;;
    CONT) comes_true "$chosen does not run after SIGCONT" is_in_condition "$chosen" runs ;;
    esac
}

# crash NAME: kill -9, and it stays down.
crash() {
    choose "${1:-}"
    _victim=$(process_of "$chosen" | cut -d' ' -f1)
    signal_to KILL "$chosen"
    comes_true "$chosen is still there after kill -9" has_not_pid "$chosen" "$_victim"
    wait_down "$chosen"
}

# wait_down NAME: until it has died of a signal. systemd would start it again after a second: so it is told not to.
wait_down() {
    case $hosts in
    local) wait_gone "$1" "$timeout" || fail "$1 is still there $timeout s after its signal" ;;
    ssh) on "$1" "systemctl stop bookstored@$1" || fail "cannot stop the unit of $1" ;;
    esac
    comes_true "$1 is still there after its signal" is_in_condition "$1" down
}

# quit NAME: SIGTERM if it runs, and waits until it has gone. systemd does not try to start it any more.
quit() {
    choose "${1:-}"
    [ "$hosts" = ssh ] || [ "$(condition_of "$chosen")" = down ] || signal_to TERM "$chosen"
    wait_down "$chosen"
}

# ended NAME: whether it has ended by itself; systemd would be about to try it again.
ended() {
    if [ "$hosts" = ssh ]; then on "$1" "! systemctl -q is-active bookstored@$1"; else is_in_condition "$1" down; fi
}

# up NAME: starts it again with what data it has. Does not wait.
up() {
    choose "${1:-}" down
    case $hosts in
    local) (hold "$chosen" && start "${chosen%-*}" "${chosen##*-}") ;;
    ssh) on "$chosen" "systemctl reset-failed bookstored@$chosen 2>/dev/null; systemctl start --no-block bookstored@$chosen" ;;
    lab) lab_command restart "$chosen" ;;
    esac || fail "cannot start $chosen"
}

# up_with NAME VARIABLE=VALUE...: starts it once with these variables in its environment.
up_with() {
    choose "${1:-}" down
    _name=$chosen
    shift
    [ "$hosts" != lab ] || fail 'the lab cannot start a process with variables'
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
    choose "${1:-}" down
    is_in_condition "$chosen" down || fail "$chosen still runs, so its disk cannot be emptied"
    _data=$(quoted "$(data_of "$chosen")")
    if [ "$hosts" = lab ]; then
        lab_command wipe "$chosen"
    else
        on "$chosen" "test -f $_data/lock && find $_data/ -mindepth 1 -delete" || fail "$_data is no data directory"
    fi
    comes_true "$chosen still has its data" on "$chosen" "test ! -e $_data/lock"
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

# call_between NAME OTHER [CURL_OPTION...]: calls OTHER from where NAME lives, and ends with curl's status.
call_between() {
    _from=$1 _to=$2 _address=$(where "$2")
    shift 2
    # The lab has a relay for each direction.
    [ "$hosts" != lab ] || _address=127.0.$(members | grep -n -x -e "$_from" | cut -d: -f1).$(members | grep -n -x -e "$_to" | cut -d: -f1):${_address##*:}
    _call="curl -s --noproxy '*' -o /dev/null $* http://$_address/healthz"
    [ "$hosts" != local ] || _call="nsenter --net=$(cat "$run/$_from/netns") $_call"
    on "$_from" "$_call"
}

# is_cut NAME OTHER: a call is not answered. Of a process that is paused or down, this tells nothing.
is_cut() {
    _status=0
    call_between "$1" "$2" --max-time 0.3 || _status=$?
    # Three seconds after a cut, the lab closes the connections that have lost something.
    case $hosts/$_status in */7 | */28 | lab/52 | lab/56) return 0 ;; esac
    echo "a call from $1 to $2 has ended with curl's status $_status" >&2
    return 1
}

# have_link NAME OTHER: there is a network between them that can be cut.
have_link() {
    [ "$1" != "$2" ] && { [ "$hosts" = lab ] || [ "$(host_of "$1")" != "$(host_of "$2")" ]; }
}

# drop_packets NAME OTHER: what is sent from NAME's host does not arrive at OTHER's, without an error, until mend_link NAME OTHER.
# Here each must live in a network namespace of its own (lib/hosts-here). On real hosts the rule ends after five minutes, even
# if this script is killed.
drop_packets() {
    case $hosts in
    local)
        [ -f "$run/$1/netns" ] || fail "$1 has no network of its own, so its links cannot be cut; use the lab, or scripts/fault/lib/hosts-here"
        nsenter --net="$(cat "$run/$1/netns")" ip neighbour replace "$(host_of "$2")" lladdr 02:00:00:00:00:fe nud permanent dev eth0
        ;;
    ssh)
        on "$1" "nft 'table ip $(table_for "$2") {
            set others { type ipv4_addr; timeout 5m; elements = { $(host_of "$2") }; }
            chain output { type filter hook output priority 0; ip daddr @others drop; }
        }'"
        ;;
    lab) fail 'the lab cuts a link only in both directions: step cut NAME NAME' ;;
    esac || fail "cannot cut the link from $1 to $2"
}

# cut_link NAME OTHER: the same, with checks.
cut_link() {
    choose "${1:-}" && _one=$chosen
    choose "${2:-}"
    have_link "$_one" "$chosen" || fail "$_one and $chosen share a host, so no link between them can be cut; the lab can do that"
    drop_packets "$_one" "$chosen"
    is_cut "$_one" "$chosen" || fail "$_one still reaches $chosen after the cut"
}

# Several processes may share the other host: removing the rules again is no error.
mend_link() {
    choose "${1:-}" runs && _one=$chosen
    choose "${2:-}" runs
    case $hosts in
    local) nsenter --net="$(cat "$run/$_one/netns")" ip neighbour flush to "$(host_of "$chosen")" nud permanent dev eth0 ;;
    ssh) on "$_one" "nft 'add table ip $(table_for "$chosen"); delete table ip $(table_for "$chosen")'" ;;
    lab) fail 'the lab mends all links at once: step heal' ;;
    esac || fail "cannot mend the link from $_one to $chosen"
}

table_for() {
    echo "fault-$(host_of "$1")"
}
