#pragma once
/// \file
/// Creates the certificates of a cluster that has no authority of its own yet.
#include <filesystem>
#include <string>
#include <vector>

namespace bookstore::net {

/// Creates an authority in `folder` (ca.pem, ca-key.pem) unless one of these files is there already, and a
/// folder for each of `hosts` (names or IP addresses) with what [tls] needs: ca.pem, cert.pem and key.pem.
/// Existing host certificates are renewed. No key is ever replaced. Calls for the same folder wait for each
/// other.
///
/// A host's certificate is for the host and for localhost, for servers and for clients. It is valid for
/// `days`, the authority for ten years. The keys of hosts are readable by owner and group, that of the
/// authority by its owner.
///
/// Throws std::invalid_argument for a host that is neither, and std::runtime_error that names the file that
/// is missing, unusable or cannot be written.
void write_certificates(const std::filesystem::path& folder, const std::vector<std::string>& hosts,
                        int days = 825);

} // namespace bookstore::net
