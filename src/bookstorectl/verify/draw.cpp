#include <algorithm>
#include <map>
#include <set>
#include <sstream>
#include <string_view>

#include <bookstore/bookstorectl/verify/check.hpp>
#include <bookstore/platform/base/text.hpp>

#include "bookstorectl/verify/describe.hpp"

namespace bookstore::verify {
namespace {

// In pixels.
constexpr int margin = 20, client_width = 90, moment_width = 56, row_height = 42, bar_height = 18;
constexpr int letter_width = 8, line_height = 18;

constexpr std::size_t line_letters_max = 150;
constexpr std::size_t drawn_max = 40; ///< operations of each kind

/// The colours of the page that scripts/reproduce writes, light and dark.
constexpr std::string_view style = R"(<style>
  svg { --paper: #fdfcf9; --ink: #1d2430; --soft: #667080; --grid: #e6e3da; --placed: #2f6fb0; --misfit: #b54a4f }
  @media (prefers-color-scheme: dark) { svg { --paper: #14171c; --ink: #e4e6ea; --soft: #98a1ae; --grid: #282d35;
    --placed: #6ea8e0; --misfit: #e0797e } }
  text { font: 12px ui-monospace, Menlo, Consolas, monospace; fill: var(--ink); white-space: pre }
  rect { rx: 3px } .paper { fill: var(--paper) } .lane { stroke: var(--grid) }
  .name { font-weight: bold } .quiet { fill: var(--soft) } .number { fill: var(--paper); font-weight: bold }
  .wrong { fill: var(--misfit); font-weight: bold }
  .placed { fill: var(--placed) } .misfit { fill: var(--misfit) }
  .open { fill: var(--paper); stroke: var(--soft); stroke-dasharray: 4 3 }
  .unreturned { stroke: var(--soft); stroke-dasharray: 4 3; opacity: .7 }
</style>
)";

/// An SVG document in the making.
class Canvas {
public:
    void line(int x1, int y1, int x2, int y2, std::string_view css) {
        body_ << "<line x1=\"" << x1 << "\" y1=\"" << y1 << "\" x2=\"" << x2 << "\" y2=\"" << y2
              << "\" class=\"" << css << "\"/>\n";
    }
    void box(int x, int y, int width, int height, std::string_view css) {
        body_ << "<rect x=\"" << x << "\" y=\"" << y << "\" width=\"" << width << "\" height=\"" << height
              << "\" class=\"" << css << "\"/>\n";
    }
    void text(int x, int y, std::string_view text, std::string_view css) {
        body_ << "<text x=\"" << x << "\" y=\"" << y << "\" class=\"" << css << "\">"
              << base::escape_markup(text) << "</text>\n";
    }
    void open_group(std::string_view tooltip) {
        body_ << "<g><title>" << base::escape_markup(tooltip) << "</title>\n";
    }
    void close_group() { body_ << "</g>\n"; }

    std::string document(int width, int height) const {
        std::ostringstream out;
        out << "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"" << width << "\" height=\"" << height
            << "\" viewBox=\"0 0 " << width << " " << height << "\">\n"
            << style << "<rect width=\"100%\" height=\"100%\" class=\"paper\"/>\n"
            << body_.str() << "</svg>\n";
        return out.str();
    }

private:
    std::ostringstream body_;
};

struct Bar {
    const Operation* operation = nullptr;
    std::size_t position = 0;   ///< in the history
    const char* css = "placed"; ///< placed, misfit, open
    std::string number{};       ///< in the order that was found, from 1
    std::string label{};
    int left = 0, right = 0, row = 0;
};

class Timeline {
public:
    Timeline(const History& history, const CounterExample& example) : history_(history), example_(example) {
        choose_bars();
        place_bars();
        assign_rows();
    }

    int width() const {
        const int heading = static_cast<int>(heading_text().size()) * letter_width + margin;
        return std::max(heading, edge_ + label_overhang_) + margin;
    }
    int height() const { return top + rows_ * row_height + margin; }

    void draw(Canvas& out) const {
        out.text(margin, margin + line_height, heading_text(), "quiet");
        for (const auto& [client, row] : client_rows_) {
            const int y = top + row * row_height;
            out.line(margin, y - 6, width() - margin, y - 6, "lane");
            out.text(margin, y + bar_height - 4, "client " + std::to_string(client), "name");
        }
        for (const Bar& bar : bars_) {
            const int y = top + bar.row * row_height;
            const bool misfit = bar.css == std::string_view("misfit");
            out.open_group(describe(history_, bar.position));
            out.box(bar.left, y, std::max(bar.right - bar.left, 4), bar_height,
                    std::string(bar.css) + (bar.operation->returned ? "" : " unreturned"));
            if (!bar.number.empty()) out.text(bar.left + 5, y + bar_height - 5, bar.number, "number");
            out.text(bar.left, y + bar_height + 13, bar.label, misfit ? "label wrong" : "label");
            out.close_group();
        }
    }

private:
    static constexpr int top = margin + 2 * line_height + 10;

    /// Of too many operations, the last in the order that was found.
    void choose_bars() {
        std::set<std::size_t> chosen;
        const auto add = [&](std::size_t position, const char* css, std::string number) {
            if (!chosen.insert(position).second) return;
            const Operation& operation = history_[position];
            bars_.push_back({&operation, position, css, std::move(number), label(operation, example_.item)});
        };
        const auto& [item, start, prefix, misfit, open] = example_;
        add(misfit, "misfit", "?!");
        const std::size_t hidden = prefix.size() - std::min(prefix.size(), drawn_max);
        for (std::size_t i = hidden; i < prefix.size(); ++i)
            add(prefix[i], "placed", std::to_string(i + 1));
        for (std::size_t i = 0; i < std::min(open.size(), drawn_max); ++i)
            add(open[i], "open", "");
        hidden_ = hidden + open.size() - std::min(open.size(), drawn_max);
        std::ranges::stable_sort(bars_, {}, [](const Bar& bar) { return bar.operation->call; });
    }

    void place_bars() {
        std::map<Instant, int> x_of;
        for (const Bar& bar : bars_) {
            x_of.emplace(bar.operation->call, 0);
            if (bar.operation->returned) x_of.emplace(*bar.operation->returned, 0);
        }
        edge_ = margin + client_width;
        for (auto& [moment, x] : x_of) {
            x = edge_;
            edge_ += moment_width;
        }
        for (Bar& bar : bars_) {
            bar.left = x_of[bar.operation->call];
            bar.right = bar.operation->returned ? x_of[*bar.operation->returned] : edge_;
        }
    }

    /// A client gets as many rows as it needs for labels that do not overlap.
    void assign_rows() {
        std::map<std::uint64_t, std::vector<Bar*>> clients;
        for (Bar& bar : bars_)
            clients[bar.operation->client].push_back(&bar);
        for (auto& [client, bars] : clients) {
            client_rows_[client] = rows_;
            std::vector<int> ends; // of each row
            for (Bar* bar : bars) {
                const int label_end = bar->left + static_cast<int>(bar->label.size()) * letter_width;
                label_overhang_ = std::max(label_overhang_, label_end - edge_);
                auto row = std::ranges::find_if(ends, [&](int end) { return end < bar->left; });
                if (row == ends.end()) row = ends.insert(row, 0);
                *row = std::max(bar->right, label_end) + letter_width;
                bar->row = rows_ + static_cast<int>(row - ends.begin());
            }
            rows_ += static_cast<int>(ends.size());
        }
    }

    std::string heading_text() const {
        std::string text = "item " + std::to_string(example_.item) + ":";
        if (example_.start)
            text += " at first " + describe(State(example_.start->shown)) + ", after " +
                    std::to_string(example_.start->operations) + " operations that are not shown;";
        if (hidden_ > 0) text += " " + std::to_string(hidden_) + " more are not shown;";
        return text +
               " the numbers show an order that explains every answer but the marked one; time runs to "
               "the right, not to scale";
    }

    const History& history_;
    const CounterExample& example_;
    std::vector<Bar> bars_;
    std::map<std::uint64_t, int> client_rows_;
    std::size_t hidden_ = 0; ///< number of operations that are not drawn
    int rows_ = 0, edge_ = 0, label_overhang_ = 0;
};

std::vector<std::string> text_lines(const Report& report, const Finding* finding) {
    if (finding == nullptr)
        return {report.result == Result::correct ? "An order of the operations explains every answer."
                                                 : "Undecided: too many outcomes are unknown."};
    std::vector<std::string> lines;
    std::istringstream text(finding->text);
    for (std::string line; std::getline(text, line);)
        for (std::size_t at = 0; at == 0 || at < line.size(); at += line_letters_max)
            lines.push_back(line.substr(at, line_letters_max));
    const std::size_t more = report.findings.size() - 1 + report.findings_not_shown;
    if (more > 0) lines.push_back("and " + std::to_string(more) + " more findings");
    return lines;
}

const Finding* finding_to_draw(const Report& report) {
    for (const Finding& finding : report.findings)
        if (finding.counter_example) return &finding;
    return report.findings.empty() ? nullptr : &report.findings.front();
}

} // namespace

std::string draw(const History& history, const Report& report) {
    const Finding* finding = finding_to_draw(report);
    const std::vector<std::string> lines = text_lines(report, finding);
    int width = 900, y = margin;
    for (const std::string& line : lines)
        width = std::max(width, static_cast<int>(line.size()) * letter_width + 2 * margin);
    Canvas out;
    if (finding != nullptr && finding->counter_example) {
        const Timeline timeline(history, *finding->counter_example);
        width = std::max(width, timeline.width());
        y = timeline.height();
        timeline.draw(out);
    }
    for (const std::string& line : lines)
        out.text(margin, y += line_height, line, "words");
    return out.document(width, y + 2 * margin);
}

} // namespace bookstore::verify
