"""The checks of .ci/run can fail: each finds a defect in a new file of a small repository, and none in an old one."""
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import unittest

from support import npm
from support.paths import odd_folder
from support.shop import TIMEOUT_S, TOP

BAD_CPP = 'inline int* nothing() { return 0; }\n'
BAD_PYTHON = '#!/usr/bin/env python3\nimport os\n\n\ndef untyped(x):\n    return x\n'
BAD_TYPESCRIPT = 'export const anything: any = 1;\n'
OLD = {'src/old.cpp': '// A source.\nint* none() { return 0; }\n', 'include/bookstore/old.hpp': BAD_CPP,
       'tests/bench/lib/old.py': ''.join(f'def old_{n}(x): return x\n' for n in range(9)),
       'src/web/old.ts': 'export let old: any;\n'}
COPIED = ('.clang-tidy', 'tests/.clang-tidy', '.gitignore', 'setup.cfg', 'tests/checks/check-new-code',
          'tests/checks/reuse', 'CMakeLists.txt', 'src/web/eslint.config.js', 'src/web/package.json',
          'src/web/package-lock.json')


def needs(program, *alternatives):
    return unittest.skipUnless(any(map(shutil.which, (program, *alternatives))), f'{program} is not installed')


def empty_caches(test):
    folder = odd_folder(test)
    return {'BOOKSTORE_CACHE': str(folder), 'BOOKSTORE_REUSED': str(folder / 'reused')}


def reused_in(environment):
    """The checks that were reused since the last call."""
    with open(environment['BOOKSTORE_REUSED'], 'a+') as names:
        names.seek(0)
        found = names.read().split()
        names.truncate(0)
    return found


