"""Keeps a client with the cluster that has answered it, although one of its URLs may lead to another one."""

HEADER = "Replog-Cluster"


class Membership:
    """The URL that has named the cluster last gets no name, so a new cluster may take its place there.

    Threads may share it. It has no lock, which a fork could inherit.
    """

    def __init__(self) -> None:
        self._last: tuple[str, str] | None = None  # the cluster's name, and that URL

    def name_for(self, url: str) -> str | None:
        """Returns the name that the node at this URL must have, or else refuse the request."""
        last = self._last
        return last[0] if last and last[1] != url else None

    def note(self, url: str, name: str | None) -> None:
        if name and self.name_for(url) in (None, name):
            self._last = name, url
