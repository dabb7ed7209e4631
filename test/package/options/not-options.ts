/** Parameters that look like options, because their type has an optional field, but are none. */
import type { OptionsParameter } from './find-parameters.ts';

interface Exemption {
  readonly reason: string;
  /** Each is the name of a type, the beginning of its fields (`{ fault,`), or `CALLEE TYPE` for the parameters of one callee. */
  readonly patterns: readonly string[];
}

export const notOptions: readonly Exemption[] = [
  {
    reason: 'A scenario has a JSON schema, which refuses unknown fields where the scenario is defined or read.',
    patterns: ['Scenario', 'ScenarioInput', '{ name, about, target, script,', '{ fault,'],
  },
  {
    reason: 'A record of a trace is a file format, which `RecordChecker` checks where a trace is read or built.',
    patterns: ['Header', 'ApplyRecord', 'BeliefRecord', 'EventRecord', 'FaultRecord', 'MessageRecord', 'NoteRecord', 'OperationRecord'],
  },
  {
    reason: 'Nodes, hosts and drivers exchange these values at each step.',
    patterns: [
      ...['Request', 'Reply', 'Asked', 'Operation', 'Completion', 'OperationHalf', 'PlannedOperation', 'ReplicaStep', 'MembershipChange'],
      ...['ConsensusInput', '{ clock, offsetNs,', '{ kind, name, heard,', 'Delta', 'CounterChange', 'DocumentChange', 'Route'],
    ],
  },
  {
    reason: 'The package makes these values, and programs hand them back.',
    patterns: [
      ...['Plan', 'Subject', 'Model', 'ReplayFile', 'History', 'CheckResult', 'CampaignResult', 'CampaignRun', 'SearchedProgram'],
      ...['HistoryReport', 'SystemReport', 'ValidationReport', 'ReportDocument', 'JudgedScenario', 'ProtocolDefinition', 'WorkloadKind'],
      ...['Recorded', 'Observation', 'Answer', 'Silence', 'WatchedCluster', 'Words', 'JsonSchema', 'CheckContext', 'ValidationTarget'],
      ...[
        'RunResult',
        'Requirement',
        'Destination',
        'Address',
        'Login',
        'CanaryServer',
        'ReplicationGraph',
        'ExperimentSource#next Outcome',
        '{ epochs }',
        '{ of, among, weights }',
        '{ system, seed, runs, options }',
      ],
    ],
  },
  {
    reason: 'The function that defines these values checks them: `defineSystem`, `checkProgram` or `new Alerting`.',
    patterns: [
      ...['checkSystem', 'checkFits', 'checksFor', 'judgeRun', 'runOnSystem', 'binariesOf'].map((callee) => `${callee} System`),
      ...['new ConsensusTestFramework', 'new DistributedKnowledgeValidator'].flatMap((callee) => [
        `${callee} System`,
        `${callee} ProgramDefinition`,
      ]),
      'AlertRule',
    ],
  },
  {
    reason: 'These are interfaces that classes implement, usually with many further members.',
    patterns: [
      'Storage',
      'Replicated',
      'Connects',
      'SocketLike',
      'Observer',
      'ClientRule',
      'CausalNode',
      'MapLinks',
      'Admit',
      'Acknowledged',
      'PbftDecisions',
      'Timers',
      '{ startNode,',
    ],
  },
  {
    reason: 'The package calls these methods of systems, engines and targets, with values that it has made or checked.',
    patterns: [
      ...['ClientOptions', 'RunRequest', 'Access'],
      ...['Engine#read Selection', 'Engine#read Span', 'Transaction#read Selection', 'Transaction#read Span'],
    ],
  },
  {
    reason:
      'The configuration of a protocol node is complete, has no defaults, and is passed for each copy of the node in an exploration. ' +
      'The settings of a simulation are checked by `settingsOf`.',
    patterns: ['ClientConfig', 'ReplicaConfig', 'GameClientConfig', 'PaxosConfig', 'QuorumConfig', 'RaftConfig', 'TendermintConfig'],
  },
];

export const matches = (pattern: string, { callee, type }: OptionsParameter): boolean =>
  pattern === type || pattern === `${callee} ${type}` || (pattern.startsWith('{') && type.startsWith(pattern));
