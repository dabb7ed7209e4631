/** For tests: runs a case of `node:http2` on real Node.js, and in the simulator. */
import { simulateProgram } from '../../search/simulate-program.ts';
import { serving, writeService } from '../scripts.ts';
import { Bench, type Case, type Logs } from './bench.ts';

export const runReally = (body: Case): Promise<Logs> => new Bench().run(body);

/** The case is the scenario, which is a simulated process too. */
export const runSimulated = (body: Case): Promise<Logs> =>
  simulateProgram({ entry: writeService(serving()), nodes: 1, repeat: false }, () => new Bench().run(body));
