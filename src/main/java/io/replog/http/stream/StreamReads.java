package io.replog.http.stream;

import io.replog.http.follow.TailStreams;
import io.replog.http.response.BufferedResponses;
import io.replog.http.response.OpenResponses;
import jakarta.inject.Singleton;

/** What all reads of streams on a node share. */
@Singleton
record StreamReads(
    Confirmation confirmation,
    StreamPages pages,
    StreamWaiters waiters,
    Renewals renewals,
    TailStreams tails,
    BufferedResponses buffered,
    OpenResponses openResponses) {}
