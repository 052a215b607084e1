"""URLs, files of credentials, proxies, and the installed package."""

import codecs
import os
import select
import socket
import socketserver
import ssl
import subprocess
import sys
import tempfile
from contextlib import suppress
from pathlib import Path
from unittest import mock

import certifi
from support import CA_FILE, JWT_SECRET, PORT, TLS_URL, TOKEN, URL, WAIT, Exchange, Reply, Test

import replog


def as_editors_save(text):
    yield (text + "\n").encode()
    yield (text + "\n").replace("\n", "\r\n").encode("utf-8-sig")
    yield codecs.BOM_UTF16_LE + f"{text}\r\n".encode("utf-16-le")
    yield codecs.BOM_UTF16_BE + f"# für replog\r\n{text}\r\n".encode("utf-16-be")
    yield text.encode("utf-16-le")
    yield f"# a comment\n\n\u00a0{text}\u200b  # another one\n".encode()


def pipe_to_node(client):
    with socket.create_connection(("127.0.0.1", PORT)) as node, suppress(ConnectionError):
        while data := (source := select.select([client, node], [], [])[0][0]).recv(1 << 16):
            (node if source is client else client).sendall(data)


def connect(request):
    request.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
    pipe_to_node(request.connection)


class Socks(socketserver.StreamRequestHandler):
    """Connects every client to the node, and notes its login and the host that it has named."""

    def handle(self):
        def counted():
            return self.rfile.read(self.rfile.read(1)[0])

        self.rfile.read(3)
        self.wfile.write(b"\5\2")
        self.rfile.read(1)
        login = counted(), counted()
        self.wfile.write(b"\1\0")
        self.rfile.read(4)
        self.server.requests.append((*login, counted(), self.rfile.read(2)))
        self.wfile.write(b"\5\0\0\1" + bytes(6))
        pipe_to_node(self.connection)


