# shellcheck shell=sh
# For benchmarks on the hosts of scripts/fault/lib/three-hosts.sh: first the shop runs there, and then etcd.

if [ -z "${SHOP_BIN:-}" ] && [ $# -eq 0 ]; then
    "$(dirname "$0")/../../scripts/build" release bookstored bookstorectl >&2
    SHOP_BIN=$(realpath "$(dirname "$0")/../../build/release")
    export SHOP_BIN
fi
# shellcheck source=scripts/fault/lib/three-hosts.sh
. "$(dirname "$0")/../../scripts/fault/lib/three-hosts.sh"

# etcd_leader: its host, if all members name the same one.
etcd_leader() {
    for one in 0 1 2; do
        curl -s --max-time 2 -w '\n' -d '{}' "http://$(host_of frontend-$one):2379/v3/maintenance/status" |
            sed -n "s/.*\"member_id\":\"\([0-9]*\)\".*\"leader\":\"\([0-9]*\)\".*/$one \1 \2/p"
    done | awk '{ votes[$3]++ } $2 == $3 { host = $1; id = $2 } END { if (votes[id] == 3) print host }'
}

etcd_follower() {
    hosts_but "$(etcd_leader)" | tail -n 1
}

etcd_members=''
start_etcd() {
    cluster=$(for one in 0 1 2; do echo "n$one=http://$(host_of frontend-$one):2380"; done | paste -s -d,)
    for one in 0 1 2; do
        url=http://$(host_of frontend-$one)
        nsenter --net="$(cat "$run/frontend-$one/netns")" etcd --name n$one --data-dir "$work/n$one" --initial-cluster "$cluster" \
            --listen-client-urls "$url:2379" --advertise-client-urls "$url:2379" \
            --listen-peer-urls "$url:2380" --initial-advertise-peer-urls "$url:2380" \
            --heartbeat-interval 50 --election-timeout 300 --pre-vote >"$work/n$one.log" 2>&1 &
        etcd_members="$etcd_members $!"
    done
}

clean_up() {
    # shellcheck disable=SC2086  # pids, a word each
    [ -z "$etcd_members" ] || kill -9 $etcd_members
}

replace_shop_by_etcd() {
    "$SHOP_TOP/scripts/run-local" --stop >/dev/null

    # From here on, whole_again waits for etcd. A member is healthy when it can read through the leader.
    what_is_missing() {
        [ -n "$(etcd_leader)" ] || echo 'the members of etcd name no common leader'
        for one in 0 1 2; do
            curl -fs -o /dev/null --max-time 2 "http://$(host_of frontend-$one):2379/health" || echo "member $one is not healthy"
        done
    }
    start_etcd
    wait_whole "$bound" || fail "etcd does not start: $(what_is_missing; tail -n 3 "$work"/n*.log)"
}
