/** The entry point of a thread that runs seeds of a protocol. */
import { useNativeHash } from '../../libraries/crypto/index.ts';
import { type ProtocolDefinition, runSeed, type SwarmOptions } from '../../simulator/index.ts';
import { defaultExportOf, isModule } from '../shell/user-module.ts';
import { serveSeeds } from './seed-threads.ts';

/** What a thread needs to make the same runs. */
export interface ProtocolThreadData {
  /** The name of the protocol, or its file. */
  readonly called: string;
  readonly blackBox: boolean;
  readonly options: SwarmOptions & { readonly mutant?: string };
}

await serveSeeds(async ({ called, blackBox, options }: ProtocolThreadData) => {
  useNativeHash();
  const protocol = isModule(called)
    ? ((await defaultExportOf(called)) as ProtocolDefinition)
    : (await import('./protocols.ts')).protocolNamed(called);
  await protocol.load?.();
  const campaign = { ...options, subject: protocol.subject(options.mutant, blackBox) };
  return (seed) => runSeed(campaign, seed).results;
});
