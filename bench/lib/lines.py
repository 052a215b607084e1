"""Hosts whose lines to one hub have a delay and a rate. A relay carries their packets, so TCP acts as on a real link."""
import contextlib
import ctypes
import fcntl
import heapq
import itertools
import multiprocessing
import os
import select
import socket
import struct
import time
from collections.abc import Iterator

from .machines import CLONE_NEWNET, address, ip

LIBC = ctypes.CDLL(None, use_errno=True)
OWN_NETWORK = "/proc/thread-self/ns/net"
TUNSETIFF, TUNSETOFFLOAD, TUN_FLAGS, TCP_OFFLOAD = 0x400454CA, 0x400454D0, 0x5001, 3
OFFLOAD_BYTES, HEADER_BYTES, SEGMENT_BYTES = 10, 52, 1448
DESTINATION = slice(OFFLOAD_BYTES + 16, OFFLOAD_BYTES + 20)
BYTES_PER_MBIT = 125_000
QUEUE_SECONDS = 0.1  # a line drops a packet that would wait longer


class Line(ctypes.Structure):
    """Shared with the relay. The rate holds for each direction, and 0 means no limit."""

    _fields_ = [(name, ctypes.c_double) for name in ("delay_seconds", "mbit", "sent_bytes", "received_bytes")]


@contextlib.contextmanager
def entered(namespace: int | None) -> Iterator[None]:
    """Moves the calling thread into a network namespace, or into a new one."""

    def check(result: int) -> None:
        if result != 0:
            raise RuntimeError(f"cannot enter a network namespace: {os.strerror(ctypes.get_errno())}")

    with open(OWN_NETWORK) as before:
        check(LIBC.unshare(CLONE_NEWNET) if namespace is None else LIBC.setns(namespace, CLONE_NEWNET))
        try:
            yield
        finally:
            check(LIBC.setns(before.fileno(), CLONE_NEWNET))


class Host:
    """A network namespace that packets can leave only through the relay."""

    def __init__(self, stack: contextlib.ExitStack, number: int) -> None:
        self.line = multiprocessing.RawValue(Line)
        with entered(None):
            self.namespace = stack.enter_context(open(OWN_NETWORK)).fileno()
            self.tun = stack.enter_context(open("/dev/net/tun", "r+b", buffering=0)).fileno()
            fcntl.ioctl(self.tun, TUNSETIFF, struct.pack("16sH22x", b"eth0", TUN_FLAGS))
            fcntl.ioctl(self.tun, TUNSETOFFLOAD, TCP_OFFLOAD)  # a burst travels as one packet, so Python keeps up
            for step in ("link set lo up", "link set eth0 up txqueuelen 10000", f"addr add {address(number)} dev eth0",
                         "route add 10.77.0.0/24 dev eth0 congctl cubic"):
                ip(step)


def start_hosts(stack: contextlib.ExitStack, count: int) -> list[Host]:
    hosts = [Host(stack, number) for number in range(count)]
    process = multiprocessing.get_context("fork").Process(target=relay, args=(hosts,), daemon=True)
    process.start()
    stack.callback(process.join)
    stack.callback(process.kill)
    return hosts


def relay(hosts: list[Host]) -> None:
    """Carries each packet up the line of its sender, and down that of its receiver."""
    by_tun = {host.tun: host for host in hosts}
    by_address = {socket.inet_aton(address(number)): host for number, host in enumerate(hosts)}
    travelling: list[tuple[float, int, bool, bytes]] = []
    busy_until: dict[tuple[Host, bool], float] = {}
    order, parent = itertools.count(), os.getppid()
    os.nice(-10)  # a busy machine must not lengthen the lines
    os.setpgrp()  # after Ctrl-C, the clients still need their answers

    def cross(host: Host, is_up: bool, now: float, packet: bytes) -> None:
        line, data = host.line, len(packet) - OFFLOAD_BYTES - HEADER_BYTES
        size = data + HEADER_BYTES * max(1, -(-data // SEGMENT_BYTES))
        begin, rate = max(now, busy_until.get((host, is_up), 0)), line.mbit * BYTES_PER_MBIT
        if begin - now <= QUEUE_SECONDS:
            line.sent_bytes += size * is_up
            line.received_bytes += size * (not is_up)
            end = busy_until[host, is_up] = begin + (size / rate if rate else 0)
            heapq.heappush(travelling, (end + line.delay_seconds, next(order), is_up, packet))

    while os.getppid() == parent:
        for tun in select.select(by_tun, [], [], max(0, travelling[0][0] - time.monotonic()) if travelling else 1)[0]:
            if (packet := os.read(tun, 1 << 17))[DESTINATION] in by_address:
                cross(by_tun[tun], True, time.monotonic(), packet)
        while travelling and travelling[0][0] <= time.monotonic():
            at, _, is_at_hub, packet = heapq.heappop(travelling)
            if is_at_hub:
                cross(by_address[packet[DESTINATION]], False, at, packet)
            else:
                os.write(by_address[packet[DESTINATION]].tun, packet)
