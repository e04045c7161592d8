"""Charts as SVG that stands in a page: bars, lines, a timeline of requests, a trace of a cache. Colours and type come from the page's
style sheet (page.py), so that they follow its light or dark mode. Pure: equal input gives equal bytes."""
import math
from dataclasses import dataclass, field
from html import escape

# Scales


def nice_step(span, count):
    """1, 2 or 5 times a power of ten, so that `span` has about `count` of them."""
    raw = span / count
    power = 10 ** math.floor(math.log10(raw))
    return next(step * power for step in (1, 2, 5, 10) if step * power >= raw * 0.999)


def text_of(value):
    """As short as possible without changing the value: 0.05, 1.5, 2,000."""
    if value == 0:
        return '0'
    digits = max(0, 2 - math.floor(math.log10(abs(value))))
    text = f'{value:,.{digits}f}'
    return text.rstrip('0').rstrip('.') if '.' in text else text


def label_of(value):
    """For a bar: three digits, and no more than three decimals."""
    return '<0.001' if 0 < value < 0.0005 else text_of(round(value, 3))


@dataclass(frozen=True)
class Scale:
    """Maps values from `low` to `high` to positions from `begin` to `end`."""
    low: float
    high: float
    begin: float
    end: float
    log: bool = False

    def place(self, value):
        if self.log:
            value = max(value, self.low)
            share = math.log(value / self.low) / math.log(self.high / self.low)
        else:
            share = (value - self.low) / (self.high - self.low)
        return self.begin + share * (self.end - self.begin)

    def ticks(self, count=5):
        """(value, is it labelled)"""
        if not self.log:
            step = nice_step(self.high - self.low, count)
            first = math.ceil(self.low / step - 1e-9)
            return [(i * step, True) for i in range(first, math.floor(self.high / step + 1e-9) + 1)]
        decades = range(math.floor(math.log10(self.low)), math.ceil(math.log10(self.high)) + 1)
        return [(digit * 10.0 ** d, digit == 1) for d in decades for digit in range(1, 10)
                if self.low * 0.999 <= digit * 10.0 ** d <= self.high * 1.001]


def linear(values, begin, end, count=5):
    """From 0, so that the lengths of bars compare, to a round number above all values."""
    most = max([*values, 1e-9])
    step = nice_step(most, count)
    return Scale(0, math.ceil(most / step) * step, begin, end)


def logarithmic(values, begin, end):
    """Whole decades around all positive values."""
    values = [v for v in values if v > 0] or [1]
    low, high = math.floor(math.log10(min(values))), math.ceil(math.log10(max(values)))
    return Scale(10.0 ** low, 10.0 ** max(high, low + 1), begin, end, log=True)


# Pictures

WIDTH, HEIGHT = 520, 320
LEFT, RIGHT, TOP, BOTTOM = 74, 16, 64, 46
LANE = 18   # height of a row in timeline() and trace()


@dataclass
class Series:
    """`values`: of bars, one for each group, None where there is nothing; of lines, (x, y). `halves`: of intervals around them."""
    name: str
    values: list
    halves: list = field(default_factory=list)


