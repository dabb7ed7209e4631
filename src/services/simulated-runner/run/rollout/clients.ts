/** How the operations of the test take part in a rollout: they go through its load balancer, and into its log. */
import { Random } from '../../../../base/core/index.ts';
import type { OperationResult } from '../../../definition/index.ts';
import { hostOf } from '../../runtime/network/tcp-handle.ts';
import { type Life, sleep } from '../../runtime/process/life.ts';
import type { RunOfProgram } from '../run-of-program.ts';
import type { LoggedOperation } from './oracle/log.ts';
import type { Rollout } from './rollout.ts';

export interface BalancedOperation {
  readonly url: string;
  readonly random: Random;
  /** Returns the address to which a request for `address` goes. */
  reroute(address: string): string;
  end(result: OperationResult): void;
}

const POLL_MS = 10;

/** Waits until the load balancer takes requests. */
export async function beginBalancedOperation(life: Life, run: RunOfProgram, seed: number, id: number): Promise<BalancedOperation> {
  const rollout = run.rollout as Rollout;
  const { balancer, settings } = rollout;
  for (let waitedMs = 0; balancer.isHolding; waitedMs += POLL_MS) await sleep(life, Math.max(POLL_MS, Math.floor(waitedMs / 20)));
  const endOperation = balancer.beginOperation();
  const choices = new Random(seed, 'balancer', id);
  const instanceAt = (origin: string): LoggedOperation['instance'] => {
    const node = URL.parse(origin)?.hostname;
    if (node !== undefined) return { node, release: rollout.releaseOf(run.servers.indexOf(node) + 1) };
    // No service has a port, so the operation leaves work for any of them.
    return { node: 'the services', release: run.instanceIds.some((id) => rollout.releaseOf(id) === 'new') ? 'new' : 'old' };
  };
  const url = choices.pick(run.readyUrls);
  let instance = instanceAt(url);
  let requests = 0;
  return {
    url,
    random: settings.script === undefined ? new Random(seed, 'operation', id) : new Random(settings.script, 'script', id),
    reroute(address) {
      if (url === '' || !`${address}/`.startsWith(`${url}/`) || requests++ === 0 || settings.spreadsRequests !== true) return address;
      // While it holds, the instance that is drained may be the only one.
      const other = choices.pick(balancer.isHolding ? [url] : run.readyUrls);
      instance = instanceAt(other);
      return other + address.slice(url.length);
    },
    end(result) {
      endOperation();
      rollout.noteOperation({ result, client: hostOf(life).id, instance, requests });
    },
  };
}
