#include <algorithm>

#include <boost/algorithm/string/replace.hpp>
#include <unicode/datefmt.h>
#include <unicode/numberformatter.h>
#include <unicode/timezone.h>

#include <bookstore/base/money.hpp>
#include <bookstore/base/text.hpp>
#include <bookstore/base/time_zone.hpp>
#include <bookstore/outside/notifications.hpp>

#include "outside/encodings.hpp"
#include "outside/letter_texts.hpp"

namespace bookstore::outside {
namespace {

/// Amounts, dates and countries as the shop's locale writes them.
class LocalFormats {
public:
    LocalFormats(const cluster::Config& config, std::string currency)
        : currency_(std::move(currency)), time_zone_(config.time_zone) {
        UErrorCode error = U_ZERO_ERROR;
        locale_ = icu::Locale::forLanguageTag(config.locale, error);
        if (U_FAILURE(error)) locale_ = icu::Locale::getEnglish();
    }

    const LetterTexts& texts() const {
        const std::string_view language = locale_.getLanguage();
        return language == "de" ? german_letters : language == "fr" ? french_letters : english_letters;
    }

    /// `amount` is in the smallest unit of ISO 4217. ICU has other numbers of decimals for some currencies.
    std::string money(std::int64_t amount) const {
        UErrorCode error = U_ZERO_ERROR;
        const int decimals = base::decimals_of(currency_);
        const auto formatted = icu::number::NumberFormatter::withLocale(locale_)
                                   .unit(icu::CurrencyUnit(icu::StringPiece(currency_), error))
                                   .scale(icu::number::Scale::powerOfTen(-decimals))
                                   .precision(icu::number::Precision::fixedFraction(decimals))
                                   .formatInt(amount, error);
        return utf8(formatted.toString(error));
    }

    std::string percent(const std::string& rate) const {
        UErrorCode error = U_ZERO_ERROR;
        const auto formatted = icu::number::NumberFormatter::withLocale(locale_)
                                   .unit(icu::MeasureUnit::getPercent())
                                   .formatDecimal(rate, error);
        return utf8(formatted.toString(error));
    }

    std::string date(base::WallTime time, icu::DateFormat::EStyle time_style = icu::DateFormat::kNone) const {
        const std::unique_ptr<icu::DateFormat> format(
            icu::DateFormat::createDateTimeInstance(icu::DateFormat::kLong, time_style, locale_));
        if (!format) return base::to_iso8601(time);
        format->setTimeZone(*icu::TimeZone::getGMT());
        const auto local = static_cast<std::int64_t>(base::local_time(time, time_zone_));
        icu::UnicodeString text;
        return utf8(format->format(static_cast<UDate>(local), text));
    }

    std::string country(const std::string& code) const {
        icu::UnicodeString name;
        return utf8(icu::Locale("", code.c_str()).getDisplayCountry(locale_, name));
    }

private:
    static std::string utf8(const icu::UnicodeString& text) {
        std::string out;
        return text.toUTF8String(out);
    }

    icu::Locale locale_;
    std::string currency_, time_zone_;
};

/// Writes one letter, in paragraphs. No value can start a line of its own.
class LetterWriter {
public:
    LetterWriter(const cluster::Config& config, const shop::Entry& entry)
        : config_(config),
          entry_(entry),
          formats_(config, currency_of(config, entry)),
          t_(formats_.texts()) {}

    Letter to_customer(const shop::OrderView& order, const shop::Customer& customer) {
        paragraph(t_.greeting, {customer.name});
        const auto needs_no_address = [&](const cluster::DeliveryOption& option) {
            return option.name == order.delivery && option.countries.empty();
        };
        const bool collected = std::ranges::any_of(config_.checkout.deliveries, needs_no_address);
        const shop::Address* address = customer.address && !collected ? &*customer.address : nullptr;
        if (entry_.type == shop::entry_type::order_placed)
            confirmation(order, customer.name, address);
        else if (entry_.type == shop::entry_type::order_shipped)
            shipment(order, address);
        else if (entry_.type == shop::entry_type::order_cancelled)
            cancellation(order);
        else
            refund(order);
        if (!config_.checkout.url.empty()) {
            paragraph(t_.order_link);
            line("{}/#/order/{}/{}", {config_.checkout.url, number_, http::percent_encode(order.key)});
        }
        signature();
        return std::move(letter_);
    }

