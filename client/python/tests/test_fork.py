"""A forked child has its own connections, locks and producers, and leaves those of its parent alone."""

import asyncio
import json
import multiprocessing
import os
import socket
import subprocess
import sys
import threading
import time
import urllib.request
import warnings
from concurrent.futures import ThreadPoolExecutor
from itertools import count
from pathlib import Path

import uvloop
from support import CA_FILE, PORT, TLS_URL, TOKEN, URL, WAIT, Exchange, Test, background, values_of, wait_for

import replog


class Fork(Test):
    def fork(self, function, *args):
        child = multiprocessing.get_context("fork").Process(target=function, args=args)
        with warnings.catch_warnings():
            warnings.simplefilter("ignore", DeprecationWarning)  # of a fork beside threads
            child.start()
        self.addCleanup(child.kill)
        return child

    def join(self, *children):
        for child in children:
            child.join(WAIT)
            self.assertEqual(child.exitcode, 0)

    def fork_beside_calls(self, client, run, close):
        """Forks while two threads make calls without a pause, and a third waits in a poll."""
        shared, stop = self.name + "/shared", threading.Event()

        def write(who, numbers):
            values = []
            for number in numbers:
                if stop.is_set():
                    break
                values.append(f"{who} {number}")
                run(client.append(f"{self.name}/{who}", values[-1], create=True))
                run(client.append(shared, values[-1]))
                self.assertEqual(run(client.read(f"{self.name}/{who}")).values, values)
            return values

        def child(who):
            write(who, range(5))
            close()

        run(client.append(shared, "first", create=True))
        follow = background(values_of, self.node.follow(shared))
        threads = [background(write, f"thread-{number}", count()) for number in range(2)]
        for batch in range(2):
            self.join(*[self.fork(child, f"child-{batch}-{number}") for number in range(4)])
        stop.set()
        expected = ["first", *(value for thread in threads for value in thread.result(WAIT))]
        expected += [f"child-{batch}-{number} {n}" for batch in range(2) for number in range(4) for n in range(5)]
        run(client.close_stream(shared))
        self.assertCountEqual(self.values(shared), expected)
        self.assertEqual(follow.result(WAIT), self.values(shared))
        close()

    def test_the_blocking_client(self):
        self.fork_beside_calls(self.node, lambda result: result, self.node.close)

    def test_the_blocking_client_with_tls(self):
        client = replog.Client(TLS_URL, token=TOKEN, ca_file=CA_FILE)
        self.fork_beside_calls(client, lambda result: result, client.close)

    def test_the_async_client(self):
        client = replog.AsyncClient(URL, token=TOKEN)
        self.fork_beside_calls(client, asyncio.run, lambda: asyncio.run(client.aclose()))

    def test_a_child_has_an_id_of_its_own(self):
        relay = self.relay(Exchange.forward)
        client = self.client(relay.url)
        self.fill(self.name)
        client.append(self.name, 1)
        for value in 2, 3:
            self.join(self.fork(client.append, self.name, value))
        client.append(self.name, 4)
        ids = [request.headers["Producer-Id"] for request in relay.requests]
        self.assertEqual((self.values(), len(set(ids)), ids[0]), ([1, 2, 3, 4], 3, ids[3]))

    def test_a_child_does_not_wait_for_the_calls_of_its_parent(self):
        relay = self.relay(lambda request: request.stay_silent() if "/stuck" in request.path else request.forward())
        client = self.client(relay.url)
        reads = [background(client.read, "stuck") for _ in range(32)]
        wait_for(lambda: relay.silent.qsize() == 32)
        self.join(self.fork(lambda: (client.append(self.name, 1, create=True), client.close())))
        self.assertEqual((self.values(), relay.left.qsize(), [read for read in reads if read.done()]), ([1], 0, []))

    def test_an_idle_child_keeps_no_connection_of_its_parent_open(self):
        relay = self.relay(Exchange.stay_silent)

        async def run():
            read = asyncio.create_task(replog.AsyncClient(relay.url).read("a"))
            await asyncio.to_thread(relay.silent.get, timeout=WAIT)
            self.fork(time.sleep, 2 * WAIT)
            read.cancel()

        for run_loop in asyncio.run, uvloop.run:
            run_loop(run())
            relay.left.get(timeout=WAIT)

    def test_no_call_imports_a_module(self):
        """A child would wait for ever for an import that another thread of its parent has begun."""
        program = f"""
import asyncio, sys, replog
options = dict(urls="https://localhost:{PORT}", token={TOKEN!r}, ca_file={CA_FILE!r})
blocking, asynchronous = replog.Client(**options), replog.AsyncClient(**options)
async def main():
    await asyncio.get_running_loop().getaddrinfo("localhost", 1)
    before = set(sys.modules)
    blocking.append({self.name!r}, 1, create=True)
    await asynchronous.read({self.name!r})
    print(sorted(set(sys.modules) - before))
asyncio.run(main())
"""
        imported = subprocess.check_output([sys.executable, "-c", program], text=True, timeout=WAIT)
        self.assertEqual(imported, "[]\n", imported)

    def test_gunicorn_with_preload_and_four_workers(self):
        with socket.create_server(("127.0.0.1", 0)) as listener:
            url = f"http://127.0.0.1:{listener.getsockname()[1]}"
            options = "--preload", "--workers=4", "--log-level=warning", "--no-control-socket"
            server = subprocess.Popen(
                [sys.executable, "-m", "gunicorn", *options, f"--bind=fd://{listener.fileno()}", "preloaded_app:app"],
                cwd=Path(__file__).parent,
                env={**os.environ, "REPLOG_URL": URL, "REPLOG_TOKEN": TOKEN, "PREFIX": self.name},
                pass_fds=[listener.fileno()],
            )
        self.addCleanup(server.wait, WAIT)
        self.addCleanup(server.terminate)
        paths, workers = [], set()

        def call(path):
            with urllib.request.urlopen(url + path, timeout=WAIT) as response:
                worker, values = json.load(response)
            self.assertEqual(values, [path])
            return worker

        def has_had_enough():
            paths.extend(batch := [f"/{len(paths) + number}" for number in range(40)])
            workers.update(threads.map(call, batch))
            return len(workers) == 4 and len(paths) >= 80

        with ThreadPoolExecutor(8) as threads:
            wait_for(has_had_enough)
        self.assertCountEqual(self.values(self.name + "/all"), ["preloaded", *paths])
