#include "sim/shop/owner.hpp"

#include <boost/json/parse.hpp>

#include <bookstore/platform/net/loop.hpp>

#include "sim/shop/ledger.hpp"

namespace bookstore::shopsim {
namespace {

using boost::asio::awaitable;

constexpr sim::DurationRange owner_pause{base::milliseconds(10), base::milliseconds(400)};

/// The types of the entries about the employee up to `last`.
std::vector<std::string_view> career_of(const Ledger& ledger, const std::string& name, std::uint64_t last) {
    std::vector<std::string_view> types;
    for (const shop::Entry* entry : ledger.staff)
        if (number(entry->number) <= last && entry->staff->name == name) types.emplace_back(entry->type);
    return types;
}

/// A success needs its entry. Only faults that lose keys, entries or time excuse a refusal.
OwnerAnswer::Fits has_staff_entry(const Observations& seen, const std::string& name, std::string_view type) {
    return [&seen, name, type](const OwnerAnswer& answer, const Ledger& ledger, std::uint64_t entry) {
        if (std::ranges::count(career_of(ledger, name, entry), type) > 0 || seen.may_have_gap())
            return answer.status < 500;
        return answer.status / 100 == 4 && (seen.may_forget() || seen.clocks_jump || seen.day_passed);
    };
}

} // namespace

awaitable<void> Owner::note_follower(HostId replica) {
    http::Request sent;
    sent.verb = http::Verb::delete_; // POST has the same command, but also writes a file on a real thread
    sent.path = "/v1/backup-followed";
    const auto answer = co_await request(replica, std::move(sent));
    if (answer && answer->status != 204 && answer->status != 503)
        context_.fail("a note about the follower got " + std::to_string(answer->status));
}

awaitable<void> Owner::run(const bool& stopped) {
    while (!stopped) {
        co_await pause(owner_pause);
        // A checkout starts again after each change of the settings, and is slow on a narrow link.
        if (context_.scenario.lasting_fault == LastingFault::narrow_link)
            co_await pause({base::seconds(1), base::seconds(2)});
        if (const auto replica = maybe_replica(cluster::Role::order)) co_await note_follower(*replica);
        if (sim::one_in(context_.random, 3))
            co_await employ();
        else
            co_await save_settings();
    }
}

awaitable<void> Owner::save_settings() {
    // No change of the books' prices makes up for such a change of the postage.
    const std::string fresh = std::to_string((++keys_ * 2 + number_ % 2) * 10'000);
    const std::string patch =
        sim::one_in(context_.random, 3)
            ? R"({"notice":")" + fresh + R"("})"
            : R"({"deliveries":[{"name":"pickup","price":0,"countries":[]},{"name":"post","countries":["EU"],"price":)" +
                  fresh + "}]}";
    http::Request change = make_request(http::Verb::patch, "/v1/settings", {}, patch);
    const OwnerAnswer saved = co_await send(std::move(change));
    claim(saved, [sent = boost::json::parse(patch)](const OwnerAnswer& answer, const Ledger& ledger,
                                                    std::uint64_t entry) {
        const auto& member = *sent.as_object().begin();
        return answer.status == 200 && answer.body.at(member.key()) == member.value() &&
               answer.body.at("version").to_number<std::uint64_t>() <= ledger.settings_version(entry);
    });
    const std::function<awaitable<void>(HostId)> read = std::bind_front(&Owner::read_postage, this);
    co_await read_back(read);
    co_await read(random_frontend());
}

awaitable<void> Owner::read_postage(HostId frontend) {
    http::Request read = make_request(http::Verb::get, "/v1/shop");
    const OwnerAnswer shown = co_await send(std::move(read), frontend);
    claim(shown, [](const OwnerAnswer& answer, const Ledger& ledger, std::uint64_t entry) {
        return answer.status == 200 &&
               answer.body.at("checkout").at("deliveries").at(1).at("price") == ledger.postage(entry);
    });
}

awaitable<void> Owner::hire() {
    namespace type = shop::entry_type;
    const std::string name = name_ = "packer-" + std::to_string(number_) + "-" + std::to_string(++keys_);
    token_.clear();
    const bool by_mail = mail_ != nullptr && sim::one_in(context_.random, 2);
    const std::string email = name + "@staff.example";
    http::Request next = make_request(http::Verb::post, "/v1/staff", {},
                                      R"({"role":"staff","name":")" + name +
                                          (by_mail ? R"(","email":")" + email : "") + R"("})");
    const OwnerAnswer invited = co_await send(next);
    claim(invited, has_staff_entry(context_.seen, name, type::staff_invited));
    if (invited.status != 201) co_return;
    std::function<awaitable<void>(HostId)> read = [this, name](HostId at) { return list_staff(at, name); };
    co_await read_back(read);

    const std::string link(invited.body.at("link").as_string());
    std::string code;
    if (by_mail) code = co_await ask_for_link(email);
    if (code.empty()) code = link.substr(link.rfind('/') + 1);
    next = make_request(http::Verb::post, "/v1/sign-ins", {}, R"({"code":")" + code + R"("})");
    const OwnerAnswer signed_in = co_await send(next);
    claim(signed_in, has_staff_entry(context_.seen, name, type::staff_signed_in));
    if (signed_in.status == 201) token_ = signed_in.body.at("token").as_string();
}

