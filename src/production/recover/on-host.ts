/** What the steps on a server's host share, whatever the system. */
import { networkInterfaces } from 'node:os';
import { LightconeError } from '../../base/core/index.ts';
import { isAnswering, lineageOf, type ReplicationGraph } from '../watch/index.ts';
import { type HostAction, hostAndPort } from './host-commands.ts';
import { type Check, ignoringServer, type StepContext } from './step.ts';

const isLoopback = (host: string): boolean => /^(localhost$|127\.|::1?$|0\.0\.0\.0$|\/)/.test(host);
export const isOwnAddress = (host: string): boolean =>
  host === 'localhost' || Object.values(networkInterfaces()).some((entries = []) => entries.some(({ address }) => address === host));

/**
 * The obstacle if a loser on another machine would be told to find the winner at a loopback `address`. `seen` is the loser's end of this
 * process's connection, which differs from its name behind a tunnel or in a container.
 */
export function loopbackObstacles(loser: string, seen: string, winner: string, address: string): readonly string[] {
  const [named, { host, port }] = [hostAndPort(loser), hostAndPort(seen)];
  const isHere = port === named.port && (isLoopback(host) ? isLoopback(named.host) : isOwnAddress(host));
  if (!isLoopback(address) || isHere || (!isLoopback(named.host) && named.host === hostAndPort(winner).host)) return [];
  return [
    `${loser} is on another machine or behind a tunnel, and would look for ${winner} at its own ${address}: name the winner by an address that it reaches, or write that address into its commands in --hosts`,
  ];
}

/** Runs the configured command, or prints `printed` for a person. Returns when `check` holds. */
export async function onHost(
  context: StepContext,
  node: string,
  action: HostAction,
  printed: readonly (readonly string[])[],
  check: Check,
  values: { readonly [name: string]: string } = {},
): Promise<void> {
  if ((await check().catch(ignoringServer)) === true) return;
  const user = printed.some(([program]) => program === 'systemctl') ? 'root' : 'the owner of its files';
  if (!context.hasHostCommand(node, action))
    return await context.askOperator(`Run this on the host of ${node} as ${user}, or use your service manager`, printed, check);
  await context.runHostCommand(node, action, values);
  await context.until(`the command \`${action}\` has had its effect on ${node}`, check).catch((error: unknown) => {
    // A service manager may have started the server again, so the next run must not take the command for done.
    if (action === 'stop' && error instanceof LightconeError && error.code === 'LC_TIMEOUT') context.forgetHostCommand(node, action);
    throw error;
  });
}

/** Only a refused connection shows that a server has stopped. One that is shutting down, or is cut off, may still use its files. */
export async function hasStopped(look: () => Promise<ReplicationGraph>, node: string): Promise<true | string> {
  const view = (await look()).servers.find((server) => server.node === node)?.view;
  if (view === undefined || !('silence' in view)) return 'it still answers';
  // A proxy in front of it accepts the connection, and then closes it.
  return view.cause === 'refused' || view.silence === 'hung up without an answer' || `it ${view.silence}`;
}

/** Whether a server replicates the winner's history over a live link. */
export function following({ servers }: ReplicationGraph, node: string, winner: string): true | string {
  const [server, primary] = [node, winner].map((name) => servers.find((one) => one.node === name));
  if (server === undefined || primary === undefined || !isAnswering(primary)) return `${winner} does not answer`;
  if (!isAnswering(server)) return `it ${'silence' in server.view ? server.view.silence : 'does not answer'}`;
  if (server.role === 'primary') return 'it is still a primary';
  if (server.upstream?.state !== 'live') return `it is at position ${server.view.position}, and not connected to ${winner}: see its log`;
  return lineageOf(server.view, primary.view).relation === 'same' || `it does not have the history of ${winner}`;
}
