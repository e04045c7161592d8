"""Figures come from the release build, unless the caller names other programs."""
import subprocess
import sys
from pathlib import Path

TOP = Path(__file__).resolve().parents[4]


def programs_in(folder: str | Path | None) -> str:
    """The folder for an option --bin. Without one, it brings the release build up to date."""
    if not folder:
        for script, *arguments in (('setup', '--quiet', '--only-build'),
                                   ('build', 'release', 'bookstored', 'bookstorectl', 'system_helpers')):
            if subprocess.run([TOP / 'scripts' / script, *arguments], stdout=sys.stderr).returncode != 0:
                sys.exit('the release build has failed')
        return str(TOP / 'build' / 'release')
    if not (Path(folder) / 'bookstorectl').exists():
        sys.exit(f'there are no programs in {folder}; without --bin, they are built')
    return str(folder)
