/** User names that two primaries give away, and what becomes of a name that both gave away. */
import type { Decider, Event, MergeRules } from 'lightcone/events';

export type Registered = Event<'Registered', { readonly name: string; readonly user: string }>;

/** The owner of each name. */
export interface Register {
  [name: string]: string;
}

type Rules = Decider<Registered['data'], Register, Registered> & MergeRules<Register, Registered>;

/** Names depend on each other: a user who does not get `ann` gets `ann-2`, which may be taken as well. */
const tags = ['names'];

function free(name: string, register: Register): string {
  for (let i = 2; ; i++) if (register[`${name}-${i}`] === undefined) return `${name}-${i}`;
}

/** The primary that was asked later takes the second one's name back. */
export const lastWins: Rules = {
  initial: () => ({}),
  evolve(register, { data }) {
    register[data.name] = data.user;
    return register;
  },
  decide({ name, user }, register) {
    if (register[name] !== undefined) throw new Error(`${name} is taken`);
    return [{ type: 'Registered', data: { name, user }, tags }];
  },
};

/** The first user keeps the name. The other one gets a similar name and a notification. */
export const firstWins: Rules = {
  ...lastWins,
  resolve(event, _missed, register) {
    const { name, user } = event.data;
    return register[name] === undefined ? [event] : [{ ...event, data: { name: free(name, register), user } }];
  },
};
