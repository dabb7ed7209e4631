/**
 * The nemesis without proxies: every node has its own network, and the kernel drops the packets between them. It works
 * only in a process started by `namespaceCommand`. Faults that its links do not support (delay, bandwidth, connections)
 * are refused.
 */
import { dirname } from 'node:path';
import { loopbackPorts, managedProcesses, namespaceLacks, namespaceNetwork, reapLeftovers } from '../../nemesis/index.ts';
import type { Nemesis } from './machinery.ts';
import { machineryOf, realNemesis } from './real-nemesis.ts';

export const namespaceNemesis: Nemesis = {
  lacks: namespaceLacks,
  async open(directory, nodes) {
    reapLeftovers(dirname(directory));
    const { links, processes } = await namespaceNetwork({ nodes, processes: managedProcesses({ directory }) });
    return machineryOf(processes, links, loopbackPorts());
  },
  carryOut: realNemesis.carryOut,
};
