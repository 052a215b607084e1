"""The Python process of bench/lifetime, which describes the commands. Takes a URL."""
import sys
from concurrent.futures import ThreadPoolExecutor

import replog

VALUE = {"text": "x" * 80}
AT_ONCE, BATCH = 8, 10


def work(reader: str, prefix: str, count: int) -> int:
    values: list[object] = []

    def handle(job: replog.Job) -> None:
        values.extend(job.values)
        if len(values) >= count:
            worker.drain()

    with replog.Client(sys.argv[1]) as worker:  # a drain lasts for a client's life
        worker.work(reader, prefix, handle, limit=100)
    return len(values)


def serve(command: str, item: str) -> int:
    name, *rest = item.split(",")
    match command:
        case "append":
            client.append(name, VALUE, key=rest[0] if rest else None)
            return 1
        case "batch":
            client.append_all(name, [VALUE] * BATCH)
            return BATCH
        case "read":
            return len(client.read(name).values)
        case "list":
            return sum(1 for _ in client.list_streams(name))
    return work(rest[0], name, int(rest[1]))


with replog.Client(sys.argv[1]) as client, ThreadPoolExecutor(AT_ONCE) as threads:
    for line in sys.stdin:
        command, *items = line.split()
        print(sum(threads.map(serve, [command] * len(items), items)), flush=True)
