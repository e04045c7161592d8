#pragma once
/// \file
/// Shared by the commands that keep the catalogue: names of books, changes with a key, and progress.
/// Loop thread only.
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <ostream>
#include <string>
#include <string_view>
#include <vector>

#include <bookstore/protocol/supply.hpp>
#include <bookstore/shop/outcomes.hpp>

#include "bookstorectl/shop_api.hpp"

namespace bookstore::ctl {

extern const Command set_command, unlist_command, count_command, export_command, images_command,
    reorder_command, stock_command, margins_command, supplier_return_command;

/// Returns the URL of the image. Throws CommandFailed.
boost::asio::awaitable<std::string> upload_image(ShopClient& shop, std::string bytes);

/// Previews the file, and saves it unless --dry-run is given. Throws UsageError and CommandFailed.
boost::asio::awaitable<int> import_file(Context& context, std::string file, shop::Purpose purpose);

/// The copies that a delivery has left in the shop's stock, after its corrections and undoings.
struct BookedDelivery {
    shop::EntryNumber id{};
    std::int64_t entries = 0; ///< of the journal, that `copies` sums up
    std::map<ItemId, std::int64_t> copies = {};
};
/// `id` may be that of a correction. Throws CommandFailed.
boost::asio::awaitable<BookedDelivery> read_delivery(Context& context, shop::EntryNumber id);

/// One line for each order that gets or loses copies of `books`, with its customer if the shop tells the
/// name.
boost::asio::awaitable<std::string> show_moved_copies(Context& context, std::vector<shop::PutAside> put_aside,
                                                      std::vector<shop::PutAside> taken,
                                                      const std::vector<Book>& books);

/// Sends a change under --key, or under a random key. Throws CommandFailed unless the status is 2xx;
/// OutcomeUnknown names the key.
boost::asio::awaitable<http::Response> send_with_key(Context& context, http::ClientRequest request);

/// The books above `after`, by id: those to reorder, or with `last`, all books at least up to that one.
/// Throws CommandFailed.
boost::asio::awaitable<roles::ReorderPage> fetch_supplies(ShopClient& shop, ItemId after,
                                                          std::optional<ItemId> last);

/// The books with this ISBN, or else with this SKU; unlisted ones too. Throws CommandFailed.
boost::asio::awaitable<std::vector<Book>> find_by_code(ShopClient& shop, std::string code);

/// The book that an argument names: by its number, its ISBN or its SKU. Digits that could be a barcode are a
/// number if such a book exists. A SKU of fewer digits follows "sku:". Throws UsageError and CommandFailed.
boost::asio::awaitable<ItemId> find_item(ShopClient& shop, std::string argument);

/// "3", "3x2", or the same with an ISBN or a SKU. Throws UsageError and CommandFailed.
boost::asio::awaitable<Line> find_line(ShopClient& shop, std::string text);

/// "1 book", "2 books"
std::string quantity_of(std::uint64_t number, std::string_view one, std::string_view many);

/// Shows how far a long command is. `out` outlives it.
class Progress {
public:
    static constexpr base::Duration period_in_place = base::milliseconds(200);
    static constexpr base::Duration period_of_lines = base::seconds(5);

    /// `in_place`: `out` is a terminal, and each report replaces the last one. Otherwise each is a line.
    Progress(std::ostream& out, bool in_place, base::TimePoint now)
        : out_(out), in_place_(in_place), shown_(now) {}
    /// Erases the report on a terminal.
    ~Progress();
    Progress(const Progress&) = delete;
    Progress& operator=(const Progress&) = delete;

    /// Does nothing until a period has passed. `what`: "rows read". `total` 0: unknown.
    void show(base::TimePoint now, std::string_view what, std::uint64_t done, std::uint64_t total = 0);

private:
    std::ostream& out_;
    bool in_place_;
    bool visible_ = false;
    base::TimePoint shown_;
};

/// Parses a book's price, such as "12.50". Throws UsageError, whose message begins with `name`.
std::int64_t parse_book_price(const std::string& name, const std::string& text, int decimals);

} // namespace bookstore::ctl
