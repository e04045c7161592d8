#include <algorithm>
#include <atomic>
#include <cstring>
#include <list>
#include <map>
#include <mutex>
#include <set>
#include <thread>

#include <boost/algorithm/string/case_conv.hpp>
#include <boost/algorithm/string/split.hpp>
#include <boost/algorithm/string/trim.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <curl/curl.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <bookstore/platform/base/text.hpp>
#include <bookstore/platform/http/router.hpp>
#include <bookstore/platform/net/endpoint.hpp>
#include <bookstore/platform/net/promise.hpp>
#include <bookstore/services/outside/network.hpp>

#include "services/outside/public_address.hpp"

namespace bookstore::outside {
namespace {

template <auto Free>
struct CurlDeleter {
    void operator()(auto* pointer) const { Free(pointer); }
};
using Sockets = std::set<curl_socket_t>;
using CurlList = std::unique_ptr<curl_slist, CurlDeleter<curl_slist_free_all>>;

/// Asks libcurl's own parser, so that the answer is about the host that it will connect to.
bool names_loopback(const std::string& url) {
    const std::unique_ptr<CURLU, CurlDeleter<curl_url_cleanup>> parsed(curl_url());
    char* host = nullptr;
    if (curl_url_set(parsed.get(), CURLUPART_URL, url.c_str(), 0) != CURLUE_OK ||
        curl_url_get(parsed.get(), CURLUPART_HOST, &host, 0) != CURLUE_OK)
        return false;
    const std::unique_ptr<char, CurlDeleter<curl_free>> owner(host);
    const auto endpoint = net::parse_endpoint(base::lower_ascii(host), 1);
    return endpoint && net::is_loopback(*endpoint);
}

/// What a mail server wants beyond the usual. A thread keeps this for as long as its mails succeed.
struct MailQuirks {
    std::string greeting = {}; ///< in place of the sender's domain
    bool second_login = false; ///< see CurlTransfer::choose_login()
};

/// Many servers refuse the greeting only when they see the sender or the recipient.
bool names_greeting(const std::string& refusal) {
    std::vector<std::string> words;
    boost::split(words, base::lower_ascii(refusal),
                 [](char c) { return std::string_view(" /:,()\r\n").find(c) != std::string_view::npos; });
    return std::ranges::any_of(words, [](const std::string& word) {
        return word == "helo" || word == "ehlo" || word == "impersonating" || word == "forged";
    });
}

/// Those of one thread.
struct MailConnections {
    Sockets sockets;          ///< that are open
    std::map<int, int> mails; ///< by local port
    MailQuirks quirks;
};

enum class CallStage : std::uint8_t {
    connecting,
    accepted,  ///< by TCP
    connected, ///< the request begins, or the mail server has greeted
};

/// One call. The loop prepares it; from then on it belongs to the thread of a TransferThread.
class CurlTransfer {
public:
    CurlTransfer(const std::string& url, const char* protocols, base::Duration time)
        : end_(std::chrono::steady_clock::now() + time) {
        if (!easy_) throw std::bad_alloc();
        set(CURLOPT_ERRORBUFFER, error_.data());
        set(CURLOPT_URL, url.c_str());
        set(CURLOPT_PROTOCOLS_STR, protocols);
        set(CURLOPT_SSLVERSION, long{CURL_SSLVERSION_TLSv1_2});
        set(CURLOPT_TIMEOUT_MS, std::max<long>(1, std::chrono::ceil<base::milliseconds>(time).count()));
        set(CURLOPT_NOSIGNAL, 1L);
        set(CURLOPT_QUICK_EXIT, 1L); // a name look-up that has timed out must not block the thread
        if (names_loopback(url)) set(CURLOPT_PROXY, ""); // whatever the environment says
        set(CURLOPT_WRITEFUNCTION, &CurlTransfer::on_body);
        set(CURLOPT_WRITEDATA, this);
        set(CURLOPT_NOPROGRESS, 0L);
        set(CURLOPT_XFERINFOFUNCTION, &CurlTransfer::on_progress);
        set(CURLOPT_XFERINFODATA, this);
        set(CURLOPT_PREREQFUNCTION, &CurlTransfer::on_request);
        set(CURLOPT_PREREQDATA, this);
    }
    CurlTransfer(const CurlTransfer&) = delete;
    CurlTransfer& operator=(const CurlTransfer&) = delete;

