"""The node of the tests, a relay to it, and a base class that runs each test with both clients."""

import asyncio
import http.client
import inspect
import json
import logging
import os
import queue
import socket
import socketserver
import threading
import time
import unittest
import uuid
from concurrent.futures import Future
from contextlib import closing, contextmanager, suppress
from dataclasses import dataclass, field
from pathlib import Path

import replog

PORT = int(os.environ["NODE_PORT"])
URL = f"http://127.0.0.1:{PORT}"
TLS_URL = f"https://127.0.0.1:{PORT}"
TOKEN = os.environ["NODE_TOKEN"]
CA_FILE = os.environ["NODE_CA_FILE"]
JWT_SECRET = os.environ["NODE_JWT_SECRET"]
CHECKOUT = Path(__file__).parents[3]
TABLE = json.loads((CHECKOUT / "src/test/resources/client-outcomes.json").read_bytes())
WAIT = 40  # for an event; less than the 50 s for which the client bears silence

for variable in list(os.environ):
    if variable.lower().endswith("_proxy") or variable.startswith("REPLOG_"):
        del os.environ[variable]

if os.environ.get("EVENT_LOOP") == "uvloop":
    import uvloop

    asyncio.set_event_loop_policy(uvloop.EventLoopPolicy())


@dataclass
class Reply:
    status: int
    headers: dict = field(default_factory=dict)
    body: bytes = b"<html>a proxy</html>"
    framing: str = "length"  # or "chunks", or "none"
    is_cut: bool = False

    def __bytes__(self):
        body = self.body[: len(self.body) // 2] if self.is_cut else self.body
        headers = {**self.headers, "Connection": "close"}
        if self.framing == "length":
            headers["Content-Length"] = len(self.body)
        elif self.framing == "chunks":
            headers["Transfer-Encoding"] = "chunked"
            body = b"%x\r\n%s\r\n%s" % (len(body), body, b"" if self.is_cut else b"0\r\n\r\n")
        lines = [f"HTTP/1.1 {self.status} Status", *(f"{name}: {value}" for name, value in headers.items())]
        return "\r\n".join([*lines, "", ""]).encode() + body


def reply_of(name):
    answer = TABLE["answers"][name]
    if "status" in answer:
        return Reply(answer["status"], answer["headers"], answer["body"].encode(), is_cut="failure" in answer)


def ask_node(method, path, body=b"", headers=None):
    headers = {"Authorization": f"Bearer {TOKEN}", "Content-Type": "application/json"} if headers is None else headers
    with closing(http.client.HTTPConnection("127.0.0.1", PORT, timeout=WAIT)) as connection:
        connection.request(method, path, body or None, headers)
        response = connection.getresponse()
        hop = "connection", "content-length", "transfer-encoding"
        kept = {name: value for name, value in response.getheaders() if name.lower() not in hop}
        return Reply(response.status, kept, response.read())


class Exchange(socketserver.StreamRequestHandler):
    """One request to a relay."""

    def handle(self):
        with suppress(ConnectionError):  # the client has left
            if line := self.rfile.readline():
                self.method, self.path, _ = line.decode().split()
                self.headers = http.client.parse_headers(self.rfile)
                self.body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                self.server.requests.append(self)
                if reply := self.server.answer(self):
                    self.wfile.write(bytes(reply))

    def forward(self):
        headers = {name: value for name, value in self.headers.items() if name not in ("Host", "Accept-Encoding")}
        return ask_node(self.method, self.path.removeprefix("http://replog.test"), self.body, headers)

    def stay_silent(self):
        """Returns when the client has closed its socket."""
        self.server.silent.put(self)
        with suppress(ConnectionError):
            self.rfile.read()
        self.server.left.put(self)


class Relay(socketserver.ThreadingTCPServer):
    """Gives each request to a function, which returns a Reply, or None to close the connection."""

    daemon_threads = True
    request_queue_size = 256

    def __init__(self, answer, handler=Exchange):
        super().__init__(("127.0.0.1", 0), handler)
        self.answer, self.requests, self.silent, self.left = answer, [], queue.Queue(), queue.Queue()
        self.url = f"http://127.0.0.1:{self.server_address[1]}"
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()

    def close(self):
        self.shutdown()
        self.server_close()


class OnLoop:
    """Makes an AsyncClient look like a Client. Its calls run on one event loop in another thread."""

    def __init__(self, target, loop):
        self.target, self.loop = target, loop

    def __getattr__(self, name):
        member = getattr(self.target, "aclose" if name == "close" else name)
        if not callable(member):
            return OnLoop(member, self.loop) if name == "pools" else member

        def call(*args, **options):
            result = member(*args, **options)
            if hasattr(result, "__aiter__"):
                return OnLoop(result, self.loop)
            return self._run(result) if inspect.iscoroutine(result) else result

        return call

    def __iter__(self):
        async def step():
            return await anext(items, None)

        items = aiter(self.target)
        while (item := self._run(step())) is not None:
            yield item

    def _run(self, coroutine):
        return asyncio.run_coroutine_threadsafe(coroutine, self.loop).result()


class Test(unittest.TestCase):
    is_async = False

    def setUp(self):
        self.name = f"python/{uuid.uuid4()}"
        self.warnings = []
        handler = logging.Handler()
        handler.emit = lambda record: self.warnings.append(record.getMessage())
        logging.getLogger("replog").addHandler(handler)
        self.addCleanup(logging.getLogger("replog").removeHandler, handler)
        self.node = replog.Client(URL, token=TOKEN)
        self.addCleanup(self.node.close)
        if self.is_async:
            stop = threading.Event()
            loop = Future()

            async def serve():
                loop.set_result(asyncio.get_running_loop())
                await asyncio.to_thread(stop.wait)

            ended = background(asyncio.run, serve())
            self.loop = loop.result(WAIT)
            self.addCleanup(ended.result, WAIT)
            self.addCleanup(stop.set)

    def client(self, urls=URL, token=TOKEN, **options):
        client = (replog.AsyncClient if self.is_async else replog.Client)(urls, token=token, **options)
        client = OnLoop(client, self.loop) if self.is_async else client
        self.addCleanup(client.close)
        return client

    def relay(self, answer, handler=Exchange):
        relay = Relay(answer, handler)
        self.addCleanup(relay.close)
        return relay

    def values(self, name=None):
        return self.node.read(name or self.name).values

    def fill(self, name, *values, closes=False):
        """Appends each value on its own. Bytes are JSON."""
        self.node.create(name)
        for value in values:
            self.node.append(name, value, content_type="application/json")
        if closes:
            self.node.close_stream(name)

    def await_warning(self, text):
        return wait_for(lambda: next((one for one in self.warnings if text in one), None))

    def raised(self, kind, function, *args, **options):
        """Returns the error of a call, which must have exactly this class."""
        with self.assertRaises(kind) as caught:
            function(*args, **options)
        self.assertIs(type(caught.exception), kind, caught.exception)
        return caught.exception


def background(function, *args, **options):
    future = Future()

    def run():
        try:
            future.set_result(function(*args, **options))
        except BaseException as error:
            future.set_exception(error)

    threading.Thread(target=run, daemon=True).start()
    return future


def wait_for(condition):
    end = time.monotonic() + WAIT
    while not (result := condition()):
        if time.monotonic() > end:
            raise AssertionError("the condition has not come true")
        time.sleep(0.01)
    return result


@contextmanager
def black_hole():
    """Yields an address that drops all packets: its queue of connections is full."""
    with socket.create_server(("127.0.0.1", 0), backlog=0) as listener:
        with socket.create_connection(listener.getsockname()):
            yield listener.getsockname()


def first_then_node(*answers, path=""):
    """Returns a relay's function that gives the first requests with this path to `answers`."""
    rest = list(answers)
    return lambda request: rest.pop(0)(request) if rest and path in request.path else request.forward()


def values_of(pages):
    return [value for page in pages for value in page.values]


def open_sockets():
    """Returns the number of this process's sockets that lead to the node."""
    count = 0
    for number in map(int, os.listdir("/dev/fd")):
        with suppress(OSError):  # it is no socket
            sock = socket.socket(fileno=number)
            try:
                count += sock.family == socket.AF_INET and sock.getpeername()[1] == PORT
            finally:
                sock.detach()
    return count
