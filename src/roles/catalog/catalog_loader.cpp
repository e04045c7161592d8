#include "roles/catalog/catalog_loader.hpp"

#include <algorithm>
#include <stdexcept>

#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/base/money.hpp>
#include <bookstore/shop/book.hpp>

namespace bookstore::roles::catalog {
namespace {

constexpr std::size_t part_bytes_max = 256u << 10;

/// About the book's size in a command. Leaders of all versions must cut a file into the same parts.
std::size_t bytes_of(const shop::Book& book) {
    std::size_t bytes = 40; // for numbers and lengths
    const auto add = [&](const std::string& text) { bytes += text.size(); };
    record::walk(book, add);
    return bytes;
}

[[noreturn]] void reject(const std::string& file, const std::string& problem) {
    throw std::runtime_error(file + ": " + problem);
}

shop::CatalogFile open_rows(const std::filesystem::path& file, std::string_view currency) {
    // Every replica that leads before the shop is open reads the file.
    if (std::filesystem::exists(file) && !std::filesystem::is_directory(file) &&
        !std::filesystem::is_regular_file(file))
        reject(file, "is no regular file, and cannot be read twice; write its contents to one");
    shop::CatalogFileOptions options;
    options.first_id = 1;
    options.decimals = base::decimals_of(currency);
    options.currency = currency;
    options.waiting_bytes_max = 0; // a part must not take long to read
    try {
        return {shop::open_file(file), options};
    } catch (const shop::CatalogFileError& e) {
        reject(file, e.what());
    }
}

/// With a misspelt "id" column every book would get another number.
void require_known_columns(const std::string& file, const shop::CatalogFile& rows) {
    if (!rows.ignored_columns().empty())
        reject(file, "there is a column '" + rows.ignored_columns().front() + "'; allowed are " +
                         shop::allowed_columns() + ". `bookstorectl import` takes files with others");
}

} // namespace

CatalogLoader::CatalogLoader(const std::filesystem::path& file, std::string_view currency, bool start_empty)
    : file_(file) {
    if (!file_.empty()) {
        rows_.emplace(open_rows(file, currency));
    } else if (!start_empty) {
        defaults_ = shop::default_catalog();
        std::reverse(defaults_.begin(), defaults_.end());
    }
}

std::optional<shop::LoadCatalog> CatalogLoader::next() {
    if (finished_) return std::nullopt;
    if (number_ == 0) {
        ahead_ = read_book();
        if (!ahead_ && rows_) reject(file_, "there is no book in it");
    }
    shop::LoadCatalog part;
    part.part = number_++;
    for (std::size_t bytes = 0; ahead_ && bytes + bytes_of(*ahead_) <= part_bytes_max; ahead_ = read_book()) {
        bytes += bytes_of(*ahead_);
        part.books.push_back(std::move(*ahead_));
    }
    part.last = part.waits_for_order_number = finished_ = !ahead_;
    if (finished_ && rows_)
        for (const std::string& note : rows_->notes())
            base::log::info("read the catalogue file", {{"file", file_}, {"note", note}});
    return part;
}

std::optional<shop::Book> CatalogLoader::read_book() {
    if (!defaults_.empty()) {
        shop::Book book = std::move(defaults_.back());
        defaults_.pop_back();
        return book;
    }
    if (!rows_) return std::nullopt;
    std::optional<shop::BookRow> row;
    try {
        row = rows_->next();
    } catch (const shop::CatalogFileError& e) {
        reject(file_, e.what());
    }
    require_known_columns(file_, *rows_);
    if (!row) return std::nullopt;
    if (!row->problems.empty())
        reject(file_, to_string(row->problems.front()) +
                          "; `bookstorectl import --dry-run --first-id=1 FILE` lists all problems");
    const shop::Book& book = row->book;
    using enum shop::TakenCodes::Clash;
    if (const auto clash = codes_.take(book, 0); clash != none)
        reject(file_, "line " + std::to_string(row->line) + ": an earlier book has the " +
                          (clash == sku ? "SKU " + book.sku : "ISBN " + book.isbn) + ", too; remove one" +
                          (clash == edition ? ", or give them different variants" : ""));
    return std::move(row->book);
}

void check_catalog_file(const std::filesystem::path& file, std::string_view currency) {
    CatalogLoader loader(file, currency);
    while (loader.next()) {
    }
}

} // namespace bookstore::roles::catalog
