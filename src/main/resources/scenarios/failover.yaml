title: "Failover: the active master dies, and a standby takes over"
about: |
  The cluster has two masters and two secondaries. One master is active, the
  other one is its standby. A client appends messages without a pause, with
  w=majority and a key for each. When an append fails, the client repeats it with
  the same key at the other master.

  Look at how long the client gets no answer, and at the log afterwards.
cluster:
  masters: 2
steps:
  - say: "A client at work"
  - write: work
    w: majority
    every: 20ms
  - wait: 1s

  - say: "kill -9 of the active master"
    text: |
      The secondaries get no more heartbeats. They vote for the standby, which
      first copies every message that a majority may have acknowledged. Then it
      leads in a new epoch: the number of the master's term.
  - kill: master-0
  - status: master-1
    expect: {role: MASTER, mode: READ_WRITE, active: master-1, within: 30s}
    so: The standby is the active master now.
  - logged: master-1
    text: taking over
  - append: after the takeover
    to: master-1
    w: majority
    expect: {status: 201}

  - say: "Every answered message is in the log, once"
  - written: work
    count: 10
    silence: 30s

  - say: "The old master comes back"
    text: |
      It learns that another master leads, removes messages that no other node
      has, and becomes the standby.
  - start: master-0
  - status: master-0
    expect: {role: STANDBY, active: master-1, within: 90s}
  - equal: all
