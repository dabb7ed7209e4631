/**
 * The name of each command and the question that it answers, in the order of the help. The general help loads nothing
 * else.
 */
export const listed = {
  simulate: {
    name: 'simulate',
    summary: 'Does a protocol or your Node.js program survive simulated faults?',
  },
  check: { name: 'check', summary: 'Is a real system, your program or a recorded history consistent?' },
  validate: { name: 'validate', summary: 'Does a protocol, a system or your cluster keep its promises?' },
  plan: { name: 'plan', summary: 'How fast and how available is a cluster that you plan?' },
  watch: { name: 'watch', summary: 'Do the servers of a running cluster agree on who leads?' },
  recover: { name: 'recover', summary: 'They do not agree. End a split brain without losing writes.' },
  up: { name: 'up', summary: 'Where do configuration, locks and the leader live? Runs the store.' },
  config: { name: 'config', summary: 'What is in the store, and how did it change?' },
  gossip: { name: 'gossip', summary: 'Which processes of a group are there, and which are gone?' },
  events: { name: 'events', summary: 'What happened in an event store, and what was its state at any time?' },
  lab: { name: 'lab', summary: 'What can each node know? Play with protocols in your browser.' },
  demo: { name: 'demo', summary: 'Find a known bug and explain it, or replay a case study.' },
  doctor: { name: 'doctor', summary: 'Which systems can be tested on this machine, and what is missing?' },
  init: { name: 'init', summary: 'Write a test for your own system or Node.js service.' },
  worker: { name: 'worker', summary: 'Run part of a test campaign on this machine, from a work queue.' },
} as const;
