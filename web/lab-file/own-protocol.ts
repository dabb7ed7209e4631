/** Makes a user's protocol playable. The command bundles it as `protocol.js`, which imports Lightcone from `api/`. */
import type { ProtocolDefinition } from '../../src/simulator/index.ts';
import { type LabProtocol, labProtocol } from '../lab/model/lab-protocol.ts';
import type { Shelf } from '../lab/model/sharing.ts';
import { LONGEST_MS } from '../lab/model/story.ts';

const DEFAULT_TIMEOUT_MS = 300;

/** Links and the opening follow the protocol's own time scale, so that its time-outs need no change. */
function playable(definition: ProtocolDefinition, path: string): LabProtocol {
  const timeoutMs = Math.min(3000, Math.max(10, Math.round(Number(definition.defaultSettings.timeoutMs) || DEFAULT_TIMEOUT_MS)));
  const protocol = labProtocol(definition, {
    path,
    linkUs: [timeoutMs * 50, timeoutMs * 80],
    usPerPixel: timeoutMs * 2.5,
    hint: definition.subject().describe === undefined ? 'Give defineProtocol a field `describe` to see the state of each node.' : '',
  });
  // An election has had time to end by then.
  const atMs = timeoutMs * 4;
  const operations = protocol
    .operations(1)
    .slice(0, 1)
    .map(({ label: _, ...operation }) => ({ ...operation, atMs, node: 'n1' }));
  const durationMs = Math.min(LONGEST_MS, timeoutMs * 20);
  return { ...protocol, opening: { nodes: 3, durationMs, operations, atMs: atMs + Math.round(timeoutMs / 5), selected: 2 } };
}

export async function ownShelf(path: string): Promise<Shelf> {
  const address = new URL('protocol.js', document.baseURI).href;
  const { default: definition } = (await import(/* @vite-ignore */ address)) as { readonly default: ProtocolDefinition };
  await definition.load?.();
  const protocol = playable(definition, path);
  return { [definition.name]: { title: definition.name, load: async () => ({ default: protocol }) } };
}
