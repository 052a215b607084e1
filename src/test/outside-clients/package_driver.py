"""Lets the tests in Java call the Python package, as package-driver.js does for the TypeScript one.

The argument is "blocking" or "asyncio". Each line of the input is a call, and runs beside the others.
"""

import asyncio
import base64
import concurrent.futures
import dataclasses
import inspect
import json
import logging
import os
import re
import sys
import threading
from collections.abc import AsyncIterable, Iterator
from datetime import datetime

import replog

IS_BLOCKING = sys.argv[1] == "blocking"
clients, followers, gates, producers = {}, {}, {}, {}
output = threading.Lock()


def plain(value):
    if isinstance(value, bytes):
        return base64.b64encode(value).decode()
    if isinstance(value, datetime):
        return value.isoformat()
    if isinstance(value, replog.ReplogError):
        return {"name": type(value).__name__, "text": str(value), "problem": value.problem, "stream": value.stream}
    if isinstance(value, Exception):
        return {"name": type(value).__name__, "text": repr(value)}
    names = [field.name for field in dataclasses.fields(value)]
    return {name: getattr(value, name) for name in names if name not in ("stop", "_verdict")}


def say(**members):
    with output:
        print(json.dumps(members, default=plain), flush=True)


class FalseError(Exception):
    def __bool__(self):
        return False


class CancelledCall(Exception):
    pass


class Warnings(logging.Handler):
    def emit(self, record):
        say(id=0, event=record.getMessage())


async def run(function, *args, cancel=None, **options):
    """After `cancel` seconds, cancels the call. Nothing can cancel a blocking call, so that gets a deadline."""
    if IS_BLOCKING:
        if cancel:
            options["deadline"] = cancel

        def in_thread():
            result = function(*args, **options)
            return list(result) if isinstance(result, Iterator) else result

        return await asyncio.to_thread(in_thread)
    result = function(*args, **options)
    if isinstance(result, AsyncIterable):
        return [item async for item in result]
    async with asyncio.timeout(cancel) as timeout:
        try:
            return await result if inspect.isawaitable(result) else result
        except asyncio.CancelledError:
            if timeout.expired():
                raise CancelledCall from None
            raise


def connect(id, name, tokens=None, **options):
    def token():
        say(id=id, event="token")
        return replog.sign_token(**in_python(tokens.pop(0) if len(tokens) > 1 else tokens[0]))

    options.setdefault("token", token if tokens else None)
    clients[name] = (replog.Client if IS_BLOCKING else replog.AsyncClient)(**options)
    os.environ.pop("REPLOG_TLS_CA_FILE", None)  # only the first client uses TLS


async def follow(id, client, streams, goes_on=False):
    """A value {"add": NAME} adds a stream. A number in place of the streams continues an earlier call."""
    on_error = (lambda error: say(id=id, event=error)) if goes_on else None
    follower = followers[streams] if isinstance(streams, int) else client.follow(streams, on_error=on_error)
    followers[id] = follower

    def take(page):
        say(id=id, event=page)
        for value in page.values:
            if isinstance(value, dict) and "add" in value:
                follower.add(value["add"])

    if IS_BLOCKING:
        await asyncio.to_thread(lambda: [take(page) for page in follower])
    else:
        async for page in follower:
            take(page)


async def watch(id, client, prefix):
    if IS_BLOCKING:
        await asyncio.to_thread(lambda: [say(id=id, event=change) for change in client.watch(prefix)])
    else:
        async for change in client.watch(prefix):
            say(id=id, event=change)


async def work(id, client, reader, prefix, **options):
    """The value "bad" fails, and "hold" waits until the call "proceed" or until the handler must stop."""
    gate = gates[id] = threading.Event()

    def holds(job):
        say(id=id, event=job)
        if "bad" in job.values:
            raise FalseError("no item 👎")
        return "hold" in job.values

    def blocking(job):
        if holds(job):
            while not gate.is_set() and not job.stop.wait(0.02):
                pass

    async def cancellable(job):
        if holds(job):
            while not gate.is_set():
                await asyncio.sleep(0.02)

    await run(client.work, reader, prefix, blocking if IS_BLOCKING else cancellable, **options)


async def produce(id, client, name, **options):
    """Sends the numbers from 0 as text until the call "proceed", and returns their count."""
    gate = gates[id] = threading.Event()
    producer, count = client.producer(name, **options), 0
    while not gate.is_set():
        await run(producer.send, str(count))
        count += 1
        await asyncio.sleep(0.002)
    await run(producer.close)
    return count


async def use_producer(id, client, call, first, values=(), **options):
    """The first argument is the name of a new producer's stream, or the id of the call that has made the producer."""
    if call == "producer":
        producers[id] = client.producer(first, **options)
    elif call == "send" and IS_BLOCKING:
        await run(list, map(producers[first].send, values))
    elif call == "send":
        for value in values:
            await producers[first].send(value)
    else:
        await run(producers[first].flush if call == "flush" else producers[first].close)


async def copy(id, client, name, with_producer):
    """Reads the first value of a stream, and appends it again."""
    value = (await run(client.read, name)).values[0]
    if with_producer:
        producer = client.producer(name)
        await run(producer.send, value)
        await run(producer.close)
    else:
        await run(client.append, name, value)


def generator(job):
    yield job


def snake(name):
    return re.sub("[A-Z]", lambda letter: "_" + letter[0].lower(), name)


def in_python(options):
    return {snake(key.removesuffix("Ms")): value / 1000 if key.endswith("Ms") else value for key, value in options.items()}


async def serve(id, client, call, args, options):
    options = in_python(options)
    args = [base64.b64decode(arg["base64"]) if isinstance(arg, dict) and "base64" in arg else arg for arg in args]
    try:
        if call == "connect":
            result = connect(id, client, **options)
        elif call == "proceed":
            result = gates[args[0]].set()
        elif call in ("follow", "watch", "work", "produce", "copy"):
            result = await globals()[call](id, clients[client], *args, **options)
        elif call in ("producer", "send", "flush", "closeProducer"):
            result = await use_producer(id, clients[client], call, *args, **options)
        elif call == "commit":
            result = await run(clients[client].commit, [replog.Write(**write) for write in args[0]], **options)
        elif call == "workWithYield":
            result = await run(clients[client].work, *args, generator)
        elif call == "close":
            result = await run(clients[client].close if IS_BLOCKING else clients[client].aclose)
        else:
            result = await run(getattr(clients[client], snake(call)), *args, **options)
        say(id=id, result=result)
    except Exception as error:
        say(id=id, error=error)


async def main():
    asyncio.get_running_loop().set_default_executor(concurrent.futures.ThreadPoolExecutor(50))
    logging.getLogger("replog").addHandler(Warnings())
    calls = []
    while line := await asyncio.to_thread(sys.stdin.buffer.readline):
        calls.append(asyncio.create_task(serve(**json.loads(line))))


asyncio.run(main())
