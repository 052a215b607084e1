"""Client of replog, a replicated log with named streams. Times are in seconds.

PYTEST_DONT_REWRITE keeps pytest from warning if a program has imported this package before it starts pytest.
"""

import sys as _sys

# The package and its libraries load at once, also under `-X lazy_imports=all`, because a forked child would wait for
# ever for an import that another thread has begun in a call.
_mode = _sys.get_lazy_imports()
_sys.set_lazy_imports("normal")
try:
    from ._batches import AsyncProducer, Producer
    from ._clients import AsyncClient, AsyncPools, Client, Pools
    from ._commits import Expect, Position, Write
    from ._errors import (
        ClientClosedError,
        DecodeError,
        GoneError,
        JobLostError,
        LoggedOutError,
        NotFoundError,
        OffsetMismatchError,
        OutcomeUnknownError,
        ReplogError,
        StreamClosedError,
        TokenError,
        UnavailableError,
    )
    from ._feed import AsyncFeed, Feed, FeedAppend, FeedDeletion, FeedPage
    from ._follow import AsyncFollower, Follower
    from ._history import Append, HistoryPage
    from ._info import StreamDetails, StreamInfo
    from ._jobs import AsyncJob, Job
    from ._messages import Message
    from ._pages import BEGINNING, NOW, Page
    from ._pools import Pool, PoolStream, Skipped
    from ._sign import sign_token
    from ._streams import StreamSettings
    from ._watch import AsyncWatcher, Change, Watcher
finally:
    _sys.set_lazy_imports(_mode)

__all__ = [
    "BEGINNING",
    "NOW",
    "Append",
    "AsyncClient",
    "AsyncFeed",
    "AsyncFollower",
    "AsyncJob",
    "AsyncPools",
    "AsyncProducer",
    "AsyncWatcher",
    "Change",
    "Client",
    "ClientClosedError",
    "DecodeError",
    "Expect",
    "Feed",
    "FeedAppend",
    "FeedDeletion",
    "FeedPage",
    "Follower",
    "GoneError",
    "HistoryPage",
    "Job",
    "JobLostError",
    "LoggedOutError",
    "Message",
    "NotFoundError",
    "OffsetMismatchError",
    "OutcomeUnknownError",
    "Page",
    "Pool",
    "PoolStream",
    "Pools",
    "Position",
    "Producer",
    "ReplogError",
    "Skipped",
    "StreamClosedError",
    "StreamDetails",
    "StreamInfo",
    "StreamSettings",
    "TokenError",
    "UnavailableError",
    "Watcher",
    "Write",
    "sign_token",
]
