"""CPU time of processes and their descendants."""
import os
import time
from collections.abc import Callable
from pathlib import Path

TICK = os.sysconf('SC_CLK_TCK')


def family(pids):
    """These and all their descendants that live."""
    children = {}
    for entry in Path('/proc').iterdir():
        if entry.name.isdigit():
            try:
                fields = (entry / 'stat').read_text().rsplit(')', 1)[1].split()
            except OSError:
                continue        # it has just ended
            children.setdefault(int(fields[1]), []).append(int(entry.name))
    found, todo = [], list(pids)
    while todo:
        pid = todo.pop()
        found.append(pid)
        todo += children.get(pid, [])
    return found


def cpu_seconds(pids):
    """User and system time of them and their descendants, of those descendants also that have ended."""
    total = 0
    for pid in family(pids):
        try:
            fields = Path(f'/proc/{pid}/stat').read_text().rsplit(')', 1)[1].split()
        except OSError:
            continue
        total += sum(map(int, fields[11:15]))
    return total / TICK


def cpu_rate(pids: list[int], seconds: float) -> float:
    """The processors that they keep busy during the next seconds."""
    before = cpu_seconds(pids)
    time.sleep(seconds)
    return (cpu_seconds(pids) - before) / seconds


def cpu_until_quiet(pids: list[int], idle_rate: float, wait_s: float = 0,
                    is_done: Callable[[], bool] = lambda: True) -> float:
    """The CPU time of the work that they still have, without what they use when idle. Waits at least `wait_s`."""
    began, before = time.monotonic(), cpu_seconds(pids)
    while cpu_rate(pids, 0.5) > idle_rate + 0.1 or time.monotonic() < began + wait_s or not is_done():
        if time.monotonic() > began + 300:
            raise RuntimeError('the processes are still busy after five minutes')
    return max(0, cpu_seconds(pids) - before - idle_rate * (time.monotonic() - began))


def resident_bytes(pid: int) -> int:
    return int(Path(f'/proc/{pid}/statm').read_text().split()[1]) * os.sysconf('SC_PAGE_SIZE')
