# Settings of the Micronaut framework. docs/reference/settings.md lists the settings of replog (replog.*).
micronaut:
  application:
    name: replog
  server:
    # No limit: Micronaut would count all bytes of a replication stream, which never ends.
    max-request-size: 9223372036854775807
    # Largest request body that a handler may buffer: the longest body of an append, 8 MiB.
    max-request-buffer-size: 8388608
    # No timeout: an append may wait for its write concern without limit. TCP keep-alive detects dead clients.
    idle-timeout: -1s
    # RequestCheck rejects unknown hosts first, and also allows the configured ones.
    loopback-host-check: false
    cors:
      # RequestCheck rejects cross-site requests first, and also allows hosts other than localhost.
      localhost-pass-through: true
      origin-check: none
    netty:
      # Largest piece of a request body passed to a handler; the default is 8 KiB.
      max-chunk-size: 65536
      # BodyCollector unpacks bodies, within their limits.
      request-decompression-enabled: false
      # The event loop compresses nothing. Reader threads compress lists (GzipChunks).
      compression-threshold: -1
      child-options:
        # Detects a dead client of a waiting append; nothing else does.
        so_keepalive: true
  metrics:
    binders:
      # Looking up a meter by its tags costs more than all other HTTP work of an append. Appends have
      # their own meter (docs/operate/monitoring.md), and long-lived streams would distort the latencies.
      web:
        enabled: false
      # The binder would wrap every executor.
      executor:
        enabled: false
  lifecycle:
    graceful-shutdown:
      # Pending responses are completed; tailing reads end at once (OpenResponses). The period is short, because
      # one client that sends or reads slowly uses it up, and a restarted master takes no appends meanwhile.
      enabled: true
      grace-period: 1s
  http:
    client:
      # Used only for short calls between nodes, such as registrations. Replication has its own client.
      connect-timeout: 1s
      read-timeout: 2s
      # A pooled connection would outlive the secret with which its peer has authenticated.
      connect-ttl: 1s
      # A response is a short JSON document. Parsing a long one could exhaust the heap.
      max-content-length: 65536
      decompression-enabled: false
      follow-redirects: false

endpoints:
  all:
    # Management endpoints share the API's port and root path.
    path: /
  health:
    enabled: true
    sensitive: false
    # GET /cluster shows the same details.
    details-visible: ANONYMOUS
    # Not needed: no request can arrive before the server listens.
    service-ready-indicator-enabled: false
    # A full disk makes the master read-only. The node must stay in service for reads.
    disk-space:
      enabled: false
    # The readiness of a node must not depend on other services.
    discovery-client:
      enabled: false
    # WriterHealth monitors the writer thread instead.
    deadlocked-threads:
      enabled: false
  # MetricsController serves /prometheus.
  prometheus:
    enabled: false
  # Only health is enabled. The other endpoints expose internals or change the server.
  beans:
    enabled: false
  caches:
    enabled: false
  env:
    enabled: false
  info:
    enabled: false
  loggers:
    enabled: false
  metrics:
    enabled: false
  refresh:
    enabled: false
  routes:
    enabled: false
  stop:
    enabled: false
  threaddump:
    enabled: false
