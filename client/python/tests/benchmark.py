"""Compares 1,000 calls at once with the same calls eight at a time. The node is that of REPLOG_URL."""

import asyncio
import statistics
import time
import uuid
from concurrent.futures import ThreadPoolExecutor

import replog

NAMES = [f"benchmark/{uuid.uuid4()}" for _ in range(1000)]


def with_tasks(call, width):
    async def run():
        async with replog.AsyncClient() as client:

            async def in_turn(names):
                for name in names:
                    await call(client, name)

            await asyncio.gather(*(in_turn(NAMES[first::width]) for first in range(width)))

    asyncio.run(run())


def with_threads(call, width):
    with replog.Client() as client, ThreadPoolExecutor(width) as threads:
        list(threads.map(lambda name: call(client, name), NAMES))


def seconds(run, call, width):
    start = time.perf_counter()
    run(call, width)
    return time.perf_counter() - start


CALLS = {"append": lambda client, name: client.append(name, 1), "read": lambda client, name: client.read(name)}

with_tasks(lambda client, name: client.create(name), 8)
for run in with_tasks, with_threads:
    for what, call in CALLS.items():
        pairs = [(seconds(run, call, 1000), seconds(run, call, 8)) for _ in range(3)]
        ratio = statistics.median(at_once / eight for at_once, eight in pairs)
        print(f"{what} {run.__name__}: ratio {ratio:.2f};", *(f"{one:.2f} s / {other:.2f} s," for one, other in pairs))
with_tasks(lambda client, name: client.delete(name), 8)
