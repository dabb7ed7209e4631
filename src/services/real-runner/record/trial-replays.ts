/** Replays variants of a recording, each from the first state and on new processes, and observes what the services do. */
import { groupBy } from '../../../base/core/index.ts';
import type { Change, Contents } from '../../database-changes/index.ts';
import type { ObservedReplay, RecordedProgram } from '../../recording/index.ts';
import { withoutValues } from '../../wire/index.ts';
import { statementOf } from '../own-tests/writes.ts';
import type { RealProgram } from '../program.ts';
import type { RunOptions } from '../results.ts';
import { ReplayedStates } from '../run/replayed-states.ts';
import { Session } from '../run/session.ts';

/** A generated value differs in each replay, so its presence is a fact of its own. */
function factsOfChange({ store, table, before, after }: Change): readonly string[] {
  const place = `${after === null ? 'delete' : before === null ? 'insert' : 'update'} ${store === 'redis' ? withoutValues(table) : table}`;
  const columns = Object.entries(after ?? before ?? {}).flatMap(([column, value]) => [
    `${place} ${column} = ${JSON.stringify(value)}`,
    `${place} ${column} is ${value === null || value === '' ? 'empty' : 'set'}`,
  ]);
  return [place, table, ...columns];
}

export class TrialReplays {
  readonly #session: Session;

  constructor(program: RealProgram, options: RunOptions) {
    this.#session = new Session({ ...program, client: undefined }, options);
  }

  async #reachFirstState(): Promise<void> {
    const session = this.#session;
    if (session.contents !== null) return session.rewind(true);
    await session.open();
    await session.watchContents();
  }

  /** Rejects with a LightconeError if the program cannot be started. */
  async replay(recorded: RecordedProgram): Promise<ObservedReplay> {
    await this.#reachFirstState();
    const { deployment, outside, waiting, test, contents } = this.#session;
    const states = new ReplayedStates(this.#session, recorded);
    const changes: (readonly Change[])[] = [];
    let failure: string | undefined;
    deployment.tap.beginPhase();
    outside.beginPhase();
    // A later operation may overwrite or delete what an earlier operation has written.
    for (const before of [...recorded.operations.map(({ name }) => name), null]) {
      [failure] = Object.values(await states.replay({ before, without: [] }));
      await waiting.rest();
      changes.push(await (contents as Contents).takeChanges());
      if (failure !== undefined) break;
    }
    const { steps } = deployment.tap.control;
    const effects = [...changes.flat().flatMap(factsOfChange), ...test.mail.mailbox.map(({ to }) => `mail ${to}`)];
    const counted = [...groupBy(effects, (fact) => fact)].map(([fact, { length }]) => `${length} times ${fact}`);
    const written = [...new Set(steps.flatMap(({ writes }) => writes))].sort();
    return {
      failure,
      statuses: [...recorded.progressIn(test.state).statuses.values()],
      facts: new Set([...counted, ...steps.map(statementOf), `writes only ${written}`]),
      statements: steps.map(({ text }) => text).join('\n'),
    };
  }

  close(): Promise<void> {
    return this.#session.close();
  }
}
