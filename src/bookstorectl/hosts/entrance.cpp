#include "bookstorectl/hosts/entrance.hpp"

#include <algorithm>
#include <set>
#include <sstream>

#include <boost/algorithm/string/case_conv.hpp>
#include <boost/algorithm/string/join.hpp>
#include <boost/algorithm/string/replace.hpp>
#include <boost/algorithm/string/split.hpp>
#include <boost/asio/ip/address.hpp>
#include <boost/crc.hpp>

#include "bookstorectl/options.hpp"

namespace bookstore::ctl {
namespace {

// Caddy 2.6 closes the body of a request when a connection fails, so its second attempt ends in 502.
// buffer_requests is no remedy: that release returns the buffer to a shared pool after the first attempt.
// The shop's language is a setting in the catalog, so the page for 503 uses the browser's.
constexpr std::string_view caddy_sites = R"caddy(
http://%DOMAIN% {
	skip_log
%CHALLENGES%	route {
		redir https://%DOMAIN%{uri} 308
	}
}

%DOMAIN% {
	import /etc/caddy/bookstored/*.caddy
%ISSUER%
	header ?Strict-Transport-Security max-age=31536000

	# An access log has all headers and the query. It gets only requests without keys and searched words.
	@private not {
		method GET HEAD
		header !Idempotency-Key
		header !Authorization
		not path /v1/reservations/*
		expression [{uri}, {header.Referer}].all(url, url.matches("^[^?]*([?](book|page|topic)=[^&]*)?$"))
	}
	skip_log @private

	# Caddy cannot repeat a request with a body, so such a request first waits for a new connection.
	@with_body not method GET HEAD
	forward_auth @with_body %LISTENER% {
		uri /healthz?
		header_up -Authorization
		header_up -Expect
		lb_try_duration 10s
		transport http {
			response_header_timeout 5s
			keepalive off
		}
	}
	# A frontend that hangs still accepts connections. Only requests below /v1 may take long.
	@page not path /v1/*
	reverse_proxy @page %LISTENER% {
		lb_try_duration 5s
		transport http {
			response_header_timeout 8s
		}
	}
	reverse_proxy %LISTENER% {
		lb_try_duration 5s
	}

	# Caddy logs an error with all headers of its request, unless this block answers.
	handle_errors {
		@outage expression {err.status_code} >= 502
		route @outage {
			header Retry-After 5
			header Cache-Control no-store
			@program path /v1/* /search /lookup /buy
			header @program Content-Type application/problem+json
			respond @program `{"type": "about:blank", "title": "Service Unavailable", "status": 503, "detail": "The shop does not answer. Try again later. A change may have been made, so repeat one only with its Idempotency-Key."}` 503
			map {header.Accept-Language} {language} {title} {advice} {
				~^de de "Der Shop ist gerade nicht erreichbar." "Ihr Warenkorb bleibt erhalten. Diese Seite versucht es von selbst wieder."
				~^fr fr "La boutique est indisponible pour le moment." "Votre panier est conservé. Cette page réessaie automatiquement."
				default en "The shop is not available at the moment." "Your cart is kept. This page tries again by itself."
			}
			header Content-Type "text/html; charset=utf-8"
			respond `<!doctype html><html lang="{language}"><meta name="viewport" content="width=device-width"><meta name="color-scheme" content="light dark"><meta http-equiv="refresh" content="10"><title>{title}</title><main style="max-width: 36rem; margin: 20vh auto 0; padding: 1rem; font: 1rem/1.5 system-ui, sans-serif"><p>%DOMAIN%</p><h1 style="font: 2rem/1.2 Georgia, serif">{title}</h1><p>{advice}</p></main></html>` 503
		}
	}
}
)caddy";

constexpr std::string_view caddy_issuer = R"(
	# Only a challenge over HTTP can be passed on to another host.
	tls {
		issuer acme {
			disable_tlsalpn_challenge
		}
	}
)";

// The DNS may lack these names, so Caddy asks for a certificate only when a client comes. Browsers must not
// keep a redirect for ever, because the shop may return to a former domain. Stripe follows no redirect.
constexpr std::string_view caddy_redirect = R"(
(bookstored_redirect) {
	http://{args.0} {
		skip_log
%CHALLENGES%		route {
			redir https://%DOMAIN%{uri} 307
		}
	}
	{args.0} {
		skip_log
		tls {
			on_demand
			%AUTHORITY%
		}
		route {
			reverse_proxy /v1/stripe/events %LISTENER%
			header Cache-Control max-age=3600
			redir https://%DOMAIN%{uri} 308
		}
	}
}
%REDIRECTS%)";

constexpr std::string_view caddy_ask = R"(
# Each host gets its own certificate, but the authority's challenge may arrive at any host. Caddy answers
# its own challenges before these rules, and asks the other hosts in turn for the rest. It asks through
# itself, which turns a failed connection into an answer that it can skip.
(bookstored_ask) {
	@to_{args.0} header Bookstore-Challenge {args.0}
	reverse_proxy @to_{args.0} {args.1} {
		header_up Bookstore-Challenge passed-on
		transport http {
			dial_timeout 2s
			response_header_timeout 2s
			keepalive off
		}
	}
	reverse_proxy @from_authority 127.0.0.1:80 {
		header_up Bookstore-Challenge {args.0}
		# A Caddy that does not serve the domain yet may answer 200, too, but without this type.
		@solved {
			status 200
			header Content-Type text/plain
		}
		handle_response @solved {
			copy_response
		}
		handle_response {
			vars skipped {args.1}
		}
	}
}
)";

constexpr std::string_view caddy_challenges = R"(	@from_authority header !Bookstore-Challenge
	route /.well-known/acme-challenge/* {
%PEERS%		respond 404
	}
)";

constexpr std::string_view keepalived_checks = R"(
# A frontend that cannot show pages closes this listener. So a host that is cut off gives the address up.
# If no host can show pages, one keeps the address for Caddy's page.
vrrp_script bookstored_ready {
    script "/bin/sh -c '/usr/bin/curl -fs -m 2 -o /dev/null http://%LISTENER%/healthz || %SCRIPT% outage %DOMAIN% %OTHERS%'"
    user nobody nogroup
    interval 2
    timeout 10
    fall 3
}

# The other checks only rank the hosts: one needs the address before any can get a certificate.
vrrp_script bookstored_proxy {
    script "/usr/bin/curl -fs -m 2 -o /dev/null --insecure --resolve %DOMAIN%:443:127.0.0.1 https://%DOMAIN%/healthz"
    user nobody nogroup
    interval 2
    fall 2
    weight 40
}

# Runs seldom, because curl reads all authorities each time.
vrrp_script bookstored_certificate {
    script "/usr/bin/curl -s -m 15 -o /dev/null --resolve %DOMAIN%:443:127.0.0.1 https://%DOMAIN%/healthz"
    user nobody nogroup
    interval 30
    fall 2
    weight 20
}

# An election in the order group must not move the address.
vrrp_script bookstored_sells {
    script "/usr/bin/curl -fs -m 2 -o /dev/null http://%LISTENER%/v1/shop/ready"
    user nobody nogroup
    interval 2
    fall 2
    rise 2
    weight 10
}
)";

constexpr std::string_view keepalived_instance = R"(
# All hosts have the same priority, so a host that returns does not take the address back.
vrrp_instance bookstored {
    version 3
    state BACKUP
    interface <interface to %NEIGHBOUR%>
    virtual_router_id %ROUTER%
    priority 100
    advert_int 0.5
    garp_master_refresh 10
    virtual_ipaddress {
        %ADDRESS% dev <interface to %ADDRESS%>
    }
%FAILOVER%}
)";

constexpr std::string_view keepalived_failover = R"(    unicast_peer {
        %PEERS%
    }
    track_script {
        bookstored_ready
        bookstored_proxy
        bookstored_certificate
        bookstored_sells
    }
)";

/// Replaces each %NAME%, in the order of `values`.
std::string with_values(std::string text, const std::vector<std::pair<std::string, std::string>>& values) {
    for (const auto& [name, value] : values)
        boost::replace_all(text, "%" + name + "%", value);
    return text;
}

/// A line for the domain's twin with or without www., and for each former domain and its twin.
std::string redirect_lines(const Entrance& entrance) {
    std::set<std::string> names(entrance.former_domains.begin(), entrance.former_domains.end());
    names.insert(entrance.domain);
    for (const std::string& name : std::set(names))
        names.insert(name.starts_with("www.") && name.rfind('.') > 3 ? name.substr(4) : "www." + name);
    std::string lines;
    for (const std::string& name : names)
        if (name != entrance.domain) lines += "import bookstored_redirect " + name + "\n";
    return lines;
}

std::string caddyfile_for(const Entrance& entrance, const std::vector<std::string>& peers,
                          const net::Endpoint& listener) {
    std::string lines;
    for (std::size_t i = 0; i < peers.size(); ++i)
        lines += "\t\timport bookstored_ask " + std::to_string(i) + " " +
                 to_string(net::Endpoint{peers[i], 80}) + "\n";
    const bool is_local = is_local_domain(entrance.domain);
    return with_values(std::string(peers.empty() ? "" : caddy_ask).append(caddy_sites).append(caddy_redirect),
                       {{"ISSUER", std::string(is_local ? "" : caddy_issuer)},
                        {"AUTHORITY", is_local ? "issuer internal"
                                               : "issuer acme {\n\t\t\t\tdisable_tlsalpn_challenge\n\t\t\t}"},
                        {"REDIRECTS", redirect_lines(entrance)},
                        {"CHALLENGES", std::string(peers.empty() ? "" : caddy_challenges)},
                        {"DOMAIN", entrance.domain},
                        {"LISTENER", to_string(listener)},
                        {"PEERS", lines}});
}

std::string keepalived_for(const Entrance& entrance, const std::vector<std::string>& peers,
                           const net::Endpoint& listener) {
    std::vector<std::string> addresses;
    addresses.reserve(peers.size());
    for (const std::string& peer : peers)
        addresses.push_back(net::is_numeric({peer, 1}) ? peer : "<address of " + peer + ">");
    // From 1 to 255, and different for two shops in one /24 network.
    const unsigned router =
        std::max(1u, boost::asio::ip::make_address_v4(entrance.shared_address).to_uint() & 0xffu);
    std::string text = "# " + std::string(entrance_script) + " fills in the angle brackets on the host.\n";
    text.append(peers.empty() ? "" : keepalived_checks).append(keepalived_instance);
    return with_values(text, {{"FAILOVER", std::string(peers.empty() ? "" : keepalived_failover)},
                              {"PEERS", boost::join(addresses, "\n        ")},
                              {"OTHERS", boost::join(addresses, " ")},
                              {"SCRIPT", std::string(entrance_script)},
                              {"NEIGHBOUR", peers.empty() ? entrance.shared_address : peers.front()},
                              {"ROUTER", std::to_string(router)},
                              {"ADDRESS", entrance.shared_address},
                              {"DOMAIN", entrance.domain},
                              {"LISTENER", to_string(listener)}});
}

/// Later releases recognise their files by this first line, so its form must stay.
std::string with_generated_mark(std::string_view text) {
    boost::crc_32_type checksum;
    checksum.process_bytes(text.data(), text.size());
    return "# Written by bookstorectl; do not edit. Checksum " + std::to_string(checksum.checksum()) + "\n" +
           std::string(text);
}

std::string parse_domain(const std::string& given) {
    std::string domain = boost::to_lower_copy(given);
    std::vector<std::string> labels;
    boost::split(labels, domain, [](char c) { return c == '.'; });
    const auto is_label = [](const std::string& label) {
        return !label.empty() && label.size() <= 63 && !label.starts_with('-') && !label.ends_with('-') &&
               label.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == std::string::npos;
    };
    if (domain.size() > 253 || labels.size() < 2 || !std::ranges::all_of(labels, is_label) ||
        labels.back().front() < 'a')
        throw UsageError("--domain=" + given +
                         ": allowed is a name such as books.example, without https:// and a port; write "
                         "letters beyond ASCII in the form xn--");
    return domain;
}

std::string parse_shared_address(const std::string& given) {
    if (given == "none") return "";
    boost::system::error_code invalid;
    const auto address = boost::asio::ip::make_address_v4(given, invalid);
    const unsigned first = address.to_bytes().front();
    if (invalid || first == 0 || address.is_loopback() || first >= 224)
        throw UsageError(
            "--shared-address=" + given +
            ": allowed is none, or a free IPv4 address of the hosts' network, such as 192.0.2.10");
    return address.to_string();
}

} // namespace

std::optional<Entrance> choose_entrance(std::optional<Entrance> before,
                                        const std::optional<std::string>& domain,
                                        const std::optional<std::string>& shared_address) {
    if (!before && !domain) {
        if (shared_address) throw UsageError("--shared-address: allowed only together with --domain");
        return std::nullopt;
    }
    Entrance chosen = std::move(before).value_or(Entrance{});
    if (domain) {
        auto& former = chosen.former_domains;
        if (!chosen.domain.empty()) former.insert(former.begin(), chosen.domain);
        chosen.domain = parse_domain(*domain);
        std::erase(former, chosen.domain);
        former.resize(std::min(former.size(), former_domains_max));
    }
    if (shared_address) chosen.shared_address = parse_shared_address(*shared_address);
    return chosen;
}

Entrance parse_entrance_record(std::string_view text) {
    const auto value_of = [&](std::string_view start) {
        const std::size_t at = text.find(start);
        const std::string_view rest = at == std::string_view::npos ? "" : text.substr(at + start.size());
        return std::string(rest.substr(0, rest.find('\n')));
    };
    Entrance entrance{parse_domain(value_of("DOMAIN=")), parse_shared_address(value_of("SHARED_ADDRESS="))};
    std::istringstream former(value_of("FORMER_DOMAINS="));
    for (std::string name; std::getline(former, name, ',');)
        entrance.former_domains.push_back(parse_domain(name));
    return entrance;
}

std::string entrance_keys(const Entrance& entrance) {
    return "\n[frontend]\npublic = " + to_string(entrance_listener) +
           "\npublic-tls = no\npublic-office = yes\nclient-header = X-Forwarded-For\n"
           "\n[checkout]\nurl = https://" +
           entrance.domain + "\n";
}

std::map<std::string, std::string> entrance_files(const Entrance& entrance, const std::string& host,
                                                  const std::vector<std::string>& hosts,
                                                  const net::Endpoint& listener) {
    const bool is_shared = !entrance.shared_address.empty();
    std::vector<std::string> peers = hosts;
    std::erase(peers, host);
    if (host == entrance.shared_address || (!peers.empty() && boost::to_lower_copy(host) == entrance.domain))
        throw UsageError("'" + host +
                         "' would lead to several hosts; each needs a name or address of its own");
    if (is_shared && host.contains(':'))
        throw UsageError("'" + host + "': with --shared-address, allowed is a name or an IPv4 address");

    std::map<std::string, std::string> files;
    files[std::string(entrance_record)] =
        "DOMAIN=" + entrance.domain + "\nSHARED_ADDRESS=" + (is_shared ? entrance.shared_address : "none") +
        "\nFORMER_DOMAINS=" + boost::join(entrance.former_domains, ",") + "\n";
    files["Caddyfile"] = caddyfile_for(entrance, peers, listener);
    if (is_shared) files["keepalived.conf"] = keepalived_for(entrance, peers, listener);
    for (auto& [name, text] : files)
        text = with_generated_mark(text);
    return files;
}

bool is_generated(std::string_view text) {
    // The entrance_script switches redirects off in this way.
    const std::string whole = boost::replace_all_copy(std::string(text), "\n#own import ", "\nimport ");
    return whole == with_generated_mark(whole.substr(whole.find('\n') + 1));
}

std::string dns_advice(const Entrance& entrance, const std::vector<std::string>& hosts) {
    const std::string start = "In the DNS, " + entrance.domain + " needs ";
    if (!entrance.shared_address.empty())
        return start + "the address " + entrance.shared_address + ", and no other.";
    if (hosts.size() == 1) return start + "the public address of the shop's host, and no other.";
    return start + "the public addresses of " + boost::join(hosts, ", ") + ", and no other.";
}

std::string move_advice(const std::optional<Entrance>& before, const Entrance& now) {
    if (!before || before->domain == now.domain) return "";
    return "Let " + boost::join(now.former_domains, ", ") +
           " lead to the shop, too: the links in sent mails then redirect.\n"
           "If you take cards, change the webhook endpoint in Stripe's dashboard to https://" +
           now.domain +
           "/v1/stripe/events.\nBrowsers are not signed in at the new domain; give the staff new links with "
           "bookstorectl staff add.\n";
}

} // namespace bookstore::ctl
