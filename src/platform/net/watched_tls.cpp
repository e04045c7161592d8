#include <bookstore/platform/net/watched_tls.hpp>

#include <stdexcept>
#include <utility>

#include <bookstore/platform/base/log.hpp>

namespace bookstore::net {

WatchedTls::WatchedTls(TlsFiles files, std::string host)
    : current_(std::move(files)), host_(std::move(host)) {}

WatchedTls WatchedTls::successor(TlsFiles files, std::string host, base::WallTime now) const {
    WatchedTls next(std::move(files), std::move(host));
    const auto refuse_if_new = [](const std::string& fault, const std::string& current_fault) {
        if (!fault.empty() && current_fault.empty()) throw std::invalid_argument(fault);
    };
    refuse_if_new(why_invalid_at(next.current_, now), why_invalid_at(current_, now));
    refuse_if_new(why_invalid_for(next.current_, next.host_), why_invalid_for(current_, host_));
    return next;
}

void WatchedTls::renew(base::WallTime now) {
    if (!current_.outdated()) return refusal_.clear();
    try {
        *this = successor(current_.files(), host_, now);
        base::log::info("read the new certificates", {{"file", current_.files().certificate.string()}});
        warn_if_invalid(now);
    } catch (const std::exception& e) { // perhaps only some of the files have been replaced yet
        if (std::exchange(refusal_, e.what()) == e.what()) return;
        base::log::warning("cannot use the new certificates yet; keeping the old ones",
                           {{"reason", refusal_}});
    }
}

void WatchedTls::warn_if_invalid(base::WallTime now) const {
    for (const std::string& fault : {why_invalid_at(current_, now), why_invalid_for(current_, host_)})
        if (!fault.empty()) base::log::warning("clients will refuse the certificate", {{"reason", fault}});
}

} // namespace bookstore::net
