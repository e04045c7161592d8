#include <bookstore/platform/net/certificates.hpp>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <memory>
#include <stdexcept>
#include <system_error>

#include <openssl/bn.h>
#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <bookstore/platform/net/endpoint.hpp>

namespace bookstore::net {
namespace {

constexpr const char *authority_name = "bookstored authority", *last_second = "99991231235959Z";
constexpr mode_t public_mode = 0644, host_key_mode = 0640, authority_key_mode = 0600;

template <auto function>
struct Free {
    template <typename T>
    void operator()(T* object) const {
        function(object);
    }
};
using Key = std::unique_ptr<EVP_PKEY, Free<EVP_PKEY_free>>;
using Certificate = std::unique_ptr<X509, Free<X509_free>>;
using File = std::unique_ptr<std::FILE, Free<std::fclose>>;

struct Identity {
    Certificate certificate;
    Key key;
};

/// OpenSSL fails here only without memory or random numbers.
void require(bool succeeded) {
    if (!succeeded) throw std::runtime_error("OpenSSL cannot create a certificate");
}

// Certificates

void set_random_serial(X509& certificate) {
    constexpr int bits = 127;
    const std::unique_ptr<BIGNUM, Free<BN_free>> number(BN_new());
    require(number && BN_rand(number.get(), bits, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1 &&
            BN_to_ASN1_INTEGER(number.get(), X509_get_serialNumber(&certificate)) != nullptr);
}

void set_name(X509_NAME* name, const char* text) {
    const auto* bytes = reinterpret_cast<const unsigned char*>(text);
    require(X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_UTF8, bytes, -1, -1, 0) == 1);
}

/// `value`: in the notation of x509v3_config(5).
void add_extension(X509& certificate, X509& issuer, int kind, const std::string& value) {
    X509V3_CTX context{};
    X509V3_set_ctx(&context, &issuer, &certificate, nullptr, nullptr, 0);
    const std::unique_ptr<X509_EXTENSION, Free<X509_EXTENSION_free>> extension(
        X509V3_EXT_conf_nid(nullptr, &context, kind, value.c_str()));
    require(extension && X509_add_ext(&certificate, extension.get(), -1) == 1);
}

Key make_key() {
    Key key(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"));
    require(key != nullptr);
    return key;
}

/// Without extensions and signature.
Identity make_identity(const char* name, Key key, std::optional<int> days) {
    Identity made{Certificate(X509_new()), std::move(key)};
    X509* certificate = made.certificate.get();
    require(certificate != nullptr && X509_set_version(certificate, X509_VERSION_3) == 1 &&
            X509_set_pubkey(certificate, made.key.get()) == 1 &&
            ASN1_TIME_set(X509_getm_notBefore(certificate), 0) != nullptr);
    require(days ? X509_time_adj_ex(X509_getm_notAfter(certificate), *days, 0, nullptr) != nullptr
                 : ASN1_TIME_set_string_X509(X509_getm_notAfter(certificate), last_second) == 1);
    set_random_serial(*certificate);
    set_name(X509_get_subject_name(certificate), name);
    return made;
}

void sign(X509& certificate, const Identity& authority) {
    require(X509_set_issuer_name(&certificate, X509_get_subject_name(authority.certificate.get())) == 1);
    add_extension(certificate, *authority.certificate, NID_subject_key_identifier, "hash");
    add_extension(certificate, *authority.certificate, NID_authority_key_identifier, "keyid:always");
    require(X509_sign(&certificate, authority.key.get(), EVP_sha256()) > 0);
}

Identity make_authority(Key key) {
    Identity authority = make_identity(authority_name, std::move(key), std::nullopt);
    X509& certificate = *authority.certificate;
    add_extension(certificate, certificate, NID_basic_constraints, "critical,CA:TRUE,pathlen:0");
    add_extension(certificate, certificate, NID_key_usage, "critical,keyCertSign,cRLSign");
    sign(certificate, authority);
    return authority;
}

Identity make_host(const Identity& authority, const std::string& host, Key key, std::optional<int> days) {
    // Clients look at the alternative names only.
    Identity identity = make_identity("bookstored", std::move(key), days);
    X509& certificate = *identity.certificate;
    const std::string kind = is_numeric({host, 0}) ? "IP:" : "DNS:";
    add_extension(certificate, certificate, NID_basic_constraints, "critical,CA:FALSE");
    add_extension(certificate, certificate, NID_key_usage, "critical,digitalSignature");
    add_extension(certificate, certificate, NID_ext_key_usage, "serverAuth,clientAuth");
    add_extension(certificate, certificate, NID_subject_alt_name,
                  kind + host + ",DNS:localhost,IP:127.0.0.1,IP:::1");
    sign(certificate, authority);
    return identity;
}

// Files

[[noreturn]] void fail(const std::filesystem::path& file, int why) {
    throw std::system_error(why, std::generic_category(), file.string());
}

/// `write` writes to a new file, which then replaces `file`: a running process may read it at any moment.
template <typename Write>
void replace(const std::filesystem::path& file, mode_t mode, Write write) {
    const std::filesystem::path next = file.string() + ".new";
    std::filesystem::remove(next); // with another mode, perhaps
    const int descriptor = ::open(next.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
    if (descriptor < 0) fail(next, errno);
    File stream(::fdopen(descriptor, "w"));
    // Whatever the umask is: the service reads its files as a member of their group.
    if (!stream || ::fchmod(descriptor, mode) != 0 || write(stream.get()) != 1 ||
        std::fflush(stream.get()) != 0 || ::fsync(descriptor) != 0)
        fail(next, errno);
    std::filesystem::rename(next, file);
}

void write_certificate(const std::filesystem::path& file, X509* certificate) {
    replace(file, public_mode, [&](std::FILE* to) { return PEM_write_X509(to, certificate); });
}

void write_key(const std::filesystem::path& file, mode_t mode, EVP_PKEY* key) {
    replace(file, mode, [&](std::FILE* to) {
        return PEM_write_PrivateKey(to, key, nullptr, nullptr, 0, nullptr, nullptr);
    });
}

File open_to_read(const std::filesystem::path& file) {
    File stream(std::fopen(file.c_str(), "re"));
    if (!stream) fail(file, errno);
    return stream;
}

/// Also a symbolic link whose target is away, for example on a disk that is not mounted.
bool is_taken(const std::filesystem::path& file) {
    return std::filesystem::exists(std::filesystem::symlink_status(file));
}

Identity read_authority(const std::filesystem::path& certificate, const std::filesystem::path& key) {
    if (!is_taken(certificate))
        throw std::runtime_error("there is " + key.string() + ", but no " + certificate.string() +
                                 "; copy /etc/bookstored/ca.pem of any host there");
    Identity authority;
    authority.certificate.reset(PEM_read_X509(open_to_read(certificate).get(), nullptr, nullptr, nullptr));
    authority.key.reset(PEM_read_PrivateKey(open_to_read(key).get(), nullptr, nullptr, nullptr));
    const bool usable = authority.certificate && authority.key &&
                        X509_check_private_key(authority.certificate.get(), authority.key.get()) == 1;
    if (!usable)
        throw std::runtime_error(certificate.string() + " and " + key.string() +
                                 ": not a certificate and its key, in PEM format");
    return authority;
}

/// Reads the authority and removes its expiry. Its name and key stay, so existing certificates stay valid and
/// hosts can get it one by one.
Identity read_and_prolong_authority(const std::filesystem::path& certificate,
                                    const std::filesystem::path& key) {
    Identity authority = read_authority(certificate, key);
    require(EVP_PKEY_up_ref(authority.key.get()) == 1);
    Identity endless = make_authority(Key(authority.key.get()));
    const X509 *before = authority.certificate.get(), *after = endless.certificate.get();
    if (X509_subject_name_cmp(before, after) == 0 &&
        ASN1_TIME_compare(X509_get0_notAfter(before), X509_get0_notAfter(after)) < 0) {
        write_certificate(certificate, endless.certificate.get());
        return endless;
    }
    if (X509_cmp_current_time(X509_get0_notAfter(before)) < 0)
        throw std::runtime_error(certificate.string() +
                                 ": the authority has expired; create a new one in another folder");
    return authority;
}

Identity read_or_create_authority(const std::filesystem::path& folder) {
    const auto certificate = folder / "ca.pem", key = folder / "ca-key.pem";
    if (is_taken(certificate) || is_taken(key)) return read_and_prolong_authority(certificate, key);
    Identity authority = make_authority(make_key());
    write_key(key, authority_key_mode, authority.key.get());
    write_certificate(certificate, authority.certificate.get());
    return authority;
}

Key read_or_create_host_key(const std::filesystem::path& file) {
    if (!is_taken(file)) {
        Key key = make_key();
        write_key(file, host_key_mode, key.get());
        return key;
    }
    const auto no_passphrase = [](char*, int, int, void*) { return -1; };
    Key key(PEM_read_PrivateKey(open_to_read(file).get(), nullptr, no_passphrase, nullptr));
    if (!key)
        throw std::runtime_error(
            file.string() + ": not a key in PEM format without a passphrase; remove it to get a new one");
    return key;
}

/// Waits until no other program writes certificates there. Closing the result releases the lock.
File lock_folder(const std::filesystem::path& folder) {
    File lock = open_to_read(folder);
    if (::flock(::fileno(lock.get()), LOCK_EX) != 0) fail(folder, errno);
    return lock;
}

} // namespace

void write_certificates(const std::filesystem::path& folder, const std::vector<std::string>& hosts,
                        std::optional<int> days) {
    for (const std::string& host : hosts)
        if (const auto parsed = parse_endpoint(host, 1);
            !parsed || parsed->host != host || host.starts_with('.'))
            throw std::invalid_argument("'" + host + "': allowed is a host name or an IP address");

    std::filesystem::create_directories(folder);
    const File lock = lock_folder(folder);
    const Identity authority = read_or_create_authority(folder);
    for (const std::string& host : hosts) {
        std::filesystem::create_directories(folder / host);
        const Identity identity =
            make_host(authority, host, read_or_create_host_key(folder / host / "key.pem"), days);
        write_certificate(folder / host / "ca.pem", authority.certificate.get());
        write_certificate(folder / host / "cert.pem", identity.certificate.get());
    }
}

} // namespace bookstore::net
