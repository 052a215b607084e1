"""Times the calls of the Python library and of redis-py for bench/calls, which describes the arguments and the lines."""
import asyncio
import functools
import itertools
import json
import sys
import time
import urllib.request
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import redis
import redis.asyncio
import replog

JOBS, MESSAGES, PAGE = 2000, 10_000, 1000
VALUE = {"text": "x" * 100}
URL, PORT, KIND = sys.argv[1:]
IS_ASYNC = KIND == "asyncio"

# Each call is written once, as a coroutine. For the blocking libraries it never suspends, so a thread can run it.
type Call = Callable[[], Any]
loop = asyncio.new_event_loop()
asyncio.set_event_loop(loop)
client: Any = (replog.AsyncClient if IS_ASYNC else replog.Client)(URL)
peer: Any = (redis.asyncio.Redis if IS_ASYNC else redis.Redis)(host="127.0.0.1", port=int(PORT), max_connections=1000)


async def result(answer: Any) -> Any:
    return await answer if IS_ASYNC else answer


async def take(items: Any) -> Any:
    return await anext(items) if IS_ASYNC else next(items)


def run_blocking(coroutine: Any) -> Any:
    try:
        coroutine.send(None)
    except StopIteration as end:
        return end.value
    raise AssertionError("a blocking call has suspended")


def of_replog(call: str, caller: int, prefix: str) -> Call:
    numbers, pages = itertools.count(), client.follow(f"{prefix}{caller}")
    pages = aiter(pages) if IS_ASYNC else iter(pages)

    async def follow() -> None:
        await result(client.append(f"{prefix}{caller}", VALUE))
        while not (await take(pages)).values:
            pass

    async def messages() -> None:
        items = client.read_messages()
        for _ in range(MESSAGES):
            await take(items)
        await result(items.aclose() if IS_ASYNC else items.close())

    calls: dict[str, Call] = {
        "append": lambda: result(client.append(f"calls/{caller}", VALUE)),
        "add": lambda: result(client.append(f"{prefix}{caller}-{next(numbers)}", VALUE, create=True)),
        "commit": lambda: result(client.commit([replog.Write(f"calls/{i}", [VALUE]) for i in (caller, 255 - caller)])),
        "read": lambda: result(client.read(f"short/{caller}")),
        "last": lambda: result(client.read(f"short/{caller}", last=10)),
        "info": lambda: result(client.info(f"short/{caller}")),
        "follow": follow,
        "message": lambda: result(client.append_message(json.dumps(VALUE), w="majority")),
        "messages": messages,
    }
    return calls[call]


def of_redis(call: str, caller: int, prefix: str) -> Call:
    last_id = "0"

    def append(key: str) -> Any:
        return result(peer.pipeline(transaction=False).xadd(key, {"v": json.dumps(VALUE)}).wait(1, 0).execute())

    async def values(entries: Any) -> list[object]:
        return [json.loads(fields[b"v"]) for _, fields in await result(entries)]

    async def follow() -> None:
        nonlocal last_id
        added, _ = await append(f"{prefix}{caller}")
        assert await result(peer.xread({f"{prefix}{caller}": last_id}, block=0))
        last_id = added

    async def messages() -> None:
        start = b"-"
        for _ in range(MESSAGES // PAGE):
            entries = await result(peer.xrange("log", start, count=PAGE))
            assert len([fields[b"v"].decode() for _, fields in entries]) == PAGE
            start = b"(" + entries[-1][0]

    calls: dict[str, Call] = {
        "append": lambda: append(f"calls/{caller}"),
        "read": lambda: values(peer.xrange(f"short/{caller}")),
        "last": lambda: values(peer.xrevrange(f"short/{caller}", count=10)),
        "info": lambda: result(peer.xinfo_stream(f"short/{caller}")),
        "follow": follow,
        "message": lambda: append("messages"),
        "messages": messages,
    }
    return calls[call]


def repeat(calls: list[Call], seconds: float) -> int:
    """Returns how many calls the callers have made."""
    end = time.perf_counter() + seconds

    async def run(call: Call) -> int:
        count = 0
        while time.perf_counter() < end:
            await call()
            count += 1
        return count

    if IS_ASYNC:
        return sum(loop.run_until_complete(asyncio.gather(*map(run, calls))))
    with ThreadPoolExecutor(len(calls)) as threads:
        return sum(threads.map(run_blocking, map(run, calls)))


def work(call: str, prefix: str, concurrency: int) -> float:
    """Returns when the last job was finished. The worker itself ends later, after its open claim."""
    worker: Any = (replog.AsyncClient if IS_ASYNC else replog.Client)(URL)
    numbers, all_handled = itertools.count(1), asyncio.Event()

    def handle(job: replog.Job) -> object:
        if (number := next(numbers)) == JOBS:
            loop.call_soon_threadsafe(all_handled.set)
        if call == "defer":
            job.defer(86_400)
        elif call == "park":
            job.park("bench")
        return job.finish([replog.Write(f"calls/{number % 256}", [VALUE])]) if call == "finish" else None

    async def run() -> float:
        start: Call = functools.partial(worker.work, "bench", prefix, handle, concurrency=concurrency)
        working = asyncio.ensure_future(start() if IS_ASYNC else asyncio.to_thread(start))
        working.add_done_callback(lambda _: all_handled.set())
        await all_handled.wait()
        while not working.done() and await asyncio.to_thread(has_jobs, prefix):
            pass
        end = time.perf_counter()
        await result(worker.aclose() if IS_ASYNC else worker.close())
        await working
        return end

    return loop.run_until_complete(run())


def has_jobs(prefix: str) -> bool:
    with urllib.request.urlopen(f"{URL}/v1/pools/bench?prefix={prefix}") as response:
        return bool(json.load(response)["appends"])


for line in sys.stdin:
    system, call, callers, seconds, prefix = line.split()
    began, cpu = time.perf_counter(), time.process_time()
    if call in ("work", "queue", "finish", "defer", "park"):
        count, ended = JOBS, work(call, prefix, int(callers))
    else:
        calls = [(of_replog if system == "replog" else of_redis)(call, caller, prefix) for caller in range(int(callers))]
        count, ended = repeat(calls, float(seconds)) * (MESSAGES if call == "messages" else 1), time.perf_counter()
    print(count / (ended - began), (time.process_time() - cpu) * 1e6 / count, flush=True)