    void prepare(HttpCall request) {
        // With HTTP/2, all calls would share a dead connection, and a time-out would not close it.
        set(CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
        silence_ms_ = static_cast<int>(std::chrono::ceil<base::milliseconds>(request.connect_time).count());
        set(CURLOPT_CONNECTTIMEOUT_MS, long{silence_ms_});
        set(CURLOPT_SOCKOPTFUNCTION, &CurlTransfer::on_http_open);
        set(CURLOPT_SOCKOPTDATA, this);
        if (request.answer_bytes_max > 0) answer_bytes_max_ = request.answer_bytes_max;
        if (request.public_only) { // a proxy or a used connection would escape the check
            set(CURLOPT_PROXY, "");
            set(CURLOPT_FRESH_CONNECT, 1L);
            set(CURLOPT_OPENSOCKETFUNCTION, &CurlTransfer::open_if_public);
            set(CURLOPT_OPENSOCKETDATA, this);
        }
        append("Expect:");
        for (const auto& [name, value] : request.headers) {
            const std::string line = std::string(name).append(": ").append(value);
            if (line.find_first_of("\r\n") != std::string::npos) problem_ = "a header has a line break";
            append(line);
        }
        set(CURLOPT_HTTPHEADER, list_.get());
        set(CURLOPT_USERAGENT, "bookstored");
        if (request.verb != http::Verb::post) return;
        upload_ = std::move(request.body);
        set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(upload_.size()));
        set(CURLOPT_POSTFIELDS, upload_.data());
    }

