/** What real processes provide for an experiment in which two instances start together. */
import { LightconeError } from '../../../base/core/index.ts';
import type { Stage } from '../../experiments/index.ts';
import { complaintIn } from './output.ts';
import type { Session } from './session.ts';

export class ExperimentStarts implements NonNullable<Stage['starts']> {
  readonly #session: Session;

  constructor(session: Session) {
    this.#session = session;
  }

  clear(): Promise<void> {
    return this.#session.returnToSetup();
  }

  async start(instance: number): Promise<string | null> {
    const { deployment } = this.#session;
    try {
      await deployment.start(deployment.fronts.slice(instance, instance + 1));
      return null;
    } catch (error) {
      if (!(error instanceof LightconeError) || error.data.node === undefined) throw error;
      const [problem = '', ...printed] = error.message.split('\n');
      return complaintIn(printed.map((line) => line.trim())) || problem.replace(/^.*?: |; [^;]*$/g, '');
    }
  }

  async countRows(): Promise<{ readonly [table: string]: number }> {
    const counts = await Promise.all(Array.from(this.#session.deployment.servers.values(), (server) => server.countRows?.()));
    await this.#session.watchContents();
    return Object.assign({}, ...counts);
  }
}
