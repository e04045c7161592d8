# shellcheck shell=sh
# The parts of a fault drill:
#
#     . "$(dirname "$0")/lib/drill.sh"
#     begin 'What happens'              clients start to buy, to read and to check out; no-key as a second word: without keys
#     step kill catalog-1               one of the steps in steps.sh
#     clients_go_on 20                  until 20 more purchases were answered, and checkouts have gone on
#     step restart catalog-1
#     whole_again                       until every process serves and votes
#     finish                            ends the clients, audits, prints what they saw, exits
#
# Exit status: 0 every promise was kept; 1 one was broken, a step has failed, or the cluster did not become whole in time; 3 not
# conclusive; 77 skipped, because this host lacks something that the drill needs.
# A drill that fails keeps a folder with the logs, the clients' answers and the data, and names it.
#
#   FAULT_KEEP=FOLDER     makes that folder there, and keeps it also if the drill passes      ($TMPDIR, or /tmp)
#   FAULT_ITEM=N          what the clients buy and read; use a book that is not sold       (1)
#   FAULT_CHECKOUTS=N     customers of `bookstorectl torture --checkouts`    (2 in a local shop with a checkout, else 0)
#   FAULT_BOUND=SECONDS   for becoming whole again                                            (60)
#   FAULT_GAP_MAX=MS      fail when no purchase was answered for longer                       (no limit)
#   FAULT_PAUSE=SECONDS   between two requests of a client                                    (0.02)
#   FAULT_LOSE=N          the buyer ignores the answer to one of N purchases, and repeats it  (10 in the lab, else never)
#   FAULT_SECRET_FILE, FAULT_ADMIN_SECRET_FILE   the secrets, if the shop has any
#   FAULT_TABLE=FILE      adds the drill's line of the table of scripts/fault/all to it

