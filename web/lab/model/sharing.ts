/**
 * Scenes in links and files. Both come from strangers, so a scene must fit a schema that allows only what the playground itself
 * can make, within limits that keep its run short.
 */
import { LightconeError } from '../../../src/base/core/index.ts';
import { messageFaultsSchema } from '../../../src/simulator/index.ts';
import { type JsonSchema, show, Validator } from '../../../src/verdicts/scenario/index.ts';
import { treasons } from './gestures.ts';
import type { LabProtocol } from './lab-protocol.ts';
import { LONGEST_MS, nodeName, openingOf, runStory, type Scene, type StoryRun } from './story.ts';

export const MOST_LINK_CHARACTERS = 100_000;
export const MOST_FILE_BYTES = 1_000_000;
const PREFIX = 'run=';

/** Loads each protocol of a lab, by the name of its definition. */
export type Shelf = { readonly [name: string]: Shelved };

export interface Shelved {
  readonly title: string;
  /** The heading under which the menu lists it. */
  readonly group?: string;
  load(): Promise<{ readonly default: LabProtocol }>;
}

export interface OpenScene {
  readonly protocol: LabProtocol;
  readonly scene: Scene;
  readonly run: StoryRun;
}

function refuse(sentence: string): never {
  throw new LightconeError('LC_SCENARIO', sentence, {});
}

const object = (properties: { readonly [name: string]: JsonSchema }, optional: readonly string[] = []): JsonSchema => ({
  type: 'object',
  properties,
  required: Object.keys(properties).filter((name) => !optional.includes(name)),
});

const whole = (minimum: number, maximum: number): JsonSchema => ({ type: 'integer', minimum, maximum });

function sceneSchema({ definition, sizes, controls }: LabProtocol, nodes: number): JsonSchema {
  const node: JsonSchema = { enum: Array.from({ length: nodes }, (_, i) => nodeName(i + 1)) };
  const one: JsonSchema = { type: 'array', items: node, minItems: 1, maxItems: 1 };
  const fault = (kind: string, more: { readonly [name: string]: JsonSchema }): JsonSchema =>
    object({ fault: { const: kind }, ...more, atMs: whole(0, LONGEST_MS), forMs: whole(1, LONGEST_MS) }, ['forMs']);
  const faults = [
    fault('partition', { shape: { const: 'one-way' }, from: one, to: one }),
    ...['kill', 'pause', 'restart'].map((kind) => fault(kind, { node })),
    fault('adversary', { node, behaviour: { enum: Object.keys(treasons) } }),
  ];
  const argument: JsonSchema = {
    oneOf: [whole(0, 999_999), { type: 'string', pattern: '^.{1,40}$', description: 'a text of 1 to 40 characters' }],
  };
  const operation = object({ atMs: whole(0, LONGEST_MS), node, f: { type: 'string' }, key: argument, value: argument }, ['key', 'value']);
  const settings = Object.fromEntries(controls.map(({ setting, choices }) => [setting, { enum: choices }]));
  const story = {
    protocol: { const: definition.name },
    nodes: { enum: sizes },
    mutant: { type: 'string' },
    seed: whole(0, Number.MAX_SAFE_INTEGER),
    durationMs: whole(1, LONGEST_MS),
    settings: object(settings, Object.keys(settings)),
    faults: { type: 'array', maxItems: 1000, items: { oneOf: faults } },
    operations: { type: 'array', maxItems: 300, items: operation },
    messageFaults: messageFaultsSchema,
  } as const;
  return object({ story: object(story, ['mutant']), atUs: whole(0, LONGEST_MS * 1000), selected: whole(1, nodes) });
}

async function load(shelf: Shelf, name: unknown, source: string): Promise<LabProtocol> {
  const entry = typeof name === 'string' && Object.hasOwn(shelf, name) ? shelf[name] : undefined;
  if (entry === undefined) refuse(`${source} names the protocol ${show(name)}; the lab has ${Object.keys(shelf).join(', ')}`);
  return (await entry.load()).default;
}

async function openScene(shelf: Shelf, value: unknown, source: string): Promise<OpenScene> {
  const { story } = (value ?? {}) as { readonly story?: { readonly protocol?: unknown; readonly nodes?: unknown } | null };
  const protocol = await load(shelf, story?.protocol, source);
  const nodes = protocol.sizes.find((size) => size === story?.nodes) ?? Math.max(...protocol.sizes);
  new Validator(source, 'LC_SCENARIO', 'the run').check(sceneSchema(protocol, nodes), value, '');
  const scene = value as Scene;
  return { protocol, scene, run: runStory(protocol, scene.story) };
}

/** The part of a link after `#`. */
export function fragmentOf(scene: Scene): string {
  const bytes = new TextEncoder().encode(JSON.stringify(scene));
  return (
    PREFIX +
    btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''))
      .replaceAll('+', '-')
      .replaceAll('/', '_')
      .replaceAll('=', '')
  );
}

/**
 * Opens a shared run, the opening of the protocol of that name, or for an empty fragment that of the first protocol.
 * @throws LC_SCENARIO or LC_USAGE with a sentence for the user
 */
export async function openFragment(shelf: Shelf, fragment: string): Promise<OpenScene> {
  if (fragment.length > MOST_LINK_CHARACTERS) refuse(`the link has ${fragment.length} characters, and the most is ${MOST_LINK_CHARACTERS}`);
  if (!fragment.startsWith(PREFIX)) {
    const protocol = await load(shelf, fragment || Object.keys(shelf)[0], 'the link');
    const scene = openingOf(protocol);
    return { protocol, scene, run: runStory(protocol, scene.story) };
  }
  let value: unknown;
  try {
    const binary = atob(fragment.slice(PREFIX.length).replaceAll('-', '+').replaceAll('_', '/'));
    value = JSON.parse(new TextDecoder().decode(Uint8Array.from(binary, (character) => character.charCodeAt(0))));
  } catch {
    refuse('the link is damaged or was cut short: ask for the whole link');
  }
  return openScene(shelf, value, 'the link');
}

/**
 * Opens a file that the playground exported.
 * @throws LC_SCENARIO or LC_USAGE with a sentence for the user
 */
export async function openFile(shelf: Shelf, file: Pick<File, 'name' | 'size' | 'text'>): Promise<OpenScene> {
  const source = show(file.name);
  if (file.size > MOST_FILE_BYTES) refuse(`${source} has ${file.size} bytes, and the most is ${MOST_FILE_BYTES}`);
  let value: { readonly lab?: unknown } | null;
  try {
    value = JSON.parse(await file.text());
  } catch {
    refuse(`${source} is not JSON: choose a file that Export wrote`);
  }
  if (value?.lab === undefined) refuse(`${source} has no field \`lab\`: choose a file that Export wrote`);
  return openScene(shelf, value.lab, source);
}
