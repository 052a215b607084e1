title: "Write concern: how many copies exist when an append is answered"
about: |
  The write concern w is the number of copies that must exist before the master
  answers an append. More copies, up to a majority, survive the loss of more
  nodes, but the answer takes as long as the slowest of these copies. Here the
  second secondary takes 2 s to store a message.

  Look at the time of each answer, and at the nodes that have the message then.
cluster:
  delays: [0, 2s]
steps:
  - append: zero
    w: all
    expect: {status: 201}
    so: The first message takes longer. The times below are the usual ones.

  - say: "w=1: one copy, usually the master's"
    text: |
      The master answers when the first disk has the message. If that node is
      lost, or another master takes over, before other nodes have the message,
      then the message can be lost, although the append was answered.
  - append: one
    w: 1
    expect: {status: 201, sequence: 2}
  - read: master
    expect: {messages: [zero, one]}
  - read: sub2
    so: The slow secondary usually does not have the message yet.

  - say: "w=majority: two of three copies"
    text: |
      The master and the fast secondary are a majority, so the slow secondary
      delays nobody. This message survives the loss of any one node.
  - append: two
    w: majority
    expect: {status: 201}
  - say: "w=all: every copy"
    text: "The answer takes as long as the slowest node."
  - append: three
    w: all
    expect: {status: 201, copies: 3, atLeast: 2s}
  - read: [master, sub1, sub2]
    expect: {messages: [zero, one, two, three]}

  - say: "w=all with a timeout: the answer is 202, not an error"
    text: |
      The client waits for half a second only. The message is in the master's
      log, and the master goes on sending it to the secondaries. If the client
      sends the message again, it uses the same Idempotency-Key, so that the
      master does not append the message twice.
  - delay: sub2
    length: 5s
  - append: four
    w: all
    timeout: 500ms
    expect: {status: 202, sequence: 5}
    so: The message is in the log, but not on all nodes yet.
  - heal: sub2
  - read: [master, sub1, sub2]
    expect: {messages: [zero, one, two, three, four], within: 40s}
    so: The master sent the message to every node.
  - equal: all
