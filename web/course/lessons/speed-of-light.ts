/** Latency: what a write costs that waits for a replica in another city. All figures come from the planner. */
import { h } from 'preact';
import {
  distanceKm,
  fibreMs,
  latencyOf,
  type PlanInput,
  type Position,
  parsePlan,
  placeOf,
  USUAL_DETOUR,
  usualRoundTripMs,
  vacuumMs,
} from '../../../src/production/plan/index.ts';
import { figure } from '../../shared/format.ts';
import { type Drawing, defineLesson, type Variant } from '../model/lesson.ts';
import { calculation, design, recall } from '../model/question.ts';

export interface City extends Position {
  readonly name: string;
}

export interface Journey {
  readonly from: City;
  readonly to: City;
  /** A nearer replica, if there is one. */
  readonly near?: City;
  /** When the client has its answer. */
  readonly answerMs: number;
}

const regionOf = (name: string): string => name.toLowerCase().replace(' ', '-');
const city = (name: string): City => ({ name, ...(placeOf(regionOf(name)) as Position) });
const [newYork, virginia] = [city('New York'), city('Virginia')];

const ms = (value: number): string => `${Math.round(value)}\u00a0ms`;

/** The median time of a write for a client in New York. */
function writeMs(protocol: NonNullable<PlanInput['protocol']>, cities: readonly City[]): number {
  const nodes = Object.fromEntries(cities.map(({ name }) => [regionOf(name), 1]));
  const plan = parsePlan({ plan: 1, name: 'lesson', protocol, nodes, clients: { 'new-york': 1 } }, 'the lesson', () => '');
  return latencyOf(plan).clients[0]?.median.write ?? Number.NaN;
}

const drawn = (journey: Journey): Drawing => ({
  async load() {
    const { JourneyPicture } = await import('../view/journey.tsx');
    return { default: ({ share }) => h(JourneyPicture, { journey, share }) };
  },
});

function variant(rule: string, journey: Journey, verdict: Variant['verdict']): Variant {
  return { rule, result: ms(journey.answerMs), detail: 'a write', verdict, shows: drawn(journey) };
}

export default defineLesson({
  knobs: { far: { label: 'The replica is in', choices: ['London', 'Frankfurt', 'Tokyo', 'Sydney'] } },
  exercise({ far }) {
    const route = { from: newYork, to: city(far) };
    const km = distanceKm(route.from, route.to);
    const both = writeMs('raft', [newYork, route.to]);
    const majority = writeMs('raft', [newYork, virginia, route.to]);
    const alone = writeMs('eventual', [newYork, route.to]);
    const guesses = [vacuumMs(km), 2 * vacuumMs(km), both, 3 * both];
    return {
      situation: [
        `Your database and its clients are in New York, with a replica in ${far}, ==${figure(km)} km== away. A write is acknowledged when both copies have it.`,
        'Assume that the machines take no time at all.',
      ],
      question: 'How long does a write take?',
      options: guesses.map((guess) => ({ label: `About ${ms(guess)}`, right: Math.abs(guess - both) < 2 })),
      explanation: [
        `Light in a vacuum needs ==${ms(vacuumMs(km))}== one way, and the confirmation must come back. Glass slows light by a third, which makes ==${ms(2 * fibreMs(km))}== there and back. Cables take detours. With the typical factor of ${USUAL_DETOUR}, and 1 ms to reach the database, the planner expects ==${ms(both)}==. The best routes are somewhat faster.`,
        `Writes that depend on each other, such as updates of one locked row, get at most ==${Math.floor(1000 / both)} a second==. Faster machines do not change that.`,
        `But you need not wait for the farthest copy. With a third one in Virginia, a majority answers in ==${ms(majority)}==.`,
      ],
      variants: [
        variant(`Wait for ${far}`, { ...route, answerMs: both }, { verdict: 'pass', text: 'Stored in both cities' }),
        variant(
          'Wait for two of three',
          { ...route, near: virginia, answerMs: majority },
          { verdict: 'pass', text: 'Stored in two cities' },
        ),
        variant('Wait for nobody', { ...route, answerMs: alone }, { verdict: 'unknown', text: 'Lost if New York fails now' }),
      ],
      facts: {
        'the write takes a usual round trip, and 1 ms for the client': Math.abs(both - usualRoundTripMs(km) - 1) < 0.5,
        'the majority waits only for Virginia': Math.abs(majority - usualRoundTripMs(distanceKm(newYork, virginia)) - 1) < 0.5,
        'light is a third slower in glass': Math.abs(vacuumMs(km) / fibreMs(km) - 2 / 3) < 0.03,
        'the write that waits for nobody is acknowledged before light arrives': alone < vacuumMs(km),
      },
    };
  },
  atWork: {
    text: 'Compute what a layout costs before you rent it. Add `roundTrips` when you have measured your own:',
    file: {
      name: 'orders.yaml',
      text: 'plan: 1\nname: orders\nprotocol: raft\nnodes: { new-york: 1, virginia: 1, london: 1 }\nclients: { new-york: 70, london: 30 }\n',
    },
    command: 'npx lightcone plan orders.yaml',
    prints: 'orders: 3 nodes in 3 regions, Raft, led from new-york-1.\nHow long clients wait, in ms',
  },
  questions: [
    recall('floor', {
      prompt: 'What sets the least time in which a Raft leader can commit a write?',
      right: 'The round trip to the farthest member of the nearest majority',
      wrong: [
        'The round trip to the farthest replica',
        'The one-way trip to the nearest replica',
        'The sum of the round trips to all the members of a majority',
      ],
      why: 'The leader asks all at once, and goes on as soon as a majority, itself included, has confirmed.',
    }),
    calculation('fibre', (random) => {
      const km = 1000 * (2 + random.below(15));
      const value = Math.round(2 * fibreMs(km));
      return {
        prompt: `Light travels about 204 km in a millisecond in fibre. How long is a round trip along a cable of ${figure(km)} km?`,
        value,
        unit: 'ms',
        tolerance: Math.max(1, value * 0.04),
        why: `2 × ${figure(km)} / 204. Routers and queues only add to it.`,
      };
    }),
    design('placement', {
      prompt:
        'Your users are in New York. Writes must take under 20 ms, and survive the loss of any one region. Where do three Raft nodes go?',
      right: 'New York, Virginia and London',
      wrong: ['New York, London and Frankfurt', 'Three zones of New York', 'Two in New York, one in Virginia'],
      why: 'New York and Virginia are a near majority, and no region has two of the three votes. After the loss of either one, writes are safe but slow.',
    }),
  ],
});
