#include "import/values/html_text.hpp"

#include <algorithm>
#include <charconv>
#include <unordered_map>
#include <utility>

#include <unicode/unistr.h>

#include "import/cells.hpp"

namespace bookstore::shop::files {
namespace {

/// The entities of HTML 4, then further letters and signs of ISO 8879, which ONIX 2.1 uses.
/// A number is the code point of the name after it; further names count on.
constexpr std::string_view entity_names =
    "34 quot 38 amp apos 60 lt 62 gt 160 nbsp iexcl cent pound curren yen brvbar sect uml copy ordf laquo "
    "not shy reg macr deg plusmn sup2 sup3 acute micro para middot cedil sup1 ordm raquo frac14 frac12 "
    "frac34 iquest Agrave Aacute Acirc Atilde Auml Aring AElig Ccedil Egrave Eacute Ecirc Euml Igrave "
    "Iacute Icirc Iuml ETH Ntilde Ograve Oacute Ocirc Otilde Ouml times Oslash Ugrave Uacute Ucirc Uuml "
    "Yacute THORN szlig agrave aacute acirc atilde auml aring aelig ccedil egrave eacute ecirc euml igrave "
    "iacute icirc iuml eth ntilde ograve oacute ocirc otilde ouml divide oslash ugrave uacute ucirc uuml "
    "yacute thorn yuml 338 OElig oelig 352 Scaron scaron 376 Yuml 402 fnof 710 circ 732 tilde 913 Alpha "
    "Beta Gamma Delta Epsilon Zeta Eta Theta Iota Kappa Lambda Mu Nu Xi Omicron Pi Rho 931 Sigma Tau "
    "Upsilon Phi Chi Psi Omega 945 alpha beta gamma delta epsilon zeta eta theta iota kappa lambda mu nu xi "
    "omicron pi rho sigmaf sigma tau upsilon phi chi psi omega 977 thetasym upsih 982 piv 8194 ensp emsp "
    "8201 thinsp 8204 zwnj zwj lrm rlm 8211 ndash mdash 8216 lsquo rsquo sbquo 8220 ldquo rdquo bdquo 8224 "
    "dagger Dagger bull 8230 hellip 8240 permil 8242 prime Prime 8249 lsaquo rsaquo 8254 oline 8260 frasl "
    "8364 euro 8465 image 8472 weierp 8476 real 8482 trade 8501 alefsym 8592 larr uarr rarr darr harr 8629 "
    "crarr 8656 lArr uArr rArr dArr hArr 8704 forall 8706 part exist 8709 empty 8711 nabla isin notin 8715 "
    "ni 8719 prod 8721 sum minus 8727 lowast 8730 radic 8733 prop infin 8736 ang 8743 and or cap cup int "
    "8756 there4 8764 sim 8773 cong 8776 asymp 8800 ne equiv 8804 le ge 8834 sub sup nsub 8838 sube supe "
    "8853 oplus 8855 otimes 8869 perp 8901 sdot 8968 lceil rceil lfloor rfloor 9001 lang rang 9674 loz 9824 "
    "spades 9827 clubs 9829 hearts diams "
    "33 excl 35 num dollar percnt 40 lpar rpar ast plus comma 46 period sol 58 colon semi 61 equals 63 "
    "quest commat 91 lsqb bsol rsqb 95 lowbar grave 123 lcub verbar rcub 189 half 256 Amacr amacr Abreve "
    "abreve Aogon aogon Cacute cacute Ccirc ccirc Cdot cdot Ccaron ccaron Dcaron dcaron Dstrok dstrok "
    "Emacr emacr 278 Edot edot Eogon eogon Ecaron ecaron Gcirc gcirc Gbreve gbreve Gdot gdot Gcedil 292 "
    "Hcirc hcirc Hstrok hstrok Itilde itilde Imacr imacr 302 Iogon iogon Idot imath 305 inodot IJlig "
    "ijlig Jcirc jcirc Kcedil kcedil kgreen Lacute lacute Lcedil lcedil Lcaron lcaron Lmidot lmidot "
    "Lstrok lstrok Nacute nacute Ncedil ncedil Ncaron ncaron napos ENG eng Omacr omacr 336 Odblac odblac "
    "340 Racute racute Rcedil rcedil Rcaron rcaron Sacute sacute Scirc scirc Scedil scedil 354 Tcedil "
    "tcedil Tcaron tcaron Tstrok tstrok Utilde utilde Umacr umacr Ubreve ubreve Uring uring Udblac udblac "
    "Uogon uogon Wcirc wcirc Ycirc ycirc 377 Zacute zacute Zdot zdot Zcaron zcaron 711 caron 728 breve "
    "dot ring ogon 733 dblac 1025 IOcy DJcy GJcy Jukcy DScy Iukcy YIcy Jsercy LJcy NJcy TSHcy KJcy 1038 "
    "Ubrcy DZcy Acy Bcy Vcy Gcy Dcy IEcy ZHcy Zcy Icy Jcy Kcy Lcy Mcy Ncy Ocy Pcy Rcy Scy Tcy Ucy Fcy "
    "KHcy TScy CHcy SHcy SHCHcy HARDcy Ycy SOFTcy Ecy YUcy YAcy acy bcy vcy gcy dcy iecy zhcy zcy icy jcy "
    "kcy lcy mcy ncy ocy pcy rcy scy tcy ucy fcy khcy tscy chcy shcy shchcy hardcy ycy softcy ecy yucy "
    "yacy 1105 iocy djcy gjcy jukcy dscy iukcy yicy jsercy ljcy njcy tshcy kjcy 1118 ubrcy dzcy 8199 "
    "numsp puncsp 8202 hairsp 8208 dash 8208 hyphen 8213 horbar 8218 lsquor 8222 ldquor 8229 nldr mldr "
    "8470 numero copysr 8531 frac13 frac23 8539 frac18 frac38 frac58 frac78 9733 starf star 9837 flat "
    "natur sharp 10003 check 64256 fflig filig fllig ffilig ffllig";

const std::unordered_map<std::string_view, UChar32>& entity_code_points() {
    static const auto table = [] {
        std::unordered_map<std::string_view, UChar32> code_points;
        UChar32 next = 0;
        for (const std::string_view word : split(entity_names, " ")) {
            if (is_digit(word.front()))
                next = std::stoi(std::string(word));
            else
                code_points.emplace(word, next++);
        }
        return code_points;
    }();
    return table;
}

/// The name of the tag at the beginning of `html`, in lower case. Empty for text such as "<3" or "<Dune>".
std::string tag_name(std::string_view html) {
    html.remove_prefix(html.starts_with("</") ? 2 : 1);
    const auto end = std::ranges::find_if_not(html, [](char c) { return is_ascii_letter(c) || is_digit(c); });
    const std::string_view name(html.begin(), end);
    if (name.empty() || is_digit(name.front()) || end == html.end()) return {};
    if (std::string_view(" \t\r\n/>:").find(*end) == std::string_view::npos) return {};
    std::string lower = lower_ascii(name);
    const bool has_one_case = lower == name || std::ranges::none_of(name, [](char c) { return c >= 'a'; });
    return has_one_case ? lower : "";
}

/// Collects words, with at most one blank or two line ends between them.
class PlainText {
public:
    void add(std::string_view part) {
        if (!text_.empty()) text_ += line_ends_ > 0 ? std::string(line_ends_, '\n') : blank_ ? " " : "";
        text_ += bullet_ ? "- " : "";
        text_ += part;
        line_ends_ = 0;
        blank_ = bullet_ = false;
    }
    void blank() { blank_ = true; }
    void line_end() { line_ends_ = std::min<std::size_t>(line_ends_ + 1, 2); }

