/** Checks a race on made rows. The stale read may be only an early exit, before a second guard that the made rows have not used up. */
import { MOST_CHANGES, moveOn } from '../../database-changes/index.ts';
import { MOST_CALLS, type OperationCall, type Work } from '../../experiments/index.ts';
import { withoutValues } from '../../wire/index.ts';
import type { Trial } from '../effects/effects.ts';
import { isSession } from '../effects/leftovers.ts';
import type { Objection } from '../judge/judge.ts';
import { solosOf } from '../judge/serial-orders.ts';
import { writesIn } from './made-rows.ts';
import type { Survey } from './survey.ts';

/** A race on made rows is confirmed with real calls only if reaching the limit costs no more than this. */
const MOST_REAL = { steps: 6000, waitMs: 60_000 };

/** The table or key that real calls would use up and the made rows have not, such as a pool or a second counter. */
function* findUnmoved({ knowledge }: Survey, trial: Trial, { extrapolation }: OperationCall): Work<string | undefined> {
  const differences = (yield* solosOf(knowledge, trial.experiment)).map((solo) => knowledge.effects.differenceOf(trial, solo));
  const tables = extrapolation?.tables.map(({ table }) => withoutValues(table)) ?? [];
  return differences[0]?.extra.find(({ fact, text }) => {
    const alone = differences.flatMap(({ expected }) => expected.filter((line) => line.fact.scope === fact.scope));
    if (fact.kind === 'inserted' || fact.kind === 'called' || isSession(fact) || alone.some((line) => line.text === text)) return false;
    const hasCounter = JSON.stringify(moveOn(fact.before, fact.value, 1)) !== JSON.stringify(fact.value);
    const isSameRow = differences.every(({ missing }) => missing.some((line) => line.fact.scope === fact.scope));
    return !(hasCounter && isSameRow && tables.includes(withoutValues(fact.title)));
  })?.fact.place;
}

/** Whether real calls would give the objection too. `onDoubt` gets the reason if that stays open. */
export function* holdsForRealCalls(survey: Survey, { trial, order }: Objection, onDoubt: (why: string) => void): Work<boolean> {
  const [{ prefix }, { steps, changes }] = [trial.experiment, trial.outcome];
  const made = prefix.find((call) => call.extrapolation);
  if (made?.extrapolation === undefined) return true;
  const [{ operation, variant, settleMs }, { times, undoesCall }] = [made, made.extrapolation];
  const isCostly = times > Math.min(MOST_REAL.steps / steps.length, MOST_REAL.waitMs / settleMs, MOST_CHANGES / 2 / changes.length);
  const doubt = (why: string): void =>
    onDoubt(`which came only with rows that Lightcone added to reach a limit, ${why}: lower the limit to 1 in \`setup\` or \`env\``);
  const unmoved = undoesCall || isCostly ? yield* findUnmoved(survey, trial, made) : undefined;
  if (unmoved !== undefined) doubt(`while real calls would also use up ${unmoved}`);
  if (unmoved !== undefined || isCostly) return unmoved === undefined;
  const ids = Array.from({ length: times - Number(undoesCall) }, (_, i) => MOST_CALLS + prefix.length + 1 + i);
  // A call that is taken back still uses up what is outside the rows, such as a sequence.
  const undone = { ...made, extrapolation: { times: 0, tables: [], undoesCall } };
  const further = ids.map((id) => (undoesCall ? { ...undone, id } : survey.callOf({ operation, variant: variant * id }, id)));
  const calls = [...further, undoesCall ? made : survey.callOf({ operation, variant }, made.id)];
  const real = yield* survey.runUnlessKnown({ ...trial.experiment, prefix: prefix.flatMap((call) => (call === made ? calls : call)) });
  const resultOf = (run: Trial): string => `${run.outcome.answers.map(({ ok }) => ok).sort()} ${writesIn(survey, run)}`;
  if (resultOf(real) === resultOf(trial)) return true;
  const isRefuted = resultOf(real) === resultOf(order) && real.outcome.prefixAnswers.every(({ ok }) => ok);
  if (!isRefuted) doubt(`and not after ${times} real calls`);
  return false;
}