class Canvas:
    """A picture in the making."""

    def __init__(self, title, subtitle='', width=WIDTH, height=HEIGHT):
        self.width, self.height = width, height
        self.parts = [f'<title>{escape(title)}</title>']
        self.text(0, 16, title, 'chart-title')
        if subtitle:
            self.text(0, 33, subtitle, 'note')

    def text(self, x, y, words, css='', anchor='start', more=''):
        self.parts.append(f'<text x="{x:.1f}" y="{y:.1f}" class="{css}" text-anchor="{anchor}"{more}>{escape(str(words))}</text>')

    def line(self, x1, y1, x2, y2, css):
        self.parts.append(f'<line x1="{x1:.1f}" y1="{y1:.1f}" x2="{x2:.1f}" y2="{y2:.1f}" class="{css}"/>')

    def box(self, x, y, width, height, css, hint=''):
        self.parts.append(f'<rect x="{x:.1f}" y="{y:.1f}" width="{width:.1f}" height="{max(height, 0):.1f}" class="{css}">'
                          f'<title>{escape(hint)}</title></rect>')

    def dot(self, x, y, css, hint='', radius=2.6):
        self.parts.append(f'<circle cx="{x:.1f}" cy="{y:.1f}" r="{radius}" class="{css}"><title>{escape(hint)}</title></circle>')

    def path(self, points, css):
        self.parts.append(f'<polyline points="{" ".join(f"{x:.1f},{y:.1f}" for x, y in points)}" class="{css}"/>')

    def whisker(self, x, low, high):
        self.line(x, low, x, high, 'whisker')
        self.line(x - 3, low, x + 3, low, 'whisker')
        self.line(x - 3, high, x + 3, high, 'whisker')

    def legend(self, names, y=53):
        """Only for several series: the title names a single one."""
        x = LEFT
        if len(names) == 1:
            return
        for i, name in enumerate(names):
            self.box(x, y - 8, 9, 9, f'fill{i}')
            self.text(x + 13, y, name, 'label')
            x += 26 + 6.4 * len(name)

    def rows(self, scale, unit):
        """Horizontal lines with their values, and the unit."""
        for value, labelled in scale.ticks():
            y = scale.place(value)
            self.line(LEFT, y, self.width - RIGHT, y, 'grid' if labelled else 'grid faint')
            if labelled:
                self.text(LEFT - 7, y + 4, text_of(value), 'label', 'end')
        middle = (scale.begin + scale.end) / 2
        words = f'{unit}, logarithmic' if scale.log else unit
        self.text(13, middle, words, 'label', 'middle', f' transform="rotate(-90 13 {middle:.1f})"')

    def svg(self):
        return (f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {self.width} {self.height}" role="img">'
                + ''.join(self.parts) + '</svg>')


def _extents(series):
    for one in series:
        halves = one.halves or [0] * len(one.values)
        for value, half in zip(one.values, halves):
            if value is not None:
                yield value[1] if isinstance(value, tuple) else value, 0 if half is None or math.isnan(half) else half


def _vertical(series, log, height):
    begin, end = height - BOTTOM, TOP
    if log:
        return logarithmic([v for v, _ in _extents(series)], begin, end)
    return linear([v + half for v, half in _extents(series)], begin, end)


def bars(title, groups, series, unit='ms', log=False, subtitle=''):
    """Groups of bars, each with its interval and its value above it. On a logarithmic scale, which the axis names, bars begin at the
    lowest decade: compare their ends, not their lengths."""
    canvas = Canvas(title, subtitle)
    scale = _vertical(series, log, canvas.height)
    canvas.rows(scale, unit)
    canvas.legend([one.name for one in series])
    room = (canvas.width - LEFT - RIGHT) / len(groups)
    for g, group in enumerate(groups):
        present = [(i, one) for i, one in enumerate(series) if one.values[g] is not None]
        width = min(34.0, room * 0.84 / max(len(present), 1))
        begin = LEFT + room * (g + 0.5) - width * len(present) / 2
        for k, (i, one) in enumerate(present):
            _bar(canvas, scale, begin + k * width, width, one, g, f'fill{i}', f'{group}, {one.name}', unit)
        canvas.text(LEFT + room * (g + 0.5), canvas.height - BOTTOM + 18, group, 'label', 'middle')
    canvas.line(LEFT, scale.begin, canvas.width - RIGHT, scale.begin, 'axis')
    return canvas.svg()


def _bar(canvas, scale, x, width, one, g, css, name, unit):
    value, half = one.values[g], one.halves[g] if one.halves else None
    top = scale.place(value)
    canvas.box(x + 1, top, width - 2, scale.begin - top, css, f'{name}: {text_of(value)} {unit}')
    above = top
    if half is not None and not math.isnan(half) and half > 0:
        above = scale.place(value + half)
        canvas.whisker(x + width / 2, scale.place(max(value - half, scale.low)), above)
    canvas.text(x + width / 2, above - 4, label_of(value), 'value', 'middle')


