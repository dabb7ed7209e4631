/** Replays variants of a recording, each from the first state and on new processes, and observes what the services do. */
import { groupBy } from '../../../base/core/index.ts';
import type { Change, Contents } from '../../database-changes/index.ts';
import type { Effect, ObservedReplay, RecordedProgram } from '../../recording/index.ts';
import { hasKeys } from '../../stores/index.ts';
import { withoutValues } from '../../wire/index.ts';
import { statementOf } from '../own-tests/writes.ts';
import { ReplayedStates } from '../run/replayed-states.ts';
import type { Session } from '../run/session.ts';
import { effectOf } from './effect-reader.ts';

/** How long the first effect of a request is waited for, and how often it is looked for. */
const LATE_MS = { longest: 7000, poll: 100 };

/** `pausesMs` is the time for the background work of each request. Rejects with a LightconeError if the program cannot be started. */
export type ReplayAnew = (
  recorded: RecordedProgram,
  pausesMs?: ReadonlyMap<string, number>,
) => Promise<ObservedReplay & { readonly failures: ReadonlyMap<string, string> }>;

/** A generated value differs in each replay, so its presence is a fact of its own. */
function factsOfChange({ store, table, before, after }: Change): readonly string[] {
  const place = `${after === null ? 'delete' : before === null ? 'insert' : 'update'} ${hasKeys(store) ? withoutValues(table) : table}`;
  const columns = Object.entries(after ?? before ?? {}).flatMap(([column, value]) => [
    `${place} ${column} = ${JSON.stringify(value)}`,
    `${place} ${column} is ${value === null || value === '' ? 'empty' : 'set'}`,
  ]);
  return [place, table, ...columns];
}

/** Adds to `changes`. Resolves with false if nothing has happened within `waitMs`, apart from what reading requests do too. */
async function awaitEffect(session: Session, { ambientEffects }: RecordedProgram, changes: Change[], waitMs: number): Promise<boolean> {
  const isAmbient = ({ kind, place }: Effect): boolean => ambientEffects.some((each) => each.kind === kind && each.place === place);
  for (const endMs = performance.now() + waitMs; ; await session.waiting.sleep(LATE_MS.poll)) {
    const taken = await (session.contents as Contents).takeChanges();
    changes.push(...taken);
    const hasEffect = session.outside.calls.length > 0 || !taken.map(effectOf).every(isAmbient);
    if (hasEffect || performance.now() >= endMs) return hasEffect;
  }
}

/** Takes over a session that has recorded. With `repeatsSetup`, a seed may get other ids, as it will in `check`. */
export function replaysIn(session: Session, repeatsSetup: boolean, onStep?: (text: string) => void): ReplayAnew {
  let count = 0;
  return async (recorded, pausesMs) => {
    const { deployment, waiting, test } = session;
    onStep?.('restarting the services');
    await deployment.client?.stop();
    await (count++ === 0 && repeatsSetup ? session.renew() : session.rewind(true));
    onStep?.('sending the requests');
    const [states, failures] = [new ReplayedStates(session, recorded), new Map<string, string>()];
    const changes: Change[] = [];
    let failure: string | undefined;
    if (pausesMs !== undefined) await waiting.learnPolls();
    deployment.tap.beginPhase();
    // A later request may overwrite or delete what an earlier request has written.
    for (const [i, name] of recorded.names.entries()) {
      const operation = recorded.operations.find((each) => each.name === name);
      if (pausesMs !== undefined && failures.size === 0) states.settleMs.set(name, pausesMs.get(name) ?? 0);
      const refusals = await states.replay({ before: recorded.names[i + 1] ?? null, without: [] });
      [failure] = Object.values(refusals);
      for (const refusal of Object.entries(refusals)) failures.set(...refusal);
      await waiting.rest();
      const mustChange = operation?.mustChangeData === true && operation.winners === undefined && !failures.has(name);
      const hasEffect = await awaitEffect(session, recorded, changes, mustChange && failures.size === 0 ? LATE_MS.longest : 0);
      if (mustChange && !hasEffect)
        failures.set(name, `${name} (${operation.request}) no longer replays: it changed no data${operation.failureHint}`);
    }
    const { steps } = deployment.tap.control;
    const effects = [...changes.flatMap(factsOfChange), ...test.mail.mailbox.map(({ to }) => `mail ${to}`)];
    const counted = [...groupBy(effects, (fact) => fact)].map(([fact, { length }]) => `${length} times ${fact}`);
    const written = [...new Set(steps.flatMap(({ writes }) => writes))].sort();
    return {
      failure,
      failures,
      statuses: [...recorded.progressIn(test.state).statuses.values()],
      facts: new Set([...counted, ...steps.map(statementOf), `writes only ${written}`]),
      statements: steps.map(({ text }) => text).join('\n'),
    };
  };
}
