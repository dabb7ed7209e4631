/** A worker's side of the searches of one program: it proves that it has the same code, and runs seeds and portions. */
import { LightconeError } from '../../../../base/core/index.ts';
import type { DescribedSearch } from '../../../../clusters/suites/index.ts';
import { runWithoutFaults } from '../search.ts';
import type { SearchedProgram } from '../searched-program.ts';
import { faultsOf, runSeedAlone } from '../seeds/seeds.ts';
import { type Description, readDescription, readTask } from './description.ts';
import { describeDifferences, fingerprintOf } from './fingerprint.ts';
import { Portions } from './portions.ts';
import { haveChanged, listProject, type Stamps, stampsOf } from './project-files.ts';
import { sealResult } from './results.ts';

interface JoinedSearch extends Description {
  readonly key: Buffer;
  portions?: Portions;
}

const MOST_SEARCHES = 8;
const OTHER_RUN = 'the definition must not depend on environment variables or on its folder, and its runs must repeat';

export class TaskRunner {
  readonly #simulated: SearchedProgram;
  readonly #file: string;
  readonly #stamps: Stamps;
  /** For each recent search: what is needed to run its tasks, or how this machine differs. */
  readonly #proofs = new Map<string, JoinedSearch | string>();

  /** `file` is the absolute path of the program. `beforeLoading` are the stamps of its project from before it was imported. */
  constructor(simulated: SearchedProgram, file: string, beforeLoading: Stamps) {
    this.#simulated = simulated;
    this.#file = file;
    this.#stamps = new Map([...stampsOf(listProject(file, simulated.program)), ...beforeLoading]);
  }

  /** Whether a file has changed since the program was loaded. Modules are cached, so this process then proves and runs nothing more. */
  isStale({ id, description }: DescribedSearch): boolean {
    const proof = this.#proofs.get(id);
    const { outputs = [] } = (typeof proof === 'object' ? proof : readDescription(description)) ?? {};
    return haveChanged(this.#stamps, stampsOf(listProject(this.#file, this.#simulated.program)), outputs);
  }

  /** Returns how this machine differs from the asking one, or null. */
  async prove(search: DescribedSearch): Promise<string | null> {
    const proof = await this.#proofOf(search);
    return typeof proof === 'string' ? proof : null;
  }

  /** Returns the sealed result. Rejects with LC_CODEC for an unknown task, and with the errors of a run. */
  async run(search: DescribedSearch, name: string): Promise<Uint8Array> {
    const [joined, task] = [await this.#proofOf(search), readTask(name)];
    if (typeof joined === 'string') throw new LightconeError('LC_ENVIRONMENT', joined);
    if (task === null) throw new LightconeError('LC_CODEC', `there is no task ${name}: use the same Lightcone on all machines`, { name });
    const { settings, key } = joined;
    if (task.kind === 'seed') return sealResult(key, name, await runSeedAlone(this.#simulated, settings, task.number));
    const { program } = this.#simulated;
    const { nodes = program.nodes, faults = faultsOf(program), keepGoing, only, strict } = settings;
    joined.portions ??= await Portions.survey(this.#simulated, { nodes, faults, keepGoing, only, strict });
    return sealResult(key, name, await joined.portions.compare(task.number));
  }

  async #proofOf(search: DescribedSearch): Promise<JoinedSearch | string> {
    const proof = this.#proofs.get(search.id) ?? (await this.#join(search));
    this.#proofs.delete(search.id);
    this.#proofs.set(search.id, proof);
    if (this.#proofs.size > MOST_SEARCHES) this.#proofs.delete(this.#proofs.keys().next().value as string);
    return proof;
  }

  async #join({ id, description }: DescribedSearch): Promise<JoinedSearch | string> {
    const asked = readDescription(description);
    if (asked === null) return 'the description of the search cannot be read: use the same Lightcone on all machines';
    const { facts, key } = fingerprintOf(this.#simulated, listProject(this.#file, this.#simulated.program, asked.outputs), id);
    const difference = describeDifferences(facts, asked.facts);
    if (difference !== null) return difference;
    const { hash } = (await runWithoutFaults(this.#simulated, asked.settings)).run;
    if (hash === asked.firstRun) return { ...asked, key };
    return `the run without faults has the hash ${hash} on the worker and ${asked.firstRun} on the asking machine: ${OTHER_RUN}`;
  }
}
