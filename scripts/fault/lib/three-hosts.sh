# shellcheck shell=sh
# The parts of a drill in which a fault of one host, or of one link, lasts. The drill gets a shop of its own: the hosts 0,
# 1 and 2 of three-hosts.conf, each in a network namespace. Each host has its own customers (customers.py).
#
#     needs=nft                              programs without which the drill is skipped
#     . "$(dirname "$0")/lib/three-hosts.sh"
#     prepare 'What happens'
#     start_customers
#     measure_healthy                        the customers use the healthy shop
#     fault_begins 'its name' 2              host 2 has the fault; the others must stay healthy
#     close_ports 2 3213
#     fault_ends open_ports 2                after 10 s: the repair, and until the shop is whole again
#     judge                                  prints what the customers felt, audits, exits
#
#   FAULT_CUSTOMERS_TABLE=FILE   adds the rows of the drill's table to it

# A drill may lie anywhere. bash names the file that it reads, and sh keeps it open.
# shellcheck disable=SC3028
SHOP_TOP=${SHOP_TOP:-$({ readlink -f "${BASH_SOURCE:-/}" /proc/$$/fd/* || true; } | sed -n 's|/scripts/fault/lib/three-hosts\.sh$||p')}
export FAULT_HOSTS=local FAULT_ITEM=1
# shellcheck source=scripts/fault/lib/drill.sh
. "$SHOP_TOP/scripts/fault/lib/drill.sh"

if [ -z "${FAULT_INSIDE:-}" ]; then
    for program in ${needs:-}; do command -v "$program" >/dev/null || skip "$program is not installed"; done
    status=0
    if [ -x "$script" ]; then set -- "$script" "$@"; else set -- sh "$script" "$@"; fi
    "$SHOP_TOP/scripts/fault/lib/hosts-here" "$SHOP_TOP/scripts/fault/lib/${hosts_config:-three-hosts.conf}" "$@" || status=$?
    [ $status -ne 77 ] || skip 'no network namespaces here: that needs root'
    exit $status
fi

fault_ms=10000

processes_of() {
    echo "catalog-$1 order-$1 frontend-$1"
}

# host_number NAME
host_number() {
    host_of "$1" | sed 's/.*\.1//'
}

# leading ROLE: the host of that group's leader.
leading() {
    host_number "$(wait_leader "$1")"
}

# hosts_but HOST...: the other hosts, a line each.
hosts_but() {
    seq 0 2 | grep -v "[$*]"
}

# following: a host with servers that lead no group.
following() {
    for _process in $(members catalog); do host_number "$_process"; done | grep -v "[$(leading catalog)$(leading order)]" | tail -n 1
}

# each ACTION NAME...
each() {
    _action=$1
    shift
    for _each; do $_action "$_each"; done
}

# signal_host SIGNAL HOST
signal_host() {
    for _process in $(processes_of "$2"); do signal_to "$1" "$_process"; done
}

# crash_together NAME...: unlike crash, it also kills a process that has not become bookstored yet.
crash_together() {
    for _process; do kill -9 "$(cat "$run/$_process/pid")" || fail "$_process has ended: $(log_of "$_process" | tail -n 1)"; done
    each wait_down "$@"
}

# network_of HOST: its namespace.
network_of() {
    cat "$run/$(sed -n "s/ 1$1\$//p" "$run/members" | head -n 1)/netns"
}

# at HOST COMMAND...: in the network of that host.
at() {
    _namespace=$(network_of "$1")
    shift
    nsenter --net="$_namespace" "$@"
}

# cut_between HOST HOST: packets vanish in both directions.
cut_between() {
    cut_link "frontend-$1" "frontend-$2"
    cut_link "frontend-$2" "frontend-$1"
}

mend_between() {
    mend_link "frontend-$1" "frontend-$2"
    mend_link "frontend-$2" "frontend-$1"
}

# start_delay_lines LEAST_MS MOST_MS: prepares delay_host with this range of round trips.
start_delay_lines() {
    [ -c /dev/net/tun ] || skip 'there is no /dev/net/tun'
    for _host in 0 1 2; do
        nsenter --net="$(network_of $_host)" python3 -B "$SHOP_TOP/scripts/fault/lib/delay_line.py" "$1" "$2" &
        until at $_host ip link set slow0 up 2>/dev/null; do
            kill -0 $! 2>/dev/null || fail 'the delay line does not start'
            sleep 0.05
        done
        # Packets leave by slow0, and their answers come by eth0.
        at $_host sh -c 'echo 2 >/proc/sys/net/ipv4/conf/eth0/rp_filter'
    done
}

# delay_between HOST HOST: in both directions.
delay_between() {
    at "$1" ip route replace "10.99.0.1$2" dev slow0 src "10.99.0.1$1"
    at "$2" ip route replace "10.99.0.1$1" dev slow0 src "10.99.0.1$2"
}

# delay_host HOST: delays its links to the other hosts, but not that to its customers.
delay_host() {
    for _other in $(hosts_but "$1"); do delay_between "$1" "$_other"; done
}

end_delays() {
    for _host in 0 1 2; do at $_host ip route flush dev slow0; done
}

# close_ports HOST PORTS: its firewall refuses the other hosts, also on open connections. The host still calls out, and its
# customers still reach it.
close_ports() {
    at "$1" nft "table ip fault { chain input { type filter hook input priority 0;
        iif eth0 ip saddr != 10.99.0.1 tcp dport $2 reject with tcp reset; }; }"
}

open_ports() {
    at "$1" nft delete table ip fault
}

# request HOST CREDENTIAL METHOD TARGET [BODY]: prints the status, 000 for no answer. The answer is in $work/answer.
request() {
    curl -s --max-time "$bound" -o "$work/answer" -w '%{http_code}' -X "$3" -H "@$work/$2" -H 'Content-Type: application/json' \
        -H "Idempotency-Key: ${key:-$(cat /proc/sys/kernel/random/uuid)}" ${5:+-d "$5"} "http://$(where "frontend-$1")$4" || true
}

# decided HOST CREDENTIAL METHOD TARGET [BODY]: the same, repeated with its key until the status is neither 503 nor 000.
decided() (
    key=$(cat /proc/sys/kernel/random/uuid)
    _until=$(($(now_ms) + bound * 1000))
    while _status=$(request "$@") && [ "$(now_ms)" -lt $_until ]; do
        case $_status in 503 | 000) sleep 0.05 ;; *) break ;; esac
    done
    echo "$_status"
)

# start_customers [PROGRAM]
# shellcheck disable=SC2120  # only tests/bench/partial-faults has another program
start_customers() {
    : >"$work/rounds"
    rm -f "$work/rounds.stop"
    # shellcheck disable=SC2046  # addresses, a word each
    PYTHONPATH=$SHOP_TOP/scripts/fault/lib python3 -B "${1:-$SHOP_TOP/scripts/fault/lib/customers.py}" "$work/rounds" "$bound" \
        $(each host_of $(members frontend)) >"$work/felt" &
    clients=$!
    pass 1 # their first requests open connections and fill caches
}

# between_visits COMMAND...: runs it while every customer has read their last order, and none begins another.
between_visits() (
    exec 7<"$work/rounds"
    flock --wait "$bound" 7 || fail 'the customers do not finish their visits'
    "$@"
)

measure_healthy() {
    _healthy=$(now_ms)
    pass 3
    _healthy="$_healthy $(now_ms)"
}

# fault_begins NAME HOST [HOST]: one host has the fault. Two hosts are the ends of a link, and all three must stay healthy.
fault_begins() {
    say "$1: host $2${3:+ and host $3}"
    _round=$1
    shift
    _faulty=$*
    fault_began=$(now_ms)
}

fault_lasts() {
    [ "$(now_ms)" -lt $((fault_began + fault_ms)) ]
}

# fault_ends COMMAND...: the command repairs it.
fault_ends() {
    while fault_lasts; do sleep 0.2; done
    _ended=$(now_ms)
    "$@"
    whole_again
    printf '%s\t%s\t%s\t%s\n' "$_round" "$_faulty" "$_healthy $fault_began $_ended $(now_ms)" "${may_slow_writes:-}" >>"$work/rounds"
}

# end_customers: their table is then in $work/felt, followed by a line for each broken promise.
end_customers() {
    touch "$work/rounds.stop"
    wait "$clients" || fail 'the customers have failed'
    clients=''
}

judge() {
    end_customers
    grep '^|' "$work/felt"
    if [ -n "${FAULT_CUSTOMERS_TABLE:-}" ]; then
        _rows=$(grep '^|' "$work/felt" | grep -v -x -F -f "$FAULT_CUSTOMERS_TABLE") # the heading only once
        echo "$_rows" >>"$FAULT_CUSTOMERS_TABLE"
    fi
    while read -r _line; do
        case $_line in '|'*) ;; *) promise_broken "$_line" ;; esac
    done <"$work/felt"
    audit=$(ctl audit --wait="$bound" --secret-file="$secret" 2>&1) || promise_broken "audit: $(echo "$audit" | tr '\n' ' ')"
    result=ok
    [ -z "$broken" ] || result=BROKEN
    [ -z "${FAULT_TABLE:-}" ] || printf '%s\t%s\n' "$drill" "$result" >>"$FAULT_TABLE"
    [ -z "$broken" ] || exit 1
    say "OK: whole again within $whole_ms ms; the healthy hosts served their customers; no order lost, no copy sold twice"
    exit 0
}