def lines(title, series, x_label, unit, x_log=False, y_log=False, x_ticks=None, subtitle=''):
    """Points joined by lines, with their intervals. `x_ticks`: the labelled values; default: round ones."""
    canvas = Canvas(title, subtitle)
    scale = _vertical(series, y_log, canvas.height)
    canvas.rows(scale, unit)
    canvas.legend([one.name for one in series])
    every_x = [x for one in series for x, _ in one.values]
    begin, end = LEFT + 12, canvas.width - RIGHT - 12
    across = Scale(min(every_x), max(every_x), begin, end, log=x_log)
    for x in x_ticks or [value for value, labelled in across.ticks() if labelled]:
        canvas.text(across.place(x), canvas.height - BOTTOM + 18, text_of(x), 'label', 'middle')
    words = f'{x_label}, logarithmic' if x_log else x_label
    canvas.text((begin + end) / 2, canvas.height - 8, words, 'label', 'middle')
    for i, one in enumerate(series):
        places = [(across.place(x), scale.place(y)) for x, y in one.values]
        canvas.path(places, f'line{i}')
        for k, ((x, y), place) in enumerate(zip(one.values, places)):
            half = one.halves[k] if one.halves else math.nan
            if half is not None and not math.isnan(half):
                canvas.whisker(place[0], scale.place(max(y - half, scale.low)), scale.place(y + half))
            canvas.dot(*place, f'fill{i}', f'{one.name}, {text_of(x)}: {text_of(y)} {unit}', 3.4)
    canvas.line(LEFT, scale.begin, canvas.width - RIGHT, scale.begin, 'axis')
    return canvas.svg()


def timeline(title, seconds, dots, marks, lanes, unit='ms', subtitle=''):
    """Requests as dots over time, on a logarithmic scale; failed ones as crosses at the top. `dots`: name -> [(when, value, succeeded)];
    `marks`: [(when, words)]; `lanes`: name -> [(from, to, css, what)], shown as bars below."""
    canvas = Canvas(title, subtitle, width=1072, height=TOP + 40 + 260 + LANE * len(lanes) + 40)
    plot_top, plot_end = TOP + 40, TOP + 300
    canvas.legend(list(dots))
    scale = logarithmic([value for points in dots.values() for _, value, good in points if good], plot_end, plot_top)
    across = linear([seconds], LEFT, canvas.width - RIGHT)
    across = Scale(0, seconds, across.begin, across.end)
    canvas.rows(scale, unit)
    for i, (name, points) in enumerate(dots.items()):
        for when, value, good in points:
            if good:
                canvas.dot(across.place(when), scale.place(value), f'fill{i}', f'{name} at {when:.2f} s: {text_of(value)} {unit}', 1.6)
            else:
                canvas.text(across.place(when), plot_top + 4, '×', f'fill{i}', 'middle')
    bottom = plot_end + LANE * len(lanes)
    for i, (name, spans) in enumerate(lanes.items()):
        y = plot_end + 8 + LANE * i
        canvas.text(LEFT - 7, y + 11, name, 'label', 'end')
        for begin, end, css, what in spans:
            canvas.box(across.place(begin), y + 2, across.place(end) - across.place(begin), LANE - 5, css, f'{name}: {what}')
    for i, (when, words) in enumerate(marks):
        canvas.line(across.place(when), plot_top, across.place(when), bottom + 6, 'mark')
        canvas.text(across.place(when) + 4, plot_top - 6 - 12 * (i % 2), words, 'label')
    for value, _ in across.ticks(8):
        canvas.text(across.place(value), bottom + 24, f'{text_of(value)} s', 'label', 'middle')
    return canvas.svg()


def trace(title, asked, hits, subtitle=''):
    """Hits and misses of a cache: a row for each item, a column for each request."""
    things = sorted(set(asked))
    canvas = Canvas(title, subtitle, width=1072, height=TOP + LANE * len(things) + 40)
    across = Scale(0, len(asked), LEFT, canvas.width - RIGHT)
    width = across.place(1) - across.place(0)
    canvas.legend(['hit', 'miss'])
    for row, thing in enumerate(things):
        y = TOP + 6 + LANE * row
        canvas.text(LEFT - 7, y + 11, f'item {thing}', 'label', 'end')
        canvas.line(LEFT, y + LANE / 2, canvas.width - RIGHT, y + LANE / 2, 'grid')
    for i, (thing, hit) in enumerate(zip(asked, hits)):
        y = TOP + 6 + LANE * things.index(thing)
        canvas.box(across.place(i) + width * 0.1, y + 3, width * 0.8, LANE - 6, 'fill0' if hit else 'fill1',
                   f'request {i + 1}: item {thing}, {"hit" if hit else "miss"}')
    canvas.text(LEFT, canvas.height - 12, 'requests, in the order in which they were asked →', 'label')
    return canvas.svg()
