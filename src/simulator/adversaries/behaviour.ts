/**
 * The behaviours of a Byzantine server, as text in schedules. Behaviours are joined by `+`, and each may have limits:
 * `equivocate(to=n2|n3)+withhold(types=commit;epochs=2-4)`. Because the text is data, it replays exactly, and shrinking
 * can remove behaviours, receivers and epochs. docs/reference/byzantine-nodes.md describes each behaviour.
 */
import { LightconeError } from '../../base/core/index.ts';

export const behaviourMeanings = {
  silent: 'sends nothing at all',
  drop: 'leaves a third of its messages unsent',
  withhold: 'sends nothing to some receivers, or nothing of some types',
  delay: 'sends a third of its messages late',
  duplicate: 'sends a third of its messages twice',
  replay: 'sends its own earlier messages, and those of other nodes, again',
  mutate: 'changes one field of a third of its messages, signed anew or not',
  equivocate: 'tells some receivers another version of the same message, validly signed',
  'half-proof': 'makes authenticators that some receivers can check and others cannot (Clement et al. 2009)',
  'split-send': 'in some epochs tells some receivers nothing, or a changed message (ByzzFuzz, Winter et al. 2023)',
  forge: 'speaks in the names of others, with signatures that it cannot make: none may be believed',
  'target-leader': 'delays all links of the current or the next leader',
  amnesia: 'restarts again and again with the disk that it had when the fault began',
  twins: 'two copies of it run under one identity, and each hears and is heard by one side (Bano et al. 2020)',
  collude: 'shares its plan with the other colluding nodes, so all send a receiver the same version',
} as const;

export type BehaviourName = keyof typeof behaviourMeanings;

export const behaviours = Object.keys(behaviourMeanings) as readonly BehaviourName[];

/** One behaviour and its limits. Null: no limit. */
export interface Behaviour {
  readonly name: BehaviourName;
  /**
   * The receivers: names of nodes, or `leader` and `next` for the leader of the newest epoch and the leader of the one
   * after it.
   */
  readonly to: readonly string[] | null;
  /** The types of the messages (their field `type`). */
  readonly types: readonly string[] | null;
  /** The epochs of the Byzantine server, as pairs of first and last. */
  readonly epochs: readonly (readonly [number, number])[] | null;
  /**
   * The duration, for behaviours that have one: the delay, or the time between two restarts or between two separations
   * of twins.
   */
  readonly ms: number | null;
}

const keys = ['to', 'types', 'epochs', 'ms'] as const;
const MOST_MS = 1_000_000;

/** Sentences begin with `behaviour`, in whose place may stand where it was found. */
function refuse(sentence: string, value: string): never {
  throw new LightconeError('LC_SCENARIO', sentence, { value });
}

function epochsOf(text: string): [number, number] {
  const [, first = '', last = first] = /^(\d{1,9})(?:-(\d{1,9}))?$/.exec(text) ?? [];
  if (first === '' || Number(last) < Number(first))
    refuse(`behaviour has epochs such as 3, or ranges of them such as 2-5, not "${text}"`, text);
  return [Number(first), Number(last)];
}

function parseOne(text: string): Behaviour {
  const [, name = text, limits] = /^([^()]*)(?:\(([^()]*)\))?$/.exec(text) ?? [];
  const known = behaviours.find((behaviour) => behaviour === name);
  if (known === undefined) refuse(`behaviour must be one of ${behaviours.join(', ')}, joined by +, not ${JSON.stringify(name)}`, name);
  const given = new Map<string, string[]>();
  for (const limit of limits?.split(';') ?? []) {
    const [key = '', value = ''] = limit.split('=', 2);
    if (!keys.some((each) => each === key) || given.has(key))
      refuse(`behaviour ${name} may be limited by ${keys.map((each) => `${each}=...`).join('; ')}, each once, not by "${limit}"`, limit);
    const values = value.split('|');
    if (values.some((each) => each === ''))
      refuse(`behaviour ${name} must have ${key} name something, as in ${key}=a|b, not "${limit}"`, limit);
    given.set(key, values);
  }
  const times = given.get('ms');
  const ms = times === undefined ? null : times.length === 1 && /^\d+$/.test(times[0] as string) ? Number(times[0]) : -1;
  if (ms !== null && (ms < 1 || ms > MOST_MS))
    refuse(`behaviour ${name} must have an ms that is a whole number from 1 to ${MOST_MS}, not "${times?.join('|')}"`, String(times));
  return {
    name: known,
    to: given.get('to') ?? null,
    types: given.get('types') ?? null,
    epochs: given.get('epochs')?.map(epochsOf) ?? null,
    ms,
  };
}

