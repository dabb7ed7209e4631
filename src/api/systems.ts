/** The entry point `lightcone/systems`. */
export {
  type Answer,
  type AttachContext,
  type AttachedSystem,
  /** @deprecated Internal. */
  askEtcd,
  /** @deprecated Internal. */
  askEtcdDigest,
  /** @deprecated Internal. */
  askPostgres,
  /** @deprecated Internal. */
  askRedis,
  /** @deprecated Internal. */
  askZooKeeper,
  Broken,
  /** @deprecated Internal. */
  binariesOf,
  type CanaryServer,
  type Capabilities,
  type ClientOptions,
  /** @deprecated Internal. */
  canaryClient,
  /** @deprecated Internal. */
  canarySystems,
  /** @deprecated Internal. */
  causeInLog,
  type Destination,
  type Diagnosis,
  defineSystem,
  definiteCodes,
  doctor,
  type Endpoint,
  EtcdMember,
  findBinary,
  HttpExchange,
  type ObservedBelief,
  parseEndpoints,
  /** @deprecated Internal. */
  prepareCanary,
  type Requirement,
  type RunningSystem,
  type ScenarioOptions,
  type StartContext,
  type System,
  type SystemClient,
  systemNamed,
  systems,
  type Tls,
} from '../clusters/adapters/index.ts';