awaitable<std::string> Owner::ask_for_link(std::string email) {
    http::Request next =
        make_request(http::Verb::post, "/v1/sign-in-links", {}, R"({"email":")" + email + R"("})");
    const OwnerAnswer asked = co_await send(next);
    if (asked.status != 0 && asked.status != 202)
        context_.fail("a request for a link got " + std::to_string(asked.status));
    co_await pause(owner_pause);
    const std::string code = mail_->code_for(email);
    if (code.empty()) co_return code;
    next = make_request(http::Verb::post, "/v1/sign-ins/preview", {}, R"({"code":")" + code + R"("})");
    const auto preview = [&](HostId frontend) -> awaitable<void> {
        const OwnerAnswer shown = co_await send(next, frontend);
        claim(shown,
              [&seen = context_.seen, name = name_](const OwnerAnswer& answer, const Ledger&, std::uint64_t) {
                  if (answer.status == 200) return answer.body.at("name").as_string() == name;
                  return seen.may_have_gap() || seen.may_forget() || seen.clocks_jump || seen.day_passed;
              });
    };
    co_await read_back(preview);
    co_return code;
}

awaitable<void> Owner::dismiss_during_pause(HostId frontend, base::TimePoint end) {
    http::Request next = make_request(http::Verb::delete_, "/v1/staff/" + name_);
    const OwnerAnswer left = co_await send(next);
    if (left.status != 204 || token_.empty()) co_return;
    Loop& loop = *context_.self->loop;
    co_await net::sleep_until(loop, loop.now() + (end - context_.schedule.now()));
    next = make_request(http::Verb::patch, "/v1/books/1", {}, R"({"cost":1})");
    next.headers.emplace_back("Authorization", "Bearer " + token_);
    const OwnerAnswer changed = co_await send(next, frontend);
    if (changed.status == 200) context_.fail("an employee has changed a price after being removed");
}

awaitable<void> Owner::employ() {
    namespace type = shop::entry_type;
    co_await hire();
    if (token_.empty()) co_return;
    const std::string name = name_, token = token_;
    const std::function<awaitable<void>(HostId)> read = [this, name, token](HostId at) {
        return try_token(at, name, token);
    };
    co_await read_back(read);
    co_await pause(owner_pause);

    const bool signs_out = sim::one_in(context_.random, 3);
    http::Request next =
        make_request(http::Verb::delete_, signs_out ? "/v1/sign-ins/current" : "/v1/staff/" + name);
    if (signs_out) next.headers.emplace_back("Authorization", "Bearer " + token);
    const OwnerAnswer left = co_await send(next);
    claim(left,
          has_staff_entry(context_.seen, name, signs_out ? type::staff_signed_out : type::staff_removed));
    co_await read_back(read);
    co_await read(random_frontend());
}

awaitable<void> Owner::list_staff(HostId frontend, std::string name) {
    http::Request read = make_request(http::Verb::get, "/v1/staff");
    const OwnerAnswer shown = co_await send(std::move(read), frontend);
    claim(shown, [&seen = context_.seen, name](const OwnerAnswer& answer, const Ledger& ledger,
                                               std::uint64_t entry) {
        const auto is_named = [&](const boost::json::value& one) {
            return one.at("name").as_string() == name;
        };
        return seen.may_have_gap() || std::ranges::none_of(answer.body.at("staff").as_array(), is_named) ==
                                          career_of(ledger, name, entry).empty();
    });
}

awaitable<void> Owner::try_token(HostId frontend, std::string name, std::string token) {
    http::Request read = make_request(http::Verb::get, "/v1/settings");
    read.headers.emplace_back("Authorization", "Bearer " + token);
    const OwnerAnswer shown = co_await send(std::move(read), frontend);
    if (shown.status == 403) succeeded_.emplace(frontend, SentRequest{}); // a refusal reads a removal back
    claim(shown, [&seen = context_.seen, name](const OwnerAnswer& answer, const Ledger& ledger,
                                               std::uint64_t entry) {
        auto types = career_of(ledger, name, entry);
        std::erase(types, shop::entry_type::staff_invited);
        const bool works = !types.empty() && types.back() == shop::entry_type::staff_signed_in;
        return seen.may_have_gap() || answer.status == (works ? 200 : 403);
    });
}

awaitable<OwnerAnswer> Owner::send(http::Request sent, std::optional<HostId> frontend) {
    OwnerAnswer answer{.request = std::string(to_string(sent.verb)) + " " + sent.path + " " + sent.body,
                       .call = now()};
    sent.headers.emplace_back("Idempotency-Key",
                              "owner-" + std::to_string(number_) + "-" + std::to_string(++keys_));
    const bool uses_file_token = !sent.header("Authorization") && !sent.path.starts_with("/v1/sign-in");
    for (unsigned attempts = 0; attempts < context_.scenario.attempts_max; ++attempts) {
        const HostId server = frontend ? *frontend : random_frontend();
        const auto response = co_await request(server, sent, uses_file_token);
        if (response && response->status != 503) {
            answer.returned = now();
            answer.status = response->status;
            if (!response->body.empty()) answer.body = boost::json::parse(response->body).as_object();
        }
        if (answer.status != 0 || frontend) break;
        co_await pause(retry_pause);
    }
    co_return answer;
}

void Owner::claim(OwnerAnswer answer, OwnerAnswer::Fits fits) {
    answer.fits = std::move(fits);
    if (answer.status != 0) context_.seen.owner_answers.push_back(std::move(answer));
}

} // namespace bookstore::shopsim
