# x-parameters and x-content continue parameters and content with what would break generated clients: a parameter
# named body, and media types whose schemas a generator would mix with that of JSON. Descriptions repeat them.
# The HTTP API, as every node serves it. OpenApiTest holds it against the running server: paths and
# methods both ways, the names of the problems, and examples and real answers against the schemas.
openapi: 3.1.0
info:
  title: replog
  version: "1"
  description: |
    An ordered, replicated, durable, append-only log, where every append says how many copies it wants before it is answered.
    Times are milliseconds. Unknown fields and parameters are refused by name.

    <details><summary>Errors</summary>

    An error is `application/problem+json` (RFC 9457). Its `type` is `urn:replog:problem:NAME`, its `detail` names the cause, and further fields have the facts.
    **If an append gets an error other than 500 or 504, nothing of it is in the log.**
    A node may answer `overloaded` before it checks the request, so an invalid request can get 503 too.

    | status and name | cause |
    |---|---|
    | 400 `invalid-request` | The request is malformed, or a field is missing, unknown or invalid |
    | 401 `unauthenticated`, 403 `forbidden` | The token is missing or unknown, or lacks the role in `needs` |
    | 403 `cross-site` | A web page of another origin sent the request, or a browser prefetches it |
    | 403 `producer-fenced` | A stream's producer has written with a newer epoch |
    | 404 `not-found` | The entry, stream, secondary or path does not exist, or faults are not enabled |
    | 405 `method-not-allowed`, 406 `not-acceptable`, 415 `unsupported-media-type` | The path does not support this method, format, charset or encoding |
    | 408 `too-slow`, 413 `too-large`, 414 `uri-too-long`, 431 `headers-too-large` | The request exceeds a limit of docs/reference/limits.md |
    | 409 `conflict` | A write to a stream, a secondary's registration or an entry sent by hand contradicts what the node has. Or a cap, cut or erasure needs compaction |
    | 409 `not-committed`, 503 `not-certified` | The entry cannot get a receipt yet. `missing` names the nodes that have not signed |
    | 409 `log-truncated` | The log does not have the entry at this cursor. Discard what you have read after `commonCursor`, and continue there |
    | 410 `trimmed` | The entry is gone, and the log begins at `firstSequence`. In an accepted gap, `firstSequence` and `afterGap` name the entry after the gap |
    | 410 `compacted` | A list of raw entries would run into a hole. Repeat it with the problem's `limit`, with `sparse=true`, or without `show=entries` |
    | 410 `gone` | The stream does not have the data at this offset. Or the stream is deleted, and still has forks |
    | 412 `sequence-mismatch` | `expectedSequence` is not `nextSequence` |
    | 412 `stream-exists` | A `PUT` with `If-None-Match: *` has found the stream |
    | 412 `offset-mismatch` | `If-Match` is not the stream's end, or not the reader's position. `offset` has the actual value |
    | 421 `not-master`, `not-secondary` | The request needs a node with another role. A standby answers `not-master` only if it cannot forward the request. `active` is the master's URL, if the node knows it |
    | 421 `unknown-host` | The node does not have the name in `Host` |
    | 421 `other-cluster` | The request's `Replog-Cluster` is not the id of the node's cluster. Responses have that id in the same header, and the clients send it to their other URLs |
    | 422 `key-reused` | The idempotency key belongs to another message |
    | 422 `wait-refused` | The master cannot defer or park a job, and `detail` has the cause. The lease goes on |
    | 500 `injected-fault` | Somebody switched on a fault. `appended` says whether the message is in the log |
    | 500 `internal-error` | This is a bug, and the node has logged its cause. An append may be in the log |
    | 502 `node-unreachable` | Another node did not answer |
    | 503 `no-quorum`, `not-active`, `overloaded`, `disk-failed` | The node cannot serve the request now. Repeat it after `Retry-After` |
    | 503 `archive-unavailable` | The archive does not answer, or lacks an intact object; `detail` has the cause. In a gap, `afterGap` is the next archived entry, if there is one |
    | 503 `log-damaged` | The node is repairing the damage at `file`, `offset` and `sequence` |
    | 503 `behind`, `rolled-back` | The node lacks the entry or its kept file so far, or truncated its log during the read |
    | 504 `unknown-outcome` | The master lost its role or its disk while the append waited, or did not answer a standby |
    | 507 `disk-full` | The master's disk is full, or a node's disk has reached its reserve |
    | `other-error` | The HTTP server has failed the request with a status that has no other name |

    </details>

    <details><summary>Spellings</summary>

    A node accepts the following variants of a request, because each has only one possible meaning. It never changes the text of a message.
    The bodies and parameters of streams follow their own protocol instead.

    | what | accepted |
    |---|---|
    | names and keywords | any letter case: `W=Majority` |
    | numbers and booleans | `2`, `2.0`, `2e0`, `"2"`; `true`, `"TRUE"`, `1` |
    | `null` | in place of an absent field |
    | before JSON or any line | a byte-order mark; empty lines; before JSON also spaces |
    | media types | aliases such as `text/json` and `application/jsonl`. A body without a media type counts as JSON if it begins with a brace, and otherwise as text |
    | charsets | UTF-8 by default. The node converts a named charset, and UTF-16 with a byte-order mark, to UTF-8 |
    | gzip | a body with `Content-Encoding: gzip`; a list with `Accept-Encoding: gzip`. Limits count unpacked bytes. After the compressed data, a body may have only bytes with the value 0 |

    </details>

    <details><summary>Rules for all requests</summary>

    Anything whose first line has more than 4096 bytes is answered 414, with more than 8192 bytes of headers 431.
    A request for a host name that the node does not have is answered 421 `unknown-host`.
    A request other than GET and HEAD from a web page of another site is answered 403 `cross-site`.

    A node accepts the requests of a page whose host is one of the node's own names.
    But the browser shows that page the responses only if the node itself has served the page, or if `REPLOG_HTTP_ORIGINS` lists the page's origin.

    Once a node belongs to a cluster, it names the cluster's id in the header `Replog-Cluster` of each response to a caller whom it admits.
    A request with another id in that header is answered 421 `other-cluster`.

    A client may pipeline requests. Appends then run together and get their sequences in order; any other request waits for the earlier ones.
    If the response to an HTTP/1.0 request has no `Content-Length`, the node closes the connection after it.

    A client may close its output after a request, as `nc -N` does.
    The node cannot tell such a client from one that has left, so the node lets the request wait for at most 5 s more.
    Then an append gets 202 (504 through a standby), a long poll gets its list, and an event stream ends.
    With TLS, the client's `close_notify` closes the connection in both directions.

    </details>

    <details><summary>Host names, connections and caches</summary>

    Over the loopback interface, a node accepts only `localhost`, `*.localhost`, loopback addresses and the names in its settings `host`, `advertise`, `url` and `http.hosts`.
    On other addresses, the node checks `Host` only if `replog.http.hosts` is set, and then also accepts its own address.

    A node sends `Connection: close` when its client should choose a node again:

    | cause | the response that ends the connection |
    |---|---|
    | The node is cut off, or a master has removed it | each 503, and the response to a read that has waited |
    | The node has reached its limit of followers or of forwarded requests | that 503 |
    | The node stops, on Kubernetes | the next one |
    | The connection is older than `replog.http.max-connection-age` allows | the next response. The node skips a chunked response whose length it does not know in advance, unless that is an event stream |

    The limit on the age cuts no response, so an open tail of `/messages` stays on its node. Other nodes, and clients that pipeline their requests, keep their connections.

    At `replog.limits.connections`, the node closes one connection for each new one. It takes the first rule that applies:

    1. Connections that have not yet sent a valid request make up more than a quarter of the limit. The node closes the oldest of them.
    2. Some connections have been idle for at least 2 s. The node closes the one that has been idle longest.
    3. Some connections belong to clients, not to other nodes. The node closes the one with the oldest request. A connection that has been idle for less than 2 s counts as one with a request.
    4. Only connections of other nodes are left. The node closes the one with the oldest request.

    A read of a stream has `Cache-Control: private, no-cache`. It has `no-store` instead if it uses a signed token or `last`, or if it is a `HEAD`, an event stream or an error.
    A compressed body has the weak form of the plain body's `ETag`, which begins with `W/`. Both forms work in `If-None-Match` and in `If-Match`.

    </details>
  license: {name: Apache-2.0, identifier: Apache-2.0}
servers:
  - url: /
# Where a node was given no tokens, none is asked for. docs/operate/security.md has who may do what.
security:
  - token: []
  - {}
tags:
  - name: log
  - name: streams
    description: >-
      Named streams, by the Durable Streams protocol. These routes ignore unknown parameters. A write gets 400 for a
      header or parameter of replog that it would not apply, such as Stream-Fork-Offset on a POST, w=all or offset.
  - name: cluster
  - name: nodes
    description: >-
      Other nodes of the cluster through this one, for its page. Only nodes that this one knows; a
      secondary asks the master for those it does not.
  - name: operating
