/** The faults of simulated services that are actions, in words. `src/services/simulated-runner/faults` carries them out. */
import { effectWords, peerEffects } from './effect-words.ts';

type Options = { readonly [name: string]: string | number };

const moments: { readonly [moment: string]: string } = {
  before: 'before it sends',
  after: 'before it gets the answer to',
  answered: 'after it got the answer to',
};

const requests: { readonly [kind: string]: string } = { login: 'a login', connect: 'a request to connect' };

const withoutNumber = (node: string): string => node.replace(/-\d+$/, '');

/** Null if the action is not one of these. */
export function incidentInWords(name: string, node: string, options: Options = {}): string | null {
  if (!Object.hasOwn(effectWords, name)) return null;
  const { moment, peer, request, statement, times, byMs } = options;
  const skew = `${Math.abs(Number(byMs))} ms ${Number(byMs) < 0 ? 'behind' : 'ahead'}`;
  const effect = (hit: string, connections: string): string => {
    const values: Options = { ...options, skew, node: hit, database: withoutNumber(hit), connections };
    return (effectWords[name] as string).replace(/{(\w+)}/g, (_, field: string) => String(values[field]));
  };
  if (moment === undefined) return effect(node, `the connections of ${node}${peer === undefined ? '' : ` to ${peer}`} are`);
  // Any instance of the service may be the one that sends the request.
  const service = /-\d+$/.test(node) ? `an instance of ${withoutNumber(node)}` : 'an instance';
  const what = effect(peerEffects.includes(name) ? String(peer ?? 'the server') : 'it', 'its connection is').replace(
    /the (clients|clock) of it\b/,
    'its $1',
  );
  const sent = `${statement || requests[String(request)] || 'a request'}${peer === undefined ? '' : ` (${peer})`}`;
  return `${service}, ${moments[moment]} ${sent}: ${what}${times === undefined ? '' : `, ${times} times`}`;
}
