"""The package works with lazy imports."""

import subprocess
import sys

from support import CA_FILE, JWT_SECRET, PORT, TOKEN, WAIT, Test

# The host name needs the resolver's thread, the producer its sender, and the worker the thread that renews its lease.
CALLS = f"""
import asyncio, replog
options = dict(urls="https://localhost:{PORT}", token={TOKEN!r}, ca_file={CA_FILE!r})
with replog.Client(**options) as client:
    client.append(name, 1, create=True)
    with client.producer(name) as producer:
        producer.send(2)
    client.work("pool", name, lambda job: (client.append(name, 3), client.drain()))
async def main():
    async with replog.AsyncClient(**options) as client, client.producer(name) as producer:
        await client.append(name, 4)
        await producer.send(5)
asyncio.run(main())
replog.sign_token({JWT_SECRET!r}, name)
unclosed = replog.Client(**options).producer(name)
unclosed.send(6)
"""


class Programs(Test):
    def assert_stores_all(self, source, *options):
        command = [sys.executable, *options, "-c", f"name = {self.name!r}\n{source}"]
        run = subprocess.run(command, capture_output=True, text=True, timeout=WAIT)
        self.assertEqual((run.returncode, run.stderr), (0, ""), run.stderr)
        self.assertEqual(self.values(), [1, 2, 3, 4, 5, 6])

    def test_all_imports_are_lazy_and_stay_so(self):
        self.assert_stores_all(CALLS + "import sys\nassert sys.get_lazy_imports() == 'all'", "-X", "lazy_imports=all")