paths:
  /api:
    get:
      tags: [operating]
      operationId: api
      summary: This document for people, to read and to try
      parameters:
        - {name: linked, in: query, description: The page asks before its first change, schema: {type: string}}
      responses:
        "200":
          description: A page
          content: {text/html: {schema: {type: string}, example: <!doctype html>}}
        "303": {description: "Another site has opened the page: the same URL with `linked=1`"}
        "400": {$ref: "#/components/responses/InvalidRequest"}
  /pages/{file}:
    get:
      tags: [operating]
      operationId: page
      summary: What the pages load; all of it is in the node
      parameters:
        - {name: file, in: path, required: true, schema: {type: string}, example: style.css}
      responses:
        "200":
          description: A script, a style or an image
          content:
            text/javascript: {schema: {type: string}, example: "import './dom.js';"}
            text/css: {schema: {type: string}, example: "body { margin: 0 }"}
            text/html: {schema: {type: string}, example: <!doctype html>}
            image/svg+xml: {schema: {type: string}, example: <svg/>}
        "304": {description: The browser has it}
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "404": {$ref: "#/components/responses/NotFound"}
  /openapi.yml:
    get:
      tags: [operating]
      operationId: openapi
      summary: This document
      responses:
        "200": {description: This document, content: {application/yaml: {schema: {type: string}, example: "openapi: 3.1.0"}}}
        "400": {$ref: "#/components/responses/InvalidRequest"}
  /prometheus:
    get:
      tags: [operating]
      operationId: prometheus
      summary: Metrics in Prometheus' text form
      responses:
        "200":
          description: Metrics
          content: {text/plain: {schema: {type: string}, example: replog_writable 1.0}}
  /metrics:
    get:
      tags: [operating]
      operationId: metrics
      summary: The same as /prometheus, at the path that Prometheus scrapes by default
      responses:
        "200":
          description: Metrics
          content: {text/plain: {schema: {type: string}, example: replog_writable 1.0}}
  /messages:
    post:
      tags: [log]
      operationId: append
      summary: Append one message or a batch
      description: |
        A master appends, a standby passes it on to the active master. If a client disconnects while it waits, its message stays in the log.

        | `Content-Type` | the body is |
        |---|---|
        | `application/json` | an object of the schema Append |
        | `text/plain` | one message. A text that is a valid append in JSON gets 400 |
        | `application/x-ndjson` | a batch: each line is a message. LF or CR LF ends a line, CR alone does not. Empty lines are skipped |
        | `application/*+json`, for example `application/cloudevents+json` | one message, stored byte for byte |
        | `application/x-www-form-urlencoded`, which `curl -d` sends, or none | JSON if it begins with `{`, and otherwise one message. The node decodes no form. An append as a form, such as `message=a&w=2`, gets 400, and so does one that cmd.exe has left in single quotes |

        For senders whose body is no append request, the query parameter `body=raw` stores the body as one message.
        `body=lines` stores each line as a message, and `body=array` each element of a JSON array, byte for byte.

        With `replog.deduplication=content`, the master also recognizes a repeated message without a key.
        If the master knows the request's key, it goes by the key, not by the message.
        If a known message comes with a new key, the master treats it as a repetition, and does not store the new key.

        A standby adds `Replog-Forwarded-By` to the master's response. In these cases, the standby answers by itself:

        - 421 if the query and the forwarded headers exceed 2 KiB or 16 headers.
        - 503 if it reaches no master, or if the master rejects its certificate.
        - 504 if it has sent the append, and gets no response. It stops waiting as soon as the connection breaks, `timeoutMs` plus 3 s have passed since the upload last advanced, or it has known no master for 3 s.

        No node can sign an entry that a trim or an erasure has taken out of its log.
        So with `w=certified`, the retry of such an append gets 202 with `committed: true`. Do not repeat that append again.
      parameters: &appendParameters
        - name: w
          in: query
          description: >-
            The options may be query parameters, for bodies that are no JSON object. An option that is
            in the body too is refused
          schema: {$ref: "#/components/schemas/WriteConcern"}
        - {name: j, in: query, schema: {type: boolean}}
        - {name: timeoutMs, in: query, schema: {type: integer, minimum: 0, maximum: 86400000}}
        - {name: expectedSequence, in: query, schema: {type: integer, format: int64, minimum: 1}}
        - name: status
          in: query
          description: 200 answers 200 in place of 201 and 204, for clients that take no other status
          schema: {type: integer, enum: [200, 201], default: 201}
        - name: import
          in: query
          description: >-
            For replog import. The messages are the entries of whole stream frames, in a body of at most
            64 MiB. Needs the role operate, expectedSequence, and replog.streams.enabled=false
          schema: {type: boolean}
        - name: Idempotency-Key
          in: header
          description: The same key again answers the first append's sequence
          schema: {type: string, minLength: 1, maxLength: 200}
        - name: Prefer
          in: header
          description: >-
            return=representation adds the list of all messages, unless the node lacks the memory or a kept file. With
            return=minimal a 201 has only the sequence fields of its schema,
            so a generated client that checks required fields must not send it. Responses with another status stay as they are
          schema: {type: string}
      x-parameters: &bodyParameter
        - name: body
          in: query
          description: >-
            For senders whose body is no append request, whatever its media type. raw stores the body as
            one message, array each element of a JSON array, and lines each line. base64 needs import=true,
            and decodes each line
          schema: {type: string, enum: [raw, array, lines, base64]}
      requestBody: &appendBody
        required: true
        description: >-
          Also application/*+json, which is stored as one message, and what curl -d sends, which counts as
          JSON if it begins with a brace, else as text.
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Append"}
            examples:
              one: {value: {message: hello, w: 2, j: true, timeoutMs: 500}}
              batch: {value: {messages: [a, b], w: majority}}
          text/plain:
            schema:
              type: string
              description: The body is one message. A text that is a valid Append gets 400, unless body=raw
            example: hello
          application/x-ndjson:
            schema: {type: string, description: Each line is a message of a batch}
            example: "{\"level\":\"info\"}\n{\"level\":\"warn\"}\n"
        x-content:
          application/*+json:
            schema: {description: "The body is one message, as it came, for example a CloudEvent"}
            example: {specversion: "1.0", id: "1", source: /orders, type: created}
          application/x-www-form-urlencoded:
            schema:
              type: string
              description: >-
                What curl -d sends by default. As application/json if the body begins with a brace,
                else one message, without decoding. A form with the fields of a valid Append gets 400, unless body=raw
            example: hello
      responses: &appendResponses
        "200":
          description: As 201, for a request with status=200
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Appended"}
              examples:
                one:
                  value: {sequence: 7, epoch: 1, w: 1, j: true, satisfied: true, committed: true, copies: []}
        "201":
          description: In the log, and w is met
          headers:
            Location: {schema: {type: string}}
            Idempotent-Replayed: {schema: {type: string, const: "true"}}
            Replog-Forwarded-By: {schema: {type: string}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Appended"}
              examples:
                one:
                  value:
                    sequence: 7
                    epoch: 1
                    w: 2
                    j: true
                    satisfied: true
                    committed: true
                    copies:
                      - {node: master-0, stored: true, durable: true, ms: 0.4}
                      - {node: secondary-0, stored: true, durable: true, ms: 1.9}
                      - {node: secondary-1, stored: false, durable: false}
                batch:
                  value:
                    firstSequence: 5
                    lastSequence: 6
                    epoch: 1
                    w: majority
                    j: true
                    satisfied: true
                    committed: true
                    copies: [{node: master-0, stored: true, durable: true, ms: 1.4}]
        "202":
          description: In the log of the master, and w was not met within timeoutMs. Replication continues
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Appended"}
              examples:
                notInTime:
                  value:
                    sequence: 8
                    epoch: 1
                    w: 3
                    j: true
                    satisfied: false
                    committed: true
                    copies: [{node: master-0, stored: true, durable: true, ms: 0.5}]
        "204": {description: "With body=array, the array was empty, and nothing was appended"}
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "412":
          description: expectedSequence is not the next one
          content:
            application/problem+json:
              schema: {$ref: "#/components/schemas/Problem"}
              examples:
                mismatch:
                  value:
                    type: urn:replog:problem:sequence-mismatch
                    title: The expected sequence is not the next one
                    status: 412
                    detail: the next sequence is 8, not 3
                    expectedSequence: 3
                    nextSequence: 8
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "421": {$ref: "#/components/responses/NotMaster"}
        "422": {$ref: "#/components/responses/KeyReused"}
        "500": {$ref: "#/components/responses/Failed"}
        "503": {$ref: "#/components/responses/NotNow"}
        "504": {$ref: "#/components/responses/UnknownOutcome"}
        "507": {$ref: "#/components/responses/DiskFull"}
    get:
      tags: [log]
      operationId: read
      summary: Read the log, wait for it, follow it
      description: |
        Without parameters, the node lists all messages of its local log. To include archived entries, name a start such as `from=1`.
        Responses forbid caching, because a rollback or a restore changes what a URL shows.
        All formats escape U+0085, U+2028 and U+2029, at which some line readers split.
        If the node cannot finish a list, it omits the last HTTP chunk, so your HTTP client reports an error. Over HTTP/1.0, it resets the connection instead.

        **Live tails.** An idle tail sends a comment every 10 s. On a node that is cut off from the master, the comment is `: no master`.
        The tail stays open, so that it outlasts a master's restart; if you know another node, continue there.
        The Java client and `replog tail` warn and do so. A removed secondary ends its tails.
        A node recognizes an `EventSource` by the header `Cache-Control: no-cache`. At `replog.limits.streams`, it answers one with 200 and a `retry:` line instead of 503.

        **Trims.** If a trim overtakes a response, that response ends early, and the request that continues it gets 410.
        A follower that has seen every trimmed message gets no error.
        Once retention has taken its last message, an empty JSON list has a later `cursor`, and an idle tail sends a later `id` without data. Keep that cursor too.

        **Holes.** Compaction leaves holes where old raw entries were. With `sparse=true`, `limit` and `last` count only the entries that the node sends.
        A read of trimmed messages still gets 410. So does a read with the cursor of a raw entry inside a hole, because the node cannot check that cursor.
        Continue with `from` instead. Without `sparse=true`, no response with `show=entries` skips an entry:

        | request | answer |
        |---|---|
        | a read that starts in a hole; `/messages/N`, its receipt or `/hash/N` for an `N` in a hole | 410 `trimmed`; `firstSequence` is the first entry after the hole. The node keeps the hash of a hole's last entry |
        | a list that would run into a hole | 410 `compacted`, with the `limit` that fits |
        | a live tail | ends at the hole, and the reconnection gets 410 `trimmed` |
        | `since`, if a hole directly precedes the first match | 410 `trimmed`, because entries of the hole may match too |
        | a read without a start | begins at the oldest message that compaction has kept on the node's disk. If there is none, it begins with the oldest entry of the node's log |

        `firstSequence` of `/cluster` is the oldest entry that compaction has kept. A read that starts earlier gets a 410 that names this entry.
        But this entry can belong to a stream, and then lies in a hole. So a read that continues there can get a second 410.

        If a kept file is missing or damaged, a read of its entries gets 503. A response that has already begun breaks off.
      parameters:
        - name: from
          in: query
          description: Without it, from the first entry that was not trimmed
          schema: {type: integer, format: int64, minimum: 1}
        - &after
          name: after
          in: query
          description: >-
            In place of from: continue behind the entry with this cursor, and only if the log has that
            very entry
          schema: {$ref: "#/components/schemas/Cursor"}
        - name: since
          in: query
          description: >-
            In place of from: begin with the first entry whose timestamp is not before this time, as
            RFC 3339 (2026-11-22T10:00:00Z) or as milliseconds since 1970 UTC. Entries with older timestamps can follow the first
            match if a new master's clock was behind. If all entries are older, the list is empty; wait and a live tail wait
            for the first match. If the time is so early that the last trimmed entry would match too, the node answers 410
          schema: {type: string}
        - name: last
          in: query
          description: In place of from, begin with this many of the last entries
          schema: {type: integer, format: int64, minimum: 0}
        - {name: limit, in: query, schema: {type: integer, format: int64, minimum: 1}}
        - name: concern
          in: query
          description: >-
            The default is majority with from or since, and otherwise local. A list that gets majority by default first waits
            up to 1 s until the entries that the node has are committed, so a secondary shows a message right after its w=all.
            Only the active master answers a linearizable read, and gives up after 3 s without a quorum
          schema: {type: string, enum: [local, majority, linearizable]}
        - name: wait
          in: query
          description: >-
            Answer when from (or atLeast) is there, else after so many milliseconds, at the latest after
            45 s
          schema: {type: integer, minimum: 0, maximum: 60000}
        - name: atLeast
          in: query
          description: Answer only once this node has this sequence
          schema: {type: integer, format: int64, minimum: 1}
        - name: sparse
          in: query
          description: With show=entries, pass over the stream entries that compaction has removed
          schema: {type: boolean, default: false}
        - &show
          name: show
          in: query
          description: >-
            entries also shows the raw entries of streams and of compaction, which limit, last and wait
            then count too. Below the role operate, their text is empty
          schema: {type: string, enum: [entries, messages], default: messages}
        - name: Last-Event-ID
          in: header
          description: Resumes a tail behind this cursor, or behind this sequence
          schema: {type: string}
      responses:
        "200":
          description: >-
            A list; one record a line (application/x-ndjson); or a live tail (text/event-stream, an
            endless stream of events whose id is the cursor and whose data is a record; an event
            log-truncated says that entries which were sent have been rolled back, its data is the
            problem of that name, its id is that problem's commonCursor, and the stream continues there)
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Page"}
              examples:
                two:
                  value:
                    messages: [a, b]
                    from: 1
                    next: 3
                    cursor: 2-1f3a09bc
                    last: 2
                    committed: 2
          x-content:
            application/x-ndjson: {schema: {$ref: "#/components/schemas/Record"}}
            text/event-stream: {schema: {$ref: "#/components/schemas/Record"}}
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "409": {$ref: "#/components/responses/LogTruncated"}
        "410": {$ref: "#/components/responses/Trimmed"}
        "421": {$ref: "#/components/responses/NotMaster"}
        "503": {$ref: "#/components/responses/NotNow"}
  /:
    get:
      tags: [operating]
      operationId: root
      summary: The dashboard for a browser, else where to go from here
      parameters:
        - {name: linked, in: query, description: The page asks before its first change, schema: {type: string}}
      responses:
        "200":
          description: A page where text/html is accepted by name, else text
          content:
            text/plain:
              schema: {type: string}
              example: "replog: master-0 (MASTER)"
            text/html: {schema: {type: string}, example: <!doctype html>}
        "303": {description: "Another site has opened the page: the same URL with `linked=1`"}
    post:
      tags: [log]
      operationId: appendToRoot
      summary: The same as POST /messages
      parameters: *appendParameters
      x-parameters: *bodyParameter
      requestBody: *appendBody
      responses: *appendResponses
  /messages/{sequence}:
    get:
      tags: [log]
      operationId: message
      summary: One entry, and who has it
      parameters:
        - {$ref: "#/components/parameters/Sequence"}
      responses:
        "200":
          description: >-
            The entry; copies and timeline on the active master while they are remembered. Below the role
            operate, an entry of a stream or of compaction has an empty message
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Record"}
              examples:
                third: &third
                  value:
                    sequence: 3
                    epoch: 1
                    timestamp: 1795254693813
                    message: third
                    hash: 2a8cca18b9305b0c3579646d86acce7c54133dad0fa67162884e5fb283a73cb2
                    committed: true
                    copies: [{node: master-0, stored: true, durable: true, ms: 8.772}]
                    timeline:
                      - {at: 1795254693815, ms: 0, node: master-0, event: appended}
                      - {at: 1795254693824, ms: 8.772, node: master-0, event: durable}
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "404": {$ref: "#/components/responses/NotFound"}
        "410": {$ref: "#/components/responses/Trimmed"}
        "503": {$ref: "#/components/responses/NotNow"}
  /messages/{sequence}/receipt:
    get:
      tags: [log]
      operationId: receipt
      summary: What shows, without any node, that an entry is certified
      description: |
        On the active master, where the nodes have keys.
        It has all that the entry's hash is made of, and the signatures of enough nodes. `replog verify-receipt` checks it.
        The receipt for an entry of a stream or of compaction needs the role operate.

        The master collects the signatures when you ask, so any committed entry can get a receipt, whatever its `w` was.
        It answers 400 if the nodes have no keys. It answers 503 if too many requests wait, or if too few nodes sign within `timeoutMs`.
      parameters:
        - {$ref: "#/components/parameters/Sequence"}
        - name: timeoutMs
          in: query
          description: How long to wait for the signatures, in milliseconds; at most 45 s
          schema: {type: integer, minimum: 0, maximum: 60000, default: 5000}
      responses:
        "200":
          description: The receipt
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Receipt"}
              examples:
                third:
                  value:
                    type: receipt
                    cluster: 0d4badf6-1834-b5a8-fa6b-c9f8ce34531a
                    sequence: 3
                    epoch: 1
                    timestamp: 1795254693813
                    message: third
                    previousHash: 5c1f0f7f1f7fba5f2e8e1bc7f3a7f14f0f7c2e7be2a5c5f1e2d3c4b5a6978812
                    hash: 2a8cca18b9305b0c3579646d86acce7c54133dad0fa67162884e5fb283a73cb2
                    ring: 9d1f0f7f1f7fba5f2e8e1bc7f3a7f14f0f7c2e7be2a5c5f1e2d3c4b5a6978812
                    quorum: 3
                    attestations:
                      - {node: master-0, signature: "kQ...=="}
                      - {node: secondary-0, signature: "Zx...=="}
                      - {node: secondary-1, signature: "b1...=="}
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409":
          description: The entry is not committed yet
          content:
            application/problem+json:
              schema: {$ref: "#/components/schemas/Problem"}
              examples:
                notCommitted:
                  value:
                    type: urn:replog:problem:not-committed
                    title: The entry is not committed yet
                    status: 409
                    detail: entry 9 is not committed yet; the last committed entry is 8
                    committed: 8
        "410": {$ref: "#/components/responses/Trimmed"}
        "421": {$ref: "#/components/responses/NotMaster"}
        "503": {$ref: "#/components/responses/NotNow"}
  /hash/{sequence}:
    get:
      tags: [log]
      operationId: hash
      summary: The hash over everything up to an entry
      description: |
        A node also keeps the hash of its last trimmed entry.
      parameters:
        - name: sequence
          in: path
          required: true
          description: 0 gives the hash of the empty log
          schema: {type: integer, format: int64, minimum: 0}
      responses:
        "200":
          description: SHA-256 in lower-case hex
          content:
            application/json:
              schema:
                type: object
                required: [sequence, hash]
                properties:
                  sequence: {type: integer, format: int64}
                  hash: {$ref: "#/components/schemas/Hash"}
                additionalProperties: false
              examples:
                third:
                  value:
                    sequence: 3
                    hash: 2a8cca18b9305b0c3579646d86acce7c54133dad0fa67162884e5fb283a73cb2
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "404": {$ref: "#/components/responses/NotFound"}
        "410": {$ref: "#/components/responses/Trimmed"}
        "503": {$ref: "#/components/responses/NotNow"}
  /v1/streams:
    get:
      tags: [streams]
      operationId: listStreams
      summary: List streams by name, with their sizes and readers, or watch them
      description: |
        A token with a prefix gets only the streams that it reaches.
        A signed token needs a prefix within its claim replog.list, and gets no readers.

        Each event of a watch has one line of JSON. A watch renews no TTL, and follows these rules:

        - The `id` is opaque. If a known name has another `id`, the stream was deleted and created again.
        - `synced` says that the first list is complete, and was current after your request had arrived.
        - Changes may come before `synced`, a state may repeat, and `deleted` may name a stream that the watcher has never seen.
        - An expired stream counts as deleted, and so does a deleted source that stays only for its forks.
        - A new connection does not report the deletions that you have missed. At its `synced`, drop the streams that this connection has not named.
        - The node sends a comment every 10 s, so that proxies keep the connection.

        The response to a watch has no time limit. The node ends it between two events if the token expires, or if the watcher falls too far behind.
        It also ends the response when it stops, is cut off from the master, or resets its table of streams.
        A watch gets 400 with `after` or `limit`, and 403 if the token may list nothing under the prefix. It gets 503 if the node cannot make sure that it is current.
      parameters:
        - {name: prefix, in: query, schema: {type: string}}
        - {name: after, in: query, description: The value of next in the last page, schema: {type: string}}
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 1000, default: 100}}
        - name: live
          in: query
          description: >-
            Watch the streams. The prefix must be empty or end with a slash. Excludes after and limit. The event stream has the
            item of each existing stream, without readers, skipped and remainingBytes. The event synced follows
            that list once. After each change comes the event stream or deleted; changes that arrive together may give one event
          schema: {type: string, enum: [sse]}
      responses:
        "200":
          description: A page of about 1 MiB at most, or the events of a watch
          content:
            text/event-stream:
              schema: {type: string}
              example: |
                event: stream
                data:{"name":"chat/42","contentType":"application/json","appends":6,"bytes":812,"offset":"0000000000000006-27e6437b","closed":false,"id":"5f0c91d2"}

                event: synced
                data:{}

                event: deleted
                data:{"name":"chat/42"}
            application/json:
              schema: {$ref: "#/components/schemas/StreamList"}
              examples:
                chat:
                  value:
                    streams:
                      - name: chat/42
                        contentType: application/json
                        appends: 6
                        bytes: 812
                        offset: 0000000000000006-27e6437b
                        closed: false
                        id: 5f0c91d2
                        readers: [{name: mailer, offset: 0000000000000004-0a1b2c3d, lag: 2}]
                    next: chat/42
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "503": {$ref: "#/components/responses/NotNow"}
  /v1/feed:
    get:
      tags: [streams]
      operationId: readFeed
      summary: Read the appends and deletions of many streams in the order of the log
      description: |
        On every node. The feed has an append if a read of its stream would have it now, and a fork has only its own appends.
        A page never ends inside a commit. Store its cursor together with its effects, and ask again with `after`.
        The node keeps no state, so the next request may go to any node. The feed renews no TTL.

        A token must reach each prefix. A signed token needs it within both replog.read and replog.list.
      parameters:
        - name: prefix
          in: query
          description: Each is empty or ends with a slash. Without any, the feed has all streams
          schema: {type: array, maxItems: 16, items: {type: string}}
        - name: after
          in: query
          description: The cursor of a page with the same prefixes, or now. Without after and since, the feed begins with the oldest append
          schema: {type: string}
        - name: since
          in: query
          description: Begin with the first append of this time or later. Earlier ones may come too. Excludes after
          schema: {type: string, format: date-time}
        - name: limit
          in: query
          description: The page ends with the commit that reaches this many changes, or about 1 MiB
          schema: {type: integer, minimum: 1, maximum: 100000, default: 10000}
        - name: wait
          in: query
          description: Milliseconds to wait for a change. The node waits at most 45 s, not beyond the expiry of a signed token, and never with after=now
          schema: {type: integer, minimum: 0, maximum: 60000, default: 0}
      responses:
        "200":
          description: A page, which may be empty even if it is not up to date
          content:
            application/json:
              schema: {$ref: "#/components/schemas/FeedPage"}
              example:
                changes:
                  - {kind: append, stream: orders/7, id: 5f0c91d2, start: 0000000000000000-5f0c91d2, offset: 0000000000000001-27e6437b, time: "2030-01-31T12:00:00.120Z", messages: [{type: paid}]}
                  - {kind: deleted, stream: orders/3}
                cursor: AQAAAAAAAAAAAAAABwAAAAAAAAACAAAAAAAAAAAAAAAAAAAAB6kCmA0vHFo_x3Qk1g
                upToDate: true
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "410":
          description: |
            - With `resumeCursor`, the log no longer has all deletions after your position. List the streams under your prefixes, and drop each of yours that the list lacks or has with another `id`. Then continue after `resumeCursor`.
            - With `skipCursor`, an operator has accepted the loss of entries. That cursor lies behind the loss.
            - With neither, the cursor comes from another cluster, or from entries that a restore or a recovery has dropped. Begin anew.
          content:
            application/problem+json:
              schema: {$ref: "#/components/schemas/Problem"}
              examples:
                deletions:
                  value:
                    type: urn:replog:problem:gone
                    title: The stream or its data is gone
                    status: 410
                    detail: the log no longer has all deletions after this position; delete each stream of the consumer that GET /v1/streams now lacks or lists with another id, and then continue after resumeCursor
                    resumeCursor: AQAAAAAAAAAAAAAABwAAAAAAAAACAAAAAAAAAAAAAAAAAAAAB6kCmA0vHFo_x3Qk1g
        "503": {$ref: "#/components/responses/NotNow"}
  /v1/stream/{name}:
    get:
      tags: [streams]
      operationId: readStream
      summary: Read a stream, or follow it
      description: |
        On every node.
        A node that cannot confirm with the master that it is current sends the data that it has, without Stream-Up-To-Date, or else 503.
        Unknown parameters are ignored.

        **Browsers.** An `EventSource` misses and repeats nothing when it reconnects, because the `id` of each event is the offset after that event.
        At the end of a closed stream, the `EventSource` gets 204, which stops it. A 503 would stop it too, so the node sends it an empty response instead, and it tries again.
        Every response has `Content-Security-Policy: sandbox`, so a `text/html` stream runs no script.

        **Caches.** A deleted stream's name can be used again, so a cache must check each response with the node.
        For that, `HEAD` and a read at an offset return an `ETag`, and answer a matching `If-None-Match` with 304. Some CDNs omit the check, so turn off a CDN's cache.
        If the client accepts gzip, the node compresses responses of 4 KiB or more, except for live reads.
      parameters:
        - {$ref: "#/components/parameters/StreamName"}
        - name: offset
          in: query
          description: A value of Stream-Next-Offset, -1 for the beginning, or now for the end. A live read needs it, last or since
          schema: {type: string, default: "-1"}
        - name: last
          in: query
          description: Begin with this many of the last appends. An offset other than -1 takes precedence
          schema: {type: integer, format: int64, minimum: 0}
        - name: since
          in: query
          description: >-
            Begin with the first append of this time or later. Earlier ones may come too. An offset other than -1 takes
            precedence. Excludes last and before
          schema: {type: string, format: date-time}
        - name: before
          in: query
          description: >-
            With last, get one page of the appends that end at this offset, or at now. A page that reaches its size limit keeps
            the newest ones. Only the page before the stream's oldest append is empty. Excludes offset, limit and live
          schema: {type: string}
        - name: limit
          in: query
          description: Get one page of at most this many appends. In a live read, it limits each page
          schema: {type: integer, format: int64, minimum: 1}
        - name: show
          in: query
          description: >-
            Get one page as a JSON object with the stream's contentType and the array appends. Each append has the offset after
            it, its time, and its messages, or base64 for other types than JSON. An append that version 0.13.0 or an earlier one
            wrote has no time. Excludes live=sse
          schema: {type: string, enum: [appends]}
        - name: live
          in: query
          description: Wait for the next append, or get server-sent events for 60 s
          schema: {type: string, enum: [long-poll, sse]}
        - name: cursor
          in: query
          description: The last value of Stream-Cursor, which makes each URL of a live read a new one
          schema: {type: string}
        - name: replog-receipt
          in: query
          description: >-
            The Replog-Receipt of a producer's append, whose Stream-Next-Offset is the offset. The node then sends no data.
            It answers 204, unless the stream has lost that append. Caps, cuts and retention are no loss
          schema: {type: string}
        - &ifNoneMatch {name: If-None-Match, in: header, description: The ETag of an earlier response, schema: {type: string}}
        - name: Last-Event-ID
          in: header
          description: With live=sse, the id of the last event received. Takes precedence over offset and last
          schema: {type: string}
      responses:
        "200":
          description: >-
            The appends after the offset, in the stream's content type. JSON messages form one array.
            Without live, before, limit and show, it has all of them up to 8 MiB, with gzip on request. Any other response
            has at most 4,000 appends and 1 MiB, but at least one append if there is any.
          headers: &position
            Stream-Next-Offset: {description: Where to continue, schema: {type: string}}
            Replog-Start-Offset: {description: "The offset before the data, for the parameter before of the next older page", schema: {type: string}}
            Stream-Up-To-Date: {description: The stream has no more data now, schema: {type: string, enum: ["true"]}}
            Stream-Closed: {description: The stream will never have more data, schema: {type: string, enum: ["true"]}}
            Stream-Cursor: {description: For the parameter cursor of the next live read, schema: {type: string}}
            Replog-Skipped: {description: "From the offset -1, the number of earlier appends that are gone", schema: {type: integer, format: int64}}
            Replog-Receipt: {description: "After the check of a receipt, the receipt for the next check", schema: {type: string}}
          content:
            "*/*":
              schema: {type: string, format: binary}
              example: '[{"text":"Hi"}]'
            text/event-stream:
              schema: {type: string}
              example: |
                event: data
                data:[{"text":"Hi"}]
                id: 0000000000000001-27e6437b

                event: control
                data:{"streamNextOffset":"0000000000000001-27e6437b","streamCursor":"3504000","upToDate":true}
                id: 0000000000000001-27e6437b
        "204":
          description: A long poll has ended without data, or a long poll or Last-Event-ID is at the end of a closed stream, or a receipt holds
          headers: *position
        "304":
          description: The page has the ETag of If-None-Match
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "404": {$ref: "#/components/responses/NotFound"}
        "410": {$ref: "#/components/responses/Gone"}
        "503": {$ref: "#/components/responses/NotNow"}
    head:
      tags: [streams]
      operationId: describeStream
      summary: The content type, end, expiry and closure of a stream
      parameters:
        - {$ref: "#/components/parameters/StreamName"}
        - *ifNoneMatch
      responses:
        "200":
          description: The stream exists. This request does not restart its TTL
          headers:
            ETag: {description: That of a read of the whole stream, schema: {type: string}}
            Stream-Next-Offset: {description: The end of the stream, schema: {type: string}}
            Replog-Stream-Id: {description: Tells the stream from earlier ones of its name, schema: {type: string}}
            Stream-Closed: {schema: {type: string, enum: ["true"]}}
            Stream-TTL: {description: Seconds for which the stream may be idle, schema: {type: integer, format: int64}}
            Stream-Expires-At: {schema: {type: string, format: date-time}}
            Replog-Max-Appends: {schema: {type: integer, format: int64}}
            Replog-Max-Bytes: {schema: {type: integer, format: int64}}
            Replog-Max-Age: {schema: {type: integer, format: int64}}
        "304": {description: The stream has the ETag of If-None-Match}
        "400": {description: The name is not valid}
        "404": {description: There is no such stream}
        "410": {description: "The stream is deleted, and has forks"}
        "503": {description: This node cannot confirm that it is current}
    put:
      tags: [streams]
      operationId: createStream
      summary: Create a stream or a fork
      description: |
        The Content-Type, by default application/octet-stream, becomes that of the stream. Any media type is allowed.
        A body is the first append. The response echoes the Replog-Max headers.

        A `PUT` of a stream that exists stores nothing. It gets 200 if it has the stream's settings, and otherwise 409. `Stream-Closed` counts as a setting.

        A fork inherits the content type, the expiry, the caps and the floor. A request for other caps gets 400, and a fork before the floor gets 409.
        It does not inherit the source's producers, and it is open even if the source is closed.
      parameters:
        - {$ref: "#/components/parameters/StreamName"}
        - name: Stream-TTL
          in: header
          description: The stream expires after this many seconds without a read or a write
          schema: {type: integer, format: int64, minimum: 0, maximum: 3153600000}
        - {name: Stream-Expires-At, in: header, description: A time as in RFC 3339. Excludes Stream-TTL, schema: {type: string}}
        - &streamClosed {name: Stream-Closed, in: header, description: true closes the stream after this body, schema: {type: boolean}}
        - {name: If-None-Match, in: header, description: "With *, a stream that exists gets 412 in place of 200", schema: {type: string}}
        - {name: Replog-Retention, in: header, description: The stream and its forks lose their oldest appends with the log, schema: {type: string, enum: [log]}}
        - {name: Replog-Max-Appends, in: header, description: The stream keeps so many of its last appends, schema: {type: integer, format: int64, minimum: 1, maximum: 9007199254740991}}
        - {name: Replog-Max-Bytes, in: header, description: The stream keeps just enough of its last appends to reach this size, schema: {type: integer, format: int64, minimum: 1, maximum: 9007199254740991}}
        - {name: Replog-Max-Age, in: header, description: The stream keeps each append for so many seconds, schema: {type: integer, format: int64, minimum: 1, maximum: 3153600000}}
        - {name: Stream-Forked-From, in: header, description: "The path of the fork's source, such as /v1/stream/chat/42", schema: {type: string}}
        - {name: Stream-Fork-Offset, in: header, description: "Where the fork leaves its source, by default at the end", schema: {type: string}}
        - name: Stream-Fork-Sub-Offset
          in: header
          description: The bytes, or JSON messages, that the fork takes from the append after that offset
          schema: {type: integer, format: int64, minimum: 0}
      requestBody: &streamBody
        content:
          application/json:
            schema: {$ref: "#/components/schemas/StreamMessage"}
            example: {text: Hi}
          application/octet-stream:
            schema: {type: string, format: binary}
      responses:
        "200":
          description: The stream exists with these settings. The body was not appended
          headers: &streamEnd
            Stream-Next-Offset: {description: The end of the stream, schema: {type: string}}
            Stream-Closed: {schema: {type: string, const: "true"}}
        "201":
          description: A majority has the new stream on disk. Location is its URL
          headers: *streamEnd
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "403": {$ref: "#/components/responses/StreamForbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/StreamConflict"}
        "412": {$ref: "#/components/responses/StreamExists"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "421": {$ref: "#/components/responses/NotMaster"}
        "500": {$ref: "#/components/responses/Failed"}
        "503": {$ref: "#/components/responses/NotNow"}
        "504": {$ref: "#/components/responses/UnknownOutcome"}
        "507": {$ref: "#/components/responses/DiskFull"}
    post:
      tags: [streams]
      operationId: appendToStream
      summary: Append to a stream, or close it
      description: |
        The Content-Type must be that of the stream. Only a request that closes the stream may be empty.
        A producer sends all three of its headers. JSON and text in another charset are converted for a stream of UTF-8.

        A header that the request would not apply gets 400, such as a TTL that the stream does not have.

        | stream | stores |
        |---|---|
        | `application/json` | UTF-8. The master converts a body by its charset or its byte-order mark, and drops the mark |
        | text in UTF-8, or without a charset | UTF-8. If a body names another charset, the master converts it, or answers 409 if it cannot |
        | text in another charset | the bytes as they come. A body that names a different charset gets 409, unless it is ASCII |
        | any other type | the bytes as they come |

        Text means `text/*`, `*+json` and lines of JSON, such as `application/x-ndjson`.
        The master also converts a body that begins with the byte-order mark of UTF-16 or UTF-32, except for a stream of `text/*` without a charset.
        It drops a mark before each line of JSON. The master does not validate text that it need not convert, because a character may be split between two appends.
      parameters:
        - {$ref: "#/components/parameters/StreamName"}
        - *streamClosed
        - &streamIfMatch {name: If-Match, in: header, description: "The offset at which the stream must end, or the ETag of a read up to there; -1 for an empty stream, * for any end", schema: {type: string}}
        - name: Stream-Seq
          in: header
          description: Orders the appends of all writers. It must sort after the last Stream-Seq of this stream, byte by byte, or the master answers 409
          schema: {type: string, minLength: 1, maxLength: 1024}
        - {name: Idempotency-Key, in: header, description: "The stream stores one append for each key, as with the member key of /v1/writes. The master ignores it beside Producer-Id", schema: {type: string, minLength: 1, maxLength: 200}}
        - {name: traceparent, in: header, description: "The W3C trace context. The log keeps it with the append, and a claim returns it. The master ignores an invalid one", schema: {type: string}}
        - {name: Replog-Create, in: header, description: 'Creates the stream if it is absent. The value is the JSON object of the member create of /v1/writes, such as {"ttl":60}', schema: {type: string}}
        - {name: Producer-Id, in: header, schema: {type: string, minLength: 1, maxLength: 200}}
        - {name: Producer-Epoch, in: header, description: A higher epoch fences the lower ones, schema: &producerNumber {type: integer, format: int64, minimum: 0, maximum: 9007199254740991}}
        - {name: Producer-Seq, in: header, description: Counts the requests of an epoch from 0, schema: *producerNumber}
      requestBody: *streamBody
      responses:
        "200":
          description: A majority has the producer's new data on disk. Producer-Epoch and Producer-Seq name its last request
          headers: &appended
            Stream-Next-Offset: {description: The end of the stream, schema: {type: string}}
            Stream-Closed: {schema: {type: string, const: "true"}}
            Replog-Receipt: {description: "For a producer, the value for the parameter replog-receipt of a read", schema: {type: string}}
        "204":
          description: A majority has the append or the closure on disk. For a producer's data, it was a duplicate
          headers: *appended
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "403": {$ref: "#/components/responses/StreamForbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/StreamConflict"}
        "410": {$ref: "#/components/responses/Gone"}
        "412": {$ref: "#/components/responses/OffsetMismatch"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "421": {$ref: "#/components/responses/NotMaster"}
        "500": {$ref: "#/components/responses/Failed"}
        "503": {$ref: "#/components/responses/NotNow"}
        "504": {$ref: "#/components/responses/UnknownOutcome"}
        "507": {$ref: "#/components/responses/DiskFull"}
    delete:
      tags: [streams]
      operationId: deleteStream
      summary: Delete a stream
      description: Its data stays in the log until the log is trimmed.
      parameters:
        - {$ref: "#/components/parameters/StreamName"}
        - *streamIfMatch
      responses:
        "204": {description: A majority has the deletion on disk}
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "403": {$ref: "#/components/responses/StreamForbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "410": {$ref: "#/components/responses/Gone"}
        "412": {$ref: "#/components/responses/OffsetMismatch"}
        "421": {$ref: "#/components/responses/NotMaster"}
        "500": {$ref: "#/components/responses/Failed"}
        "503": {$ref: "#/components/responses/NotNow"}
        "504": {$ref: "#/components/responses/UnknownOutcome"}
        "507": {$ref: "#/components/responses/DiskFull"}
  /v1/poll:
    post:
      tags: [streams]
      operationId: pollStreams
      summary: Wait for news in up to 100 streams
      description: |
        On every node. Answers as soon as a stream has data, is closed or has an error, and omits the others.
        Store each next, remove closed and failed streams, and ask again. The offset now gives an empty page with the end at once.
        A node that cannot confirm that it is current sends only data, or else 503.

        If nothing happens within `wait`, the response has no pages. After a 503, repeat the request.
        The node keeps no state, so the next poll may go to any node.
      parameters:
        - name: wait
          in: query
          description: Milliseconds. The node waits at most 45 s, and not beyond the expiry of a signed token
          schema: {type: integer, minimum: 0, maximum: 60000, default: 30000}
        - name: limit
          in: query
          description: Most appends in each page
          schema: {type: integer, minimum: 1, maximum: 4000, default: 4000}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [streams]
              properties:
                streams:
                  type: object
                  description: The offset of each stream, by its name in plain text
                  minProperties: 1
                  maxProperties: 100
                  additionalProperties: {type: string}
              additionalProperties: false
            example: {streams: {chats/42: "-1", users/ann/inbox: now}}
      responses:
        "200":
          description: The pages, in any order; none after the wait. The node adds pages until their data has 1 MiB
          content:
            application/json:
              schema:
                type: object
                required: [pages]
                properties:
                  pages: {type: array, items: {$ref: "#/components/schemas/StreamPage"}}
              example:
                pages: [{name: chats/42, from: "-1", status: 200, next: 0000000000000001-27e6437b, upToDate: true, closed: false, messages: [{text: Hi}]}]
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "503": {$ref: "#/components/responses/NotNow"}
  /v1/writes:
    post:
      tags: [streams]
      operationId: writeMany
      summary: Send up to 1000 writes in one request, or commit up to 100 together
      description: >-
        The master decides each write as if it had come alone, and the writes to one stream keep their order.
        One bad write fails alone. Each write needs the role and the prefix that it needs alone.
        After 4xx or 503 for the whole request, nothing of it is stored. After 500 or 504, each write has an unknown outcome.
        With atomic, the master stores all writes or none. Such a commit has at most one append or creation for each stream, and
        one write with a key or a producer, which covers all writes. Conditions and positions refer to the streams before the commit.
        A refused commit gets the status and the problem of its first failed write. The problem's member failed has the result
        of each failed write, with its index.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [writes]
              properties:
                writes: {type: array, minItems: 1, maxItems: 1000, items: {$ref: "#/components/schemas/Write"}}
                atomic: {type: boolean, default: false}
              additionalProperties: false
            example:
              writes:
                - {stream: orders/7, append: [{type: paid}], at: "-1"}
                - {stream: mail/7, append: [{to: ann}], key: mail-7, create: {ttl: 3600}, close: true}
                - {stream: carts/7, reader: checkout, from: "-1", position: 0000000000000001-27e6437b}
      responses:
        "200":
          description: One result for each write, in their order
          content:
            application/json:
              schema:
                type: object
                required: [results]
                properties:
                  results: {type: array, items: {$ref: "#/components/schemas/WriteResult"}}
                  repeated: {type: boolean, description: "Present if an earlier commit with this key, producer or call has stored the writes. Each result's offset is then the write's own at or position, or else the stream's end, or -1 for a stream that is gone"}
              example:
                results:
                  - {status: 204, offset: 0000000000000001-27e6437b}
                  - {status: 200, offset: 0000000000000001-30172e8d, closed: true, epoch: 0, seq: 0}
                  - {status: 204}
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "403": {$ref: "#/components/responses/StreamForbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "410": {$ref: "#/components/responses/Gone"}
        "412": {$ref: "#/components/responses/OffsetMismatch"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "421": {$ref: "#/components/responses/NotMaster"}
        "500": {$ref: "#/components/responses/Failed"}
        "503": {$ref: "#/components/responses/NotNow"}
        "504": {$ref: "#/components/responses/UnknownOutcome"}
        "507": {$ref: "#/components/responses/DiskFull"}
  /v1/readers/{reader}/{name}:
    get:
      tags: [streams]
      operationId: readPosition
      summary: The stored position of a reader
      parameters:
        - {name: reader, in: path, required: true, schema: {type: string}}
        - {$ref: "#/components/parameters/StreamName"}
      responses:
        "200":
          description: The offset, or -1 for a new reader
          content:
            text/plain:
              schema: {type: string}
              example: 0000000000000004-0a1b2c3d
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "404": {$ref: "#/components/responses/NotFound"}
        "410": {$ref: "#/components/responses/Gone"}
        "503": {$ref: "#/components/responses/NotNow"}
    put:
      tags: [streams]
      operationId: storePosition
      summary: Store the position of a reader
      description: |
        Needs only the role read. A stream has at most 100 readers. To reset a reader, store -1.

        Positions are deleted with their stream, and do not keep old appends from being dropped.
        Whenever somebody stores a position, also the same one again, the master ends the wait of that reader's job, and counts its attempts from 1 again.
      parameters: &positionParameters
        - {name: reader, in: path, required: true, description: At most 200 bytes of UTF-8 without a slash, schema: {type: string}, example: mailer}
        - {$ref: "#/components/parameters/StreamName"}
        - {name: If-Match, in: header, description: "The offset that must be stored now; -1 for a new reader", schema: {type: string}}
      requestBody:
        required: true
        content:
          text/plain: {schema: {type: string, description: An offset of the stream}, example: 0000000000000006-27e6437b}
          application/json: {schema: {type: string}, example: 0000000000000006-27e6437b}
      responses: &positionResponses
        "204": {description: A majority has the change on disk}
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "403": {$ref: "#/components/responses/StreamForbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "410": {$ref: "#/components/responses/Gone"}
        "412": {$ref: "#/components/responses/OffsetMismatch"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "421": {$ref: "#/components/responses/NotMaster"}
        "500": {$ref: "#/components/responses/Failed"}
        "503": {$ref: "#/components/responses/NotNow"}
        "504": {$ref: "#/components/responses/UnknownOutcome"}
        "507": {$ref: "#/components/responses/DiskFull"}
    delete:
      tags: [streams]
      operationId: forgetPosition
      summary: Forget a reader
      parameters: *positionParameters
      responses: *positionResponses
  /v1/starts/{name}:
    put:
      tags: [streams]
      operationId: cutStream
      summary: Make a stream forget everything before an offset
      description: Needs the role append. Existing forks keep their data.
      parameters:
        - {$ref: "#/components/parameters/StreamName"}
      requestBody:
        required: true
        content:
          text/plain: {schema: {type: string, description: An offset of the stream}, example: 0000000000000006-27e6437b}
          application/json: {schema: {type: string}, example: 0000000000000006-27e6437b}
      responses:
        "204": {description: "The stream begins at the offset, or later"}
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "403": {$ref: "#/components/responses/StreamForbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "410": {$ref: "#/components/responses/Gone"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "421": {$ref: "#/components/responses/NotMaster"}
        "500": {$ref: "#/components/responses/Failed"}
        "503": {$ref: "#/components/responses/NotNow"}
        "504": {$ref: "#/components/responses/UnknownOutcome"}
        "507": {$ref: "#/components/responses/DiskFull"}
  /v1/lifetimes/{name}:
    put:
      tags: [streams]
      operationId: setLifetime
      summary: Change when a stream expires
      description: |
        Needs the role append, and exactly one of Stream-TTL and Stream-Expires-At. A TTL begins anew.
        A TTL of 0 or a time in the past gets 400. It works on a closed stream too. Forks keep their own lifetimes.

        The change affects no caps. A later `PUT` of the stream with the old expiry gets 409.
        After a lost response, look the lifetime up with `HEAD`, because a repetition could undo somebody's later change.
      parameters:
        - {$ref: "#/components/parameters/StreamName"}
        - name: Stream-TTL
          in: header
          description: The stream expires after this many seconds without a read or a write
          schema: {type: integer, format: int64, minimum: 1, maximum: 3153600000}
          example: 86400
        - {name: Stream-Expires-At, in: header, description: A time as in RFC 3339, schema: {type: string}}
        - &lifetimeIfMatch {name: If-Match, in: header, description: The offset at which the stream must end, schema: {type: string}}
      responses: &lifetimeResponses
        "204":
          description: The stream has the requested lifetime
          headers:
            Stream-Next-Offset: {description: The end of the stream, schema: {type: string}}
            Stream-Closed: {schema: {type: string, enum: ["true"]}}
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "403": {$ref: "#/components/responses/StreamForbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "410": {$ref: "#/components/responses/Gone"}
        "412": {$ref: "#/components/responses/OffsetMismatch"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "421": {$ref: "#/components/responses/NotMaster"}
        "500": {$ref: "#/components/responses/Failed"}
        "503": {$ref: "#/components/responses/NotNow"}
        "504": {$ref: "#/components/responses/UnknownOutcome"}
        "507": {$ref: "#/components/responses/DiskFull"}
    delete:
      tags: [streams]
      operationId: keepStream
      summary: End the expiry of a stream
      description: Needs the role append. The stream stays until a client deletes it.
      parameters:
        - {$ref: "#/components/parameters/StreamName"}
        - *lifetimeIfMatch
      responses: *lifetimeResponses
  /v1/claims/{reader}:
    post:
      tags: [streams]
      operationId: claimStream
      summary: Lease the next page of any stream under a prefix
      description: |
        Leases one stream that has appends after the reader's position. Only the active master serves claims, and a standby forwards them.
        A page has at most 4000 appends and about 1 MiB, but at least one append.

        Finish the page with `PUT /v1/readers/READER/NAME`, with `from` in `If-Match` and `next` as the body. Percent-encode the stream's name there.
        A position in `POST /v1/writes` finishes it too. `POST /v1/leases/READER/NAME` can renew or end the lease.
        If the lease runs out first, the attempt has failed, and another claim gets the first append of the page with the next `attempt`.
        A job whose lease has run out twice in a row, or once before its last attempt, waits until no other job of its pool runs whose last lease has run out.

        | response | cause | the worker |
        |---|---|---|
        | claim: 204 | the wait has ended without work | claims again |
        | claim: 421 | the node is a secondary | claims at a master |
        | claim: 503, 504 | the master is changing, or has reached a limit. Or all waiting work lies in the archive, which does not answer | claims again after a pause |
        | claim: a page with the `status` 410 or 500 | the data at the position is damaged or gone, for example because of a cap | sends `fail` with the page's `detail`. After a 410 it may instead store `resumeOffset` as the position |
        | finish: 412 | the position has moved: another worker or an operator was first, or this request is a repetition | claims again |
        | finish: 400, 404, 410 | the stream was deleted, or created again | claims again |
        | finish: 409, 507 | the master has no room for the position: the stream has too many readers, or the memory for streams or a disk is full | sends `fail`, so that an operator sees the cause. The page will return |

        If the worker closes its connection, the master drops a claim that still waits, but ends no lease.
        The master also drops the claim if the worker closes only its output, as `nc -N` does, unless `wait` is 0.
      parameters:
        - {name: reader, in: path, required: true, schema: {type: string}, example: mailer}
        - &poolPrefix
          name: prefix
          in: query
          required: true
          description: The beginning of the names, without * or a leading slash; empty for all streams
          schema: {type: string}
          example: orders/
        - name: lease
          in: query
          description: Milliseconds for which the reader's other workers do not get the stream
          schema: {type: integer, minimum: 1000, maximum: 3600000, default: 30000}
        - name: wait
          in: query
          description: Milliseconds to wait for work. The node waits at most 45 s
          schema: {type: integer, minimum: 0, maximum: 60000, default: 30000}
        - name: limit
          in: query
          description: Most appends in the page
          schema: {type: integer, minimum: 1, maximum: 4000, default: 1}
        - name: pages
          in: query
          description: >-
            Leases up to this many streams, and answers with the array pages. The claim waits only for the first page.
            Several pages have at most 1 MiB of data together
          schema: {type: integer, minimum: 1, maximum: 256}
        - name: maxAttempts
          in: query
          description: >-
            The master parks a job that has failed this often, once its append has failed alone. By default it parks none.
            A lease that has run out beside others parks no job, so that job can get more attempts
          schema: {type: integer, minimum: 1, maximum: 1000000}
      responses:
        "200":
          description: The leased page, with attempt, lease and leaseMs. Its own status is 200, 410 or 500
          content:
            application/json:
              schema:
                oneOf:
                  - {$ref: "#/components/schemas/StreamPage"}
                  - type: object
                    required: [pages]
                    properties:
                      pages: {type: array, items: {$ref: "#/components/schemas/StreamPage"}}
              example: {name: orders/7, from: "-1", status: 200, next: 0000000000000001-27e6437b, upToDate: true, closed: false, attempt: 1, lease: 1-100000-5c2f09e1-0-1-7530-1, leaseMs: 30000, messages: [{paid: true}]}
        "204": {description: The wait has ended without work}
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "403": {$ref: "#/components/responses/StreamForbidden"}
        "421": {$ref: "#/components/responses/NotMaster"}
        "503": {$ref: "#/components/responses/NotNow"}
        "504": {$ref: "#/components/responses/UnknownOutcome"}
  /v1/leases/{reader}/{name}:
    post:
      tags: [streams]
      operationId: changeLease
      summary: Renew or end a lease; retry or skip a stream's next append
      description: |
        Only the active master serves these requests, and a standby forwards them. A worker sends these actions with the page's `lease`:

        | action | the master | send it |
        |---|---|---|
        | `renew` | starts the lease's time again | after each third of `leaseMs`, while the job runs |
        | `release` | frees the stream at once, and counts no attempt | if the worker stops before the job is done |
        | `fail` | counts an attempt, and frees the stream after a pause | if the job has failed |
        | `defer` | sets the attempts to 0, and frees the stream at a later time | to put the job off |
        | `park` | counts an attempt, and keeps the stream from workers until a retry | to give up |

        - **409 means that the lease has ended**: its time has run out, the position has changed, or the stream was deleted. The worker gives the page up.
        - After 503 or 504 the lease may still run, so the worker tries again.
        - The master answers `fail`, `defer` and `park` once a majority has the attempts and the wait. A repetition gets 204, and counts once.
        - After a `fail`, or a lease that has run out, the stream's pages have one append each, until the position has passed that page.
        - **422 `wait-refused` means that the lease goes on,** so send `fail` with its `detail`. The master refuses a wait beyond the stream's `Stream-Expires-At`, and without room for a position.
        - The master keeps the first KiB of `error` in memory, until the position changes or the stream is deleted. The error appears in the pool's view, and in no log line or metric.
        - After a takeover, the new master adopts a lease when the worker next sends one of these actions. It answers 409 instead if the position has changed meanwhile, or if another worker has the stream or has ended a later lease of it.

        An operator sends `retry` or `skip`, which get 412 if the position is not `from`.
        `retry` ends a wait, and sets the attempts of a parked job to 0.
        `skip` stores the position after the next append, or the first offset that remains if that append is gone.
        Without `force`, it gets 409 unless the next append has failed alone or is gone, also if the job is parked.
      parameters:
        - {name: reader, in: path, required: true, schema: {type: string}, example: mailer}
        - {$ref: "#/components/parameters/StreamName"}
      requestBody: &leaseChange
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [action]
              properties:
                action: {type: string, enum: [renew, release, fail, defer, park, retry, skip]}
                lease: {type: string, description: "For renew, release, fail, defer and park: the field lease of the claimed page"}
                error: {type: string, description: "For fail and park: the cause. The pool's view shows its first KiB, until a takeover"}
                pauseMs: {type: integer, minimum: 0, format: int64, description: "For fail. By default the pause doubles from 1 s to 5 min"}
                until: {type: string, format: date-time, description: "For defer: the time on the master's wall clock. A past time means now"}
                delayMs: {type: integer, minimum: 0, format: int64, description: "For defer, in place of until"}
                wakeOnAppend:
                  type: boolean
                  description: >-
                    For defer: a further append ends the wait too. The job then returns with all appends up to the stream's end,
                    within the limits of a page and whatever limit is
                onlyFailed: {type: boolean, description: "For retry: leave a deferred job alone"}
                from: {type: string, description: "For retry and skip: the reader's position"}
                force: {type: boolean, description: "For skip: also skip an append that may be a good one"}
              additionalProperties: false
            examples:
              renew: {value: {action: renew, lease: 1-100000-5c2f09e1-0-1-7530-1}}
              fail: {value: {action: fail, lease: 1-100000-5c2f09e1-0-1-7530-1, error: no item}}
              defer: {value: {action: defer, lease: 1-100000-5c2f09e1-0-1-7530-1, delayMs: 900000, wakeOnAppend: true}}
              skip: {value: {action: skip, from: "-1"}}
      responses:
        "200": &skippedPage
          description: The skipped page. Its field next is the new position. If the append was gone, its own status is 410
          content:
            application/json:
              schema: {$ref: "#/components/schemas/StreamPage"}
              example: {name: orders/7, from: "-1", status: 200, next: 0000000000000001-27e6437b, upToDate: true, closed: false, messages: [{paid: true}]}
        "204": {description: The master has carried out the action}
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "403": {$ref: "#/components/responses/StreamForbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "410": {$ref: "#/components/responses/Gone"}
        "412": {$ref: "#/components/responses/OffsetMismatch"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "421": {$ref: "#/components/responses/NotMaster"}
        "422": {$ref: "#/components/responses/WaitRefused"}
        "500": {$ref: "#/components/responses/Failed"}
        "503": {$ref: "#/components/responses/NotNow"}
        "504": {$ref: "#/components/responses/UnknownOutcome"}
        "507": {$ref: "#/components/responses/DiskFull"}
  /v1/pools:
    get:
      tags: [streams]
      operationId: listPools
      summary: List the pools that workers have claimed from
      description: >-
        A pool is a reader with a prefix. The active master lists those with a claim in the last day, or with a parked job. A token with a prefix gets
        only the pools within that prefix.
      responses:
        "200": &pools
          description: The pools, sorted by reader and prefix
          content:
            application/json:
              schema:
                type: object
                required: [pools]
                properties:
                  pools: {type: array, items: {$ref: "#/components/schemas/Pool"}}
                  unclaimed:
                    type: array
                    description: >-
                      Up to 100 readers that are behind in streams that belong to none of their pools, listed or forgotten.
                      The master searches the first 5000 streams
                    items:
                      type: object
                      required: [reader, prefix, streams]
                      properties:
                        reader: {type: string}
                        prefix: {type: string, description: The folder that has all these streams}
                        streams: {type: integer, format: int64}
              example: {pools: [{reader: mailer, prefix: orders/, streams: 4, appends: 9, running: 1, failing: 1, idleWorkers: 2, oldestWaitMs: 121000}], unclaimed: []}
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "421": {$ref: "#/components/responses/NotMaster"}
        "503": {$ref: "#/components/responses/NotNow"}
  /v1/pools/{reader}:
    get:
      tags: [streams]
      operationId: showPool
      summary: Show a reader's backlog under a prefix, and what is stuck
      description: |
        Also answers for a pool that has never had a worker. The first request for a pool scans the table of streams.

        The waiting times are estimates if a stream gets appends while it is behind, or if very many streams are behind.
        `appends` and `lag` may include appends that a cap on bytes or the log's retention has removed.
      parameters:
        - {name: reader, in: path, required: true, schema: {type: string}, example: mailer}
        - *poolPrefix
        - &poolState
          name: state
          in: query
          description: Shows only such streams in behind, in the order of their names. Each such request scans the table of streams
          schema: {type: string, enum: [failing, deferred, parked]}
        - &poolAfter
          name: after
          in: query
          description: "With state: the field next of the previous page"
          schema: {type: string}
        - &poolOrder
          name: order
          in: query
          description: "With state=deferred, and without after: shows the 100 streams that are due next, in that order"
          schema: {type: string, enum: [due]}
        - &poolStream
          name: stream
          in: query
          description: "Without state: shows only this stream in behind, if it has work. Its name must begin with the prefix"
          schema: {type: string}
      responses:
        "200": &pool
          description: The pool, with behind
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Pool"}
              example:
                {reader: mailer, prefix: orders/, streams: 1, appends: 2, running: 0, failing: 1, idleWorkers: 2, oldestWaitMs: 121000,
                 behind: [{name: orders/7, from: "-1", lag: 2, state: failing, attempt: 4, error: no item, failedAlone: true, sinceMs: 121000, retryInMs: 3000}]}
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "403": {$ref: "#/components/responses/StreamForbidden"}
        "421": {$ref: "#/components/responses/NotMaster"}
        "503": {$ref: "#/components/responses/NotNow"}
    delete:
      tags: [operating]
      operationId: forgetPool
      summary: Make the active master stop reporting a retired pool
      description: >-
        Appends and positions stay. The master clears the reader's attempts, except in the streams of the reader's other pools, and the count `dropped`.
        The pool leaves the list, and its gauges become 0, until its next claim. The master
        keeps this in memory only, for the last 100 pools, and also accepts a pool that it does not know. It answers 409 while a worker has a lease or waits for one,
        and while a job is deferred or parked.
      parameters:
        - {name: reader, in: path, required: true, schema: {type: string}, example: mailer}
        - *poolPrefix
      responses:
        "204": {description: The master has forgotten the pool}
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "409": {$ref: "#/components/responses/Conflict"}
        "421": {$ref: "#/components/responses/NotMaster"}
        "500": {$ref: "#/components/responses/Failed"}
        "503": {$ref: "#/components/responses/NotNow"}
        "504": {$ref: "#/components/responses/UnknownOutcome"}
        "507": {$ref: "#/components/responses/DiskFull"}
  /trim:
    post:
      tags: [operating]
      operationId: trim
      summary: Drop the entries below a sequence, for good
      description: |
        Whole log files, all of whose entries are committed and on the disk of every secondary that is not left behind, and whose keys are no longer remembered.

        `before` may be at most the committed sequence plus one.
        If compaction needs more than 5 s for the trim, the response has `unfinished`; repeat the request to learn the result.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [before]
              properties:
                before: {type: integer, format: int64, minimum: 1}
              additionalProperties: false
            examples:
              nothing: {value: {before: 1}}
      responses:
        "200":
          description: Where the master's log begins now, and why not where it was asked to
          content:
            application/json:
              schema:
                type: object
                required: [firstSequence]
                properties:
                  firstSequence: {type: integer, format: int64}
                  heldBy: {type: string}
                  archiveFirstSequence: {type: integer, format: int64, description: Where the archive begins now; only with an archive}
                  unfinished: {type: boolean, description: "Present if compaction has not finished the trim; repeat the request"}
                additionalProperties: false
              examples:
                held: {value: {firstSequence: 900, heldBy: secondary-1 does not have the later entries}}
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "421": {$ref: "#/components/responses/NotMaster"}
        "503": {$ref: "#/components/responses/NotNow"}
  /erase:
    post:
      tags: [operating]
      operationId: erase
      summary: Begin to erase all dead stream data from the disks and the archive
      description: |
        The erasure is complete once erasedBefore of GET /erase has reached the returned sequence.

        The master answers 409 if compaction is off, if the archive is read-only, or if the cluster has an archive and the body lacks `"giveUpHistory":true`.
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                giveUpHistory: {type: boolean, description: The archive may lose all earlier restore points. Required with an archive}
              additionalProperties: false
            examples:
              withoutArchive: {value: {giveUpHistory: false}}
      responses:
        "202":
          description: The seal is committed, so every later master goes on with the erasure
          content:
            application/json:
              schema:
                type: object
                required: [sequence]
                properties:
                  sequence: {type: integer, format: int64}
                additionalProperties: false
              examples:
                sealed: {value: {sequence: 900}}
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "421": {$ref: "#/components/responses/NotMaster"}
        "503": {$ref: "#/components/responses/NotNow"}
    get:
      tags: [operating]
      operationId: erasure
      summary: How far the erasures have come
      responses:
        "200":
          description: The erasures since the last restore or recovery
          content:
            application/json:
              schema:
                type: object
                required: [sequence, erasedBefore, checked, unchecked]
                properties:
                  sequence: {type: integer, format: int64, description: "The newest seal, or 0"}
                  erasedBefore: {type: integer, format: int64, description: "The seal of the last complete erasure, or 0"}
                  waitsFor: {type: string, description: What a running erasure does or needs now}
                  checked: {type: array, items: {type: string}, description: The nodes that have reported the last complete erasure}
                  unchecked: {type: array, items: {type: string}, description: "The other known nodes, such as departed standbys"}
                  archive: {type: string, description: The URL of the archive}
                  archiveKeepsVersions: {type: boolean, description: "True if the bucket has shown that it keeps deleted objects as versions, otherwise absent"}
                additionalProperties: false
              examples:
                done: {value: {sequence: 900, erasedBefore: 900, checked: [master-0, secondary-0], unchecked: []}}
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "421": {$ref: "#/components/responses/NotMaster"}
  /read-index:
    post:
      tags: [operating]
      operationId: readIndex
      summary: The committed sequence, confirmed by a quorum, for a node that serves reads
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties:
                committed: {type: integer, format: int64, minimum: 0, description: The committed sequence of the asking node}
                renew: {type: array, maxItems: 500, items: {type: string}, description: Streams whose TTL the master restarts}
              additionalProperties: false
            examples:
              renewal: {value: {committed: 41, renew: [chats/42]}}
      responses:
        "200":
          description: The read index, with its entry's hash if the request has named the same sequence
          content:
            application/json:
              schema:
                type: object
                required: [committed]
                properties:
                  committed: {type: integer, format: int64}
                  hash: {$ref: "#/components/schemas/Hash"}
                additionalProperties: false
              examples:
                ahead: {value: {committed: 42}}
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "421": {$ref: "#/components/responses/NotMaster"}
        "503": {$ref: "#/components/responses/NotNow"}
  /frames:
    get:
      tags: [operating]
      operationId: frames
      summary: The log as it lies on disk, for a node that has lost a part of it
      parameters:
        - name: from
          in: query
          description: The entry that the first frame begins with
          schema: {type: integer, format: int64, minimum: 1, default: 1}
        - name: upTo
          in: query
          description: The last entry that is wanted
          schema: {type: integer, format: int64, minimum: 1}
      responses:
        "200":
          description: Whole frames, about 1 MiB at most
          content:
            application/vnd.replog.frames;version=1:
              schema: {type: string, format: binary}
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "404": {$ref: "#/components/responses/NotFound"}
        "503": {$ref: "#/components/responses/NotNow"}
  /kept:
    get:
      tags: [operating]
      operationId: kept
      summary: Names the catalog of a compacted log, for an export
      responses:
        "200":
          description: The catalog in force
          content:
            application/json:
              schema:
                type: object
                required: [catalog, lost, wholeFrom, committedSequence]
                properties:
                  catalog: {type: string, description: The SHA-256 of the catalog}
                  lost: {type: array, items: {type: string}, description: The files that an operator has given up}
                  wholeFrom: {type: integer, format: int64, description: The log has no hole from this entry on}
                  committedSequence: {type: integer, format: int64}
                additionalProperties: false
              examples:
                compacted:
                  value:
                    catalog: 9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08
                    lost: []
                    wholeFrom: 900
                    committedSequence: 1200
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "404": {$ref: "#/components/responses/NotFound"}
        "503": {$ref: "#/components/responses/NotNow"}
  /kept/{name}:
    get:
      tags: [operating]
      operationId: keptFile
      summary: A kept file or a catalog, as it lies on disk
      parameters:
        - {name: name, in: path, required: true, schema: {type: string, pattern: "^[0-9a-fA-F]{64}$"}}
      responses:
        "200":
          description: The bytes, which the client checks against the name
          content:
            application/vnd.replog.kept:
              schema: {type: string, format: binary}
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "404": {$ref: "#/components/responses/NotFound"}
        "503": {$ref: "#/components/responses/NotNow"}
    delete:
      tags: [operating]
      operationId: giveUpFile
      summary: Gives up a kept file that no node and no archive has, so that compaction and new secondaries go on
      description: |
        The master answers 409 if a reachable node or the archive has the file, and 503 until it has asked each reachable secondary.
      parameters:
        - {name: name, in: path, required: true, schema: {type: string, pattern: "^[0-9a-fA-F]{64}$"}}
      responses:
        "204": {description: The loss is committed}
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "421": {$ref: "#/components/responses/NotMaster"}
        "503": {$ref: "#/components/responses/NotNow"}
  /cluster:
    get:
      tags: [cluster]
      operationId: cluster
      summary: The cluster as this node knows it
      description: |
        `discovery`, `archive`, `streams`, `compaction` and `evidence` appear if the cluster uses these features.
      responses:
        "200":
          description: The cluster; a secondary leaves out what it cannot know
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Cluster"}
              examples:
                small: &small
                  value:
                    clusterId: 0d4badf6-1834-b5a8-fa6b-c9f8ce34531a
                    node: master-0
                    role: MASTER
                    mode: READ_WRITE
                    epoch: 1
                    firstSequence: 1
                    lastSequence: 7
                    committedSequence: 7
                    active: {node: master-0, url: "http://127.0.0.1:8080"}
                    quorum: {copies: 2, majority: 2, available: 2}
                    configuration:
                      version: 2
                      seats: [{node: secondary-0, store: d3f6f7de-a754-4e2b-88f8-21d689dac111}]
                      proposed: null
                    deduplication: {windowEntries: 100000, windowBytes: 268435456, windowMs: 86400000}
                    appendDefaults: {w: all, j: true}
                    conditions: []
                    problems: []
                    storage: {logBytes: 412, keptBytes: 0, freeBytes: 83859931136}
                    nodes:
                      - node: secondary-0
                        role: SECONDARY
                        url: http://127.0.0.1:8081
                        status: HEALTHY
                        voting: true
                        state: STREAMING
                        lastSequence: 7
                        lag: 0
                        lastContactMs: 61
        "400": {$ref: "#/components/responses/InvalidRequest"}
  /cluster/events:
    get:
      tags: [cluster]
      operationId: clusterEvents
      summary: The cluster's document at once and again at every change
      description: |
        A change of `problems`, `links`, `delayMs`, `storage`, `expiringCertificate`, `nearLimits`, `clockOffsetMs`, or a condition's age or measurement causes no event.
      responses:
        "200":
          description: An endless stream of server-sent events
          content:
            text/event-stream:
              schema: {$ref: "#/components/schemas/Cluster"}
              examples: {small: *small}
        "400": {$ref: "#/components/responses/InvalidRequest"}
  /cluster/verify:
    get:
      tags: [cluster]
      operationId: verify
      summary: All nodes' logs compared at the committed sequence; on a master
      responses:
        "200":
          description: The comparison; a node that does not answer has equal null
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Verification"}
              examples:
                equal:
                  value:
                    sequence: 42
                    equal: false
                    nodes: [{node: secondary-0, equal: null, hash: null, firstDifference: null}]
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "421": {$ref: "#/components/responses/NotMaster"}
        "503": {$ref: "#/components/responses/NotNow"}
  /cluster/at-risk:
    get:
      tags: [cluster]
      operationId: atRisk
      summary: What would be lost if some nodes failed now and never came back; on a master
      description: |
        A standby's copy does not count, because the master does not know what a standby has fsynced.
        For `readOnly`, the master assumes that a node with a stalled disk cannot help, and that a standby with a full disk cannot take over.

        In a compacted log, the master counts a node that lacks a kept file as a copy of none of the kept entries.
        An absent secondary counts only for the entries that it has reported to this master.
        `lost` and `answered` include the deleted entries between the kept ones.
      parameters:
        - name: without
          in: query
          required: true
          description: The nodes that fail, separated by commas
          schema: {type: string, minLength: 1}
          example: master-0
      responses:
        "200":
          description: The entries that no other node has on its disk
          content:
            application/json:
              schema: {$ref: "#/components/schemas/AtRisk"}
              examples:
                master:
                  value:
                    without: [master-0]
                    lost: [{from: 812, to: 815}]
                    answered: 2
                    readOnly: true
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "421": {$ref: "#/components/responses/NotMaster"}
  /secondaries:
    get:
      tags: [cluster]
      operationId: secondaries
      summary: The declared secondaries; on a master
      responses:
        "200":
          description: The secondaries
          content:
            application/json:
              schema:
                type: object
                required: [secondaries]
                properties:
                  secondaries:
                    type: array
                    items:
                      type: object
                      required: [id, url, voting, status]
                      properties:
                        id: {type: string}
                        url: {type: string}
                        voting: {type: boolean}
                        status: {$ref: "#/components/schemas/Status"}
                      additionalProperties: false
                additionalProperties: false
              examples:
                one:
                  value:
                    secondaries:
                      - {id: secondary-0, url: "http://127.0.0.1:8081", voting: true, status: HEALTHY}
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "421": {$ref: "#/components/responses/NotMaster"}
    post:
      tags: [cluster]
      operationId: register
      summary: Register a secondary
      description: |
        The master answers 409 if another node has the id, if the URL is the master's own, or if the master's `--secondaries` lacks the secondary.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Registration"}
            examples:
              one: {value: {id: secondary-1, url: "http://127.0.0.1:8082"}}
      responses:
        "200":
          description: Known; a new url replaces the old one
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Registration"}
              examples:
                one: {value: {id: secondary-1, url: "http://127.0.0.1:8082"}}
        "201":
          description: Added
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Registration"}
              examples:
                one: {value: {id: secondary-1, url: "http://127.0.0.1:8082"}}
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "421": {$ref: "#/components/responses/NotMaster"}
        "503": {$ref: "#/components/responses/NotNow"}
  /secondaries/{id}:
    delete:
      tags: [cluster]
      operationId: deregister
      summary: Ask a secondary to leave
      parameters:
        - {name: id, in: path, required: true, schema: {type: string}}
      responses:
        "202": {description: It leaves; done when /cluster no longer lists it}
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "421": {$ref: "#/components/responses/NotMaster"}
  /faults:
    get:
      tags: [operating]
      operationId: faults
      summary: The faults in force, where they are enabled
      responses:
        "200":
          description: The faults
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Faults"}
              examples:
                slow:
                  value:
                    delayMs: 250
                    errorRate: 0.0
                    errorPhase: before
                    drop: 0.0
                    partitionedFrom: []
                    diskFull: false
                    fsyncDelayMs: 0
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "404": {$ref: "#/components/responses/NotFound"}
    put:
      tags: [operating]
      operationId: setFaults
      summary: Put faults in force; those not named go back to how the node was started
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Faults"}
            examples:
              slow: {value: {delayMs: 250}}
      responses:
        "200":
          description: All of them, as they are now
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Faults"}
              examples:
                slow:
                  value:
                    delayMs: 250
                    errorRate: 0.0
                    errorPhase: before
                    drop: 0.0
                    partitionedFrom: []
                    diskFull: false
                    fsyncDelayMs: 0
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "404": {$ref: "#/components/responses/NotFound"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
    delete:
      tags: [operating]
      operationId: clearFaults
      summary: Back to how the node was started
      responses:
        "204": {description: Done}
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "404": {$ref: "#/components/responses/NotFound"}
  /nodes/{id}/cluster:
    get:
      tags: [nodes]
      operationId: nodeCluster
      summary: State of the cluster, as another node sees it
      parameters:
        - &node
          name: id
          in: path
          required: true
          description: A node of this cluster
          schema: {type: string}
      responses:
        "200":
          description: The cluster as that node knows it
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Cluster"}
              examples: {small: *small}
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "404": {$ref: "#/components/responses/NotFound"}
        "502": {$ref: "#/components/responses/NodeUnreachable"}
        "503": {$ref: "#/components/responses/NotNow"}
  /nodes/{id}/messages:
    get:
      tags: [nodes]
      operationId: nodeRead
      summary: Messages of another node, in small pieces
      parameters:
        - *node
        - {name: from, in: query, schema: {type: integer, format: int64, minimum: 1, default: 1}}
        - *after
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 100, default: 100}}
        - {name: wait, in: query, schema: {type: integer, minimum: 0, maximum: 5000, default: 0}}
        - {name: sparse, in: query, schema: {type: boolean, default: false}}
        - *show
      responses:
        "200":
          description: A list, or one record a line (application/x-ndjson)
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Page"}
              examples:
                two:
                  value:
                    messages: [a, b]
                    from: 1
                    next: 3
                    cursor: 2-1f3a09bc
                    last: 2
                    committed: 2
          x-content:
            application/x-ndjson: {schema: {$ref: "#/components/schemas/Record"}}
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/LogTruncated"}
        "410": {$ref: "#/components/responses/Trimmed"}
        "502": {$ref: "#/components/responses/NodeUnreachable"}
        "503": {$ref: "#/components/responses/NotNow"}
  /nodes/{id}/messages/{sequence}:
    get:
      tags: [nodes]
      operationId: nodeMessage
      summary: One message of another node
      parameters:
        - *node
        - {$ref: "#/components/parameters/Sequence"}
      responses:
        "200":
          description: The entry; copies and timeline where that node leads
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Record"}
              examples: {third: *third}
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "404": {$ref: "#/components/responses/NotFound"}
        "410": {$ref: "#/components/responses/Trimmed"}
        "502": {$ref: "#/components/responses/NodeUnreachable"}
        "503": {$ref: "#/components/responses/NotNow"}
  /nodes/{id}/v1/pools:
    get:
      tags: [nodes]
      operationId: nodePools
      summary: The pools of another node, which must be the active master
      parameters: [*node]
      responses:
        "200": *pools
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "404": {$ref: "#/components/responses/NotFound"}
        "421": {$ref: "#/components/responses/NotMaster"}
        "502": {$ref: "#/components/responses/NodeUnreachable"}
        "503": {$ref: "#/components/responses/NotNow"}
  /nodes/{id}/v1/pools/{reader}:
    get:
      tags: [nodes]
      operationId: nodePool
      summary: One pool of another node, which must be the active master
      parameters:
        - *node
        - {name: reader, in: path, required: true, schema: {type: string}, example: mailer}
        - *poolPrefix
        - *poolState
        - *poolAfter
        - *poolOrder
        - *poolStream
      responses:
        "200": *pool
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "404": {$ref: "#/components/responses/NotFound"}
        "421": {$ref: "#/components/responses/NotMaster"}
        "502": {$ref: "#/components/responses/NodeUnreachable"}
        "503": {$ref: "#/components/responses/NotNow"}
  /nodes/{id}/v1/leases/{reader}/{name}:
    post:
      tags: [nodes]
      operationId: changeNodeLease
      summary: Retry or skip a stream's next append at another node, which must be the active master
      parameters:
        - *node
        - {name: reader, in: path, required: true, schema: {type: string}, example: mailer}
        - {$ref: "#/components/parameters/StreamName"}
      requestBody: *leaseChange
      responses:
        "200": *skippedPage
        "204": {description: Done}
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "410": {$ref: "#/components/responses/Gone"}
        "412": {$ref: "#/components/responses/OffsetMismatch"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "421": {$ref: "#/components/responses/NotMaster"}
        "422": {$ref: "#/components/responses/WaitRefused"}
        "500": {$ref: "#/components/responses/Failed"}
        "502": {$ref: "#/components/responses/NodeUnreachable"}
        "503": {$ref: "#/components/responses/NotNow"}
        "504": {$ref: "#/components/responses/UnknownOutcome"}
        "507": {$ref: "#/components/responses/DiskFull"}
  /nodes/{id}/faults:
    get:
      tags: [nodes]
      operationId: nodeFaults
      summary: Faults of another node, where they are enabled on both
      parameters: [*node]
      responses:
        "200": &faults
          description: The faults
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Faults"}
              examples: {slow: {value: {delayMs: 250}}}
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "404": {$ref: "#/components/responses/NotFound"}
        "502": {$ref: "#/components/responses/NodeUnreachable"}
        "503": {$ref: "#/components/responses/NotNow"}
    put:
      tags: [nodes]
      operationId: setNodeFaults
      summary: Change the faults of another node
      parameters: [*node]
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Faults"}
            examples: {slow: {value: {delayMs: 250}}}
      responses:
        "200": *faults
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "404": {$ref: "#/components/responses/NotFound"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "502": {$ref: "#/components/responses/NodeUnreachable"}
        "503": {$ref: "#/components/responses/NotNow"}
    delete:
      tags: [nodes]
      operationId: clearNodeFaults
      summary: End the faults of another node
      parameters: [*node]
      responses:
        "204": {description: Done}
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "404": {$ref: "#/components/responses/NotFound"}
        "502": {$ref: "#/components/responses/NodeUnreachable"}
        "503": {$ref: "#/components/responses/NotNow"}
  /replicate:
    post:
      tags: [cluster]
      operationId: replicate
      summary: The replication link between nodes; entries by hand on a secondary that belongs to no cluster
      parameters:
        - name: Replog-Version
          in: header
          description: The caller's version of replog. A secondary refuses a link without it, or from a version that is too old, with 415. The response names the secondary's in the same header
          schema: {type: string}
        - name: Replog-Features
          in: header
          description: A fixed list of words, which the response has too. An older secondary names its version only to a master that sends them
          schema: {type: string}
      requestBody:
        required: true
        content:
          application/vnd.replog.stream;version=1: {schema: {type: string, format: binary}}
          application/json:
            schema:
              type: object
              required: [sequence, message]
              properties:
                sequence: {type: integer, format: int64, minimum: 1}
                message: {type: string}
              additionalProperties: false
            examples:
              second: {value: {sequence: 2, message: two}}
      responses:
        "200":
          description: The other direction of the link; by hand, the end of the contiguous list
          content:
            application/vnd.replog.stream;version=1: {schema: {type: string, format: binary}}
            application/json:
              schema:
                type: object
                required: [lastSequence]
                properties:
                  lastSequence: {type: integer, format: int64}
                additionalProperties: false
              examples:
                gap: {value: {lastSequence: 0}}
        "400": {$ref: "#/components/responses/InvalidRequest"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "421": {$ref: "#/components/responses/NotSecondary"}
  /health: &health
    get:
      tags: [operating]
      summary: Probe
      responses:
        "200": &probe
          description: UP
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Health"}
              examples: {up: {value: {name: replog, status: UP}}}
        "503":
          description: DOWN
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Health"}
              examples: {down: {value: {name: replog, status: DOWN}}}
  /health/liveness: *health
  /health/readiness: *health
components:
  securitySchemes:
    token:
      type: http
      scheme: bearer
      description: >-
        A token with the role read, append or operate. GET and HEAD of a stream, and a poll, also take a JWT
        that is signed with HS256, HS384 or HS512 and a line of replog.auth.jwt-secret-file. Its claims are
        {"exp":SECONDS,"replog":{"read":["NAME","PREFIX/"]}}. An invalid JWT gets 401; other streams and
        routes answer 403. A live read ends at exp.
  parameters:
    Sequence:
      name: sequence
      in: path
      required: true
      schema: {type: integer, format: int64, minimum: 1}
    StreamName:
      name: name
      in: path
      required: true
      description: At most 512 bytes of UTF-8. It may have slashes, but no segment that is empty, "." or ".."
      schema: {type: string}
      example: chat
  responses:
    Gone:
      description: The stream is deleted and has forks, or it does not have the data at this offset. If later appends can follow, resumeOffset leads to them
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          examples:
            deleted:
              value:
                type: urn:replog:problem:gone
                title: The stream or its data is gone
                status: 410
                detail: the stream is deleted, and keeps its name while it has forks
    StreamConflict:
      description: >-
        The stream is closed (Stream-Closed, Stream-Next-Offset), or has other settings, another
        Content-Type or a later Stream-Seq, or the producer has left out a request (Producer-Expected-Seq,
        Producer-Received-Seq)
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          examples:
            closed:
              value:
                type: urn:replog:problem:conflict
                title: The request conflicts with the current state
                status: 409
                detail: the stream is closed
    StreamExists:
      description: The request has If-None-Match, and the stream exists
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          examples:
            exists:
              value:
                type: urn:replog:problem:stream-exists
                title: The stream exists already
                status: 412
                detail: the body was not stored; POST appends to the stream
    OffsetMismatch:
      description: If-Match is not the current offset. For an append, Stream-Next-Offset has that offset too
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          examples:
            late:
              value:
                type: urn:replog:problem:offset-mismatch
                title: The offset in If-Match is not the current one
                status: 412
                detail: the stream ends at 0000000000000006-27e6437b
                offset: 0000000000000006-27e6437b
    WaitRefused:
      description: The master cannot store the wait of defer or park, and the lease goes on
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          examples:
            expiry:
              value:
                type: urn:replog:problem:wait-refused
                title: The master cannot defer or park the job
                status: 422
                detail: the stream's Stream-Expires-At would delete the job before its time
    StreamForbidden:
      description: >-
        The producer has a newer epoch (Producer-Epoch), the token does not reach the stream, or replog.streams.enabled
        is false. A request with Producer-Id gets 401 in the second case, and 405 in the third
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          examples:
            fenced:
              value:
                type: urn:replog:problem:producer-fenced
                title: The producer has a newer epoch
                status: 403
                detail: this producer has written with the epoch 2
    NotFound:
      description: There is none
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          examples:
            entry:
              value:
                type: urn:replog:problem:not-found
                title: Not found
                status: 404
                detail: there is no entry 999; the last is 7
                last: 7
    NotAcceptable:
      description: None of the accepted media types can be served
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          examples:
            accept:
              value:
                type: urn:replog:problem:not-acceptable
                title: None of the accepted media types can be served
                status: 406
                detail: the available media types are application/json, application/x-ndjson, text/event-stream
                accept: [text/csv]
    Conflict:
      description: It contradicts what is there
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          examples:
            declared:
              value:
                type: urn:replog:problem:conflict
                title: The request conflicts with the current state
                status: 409
                detail: "only a secondary outside a cluster accepts manual entries; append to the master"
    TooLarge:
      description: A message above 1 MiB of UTF-8, or a body above 8 MiB
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          examples:
            body:
              value:
                type: urn:replog:problem:too-large
                title: The request is too large
                status: 413
                detail: a body may have at most 8388608 bytes
                allowed: 8388608
    UnsupportedMediaType:
      description: Another media type than those above, an unknown charset or encoding, or another version of the stream
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          examples:
            text:
              value:
                type: urn:replog:problem:unsupported-media-type
                title: The media type is not supported
                status: 415
                detail: >-
                  the body must be application/json, text/plain, application/x-ndjson, application/*+json,
                  application/x-www-form-urlencoded in UTF-8, not application/xml
    NotSecondary:
      description: Only a secondary takes streams
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          examples:
            master:
              value:
                type: urn:replog:problem:not-secondary
                title: This node does not accept replication links
                status: 421
                detail: only a secondary accepts replication links
    KeyReused:
      description: The key belongs to another message
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          examples:
            key:
              value:
                type: urn:replog:problem:key-reused
                title: The idempotency key belongs to another message
                status: 422
                detail: "this key belongs to another message, at sequence 4"
                key: order-17
                sequence: 4
    Failed:
      description: A fault that was asked for (appended says whether the message is in the log), or a bug
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          examples:
            injected:
              value:
                type: urn:replog:problem:injected-fault
                title: Injected fault
                status: 500
                detail: the append failed after the message was put into the log
                appended: true
    NodeUnreachable:
      description: The other node does not answer, or not in time, or too much
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          examples:
            down:
              value:
                type: urn:replog:problem:node-unreachable
                title: The other node does not respond
                status: 502
                detail: secondary-1 at http://127.0.0.1:8082 cannot be reached
                node: secondary-1
    UnknownOutcome:
      description: The master lost its role while the append waited; the same key again tells
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          examples:
            lost:
              value:
                type: urn:replog:problem:unknown-outcome
                title: The outcome of the append is unknown
                status: 504
                detail: the master lost its role while the append waited
                sequence: 9
                epoch: 1
    DiskFull:
      description: >-
        There is no room; nothing of it is in the log. A write to a stream also gets this if it needs more memory while the
        memory of all streams is full. It needs more if it adds a stream, a producer or a reader, or has a longer Stream-Seq
        than the last one. Under a cap on age, some appends need memory too, because the master notes their time
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          examples:
            full:
              value:
                type: urn:replog:problem:disk-full
                title: No room for entries
                status: 507
                detail: there is no room on the master's disk
    InvalidRequest:
      description: What is wrong, by name, and what is allowed
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          examples:
            mistyped:
              value:
                type: urn:replog:problem:invalid-request
                title: The request is not valid
                status: 400
                detail: >-
                  unknown member "wait"; allowed are message, msg, messages, key, keys, w, j, timeoutMs,
                  expectedSequence, write_concern, writeConcern, wc
    Trimmed:
      description: >-
        It was trimmed, or lies in a hole or an accepted gap of the archive; the log goes on with firstSequence.
        A list that would run into a hole gets the type compacted, with the limit that fits
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          examples:
            trimmed:
              value:
                type: urn:replog:problem:trimmed
                title: The entry has been trimmed
                status: 410
                detail: entry 3 has been trimmed; the log begins with entry 900
                firstSequence: 900
    LogTruncated:
      description: >-
        The log does not have the entry at the cursor: it was rolled back, or the log is another
        cluster's. commonCursor is the last position that is known to be in both logs. If the node has
        trimmed that entry, the problem has firstSequence instead. Only a node that has itself rolled the
        entry back knows the exact position. On any other node, commonCursor is the beginning of the log. To avoid
        reading everything again, keep your last few cursors, and continue at the newest one that /hash confirms
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          examples:
            truncated:
              value:
                type: urn:replog:problem:log-truncated
                title: The log does not have the entry at this cursor
                status: 409
                detail: entry 42 was rolled back, or this is the log of another cluster
                cursor: 42-1f3a09bc
                commonCursor: 39-c09b1f3a
    NotMaster:
      description: Only the active master can do this; active is its URL, if known
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          examples:
            secondary:
              value:
                type: urn:replog:problem:not-master
                title: This node is not the master
                status: 421
                detail: ask the active master at http://127.0.0.1:8080
                active: http://127.0.0.1:8080
    NotNow:
      description: Not now; nothing was done
      headers:
        Retry-After: {schema: {type: string}}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          examples:
            noQuorum:
              value:
                type: urn:replog:problem:no-quorum
                title: Too few secondaries are available
                status: 503
                detail: "a majority needs 2 copies, 1 available: the log is read-only"
                needed: 2
                available: 1
  schemas:
    Hash: {type: string, pattern: "^[0-9a-f]{64}$"}
    Status: {type: string, enum: [HEALTHY, SUSPECTED, UNHEALTHY]}
    WriteConcern:
      description: 1 to 1000 copies, majority, all; certified where the nodes have keys
      oneOf:
        - {type: integer, minimum: 1, maximum: 1000}
        - {type: string, enum: [majority, all, certified]}
    Append:
      type: object
      description: >-
        Exactly one of message, msg and messages. w may also be called write_concern, writeConcern or wc
      properties:
        message: {type: string}
        msg: {type: string}
        messages: {type: array, minItems: 1, items: {type: string}}
        w: {$ref: "#/components/schemas/WriteConcern"}
        j:
          type: boolean
          description: >-
            true: copies count once synced; false: once stored, and the power cut of one machine can
            lose an append with w=majority
        timeoutMs: {type: integer, format: int64, minimum: 0}
        expectedSequence: {type: integer, format: int64, minimum: 1}
        key:
          type: string
          minLength: 1
          maxLength: 200
          description: The idempotency key, in place of the header
        keys:
          type: array
          minItems: 1
          maxItems: 1000
          items: {type: [string, "null"], minLength: 1, maxLength: 200}
          description: >-
            For replog import. The idempotency key of each message, or null. Needs expectedSequence and
            deduplication=key. Such a batch is not atomic over a takeover, and its repetition gets 412. If
            keys belong to earlier messages, the 422 lists their positions, from 0, in indexes
      additionalProperties: false
    Write:
      type: object
      description: "An append, a creation, both, or with reader a position. In a commit, a write with only at is a condition"
      required: [stream]
      properties:
        stream: {type: string, description: "The name in plain text, without percent-encoding"}
        append: {type: array, minItems: 1, items: {$ref: "#/components/schemas/StreamMessage"}, description: "The values of one append to a JSON stream, which stores them byte for byte"}
        base64: {type: string, description: "In place of append: any body. Needs contentType"}
        contentType: {type: string, description: The type of the body in base64}
        at: {type: string, description: "The offset at which the stream must end, as in If-Match"}
        close: {type: boolean, description: Closes the stream after this write}
        traceparent: {description: "As the header traceparent of an append"}
        key: {type: string, description: "The stream stores one append for each key, as with the option key of the libraries. At most 200 bytes in percent-encoding"}
        producer:
          type: object
          description: "In place of key: the values of Producer-Id, Producer-Epoch and Producer-Seq"
          required: [id, epoch, seq]
          properties:
            id: {type: string, description: Printable ASCII}
            epoch: {type: integer, format: int64, minimum: 0}
            seq: {type: integer, format: int64, minimum: 0}
          additionalProperties: false
        create:
          type: object
          description: >-
            With data, it creates the stream only if that is absent, and a refused append creates nothing.
            Without data, the write is a PUT of the stream, and gets 409 if the stream exists with other settings
          properties:
            contentType: {type: string, description: "By default that of the data, or else application/json"}
            ttl: {type: integer, format: int64, minimum: 1, maximum: 3153600000, description: As Stream-TTL}
            expiresAt: {type: string, description: "As Stream-Expires-At, in the future"}
            retention: {type: string, enum: [log], description: As Replog-Retention}
            maxAppends: {type: integer, format: int64, minimum: 1, description: As Replog-Max-Appends}
            maxBytes: {type: integer, format: int64, minimum: 1, description: As Replog-Max-Bytes}
            maxAge: {type: integer, format: int64, minimum: 1, description: As Replog-Max-Age}
            call:
              type: string
              pattern: "^[0-9a-fA-F]{32}$"
              description: >-
                Random, and the same in each attempt of this write. For three minutes, the master answers a repetition with 204, also
                if somebody has deleted the stream; the offset is then -1
            callAgeMs:
              type: integer
              format: int64
              minimum: 0
              description: >-
                In a repetition, the time since the first attempt that has perhaps stored the write. If the master's memory does not
                reach back that far, it creates no stream. It then answers 404 for an absent one, and the outcome is unknown
          additionalProperties: false
        reader: {type: string, description: The reader whose position the write stores}
        position: {type: string, description: The reader's new offset}
        from: {type: string, description: "The position that the reader must have now, as in If-Match"}
      additionalProperties: false
    WriteResult:
      type: object
      description: The status, the headers and the problem that the write would get alone
      required: [status]
      properties:
        status: {type: integer}
        offset: {type: string, description: Stream-Next-Offset}
        closed: {type: boolean, description: Stream-Closed}
        receipt: {type: string, description: Replog-Receipt}
        epoch: {type: integer, format: int64, description: Producer-Epoch}
        seq: {type: integer, format: int64, description: Producer-Seq}
        expectedSeq: {type: integer, format: int64, description: Producer-Expected-Seq}
        receivedSeq: {type: integer, format: int64, description: Producer-Received-Seq}
        retryAfter: {type: integer, description: Retry-After}
        problem: {$ref: "#/components/schemas/Problem"}
    StreamMessage:
      type: object
      description: One message. The node also takes any other JSON value, and each element of an array as a message
      additionalProperties: true
    Copy:
      type: object
      required: [node, stored, durable]
      properties:
        node: {type: string, description: A secondary that has never answered appears under its URL}
        stored: {type: boolean}
        durable: {type: boolean}
        ms: {type: number, description: The time until the copy counted}
      additionalProperties: false
    Appended:
      type: object
      required: [epoch, w, j, satisfied, committed, copies]
      properties:
        sequence: {type: integer, format: int64, description: "For a single message, and for a batch of one message"}
        firstSequence: {type: integer, format: int64}
        lastSequence: {type: integer, format: int64}
        epoch: {type: integer, format: int64}
        w: {$ref: "#/components/schemas/WriteConcern"}
        j: {type: boolean}
        satisfied: {type: boolean}
        committed: {type: boolean}
        copies: {type: array, items: {$ref: "#/components/schemas/Copy"}}
        messages: {type: array, items: {type: string}}
      additionalProperties: false
    FeedPage:
      type: object
      required: [changes, cursor, upToDate]
      properties:
        changes:
          type: array
          items:
            type: object
            required: [kind, stream]
            properties:
              kind: {type: string, enum: [append, deleted], description: "A deletion has no further members. It may repeat, and may name a stream that you have never seen"}
              stream: {type: string}
              id: {type: string, description: Tells the stream from earlier ones of its name}
              start: {type: string, description: The stream's offset before the append}
              offset: {type: string, description: The stream's offset after the append}
              time: {type: string, format: date-time, description: Absent if version 0.13.0 or an earlier one wrote the append}
              messages: {type: array, items: {}, description: The data of an append to a JSON stream}
              base64: {type: string, description: The data of any other append}
              contentType: {type: string, description: The type of the data in base64}
        cursor: {type: string, description: For the parameter after. It is valid on every node}
        upToDate: {type: boolean, description: The feed had no further change when the request arrived}
    StreamPage:
      type: object
      required: [name, from, status]
      properties:
        name: {type: string}
        from: {type: string, description: The offset at which the page begins}
        status: {type: integer, enum: [200, 403, 404, 410, 500], description: "What a GET would answer. Unless it is 200, only detail and resumeOffset follow"}
        detail: {type: string, description: The cause of the error}
        resumeOffset: {type: string, description: "With 410 for lost appends, the offset after them"}
        next: {type: string, description: Where to continue}
        upToDate: {type: boolean, description: The stream has no more data now}
        closed: {type: boolean, description: The stream will never have more data}
        attempt: {type: integer, minimum: 1, description: "Only in a claim: one more than the failed attempts at this position"}
        lease: {type: string, description: "Only in a claim: the opaque id for POST /v1/leases/READER/NAME"}
        leaseMs: {type: integer, description: "Only in a claim: how long the lease lasts without a renewal"}
        traceparent: {type: string, description: "Only in a claim or a skip: that of the page's first append, if it has one"}
        skipped: {type: integer, format: int64, description: "From the offset -1, the number of earlier appends that are gone"}
        time: {type: string, format: date-time, description: "That of the page's first append, unless version 0.13.0 or an earlier one wrote it"}
        messages: {type: array, items: {}, description: The data of a JSON stream}
        base64: {type: string, description: The data of any other stream}
        contentType: {type: string, description: The type of the data in base64}
    Pool:
      type: object
      required: [reader, prefix, streams, appends, running, failing, idleWorkers, oldestWaitMs]
      properties:
        reader: {type: string}
        prefix: {type: string}
        streams: {type: integer, format: int64, description: "Streams with appends after the reader's position, unless they are deferred or parked. A stream without a position counts from its beginning"}
        appends: {type: integer, format: int64, description: The sum of their lags}
        running: {type: integer, description: Streams that a worker has}
        failing: {type: integer, description: "Streams whose last attempt has failed, also while a worker tries again"}
        deferred: {type: integer, format: int64, description: Streams whose job waits for its time}
        parked: {type: integer, format: int64, description: Streams whose job waits for a retry or a skip}
        dropped: {type: integer, format: int64, description: "Unfinished appends that an expiry, a deletion, a cap or a cut has taken since this master has known the pool"}
        idleWorkers: {type: integer, description: Claims that wait}
        next: {type: string, description: "Only with the parameter state, if there is a further page: its parameter after"}
        oldestWaitMs: {type: integer, format: int64, description: Time since this master learned of the oldest unfinished work}
        behind:
          type: array
          description: "Only for one pool: up to 100 streams, the failing and parked ones first, then those that have waited longest"
          items:
            type: object
            required: [name, from, lag, state, attempt, sinceMs]
            properties:
              name: {type: string}
              from: {type: string, description: The reader's position}
              lag: {type: integer, format: int64, description: Appends after the position}
              state: {type: string, enum: [waiting, running, failing, deferred, parked, gone], description: "gone: a cap, a cut or a gap has passed the position"}
              attempt: {type: integer, description: "The last attempt that has begun at this position, or 0"}
              error: {type: string, description: The cause of the last failure. It is a worker's text}
              failedAlone: {type: boolean, description: "With error: whether the page that failed had only the next append. If false, that append may be a good one"}
              sinceMs: {type: integer, format: int64, description: Time since this master learned of the work}
              retryInMs: {type: integer, format: int64, description: The rest of the pause or of the deferral}
    StreamList:
      type: object
      required: [streams, next]
      properties:
        streams:
          type: array
          items:
            type: object
            required: [name, contentType, appends, bytes, offset, closed, readers]
            properties:
              name: {type: string}
              contentType: {type: string}
              appends: {type: integer, format: int64, description: "All appends that the stream has ever had, also those that are gone"}
              bytes: {type: integer, format: int64, description: The length of all these appends}
              offset: {type: string, description: The end of the stream}
              closed: {type: boolean}
              ttlSeconds: {type: integer, format: int64}
              expiresAt: {type: string}
              retention: {type: string, enum: [log]}
              maxAppends: {type: integer, format: int64}
              maxBytes: {type: integer, format: int64}
              maxAgeSeconds: {type: integer, format: int64}
              id: {type: string, description: Tells the stream from earlier ones of its name}
              skipped: {type: integer, format: int64, description: "The appends that retention, caps and cuts have taken, as far as the node finds that out within 2 s"}
              remainingBytes: {type: integer, format: int64, description: The length of the other appends}
              readers:
                type: array
                items:
                  type: object
                  required: [name, offset, lag]
                  properties:
                    name: {type: string}
                    offset: {type: string}
                    lag: {type: integer, format: int64, description: "The appends after the offset, without those that caps and cuts have taken"}
                    behindRetention: {type: boolean, description: "Retention, a cap or a cut has passed the offset, so a read there gets 410"}
        next: {type: [string, "null"], description: For the parameter after; null on the last page}
    Page:
      type: object
      required: [messages, from, next, cursor, last, committed]
      properties:
        messages: {type: array, items: {type: string}}
        sequences: {type: array, items: {type: integer, format: int64}, description: "The sequence of each message, if the list has skipped an entry, or with sparse=true or show=messages"}
        from: {type: integer, format: int64}
        next: {type: integer, format: int64}
        cursor:
          type: [string, "null"]
          description: >-
            The position behind the last message, for after; null where the log has no entry before
            next. It names a skipped entry only once retention has taken every earlier message,
            so next may lie further on
        last: {type: integer, format: int64, description: The last entry that the node can show with this concern}
        committed: {type: integer, format: int64}
      additionalProperties: false
    Cursor:
      type: string
      description: A sequence and the first 8 digits of that entry's hash
      pattern: "^[0-9]+-[0-9a-f]{8}$"
    Record:
      type: object
      description: >-
        One entry. What a hand has fed to a secondary that no master has synced yet has no epoch,
        timestamp, hash or cursor.
      required: [sequence, message]
      properties:
        sequence: {type: integer, format: int64}
        epoch: {type: integer, format: int64}
        timestamp: {type: integer, format: int64}
        key: {type: string}
        message: {type: string}
        hash: {$ref: "#/components/schemas/Hash"}
        cursor: {$ref: "#/components/schemas/Cursor"}
        committed: {type: boolean}
        copies: {type: array, items: {$ref: "#/components/schemas/Copy"}}
        timeline:
          type: array
          items:
            type: object
            required: [at, node, event]
            properties:
              at: {type: integer, format: int64}
              ms: {type: number, description: Since the entry was appended}
              node: {type: string}
              event: {type: string, enum: [appended, sent, stored, visible, durable, acknowledged, retried]}
            additionalProperties: false
      additionalProperties: false
    Cluster:
      type: object
      required: [node, role, mode, epoch, firstSequence, lastSequence, committedSequence, conditions, problems, storage]
      properties:
        clusterId: {type: [string, "null"]}
        node: {type: string}
        version: {type: string, description: This node's version of replog}
        links:
          type: array
          description: The open links of a master to secondaries, or of a secondary to masters
          items:
            type: object
            required: [node, version]
            properties:
              node: {type: string}
              version: {type: string, description: The peer's version of replog}
            additionalProperties: false
        role: {type: string, enum: [MASTER, STANDBY, SECONDARY]}
        mode: {type: string, enum: [READ_WRITE, READ_ONLY]}
        modeReason: {type: string, enum: [NO_QUORUM, NOT_ACTIVE, DISK_FULL, DISK_FAILED, LOG_DAMAGED]}
        modeDetail: {type: string, description: "Why this master-capable node does not lead, while no other master does. On the active master: why it hands over, or which secondaries it lacks for a majority."}
        epoch: {type: integer, format: int64}
        firstSequence: {type: integer, format: int64}
        lastSequence: {type: integer, format: int64}
        committedSequence: {type: integer, format: int64}
        active: {type: [object, "null"]}
        quorum: {type: [object, "null"]}
        configuration: {type: [object, "null"]}
        deduplication: {type: object}
        appendDefaults:
          type: object
          description: What counts for an append that leaves out w or j
          required: [w, j]
          properties:
            w: {type: [integer, string]}
            j: {type: boolean}
          additionalProperties: false
        evidence:
          type: array
          description: Nodes that were caught lying; only where this node has public keys
          items: {$ref: "#/components/schemas/Proof"}
        nodes:
          type: array
          items:
            type: object
            required: [node, role, url, status, voting, state, lastSequence, lag]
            properties:
              node: {type: string}
              role: {type: string, const: SECONDARY}
              url: {type: string}
              status: {$ref: "#/components/schemas/Status"}
              voting: {type: boolean}
              state: {type: string, enum: [STREAMING, CATCHING_UP, RETRYING, CANNOT_STORE, LEAVING, OTHER_CLUSTER, DIVERGED]}
              lastSequence: {type: integer, format: int64}
              lag: {type: integer, format: int64}
              lastContactMs: {type: [integer, "null"]}
            additionalProperties: false
        masters:
          type: array
          description: The other masters that this one has heard of in the last 10 minutes, except silent ones whose pod is gone
          items:
            type: object
            required: [node, url, status]
            properties:
              node: {type: string}
              url: {type: string}
              status: {type: string, enum: [HEALTHY, SUSPECTED, UNHEALTHY]}
              lastContactMs: {type: integer, format: int64}
              lag: {type: integer, format: int64, description: "The committed entries that a standby lacks, while it reports them"}
            additionalProperties: false
        discovery:
          type: object
          description: What a master hears from the Kubernetes API
          required: [source, status]
          properties:
            source: {type: string}
            status: {type: string, enum: [UP, DOWN]}
            lastSuccessMs: {type: integer, format: int64}
            detail: {type: string}
            warning: {type: string, description: "A danger in the number of secondaries, such as that the only copy ends with its pod"}
            machines:
              type: object
              description: The Kubernetes node of each node, by node id
              additionalProperties: {type: string}
          additionalProperties: false
        atRisk:
          type: array
          description: What the loss of each node would cost; only of the active master
          items: {$ref: "#/components/schemas/AtRisk"}
        archive: {$ref: "#/components/schemas/Archive"}
        clockOffsetMs:
          type: integer
          format: int64
          description: How far the wall clock is ahead of the timestamps of new entries; only of the active master, and only beyond 10 s in either direction
        droppedSecondaries:
          type: array
          description: The secondaries that this master lists, but has dropped because they have lost their seats. Absent if there are none
          items:
            type: object
            required: [node, url]
            properties:
              node: {type: string}
              url: {type: string}
            additionalProperties: false
        conditions:
          type: array
          description: Why nodes that answer cannot do their work. A secondary lists its own, a master also those of all nodes that it hears
          items:
            type: object
            required: [node, condition, sinceMs, detail]
            properties:
              node: {type: string}
              condition: {type: string, description: "DISK_FULL, DISK_FAILED, DISK_STALLED, DISK_SLOW or SLOW. Later versions may add kinds", example: DISK_STALLED}
              sinceMs: {type: integer, format: int64, description: Milliseconds for which the node has had the condition}
              detail: {type: string, description: The measurement as a text for operators}
        problems:
          type: array
          description: >-
            What needs an operator, the critical problems first. The active master lists the problems of the cluster, and
            each node lists its own
          items:
            type: object
            required: [kind, severity, nodes, summary, cause, remedy, view, runbook]
            properties:
              kind: {type: string, description: Later versions may add kinds, example: APPENDS_WAIT}
              severity: {type: string, description: CRITICAL or WARNING, example: CRITICAL}
              nodes: {type: array, items: {type: string}, description: The nodes that have the problem. Empty if it belongs to no node}
              summary: {type: string, description: A headline for operators, example: 1 append has waited 65 s for secondary-1}
              cause: {type: string, description: The facts as a text for operators}
              remedy: {type: string, description: What an operator can do}
              view: {type: string, description: The view of the dashboard that has the details, example: replication}
              runbook: {type: string, description: The path of the manual's section with the steps}
        delayMs: {type: integer, format: int64, description: "The artificial delay of this node, from its settings or from a fault. Absent without one"}
        startDelayMs: {type: integer, format: int64, description: "The delay in this node's settings, to which DELETE /faults returns. Absent without one"}
        missingRoles:
          type: array
          description: Which of the roles append and operate the request's token lacks. Absent if it has both, or needs none
          items: {type: string, example: operate}
        nearLimits:
          type: array
          description: The limits of which this node uses over 80 %. Absent if there are none
          items:
            type: object
            required: [limit, usedPercent]
            properties:
              limit: {type: string, example: followers}
              usedPercent: {type: integer, format: int64}
        expiringCertificate:
          type: object
          description: This node's certificate or that of its certificate authority. Present only while less than a tenth of its validity is left
          required: [subject, notAfter]
          properties:
            subject: {type: string, example: CN=secondary-0}
            notAfter: {type: string, format: date-time, description: The end of the validity}
        storage:
          type: object
          description: What fills this node's disk
          required: [logBytes, keptBytes]
          properties:
            logBytes: {type: integer, format: int64, description: The size of the log's segments}
            keptBytes: {type: integer, format: int64, description: The size of the kept files that this node has}
            otherBytes: {type: integer, format: int64, description: The size of all other files on the file system. Absent if it is unknown}
            freeBytes: {type: integer, format: int64, description: Absent if the file system does not tell}
            reserveBytes: {type: integer, format: int64, description: The part of the free space that is kept for deletions of streams. Absent without a reserve}
            evictionBytes: {type: integer, format: int64, description: "The free space below which Kubernetes may evict this master. Absent unless its disk is an emptyDir. If the pod's limit for ephemeral-storage is nearer, this and freeBytes refer to that limit"}
            oldest:
              type: object
              description: Why the oldest entry is still on the disk. Only the active master reports it
              required: [sequence, reason, heldBy, remedy, stuck]
              properties:
                sequence: {type: integer, format: int64}
                reason: {type: string, description: The kind of the cause. Later versions may add kinds, example: NO_RETENTION}
                heldBy: {type: string, description: The cause as a text for operators}
                remedy: {type: string, description: What an operator can do}
                stuck: {type: boolean, description: Retention or compaction wants to free space and has made no progress}
            leftBehind:
              type: array
              description: The secondaries for which retention or compaction no longer waits. Only the active master reports them; absent without one
              items:
                type: object
                required: [node, bytesToCopy]
                properties:
                  node: {type: string}
                  bytesToCopy: {type: integer, format: int64, description: What it has to copy at most}
        compaction:
          type: object
          description: Absent if compaction has never been on. Only the active master reports the fields that are not required
          required: [boundary, missingFiles, lostFiles]
          properties:
            state: {type: string, enum: [starting, "on", paused]}
            boundary: {type: integer, format: int64, description: The first sequence after the kept files}
            liveBytes: {type: integer, format: int64, description: An estimate for the master's disk}
            deadBytes: {type: integer, format: int64, description: An estimate for the master's disk}
            heldBy: {type: string, description: Why no step is possible}
            missingFiles: {type: integer, description: Kept files that this node still has to fetch or repair}
            lostFiles: {type: integer, description: Kept files that an operator has given up}
            erasedBefore: {type: integer, format: int64, description: As in GET /erase}
            erasureWaitsFor: {type: string, description: What a running erasure does or needs now}
            refusedStep: {type: string, description: "Why the audit has refused a step within the last hour"}
            backfill:
              type: object
              description: The kept files that this master still fetches from the secondaries
              required: [bytes, hasSource]
              properties:
                bytes: {type: integer, format: int64}
                hasSource: {type: boolean, description: Whether a secondary that answers has all kept files}
                awaitedBy: {type: string, description: "What cannot go on before the master has them, such as an erasure"}
        streams:
          type: object
          description: The table of named streams on this node; absent while it is empty
          required: [count, memoryBytes, memoryLimitBytes]
          properties:
            count: {type: integer, format: int64}
            memoryBytes: {type: integer, format: int64}
            producerBytes: {type: integer, format: int64, description: The part of `memoryBytes` that producers and keys take}
            memoryLimitBytes: {type: integer, format: int64}
            lowDisks:
              type: array
              description: The disks near their reserve for deletions of streams. A node lists its own, and the active master also those of the secondaries
              items:
                type: object
                required: [node, freeBytes, reserveBytes]
                properties:
                  node: {type: string}
                  freeBytes: {type: integer, format: int64}
                  reserveBytes: {type: integer, format: int64}
                additionalProperties: false
            retentionHeldBy:
              type: object
              description: On the active master, the stream that keeps retention from trimming the log from this sequence on
              required: [stream, sequence]
              properties:
                stream: {type: string}
                sequence: {type: integer, format: int64}
              additionalProperties: false
          additionalProperties: false
      additionalProperties: false
    Archive:
      type: object
      description: Only with an archive. Only the active master tells more than the URL
      required: [url]
      properties:
        url: {type: string, description: Empty on a node that lacks the setting although its cluster has an archive}
        firstSequence: {type: integer, format: int64}
        archivedSequence: {type: integer, format: int64}
        lagMs: {type: integer, format: int64, description: How long the oldest committed entry outside the archive has waited}
        lastError: {type: string, description: "Why the last attempt to write the archive failed, or which entries it lacks; absent if all is well"}
        gaps:
          type: array
          description: The first 100 ranges that the archive lacks and that nobody has accepted; absent without one
          items:
            type: object
            required: [from, to]
            properties:
              from: {type: integer, format: int64}
              to: {type: integer, format: int64}
            additionalProperties: false
      additionalProperties: false
    AtRisk:
      type: object
      required: [without, lost, answered, readOnly]
      properties:
        archive: {$ref: "#/components/schemas/Archive"}
        without: {type: array, items: {type: string}}
        lost:
          type: array
          description: Entries that no other node has on its disk
          items:
            type: object
            required: [from, to]
            properties:
              from: {type: integer, format: int64}
              to: {type: integer, format: int64}
            additionalProperties: false
        answered:
          type: integer
          format: int64
          description: How many of them a client may believe to be safe. These are the entries whose w was met, and all entries that an earlier master has appended
        readOnly: {type: boolean, description: Whether the other nodes could take no appends}
        missingFiles:
          type: object
          description: How many kept files each node still has to fetch or repair; only if a node lacks any
          additionalProperties: {type: integer, format: int64}
      additionalProperties: false
    Proof:
      type: object
      description: Two statements that one node has signed and of which one must be a lie
      required: [type, node, epoch, kind, first, second]
      properties:
        type: {type: string, const: equivocation}
        node: {type: string}
        epoch: {type: integer, format: int64}
        kind: {type: string, enum: [heads, attestations]}
        first: {$ref: "#/components/schemas/Statement"}
        second: {$ref: "#/components/schemas/Statement"}
      additionalProperties: false
    Statement:
      type: object
      required: [cluster, epoch, sequence, hash, signature]
      properties:
        cluster: {type: string}
        epoch: {type: integer, format: int64}
        number: {type: integer, format: int64, description: Of a head}
        sequence: {type: integer, format: int64}
        hash: {$ref: "#/components/schemas/Hash"}
        signature: {type: string, description: "Ed25519, in Base64"}
      additionalProperties: false
    Receipt:
      type: object
      description: Shows without any node that a quorum of the ring has signed for the entry
      required: [type, cluster, sequence, epoch, timestamp, message, previousHash, hash, ring, quorum, attestations]
      properties:
        type: {type: string, const: receipt}
        cluster: {type: string}
        sequence: {type: integer, format: int64, minimum: 1}
        epoch: {type: integer, format: int64, minimum: 1}
        timestamp: {type: integer, format: int64}
        key: {type: string}
        message: {type: string}
        previousHash: {$ref: "#/components/schemas/Hash"}
        hash: {$ref: "#/components/schemas/Hash"}
        ring: {$ref: "#/components/schemas/Hash"}
        quorum: {type: integer, minimum: 1}
        attestations:
          type: array
          items:
            type: object
            required: [node, signature]
            properties:
              node: {type: string}
              signature: {type: string, description: "Ed25519, in Base64"}
            additionalProperties: false
      additionalProperties: false
    Verification:
      type: object
      required: [sequence, equal, nodes]
      properties:
        sequence: {type: integer, format: int64}
        equal: {type: boolean}
        nodes:
          type: array
          items:
            type: object
            required: [node]
            properties:
              node: {type: string}
              equal: {type: [boolean, "null"]}
              hash: {type: [string, "null"]}
              firstDifference: {type: [integer, "null"]}
            additionalProperties: false
      additionalProperties: false
    Registration:
      type: object
      required: [id, url]
      properties:
        id: {type: string}
        url: {type: string}
      additionalProperties: false
    Faults:
      type: object
      properties:
        delayMs: {type: integer, format: int64, minimum: 0}
        errorRate: {type: number, minimum: 0, maximum: 1}
        errorPhase: {type: string, enum: [before, after]}
        drop: {type: number, minimum: 0, maximum: 1}
        partitionedFrom: {type: array, items: {type: string}}
        diskFull: {type: boolean}
        fsyncDelayMs: {type: integer, format: int64, minimum: 0, maximum: 3600000, description: Each fsync takes this much longer}
      additionalProperties: false
    Health:
      type: object
      required: [name, status]
      properties:
        name: {type: string}
        status: {type: string, enum: [UP, DOWN]}
        details: {type: object}
      additionalProperties: false
    Problem:
      type: object
      description: The facts are further fields
      required: [type, title, status, detail]
      properties:
        type:
          type: string
          enum:
            - urn:replog:problem:invalid-request
            - urn:replog:problem:unauthenticated
            - urn:replog:problem:forbidden
            - urn:replog:problem:cross-site
            - urn:replog:problem:not-found
            - urn:replog:problem:too-slow
            - urn:replog:problem:method-not-allowed
            - urn:replog:problem:not-acceptable
            - urn:replog:problem:not-committed
            - urn:replog:problem:trimmed
            - urn:replog:problem:compacted
            - urn:replog:problem:gone
            - urn:replog:problem:offset-mismatch
            - urn:replog:problem:stream-exists
            - urn:replog:problem:producer-fenced
            - urn:replog:problem:log-truncated
            - urn:replog:problem:conflict
            - urn:replog:problem:sequence-mismatch
            - urn:replog:problem:too-large
            - urn:replog:problem:uri-too-long
            - urn:replog:problem:headers-too-large
            - urn:replog:problem:unsupported-media-type
            - urn:replog:problem:not-master
            - urn:replog:problem:unknown-host
            - urn:replog:problem:other-cluster
            - urn:replog:problem:not-secondary
            - urn:replog:problem:key-reused
            - urn:replog:problem:wait-refused
            - urn:replog:problem:internal-error
            - urn:replog:problem:injected-fault
            - urn:replog:problem:no-quorum
            - urn:replog:problem:node-unreachable
            - urn:replog:problem:not-certified
            - urn:replog:problem:not-active
            - urn:replog:problem:overloaded
            - urn:replog:problem:disk-failed
            - urn:replog:problem:log-damaged
            - urn:replog:problem:behind
            - urn:replog:problem:archive-unavailable
            - urn:replog:problem:rolled-back
            - urn:replog:problem:unknown-outcome
            - urn:replog:problem:disk-full
            - urn:replog:problem:other-error
        title: {type: string}
        status: {type: integer}
        detail: {type: string}
