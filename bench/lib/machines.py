"""Gives each server of a cluster a network namespace and a file system of its own. Needs root."""
import abc
import contextlib
import ctypes
import os
import subprocess
import sys
from pathlib import Path

from .harness import Cluster

CLONE_NEWNET = 0x40000000


def run(*command: object) -> None:
    subprocess.run(list(map(str, command)), check=True, stdout=subprocess.DEVNULL)


def ip(arguments: str) -> None:
    run("ip", *arguments.split())


def address(node: int) -> str:
    return f"10.77.0.{node + 1}"


def isolate() -> None:
    """Moves the caller, and the threads and processes that it starts later, into a network that no packet can leave."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET) != 0:
        sys.exit(f"cannot create a network namespace: {os.strerror(ctypes.get_errno())}")
    os.environ.update(no_proxy="*", NO_PROXY="*")
    ip("link set lo up")


class Machines(Cluster, abc.ABC):
    """A bridge connects the servers with this process, which must have called `isolate`."""

    size = 3

    def __init__(self, stack: contextlib.ExitStack) -> None:
        super().__init__(stack, size=0)  # no ports on loopback
        ip("link add hub address 02:00:00:00:00:01 up type bridge")
        stack.callback(ip, "link del hub")
        ip("addr add 10.77.0.100/24 dev hub")
        for node in range(self.size):
            self.add_network(node)
            self.add_disk(node)
        for node in range(self.size):
            self.start(node)

    @abc.abstractmethod
    def command(self, node: int) -> list[object]:
        """Returns the command of a server."""

    def add_network(self, node: int) -> None:
        name = self.namespace(node)
        ip(f"netns add {name}")
        self.stack.callback(ip, f"netns del {name}")
        ip(f"link add node{node} master hub up type veth peer name eth0 netns {name}")
        self.stack.callback(ip, f"link del node{node}")
        for step in ("link set lo up", f"addr add {address(node)}/24 dev eth0", "link set eth0 up"):
            ip(f"-n {name} {step}")

    def add_disk(self, node: int) -> None:
        image = self.data / f"{node}.img"
        self.disk(node).mkdir()
        run("truncate", "-s", "4G", image)
        run("mkfs.ext4", "-q", image)
        run("mount", "-o", "loop", image, self.disk(node))
        self.stack.callback(run, "umount", self.disk(node))

    def namespace(self, node: int) -> str:
        return f"{self.data.name}-{node}"

    def disk(self, node: int) -> Path:
        return self.data / str(node)

    def inside(self, node: int) -> list[str]:
        """Returns the prefix that runs a command in a server's network."""
        return ["nsenter", f"--net=/run/netns/{self.namespace(node)}"]

    def start(self, node: int) -> None:
        self.spawn(*self.inside(node), *self.command(node))

    def start_again(self, node: int) -> None:
        self.start(node)
        self.processes[node] = self.processes.pop()

    def follower(self, leader: int) -> int:
        return max(node for node in range(self.size) if node != leader)
