"""Runs the tests of the installed package against one node. PythonClientIT sets the node and the variables up.

Arguments select tests, as for unittest. The run fails if a test was skipped or none was found.
"""

import faulthandler
import sys
import unittest
from pathlib import Path

faulthandler.dump_traceback_later(170, exit=True)  # shows where a test hangs, before PythonClientIT gives up
loader = unittest.defaultTestLoader
tests = loader.loadTestsFromNames(sys.argv[1:]) if sys.argv[1:] else loader.discover(str(Path(__file__).parent))
result = unittest.TextTestRunner(verbosity=2).run(tests)
sys.exit(not (result.wasSuccessful() and result.testsRun and not result.skipped))
