# shellcheck shell=sh
# Shared by all scripts: --help, errors, and where the programs are. A script's help is the comment at its top.

unset CDPATH # with it, cd prints the folder and may choose another

# Scripts in a folder below scripts/ say where the checkout is: SHOP_TOP.
top=${SHOP_TOP:-$(cd "$(dirname "$0")/.." && pwd)}
script=$(cd "$(dirname "$0")" && pwd)/${0##*/}

# build/bin links to the latest build of scripts/build. The others may come from CMake alone.
for bin in "$top/build/bin" "$top/build/release" "$top/build/dev" "$top/build"; do
    [ ! -x "$bin/bookstored" ] || break
done
bin=${SHOP_BIN:-$bin}

fail() {
    echo "${0##*/}: $*" >&2
    exit 1
}

show_help() {
    sed -n '1d; /^#/!q; /^# shellcheck/d; s/^# \{0,1\}//p' "$script"
    [ -z "${more_help:-}" ] || printf '\n%s\n' "$more_help"
}

# usage PROBLEM
usage() {
    echo "${0##*/}: $*" >&2
    show_help >&2
    exit 2
}

need_programs() {
    { [ -x "$bin/bookstored" ] && [ -x "$bin/bookstorectl" ]; } || fail "the programs are not built; run: scripts/build dev bookstored bookstorectl"
}

# need_version NAME WANTED FOUND
need_version() {
    printf '%s\n' "$2" "$3" | sort --version-sort --check=quiet ||
        fail "the build needs $1 $2 or later, but finds ${3:-none}. The container has it: see docs/use/demo.md."
}

need_toolchain() {
    need_version GCC 16 "$("${CXX:-c++}" -dumpversion 2>/dev/null)"
    need_version CMake 4.4 "$(cmake --version 2>/dev/null | sed -n 's/^cmake version //p')"
}

for argument; do
    case $argument in -h | --help) show_help && exit 0 ;; esac
done
