"""Time, CPU and the longest turn of an event loop, for one piece of work."""
import contextlib
import resource
import statistics
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from support.http import Connection

Work = Callable[[], object]
PROBE_PAUSE_S = 0.004


@dataclass
class Figures:
    ms: float
    cpu_ms: float
    turn_ms: float = 0


def thread_cpu_ms(thread: Path) -> float:
    try:
        return int((thread / 'schedstat').read_text().split()[0]) / 1e6
    except (OSError, IndexError):   # it has just ended
        return 0


def cpu_ms(processes: list[Any]) -> float:
    """Of these processes, and of all commands that have ended."""
    commands = resource.getrusage(resource.RUSAGE_CHILDREN)
    threads = (thread for process in processes for thread in Path(f'/proc/{process.popen.pid}/task').iterdir())
    return 1e3 * (commands.ru_utime + commands.ru_stime) + sum(map(thread_cpu_ms, threads))


def timed(processes: list[Any], work: Work) -> Figures:
    cpu, began = cpu_ms(processes), time.perf_counter()
    work()
    return Figures(1e3 * (time.perf_counter() - began), cpu_ms(processes) - cpu)


@contextlib.contextmanager
def probed(processes: list[Any]) -> Iterator[list[float]]:
    """Fills the list with the most CPU time that each event loop has used between two answers to /healthz."""
    stopping, probing = threading.Event(), threading.Barrier(len(processes) + 1)

    def probe(process: Any) -> float:
        loop = Path(f'/proc/{process.popen.pid}/task/{process.popen.pid}')
        longest, before, is_last = 0.0, thread_cpu_ms(loop), False
        probing.wait()
        with contextlib.closing(Connection(process.address)) as connection:
            while not is_last:
                is_last = stopping.wait(PROBE_PAUSE_S)
                connection.request('GET', '/healthz')
                now = thread_cpu_ms(loop)
                longest, before = max(longest, now - before), now
        return longest

    turns: list[float] = []
    with ThreadPoolExecutor(len(processes)) as pool:
        probes = [pool.submit(probe, process) for process in processes]
        probing.wait()
        try:
            yield turns
        finally:
            stopping.set()
        turns += [one.result() for one in probes]


def measure(processes: list[Any], prepare: Callable[[], Work], rounds: int, slow_ms: float = 2_000) -> Figures:
    """The medians of `rounds`, after one with probes. Work that takes more than `slow_ms` has only that first one."""
    work = prepare()
    with probed(processes) as turns:
        runs = [timed(processes, work)]
    if runs[0].ms <= slow_ms and rounds > 0:
        runs = [timed(processes, prepare()) for _ in range(rounds)]
    return Figures(statistics.median(run.ms for run in runs), statistics.median(run.cpu_ms for run in runs),
                   max(turns, default=0))
