"""A file system on a loop device whose throughput is limited, like that of a volume in a cloud. Needs root."""
import contextlib
import os
import sys
from pathlib import Path

from .harness import scratch
from .machines import run

CGROUPS = Path("/sys/fs/cgroup")


def device_of(directory: Path) -> str:
    device = directory.stat().st_dev
    return f"{os.major(device)}:{os.minor(device)}"


def written_bytes(directory: Path) -> int:
    """Returns what all processes and the file system have written to the device of a directory."""
    statistics = Path("/sys/dev/block", device_of(directory), "stat")
    if not statistics.exists():
        sys.exit(f"{directory} is not on a block device, so the written bytes are unknown")
    return 512 * int(statistics.read_text().split()[6])


def mount(stack: contextlib.ExitStack, in_memory: bool = False) -> Path:
    """Returns an empty ext4 with a journal, which ends with the stack."""
    home = scratch(stack)
    if in_memory:
        run("mount", "-t", "tmpfs", "-o", "size=2G,mode=700", "tmpfs", home)
        stack.callback(run, "umount", "--lazy", home)  # the kernel frees the loop device a little later
    image, directory = home / "image", home / "mounted"
    directory.mkdir()
    run("truncate", "-s", "64G", image)
    run("mkfs.ext4", "-q", "-T", "largefile4", "-J", "size=64", "-E", "lazy_itable_init=0,lazy_journal_init=0", image)
    run("mount", "-o", "loop", image, directory)
    stack.callback(run, "umount", directory)
    return directory


def limit(stack: contextlib.ExitStack, directory: Path, bytes_per_second: int) -> list[object]:
    """Returns the prefix of commands that share a limit for their writes to the device of a directory."""
    is_v1 = (CGROUPS / "blkio").exists()
    group = (CGROUPS / "blkio" if is_v1 else CGROUPS) / f"replog-bench-{os.getpid()}"
    group.mkdir()
    stack.callback(group.rmdir)
    rule = group / ("blkio.throttle.write_bps_device" if is_v1 else "io.max")
    if not rule.exists():
        sys.exit(f"cannot limit the disk: the cgroups of this machine have no {rule.name}")
    rule.write_text(f"{device_of(directory)} {'' if is_v1 else 'wbps='}{bytes_per_second}")
    return ["sh", "-c", 'echo $$ >"$0" && exec "$@"', group / "cgroup.procs"]
