"""Plays the cases of client-commits.json, as the clients of the other languages do."""

import asyncio
import inspect
import json
import re
import time
from typing import Any

from support import CHECKOUT, TOKEN, WAIT, Exchange, Reply, Test, background
from test_outcomes import ERRORS

import replog

type Json = dict[str, Any]

TABLE = json.loads((CHECKOUT / "src/test/resources/client-commits.json").read_bytes())
KINDS = {**ERRORS, "job-lost": replog.JobLostError, "ended": RuntimeError}


def reply_of(answer: Json) -> Reply | None:
    body = json.dumps(answer["body"]).encode() if "body" in answer else b""
    return None if "failure" in answer else Reply(answer["status"], answer["headers"], body)


def described(request: Exchange) -> Json:
    headers = request.headers
    numbers = {name: int(headers.get(f"Producer-{name}", -1)) for name in ("epoch", "seq")}
    return {
        "method": request.method,
        "path": request.path,
        "body": json.loads(request.body or "null"),
        "create": json.loads(headers.get("Replog-Create", "null")),
        "at": headers["If-Match"],
        "ttl": headers["Stream-TTL"],
        "producer": headers["Producer-Id"] and {"id": headers["Producer-Id"], **numbers},
    }


def matches(pattern: Any, value: Any, bound: Json) -> bool:
    if pattern is None or value is None:
        return pattern is value
    if isinstance(pattern, dict):
        is_valid = "call" not in value or re.fullmatch("[0-9a-f]{32}", value["call"]) is not None
        return is_valid and all(matches(one, value.get(name), bound) for name, one in pattern.items())
    if isinstance(pattern, list):
        return len(pattern) == len(value) and all(matches(*pair, bound) for pair in zip(pattern, value, strict=True))
    if pattern == "$age":
        return type(value) is int and value >= 0
    if isinstance(pattern, str) and pattern.startswith("$"):
        is_taken = isinstance(value, str) and value in [one for name, one in bound.items() if name != pattern]
        return not is_taken and bound.setdefault(pattern, value) == value
    return pattern in ("*", value)


def in_python(members: Json) -> Json:
    options = {re.sub("[A-Z]", lambda letter: "_" + letter[0].lower(), name): one for name, one in members.items()}
    if "text" in options:
        options["append"] = options.pop("text")
    if "create" in options:
        options["create"] = in_python(options["create"])
    return options


def begin(call: Json, target: Any) -> Any:
    """Makes a call of a client or of a job."""
    options = in_python({name: call[name] for name in ("at", "key", "create") if name in call})
    match call["call"]:
        case "commit" | "finish" as method:
            return getattr(target, method)([replog.Write(**in_python(one)) for one in call["writes"]], **options)
        case "append":
            return target.append_all(call["stream"], call["append"], **options)
        case "create":
            return target.create(call["stream"], **options["create"])
        case "fork":
            return target.fork("source", call["stream"], **options["create"])
        case "defer":
            return target.defer(60)
    return target.park("why")


class Blocking(Test):
    def test_the_cases_of_all_clients(self) -> None:
        self.assertTrue(TABLE["cases"])
        for case in TABLE["cases"]:
            with self.subTest(case["name"]):
                self.play(case["calls"])

    def play(self, calls: list[Json]) -> None:
        script, seen, claims, outcomes, bound = [], [], ["job"], [], {}

        def answer(request: Exchange) -> Reply | None:
            if request.path.startswith(("/v1/claims", "/v1/leases", "/v1/readers")):
                return reply_of(TABLE["answers"][claims.pop() if claims else "done"])
            seen.append(described(request))
            return reply_of(TABLE["answers"][script.pop(0)["answer"]]) if script else Reply(400)

        def run(call: Json, target: Any) -> None:
            script[:], seen[:] = call["exchanges"], []
            try:
                if inspect.iscoroutine(result := begin(call, target)):
                    result = asyncio.run_coroutine_threadsafe(result, self.loop).result(WAIT)
            except Exception as error:
                result = error
            outcomes.append((result, list(seen)))

        def handler(job: replog.Job) -> None:
            client.drain()
            for call in calls[len(outcomes) :]:
                run(call, job)

        client = self.client(self.relay(answer).url)
        while calls[len(outcomes) :] and calls[len(outcomes)]["call"] not in ("finish", "defer", "park"):
            run(calls[len(outcomes)], client)
        if calls[len(outcomes) :]:
            client.work("pool", "jobs/", (lambda job: asyncio.to_thread(handler, job)) if self.is_async else handler)
        for call, (result, requests) in zip(calls, outcomes, strict=True):
            self.assertTrue(matches([one["request"] for one in call["exchanges"]], requests, bound), requests)
            if "error" in call:
                kinds = (TypeError, ValueError) if call["error"] == "invalid" else (KINDS[call["error"]],)
                self.assertIn(type(result), kinds, result)
                self.assertIn(call.get("text", ""), str(result))
            else:
                self.assertEqual(result, call.get("result"))

    def test_the_cases_of_sharing(self) -> None:
        self.assertTrue(TABLE["sharing"])
        for case in TABLE["sharing"]:
            with self.subTest(case["name"]):
                self.share(case)

    def share(self, case: Json) -> None:
        shared, stored, end = [], [], time.monotonic() + WAIT

        def answer(request: Exchange) -> Reply | None:
            if request.path != "/v1/writes":
                time.sleep(0.02)
                stored.append(1)
                return reply_of(TABLE["answers"]["stored"])
            shared.append(writes := json.loads(request.body)["writes"])
            if "first" in case and shared[0] is writes:
                return reply_of(TABLE["answers"][case["first"]])
            stored.append(len(writes) if case["result"]["status"] == 200 else 0)
            return reply_of({**TABLE["answers"]["one-stored"], "body": {"results": [case["result"]] * len(writes)}})

        def call(name: str) -> int:
            count = 0
            while len(shared) < 3 and time.monotonic() < end:
                client.append(name, 1, create=in_python(case).get("create", False))
                count += 1
            return count

        client = self.client(self.relay(answer).url, lambda: TOKEN)
        calls = sum(one.result(2 * WAIT) for one in [background(call, f"s{number}") for number in range(16)])
        self.assertGreaterEqual(len(shared), 3)
        self.assertEqual(calls, sum(stored))
        self.assertEqual([one for writes in shared for one in writes if not matches(case["write"], one, {})], [])


class Asyncio(Blocking):
    is_async = True
