#include <bookstore/platform/net/tls.hpp>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <ctime>
#include <optional>
#include <stdexcept>
#include <vector>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <sys/stat.h>
#include <unistd.h>

namespace bookstore::net {
namespace {

[[noreturn]] void refuse(const std::filesystem::path& file, const std::string& why) {
    ERR_clear_error();
    throw std::invalid_argument(file.string() + ": " + why);
}

/// For a call of OpenSSL that has failed. `if_no_pem`: what to say when it found nothing to read.
[[noreturn]] void refuse_as_openssl(const std::filesystem::path& file, const std::string& if_no_pem) {
    const unsigned long error = ERR_peek_error();
    const int reason = ERR_GET_REASON(error);
    const char* text = ERR_reason_error_string(error);
    if (text == nullptr || (ERR_GET_LIB(error) == ERR_LIB_PEM && reason == PEM_R_NO_START_LINE) ||
        (ERR_GET_LIB(error) == ERR_LIB_X509 && reason == X509_R_NO_CERTIFICATE_OR_CRL_FOUND))
        refuse(file, if_no_pem);
    const bool is_syntax = ERR_GET_LIB(error) == ERR_LIB_PEM || ERR_GET_LIB(error) == ERR_LIB_ASN1;
    refuse(file, std::string(is_syntax ? "it is incomplete or damaged: " : "OpenSSL refuses it: ") + text);
}

/// Returns its mode.
mode_t check_readable(const std::filesystem::path& file) {
    struct stat status{};
    if (::stat(file.c_str(), &status) != 0 || ::eaccess(file.c_str(), R_OK) != 0)
        refuse(file, std::string("it cannot be read: ") + std::strerror(errno));
    if (!S_ISREG(status.st_mode)) refuse(file, "it is not a file"); // opening a pipe would block
    if (status.st_size == 0) refuse(file, "it is empty");
    ERR_clear_error();
    return status.st_mode;
}

void load_authority(SSL_CTX* context, const std::filesystem::path& file) {
    check_readable(file);
    if (SSL_CTX_load_verify_file(context, file.c_str()) != 1)
        refuse_as_openssl(file, "it holds no certificate in PEM format");
    SSL_CTX_set_client_CA_list(context, SSL_load_client_CA_file(file.c_str()));
    // An intermediate authority is trusted without its root, and its siblings are not.
    X509_STORE_set_flags(SSL_CTX_get_cert_store(context), X509_V_FLAG_PARTIAL_CHAIN);
}

void load_certificate(SSL_CTX* context, const std::filesystem::path& file) {
    check_readable(file);
    if (SSL_CTX_use_certificate_chain_file(context, file.c_str()) != 1)
        refuse_as_openssl(file, "it does not begin with a certificate in PEM format");
}

void load_key(SSL_CTX* context, const TlsFiles& files) {
    if ((check_readable(files.key) & (S_IROTH | S_IWOTH)) != 0)
        refuse(files.key, "every user of this host may read or change it; run chmod o= on it");
    bool encrypted = false;
    const auto no_passphrase = [](char*, int, int, void* asked) {
        *static_cast<bool*>(asked) = true;
        return -1;
    };
    const std::unique_ptr<BIO, decltype(&BIO_free)> in(BIO_new_file(files.key.c_str(), "r"), &BIO_free);
    const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(
        in ? PEM_read_bio_PrivateKey(in.get(), nullptr, no_passphrase, &encrypted) : nullptr, &EVP_PKEY_free);
    if (encrypted) refuse(files.key, "it has a passphrase; openssl pkey writes a copy without one");
    if (!key) refuse(files.key, "it holds no private key in PEM format, or only a part of one");
    // A context has a slot for each type of key. SSL_CTX_use_PrivateKey() compares only within the slot: it
    // accepts a key of another type, and then the context has no certificate.
    if (X509_check_private_key(SSL_CTX_get0_certificate(context), key.get()) != 1)
        refuse(files.key, "it is not the key of " + files.certificate.string());
    if (SSL_CTX_use_PrivateKey(context, key.get()) != 1) refuse_as_openssl(files.key, "OpenSSL refuses it");
}

base::WallTime wall_time_of(const ASN1_TIME* moment) {
    std::tm time{};
    ASN1_TIME_to_tm(moment, &time);
    return base::WallTime{std::int64_t{::timegm(&time)} * 1'000};
}

struct Validity {
    base::WallTime from, until;
};

Validity validity_of(const X509* certificate) {
    return {wall_time_of(X509_get0_notBefore(certificate)), wall_time_of(X509_get0_notAfter(certificate))};
}

/// Verifies the certificate as a peer does, except for the dates, and returns those: the certificate's first,
/// then those of its authorities. `purpose`: X509_PURPOSE_… `now` chooses among the certificates of an
/// authority that was renewed; without it, the clock does.
std::vector<Validity> verify_chain(SSL_CTX* context, const TlsFiles& files, int purpose,
                                   std::optional<base::WallTime> now = std::nullopt) {
    X509* certificate = SSL_CTX_get0_certificate(context);
    STACK_OF(X509)* chain = nullptr;
    SSL_CTX_get0_chain_certs(context, &chain);
    if (files.authority.empty()) {
        if (X509_check_purpose(certificate, X509_PURPOSE_SSL_SERVER, 0) != 1)
            refuse(files.certificate, "it is not a certificate for servers");
        // Only the issuer: browsers may have another path above it.
        for (int i = 0; i < sk_X509_num(chain); ++i)
            if (X509* entry = sk_X509_value(chain, i); X509_check_issued(entry, certificate) == X509_V_OK)
                return {validity_of(certificate), validity_of(entry)};
        return {validity_of(certificate)};
    }
    const std::unique_ptr<X509_STORE_CTX, decltype(&X509_STORE_CTX_free)> check(X509_STORE_CTX_new(),
                                                                                &X509_STORE_CTX_free);
    if (!check || X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(context), certificate, chain) != 1)
        throw std::bad_alloc();
    X509_STORE_CTX_set_purpose(check.get(), purpose);
    X509_VERIFY_PARAM_set_auth_level(X509_STORE_CTX_get0_param(check.get()),
                                     SSL_CTX_get_security_level(context));
    if (now) X509_STORE_CTX_set_time(check.get(), 0, static_cast<std::time_t>(base::unix_seconds(*now)));
    X509_STORE_CTX_set_verify_cb(check.get(), [](int ok, X509_STORE_CTX* step) {
        const int error = X509_STORE_CTX_get_error(step);
        return error == X509_V_ERR_CERT_HAS_EXPIRED || error == X509_V_ERR_CERT_NOT_YET_VALID ? 1 : ok;
    });
    if (X509_verify_cert(check.get()) != 1) {
        const int error = X509_STORE_CTX_get_error(check.get());
        refuse(files.certificate,
               "other processes would refuse it, judging by " + files.authority.string() + ": " +
                   X509_verify_cert_error_string(error) +
                   (error == X509_V_ERR_INVALID_PURPOSE
                        ? "; it must be for servers and clients, unlike that of [frontend] public-cert-file"
                        : ""));
    }
    const STACK_OF(X509)* verified = X509_STORE_CTX_get0_chain(check.get());
    std::vector<Validity> dates;
    for (int i = 0; i < sk_X509_num(verified); ++i)
        dates.push_back(validity_of(sk_X509_value(verified, i)));
    return dates;
}

std::string stamp_of(const TlsFiles& files) {
    std::string stamp;
    for (const auto* file : {&files.certificate, &files.key, &files.authority}) {
        struct stat status{};
        if (file->empty() || ::stat(file->c_str(), &status) != 0) continue;
        for (const auto number : {static_cast<long>(status.st_ino), static_cast<long>(status.st_size),
                                  static_cast<long>(status.st_mtim.tv_sec), status.st_mtim.tv_nsec})
            stamp += std::to_string(number) + ' ';
    }
    return stamp;
}

} // namespace

Tls::Tls(TlsFiles files)
    : files_(std::move(files)), stamp_(stamp_of(files_)), context_(SSL_CTX_new(TLS_method()), &SSL_CTX_free) {
    SSL_CTX* context = context_.get();
    if (context == nullptr) throw std::runtime_error("OpenSSL cannot be used");
    SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
    SSL_CTX_set_options(context, SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION);
    SSL_CTX_set_num_tickets(context, 0);
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    // What net::Stream needs, and no buffers for idle connections.
    SSL_CTX_set_mode(context, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
                                  SSL_MODE_RELEASE_BUFFERS);
    // Otherwise one read would process all messages that a client sends instead of data, and hold the loop.
    SSL_CTX_clear_mode(context, SSL_MODE_AUTO_RETRY);

    // OpenSSL would ask for a passphrase on the terminal.
    SSL_CTX_set_default_passwd_cb(context, [](char*, int, int, void*) { return -1; });

    if (!files_.authority.empty()) load_authority(context, files_.authority);
    if (files_.certificate.empty()) return;
    load_certificate(context, files_.certificate);
    load_key(context, files_);
    const std::vector<Validity> dates = verify_chain(context, files_, X509_PURPOSE_SSL_SERVER);
    certificate_expires_ = dates.front().until;
    if (files_.authority.empty()) return;
    verify_chain(context, files_, X509_PURPOSE_SSL_CLIENT);
    authority_expires_ = dates.back().until;
    for (std::size_t i = 1; i < dates.size(); ++i)
        authority_expires_ = std::min(authority_expires_, dates[i].until);
}

bool Tls::outdated() const {
    return stamp_of(files_) != stamp_;
}

std::string why_invalid_at(const Tls& tls, base::WallTime now) {
    std::string subject = tls.files().certificate.string() + ": it";
    for (const auto& [from, until] :
         verify_chain(&tls.context(), tls.files(), X509_PURPOSE_SSL_SERVER, now)) {
        if (now >= until) return subject + " has expired; it was valid until " + base::to_iso8601(until);
        if (now < from) return subject + " is not yet valid; it is valid from " + base::to_iso8601(from);
        subject = tls.files().certificate.string() + ": its authority";
        if (!tls.files().authority.empty()) subject += ", judging by " + tls.files().authority.string() + ",";
    }
    return "";
}

std::string why_invalid_for(const Tls& tls, const std::string& host) {
    if (host.empty()) return "";
    X509* certificate = SSL_CTX_get0_certificate(&tls.context());
    const std::string address = host.substr(0, host.find('%')); // without the zone of fe80::1%eth0
    const int matches = is_numeric({host, 0})
                            ? X509_check_ip_asc(certificate, address.c_str(), 0)
                            : X509_check_host(certificate, host.data(), host.size(), 0, nullptr);
    return matches == 1 ? "" : tls.files().certificate.string() + ": it is not for the host " + host;
}

} // namespace bookstore::net