class NewCode(unittest.TestCase):
    def setUp(self):
        self.top = odd_folder(self)
        self.environment = {name: value for name, value in os.environ.items() if not name.startswith('GIT_')}
        self.environment.update(GIT_CONFIG_GLOBAL=os.devnull, GIT_CEILING_DIRECTORIES=str(self.top.parent),
                                **empty_caches(self))
        self.write({**OLD, **{name: (TOP / name).read_text() for name in COPIED},
                    'build/release/compile_commands.json':
                        json.dumps([{'command': 'c++ -Iinclude -std=c++23 -c x.cpp'}])})
        self.git('init')
        self.commit()
        self.since = self.git('rev-parse', 'HEAD').strip()

    def write(self, files):
        for name, content in files.items():
            (self.top / name).parent.mkdir(parents=True, exist_ok=True)
            (self.top / name).write_text(content)

    def git(self, *arguments):
        return subprocess.run(['git', '-c', 'user.name=Test', '-c', 'user.email=test@example.invalid', *arguments],
                              cwd=self.top, env=self.environment, check=True, capture_output=True, text=True).stdout

    def commit(self):
        self.git('add', '--all')
        self.git('commit', '--message=Change')

    def check(self, *arguments, status):
        script = self.top / 'tests/checks/check-new-code'
        done = subprocess.run([sys.executable, script, '--since', self.since, *arguments],
                              env=self.environment, capture_output=True, text=True, timeout=10 * TIMEOUT_S)
        self.assertEqual(status, done.returncode, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def test_old_files_stay_out_when_they_are_moved_and_rewritten(self):
        self.git('mv', 'tests/bench/lib/old.py', 'src/moved.py')
        self.write({'committed.py': BAD_PYTHON})
        self.commit()
        self.write({'src/moved.py': 'import nothing_like_before\n'})
        self.git('mv', 'committed.py', 'still new.py')
        self.commit()
        self.git('mv', 'src/moved.py', 'src/moved again.py')
        self.git('mv', 'src/old.cpp', 'src/moved.cpp')
        self.write({'untracked.py': ''})
        self.assertEqual(['still new.py', 'untracked.py'], self.check('--list', status=0).splitlines())

    def test_only_the_changed_files(self):
        self.write({'edited.py': '', 'unchanged.py': ''})
        self.commit()
        self.write({'edited.py': 'pass\n', 'untracked.py': '', 'src/old.cpp': ''})
        self.assertEqual(['edited.py', 'untracked.py'],
                         self.check('--changed-since=HEAD', '--list', status=0).splitlines())

    def test_a_shallow_clone_and_an_archive_are_told_what_they_lack(self):
        self.write({'new.py': ''})
        self.commit()
        self.git('clone', '--depth=1', self.top.as_uri(), 'shallow')
        shutil.rmtree(self.top / '.git')
        for self.top in (self.top, self.top / 'shallow'):
            self.assertIn('git fetch --unshallow', self.check(status=2))

    def test_a_missing_tool_is_a_failure(self):
        self.write({'new.py': '', 'new.hpp': '', 'new.ts': ''})
        only_git = odd_folder(self)
        (only_git / 'git').symlink_to(shutil.which('git'))
        self.environment['PATH'] = str(only_git)
        for tool in ('clang-tidy', 'flake8', 'mypy', 'eslint'):
            self.assertIn('is not installed', self.check(tool, status=2))

    @needs('clang-tidy-22')
    def test_clang_tidy_checks_sources_tests_and_headers(self):
        self.write({'src/good.cpp': '#include <bookstore/old.hpp>\n'})
        self.assertIn('clang-tidy: passed', self.check('clang-tidy', status=0))
        bad = {'src/new.cpp': '#include <bookstore/included.hpp>\nint* mine = 0;\n', 'tests/new_test.cpp': BAD_CPP,
               'include/bookstore/included.hpp': BAD_CPP, 'src/alone.hpp': '#pragma once\n' + BAD_CPP}
        self.write(bad)
        said = self.check('clang-tidy', status=1)
        for name in bad:
            self.assertRegex(said, rf'{name}:\d+:\d+: error: use nullptr')

    @needs('clang-tidy-22')
    def test_the_analyzer_checks_each_source_of_a_folder_and_no_test(self):
        divides = 'int {}() {{\n    int zero = 0;\n    return 1 / zero;\n}}\n'
        self.write({f'{name}.cpp': divides.format(name[-3:]) for name in ('src/one', 'src/two', 'tests/six')})
        found = re.findall(r'(\w+)\.cpp:3:\d+: error: Division by zero', self.check('clang-tidy', status=1))
        self.assertEqual(['one', 'two'], sorted(found))

    @needs('clang-tidy-22')
    def test_clang_tidy_runs_again_when_a_header_or_its_settings_change(self):
        self.write({'src/new.cpp': '#include <bookstore/outer.hpp>\n', 'tests/other_test.cpp': '// Nothing.\n',
                    'include/bookstore/outer.hpp': '#include "inner.hpp"\n',
                    'include/bookstore/inner.hpp': '#pragma once\n'})
        self.check('clang-tidy', status=0)
        self.assertEqual([], reused_in(self.environment))
        self.check('clang-tidy', status=0)
        self.assertIn('clang-tidy:src', reused_in(self.environment))
        self.write({'include/bookstore/inner.hpp': '#pragma once\n' + BAD_CPP})
        for _ in range(2):
            self.assertRegex(self.check('clang-tidy', status=1), r'inner.hpp:2:\d+: error: use nullptr')
            self.assertEqual(['clang-tidy:tests'], reused_in(self.environment))
        self.write({'include/bookstore/inner.hpp': '#pragma once\n', '.clang-tidy': 'Checks: bugprone-*\n'})
        self.check('clang-tidy', status=0)
        self.assertNotIn('clang-tidy:src', reused_in(self.environment))

    @needs('flake8')
    def test_flake8_checks_modules_scripts_and_tests(self):
        self.write({'scripts/good.py': f'# {"x " * 58}xx\n'})
        self.assertIn('flake8: passed', self.check('flake8', status=0))
        self.write({'scripts/tool': BAD_PYTHON, 'tests/new_test.py': f'# {"x " * 59}x\n'})
        said = self.check('flake8', status=1)
        self.assertIn('scripts/tool:2:1: F401', said)
        self.assertIn('tests/new_test.py:1:121: E501', said)

    @needs('mypy')
    def test_mypy_is_strict_with_all_but_tests(self):
        self.write({'scripts/tool': BAD_PYTHON + 'import old\nold.old_1(1)\n', 'tests/new_test.py': BAD_PYTHON})
        errors = [line for line in self.check('mypy', status=1).splitlines() if ': error: ' in line]
        self.assertEqual(1, len(errors), errors)
        self.assertRegex(errors[0], r'^scripts/tool:5: .*no-untyped-def')
        self.write({'tests/checks/tool': BAD_PYTHON})
        self.assertRegex(self.check('mypy', status=1), r'tests/checks/tool:5: .*no-untyped-def')

    def test_eslint_checks_pages_and_tests_but_not_built_files(self):
        self.write({'src/web/new.tsx': BAD_TYPESCRIPT, 'tests/new.mjs': 'missing();\n', 'src/web/dist/a.js': 'b();\n'})
        npm.require_registry()
        said = self.check('eslint', status=1)
        self.assertRegex(said, r'new\.tsx\n.*no-explicit-any')
        self.assertRegex(said, r'new\.mjs\n.*no-undef')
        self.assertIn('2 problems', said)


class Reuse(unittest.TestCase):
    def setUp(self):
        self.folder = odd_folder(self)
        self.environment = {**os.environ, **empty_caches(self)}

    def status_of(self, *arguments):
        return subprocess.run([TOP / 'tests/checks/reuse', 'it', *arguments], cwd=self.folder, env=self.environment,
                              capture_output=True, timeout=10 * TIMEOUT_S).returncode

    @needs('spin')
    def test_a_defect_in_a_model_fails_after_the_model_has_passed(self):
        model = '/*\n *   -DBUG_A fails\n */\ninit {\n#ifdef BUG_A\nassert(false);\n#endif\nassert(%s) }\n'
        check = ('a.pml', 'spin', 'cc', '--', TOP / 'tests/model/check', 'a.pml')
        for claim, status, reused in (('true', 0, []), ('true', 0, ['it']), ('false', 1, []), ('true', 0, ['it'])):
            (self.folder / 'a.pml').write_text(model % claim)
            self.assertEqual((status, reused), (self.status_of(*check), reused_in(self.environment)))

    def test_a_check_runs_again_with_another_tool_or_command(self):
        tool = self.folder / 'tool'
        for body, argument, status in (('exit $1', '0', 0), ('exit $1', '77', 77), ('exit 1', '0', 1)):
            tool.write_text(f'#!/bin/sh\n{body}\n')
            tool.chmod(0o755)
            self.assertEqual(status, self.status_of('--', tool, argument))

    def test_a_check_runs_again_with_other_include_paths(self):
        for self.environment['CPATH'], status in (('', 0), ('/other', 1)):
            self.assertEqual(status, self.status_of('--', 'sh', '-c', '[ -z "$CPATH" ]'))

    def test_a_folder_is_no_input_and_a_broken_cache_fails_no_check(self):
        self.assertEqual(2, self.status_of('.', '--', 'true'))
        self.environment['BOOKSTORE_CACHE'] = os.devnull
        self.assertEqual(0, self.status_of('--', 'true'))

    def test_a_pass_does_not_count_for_an_input_that_changed_meanwhile(self):
        for _ in range(2):
            (self.folder / 'input').write_text('before')
            self.assertEqual(0, self.status_of('input', '--', 'sh', '-c', 'echo after >input'))
        self.assertEqual([], reused_in(self.environment))


class ChangedTests(unittest.TestCase):
    """A checkout with one test of each kind. A test notes its name, and then runs the shell script `then`."""
    ALL = {'unit', 'plain', 'guide', 'long', 'links'}
    NEVER_REUSED = {'long', 'links'}
    PAGE = 'docs/use/api' + os.extsep + 'md'    # in one piece, it would make these tests run after each edit of a page
    PROGRAM = '#!/bin/sh\necho "$1" >>../../ran\n. ../../then\n'

    def setUp(self):
        self.top = odd_folder(self) / 'checkout'
        self.environment = {name: value for name, value in os.environ.items() if not name.startswith('GIT_')}
        self.environment.update(empty_caches(self), PATH=f'{self.top.parent}/bin:{os.environ["PATH"]}',
                                NEWER_TOOLS=f'{self.top.parent}/newer')
        compiled, script = f'[[{self.top}/build/tests/unit]]', 'sh server'
        tests = (('unit', 'unit', compiled), ('plain', 'system', script), ('guide', 'system', script),
                 ('long', 'sim;long', compiled), ('links', 'style', script))
        self.write({
            'build/CTestTestfile.cmake': ''.join(
                f'add_test({name} {command} {name} {name}_test)\n'
                f'set_tests_properties({name} PROPERTIES LABELS "{labels}" WORKING_DIRECTORY [[{self.top}/build]])\n'
                for name, labels, command in tests),
            'build/server': self.PROGRAM, 'build/tests/unit': self.PROGRAM, '../then': '', '.gitignore': '/build/\n',
            'tests/system/plain_test.py': 'import helped_test\n', 'tests/system/helped_test.py': '',
            'tests/system/guide_test.py': 'from support import pages\n', self.PAGE: '',
            'tests/system/support/pages.py': f'open({self.PAGE!r})\n',
            **{f'tests/checks/{name}': (TOP / 'tests/checks' / name).read_text()
               for name in ('changed-tests', 'check-skipped')}})
        subprocess.run(['git', 'init'], cwd=self.top, env=self.environment, check=True, capture_output=True)

    def write(self, files):
        for name, content in files.items():
            (self.top / name).parent.mkdir(parents=True, exist_ok=True)
            with open(self.top / name, 'a') as file:
                file.write(content)
            (self.top / name).chmod(0o644 if name.endswith('.cmake') else 0o755)

    def ran(self, *options, then='', status=0):
        """The tests that have run."""
        (self.top / '../ran').write_text('')
        (self.top / '../then').write_text(then)
        done = subprocess.run([sys.executable, 'tests/checks/changed-tests', 'build', '--no-tests=error', *options],
                              cwd=self.top, env=self.environment, capture_output=True, text=True, timeout=TIMEOUT_S)
        self.assertEqual(status, done.returncode, done.stdout + done.stderr)
        return set((self.top / '../ran').read_text().split())

    def test_an_edit_runs_the_tests_that_may_read_the_file(self):
        self.assertEqual(self.ALL, self.ran())
        self.assertEqual(self.NEVER_REUSED, self.ran())
        self.assertEqual(['build:unit', 'build:plain', 'build:guide'], reused_in(self.environment))
        scripts = {'plain', 'guide'}
        for name, expected in {self.PAGE: {'guide'}, 'src/web/shop/main.tsx': scripts, 'src/shop/book.cpp': scripts,
                               'scripts/new': self.ALL, 'tests/releases/log': self.ALL, 'docs/openapi.json': self.ALL,
                               'tests/system/helped_test.py': {'plain'}, 'tests/system/support/pages.py': scripts,
                               'build/tests/unit': {'unit'}, 'build/server': scripts, 'build/helper.so': scripts,
                               '../bin/node': self.ALL, '../newer/restic': self.ALL}.items():
            with self.subTest(name):
                self.write({name: '# edited\n'})
                self.assertEqual(expected | self.NEVER_REUSED, self.ran())
        (self.top / self.PAGE).unlink()
        self.assertEqual({'guide'} | self.NEVER_REUSED, self.ran())

    def test_other_variables_and_properties_run_a_test_again(self):
        self.ran()
        self.write({'build/CTestTestfile.cmake': 'set_tests_properties(unit PROPERTIES ENVIRONMENT SEED=2)\n'})
        self.assertEqual({'unit'} | self.NEVER_REUSED, self.ran())
        self.environment['WORLD_SEED'] = 'other'
        self.assertEqual(self.ALL, self.ran())

    def test_only_a_pass_is_kept(self):
        self.write({'build/CTestTestfile.cmake': 'set_tests_properties(guide PROPERTIES SKIP_RETURN_CODE 77)\n'})
        self.assertEqual(self.ALL, self.ran(then='echo "SKIPPED: no tool"'))
        self.assertEqual(self.ALL, self.ran(then='case $1 in unit) kill -9 $$ ;; guide) exit 77 ;; esac', status=8))
        self.assertEqual(self.ALL - {'plain'}, self.ran(then='exit 1', status=8))
        self.assertEqual(self.ALL - {'plain'}, self.ran())
        (self.top / 'build/tests/unit').unlink()
        self.ran('-L', 'unit', status=8)

    def test_a_pass_does_not_count_for_a_file_that_was_edited_and_restored_meanwhile(self):
        self.ran(then=f'echo edited >../{self.PAGE}; : >../{self.PAGE}')
        self.assertEqual({'guide'} | self.NEVER_REUSED, self.ran())

    def test_a_selection_stays_and_may_be_reused_whole(self):
        self.assertEqual({'plain'}, self.ran('-R', 'plain|unit', '-LE', 'unit'))
        self.assertEqual({'unit'}, self.ran('-R', 'plain|unit', then='echo "SKIPPED: no tool"'))
        self.assertEqual(set(), self.ran('-R', 'plain'))
        subprocess.run([TOP / 'tests/checks/check-skipped', self.top / 'build'], check=True, capture_output=True)
        self.ran('-R', 'misspelt', status=8)
        del self.environment['BOOKSTORE_REUSED']
        self.assertEqual(self.ALL, self.ran())

    def test_no_compiled_test_names_a_file_that_is_not_among_its_inputs(self):
        """A compiled test finds the checkout only through a macro whose name ends in _FOLDER."""
        sources = {file: file.read_text() for file in (TOP / 'tests').rglob('*.[ch]pp')}
        readers = {file: re.sub(r'(?m)^#include.*', '', text) for file, text in sources.items() if '_FOLDER' in text}
        self.assertTrue(readers)
        for file, text in readers.items():
            self.assertNotRegex(text, r'"/?(docs|src)[/"]|\.(md|webp|py|[ch]pp)\b"', file)


class HollowPages(unittest.TestCase):
    def embedded(self, hash, script, html, hollow='ON'):
        """The C++ source that cmake/Layers.cmake makes of a page."""
        top = odd_folder(self)
        (top / 'src/web/a').mkdir(parents=True)
        for name, content in {f'shop-{hash}.js': script, 'shop-MMMMMMMM.css': 'p {}',
                              'shop.html': f'<script src="shop-{hash}.js"></script>{html}'}.items():
            (top / 'src/web/a' / name).write_text(content)
        (top / 'CMakeLists.txt').write_text(
            f'cmake_minimum_required(VERSION 4.4)\nproject(probe NONE)\ninclude([[{TOP}/cmake/Layers.cmake]])\n'
            'function(embedded_source)\nendfunction()\nbookstore_embed_folder(layer src/web/a scope::files)\n')
        subprocess.run(['cmake', '-B', 'build', '-G', 'Ninja', f'-DBOOKSTORE_HOLLOW_PAGES={hollow}'], cwd=top,
                       check=True, capture_output=True, timeout=TIMEOUT_S)
        return (top / 'build/embedded/files.cpp').read_text().replace(str(top), '')

    def test_only_the_html_reaches_the_sanitizer(self):
        before = self.embedded('AAAAAAAA', 'a()', '<p>')
        self.assertEqual(before, self.embedded('ZZZZZZZ2', 'b()', '<p>'))
        self.assertNotEqual(before, self.embedded('AAAAAAAA', 'a()', '<b>'))
        whole = self.embedded('AAAAAAAA', 'a()', '<p>', 'OFF')
        self.assertIn('#embed "/src/web/a/shop-AAAAAAAA.js"', whole)
        self.assertNotEqual(whole, self.embedded('AAAAAAAA', 'b()', '<p>', 'OFF'), 'ccache would miss the change')


class Stages(unittest.TestCase):
    """.ci/run with stand-ins for its commands. A stand-in fails if its call matches $FAILING."""
    STAND_IN = """#!/bin/sh
        call="${0##*/} $*"
        echo "$call" >>calls
        echo "$call" | grep -qE -e "$FAILING" || exit 0
        mkdir -p build/release/Testing/Temporary
        printf '3:system_a\\n9:browser_b\\n' >build/release/Testing/Temporary/LastTestsFailed.log
        exit 1"""

    def setUp(self):
        self.top = odd_folder(self)
        for name in ('.ci/run', 'scripts/lib/script.sh', 'scripts/setup', 'scripts/build', 'scripts/test',
                     'tests/checks/check-new-code', 'tests/checks/check-skipped', 'build/ci/bin/micromamba'):
            file = self.top / name
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text((TOP / name).read_text() if name.endswith(('/run', '.sh')) else self.STAND_IN)
            file.chmod(0o755)
        (self.top / '.gitignore').write_text('/build/\n/calls\n')
        (self.top / '.ci/conditions').write_text('passed HEAD\ntest a tool\ntest b other */raft/*\n')
        subprocess.run(['git', 'init'], cwd=self.top, check=True, capture_output=True)

    def run_ci(self, *arguments, failing='^$', status):
        """The result of each stage, and the calls."""
        (self.top / 'calls').write_text('')
        environment = {name: value for name, value in os.environ.items()
                       if name not in ('SHOP_TOP', 'BOOKSTORE_EVERYTHING')}
        done = subprocess.run([self.top / '.ci/run', *arguments], capture_output=True, text=True, timeout=TIMEOUT_S,
                              env={**environment, 'FAILING': failing, 'HOME': str(self.top)})
        self.assertEqual(status, done.returncode, done.stdout + done.stderr)
        self.outdated = ''.join(re.findall(r'since the last edit: (.*)', done.stdout)).split()
        results = dict(re.findall(r'^(\S+) +(passed|FAILED|blocked) +\d+:\d\d$', done.stdout, re.M))
        return results, (self.top / 'calls').read_text().splitlines()

    def test_it_goes_on_after_a_failure_and_repeats_only_what_has_failed(self):
        results, calls = self.run_ci(failing='flake8|--full|clang-tidy$', status=1)
        self.assertEqual({'setup': 'passed', 'lint': 'FAILED', 'build': 'passed', 'quick': 'passed', 'full': 'FAILED',
                          'asan-build': 'passed', 'asan': 'passed', 'tidy': 'FAILED'}, results)
        self.assertIn('test ', calls)
        results, calls = self.run_ci('--failed', status=0)
        self.assertEqual({'lint': 'passed', 'full': 'passed', 'tidy': 'passed'}, results)
        self.assertIn('test --full -LE unit|scenario|quick -R ^(system_a|browser_b)$', calls)
        self.assertEqual(({}, []), self.run_ci('--failed', status=0))

    def test_a_failed_build_blocks_its_tests_until_it_is_repeated(self):
        results, _ = self.run_ci(failing='build release', status=1)
        self.assertEqual(['FAILED', 'blocked', 'blocked', 'passed'],
                         [results[stage] for stage in ('build', 'quick', 'full', 'asan')])
        self.assertEqual(['build', 'quick', 'full'], list(self.run_ci('--failed', status=0)[0]))

    def test_a_skipped_test_repeats_the_whole_stage(self):
        self.run_ci(failing='--full|skipped build/release', status=1)
        self.assertIn('test --full -LE unit|scenario|quick', self.run_ci('--failed', status=0)[1])

    def test_it_names_the_stages_that_have_not_seen_an_edit(self):
        self.run_ci(failing='flake8|--full', status=1)
        self.assertEqual([], self.outdated)
        (self.top / 'mend.cpp').write_text('')
        self.run_ci('--failed', status=0)
        self.assertEqual(['setup', 'build', 'quick', 'full', 'asan-build', 'asan', 'tidy'], self.outdated)

    def test_the_sanitizer_runs_beside_the_other_tests(self):
        os.mkfifo(self.top / 'meeting')     # opening it waits for the other side
        (self.top / 'scripts/test').write_text(
            '#!/bin/sh\ncase $1 in --full) cat meeting ;; -L) echo >meeting; exit 1 ;; esac\n')
        results, _ = self.run_ci(status=1)
        self.assertEqual(('passed', 'FAILED'), (results['full'], results['asan']))

    def test_a_signal_ends_the_running_stage(self):
        (self.top / 'scripts/build').write_text(f'#!/bin/sh\ngrep SigIgn /proc/$$/status\nsleep {2 * TIMEOUT_S}\n')
        environment = {name: value for name, value in os.environ.items() if name != 'SHOP_TOP'}
        with subprocess.Popen(['env', '--default-signal', self.top / '.ci/run', 'build'], env=environment, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as run:
            ignored = next(int(line.split()[1], 16) for line in run.stdout if line.startswith('SigIgn'))
            run.terminate()
            run.communicate(timeout=TIMEOUT_S)  # until no process holds the pipe
        self.assertEqual(130, run.returncode)
        self.assertFalse(ignored & 1 << signal.SIGINT - 1, 'tests need Ctrl-C')

    def test_setup_fails_if_either_installer_fails(self):
        for installer in ('setup', 'micromamba'):
            self.assertEqual({'setup': 'FAILED'}, self.run_ci('setup', failing=installer, status=1)[0])

    def test_some_tests_wait_for_a_change_of_their_paths(self):
        full = 'test --full -LE unit|scenario|quick'
        self.assertIn(full, self.run_ci('full', status=0)[1], 'all run if the commit is unknown')
        subprocess.run('git add --all && git -c user.name=Test -c user.email=test@example.invalid commit -m Change',
                       shell=True, cwd=self.top, check=True, capture_output=True)
        self.assertIn(full + ' -E ^(system_a_test|system_b_test)$', self.run_ci('full', status=0)[1])
        (self.top / 'src/raft').mkdir(parents=True)
        (self.top / 'src/raft/log.cpp').write_text('')
        self.assertIn(full + ' -E ^(system_a_test)$', self.run_ci('full', status=0)[1])

    def test_named_stages(self):
        self.assertEqual(({'lint': 'passed'}, ['check-new-code flake8 mypy eslint']), self.run_ci('lint', status=0))
        for wrong in ('lnit', 'lint build'):
            self.assertEqual(({}, []), self.run_ci(wrong, status=2))


class Skipped(unittest.TestCase):
    def status_after(self, body):
        """Of tests/checks/check-skipped, after CTest has passed a Python test with this body."""
        folder = odd_folder(self)
        (folder / 'a_test.py').write_text(
            f'import unittest\nclass A(unittest.TestCase):\n def test_skipped(self):\n  {body}\n')
        (folder / 'CTestTestfile.cmake').write_text(f'add_test(a [[{sys.executable}]] -m unittest -v a_test)\n')
        subprocess.run(['ctest'], cwd=folder, check=True, capture_output=True, timeout=TIMEOUT_S)
        return subprocess.run([TOP / 'tests/checks/check-skipped', folder], capture_output=True).returncode

    def test_a_skipped_test_is_a_failure(self):
        self.assertEqual(0, self.status_after('pass'))
        self.assertEqual(1, self.status_after('self.skipTest("this machine is too busy to measure delays")'))
        self.assertEqual(1, self.status_after('self.skipTest("promtool is not installed")'))
        self.assertEqual(1, self.status_after('print("noise", flush=True); self.skipTest("it isn\'t here")'))
        self.assertEqual(1, self.status_after('print("\\nSKIPPED: there is no spin here")'))


if __name__ == '__main__':
    unittest.main()
