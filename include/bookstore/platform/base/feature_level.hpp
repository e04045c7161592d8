#pragma once

/// \file
/// The version of the messages between processes, of the commands in the log, and of the stored tables.
///
/// Code names a level by its number, and only this file says what the number brings. A type has
/// `feature_level = 11`, a field `optional_since(11)` or `.since = 11`, a route `.level = 11`, and a rule of
/// the catalog asks for `rules_level() >= 11`. docs/design/records.md has the recipes.

#include <cstdint>

namespace bookstore::base {

/// The highest feature level of this program. A group uses the highest level that all its members support, so
/// hosts can be upgraded one by one. docs/design/replication.md says what a higher level needs.
///   2: the catalog can be asked for its topics
///   3: the command KeyAge
///   4: the command HashKeys
///   5: the commands SellAtTotal and MatchQuotedKeys; purchases with an expected total
///   6: the journal
///   7: details of books, corrections, stock changes and imports
///   8: reservations, checkouts, changes to orders, personal data and followers
///   9: rosters: the numbers of replicas change while the shop runs
///  10 (release 0.2.0): the id of the shop, pauses after a jump in time, the outbox, accounts and invoices,
///      saved settings, staff, the history and undoing of imports, images, the owner's pages, pages of
///      authors, the sitemap, and more details and new ids of customers
///  11 (release 0.3.0): a counter of invoices for each year, packed orders, checkouts with one entry in each
///      log, adjustments, tax on top, SKUs and conditions, purposes of files, and orders that wait for books
///  12 (release 0.4.0): orders that wait again, corrected deliveries, refunds and adjustments that keep their
///      purpose, prepayments, undoing of steps, customers of refused checkouts, and the setting `withdrawal`
///  13 (release 0.5.0): sales at the counter, goods, vouchers, returns whose refund is owed, kept surpluses,
///      settled withdrawals, corrected tax classes, counts with a version, and orders to suppliers
///  14 (release 0.6.0): the shop's questions, embargoes of orders, adjustments with a refund, purchase
///      prices, returns to suppliers, tills, gift cards, discount codes, and the terms of schools
///  15 (release 0.7.0): held cards, the intent beside a card's code, remembered refusals of checkouts,
///      embargoes of plain purchases, further questions, the postings of a till's first closing,
///      elections as soon as the leader is suspected, line totals, free copies, returns that name their
///      delivery, and batches of gift cards
/// Levels from 11 on also change rules for older commands. Those rules begin with shop::SwitchRules.
inline constexpr std::uint64_t feature_level = 15;

/// The lowest level at which a group serves: that of the previous release. Data of lower levels still opens,
/// and its group rises to the floor as soon as a majority supports it.
inline constexpr std::uint64_t feature_floor = 14;

} // namespace bookstore::base