    Letter to_staff(const std::optional<shop::OrderView>& order) {
        if (order && entry_.type == shop::entry_type::order_placed) {
            subject(t_.new_order_subject);
            paragraph(order->is_unpaid() ? t_.new_order_unpaid : t_.new_order_paid, {number_});
            bill(*order);
            paragraph(t_.labelled, {t_.delivery, order->delivery});
            return std::move(letter_);
        }
        if (entry_.type == shop::entry_type::refund_failed) {
            subject(t_.failed_refund_subject);
            paragraph(t_.failed_refund, {formats_.money(entry_.refund)});
        } else if (entry_.type == shop::entry_type::order_disputed) {
            subject(t_.dispute_subject);
            paragraph(t_.dispute);
        } else {
            subject(t_.stray_subject);
            paragraph(t_.stray, {formats_.money(entry_.total.value_or(entry_.refund))});
            line(entry_.type == shop::entry_type::payment_refunded ? t_.stray_refunded : t_.stray_waits);
        }
        letter_.body += '\n';
        labelled(t_.order, entry_.order == shop::OrderNumber{} ? "" : number_);
        labelled(t_.payment_id, entry_.payment_id);
        labelled(t_.status, entry_.dispute);
        return std::move(letter_);
    }

private:
    using Values = std::initializer_list<std::string_view>;

    static std::string currency_of(const cluster::Config& config, const shop::Entry& entry) {
        std::string code = entry.checkout ? entry.checkout->currency : entry.currency;
        for (char& c : code) // Stripe writes small letters
            if (c >= 'a' && c <= 'z') c = static_cast<char>(c - 'a' + 'A');
        return code.size() == 3 ? code : config.currency;
    }

    static std::string fill(std::string_view text, Values values) {
        std::string out;
        for (const std::string_view value : values) {
            const std::size_t place = text.find("{}");
            if (place == std::string_view::npos) break;
            out.append(text.substr(0, place)).append(to_one_line(value));
            text.remove_prefix(place + 2);
        }
        return out.append(text);
    }

    void subject(std::string_view text) { letter_.subject = fill(text, {number_}); }
    void line(std::string_view text, Values values = {}) { letter_.body += fill(text, values) + '\n'; }
    void paragraph(std::string_view text, Values values = {}) {
        if (!letter_.body.empty()) letter_.body += '\n';
        line(text, values);
    }
    void labelled(std::string_view label, std::string_view value) {
        if (!value.empty()) line(t_.labelled, {label, value});
    }
    void indented(const std::vector<std::string>& lines) {
        for (const std::string& text : lines)
            if (!text.empty()) line("  {}", {text});
    }
    void copies(std::int64_t quantity, const std::string& title) {
        line("  {} × {}", {std::to_string(quantity), title});
    }
    void books(const shop::OrderView& order) {
        for (const shop::OrderLine& sold : order.lines)
            copies(sold.quantity, sold.title);
    }

    void bill(const shop::OrderView& order) {
        letter_.body += '\n';
        for (const shop::OrderLine& sold : order.lines)
            labelled(std::to_string(sold.quantity) + " × " + sold.title,
                     formats_.money(sold.quantity * sold.cost));
        if (const std::int64_t shipping = order.shipping.value_or(0); shipping > 0)
            labelled(t_.shipping, formats_.money(shipping));
        paragraph(t_.labelled, {t_.total, formats_.money(order.total)});
        for (const shop::TaxPart& part : order.tax.value_or(std::vector<shop::TaxPart>{}))
            labelled(fill(t_.tax, {formats_.percent(part.rate)}), formats_.money(part.amount));
    }

    void confirmation(const shop::OrderView& order, const std::string& name, const shop::Address* address) {
        subject(t_.confirmation_subject);
        paragraph(t_.confirmation, {number_, formats_.date(order.at)});
        bill(order);
        if (!order.is_unpaid()) {
            paragraph(t_.paid);
        } else {
            const std::string total = formats_.money(order.total);
            if (order.pay_by)
                paragraph(t_.pay_by, {total, formats_.date(*order.pay_by, icu::DateFormat::kShort)});
            else
                paragraph(t_.still_to_pay, {total});
            ways_to_pay(address == nullptr);
        }
        paragraph(address == nullptr ? t_.collection : t_.delivery_to);
        if (address == nullptr) return indented(config_.checkout.pickup);
        const std::string& code = address->postal_code;
        const std::string place = address->state.empty() ? (code.empty() ? "" : code + " ") + address->city
                                                         : address->city + ", " + address->state + " " + code;
        indented({name, address->line1, address->line2, place, formats_.country(address->country)});
    }