    void prepare(const cluster::MailSettings& server, Mail mail) {
        is_mail_ = true;
        server_ = server;
        upload_end_ = std::chrono::steady_clock::now() + mail_upload_time;
        set(CURLOPT_SERVER_RESPONSE_TIMEOUT, 3'600L); // libcurl's own limit would end before the deadline
        if ((server.from + mail.to).find_first_of("\r\n<>") != std::string::npos)
            problem_ = "an address is not one mailbox";
        set(CURLOPT_USE_SSL, static_cast<long>(requires_tls(server) ? CURLUSESSL_ALL : CURLUSESSL_NONE));
        if (!server.ca_file.empty()) {
            set(CURLOPT_CAINFO, server.ca_file.c_str());
            set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
        }
        if (!server.user.empty()) {
            set(CURLOPT_USERNAME, server.user.c_str());
            set(CURLOPT_PASSWORD, server.password.c_str());
        }
        set(CURLOPT_MAIL_FROM, ("<" + server.from + ">").c_str());
        append("<" + mail.to + ">");
        set(CURLOPT_MAIL_RCPT, list_.get());
        upload_ = std::move(mail.message);
        set(CURLOPT_UPLOAD, 1L);
        set(CURLOPT_READFUNCTION, &CurlTransfer::on_upload);
        set(CURLOPT_READDATA, this);
        set(CURLOPT_HEADERFUNCTION, &CurlTransfer::on_smtp_line);
        set(CURLOPT_HEADERDATA, this);
    }

    CURL* handle() const { return easy_.get(); }
    /// Why it must not be started; empty: it may.
    const std::string& problem() const { return problem_; }
    /// For any thread.
    std::shared_ptr<const std::atomic<CallStage>> stage() const { return stage_; }
    /// The likely reason why a server accepts the connection and then does not greet.
    std::string hint() const {
        if (!is_mail_) return "";
        return is_smtps() ? "; for a port with STARTTLS, such as 587, write smtp:// in [mail] server"
                          : "; for a port that begins with TLS, such as 465, write smtps:// in [mail] server";
    }
    std::chrono::steady_clock::time_point began() const { return began_; }
    void abort_when(const std::atomic<bool>& stopping) { stopping_ = &stopping; }

    /// Takes no HTTP connection that is much older than `doubted_at`.
    void avoid_connections_before(std::chrono::steady_clock::time_point doubted_at) {
        const auto age = std::chrono::floor<base::seconds>(std::chrono::steady_clock::now() - doubted_at);
        if (!is_mail_) set(CURLOPT_MAXLIFETIME_CONN, std::max<long>(1, age.count()));
    }
    /// `connections` outlives the mail's connections.
    void begin_mail(MailConnections& connections) {
        if (!is_mail_) return;
        connections_ = &connections;
        may_reuse_ = !connections.sockets.empty();
        quirks_ = connections.quirks;
        choose_greeting();
        choose_login();
        set(CURLOPT_SOCKOPTFUNCTION, &CurlTransfer::on_open);
        set(CURLOPT_SOCKOPTDATA, &connections.sockets);
        set(CURLOPT_CLOSESOCKETFUNCTION, &CurlTransfer::on_close);
        set(CURLOPT_CLOSESOCKETDATA, &connections.sockets);
    }

    /// True if this mail has failed, the server surely has not taken it, and a new connection may do better;
    /// it is then ready for that. Servers limit the mails of a connection, and differ in their quirks.
    bool needs_new_connection(CURLcode code) {
        if (code == CURLE_OK || !is_mail_ || (uploaded_ > 0 && smtp_refusal_.empty())) return false;
        if (!is_on_used_connection() && !takes_quirk(code)) return false;
        uploaded_ = 0;
        set(CURLOPT_FORBID_REUSE, 0L);
        *stage_ = CallStage::connecting;
        may_reuse_ = refuses_greeting_ = false;
        connect_end_ = std::chrono::steady_clock::now() + connect_time;
        upload_end_ = std::chrono::steady_clock::now() + mail_upload_time;
        smtp_refusal_.clear();
        set(CURLOPT_FRESH_CONNECT, 1L);
        return true;
    }

    Reply finish(CURLcode code) {
        if (is_mail_) connections_->quirks = code == CURLE_OK ? quirks_ : MailQuirks();
        long status = 0;
        curl_easy_getinfo(handle(), CURLINFO_RESPONSE_CODE, &status);
        const std::string error = error_.front() != '\0' ? error_.data() : curl_easy_strerror(code);
        if (code != CURLE_OK && *stage_ != CallStage::connected) {
            if (has_private_address_)
                return {.problem = "the address is in a private network", .cannot_connect = true};
            const bool is_accepted = has_tcp_connection() || code == CURLE_SSL_CONNECT_ERROR;
            const char* late = is_accepted ? "no answer in time" : "cannot connect in time";
            return {.problem = (code == CURLE_ABORTED_BY_CALLBACK ? late : error) +
                               (is_accepted && code != CURLE_PEER_FAILED_VERIFICATION ? hint() : ""),
                    .cannot_connect = true};
        }
        if (is_mail_) return finish_mail(code, static_cast<int>(status), error);
        if (code != CURLE_OK) return {.problem = problem_.empty() ? error : problem_};
        curl_off_t wait_s = 0;
        curl_easy_getinfo(handle(), CURLINFO_RETRY_AFTER, &wait_s);
        char* location = nullptr;
        curl_easy_getinfo(handle(), CURLINFO_REDIRECT_URL, &location);
        return {.status = static_cast<int>(status),
                .body = std::move(body_),
                .retry_after = base::seconds(std::clamp<curl_off_t>(wait_s, 0, 86'400)),
                .location = location != nullptr ? location : ""};
    }

private:
    static constexpr std::size_t smtp_refusal_bytes_max = 2'048;
    static constexpr int mails_per_connection_max = 10; ///< Exim holds further ones for its next queue run
    static constexpr base::Duration mail_upload_time = base::seconds(60);
    static constexpr base::Duration used_connection_time = base::seconds(3); ///< until it takes the message
    /// libcurl's own limit would include the greeting, which mail servers may delay.
    static constexpr base::Duration connect_time = base::seconds(10);

    bool has_tcp_connection() const {
        curl_off_t connected_us = 0;
        curl_easy_getinfo(handle(), CURLINFO_CONNECT_TIME_T, &connected_us);
        return *stage_ != CallStage::connecting || connected_us > 0;
    }
    bool is_on_used_connection() const {
        long connects = 0;
        curl_easy_getinfo(easy_.get(), CURLINFO_NUM_CONNECTS, &connects);
        return is_mail_ && may_reuse_ && connects == 0;
    }

    bool is_smtps() const { return server_.server.starts_with("smtps:"); }
    bool is_encrypted() const { return is_smtps() || requires_tls(server_); }

    /// libcurl greets with the URL's path, or else with the host's short name, which strict servers refuse
    /// (RFC 5321, 2.3.5).
    void choose_greeting() {
        std::string name = server_.greeting.empty() ? quirks_.greeting : server_.greeting;
        if (name.empty()) name = server_.from.substr(server_.from.rfind('@') + 1);
        const std::string& url = server_.server;
        set(CURLOPT_URL, (url + (url.ends_with('/') ? "" : "/") + http::percent_encode(name)).c_str());
    }

    /// libcurl prefers mechanisms with a challenge, which many servers offer but cannot check. So with TLS
    /// they come second. On loopback they come first, and the second login needs STARTTLS: a server that
    /// offers a challenge never gets the password in plain text.
    void choose_login() {
        std::string options = is_encrypted() != quirks_.second_login ? "AUTH=PLAIN;AUTH=LOGIN" : "AUTH=*";
        if (!server_.login.empty())
            options = "AUTH=" + boost::to_upper_copy(server_.login, std::locale::classic());
        set(CURLOPT_LOGIN_OPTIONS, options.c_str());
        if (is_encrypted() || !quirks_.second_login) return;
        set(CURLOPT_USE_SSL, long{CURLUSESSL_ALL});
        // It is the server that gets the mails without TLS, so no certificate is needed.
        set(CURLOPT_SSL_VERIFYPEER, 0L);
        set(CURLOPT_SSL_VERIFYHOST, 0L);
    }

    /// False if no quirk is left that explains the failure.
    bool takes_quirk(CURLcode code) {
        if (refuses_greeting_ && server_.greeting.empty() && quirks_.greeting.empty()) {
            char* own = nullptr;
            curl_easy_getinfo(handle(), CURLINFO_LOCAL_IP, &own);
            const std::string address = own != nullptr && *own != '\0' ? own : "127.0.0.1";
            quirks_.greeting = (!address.contains(':') ? "[" : "[IPv6:") + address + "]";
            choose_greeting();
            return true;
        }
        const bool is_denied = code == CURLE_LOGIN_DENIED || code == CURLE_AUTH_ERROR;
        if (!is_denied || !offers_challenge_ || !server_.login.empty() || quirks_.second_login) return false;
        quirks_.second_login = true;
        choose_login();
        return true;
    }

    /// The server's own words stay out of `problem`, because they may name the customer.
    Reply finish_mail(CURLcode code, int status, const std::string& error) {
        if (code == CURLE_OK) return {.status = 250};
        if (refuses_greeting_)
            return {.status = static_cast<int>(base::parse_unsigned(smtp_refusal_.substr(0, 3)).value_or(0)),
                    .problem =
                        "the mail server refuses the greeting; set [mail] greeting to this host's name"};
        if (code == CURLE_USE_SSL_FAILED && !is_encrypted())
            return {.problem =
                        "the mail server refuses the login, and has no STARTTLS; check [mail] user and "
                        "password-file, or allow plain text with login = plain"};
        if ((code == CURLE_LOGIN_DENIED || code == CURLE_AUTH_ERROR) && status < 400)
            return {.problem = "the mail server offers no login that the shop can use; check [mail] login"};
        if (status < 400) return {.problem = code == CURLE_ABORTED_BY_CALLBACK ? "no answer in time" : error};
        const bool has_message = uploaded_ == upload_.size();
        return {.status = status,
                .body = error.starts_with("RCPT failed") ? boost::trim_copy(smtp_refusal_) : "",
                .problem = "the mail server answers " + std::to_string(status) +
                           (has_message ? " to the message" : " (" + error + ")"),
                .has_message = has_message};
    }

    void set(CURLoption option, auto value) {
        if (const CURLcode code = curl_easy_setopt(handle(), option, value); code != CURLE_OK)
            problem_ = curl_easy_strerror(code);
    }
    void append(const std::string& line) {
        curl_slist* longer = curl_slist_append(list_.get(), line.c_str());
        if (longer == nullptr) throw std::bad_alloc();
        if (!list_) list_.reset(longer);
    }

    static int on_request(void* transfer, char*, char*, int, int local_port) {
        auto& self = *static_cast<CurlTransfer*>(transfer);
        *self.stage_ = CallStage::connected;
        if (!self.is_mail_) return CURL_PREREQFUNC_OK;
        int& mails = self.connections_->mails[local_port];
        mails = self.is_on_used_connection() ? mails + 1 : 1;
        if (mails >= mails_per_connection_max) self.set(CURLOPT_FORBID_REUSE, 1L);
        return CURL_PREREQFUNC_OK;
    }
    /// The kernel ends a connection whose data nobody acknowledges. If that was a used one, libcurl repeats
    /// the request.
    static int on_http_open(void* transfer, curl_socket_t socket, curlsocktype) {
        auto& self = *static_cast<CurlTransfer*>(transfer);
        *self.stage_ = CallStage::connecting;
        ::setsockopt(socket, IPPROTO_TCP, TCP_USER_TIMEOUT, &self.silence_ms_, sizeof self.silence_ms_);
        return CURL_SOCKOPT_OK;
    }
    /// Sees each address of the name, so the name cannot change between the check and the connection.
    static curl_socket_t open_if_public(void* transfer, curlsocktype, curl_sockaddr* to) {
        boost::asio::ip::tcp::endpoint server;
        std::memcpy(server.data(), &to->addr, std::min<std::size_t>(to->addrlen, server.capacity()));
        if (is_public_address(server.address())) return ::socket(to->family, to->socktype, to->protocol);
        static_cast<CurlTransfer*>(transfer)->has_private_address_ = true;
        return CURL_SOCKET_BAD;
    }
    static int on_open(void* sockets, curl_socket_t socket, curlsocktype) {
        static_cast<Sockets*>(sockets)->insert(socket);
        return CURL_SOCKOPT_OK;
    }
    static int on_close(void* sockets, curl_socket_t socket) {
        static_cast<Sockets*>(sockets)->erase(socket);
        return ::close(socket);
    }
    static std::size_t on_body(char* data, std::size_t /*one*/, std::size_t size, void* transfer) {
        auto& self = *static_cast<CurlTransfer*>(transfer);
        if (self.body_.size() + size > self.answer_bytes_max_) {
            self.problem_ = "the answer is too long";
            return 0;
        }
        self.body_.append(data, size);
        return size;
    }
    static std::size_t on_upload(char* into, std::size_t size, std::size_t count, void* transfer) {
        auto& self = *static_cast<CurlTransfer*>(transfer);
        const std::size_t copied = self.upload_.copy(into, size * count, self.uploaded_);
        self.uploaded_ += copied;
        return copied;
    }
    static std::size_t on_smtp_line(char* data, std::size_t /*one*/, std::size_t size, void* transfer) {
        auto& self = *static_cast<CurlTransfer*>(transfer);
        const std::string_view line(data, size);
        *self.stage_ = CallStage::connected;
        const bool answers_greeting = std::exchange(self.greets_next_, line.starts_with("220 "));
        if (line.starts_with('4') || line.starts_with('5')) {
            self.smtp_refusal_ += line.substr(0, smtp_refusal_bytes_max - self.smtp_refusal_.size());
            if (answers_greeting ? line.starts_with('5')
                                 : self.uploaded_ == 0 && names_greeting(self.smtp_refusal_))
                self.refuses_greeting_ = true;
        } else if (line.starts_with("250")) {
            self.smtp_refusal_.clear();
            self.refuses_greeting_ = false;
            for (const char* mechanism : {"-MD5", " NTLM", " GSSAPI", " SCRAM-"})
                if (line.find("AUTH ") == 4 && line.contains(mechanism)) self.offers_challenge_ = true;
        }
        if (!self.smtp_refusal_.empty())
            self.set(CURLOPT_FORBID_REUSE, 1L); // it may refuse all further mails
        // The mail is taken. If libcurl now sends QUIT, a long wait for that answer would make it count as
        // lost.
        if (line.starts_with("250 ") && self.uploaded_ == self.upload_.size())
            self.end_ = std::chrono::steady_clock::now() + base::seconds(1);
        return size;
    }
    /// Also called every second while libcurl blocks at the end of a mail, where its time-out does not apply.
    static int on_progress(void* transfer, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
        const auto& self = *static_cast<CurlTransfer*>(transfer);
        const auto now = std::chrono::steady_clock::now();
        if (*self.stage_ == CallStage::connecting && self.has_tcp_connection())
            *self.stage_ = CallStage::accepted;
        if (self.is_mail_ && now > self.connect_end_ && *self.stage_ == CallStage::connecting) return 1;
        if (self.is_mail_ && self.uploaded_ < self.upload_.size() && now > self.upload_end_) return 1;
        const auto start = self.upload_end_ - mail_upload_time;
        if (self.uploaded_ == 0 && now > start + used_connection_time && self.is_on_used_connection())
            return 1;
        return *self.stopping_ || now > self.end_ + base::seconds(1) ? 1 : 0;
    }

    std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now(), end_, upload_end_;
    std::chrono::steady_clock::time_point connect_end_ = std::chrono::steady_clock::now() + connect_time;
    std::shared_ptr<std::atomic<CallStage>> stage_ = std::make_shared<std::atomic<CallStage>>();
    int silence_ms_ = 0;
    const std::atomic<bool>* stopping_ = nullptr;
    cluster::MailSettings server_;
    MailConnections* connections_ = nullptr;
    MailQuirks quirks_;
    bool is_mail_ = false, may_reuse_ = false, has_private_address_ = false;
    bool greets_next_ = false, refuses_greeting_ = false, offers_challenge_ = false;
    std::string upload_, body_, smtp_refusal_, problem_;
    std::size_t uploaded_ = 0, answer_bytes_max_ = Network::body_bytes_max;
    std::array<char, CURL_ERROR_SIZE> error_{};
    CurlList list_;                                                                ///< headers or recipients
    std::unique_ptr<CURL, CurlDeleter<curl_easy_cleanup>> easy_{curl_easy_init()}; ///< refers to the others
};

/// Runs transfers side by side on a thread of its own. Its public members are for the loop.
class TransferThread {
public:
    explicit TransferThread(base::Scheduler& scheduler) : scheduler_(scheduler) {
        static const CURLcode initialised = curl_global_init(CURL_GLOBAL_DEFAULT);
        if (initialised == CURLE_OK) multi_ = new_multi();
        if (!multi_) throw std::runtime_error("cannot initialise libcurl");
        thread_ = std::thread([this] { work(); });
    }
    TransferThread(const TransferThread&) = delete;
    TransferThread& operator=(const TransferThread&) = delete;
    /// Pending callers are destroyed without being resumed.
    ~TransferThread() {
        stop();
        thread_.join();
    }

    void stop() {
        stopping_ = true;
        const std::scoped_lock lock(mutex_);
        curl_multi_wakeup(multi_.get());
    }
    std::size_t pending() const { return callers_->size(); }

    boost::asio::awaitable<Reply> run(std::unique_ptr<CurlTransfer> transfer, base::TimePoint deadline) {
        net::Promise<Reply> reply;
        if (!transfer->problem().empty())
            reply.set({.problem = transfer->problem()});
        else if (scheduler_.now() >= deadline)
            reply.set({.problem = "no time is left for the call"});
        else if (callers_->size() >= calls_max)
            reply.set({.problem = "too many calls are pending"});
        else
            submit(std::move(transfer), reply, deadline);
        co_return co_await std::move(reply).wait();
    }

private:
    using Multi = std::unique_ptr<CURLM, CurlDeleter<curl_multi_cleanup>>;

    static constexpr long idle_connections_max = 32;
    static constexpr base::Duration usual_answer_time = base::seconds(1);
    static constexpr base::Duration mail_idle_time =
        base::milliseconds(900); ///< then its connection is closed

    static Multi new_multi() {
        Multi multi(curl_multi_init());
        if (multi) curl_multi_setopt(multi.get(), CURLMOPT_MAXCONNECTS, idle_connections_max);
        return multi;
    }

    struct Job {
        std::uint64_t id = 0;
        std::unique_ptr<CurlTransfer> transfer;
    };
    struct Caller {
        net::Promise<Reply> reply;
        std::unique_ptr<base::Timer> deadline;
    };
    using Callers = std::map<std::uint64_t, Caller>;

    void submit(std::unique_ptr<CurlTransfer> transfer, const net::Promise<Reply>& reply,
                base::TimePoint deadline) {
        auto timer = scheduler_.at(deadline, [reply, stage = transfer->stage(), hint = transfer->hint()] {
            reply.set({.problem = "no answer in time" + (*stage == CallStage::accepted ? hint : ""),
                       .cannot_connect = *stage != CallStage::connected});
        });
        callers_->emplace(++last_id_, Caller{reply, std::move(timer)});
        transfer->abort_when(stopping_);
        const std::scoped_lock lock(mutex_);
        submitted_.push_back({last_id_, std::move(transfer)});
        curl_multi_wakeup(multi_.get());
    }

    // The rest runs on the thread.

    void work() {
        std::map<CURL*, Job> running;
        std::chrono::steady_clock::time_point idle_at, doubted_at = std::chrono::steady_clock::now();
        while (!stopping_) {
            // A call that waits may have a dead connection, and then the idle ones are dead, too.
            const auto now = std::chrono::steady_clock::now();
            for (const auto& [handle, job] : running)
                if (now - job.transfer->began() > usual_answer_time) doubted_at = now;
            for (Job& job : take_submitted()) {
                job.transfer->avoid_connections_before(doubted_at);
                job.transfer->begin_mail(mail_);
                add(std::move(job), running);
            }
            int count = 0;
            curl_multi_perform(multi_.get(), &count);
            while (const CURLMsg* message = curl_multi_info_read(multi_.get(), &count)) {
                const CURLcode code = message->data.result;
                auto done = running.extract(message->easy_handle);
                curl_multi_remove_handle(multi_.get(), done.key());
                if (done.mapped().transfer->needs_new_connection(code))
                    add(std::move(done.mapped()), running);
                else
                    answer(done.mapped().id, done.mapped().transfer->finish(code));
                idle_at = std::chrono::steady_clock::now() + mail_idle_time;
            }
            if (running.empty() && !mail_.sockets.empty() && std::chrono::steady_clock::now() >= idle_at) {
                close_mail_connections();
                continue; // the former handle may have got a wake-up
            }
            const bool waits = running.empty() && mail_.sockets.empty();
            if (!stopping_) curl_multi_poll(multi_.get(), nullptr, 0, waits ? 60'000 : 1'000, nullptr);
        }
        for (const auto& [handle, job] : running)
            curl_multi_remove_handle(multi_.get(), handle);
        close_mail_connections();
    }

    void add(Job job, std::map<CURL*, Job>& running) {
        CURL* handle = job.transfer->handle();
        if (const CURLMcode code = curl_multi_add_handle(multi_.get(), handle); code != CURLM_OK)
            answer(job.id, {.problem = curl_multi_strerror(code)});
        else
            running.emplace(handle, std::move(job));
    }

    /// Only a new handle closes them. libcurl sends QUIT, and its wait for the answer cannot be interrupted,
    /// so the sockets stop receiving first.
    void close_mail_connections() {
        for (const curl_socket_t socket : mail_.sockets)
            ::shutdown(socket, SHUT_RD);
        mail_.mails.clear();
        Multi former = new_multi();
        const std::scoped_lock lock(mutex_);
        if (former) multi_.swap(former);
    }

    std::vector<Job> take_submitted() {
        const std::scoped_lock lock(mutex_);
        return std::exchange(submitted_, {});
    }

    void answer(std::uint64_t id, Reply reply) {
        scheduler_.post([weak = std::weak_ptr(callers_), id, reply = std::move(reply)]() mutable {
            if (const auto callers = weak.lock()) callers->extract(id).mapped().reply.set(std::move(reply));
        });
    }

    base::Scheduler& scheduler_;
    const std::shared_ptr<Callers> callers_ = std::make_shared<Callers>(); ///< only the loop looks inside
    std::uint64_t last_id_ = 0;
    MailConnections mail_;
    Multi multi_;
    std::mutex mutex_; ///< for `submitted_`, and to replace or wake `multi_`
    std::vector<Job> submitted_;
    std::atomic<bool> stopping_ = false;
    std::thread thread_;
};

/// libcurl blocks until the server has confirmed a mail. That must not delay payments or other mails, hence
/// the threads.
class CurlNetwork final : public Network {
public:
    explicit CurlNetwork(base::Scheduler& scheduler) : scheduler_(scheduler) {}
    ~CurlNetwork() override {
        for (TransferThread& thread : smtp_) // each may take a second to notice
            thread.stop();
    }

    boost::asio::awaitable<Reply> call(HttpCall request, base::TimePoint deadline) override {
        if (!http_) http_.emplace(scheduler_);
        auto transfer =
            std::make_unique<CurlTransfer>(request.url, "http,https", deadline - scheduler_.now());
        transfer->prepare(std::move(request));
        return http_->run(std::move(transfer), deadline);
    }

    boost::asio::awaitable<Reply> send(cluster::MailSettings server, Mail mail,
                                       base::TimePoint deadline) override {
        auto thread = std::ranges::min_element(smtp_, {}, &TransferThread::pending);
        if (smtp_.empty() || (thread->pending() > 0 && smtp_.size() < mails_at_once_max))
            thread = smtp_.emplace(smtp_.end(), scheduler_);
        auto transfer =
            std::make_unique<CurlTransfer>(server.server, "smtp,smtps", deadline - scheduler_.now());
        transfer->prepare(server, std::move(mail));
        co_return co_await thread->run(std::move(transfer), deadline);
    }

private:
    base::Scheduler& scheduler_;
    std::optional<TransferThread> http_;
    std::list<TransferThread> smtp_;
};

} // namespace

bool requires_tls(const cluster::MailSettings& settings) {
    return !settings.ca_file.empty() || !names_loopback(settings.server);
}

std::unique_ptr<Network> make_curl_network(base::Scheduler& scheduler) {
    return std::make_unique<CurlNetwork>(scheduler);
}

} // namespace bookstore::outside
