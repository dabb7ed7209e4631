/** The differences from released declarations that are accepted, each with its reason. `*` stands for any text. */

export interface Accepted {
  readonly reason: string;
  readonly differences: readonly string[];
}

const accessors = (owner: string, fields: string): string[] => fields.split(' ').map((field) => `${owner}.${field}: field became accessor`);

export const accepted: readonly Accepted[] = [
  {
    reason:
      'Error codes, faults, databases, formats, checkers, events and second clients are open sets. Only code that lists all their values needs a new case.',
    differences: [
      '*: may now be "LC_*"',
      '*: may now be "reset"',
      '*: may now be "operations"',
      '*.faults: may now be "*"',
      'ProgramFault: may now be "calendar"',
      'ProgramFault: may now be "clock-skew"',
      'DatabaseName: may now be "mongodb"',
      'DatabaseName: may now be "mysql"',
      '*: may now be "rabbitmq"',
      'CheckerName: may now be "causal-order"',
      'CheckerName: may now be "kafka"',
      'CheckerName: may now be "pn-counter"',
      'CheckerName: may now be "strong-eventual-consistency"',
      'PlannedOperation.f: may now be "call"',
      'WorldEvent: may now be "request"',
      'RivalSender: may now be "named-user"',
      'linkFaults: was readonly [*, "slow-close"], is readonly [*, "slow-close", "reset"]',
      'traceFormats: was readonly [*, "porcupine"], is readonly [*, "porcupine", "operations"]',
    ],
  },
  {
    reason:
      'The states and troubles of a cluster are open sets. The new ones replace wrong results, such as `one-truth` without a writable primary.',
    differences: ['State: may now be "*"', 'TroubleKind: may now be "*"'],
  },
  {
    reason:
      'These faults and their finding exist only on real processes. Functions from earlier releases only simulate and never return them.',
    differences: [
      'Finding.kind: may now be "periodic"',
      'DescribedFinding.kind: may now be "periodic"',
      'Schedule: may now be "periodic"',
      '*Finding.kind: may now be "late"',
      ...['event-order', 'instance', 'replica', 'stale-cache', 'start'].map((kind) => `*Finding.kind: may now be "${kind}"`),
      ...['late-job', 'replay', 'start', 'swap'].map((kind) => `Schedule: may now be "${kind}"`),
      'RetrySchedule.fault: may now be "*"',
    ],
  },
  {
    reason: 'These constants are help texts, whose literal types follow their wording.',
    differences: [
      'behaviourMeanings.collude: was "*", is "*"',
      'behaviourMeanings.replay: was "*", is "*"',
      'behaviourMeanings.target-leader: was "*", is "*"',
      'symbolicTargets.leader: was "*", is "*"',
      'symbolicTargets.minority: was "*", is "*"',
    ],
  },
  {
    reason: 'The two releases contradict each other, and the type of c06e937 stays.',
    differences: [
      'BeliefSegment: was *, epoch: number | null], is *, epoch: number | null, inWords?: string]',
      'JsonSchema.additionalProperties: may now be JsonSchema',
      'Disk.records: was unknown[], is Fifo<Unsynced>',
      'PaxosRequests.configurations: now readonly',
      'PaxosRequests.configurations: was *[], is ConfigurationHistory<Configuration>',
    ],
  },
  {
    reason: 'The releases declare these fields readonly too, but behind an `Omit`, whose modifiers the comparison does not see.',
    differences: ['host', 'name', 'port', 'url'].map((field) => `DatabaseAddresses.postgres.${field}: now readonly`),
  },
  {
    reason: 'The key is optional since c06e937. Its type is `any`, so readers of 832b9c7 still compile.',
    differences: ['OperationHalf.key: now optional'],
  },
  {
    reason: 'An `AddedField` lets 832b9c7 omit the field and c06e937 read it. A class that implements such a type needs the signature too.',
    differences: ['JudgedScenario', 'Received', 'RunFacts', 'Shrunk', 'SimulatedScenario'].map((type) => `${type}: new index signature`),
  },
  {
    reason: 'An `AddedField` lets programs of earlier releases omit the address and the query of a database that they did not have.',
    differences: ['*Context: new index signature', 'DatabaseAddresses: new index signature'],
  },
  {
    reason: 'Reading and assigning work as before. A subclass that declares the field again is refused when its node starts.',
    differences: [
      ...accessors(
        'RaftBase',
        'clockPeakUs configuration electionResetUs heartbeatResetUs leaderContactUs members now startedUs timeoutUs',
      ),
      ...accessors('RaftElections', 'timersDirty'),
      ...accessors('RaftStorage', 'configurations'),
      ...accessors('RaftReads', 'confirmedReads earlyReads sentReads unconfirmed'),
      ...accessors('PaxosReads', 'confirmedReads earlyReads sentReads unconfirmed'),
      ...accessors('PaxosReconfiguration', 'inviting'),
    ],
  },
  {
    reason: 'These matter only to a subclass, and the class `Disk` was never exported.',
    differences: [
      ...accessors('Disk', 'checkpoints durable tokens waitingFor waitingMessages waitingTo'),
      'Disk.endSync(parameter 1): may now be undefined',
    ],
  },
  {
    reason: 'The superclasses of `Raft` were abstract and never exported, so each of their instances was a `Raft`.',
    differences: [
      'RaftStorage.copyStorage(parameter 1): was RaftStorage, is Raft',
      'RaftTimers.copyTimers(parameter 1): was RaftTimers, is Raft',
    ],
  },
  {
    reason: 'Only users write a definition, and theirs still have the `check` that they were written with.',
    differences: ['OperationsDefinition.check: now optional'],
  },
  {
    reason: 'Only users write `hosts`, and theirs still have the functions that they were written with.',
    differences: ['DeploymentDefinition.hosts[key]: may now be true'],
  },
  {
    reason: 'Only users write `setup`, and theirs is still the path or the function that it was written as. A list is new.',
    differences: ['OperationsDefinition.setup: no longer callable', 'OperationsDefinition.setup: was URL, is readonly SetupStep*'],
  },
  {
    reason: 'Only users write services, and theirs still have the `entry` and the strings in `env` that they were written with.',
    differences: ['NamedService.entry: now optional', 'Environment[key]: may now be number', 'SetupCommand.env[key]: may now be number'],
  },
  {
    reason: 'Only the runners make the steps of an experiment. Users read them.',
    differences: ['Outcome.steps.accesses: new required member', 'ServiceStep.accesses: new required member'],
  },
];

export function matches(pattern: string, difference: string): boolean {
  const parts = pattern.split('*').map((part) => part.replace(/[^\w ]/g, '\\$&'));
  return new RegExp(`^${parts.join('.*')}$`).test(difference);
}
