"""Gives each process a fixed share of a core, as if it had a slow host of its own."""
import contextlib
import os
from collections.abc import Iterator
from pathlib import Path

PERIOD_US = 10_000      # short, so that a process which has used its share delays the others little


def own_cpu_group() -> Path:
    """This process's control group for the CPU, of version 1 or 2."""
    paths = dict(line.split(':', 2)[1:] for line in Path('/proc/self/cgroup').read_text().splitlines())
    names = next((names for names in paths if 'cpu' in names.split(',')), '')
    return Path(f'/sys/fs/cgroup/{names}{paths[names]}')


@contextlib.contextmanager
def cpu_shares(pids: list[int], share: float) -> Iterator[None]:
    """Raises OSError unless this user may divide its control group."""
    parent, quota = own_cpu_group(), round(share * PERIOD_US)
    with contextlib.ExitStack() as undo:
        for pid in pids:
            group = parent / f'bookstored-bench-{os.getpid()}-{pid}'
            group.mkdir()
            undo.callback(group.rmdir)
            if (group / 'cpu.max').exists():
                (group / 'cpu.max').write_text(f'{quota} {PERIOD_US}')
            else:
                (group / 'cpu.cfs_period_us').write_text(str(PERIOD_US))
                (group / 'cpu.cfs_quota_us').write_text(str(quota))
            (group / 'cgroup.procs').write_text(str(pid))
            undo.callback((parent / 'cgroup.procs').write_text, str(pid))
        yield
