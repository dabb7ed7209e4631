/** The rows that bench/README.md begins with. Their results are read from the records. */

export interface RecordedFigure {
  /** With its unit. */
  readonly value: string;
  readonly note: string;
  /** NaN if it was not measured. */
  readonly number: number;
}

export interface Headline {
  readonly benchmark: string;
  readonly title: string;
  readonly method: string;
  result(figure: (metric: string) => RecordedFigure): string;
}

const zooResult: Headline['result'] = (figure) =>
  `${figure('bugs found without `check`, for the right reason').note} bugs found; false alarms in ${figure('correct services with a finding, or without PASS').note} correct services`;

export const HEADLINES: readonly Headline[] = [
  {
    benchmark: 'real-bugs',
    title: 'Public bugs found at the first try',
    method: "The simulator's first search for each reported bug of an npm package. Only a finding for the right reason counts.",
    result: (figure) =>
      `${figure('blind bugs found at the first try').value} with an assertion written for the bug; ${figure('bugs found without `check` at the first try').value} without one`,
  },
  {
    benchmark: 'real-bugs',
    title: 'CPU time for each found bug, beside a stress test',
    method:
      "All CPU time, including misses, divided by the bugs found. The stress test injects no faults, and gets the simulator's time for each bug.",
    result(figure) {
      const ours = figure('CPU time for each found bug: the simulator');
      const theirs = figure('CPU time for each found bug: the stress test');
      return `${(ours.number / theirs.number).toFixed(2)} x (${ours.value} and ${theirs.value})`;
    },
  },
  {
    benchmark: 'zoo-on-processes',
    title: '`check` on the zoo',
    method: 'Small services, each correct or with one bug, are searched on real processes without an assertion.',
    result: zooResult,
  },
  {
    benchmark: 'zoo',
    title: '`simulate` on the zoo',
    method: 'The whole zoo is searched in the simulator, also without an assertion.',
    result: zooResult,
  },
  {
    benchmark: 'remedies',
    title: 'Races between SQL statements that get a tried remedy',
    method: "The zoo's races are searched again with the proposed index, lock or isolation level.",
    result: (figure) => figure('races between SQL statements with a remedy that was tried').note,
  },
  {
    benchmark: 'programs',
    title: 'Cost of a simulated request',
    method: 'The same service runs in the simulator and on real processes. The median of 8 rounds counts.',
    result: (figure) => figure('a request of a client').value,
  },
  {
    benchmark: 'checkers',
    title: 'Checking a history of a million operations',
    method: 'CPU time to find and explain one stale read of a register. The median of 3 runs counts.',
    result: (figure) => figure('register, 1,000,000 operations with one stale read, explained').value,
  },
  {
    benchmark: 'store',
    title: 'CPU time of the store, beside etcd',
    method: 'Three members each serve the same gRPC client on 64 connections, in alternating rounds. Less is better.',
    result: (figure) =>
      `put: ${figure('gRPC put, 64 connections: CPU beside etcd').value}; linearizable get: ${figure('gRPC linearizable get, 64 connections: CPU beside etcd').value}`,
  },
  {
    benchmark: 'events',
    title: 'Appends a second, beside Emmett',
    method: 'Both event stores take turns on one PostgreSQL server, and the median round counts. More is better.',
    result: (figure) =>
      `one writer: ${figure('PostgreSQL, appends beside Emmett, one writer').value}; ten writers: ${figure('PostgreSQL, appends beside Emmett, ten writers').value}`,
  },
  {
    benchmark: 'crdt',
    title: 'A replicated set, beside Yjs',
    method: 'CPU time to add elements, and to merge two sets of 100,000. Yjs has no set, so the keys of a map stand in.',
    result: (figure) =>
      `add: ${figure('elements added to a set').value}; merge: ${figure('two sets of 100,000 elements merged, half of them shared').value}`,
  },
];