set -eu
# A drill may lie anywhere. bash names the file that it reads, and sh keeps it open.
# shellcheck disable=SC3028
SHOP_TOP=${SHOP_TOP:-$({ readlink -f "${BASH_SOURCE:-/}" /proc/$$/fd/* || true; } | sed -n 's|/scripts/fault/lib/drill\.sh$||p')}
export SHOP_TOP
more_help="docs/use/drills.md says on which cluster a fault drill runs, and how to write one.
$(sed -n '/^# Exit status/,/^$/s/^# \{0,1\}//p' "$SHOP_TOP/scripts/fault/lib/drill.sh")"
# shellcheck source=scripts/lib/cluster.sh
. "$SHOP_TOP/scripts/lib/cluster.sh"
# A drill that has arguments defines take_argument, which fails for a wrong one.
for argument; do
    { type take_argument >/dev/null 2>&1 && take_argument "$argument"; } || usage "unknown argument $argument"
done
# shellcheck source=scripts/fault/lib/hosts.sh
. "$SHOP_TOP/scripts/fault/lib/hosts.sh"
# shellcheck source=scripts/fault/lib/steps.sh
. "$SHOP_TOP/scripts/fault/lib/steps.sh"

item=${FAULT_ITEM:-1}
bound=${FAULT_BOUND:-60}
drill=${0##*/}
stock_needed=100000
whole_ms=0
broken='' work='' keyless='' lacks_result=''
checkouts_pid='' checkouts_status=0 checkouts_gap=-

# now_ms: since the host's start; no clock that is set.
now_ms() {
    read -r uptime _ </proc/uptime
    echo "${uptime%.*}${uptime#*.}0"
}

say() {
    echo "$drill: $*"
    [ -z "${work:-}" ] || echo "$(($(now_ms) / 10)) $*" >>"$work/steps"
}

# fail WORDS: ends the drill, and names its step.
fail() {
    echo "$drill: ${failed_step:+$failed_step: }$*" >&2
    exit 1
}

skip() {
    say "SKIPPED: $*"
    [ -z "${FAULT_TABLE:-}" ] || printf '%s\tskipped: %s\n' "$drill" "$*" >>"$FAULT_TABLE"
    exit 77
}

# promise_broken WORDS: the drill goes on, and its result is BROKEN.
promise_broken() {
    say "BROKEN: $*"
    broken="$broken${broken:+; }$*"
}

ctl() {
    "$bin/bookstorectl" --config="$config" "$@"
}

# a_frontend: the address of one that is ready; of the first when none is.
a_frontend() {
    for one in $(members frontend); do
        if ready "$one"; then where "$one" && return; fi
    done
    where frontend-0
}

stock() {
    curl -fs --max-time 5 "http://$(a_frontend)/v1/books/$item" | sed -n 's/.*"stock":\([0-9]*\).*/\1/p'
}

# write_header FILE CREDENTIAL: the header with the first token of a secret file, for send_as.
write_header() {
    (umask 077 && LC_ALL=C sed -n 's/#.*//; s/^.*://; s|[^-A-Za-z0-9._~+/=]||g; /./{ s/^/Authorization: Bearer /p; q; }' "$1" >"$work/$2")
}

# make_folder: $work, for everything that the drill writes.
make_folder() {
    [ -z "$work" ] || return 0
    [ -z "${FAULT_KEEP:-}" ] || mkdir -p "$FAULT_KEEP"
    work=$(mktemp -d "$(realpath "${FAULT_KEEP:-${TMPDIR:-/tmp}}")/bookstored-$drill.XXXXXX")
    trap leave EXIT
    trap 'exit 130' HUP INT TERM PIPE
}

# prepare WORDS: all of begin, without its clients.
prepare() {
    need_hosts
    make_folder
    [ -z "$secret" ] || write_header "$secret" cluster
    [ -z "$admin_secret" ] || write_header "$admin_secret" administrator
    say "$1"
    wait_whole "$bound" || fail "the cluster is not whole to begin with: $(what_is_missing "$config")"
    stock_before=$(stock)
    [ -n "$stock_before" ] || fail "cannot read book $item at a frontend"
    if [ "$stock_before" -lt $stock_needed ]; then
        ctl restock "$item" $stock_needed ${admin_secret:+"--admin-secret-file=$admin_secret"} >/dev/null ||
            fail "cannot stock up book $item"
        stock_before=$(stock)
    fi
}

begin() {
    case $#${2:-} in 1) ;; 2no-key) keyless=yes ;; *) fail "allowed is begin 'WORDS', or begin 'WORDS' no-key" ;; esac
    prepare "$1"
    lacks_result=yes
    # A shop with a checkout takes plain purchases only from its staff.
    if [ -n "$admin_secret" ]; then write_header "$admin_secret" buyer; else : >"$work/buyer"; fi
    start_checkouts
    # shellcheck disable=SC2046  # addresses, a word each
    for _client in buy read; do
        FAULT_BUYER=$work/buyer FAULT_KEYLESS=$keyless "$SHOP_TOP/scripts/fault/lib/client" $_client "$work/$_client" "$item" $(for one in $(members frontend); do where "$one"; done) &
        clients="${clients:-} $!"
    done
    clients_go_on 10
}

# start_checkouts: orders cause mail, so real hosts get them only on request.
start_checkouts() {
    _customers=0
    if [ "$hosts" != ssh ] && curl -fs --max-time "$bound" "http://$(a_frontend)/v1/shop" | grep -q '"payments":\["'; then _customers=2; fi
    _customers=${FAULT_CHECKOUTS:-$_customers}
    [ "$_customers" != 0 ] || return 0
    : >"$work/checkouts"
    "$bin/bookstorectl" --config="$config" torture --clients=0 --checkouts="$_customers" --seconds=3600 --wait="$bound" --timeout="$bound" \
        ${secret:+"--secret-file=$secret"} ${admin_secret:+"--admin-secret-file=$admin_secret"} >>"$work/checkouts" 2>&1 &
    checkouts_pid=$!
    until grep -q '^seed ' "$work/checkouts"; do
        if ! kill -0 "$checkouts_pid" 2>/dev/null; then
            checkouts_pid=''
            if [ -z "${FAULT_CHECKOUTS:-}" ] && grep -q -e '--checkouts needs' "$work/checkouts"; then
                say 'no checkouts: the shop takes only Stripe, and has no stand-in here'
                return 0
            fi
            fail "cannot check out: $(cat "$work/checkouts")"
        fi
        sleep 0.05
    done
}

# checkouts_go_on LINES SECONDS: until the count of answered steps rises in the progress lines after the first LINES.
checkouts_go_on() {
    _until=$(($(now_ms) + $2 * 1000))
    until awk -v old="$1" 'NR > old && /steps of checkouts answered/ { if (!n++) first = $3; last = $3 } END { exit !(last > first) }' "$work/checkouts"; do
        if [ "$(now_ms)" -gt $_until ]; then
            promise_broken "no step of a checkout answered within $2 s"
            return 0
        fi
        sleep 0.1
    done
}

# end_checkouts: the customers finish their orders, and compare them, the journal and the stock with what was answered.
end_checkouts() {
    [ -n "$checkouts_pid" ] || return 0
    kill "$checkouts_pid" 2>/dev/null || true
    wait "$checkouts_pid" || checkouts_status=$?
    checkouts_pid=''
    checkouts_gap=$(sed -n 's/^checkouts: .*longest gap \([0-9]*\) ms$/\1/p' "$work/checkouts")
    say "$(grep '^checkouts: ' "$work/checkouts")"
    [ $checkouts_status -eq 0 ] || grep -v -e 'steps of checkouts answered' -e '^checkouts: ' -e '^$' "$work/checkouts" | sed 's/^/  /'
    case $checkouts_status in
    0) ;;
    3) ! grep -q 'was never answered' "$work/checkouts" || promise_broken 'a step of a checkout was never answered' ;;
    *) promise_broken "the check of the checkouts ended with status $checkouts_status" ;;
    esac
}

