/** The default nemesis for real systems: links through our proxies, processes with pid files, and reserved ports. */

import { dirname } from 'node:path';
import {
  adoptedProcesses,
  carryOut,
  type Links,
  type LoopbackPorts,
  loopbackPorts,
  managedProcesses,
  type Processes,
  proxyLinks,
  reapLeftovers,
} from '../../nemesis/index.ts';
import type { Machinery, Nemesis } from './machinery.ts';

const STOP_GRACE_MS = 3000;

/** Processes end before the links close. In the other order, closing the links would be one more fault. */
export function machineryOf(processes: Processes, links: Links, ports: LoopbackPorts): Machinery {
  return {
    ports,
    links,
    processes,
    async close() {
      await processes.stopAll(STOP_GRACE_MS);
      await links.close();
      await ports.close();
    },
  };
}

export const realNemesis: Nemesis = {
  async open(directory, _nodes, adopted) {
    // What a run that was killed left behind would hold ports, and time.
    reapLeftovers(dirname(directory));
    const owned = adopted === undefined ? managedProcesses({ directory }) : null;
    const processes = owned ?? adoptedProcesses(adopted ?? []);
    const links = await proxyLinks(owned === null ? {} : { processes: owned });
    const ports = loopbackPorts();
    return machineryOf(processes, links, ports);
  },
  async carryOut({ scenario, running, machinery, nowMs, ...context }) {
    await carryOut({
      ...context,
      faults: scenario.faults,
      links: machinery.links,
      processes: machinery.processes,
      system: running,
      clock: { nowMs },
    });
  },
};
