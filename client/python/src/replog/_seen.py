"""The streams that a client has last seen exist."""

from collections import OrderedDict

_MAX_STREAMS = 10_000


class SeenStreams:
    """Threads may share it. It has no lock, which a fork could inherit."""

    def __init__(self) -> None:
        self.expects_new = False
        """The last creation before an append has made a new stream, and has shared its request."""
        self._names: OrderedDict[str, None] = OrderedDict()  # the oldest first

    def __contains__(self, name: str) -> bool:
        return name in self._names

    def note(self, name: str, exists: bool) -> None:
        if not exists:
            self._names.pop(name, None)
            return
        self._names[name] = None
        try:
            self._names.move_to_end(name)
            if len(self._names) > _MAX_STREAMS:
                self._names.popitem(last=False)
        except KeyError:  # another thread has removed it; `suppress` would cost more than all the rest
            return