# leave: at the exit, however it comes about. A drill that has more to put back defines clean_up.
leave() {
    _status=$?
    set +e
    touch "$work/buy.stop" "$work/read.stop"
    # shellcheck disable=SC2086  # clients, a word each
    kill ${clients:-} 2>/dev/null
    [ -z "$checkouts_pid" ] || kill -9 "$checkouts_pid" 2>/dev/null
    if [ $_status -eq 0 ] && [ -n "$lacks_result" ]; then
        say 'COULD NOT TELL: the drill has ended without finish'
        _status=3
    elif [ $_status -ne 77 ] && [ $_status -ne 130 ] && [ -n "$lacks_result" ]; then
        say "FAILED: ${failed_step:-a command of the drill} has failed; its error is above"
        _status=1
    fi
    for _cause in heal $(members); do (mend_cuts "$_cause"); done
    case $_status in 0) _keeps=${FAULT_KEEP:-} ;; 77) _keeps='' ;; *) _keeps=yes ;; esac
    ! type close_shop >/dev/null 2>&1 || close_shop
    [ -z "$_keeps" ] || save_shop "$work/shop"
    ! type clean_up >/dev/null 2>&1 || (clean_up)
    [ $_status -ne 1 ] || [ "$hosts" = lab ] || what_is_missing "$config" | sed "s/^/$drill: left for you to mend: /"
    if [ -n "$_keeps" ]; then
        rm -f "$work/cluster" "$work/administrator" "$work/buyer" # they have the shop's tokens
        say "the logs, the answers and the data are in $work"
    else
        rm -rf "$work"
    fi
    exit $_status
}

bought() {
    [ -f "$work/buy" ] && awk '$3 == 201 { n++ } END { print n + 0 }' "$work/buy" || echo 0
}

# clients_go_on COUNT [SECONDS]: until so many more purchases were answered; a broken promise when they are not in time.
clients_go_on() {
    [ -z "$checkouts_pid" ] || _lines=$(wc -l <"$work/checkouts")
    _goal=$(($(bought) + $1))
    _until=$(($(now_ms) + ${2:-$bound} * 1000))
    while [ "$(bought)" -lt $_goal ]; do
        if [ "$(now_ms)" -gt $_until ]; then
            promise_broken "$((_goal - $(bought))) of $1 purchases not answered within ${2:-$bound} s"
            return 0
        fi
        sleep 0.1
    done
    [ -z "$checkouts_pid" ] || checkouts_go_on "$_lines" "${2:-$bound}"
}

# wait_for_words WORDS COUNT COMPLAINT: until the logs have them more than COUNT times; else the complaint is a broken promise.
wait_for_words() {
    _until=$(($(now_ms) + bound * 1000))
    while [ "$(in_logs "$1")" -le "$2" ]; do
        if [ "$(now_ms)" -gt $_until ]; then
            promise_broken "$3 within $bound s"
            return 0
        fi
        sleep 0.2
    done
}

# let_lead NAME: hands the leadership of its group to it.
let_lead() {
    ctl --timeout="$bound" member lead "$1" ${secret:+"--secret-file=$secret"} >/dev/null || fail "$1 does not come to lead"
    whole_again
}

# pass SECONDS: lets time pass, for a fault that is itself a length of time.
pass() {
    sleep "$1"
}

wait_whole() {
    ctl status --wait="$1" >/dev/null 2>&1
}