/**
 * Reads the text of behaviours.
 * @throws LC_SCENARIO that names the problem
 */
export const parseBehaviours = (text: string): readonly Behaviour[] => text.split('+').map(parseOne);

/**
 * Reads the text of behaviours and checks it. Receivers must be servers of this group, and types must be in the
 * protocol's `messageTypes` (absent: types are not checked).
 * @throws LC_SCENARIO that names the problem
 */
export function checkedBehaviours(text: string, servers: readonly string[], messageTypes?: readonly string[]): readonly Behaviour[] {
  const parsed = parseBehaviours(text);
  for (const { name, to, types } of parsed) {
    const unknown = messageTypes === undefined ? undefined : types?.find((type) => !messageTypes.includes(type));
    if (unknown !== undefined) refuse(`behaviour ${name} must have types among ${messageTypes?.join(', ')}, not "${unknown}"`, unknown);
    const stranger = to?.find((receiver) => !servers.includes(receiver) && receiver !== 'leader' && receiver !== 'next');
    if (stranger !== undefined)
      refuse(`behaviour ${name} must have receivers among ${servers.join(', ')}, leader, next, not "${stranger}"`, stranger);
  }
  return parsed;
}

/** Returns the same behaviours with other names for the nodes. */
export const renamedReceivers = (text: string, names: ReadonlyMap<string, string>): string =>
  behaviourText(parseBehaviours(text).map((each) => ({ ...each, to: each.to?.map((name) => names.get(name) ?? name) ?? null })));

function showOne({ name, to, types, epochs, ms }: Behaviour): string {
  const limits = [
    ...(to === null ? [] : [`to=${to.join('|')}`]),
    ...(types === null ? [] : [`types=${types.join('|')}`]),
    ...(epochs === null ? [] : [`epochs=${epochs.map(([a, b]) => (a === b ? a : `${a}-${b}`)).join('|')}`]),
    ...(ms === null ? [] : [`ms=${ms}`]),
  ];
  return limits.length === 0 ? name : `${name}(${limits.join(';')})`;
}

/** Returns the text that `parseBehaviours` reads. */
export const behaviourText = (parsed: readonly Behaviour[]): string => parsed.map(showOne).join('+');

const without = <T>(items: readonly T[], at: number): readonly T[] => items.filter((_, i) => i !== at);

/** For shrinking: the same text with one behaviour less, or with one receiver, type or range of epochs less in one behaviour. */
export function simplerBehaviours(text: string): readonly string[] {
  const parsed = parseBehaviours(text);
  const fewer = parsed.length < 2 ? [] : parsed.map((_, i) => without(parsed, i));
  const narrower = parsed.flatMap((behaviour, i) =>
    narrowed(behaviour).map((each) => parsed.map((other, at) => (at === i ? each : other))),
  );
  return [...fewer, ...narrower].map(behaviourText);
}

function narrowed(behaviour: Behaviour): Behaviour[] {
  const { to, types, epochs } = behaviour;
  const many = <T>(items: readonly T[] | null): readonly number[] => (items === null || items.length < 2 ? [] : items.map((_, i) => i));
  return [
    ...many(to).map((i) => ({ ...behaviour, to: without(to ?? [], i) })),
    ...many(types).map((i) => ({ ...behaviour, types: without(types ?? [], i) })),
    ...many(epochs).map((i) => ({ ...behaviour, epochs: without(epochs ?? [], i) })),
  ];
}
