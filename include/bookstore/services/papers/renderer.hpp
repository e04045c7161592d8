#pragma once

/// \file
/// Fills the Mustache templates of src/services/papers/templates with JSON, and with the texts of
/// src/services/papers/languages. docs/design/web.md describes both formats.

#include <map>

#include <boost/json/value.hpp>

#include <bookstore/shop/customer.hpp>

namespace bookstore::papers {

/// The texts of a language by their paths, such as "mails.greeting" or "papers.in_all.one".
using Texts = std::map<std::string, std::string, std::less<>>;
/// By the names of their files, such as "de".
const std::map<std::string, Texts, std::less<>>& languages();

/// The text at `path` in the language of `locale`, or else in English. Empty if neither has it.
std::string text_in(const std::string& locale, std::string_view path);
/// The customers' name for a delivery without a label. Only the usual names are translated.
std::string delivery_name(std::string name, const std::string& locale);

/// In the order of the country's post, without empty lines. The last one names the country in `locale`.
std::vector<std::string> address_lines(const shop::Address& address, const std::string& locale);

/// `name` is a template's file, such as "slip.html", and `locale` a BCP 47 tag. A text that its language
/// lacks is English. No value can add markup to HTML, or a line to plain text. Throws std::logic_error for an
/// unknown template, text or format.
std::string render(std::string_view name, const boost::json::value& values, const std::string& locale,
                   const std::string& time_zone);

} // namespace bookstore::papers
