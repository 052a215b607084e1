"""The plugin for pytest. Every run of pytest loads it, so it imports replog only for a test that uses the fixture."""

from collections.abc import Iterator

import pytest


@pytest.fixture
def replog_node() -> Iterator[object]:
    """A replog.testing.Node for this test alone. Give its `url` to a client."""
    from replog.testing import start_node  # pytest would load a `lazy` import when it looks for fixtures

    with start_node() as node:
        yield node
