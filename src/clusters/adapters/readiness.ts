/**
 * Waits until servers are ready. It polls until the deadline, an interruption, or the end of a process, and then names
 * the node and the cause from its log. A server that cannot start is an error of the environment, not a verdict.
 */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { LightconeError } from '../../base/core/index.ts';
import { Broken, Refused } from './completion.ts';
import { causeInLog } from './log-cause.ts';
import type { StartContext } from './system.ts';

const POLL_MS = 50;

/**
 * True as soon as `check` returns true, and false at the deadline. A failed exchange means that the server is not ready
 * yet.
 */
export async function waitUntil(check: () => Promise<boolean>, timeoutMs: number, signal: AbortSignal): Promise<boolean> {
  const deadline = performance.now() + timeoutMs;
  while (!signal.aborted) {
    try {
      if (await check()) return true;
    } catch (error) {
      if (!(error instanceof Broken || error instanceof Refused)) throw error;
    }
    if (performance.now() >= deadline) return false;
    await sleep(POLL_MS);
  }
  throw new LightconeError('LC_INTERRUPTED', 'interrupted while waiting for a system to serve');
}

export const logFileOf = ({ directory }: StartContext, node: string, program: string): string => join(directory, node, `${program}.log`);

/**
 * Resolves when all nodes serve. Rejects with LC_ENVIRONMENT, the name of a node that does not, and the cause from its
 * log, which has the name of `program`.
 */
export async function allServe(
  context: StartContext,
  system: string,
  timeoutMs: number,
  serves: (node: string) => Promise<boolean>,
  { nodes = context.nodes, program = system } = {},
): Promise<void> {
  const { processes, signal } = context;
  const started = performance.now();
  await Promise.all(
    nodes.map(async (node) => {
      let gone = false;
      const served = await waitUntil(
        async () => {
          gone = !processes.of(node).some(({ running }) => running);
          return gone || (await serves(node));
        },
        timeoutMs,
        signal,
      );
      if (served && !gone) return;
      const how = gone ? 'ended while it started' : `does not serve after ${Math.round(performance.now() - started)} ms`;
      const log = logFileOf(context, node, program);
      throw new LightconeError('LC_ENVIRONMENT', `${system}: ${node} ${how}${await causeInLog(log)}`, { system, node, log });
    }),
  );
}
