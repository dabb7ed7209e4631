/** The name of each command, its group in the help, and what it does. The general help loads nothing else. */
const TEST = 'Find bugs';
const SET_UP = 'Set up tests';
const OPERATE = 'Plan and operate a cluster';
const BUILD = 'Run the store, groups and event stores';
const LEARN = 'Learn';

export const listed = {
  record: { name: 'record', group: TEST, summary: 'Record your clicks or your tests as the operations of a search for races.' },
  check: {
    name: 'check',
    group: TEST,
    summary: 'Find races in your backend, in any language, on real processes. Also test real clusters under faults, or a recorded history.',
  },
  simulate: {
    name: 'simulate',
    group: TEST,
    summary: 'Search your Node.js service or a protocol for rare bugs, in simulated time. Every failure repeats.',
  },
  validate: { name: 'validate', group: TEST, summary: 'Run seven standard tests on a protocol, a system or your cluster.' },
  init: { name: 'init', group: SET_UP, summary: 'Write a test for your service, system or protocol, or an exercise.' },
  doctor: { name: 'doctor', group: SET_UP, summary: 'Show what can be tested on this machine, and what is missing.' },
  worker: { name: 'worker', group: SET_UP, summary: 'Run part of a search or campaign on this machine, from a work queue.' },
  plan: { name: 'plan', group: OPERATE, summary: 'Compute the latency and availability of a placement of replicas.' },
  watch: { name: 'watch', group: OPERATE, summary: 'Monitor a running cluster for split brains and lost writes.' },
  recover: { name: 'recover', group: OPERATE, summary: 'End a split brain without losing writes.' },
  up: { name: 'up', group: BUILD, summary: 'Run the store for configuration, locks and leader election.' },
  config: { name: 'config', group: BUILD, summary: 'Read, change and back up what is in the store.' },
  gossip: { name: 'gossip', group: BUILD, summary: 'Join a group of processes, and see which members are alive.' },
  events: { name: 'events', group: BUILD, summary: 'Read an event store, and its state at any time.' },
  lab: { name: 'lab', group: LEARN, summary: 'Play with protocols and take the course, in your browser.' },
  demo: { name: 'demo', group: LEARN, summary: 'Find a known bug and explain it, or replay a case study.' },
} as const;
