#pragma once

/// \file
/// A client that browses the rendered pages, and one that changes the owner's pages and images. Each part of
/// a page must fit the journal at a time between the request and the answer.

#include "sim/shop/client.hpp"
#include "sim/shop/journal_checker.hpp"

namespace bookstore::shopsim {

class WindowClient : private Caller {
public:
    WindowClient(ClientContext& context, std::uint64_t number) : Caller(context, number) {}

    boost::asio::awaitable<void> run_visitor(const bool& stopped);
    /// Reloads lists and the page of one book, as others do at the same frontend.
    boost::asio::awaitable<void> run_fan(const bool& stopped);
    /// At most one client of a shop runs this.
    boost::asio::awaitable<void> run_owner(const bool& stopped);
    /// The claims refer to this client.
    void add_claims(const CheckedJournal& journal, std::vector<Claim>& claims);

private:
    using Texts = std::map<std::string, std::string>; ///< of the owner's pages, by name
    struct Answer {
        std::string request;
        verify::Instant call = 0, returned = 0;
        int status = 0; ///< 0: the outcome is unknown
        std::string body = {};
    };

    boost::asio::awaitable<void> view_book(HostId frontend, std::uint64_t item);
    boost::asio::awaitable<void> view_list(HostId frontend);
    boost::asio::awaitable<void> view_page(HostId frontend, std::string name);
    /// An empty `text` removes the page. Returns whether the outcome is known.
    boost::asio::awaitable<bool> change_page(std::string name, std::string text);
    boost::asio::awaitable<void> change_images();
    boost::asio::awaitable<void> view_image(HostId frontend, std::string file, bool must_exist);

    /// Repeats a change at any frontend, or sends once to `frontend`.
    boost::asio::awaitable<Answer> send(http::Request sent, std::optional<HostId> frontend = {});
    void claim(const Answer& answer, const std::string& shown, decltype(Claim::fits) fits);
    /// Empty if the page does not exist after `entry`.
    std::string text_at(std::uint64_t entry, const std::string& name) const;

    std::vector<Claim> claims_;
    std::map<std::uint64_t, Texts, std::greater<>> texts_; ///< by entry
    bool has_used_image_ = false;
    bool may_be_pruning_ = false; ///< a removal of images had no outcome
};

} // namespace bookstore::shopsim
