/**
 * News in a group too large for nodes of its own: a round at a time, each member is a few bytes in an array. In each round
 * a member that knows the news tells some others, chosen at random, a limited number of times. From time to time each
 * member exchanges what it knows with one other, so that nobody is missed for good (Demers et al. 1987).
 */
import { checkFields, mix32, type OptionFields } from '../../base/core/index.ts';

export interface Population {
  readonly members: number;
  /** The number of members to which an informed member sends in a round. */
  readonly fanout: number;
  /** The number of rounds in which a member sends. Infinity: it never stops. */
  readonly rounds?: number;
  /** The share of messages that are lost, in millionths. */
  readonly lossPpm?: number;
  /** The number of rounds between two exchanges of a member with one other member. 0: no exchanges. */
  readonly exchangeEvery?: number;
  readonly seed?: number;
}

const POPULATION_FIELDS: OptionFields<Population> = {
  members: 'refuse',
  fanout: 'refuse',
  rounds: 'refuse',
  lossPpm: 'refuse',
  exchangeEvery: 'refuse',
  seed: 'refuse',
};

export interface Spread {
  /** The number of rounds until all members were informed, or none was sending. */
  readonly rounds: number;
  readonly missed: number;
  readonly messages: number;
}

const MOST_ROUNDS = 10_000;
const BITS_A_PPM = 4294.967296;
const UNKNOWING = 65_535;

/** Spreads one piece of news from member 0. `afterRound` gets the number of informed members after each round. */
export function spread(population: Population, afterRound?: (informed: number) => void): Spread {
  checkFields('spread', population, POPULATION_FIELDS);
  const { members, fanout, rounds = MOST_ROUNDS, lossPpm = 0, exchangeEvery = 0, seed = 1 } = population;
  /** The round in which each member heard. */
  const heard = new Uint16Array(members).fill(UNKNOWING);
  const knowing = new Int32Array(members);
  const lost = lossPpm * BITS_A_PPM;
  heard[0] = 0;
  let known = 1;
  let messages = 0;
  let draws = mix32(seed);
  const draw = (): number => {
    draws = (draws + 0x9e3779b9) | 0;
    return mix32(draws);
  };
  /** Member `to` hears it, unless the message is lost. */
  const tell = (to: number, round: number): void => {
    messages++;
    if ((lost > 0 && draw() < lost) || heard[to] !== UNKNOWING) return;
    heard[to] = round;
    knowing[known++] = to;
  };
  const anyone = (): number => Math.floor((draw() * members) / 4_294_967_296);
  for (let round = 1; round <= MOST_ROUNDS; round++) {
    const before = known;
    // Members stand in the order in which they heard: those who are done telling come first.
    let first = 0;
    while (first < before && round - (heard[knowing[first] as number] as number) > rounds) first++;
    for (let i = first; i < before; i++) for (let told = 0; told < fanout; told++) tell(anyone(), round);
    const exchanges = exchangeEvery > 0 && round % exchangeEvery === 0;
    if (exchanges) {
      for (let member = 0; member < members; member++) {
        const other = anyone();
        if (heard[member] === UNKNOWING && (heard[other] as number) < round) tell(member, round);
        else if ((heard[member] as number) < round) tell(other, round);
      }
    }
    afterRound?.(known);
    if (known === members || (first === before && exchangeEvery === 0)) return { rounds: round, missed: members - known, messages };
  }
  return { rounds: MOST_ROUNDS, missed: members - known, messages };
}
