"""Statistics of measured times: the mean with its confidence interval, percentiles."""
import math
import statistics
from dataclasses import dataclass

BATCHES = 20


@dataclass(frozen=True)
class Summary:
    """`half`: half the width of the mean's 95 % confidence interval; nan when there is too little to say one."""
    n: int
    mean: float
    half: float
    p50: float
    p99: float

    @property
    def low(self):
        return self.mean - self.half

    @property
    def high(self):
        return self.mean + self.half


def percentile(ordered, share):
    """The least value that `share` of all do not exceed."""
    return ordered[max(0, math.ceil(share * len(ordered)) - 1)]


def t_quantile(degrees):
    """The 97.5 % quantile of Student's distribution, by its expansion in 1/degrees; off by less than 1 % from 4 degrees on."""
    z = 1.959964
    terms = ((z ** 3 + z) / 4, (5 * z ** 5 + 16 * z ** 3 + 3 * z) / 96, (3 * z ** 7 + 19 * z ** 5 + 17 * z ** 3 - 15 * z) / 384)
    return z + sum(term / degrees ** (power + 1) for power, term in enumerate(terms))


def half_interval(values):
    """Of the mean, from the means of batches: requests in a row depend on each other (a slow disk is slow for a while), and an
    interval that takes each for an independent draw is too narrow."""
    if len(values) < 2 * BATCHES:
        parts = values
    else:
        bounds = [round(i * len(values) / BATCHES) for i in range(BATCHES + 1)]
        parts = [statistics.fmean(values[a:b]) for a, b in zip(bounds, bounds[1:])]
    if len(parts) < 5:
        return math.nan
    return t_quantile(len(parts) - 1) * statistics.stdev(parts) / math.sqrt(len(parts))


def summary(values):
    """`values` in the order in which they were measured; at least one."""
    ordered = sorted(values)
    return Summary(len(values), statistics.fmean(values), half_interval(values), percentile(ordered, 0.5), percentile(ordered, 0.99))


def ratio_of_means(values, references):
    """The ratio, and half the width of its 95 % confidence interval. Each value was measured together with its reference, so a
    change in the speed of the machine cancels out (Cochran, Sampling Techniques, chapter 6)."""
    ratio = statistics.fmean(values) / statistics.fmean(references)
    residuals = [value - ratio * reference for value, reference in zip(values, references, strict=True)]
    return ratio, half_interval(residuals) / statistics.fmean(references)
