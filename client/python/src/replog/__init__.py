"""Client of replog, a replicated log with named streams. Times are in seconds."""

from ._batches import AsyncProducer, Producer
from ._clients import AsyncClient, Client
from ._errors import (
    ClientClosedError,
    DecodeError,
    GoneError,
    LoggedOutError,
    NotFoundError,
    OffsetMismatchError,
    OutcomeUnknownError,
    ReplogError,
    StreamClosedError,
    TokenError,
    UnavailableError,
)
from ._follow import AsyncFollower, Follower
from ._history import Append, HistoryPage
from ._info import StreamDetails, StreamInfo
from ._messages import Message
from ._pages import BEGINNING, NOW, Page
from ._sign import sign_token
from ._streams import StreamSettings
from ._watch import AsyncWatcher, Change, Watcher
from ._work import Job

__all__ = [
    "BEGINNING",
    "NOW",
    "Append",
    "AsyncClient",
    "AsyncFollower",
    "AsyncProducer",
    "AsyncWatcher",
    "Change",
    "Client",
    "ClientClosedError",
    "DecodeError",
    "Follower",
    "GoneError",
    "HistoryPage",
    "Job",
    "LoggedOutError",
    "Message",
    "NotFoundError",
    "OffsetMismatchError",
    "OutcomeUnknownError",
    "Page",
    "Producer",
    "ReplogError",
    "StreamClosedError",
    "StreamDetails",
    "StreamInfo",
    "StreamSettings",
    "TokenError",
    "UnavailableError",
    "Watcher",
    "sign_token",
]
