"""Reads tokens, secrets and certificates as the nodes and the commands do, whichever editor has saved them."""

import codecs
import os
import re
import ssl
import unicodedata
from pathlib import Path

import certifi

_TOKEN = re.compile(r"[A-Za-z0-9._~+/=-]+")
_TOKEN_RULE = "letters, digits and -._~+/="

urls_of_test_nodes: set[str] = set()
"""A client of these nodes ignores the credentials of the environment, which are meant for another cluster."""


def lines_of(content: str | bytes) -> list[str]:
    """Returns the lines that have more than a comment. A word that begins with # starts a comment."""
    lines = (re.sub(r"(^|\s)#.*", "", line, flags=re.ASCII).strip() for line in _visible(content).split("\n"))
    return [line for line in lines if line]


def checked_token(token: object) -> str:
    if not isinstance(token, str) or not _is_token(lines := lines_of(token)):
        raise ValueError(f"a token must consist of {_TOKEN_RULE}")
    return lines[0]


def read_token(file: str) -> str:
    if not _is_token(lines := lines_of(Path(file).read_bytes())):
        raise ValueError(f"{file} must contain only one token, without a name or role: {_TOKEN_RULE}")
    return lines[0]


def read_authority(file: str | os.PathLike[str]) -> ssl.SSLContext:
    text = _visible(Path(file).read_bytes())
    certificates = re.findall(r"-----BEGIN CERTIFICATE-----[A-Za-z0-9+/=\s]*-----END CERTIFICATE-----", text, re.ASCII)
    try:
        if certificates:
            return ssl.create_default_context(cadata=re.sub(r" *\n\s*", "\n", "\n".join(certificates)))
        return ssl.create_default_context(cafile=file)  # OpenSSL has more forms
    except ssl.SSLError as error:
        raise ssl.SSLError(error.errno, f"{file} must contain certificates as PEM: {error}") from error


def default_authorities() -> ssl.SSLContext:
    """Trusts only SSL_CERT_FILE, or else only SSL_CERT_DIR, or else the public authorities."""
    file, directory = os.environ.get("SSL_CERT_FILE"), os.environ.get("SSL_CERT_DIR")
    if directory and not file:
        return ssl.create_default_context(capath=directory)
    return ssl.create_default_context(cafile=file or certifi.where())


def _is_token(lines: list[str]) -> bool:
    return len(lines) == 1 and _TOKEN.fullmatch(lines[0]) is not None


def _visible(content: str | bytes) -> str:
    """UTF-16 without a mark needs no charset: credentials are ASCII, and zeros are invisible."""
    if not isinstance(content, str):
        is_utf16 = content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
        content = (codecs.utf_16_decode(content, "replace", True)[0]) if is_utf16 else content.decode(errors="replace")
    content = content.removeprefix("ï»¿")  # the mark, as Windows reads UTF-8 by default
    content = re.sub(r"\r\n?", "\n", re.sub(r"[\x00\x1a]|\x1b\[[0-9;]*[mK]", "", content))
    if content.isascii():
        return content
    return "".join({"Cf": "", "Zs": " "}.get(unicodedata.category(one), one) for one in content)
