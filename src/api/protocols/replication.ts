/** The former name of `lightcone/ordering`. */
export {
  /** @deprecated Import it from `lightcone/ordering`. */
  Client,
  /** @deprecated Import it from `lightcone/ordering`. */
  type ClientConfig,
  /** @deprecated Import it from `lightcone/ordering`. */
  clientTimers,
  /** @deprecated Import it from `lightcone/ordering`. */
  defaultReplicaConfig,
  /** @deprecated Import it from `lightcone/ordering`. */
  type Key,
  /** @deprecated Import it from `lightcone/ordering`. */
  KeyValue,
  /** @deprecated Import it from `lightcone/ordering`. */
  type KeyValueOp,
  /** @deprecated Import it from `lightcone/ordering`. */
  openSession,
  /** @deprecated Import it from `lightcone/ordering`. */
  QuorumClient,
  /** @deprecated Import it from `lightcone/ordering`. */
  type QuorumClientConfig,
  /** @deprecated Import it from `lightcone/ordering`. */
  Replica,
  /** @deprecated Import it from `lightcone/ordering`. */
  type ReplicaConfig,
  /** @deprecated Import it from `lightcone/ordering`. */
  Sessions,
  /** @deprecated Import it from `lightcone/ordering`. */
  type Standing,
} from '../../base/ordering/index.ts';
