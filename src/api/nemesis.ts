/** The entry point `lightcone/nemesis`. */
export {
  type Address,
  type AdoptedNode,
  adoptedProcesses,
  type CarriedOut,
  type CarryOutOptions,
  carryOut,
  /** @deprecated Internal. */
  clockLibrary,
  type DrawOptions,
  drawSchedule,
  type FaultEvent,
  type FaultTool,
  /** @deprecated Internal. */
  faultTools,
  /** @deprecated Internal. */
  insideNamespace,
  type LinkCondition,
  type LinkFaultKind,
  type Links,
  type LinkTraffic,
  type LoopbackPorts,
  linkFaults,
  loopbackPorts,
  type ManagedProcess,
  managedProcesses,
  /** @deprecated Internal. */
  NAMESPACE_NETWORK,
  type NamespaceNetwork,
  type NamespaceOptions,
  /** @deprecated Internal. */
  namespaceCommand,
  /** @deprecated Internal. */
  namespaceLacks,
  namespaceNetwork,
  /** @deprecated Internal. */
  nodeOfOwner,
  type OpenLink,
  type Ports,
  ProcessClock,
  type Processes,
  type ProcessesOptions,
  type ProxyLinks,
  type ProxyOptions,
  /** @deprecated Internal. */
  programPath,
  proxyLinks,
  type Reaped,
  type RunProcesses,
  /** @deprecated Internal. */
  reapLeftovers,
  /** @deprecated Internal. */
  refuseUnsupported,
  type ScheduleResult,
  type SocketOwners,
  type SpawnOptions,
  type SystemHooks,
  supportedFaults,
  type Unsupported,
  /** @deprecated Internal. */
  unsupported,
  whyNoNamespaces,
} from '../clusters/nemesis/index.ts';
