#pragma once
/// \file
/// Creates the certificates of a cluster that has no authority of its own yet.
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include <bookstore/platform/base/time.hpp>

namespace bookstore::net {

/// The last second of the year 9999: a certificate without an end has this date (RFC 5280, 4.1.2.5).
inline constexpr base::WallTime no_expiry{253'402'300'799'000};

/// Creates an authority in `folder` (ca.pem, ca-key.pem) unless one of these files is there already, and a
/// folder for each of `hosts` (names or IP addresses) with what [tls] needs: ca.pem, cert.pem and key.pem.
/// Existing host certificates are renewed. No key is ever replaced. Calls for the same folder wait for each
/// other.
///
/// A host's certificate is for the host and for localhost, for servers and for clients. It and the authority
/// are valid at any time, so that neither age nor a wrong clock stops a shop; an authority of an earlier
/// release is signed again for that. Only tests give `days`, which limits the hosts' certificates. The keys
/// of hosts are readable by owner and group, that of the authority by its owner.
///
/// Throws std::invalid_argument for a host that is neither, and std::runtime_error that names the file that
/// is missing, unusable or cannot be written.
void write_certificates(const std::filesystem::path& folder, const std::vector<std::string>& hosts,
                        std::optional<int> days = {});

} // namespace bookstore::net
