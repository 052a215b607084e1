"""Runs the tests of the installed package against one node. PythonClientIT sets the node and the variables up.

Arguments select tests, as for unittest. The run fails if a test was skipped or none was found.
"""

import faulthandler
import json
import sys
import unittest
from pathlib import Path
from urllib.parse import quote

from support import ask_node

faulthandler.dump_traceback_later(170, exit=True)  # shows where a test hangs, before PythonClientIT gives up

# Earlier runs on this node have left their pools, and a master has room for only 100. A pool with a lease answers 409.
for pool in json.loads(ask_node("GET", "/v1/pools").body)["pools"]:
    reply = ask_node("DELETE", f"/v1/pools/{quote(pool['reader'], safe='')}?prefix={quote(pool['prefix'])}")
    assert reply.status in (204, 409), reply.body

loader = unittest.defaultTestLoader
tests = loader.loadTestsFromNames(sys.argv[1:]) if sys.argv[1:] else loader.discover(str(Path(__file__).parent))
result = unittest.TextTestRunner(verbosity=2).run(tests)
sys.exit(not (result.wasSuccessful() and result.testsRun and not result.skipped))
