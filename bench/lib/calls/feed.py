"""The Python side of bench/feed, which describes the tasks and the protocol."""
import asyncio
import json
import sys
from typing import Any

import redis
import redis.asyncio
import replog

IS_ASYNC = sys.argv[1] == "asyncio"


async def result(answer: Any) -> Any:
    return await answer if IS_ASYNC else answer


async def read(task: str, port: int, name: str, wanted: int) -> None:
    client: Any = (replog.AsyncClient if IS_ASYNC else replog.Client)(f"http://127.0.0.1:{port}")
    pages = client.follow(f"{name}s") if task == "follow" else client.feed(name, follow=task == "feed")
    pages, count = aiter(pages) if IS_ASYNC else iter(pages), 0
    while (task == "rebuild" or count < wanted) and (page := await result((anext if IS_ASYNC else next)(pages, None))) is not None:
        appends = [page] if task == "follow" else page.changes
        values = sum(1 for append in appends for value in append.values if value["text"])
        count += values
        if task != "rebuild":
            print(end="\n" * values, flush=True)
    if task == "rebuild":
        print(count, flush=True)
    await result(pages.aclose() if IS_ASYNC else pages.close())
    await result(client.aclose() if IS_ASYNC else client.close())


async def xread(port: int, key: str, wanted: int) -> None:
    peer: Any = (redis.asyncio.Redis if IS_ASYNC else redis.Redis)(host="127.0.0.1", port=port, protocol=2)
    count, last = 0, b"0"
    while count < wanted:
        [(_, entries)] = await result(peer.xread({key: last}, count=10_000))
        count += sum(1 for _, fields in entries if json.loads(fields[b"v"].decode())["text"])
        last = entries[-1][0]
    print(count, flush=True)
    await result(peer.aclose() if IS_ASYNC else peer.close())


def main() -> None:
    for task, port, name, wanted in map(str.split, sys.stdin):
        asyncio.run(xread(int(port), name, int(wanted)) if task == "xread" else read(task, int(port), name, int(wanted)))


main()
