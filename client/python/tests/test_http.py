"""The client speaks HTTP and TLS as any good HTTP library does."""

import gzip
import os
import queue
import random
import socket
import ssl
import subprocess
import tempfile
from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from unittest import mock

from support import WAIT, Exchange, Relay, Reply, Test

import replog

PAGE = {"Stream-Next-Offset": "1", "Stream-Up-To-Date": "true", "Content-Type": "application/octet-stream"}
STORED = b"HTTP/1.1 200 OK\r\nStream-Next-Offset: 1\r\nContent-Type: application/json\r\nContent-Length: 0\r\n\r\n"


class KeptAlive(Exchange):
    """Serves requests until the client leaves, or the answer shuts the connection down."""

    def handle(self) -> None:
        with suppress(ConnectionError):
            while self.rfile.peek(1):
                super().handle()


class Blocking(Test):
    def tls_relay(self, name: str, answer: Callable[[Exchange], object]) -> tuple[Relay, Path]:
        """Returns a server with a certificate for this name, and that certificate, alone in a hashed directory."""

        class Secure(Exchange):
            def setup(self) -> None:
                self.request = context.wrap_socket(self.request, server_side=True, do_handshake_on_connect=False)
                super().setup()

            def handle(self) -> None:
                with self.request, suppress(ssl.SSLError):  # the client refuses the certificate
                    super().handle()

        directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        key, certificate = directory / "key", directory / "server.pem"
        options = f"-x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN={directory.name}".split()
        options += ["-addext", f"subjectAltName={name}", "-keyout", key, "-out", certificate]
        for command in ["req", *options], ["rehash", directory]:
            subprocess.run(["openssl", *command], check=True, capture_output=True)
        (context := ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)).load_cert_chain(certificate, key)
        relay = self.relay(answer, Secure)
        relay.url = relay.url.replace("http", "https")
        return relay, certificate

    def test_a_certificate_must_name_the_host(self) -> None:
        for name, right, wrong in (
            ("DNS:localhost", "localhost", "127.0.0.1"),
            ("IP:127.0.0.1", "127.0.0.1", "localhost"),
        ):
            relay, certificate = self.tls_relay(name, lambda _: STORED)
            stranger = self.client(relay.url.replace("127.0.0.1", wrong), ca_file=certificate)
            self.assertIn("mismatch", str(self.raised(replog.UnavailableError, stranger.append, "a", 1)))
            self.assertEqual(relay.requests, [])
            self.assertEqual(
                self.client(relay.url.replace("127.0.0.1", right), ca_file=certificate).append("a", 1), "1"
            )

    def test_exactly_one_source_of_authorities_counts(self) -> None:
        def is_trusted(ca_file: Path | None = None, **variables: Path) -> bool:
            with mock.patch.dict(os.environ, {name: str(path) for name, path in variables.items()}):
                try:
                    return self.client(relay.url, ca_file=ca_file).append("a", 1) == "1"
                except replog.UnavailableError as error:
                    self.assertIn("CERTIFICATE_VERIFY_FAILED", str(error))
                    return False

        self.enterContext(mock.patch.dict(os.environ, SSL_CERT_FILE="", SSL_CERT_DIR=""))
        (relay, right), (_, other) = (self.tls_relay("IP:127.0.0.1", lambda _: STORED) for _ in range(2))
        self.assertTrue(is_trusted(SSL_CERT_FILE=right))
        self.assertTrue(is_trusted(SSL_CERT_DIR=right.parent))
        self.assertFalse(is_trusted())
        self.assertFalse(is_trusted(SSL_CERT_FILE=other, SSL_CERT_DIR=right.parent))
        self.assertFalse(is_trusted(other, SSL_CERT_FILE=right, SSL_CERT_DIR=right.parent))

    def test_a_tunnel_gets_the_login_of_its_proxy_and_not_the_token(self) -> None:
        proxy = self.relay(lambda _: Reply(407))
        with mock.patch.dict(os.environ, HTTPS_PROXY=proxy.url.replace("//", "//ann:p%40ss@")):
            client = self.client("https://replog.test")
        self.assertIn("407", str(self.raised(replog.UnavailableError, client.append, "a", 1)))
        [request] = proxy.requests
        self.assertEqual((request.method, request.path), ("CONNECT", "replog.test:443"))
        self.assertEqual(request.headers["Proxy-Authorization"], "Basic YW5uOnBAc3M=")
        self.assertIsNone(request.headers["Authorization"])

    def test_a_url_keeps_its_path_and_gets_its_host_in_ascii(self) -> None:
        proxy = self.relay(lambda _: Reply(200, PAGE))
        with mock.patch.dict(os.environ, HTTP_PROXY=proxy.url):
            self.client(["HTTP://Bücher.test:80/my log/"]).read("ä?#", "a&b")
        [request] = proxy.requests
        self.assertEqual(request.path, "http://xn--bcher-kva.test/my%20log/v1/stream/%C3%A4%3F%23?offset=a%26b")
        self.assertEqual(request.headers["Host"], "xn--bcher-kva.test")

    def test_cookies_follow_their_attributes(self) -> None:
        cookies = b"a=1; Path=/", b"b=2; Path=/v1", b"c=3; Path=/other", b"d=4; Path=/; Secure", b"e=5; Domain=a.test"
        lines = [
            b"".join(b"Set-Cookie: %b\r\n" % one for one in cookies),
            b"Set-Cookie: a=; Path=/; Max-Age=0\r\n",
            b"",
        ]

        def answer(request: Exchange) -> bytes:
            sent.append(request.headers["Cookie"])
            return STORED[:-2] + lines.pop(0) + b"\r\n"

        sent, client = [], self.client(self.relay(answer, KeptAlive).url)
        for _ in range(3):
            client.append("a", 1)
        self.assertEqual(sent, [None, "b=2; a=1", "b=2"])

    def test_it_asks_for_gzip_and_unpacks_it(self) -> None:
        data = random.Random(1).randbytes(100_000) + bytes(5_000_000)
        packed = Reply(200, {**PAGE, "Content-Encoding": "gzip"}, gzip.compress(data))
        for framing in "length", "chunks":
            relay = self.relay(lambda _, framing=framing: replace(packed, framing=framing))
            self.assertTrue(self.client(relay.url).read("a").data == data)
            self.assertEqual(relay.requests[0].headers["Accept-Encoding"], "gzip")
        damaged = self.client(self.relay(lambda _: replace(packed, body=b"no gzip")).url, patience=0)
        self.raised(replog.UnavailableError, damaged.read, "a")

    def test_calls_share_one_connection_also_after_a_head(self) -> None:
        def answer(request: Exchange) -> bytes:
            ports.append(request.client_address[1])
            return heads.pop() if request.method == "HEAD" else STORED

        heads = [STORED.replace(b"Content-Length: 0\r\n", one) for one in (b"", b"Content-Length: 7\r\n")]
        ports, client = [], self.client(self.relay(answer, KeptAlive).url, patience=0)
        for _ in range(2):
            self.assertEqual((client.info("a").offset, client.append("a", 1)), ("1", "1"))
        self.assertEqual(ports, ports[:1] * 4)

    def test_a_connection_that_ends_or_speaks_while_it_is_idle_causes_no_doubt(self) -> None:
        connections = queue.Queue()
        relay = self.relay(lambda request: connections.put(request.connection) or STORED, KeptAlive)
        client = self.client(relay.url, patience=0)
        client.append("a", 1)
        connections.get(timeout=WAIT).shutdown(socket.SHUT_RDWR)
        self.assertEqual(client.append("a", 2), "1")
        connections.get(timeout=WAIT).sendall(bytes(Reply(408)))
        self.assertEqual((client.append("a", 3), len(relay.requests)), ("1", 3))

    def test_a_read_avoids_a_connection_that_its_server_has_just_ended(self) -> None:
        connections = queue.Queue()
        page = STORED.replace(b"Length: 0\r\n\r\n", b"Length: 3\r\nStream-Up-To-Date: true\r\n\r\n[1]")
        client = self.client(self.relay(lambda one: connections.put(one.connection) or page, KeptAlive).url, patience=0)
        for _ in range(30):
            self.assertEqual(client.read("a").values, [1])
            connections.get(timeout=WAIT).shutdown(socket.SHUT_RDWR)

    def test_any_of_two_connection_headers_ends_the_connection(self) -> None:
        connections = set()
        closing = STORED.replace(b"OK\r\n", b"OK\r\nConnection: close\r\nConnection: x\r\n")
        client = self.client(self.relay(lambda one: connections.add(one.connection) or closing, KeptAlive).url)
        client.append("a", 1)
        client.append("a", 2)
        self.assertEqual(len(connections), 2)

    def test_a_head_with_bare_line_feeds_fails_at_once(self) -> None:
        client = self.client(self.relay(lambda _: STORED.replace(b"\r", b""), KeptAlive).url, patience=0)
        self.assertIn("CRLF", str(self.raised(replog.UnavailableError, client.read, "a")))

    def test_an_early_refusal_of_a_long_body_is_read(self) -> None:
        class Early(Exchange):
            def handle(self) -> None:
                self.rfile.readline()
                self.wfile.write(bytes(Reply(413)))

        client = self.client(self.relay(None, Early).url, patience=0)
        self.assertEqual(self.raised(replog.ReplogError, client.append, "a", bytes(30_000_000)).status, 413)

    def test_a_body_may_end_with_its_connection_and_follow_interim_responses(self) -> None:
        interim = b"HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 103 Early Hints\r\nStream-Closed: true\r\n\r\n"
        final = bytes(Reply(200, {**PAGE, "Content-Type": "application/json"}, b"[1,2]", framing="none"))
        for response in final, interim + final, final.replace(b"1.1", b"1.0"):
            page = self.client(self.relay(lambda _, response=response: response).url, patience=0).read("a")
            self.assertEqual((page.values, page.closed), ([1, 2], False))

    def test_no_text_of_a_caller_adds_a_header(self) -> None:
        client = self.client((relay := self.relay(lambda _: STORED)).url)
        for text in "a\r\nStream-Closed: true", "a\nb", "a\0", "ä", " ":
            with self.subTest(text):
                self.assertRaises(ValueError, client.append, "a", 1, at=text)
                self.assertRaises(ValueError, client.create, "a", f"text/{text}" if text.strip() else "\r")
        self.assertEqual(relay.requests, [])


class Asyncio(Blocking):
    is_async = True
