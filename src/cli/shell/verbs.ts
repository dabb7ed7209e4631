/** The commands, in the order of the help. Each has its own file, which is loaded only when the command is used. */
import { listed } from './listed.ts';
import type { Verb, VerbEntry } from './verb.ts';

export const verbs: readonly VerbEntry[] = [
  { ...listed.record, load: async () => (await import('../record/record.ts')).recordVerb },
  { ...listed.check, load: async () => (await import('../check/check.ts')).check },
  { ...listed.simulate, load: async () => (await import('../simulate/simulate.ts')).simulateVerb },
  { ...listed.validate, load: async () => (await import('../validate/validate.ts')).validateVerb },
  { ...listed.init, load: async () => (await import('../init/init.ts')).initVerb },
  { ...listed.doctor, load: async () => (await import('../doctor/doctor.ts')).doctorVerb },
  { ...listed.worker, load: async () => (await import('../worker/queue-worker.ts')).workerVerb },
  { ...listed.plan, load: async () => (await import('../plan/plan.ts')).planVerb },
  { ...listed.watch, load: async () => (await import('../watch/watch.ts')).watchVerb },
  { ...listed.recover, load: async () => (await import('../recover/recover.ts')).recoverVerb },
  { ...listed.up, load: async () => (await import('../up/up.ts')).upVerb },
  { ...listed.config, load: async () => (await import('../config/config.ts')).configVerb },
  { ...listed.gossip, load: async () => (await import('../gossip/gossip.ts')).gossipVerb },
  { ...listed.events, load: async () => (await import('../events/events.ts')).eventsVerb },
  { ...listed.lab, load: async () => (await import('../lab/lab.ts')).labVerb },
  { ...listed.demo, load: async () => (await import('../demo/demo.ts')).demoVerb },
];

/** Loads a command with its arguments and options. */
export const loaded = (verb: VerbEntry | Verb): Promise<Verb> => ('load' in verb ? verb.load() : Promise.resolve(verb));