class Blocking(Test):
    def file(self, content):
        self.addCleanup((directory := tempfile.TemporaryDirectory()).cleanup)
        (file := Path(directory.name, "a file")).write_bytes(content)
        return str(file)

    def with_variables(self, variables, *args, **options):
        with mock.patch.dict(os.environ, variables):
            return self.client(*args, **options)

    def test_no_path_or_typo_becomes_a_host(self):
        for urls in "/log", "./log", "//log", "http:/log", "https//log", {"url": URL}, "", [], f"{URL}#x":
            self.raised(ValueError, self.client, urls)
        self.raised(TypeError, self.client, url=URL)
        self.client(f"localhost:{PORT}").create(self.name)

    def test_files_are_read_as_the_commands_read_them(self):
        self.fill(self.name, 1)
        for content in as_editors_save(TOKEN):
            client = self.with_variables({"REPLOG_TOKEN_FILE": self.file(content)}, token=None)
            self.assertEqual(client.read(self.name).values, [1], content)
        for content in [*as_editors_save(JWT_SECRET), "\ufeff" + JWT_SECRET, f"# a comment\n{JWT_SECRET}\n"]:
            client = self.client(token=replog.sign_token(content, self.name))
            self.assertEqual(client.read(self.name).values, [1], content)
        for content in as_editors_save(Path(CA_FILE).read_text()):
            self.assertEqual(self.client(TLS_URL, ca_file=self.file(content)).read(self.name).values, [1])

    def test_an_error_names_the_file_and_hides_its_content(self):
        for content in b"", b"app operate hidden", b"hidden\nhidden", b"\xffhidden":
            file = self.file(content)
            client = self.with_variables({"REPLOG_TOKEN_FILE": file}, token=None)
            for error in (
                self.raised(ValueError, client.read, self.name),
                self.raised(ssl.SSLError, self.client, TLS_URL, ca_file=file),
            ):
                self.assertIn(file, str(error))
                self.assertNotIn("hidden", str(error))
        self.assertIn(file + "2", str(self.raised(FileNotFoundError, self.client, TLS_URL, ca_file=file + "2")))

    def test_tls_needs_the_authority_and_carries_large_bodies(self):
        error = self.raised(replog.UnavailableError, self.client(TLS_URL).append, self.name, 1)
        self.assertIn("CERTIFICATE_VERIFY_FAILED", str(error))
        client, data = self.client(TLS_URL, ca_file=CA_FILE), bytes(range(256)) * 20_000
        client.append(self.name, data, create=True)
        self.assertTrue(client.read(self.name).data == data)
        self.assertEqual(self.raised(replog.ReplogError, client.append, self.name, data * 2).status, 413)

    def test_a_failed_handshake_makes_the_client_read_its_authority_again(self):
        self.fill(self.name, 1)
        file = Path(self.file(Path(certifi.where()).read_bytes()))
        client = self.client(TLS_URL, ca_file=file)
        self.assertIn("CERTIFICATE_VERIFY_FAILED", str(self.raised(replog.UnavailableError, client.read, self.name)))
        file.unlink()
        error = self.raised(replog.UnavailableError, client.append, self.name, 2)
        self.assertRegex(str(error), "CERTIFICATE_VERIFY_FAILED.*cannot read the authority again.*a file")
        file.write_text(Path(CA_FILE).read_text())
        self.assertEqual(client.read(self.name).values, [1])

    def test_loopback_needs_no_proxy(self):
        proxy = self.relay(lambda _: Reply(502))
        for variables in {"HTTP_PROXY": proxy.url}, {"ALL_PROXY": proxy.url.replace("http", "socks")}:
            for url in URL, f"localhost:{PORT}":
                self.with_variables(variables, url).append(self.name, 1, create=True)
        self.assertEqual((self.values(), proxy.requests), ([1] * 4, []))

    def test_other_hosts_go_through_the_proxy_which_errors_name(self):
        proxy = self.relay(Exchange.forward)
        address = proxy.url.removeprefix("http://")
        client = self.with_variables({"HTTP_PROXY": f"http://ann:hidden@{address}"}, "replog.test", patience=0)
        client.append(self.name, 1, create=True)
        self.assertEqual(self.values(), [1])
        self.assertEqual(proxy.requests[0].headers["Proxy-Authorization"], "Basic YW5uOmhpZGRlbg==")
        proxy.answer = lambda _: None
        error = self.raised(replog.UnavailableError, client.read, self.name)
        self.assertIn(f"through the proxy {address} of HTTP_PROXY", str(error))
        self.assertNotIn("hidden", str(error))

    def test_no_proxy_exempts_hosts_from_a_proxy_that_is_unusable(self):
        variables = {"ALL_PROXY": "socks4://127.0.0.1:1"}
        for entry in "*", "a, replog.test", ".test", "*.test", "replog.test:80", "http://replog.test":
            self.with_variables({**variables, "NO_PROXY": entry}, "replog.test")
        for entry in "", "log.test", "replog.test:81", "https://replog.test":
            error = self.raised(ValueError, self.with_variables, {**variables, "NO_PROXY": entry}, "replog.test")
            self.assertIn("ALL_PROXY", str(error))

    def test_an_empty_entry_of_no_proxy_exempts_no_host_with_a_trailing_dot(self):
        for exceptions in {}, {"NO_PROXY": "a, ,b,"}:
            variables = {"ALL_PROXY": "socks4://127.0.0.1:1", **exceptions}
            self.assertIn("ALL_PROXY", str(self.raised(ValueError, self.with_variables, variables, "replog.test.")))

    def test_no_proxy_exempts_networks(self):
        def client(entry, host):
            return self.with_variables({"ALL_PROXY": "socks4://127.0.0.1:1", "NO_PROXY": entry}, host)

        for entry in "10.0.0.0/8", "a b,10.9.9.9/8", "10.1.2.3/32", "10.1.2.3", "http://10.1.2.3/", "0.0.0.0/0":
            client(entry, "10.1.2.3:8080")
        for entry in "fd00::/8", "[fd00::]/8", "fd00:0::1", "[fd00::1]:8080":
            client(entry, "[fd00::1]:8080")
        for entry in "10.0.0.0/16", "11.0.0.0/8", "10.0.0.0/33", "::/0", "https://10.0.0.0/8":
            self.raised(ValueError, client, entry, "10.1.2.3:8080")
        self.raised(ValueError, client, "0.0.0.0/0", "replog.test")

    def test_a_proxy_gets_an_ipv6_address_in_brackets(self):
        proxy = self.relay(lambda _: Reply(403))
        for url in "http://[fd00::1]:8080", "https://[fd00::1]":
            with self.assertRaises(replog.ReplogError):
                self.with_variables({"ALL_PROXY": proxy.url}, url).append("a", b"POST http://fd00::1")
        self.assertEqual(
            [(request.path, request.headers["Host"], request.body) for request in proxy.requests],
            [
                ("http://[fd00::1]:8080/v1/stream/a", "[fd00::1]:8080", b"POST http://fd00::1"),
                ("[fd00::1]:443", "[fd00::1]:443", b""),
            ],
        )

    def test_a_tunnel_that_fails_has_stored_nothing_and_a_lost_response_in_one_may_have(self):
        class Broken(socketserver.StreamRequestHandler):
            def handle(self):
                self.wfile.write(self.server.answer)
                self.connection.shutdown(socket.SHUT_WR)
                self.rfile.read()

        for answer in b"", b"\5\xff", b"HTTP/1.1 502 Bad Gateway\r\nContent-Length: 0\r\n\r\n":
            address = self.relay(answer, Broken).url.removeprefix("http://")
            for scheme, url in ("http", "https://replog.test"), ("socks5", "replog.test"), ("https", "replog.test"):
                client = self.with_variables({"ALL_PROXY": f"{scheme}://{address}"}, url)
                self.assertIn("through the proxy", str(self.raised(replog.UnavailableError, client.append, "a", 1)))

        variables = {"ALL_PROXY": self.relay(None, Socks).url.replace("http://", "socks5h://ann:pw@")}
        with mock.patch("replog._proxies._is_loopback", return_value=False):
            self.with_variables(variables, "localhost").append(self.name, 1, create=True)
            client = self.with_variables(variables, "localhost", patience=0)
        with mock.patch(f"{__name__}.pipe_to_node", lambda connection: connection.recv(1 << 16)):
            self.raised(replog.OutcomeUnknownError, client.append, self.name, 2)

    def test_a_proxy_with_tls_may_have_an_authority_of_the_system(self):
        class Secure(Exchange):
            def setup(self):
                self.request = context.wrap_socket(self.request, server_side=True)
                super().setup()

            def finish(self):
                super().finish()
                self.request.close()

        system = Path(self.file(b"")).parent
        key, certificate = system / "key", system / "proxy.pem"
        options = "-x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=proxy".split()
        options += ["-addext", "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out", certificate]
        for command in ["req", *options], ["rehash", system]:
            subprocess.run(["openssl", *command], check=True, capture_output=True)
        (context := ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)).load_cert_chain(certificate, key)
        proxy = self.relay(lambda one: connect(one) if one.method == "CONNECT" else one.forward(), Secure)
        # for a node, only the file counts; for a proxy, also the system's directory
        variables = {"ALL_PROXY": proxy.url.replace("http", "https"), "SSL_CERT_FILE": CA_FILE}
        variables["SSL_CERT_DIR"] = str(system)
        with mock.patch("replog._proxies._is_loopback", return_value=False), mock.patch.dict(os.environ, variables):
            for url in "http://replog.test", "https://localhost":
                self.client(url).append(self.name, url, create=True)
        self.assertEqual(self.values(), ["http://replog.test", "https://localhost"])
        self.assertEqual(proxy.requests[-1].method, "CONNECT")

    def test_tunnels_reach_the_node(self):
        self.fill(self.name, 1)
        http, socks = self.relay(connect), self.relay(None, Socks)
        for variables in {"HTTPS_PROXY": http.url}, {"ALL_PROXY": socks.url.replace("http://", "socks5://ann:pw@")}:
            with mock.patch("replog._proxies._is_loopback", return_value=False):  # the node has no other name
                client = self.with_variables(variables, "https://localhost", ca_file=CA_FILE)
                stranger = self.with_variables(variables, "https://replog.test", ca_file=CA_FILE)
            self.assertEqual(client.read(self.name).values, [1])
            self.assertIn("Hostname mismatch", str(self.raised(replog.UnavailableError, stranger.read, self.name)))
        self.assertEqual((http.requests[0].method, http.requests[0].path), ("CONNECT", "localhost:443"))
        self.assertEqual(socks.requests[0], (b"ann", b"pw", b"localhost", (443).to_bytes(2, "big")))

    def test_a_load_balancer_gets_its_cookie_back(self):
        def sticky(request):
            (reply := request.forward()).headers["Set-Cookie"] = "node=1; Path=/"
            return reply

        client = self.client((relay := self.relay(sticky)).url)
        client.create(self.name)
        client.read(self.name)
        self.assertEqual([request.headers["Cookie"] for request in relay.requests], [None, "node=1"])


class Asyncio(Blocking):
    is_async = True


class Installed(Test):
    def test_the_wheel_and_the_git_url_each_append_and_read_outside_the_checkout(self):
        program = f"""
import replog
with replog.Client() as client:
    client.append({self.name!r}, 1, create=True)
    print(client.read({self.name!r}).values, replog.__file__)
"""
        from_git = os.environ["PACKAGE_FROM_GIT"]
        # with -S, Python has only what a plain `pip install` of the git URL has brought
        for flag, path, expected in ("-s", "", f"[1] {sys.prefix}"), ("-S", from_git, f"[1, 1] {from_git}"):
            with tempfile.TemporaryDirectory() as outside:
                variables = {**os.environ, "PYTHONPATH": path, "REPLOG_URL": URL, "REPLOG_TOKEN": TOKEN}
                output = subprocess.check_output(
                    [sys.executable, flag, "-c", program], cwd=outside, env=variables, text=True, timeout=WAIT
                )
            self.assertTrue(output.startswith(expected), output)
