"""A program with traces writes through a node of 0.13.0, which refuses the member `traceparent`."""

import time
from unittest import mock

from spans import VALUE, TracedTest, spans, writes_of

import replog


class Blocking(TracedTest):
    def has_member(self):
        """Says for each request to /v1/writes whether it has the member."""
        return [any("traceparent" in write for write in writes) for writes in writes_of(self.wire)]

    def test_shared_appends_leave_again_without_the_member_and_are_stored_once(self):
        self.append_together()
        self.append_together()
        self.assertEqual(self.has_member(), [True, False, False])
        self.assertEqual([span.status.is_ok for span in spans("replog.append")], [True] * 64)
        self.assertEqual([self.values(name) for name in self.names], [[VALUE] * 2] * 32)

    def test_a_commit_leaves_again_and_the_member_returns_after_a_minute(self):
        self.commit()
        for seconds in 30, 61:
            with mock.patch("replog._traces.time", monotonic=lambda seconds=seconds: time.monotonic() + seconds):
                self.commit()
        self.assertEqual(self.has_member(), [True, False, False, True, False])
        self.assertEqual([span.status.is_ok for span in spans()], [True] * 3)
        self.assertEqual(self.values(self.names[1]), [VALUE] * 3)

    def test_a_commit_that_creates_survives_both_refusals(self):
        self.traced.commit([replog.Write(self.name, [VALUE], create=True)])
        self.assertEqual((len(self.wire.requests), self.values()), (3, [VALUE]))

    def test_a_finish_leaves_again_and_its_job_is_a_root(self):
        self.traced.append(self.names[0], VALUE)
        [job] = self.work(1, lambda job: job.finish([replog.Write(self.names[1], [1])]))
        self.assertEqual((job.parent, job.status.is_ok, self.has_member()), (None, True, [True, False]))
        self.assertEqual(self.values(self.names[1]), [1])


class Asyncio(Blocking):
    is_async = True