    void ways_to_pay(bool on_collection) {
        const auto& bank_details = config_.checkout.bank_details;
        if (on_collection) line(t_.pay_on_collection);
        if (bank_details.empty()) {
            if (!on_collection) line(t_.pay_as_told);
            return;
        }
        line(on_collection ? t_.or_by_transfer : t_.pay_by_transfer);
        indented(bank_details);
        indented({fill(t_.reference, {number_})});
    }

    void shipment(const shop::OrderView& order, const shop::Address* address) {
        const bool handed_over = address == nullptr;
        subject(handed_over ? t_.hand_over_subject : t_.shipment_subject);
        paragraph(handed_over ? t_.hand_over : t_.shipment, {number_});
        books(order);
        if (!order.tracking.empty()) paragraph(t_.labelled, {t_.tracking, order.tracking});
        for (const cluster::DeliveryOption& option : config_.checkout.deliveries)
            if (option.name == order.delivery && !order.tracking.empty() && !option.tracking_url.empty() &&
                !handed_over && std::ranges::count(option.countries, address->country) > 0)
                line("{}", {boost::replace_all_copy(option.tracking_url, "{tracking}",
                                                    http::percent_encode(order.tracking))});
        if (!order.is_unpaid()) return;
        paragraph(t_.still_to_pay, {formats_.money(order.total)});
        ways_to_pay(false);
    }

    /// The staff's own reason is not meant for the customer.
    void cancellation(const shop::OrderView& order) {
        subject(t_.cancellation_subject);
        paragraph(entry_.reason == "unpaid" ? t_.cancellation_unpaid : t_.cancellation, {number_});
        books(order);
        if (order.is_unpaid()) paragraph(t_.nothing_to_pay);
        if (entry_.refund > 0) money_back(order);
    }

    void refund(const shop::OrderView& order) {
        subject(t_.refund_subject);
        paragraph(t_.refund_intro, {number_});
        if (!entry_.returned.empty()) paragraph(t_.returned);
        for (const shop::Line& returned : entry_.returned)
            for (const shop::OrderLine& sold : order.lines)
                if (sold.item == returned.item) copies(returned.quantity, sold.title);
        money_back(order);
    }

    void money_back(const shop::OrderView& order) {
        paragraph(t_.refund, {formats_.money(entry_.refund)});
        if (!order.payment_id.empty()) line(t_.refund_at_stripe);
    }

    void signature() {
        const cluster::CheckoutSettings& settings = config_.checkout;
        paragraph("-- ");
        if (settings.seller.empty()) line("{}", {config_.shop_name});
        for (const std::string& text : settings.seller)
            line("{}", {text});
        for (const std::string& contact : {settings.email, settings.phone})
            if (!contact.empty()) line("{}", {contact});
        labelled(t_.tax_number, settings.tax_number);
        labelled(t_.terms, settings.terms_url);
        labelled(t_.privacy, settings.privacy_url);
    }

    const cluster::Config& config_;
    const shop::Entry& entry_;
    const LocalFormats formats_;
    const LetterTexts& t_;
    const std::string number_ = std::to_string(number(entry_.order));
    Letter letter_;
};

} // namespace

bool may_concern_customer(const shop::Entry& entry) {
    using namespace shop::entry_type;
    if (entry.type == order_placed) return entry.checkout.has_value();
    if (entry.type == order_returned || entry.type == order_refunded) return entry.refund > 0;
    return entry.type == order_shipped || entry.type == order_cancelled;
}

bool concerns_staff(const shop::Entry& entry) {
    using namespace shop::entry_type;
    if (entry.type == order_placed) return entry.checkout.has_value();
    if (entry.type == payment_refunded) return entry.by.empty(); // the staff knows its own refunds
    return entry.type == payment_unmatched || entry.type == refund_failed || entry.type == order_disputed;
}

Letter letter_to_customer(const cluster::Config& config, const shop::Entry& entry,
                          const shop::OrderView& order, const shop::Customer& customer) {
    return LetterWriter(config, entry).to_customer(order, customer);
}

Letter letter_to_staff(const cluster::Config& config, const shop::Entry& entry,
                       const std::optional<shop::OrderView>& order) {
    return LetterWriter(config, entry).to_staff(order);
}

Letter letter_about_account(const cluster::Config& config, const std::string& refusal) {
    const LetterTexts texts = LocalFormats(config, config.currency).texts();
    return {std::string(texts.account_subject),
            std::string(texts.account) + "\n\n" + to_one_line(refusal) + "\n"};
}

} // namespace bookstore::outside