    void tag(const std::string& name, bool closing) {
        if (name == "br") line_end();
        if (is_among(name, "td th")) blank();
        if (is_among(name, "li tr dt dd")) line_ends_ = std::max<std::size_t>(line_ends_, 1);
        if (is_among(name, "p div ul ol dl table blockquote pre hr h1 h2 h3 h4 h5 h6")) line_ends_ = 2;
        if (name == "li") bullet_ = !closing;
    }

    std::string take() { return std::move(text_); }

private:
    std::string text_;
    std::size_t line_ends_ = 0;
    bool blank_ = false, bullet_ = false;
};

/// Handles the tag or comment at `at`, and returns the place after it. Returns `at` if there is none. `lower`
/// is `html` in lower case, and has a '>' after `at`.
std::size_t skip_markup(std::string_view html, std::string_view lower, std::size_t at, PlainText& text) {
    const auto after = [&](std::string_view end) {
        const std::size_t found = lower.find(end, at);
        return found == std::string_view::npos ? html.size() : found + end.size();
    };
    const std::string_view rest = html.substr(at);
    if (rest.starts_with("<!--")) return after("-->");
    const std::string name = tag_name(rest);
    if (name.empty()) return at;
    const bool closing = rest.starts_with("</");
    if (!closing && is_among(name, "script style")) return after("</" + name + ">");
    text.tag(name, closing);
    return after(">");
}

} // namespace

std::string html_entity(std::string_view name) {
    UChar32 c = 0;
    if (name.starts_with('#')) {
        const bool hex = name.starts_with("#x") || name.starts_with("#X");
        name.remove_prefix(hex ? 2 : 1);
        const char* end = name.data() + name.size();
        if (std::from_chars(name.data(), name.data() + name.size(), c, hex ? 16 : 10).ptr != end) return {};
    } else if (const auto found = entity_code_points().find(name); found != entity_code_points().end()) {
        c = found->second;
    }
    std::string text;
    const char byte = static_cast<char>(c);
    if (c >= 0x80 && c < 0xa0) // browsers read these numbers as Windows does
        icu::UnicodeString(&byte, 1, "windows-1252").toUTF8String(text);
    else if (c > 0)
        icu::UnicodeString(c).toUTF8String(text);
    return text;
}

std::string html_to_text(std::string_view marked_up) {
    const std::string spaced = replaced(marked_up, "\u00a0", " ");
    const std::string_view html = spaced;
    constexpr std::size_t entity_bytes_max = 12;
    const std::string lower = lower_ascii(html);
    const bool keeps_lines = !has_any_part(lower, "</p> <p> <br <li");
    const std::size_t markup_end = html.rfind('>') + 1;
    PlainText text;
    for (std::size_t at = 0; at < html.size();) {
        if (html[at] == '<' && at < markup_end) {
            const std::size_t before = std::exchange(at, skip_markup(html, lower, at, text));
            if (at != before) continue;
        }
        const std::size_t length =
            html[at] == '&' ? html.substr(at, entity_bytes_max).find(';') : std::string_view::npos;
        const std::string entity =
            length == std::string_view::npos ? "" : html_entity(html.substr(at + 1, length - 1));
        const std::string_view part = entity.empty() ? html.substr(at, 1) : entity;
        at += entity.empty() ? 1 : length + 1;
        if (part == "\n" && keeps_lines)
            text.line_end();
        else if (static_cast<unsigned char>(part.front()) <= ' ' || part == "\u00a0")
            text.blank();
        else
            text.add(part);
    }
    return text.take();
}

} // namespace bookstore::shop::files
