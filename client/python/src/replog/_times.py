"""Converts times to and from the texts of a node."""

from datetime import UTC, datetime


def in_utc(option: str, time: object) -> datetime:
    if not isinstance(time, datetime):
        raise TypeError(f"{option} must be a datetime, not {time!r}")
    if time.utcoffset() is None:
        raise ValueError(f"{option} needs a time zone, such as that of datetime.now(UTC)")
    try:
        return time.astimezone(UTC)
    except OverflowError:
        raise ValueError(f"{option} must lie in the years 1 to 9999 in UTC, not at {time}") from None


def since_of(since: object) -> str | None:
    """Rounds down, so that no append is left out."""
    return None if since is None else in_utc("since", since).isoformat(timespec="milliseconds")


def time_of(text: str | None) -> datetime | None:
    """A time outside the years 1 to 9999, which Python lacks, becomes the nearest one."""
    if text is None:
        return None
    if text.startswith(("+", "-", "0000")):
        return (datetime.max if text[0] == "+" else datetime.min).replace(tzinfo=UTC)
    return datetime.fromisoformat(text)
