/**
 * The faults behind an incident, as far as they were seen, as a scenario: to repeat it in simulation or with real servers,
 * and to keep it as a regression test. Times in which nothing changed are made short.
 */
import type { Fault, Scenario } from '../../../verdicts/scenario/index.ts';
import type { Observation } from '../polling/observation.ts';
import { hasAnswered, type View } from '../polling/view.ts';

/** So long at most between two changes. */
const CALM_MS = 10_000;
/** Clients work for this long before the first fault, and after the last one. */
const AROUND_MS = 3000;
const RATE = 50;
const MOST_FAULTS = 200;

/** What happened to a server: it stopped, it was out of reach, or it went on leading beside a newer leader. */
type Ill = 'stopped' | 'unreachable' | 'deposed';

interface Spell {
  readonly node: string;
  readonly ill: Ill;
  /** Whether it led when that began. */
  readonly led: boolean;
  readonly fromMs: number;
  toMs: number;
}

const STOPPED = /refuses connections|shutting down|starting up/;

/** Of two leaders of one epoch, the one that is named first. */
function illOf(view: View, views: readonly View[]): Ill | null {
  if (!hasAnswered(view)) return STOPPED.test(view.silence) ? 'stopped' : 'unreachable';
  const leaders = views.filter(hasAnswered).filter(({ role }) => role === 'primary');
  const newest = leaders.reduce((best, leader) => ((leader.epoch ?? 0) >= (best.epoch ?? 0) ? leader : best), view);
  return view.role === 'primary' && newest.instance !== view.instance ? 'deposed' : null;
}

function spellsOf(observations: readonly Observation[]): readonly Spell[] {
  const open = new Map<string, Spell>();
  const leading = new Set<string>();
  const spells: Spell[] = [];
  for (const { atMs, views } of observations)
    for (const view of views) {
      const { node } = view;
      const ill = illOf(view, views);
      const spell = open.get(node);
      if (spell !== undefined) spell.toMs = atMs;
      if (spell !== undefined && spell.ill !== ill) open.delete(node);
      if (ill !== null && spell?.ill !== ill) {
        const begun = { node, ill, led: leading.has(node), fromMs: atMs, toMs: atMs };
        open.set(node, begun);
        spells.push(begun);
      }
      if (hasAnswered(view) && view.role === 'primary') leading.add(node);
      else if (hasAnswered(view)) leading.delete(node);
    }
  return spells.filter(({ fromMs, toMs }) => toMs > fromMs).slice(0, MOST_FAULTS);
}

/** From the time of the incident to that of the scenario. */
function shortened(times: readonly number[]): (ms: number) => number {
  const places = new Map<number, number>();
  let at = AROUND_MS;
  let before: number | null = null;
  for (const ms of [...new Set(times)].sort((a, b) => a - b)) {
    at += before === null ? 0 : Math.min(CALM_MS, ms - before);
    places.set(ms, Math.round(at));
    before = ms;
  }
  return (ms) => places.get(ms) ?? at;
}

/** Creates a scenario from an incident. Returns null if no server stopped, was unreachable, or led at the same time as another. */
export function incidentScenario(observations: readonly Observation[], name: string): Scenario | null {
  const spells = spellsOf(observations);
  if (spells.length === 0) return null;
  const addresses = [...new Set(observations.flatMap(({ views }) => views.map(({ node }) => node)))];
  const nameOf = (node: string): string => `n${addresses.indexOf(node) + 1}`;
  const place = shortened(spells.flatMap(({ fromMs, toMs }) => [fromMs, toMs]));
  const faults = spells.map(({ node, ill, led, fromMs, toMs }): Fault => {
    // The node that leads differs from run to run.
    const target = led ? 'leader' : nameOf(node);
    const when = { atMs: place(fromMs), forMs: Math.max(1, place(toMs) - place(fromMs)) };
    return ill === 'stopped' ? { fault: 'kill', node: target, ...when } : { fault: 'partition', shape: 'isolate', node: target, ...when };
  });
  const endMs = Math.max(...faults.map(({ atMs, forMs = 0 }) => atMs + forMs)) + AROUND_MS;
  return {
    scenario: 1,
    name,
    target: 'raft',
    seed: 1,
    durationMs: endMs,
    faults,
    about: `What lightcone watch saw of ${addresses.map((node) => `${node} (${nameOf(node)})`).join(', ')}, with calm times made short.`,
    nodes: addresses.map((node) => ({ name: nameOf(node) })),
    workload: { kind: 'register', clients: 6, keys: 3, operations: Math.ceil((endMs / 1000) * RATE), ratePerSecond: RATE, timeoutMs: 1000 },
    checks: [{ check: 'linearizability' }, { check: 'split-brain' }],
  };
}
