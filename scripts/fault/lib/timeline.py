"""Draws a run of scripts/fault/random as SVG: its faults, its leaders, and each request's time and outcome.
Usage: timeline.py FOLDER TITLE

The folder has the lab's `recording`, and `requests`, `history` and `result` of `bookstorectl torture`. After a
violation it also has `violations`, from `check-history`. All times are those of the host's monotonic clock."""
import json
import math
import sys
import textwrap
from collections import defaultdict
from dataclasses import dataclass
from html import escape
from pathlib import Path
from typing import Any

# In pixels.
LEFT, RIGHT, LINE, PLOT_HEIGHT = 130, 30, 18, 340
WIDTH_MIN, SECOND, LETTER = 1000, 28, 7.3
TEXT_LINES_MAX = 22
LEAST_MS, DECADES = 0.1, 5

OUTCOMES = {'read': 'read', 'write': 'buy or change', 'refused': 'refused: no effect',
            'unknown': 'no answer, or outcome unknown'}
STYLE = """
svg { --paper: #fdfcf9; --ink: #1d2430; --grid: #e6e3da; --read: #8a94a3; --write: #2f6fb0; --refused: #d98a1f;
      --unknown: #8a3fb0; --wrong: #c62f38; --leader: #cfe3d4 }
@media (prefers-color-scheme: dark) { svg { --paper: #14171c; --ink: #e4e6ea; --grid: #282d35; --write: #6ea8e0;
      --unknown: #c48be0; --wrong: #f0797e; --leader: #27452f } }
text { font: 12px ui-monospace, Menlo, Consolas, monospace; fill: var(--ink); white-space: pre }
.title { font-size: 15px; font-weight: bold } .end { text-anchor: end } .middle { text-anchor: middle }
.paper { fill: var(--paper) } .grid { stroke: var(--grid); stroke-width: 1 }
.leader { fill: var(--leader); stroke: var(--paper) }
.fault { fill: var(--ink); opacity: .08 } .wrong { fill: var(--wrong) }
.ring { fill: none; stroke: var(--wrong); stroke-width: 2.5 }
path { stroke-linecap: round; stroke-width: 3 } .refused, .unknown { stroke-width: 5 }
""" + ''.join(f'.{name} {{ stroke: var(--{name}) }}' for name in OUTCOMES)


@dataclass
class Span:
    began: float    # in seconds
    ended: float
    label: str


def read_lines(file: Path) -> list[Any]:
    """The lab may be writing the last line."""
    with file.open() as lines:
        return [json.loads(line) for line in lines if line.endswith('\n')]


def read_requests(file: Path) -> list[Span]:
    requests = []
    for line in file.read_text().splitlines():
        began, ended, method, outcome = line.split()
        answered = 'read' if method == 'GET' else 'write'
        requests.append(Span(int(began) / 1e9, int(ended) / 1e9, answered if outcome == 'answered' else outcome))
    return requests


def read_violations(folder: Path) -> list[Span]:
    """The operations that no order explains."""
    if not (folder / 'violations').exists():
        return []
    history = read_lines(folder / 'history')
    findings = [finding for report in read_lines(folder / 'violations') for finding in report['findings']]
    misfits = [history[finding['misfit']] for finding in findings if 'misfit' in finding]
    return [Span(one['call'] / 1e9, (one['return'] or one['call']) / 1e9, '') for one in misfits]


def read_recording(file: Path) -> tuple[list[Span], dict[str, list[Span]]]:
    """The faults, and each group's leaders."""
    head, *moments = read_lines(file)
    names = [f'{process["role"]}-{process["id"]}' for process in head['processes']]
    faults: list[Span] = []
    leaders: dict[str, list[Span]] = {'catalog': [], 'order': []}
    now = head['began_us'] / 1e6
    for moment in moments:
        for event in moment['events']:
            at = (head['began_us'] + event['at_us']) / 1e6
            if event['level'] == 'action':
                faults.append(Span(at, math.inf, f'{names[event["process"]]} {event["text"]}'))
            for fault in faults if event['level'] == 'repair' else ():
                fault.ended = min(fault.ended, at)

        before, now = now, head['began_us'] / 1e6 + moment['time_ms'] / 1e3
        for group, spans in leaders.items():
            terms = [process.get('leads', {}).get(group, 0) for process in moment['processes']]
            term, name = max(zip(terms, names))
            if term and spans and (spans[-1].label, spans[-1].ended) == (name, before):
                spans[-1].ended = now
            elif term:
                spans.append(Span(before, now, name))
    return faults, leaders


