"""Appends 0, 1, 2, ... to a stream through the Python library, and follows it. Ends at the first failure."""

import os
import sys
import threading
import time

import replog

client = replog.Client(sys.argv[1])  # type: ignore[attr-defined]  # mypy finds the recipe of the same name
stream = "libraries/python"
client.create(stream)


def follow() -> None:
    for page in client.follow(stream):
        for value in page.values:
            os.write(1, f"got {value}\n".encode())


follower = threading.Thread(target=follow, daemon=True)
follower.start()
count = 0
while follower.is_alive():
    client.append(stream, count)
    os.write(1, f"appended {count}\n".encode())
    count += 1
    time.sleep(0.5)
