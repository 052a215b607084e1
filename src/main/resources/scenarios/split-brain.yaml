title: "Split brain avoided: of two masters, only one can commit"
about: |
  The active master loses its connections to all other nodes, but goes on
  running. The other nodes cannot know whether it is dead, so they elect another
  master. If both masters committed messages, there would be two logs: a split
  brain. This cannot happen, because only one side has a majority.

  Clients reach both masters all the time.
cluster:
  masters: 2
steps:
  - append: before
    w: all
    expect: {status: 201}

  - say: "The master is cut off"
    text: |
      For a moment the master does not notice. It answers an append with w=1,
      because one copy exists. It cannot answer one with w=majority.
  - partition: master-0
  - append: on the wrong side
    to: master-0
    w: 1
    expect: {status: [201, 503]}
  - append: never committed
    to: master-0
    w: majority
    timeout: 300ms
    expect: {status: [202, 503, 504]}
    so: The answer does not say that a majority has the message.

  - say: "The other nodes elect another master"
  - status: master-1
    expect: {role: MASTER, mode: READ_WRITE, within: 30s}
  - append: on the right side
    to: master-1
    w: majority
    expect: {status: 201, sequence: 2}

  - say: "The old master becomes read-only by itself"
    text: |
      No majority answers its heartbeats. It still answers reads, from an old
      log; reads with concern=linearizable fail instead.
  - status: master-0
    expect: {mode: READ_ONLY, modeReason: NO_QUORUM}
  - append: refused
    to: master-0
    w: 1
    expect: {status: 503, problem: no-quorum}
  - read: master-0
    expect: {contains: [before], without: [on the right side, refused]}
  - read: master-1
    expect: {messages: [before, on the right side]}

  - say: "The old master is connected again"
    text: |
      It learns that another master leads in a higher epoch. It moves the
      messages that only it has from its log to a file, and becomes the standby.
      No message that a majority had is lost.
  - heal: master-0
  - status: master-0
    expect: {role: STANDBY, active: master-1}
  - read: [master-0, master-1, secondary-0, secondary-1]
    expect: {messages: [before, on the right side]}
    so: All nodes have the same log again.
  - equal: all
