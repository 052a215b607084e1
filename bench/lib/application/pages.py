"""Like pages.mjs."""
import sys

import replog

with replog.Client(sys.argv[1]) as client:
    for line in sys.stdin:
        name, *ends = line.split()
        print(sum(len(client.read(name, last=50, before=end).appends) for end in ends), flush=True)
