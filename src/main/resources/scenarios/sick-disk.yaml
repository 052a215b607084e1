title: "A sick disk: a heartbeat proves no health"
about: |
  A copy counts once an fsync has forced it to the disk. A heartbeat needs no
  disk. So a node whose disk hangs answers every heartbeat, but its copies
  never count.

  The cluster has two masters and two secondaries. Look at who notices the
  fault, and at which appends wait for it.
cluster:
  masters: 2
steps:
  - append: one
    w: all

  - say: "The disk of a secondary hangs"
    text: "Each node times its own fsyncs. After 5 s it reports a condition."
  - fsyncDelay: secondary-1
    length: 10m
  - append: two
    w: all
    as: two
  - status: secondary-1
    expect: {condition: DISK_STALLED}
  - status: master-0
    expect: {voting: 2}
    so: By their heartbeats, both secondaries are healthy.
  - waits: two
    so: But w=all waits for the sick disk.
  - append: three
    w: majority
    so: A majority does not need that disk.
  - heal: secondary-1
  - answered: two
    expect: {status: 201, copies: 3}
  - status: secondary-1
    expect: {condition: NONE}

  - say: "The disk of the active master hangs"
    text: |
      The master still sends heartbeats, so no election would ever replace it.
      It has to notice the fault itself, and hand its role to the standby.
  - fsyncDelay: master-0
    length: 10m
  - append: four
    w: all
    key: four
    as: four
  - status: master-0
    expect: {condition: DISK_STALLED}
  - status: master-1
    expect: {role: MASTER, mode: READ_WRITE}
    so: The standby leads, although no node has died.
  - answered: four
    expect: {status: 504}
    so: The old master cannot tell the outcome, so the client repeats the append.
  - append: four
    to: master-1
    w: all
    key: four
    expect: {status: 201, replayed: true}
    so: The new master has the message, and w=all works again.

  - say: "The disk recovers"
  - heal: master-0
  - status: master-0
    expect: {role: STANDBY, condition: NONE}
    so: The old master needs no restart.
  - read: all
    expect: {messages: [one, two, three, four]}
  - equal: all
