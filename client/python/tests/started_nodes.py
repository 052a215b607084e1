"""Runs pytest and programs that start nodes, outside the checkout. They leave no process and no file behind."""

import os
import signal
import subprocess
import sys
import tempfile
import unittest
from contextlib import suppress
from pathlib import Path

from support import wait_for

JAR, RELEASED_JAR = os.environ["JAR"], os.environ["RELEASED_JAR"]
PYTEST = "-m", "pytest", "-q", "-s", "-W", "error", "-p", "no:cacheprovider"

TIMERS = """
import asyncio, replog
from concurrent.futures import ThreadPoolExecutor

def remind(client, runs, job):
    runs.append(job.values)
    job.defer(86_400) if len(runs) == 1 else client.drain()

def test_blocking(replog_node):
    with ThreadPoolExecutor() as threads, replog.Client(replog_node.url) as client:
        client.append("reminders/1", "first", create=True, at=replog.BEGINNING)
        runs = []
        worker = threads.submit(client.work, "remind", "reminders/", lambda job: remind(client, runs, job))
        while not client.pools.retry("remind", "reminders/", deferred=True):
            assert not worker.done()
        worker.result()
    assert runs == [["first"]] * 2

def test_asyncio(replog_node):
    async def main():
        async with replog.AsyncClient(replog_node.url) as client:
            await client.append("reminders/1", "second", create=True, at=replog.BEGINNING)
            worker = asyncio.create_task(client.work("remind", "reminders/", lambda job: remind(client, runs, job)))
            while not await client.pools.retry("remind", "reminders/", deferred=True):
                assert not worker.done()
            await worker
    runs = []
    asyncio.run(main())
    assert runs == [["second"]] * 2
"""

WAITING = """
import os, sys, replog

def test_waits(replog_node):
    with replog.Client(replog_node.url) as client:
        client.append("same", os.getpid(), create=True)
        if not os.fork():  # this child outlives the test, until the input ends
            os.setsid()
            os.read(0, 1)
            os._exit(0)
        print(replog_node.url, flush=True)
        sys.stdin.read()
        assert client.read("same").values == [os.getpid()]
"""

START = "import replog.testing\nwith replog.testing.start_node(): pass"


class Outside(unittest.TestCase):
    def setUp(self):
        self.project = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (temporary := self.project / "tmp").mkdir()
        self.temporary, self.option = temporary, f"-Djava.io.tmpdir={temporary}"

    def start(self, source, *arguments, **variables):
        (self.project / "test_it.py").write_text(source)
        own = {"REPLOG_COMMAND": JAR, "TMPDIR": str(self.temporary), "JAVA_TOOL_OPTIONS": self.option}
        process = subprocess.Popen(
            [sys.executable, *arguments, "test_it.py"],
            cwd=self.project,
            env={**os.environ, **own, **variables},
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            start_new_session=True,
        )
        self.enterContext(process)
        self.addCleanup(process.kill)
        return process

    def nodes(self):
        """Returns the ids of the nodes that run in the project's directory."""
        found = []
        for process in Path("/proc").glob("[0-9]*"):
            with suppress(OSError):  # it has ended, or is another user's
                if (process / "cwd").samefile(self.project) and b"test-node" in (process / "cmdline").read_bytes():
                    found.append(process.name)
        return found

    def leftovers(self):
        return self.nodes() + os.listdir(self.temporary)

    def assert_passes(self, process, count):
        output = process.communicate()[0]
        self.assertEqual(process.returncode, 0, output)
        self.assertIn(f"{count} passed", output)

    def start_waiting(self):
        return self.start(WAITING, *PYTEST, "-W", "ignore::DeprecationWarning")


class Nodes(Outside):
    def test_each_test_gets_an_empty_node_and_skips_a_timer_whatever_the_environment_has(self):
        closed = "http://127.0.0.1:1"
        variables = {"REPLOG_URL": closed, "HTTP_PROXY": closed, "REPLOG_TLS_CA_FILE": "missing"}
        self.assert_passes(self.start(TIMERS, *PYTEST, REPLOG_TOKEN_FILE="missing", **variables), 2)
        self.assertEqual(self.leftovers(), [])

    def test_parallel_tests_do_not_meet(self):
        tests = [self.start_waiting(), self.start_waiting()]
        urls = {test.stdout.readline() for test in tests}
        self.assertEqual((len(urls), len(self.nodes())), (2, 2), urls)
        for test in tests:
            self.assert_passes(test, 1)
        self.assertEqual(self.leftovers(), [])

    def test_nothing_stays_after_a_kill_of_the_whole_group_although_a_forked_child_lives_on(self):
        test = self.start_waiting()
        self.assertRegex(test.stdout.readline(), "^http://")
        self.assertEqual((len(self.nodes()), bool(os.listdir(self.temporary))), (1, True))
        wait_for(lambda: self.has_child_left_group(test.pid))
        os.killpg(test.pid, signal.SIGKILL)
        wait_for(lambda: not self.leftovers())

    def has_child_left_group(self, pid):
        children = Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
        return len(children) == 2 and all(os.getpgid(int(child)) != pid for child in children)


class WithoutNodes(Outside):
    def error(self, **variables):
        output = self.start(START, **variables).communicate()[0]
        self.assertRegex(output, "RuntimeError: .*put its script `replog` on the PATH, or set REPLOG_COMMAND")
        self.assertEqual(self.leftovers(), [])
        return output

    def test_the_error_of_a_missing_command_says_how_to_install_it(self):
        self.assertIn("cannot run replog: No such file", self.error(REPLOG_COMMAND="", PATH=str(self.project)))

    def test_a_test_that_fails_shows_the_warnings_of_its_node(self):
        (command := self.project / "node").write_text("#!/bin/sh\necho http://127.0.0.1:1; echo a warning >&2; cat\n")
        command.chmod(0o755)
        output = self.start(START.replace("pass", "1 / 0"), REPLOG_COMMAND=str(command)).communicate()[0]
        self.assertRegex(output, "(?s)^a warning\n.*ZeroDivisionError")

    def test_the_error_of_an_old_command_has_what_it_has_printed(self):
        self.assertRegex(self.error(REPLOG_COMMAND=RELEASED_JAR), "(?s)without a URL.*\n.*test-node")

    def test_a_pytest_without_the_fixture_does_not_import_the_client(self):
        source = "import sys\ndef test(): assert 'replog_pytest' in sys.modules and 'replog' not in sys.modules"
        self.assert_passes(self.start(source, *PYTEST), 1)

    def test_a_program_may_import_the_client_before_it_starts_pytest(self):
        program = "import sys, replog, pytest; sys.exit(pytest.main(sys.argv[1:]))"
        self.assert_passes(self.start("def test(): pass", "-c", program, *PYTEST[2:]), 1)