# whole_again: after a repair, until the cluster is whole; the longest of a drill counts.
whole_again() {
    _repaired=$(now_ms)
    if ! wait_whole "$bound"; then
        promise_broken "not whole again within $bound s: $(what_is_missing "$config" | tr '\n' ';')"
        return 0
    fi
    _took=$(($(now_ms) - _repaired))
    [ $_took -le $whole_ms ] || whole_ms=$_took
    say "  whole again after $_took ms$([ ! -f "$work/buy" ] || echo "; $(bought) purchases answered so far")"
}

# orders_since: "number key" of every order from the first to the last that the buyer got, and some beyond.
orders_since() {
    _range=$(awk '$3 == 201 { if (!n++ || $5 < least) least = $5; if ($5 > most) most = $5 } END { if (n) printf "[%.0f-%.0f]", least, most + 20 }' "$work/buy")
    [ -n "$_range" ] || return 0
    set --
    [ ! -e "$work/administrator" ] || set -- -H "@$work/administrator"
    curl -s --max-time 120 --retry 5 "$@" -w '\n' "http://$(a_frontend)/v1/orders/$_range" |
        sed -n 's/^{"order":\([0-9]*\),"key":"\([^"]*\)".*/\1 \2/p'
}

# end_clients: when their last requests are answered. For comparisons that need a quiet shop.
end_clients() {
    touch "$work/buy.stop" "$work/read.stop"
    for _client in $clients; do wait "$_client" || true; done # wait alone would wait for the cluster, too
    clients=''
    end_checkouts
}

finish() {
    [ -n "${stock_before:-}" ] || fail "the drill has not begun; add begin 'WORDS' before its faults"
    lacks_result=''
    end_clients
    _audited=0
    audit=$(ctl audit --wait="$bound" ${secret:+"--secret-file=$secret"} 2>&1) || _audited=$?
    echo "$audit" >"$work/audit"
    audit=$(echo "$audit" | tr '\n' ' ')
    orders_since >"$work/orders"
    eval "$(awk -v stock="$stock_before" -v left="${keyless:+$(stock)}" -v keyless="$keyless" \
        -f "$SHOP_TOP/scripts/fault/lib/results.awk" file=1 "$work/buy" file=2 "$work/read" file=3 "$work/orders")"
    # shellcheck disable=SC2154  # from results.awk
    {
        say "clients saw: $bought purchases answered, $unanswered never; tries repeated: $refused refused (503), $no_answer without an answer; longest gap $gap ms"
        say "             $seen reads answered, $reads_refused refused (503), $reads_no_answer without an answer; longest gap $read_gap ms"
        say "lost $lost, double $double, stale $stale, other wrong answers $wrong; audit: $audit"
        [ "$double" -eq 0 ] || [ -z "$keyless" ] || say 'without a key, the shop takes a repeated purchase for a new one'
        [ "$stale" -eq 0 ] || say "the first stale one: $stale_shown copies shown where there were $stale_possible at most"
        [ $((lost + double + stale + wrong + unanswered)) -eq 0 ] || promise_broken "lost $lost, double $double, stale $stale, wrong $wrong, never answered $unanswered"
        [ -z "${FAULT_GAP_MAX:-}" ] || [ "$gap" -le "$FAULT_GAP_MAX" ] || promise_broken "no purchase for $gap ms, more than $FAULT_GAP_MAX"
    }
    [ $_audited -ne 1 ] || promise_broken "audit: $audit"
    result=ok
    [ $_audited -le 1 ] || result='cannot tell'
    [ $checkouts_status -ne 3 ] || result='cannot tell' audit="the check of the checkouts is undecided; audit: $audit"
    [ -z "$broken" ] || result=BROKEN
    [ -z "${FAULT_TABLE:-}" ] || printf '%s\t%s\t%s\t%s / %s\t%s / %s\t%s / %s / %s\t%s\t%s\t%s\n' "$drill" "$gap" "$read_gap" \
        "$refused" "$no_answer" "$reads_refused" "$reads_no_answer" "$lost" "$double" "$stale" "$whole_ms" "$checkouts_gap" "$result" >>"$FAULT_TABLE"
    case $result in
    ok) say "OK: whole again within $whole_ms ms, nothing lost, double or stale; copies gone = orders" && exit 0 ;;
    BROKEN) say "BROKEN: $broken" && exit 1 ;;
    *) say "COULD NOT TELL: $audit" && exit 3 ;;
    esac
}