class Picture:
    """Grows downwards; `y` is its present height."""

    def __init__(self, began: float, ended: float) -> None:
        self.began, self.ended = began, ended
        self.length = max(WIDTH_MIN, SECOND * (ended - began))
        self.parts: list[str] = []
        self.y = 10.0

    def x(self, time: float) -> float:
        return LEFT + self.length * min(max((time - self.began) / (self.ended - self.began), 0), 1)

    def text(self, x: float, y: float, words: str, css: str = '') -> None:
        self.parts.append(f'<text x="{x:.0f}" y="{y:.0f}" class="{css}">{escape(words)}</text>')

    def line_of_text(self, words: str, css: str = '') -> None:
        self.y += LINE
        self.text(20, self.y, words, css)

    def box(self, span: Span, y: float, height: float, css: str) -> float:
        """Returns its width."""
        width = self.x(span.ended) - self.x(span.began)
        self.parts.append(f'<rect x="{self.x(span.began):.1f}" y="{y:.0f}" width="{width:.1f}" '
                          f'height="{height:.0f}" class="{css}"><title>{escape(span.label)}</title></rect>')
        return width

    def ring(self, x: float, y: float) -> None:
        self.parts.append(f'<circle cx="{x:.0f}" cy="{y:.0f}" r="7" class="ring"/>')

    def place_labels(self, faults: list[Span]) -> list[tuple[float, int]]:
        """Returns the x and the row of each label: the first row in which it covers no earlier label."""
        row_ends: dict[int, float] = {}
        places = []
        for fault in faults:
            width = LETTER * (len(fault.label) + 1)
            x = min(self.x(fault.began) + 2, LEFT + self.length + RIGHT - width)
            row = next((row for row, end in row_ends.items() if end <= x), len(row_ends))
            row_ends[row] = x + width
            places.append((x, row))
        return places

    def draw_faults(self, faults: list[Span], shaded_below: float) -> None:
        self.y += LINE
        self.text(LEFT - 10, self.y + 13, 'faults', 'end')
        places = self.place_labels(faults)
        rows = 1 + max((row for _, row in places), default=0)
        for fault, (x, row) in zip(faults, places):
            self.box(fault, self.y + row * LINE, (rows - row) * LINE + shaded_below, 'fault')
            self.text(x, self.y + row * LINE + 13, fault.label)
        self.y += rows * LINE

    def draw_leaders(self, group: str, spans: list[Span]) -> None:
        self.y += 6
        self.text(LEFT - 10, self.y + 13, f'{group} leader', 'end')
        for span in spans:
            if (width := self.box(span, self.y, LINE, 'leader')) > 12:
                self.text(self.x(span.began) + 3, self.y + 13, span.label if width > 75 else span.label.split('-')[1])
        self.y += LINE

    def draw_requests(self, requests: list[Span], violations: list[Span]) -> None:
        """Each at its start, and as high as it has taken long."""
        self.y += LINE + PLOT_HEIGHT

        def place(span: Span) -> tuple[int, int]:
            decades = math.log10(max(1000 * (span.ended - span.began), LEAST_MS) / LEAST_MS)
            return round(self.x(span.began)), round(self.y - PLOT_HEIGHT * min(decades / DECADES, 1))

        for decade in range(DECADES + 1):
            y = self.y - PLOT_HEIGHT * decade / DECADES
            self.parts.append(f'<path d="M{LEFT} {y:.0f}h{self.length:.0f}" class="grid"/>')
            self.text(LEFT - 10, y + 4, f'{LEAST_MS * 10 ** decade:g} ms', 'end')
        points = defaultdict(set)
        for request in requests:
            points[request.label].add(place(request))
        for outcome in OUTCOMES:
            dots = ''.join(f'M{x} {y}h0' for x, y in sorted(points[outcome]))
            self.parts.append(f'<path class="{outcome}" d="{dots}"/>')
        for violation in violations:
            self.ring(*place(violation))

        self.y += LINE
        for second in range(0, int(self.ended - self.began) + 1, 5):
            self.text(self.x(self.began + second), self.y, f'{second} s', 'middle')

    def draw_legend(self, requests: list[Span], has_violations: bool) -> None:
        self.y += LINE + 6
        x = float(LEFT)
        for outcome, meaning in OUTCOMES.items():
            words = f'{meaning} ({sum(request.label == outcome for request in requests)})'
            self.parts.append(f'<path class="{outcome}" d="M{x:.0f} {self.y - 4:.0f}h6"/>')
            self.text(x + 14, self.y, words)
            x += LETTER * len(words) + 40
        if has_violations:
            self.ring(x, self.y - 4)
            self.text(x + 14, self.y, 'violation', 'wrong')
        self.y += LINE

    def document(self) -> str:
        width, height = round(LEFT + self.length + RIGHT), round(self.y + LINE)
        return '\n'.join([
            f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}"',
            f'viewBox="0 0 {width} {height}">',
            f'<style>{STYLE}</style>', '<rect width="100%" height="100%" class="paper"/>', *self.parts, '</svg>'])


def draw(folder: Path, title: str) -> str:
    requests, violations = read_requests(folder / 'requests'), read_violations(folder)
    faults, leaders = read_recording(folder / 'recording')
    picture = Picture(min(request.began for request in requests), max(request.ended for request in requests))
    picture.line_of_text(title, 'title')
    picture.draw_faults(faults, len(leaders) * (LINE + 6) + LINE + PLOT_HEIGHT)
    for group, spans in leaders.items():
        picture.draw_leaders(group, spans)
    picture.draw_requests(requests, violations)
    picture.draw_legend(requests, bool(violations))
    for line in (folder / 'result').read_text().splitlines()[:TEXT_LINES_MAX]:
        for part in textwrap.wrap(line, 150, max_lines=3):
            picture.line_of_text(part, 'wrong' if line.startswith(('violation', 'wrong answer')) else '')
    return picture.document()


if __name__ == '__main__':
    print(draw(Path(sys.argv[1]), sys.argv[2]))
