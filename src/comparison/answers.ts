/**
 * Judges the answers of a run whose effects are those of a serial run. Many answers of correct services fit no serial order: a
 * reader may see work in progress, and a writer may report a newer balance. So only differences that mislead a client count.
 */
import type { Answer } from '../experiments/index.ts';
import { type Difference, isEmpty } from './effects/difference.ts';
import { type Effects, operationOf, type Trial } from './effects/effects.ts';
import { changedFields, type Fact } from './effects/facts.ts';
import type { Piece } from './effects/noise.ts';
import { expand, fieldOf, isNumber, leavesOf } from './effects/values.ts';

const REMOVAL = /delete|remove|cancel|revoke|leave|log_?-?out|sign_?-?out|^un[a-z]|\/un[a-z]|close|reject|archive|disable|clear/i;
/** Fields that name something which only one client may get. */
const IDENTIFYING_FIELD =
  /(^|_)(id|no|num|number|seq|sequence|serial|position|slot|seat|ticket|code|token|key)$|[a-z](Id|No|Number|Code|Token|Key)$/;
const SHORTEST_SECRET = 4;

const requestLineOf = ({ requests }: Answer): string => requests.at(-1)?.split(' HTTP/', 1)[0] ?? '';
const textsOf = (answer: Answer): readonly string[] => [...leavesOf(expand(answer.body), '').values()].flat();
export const answerOf = ({ outcome }: Trial, id: number): Answer | undefined => outcome.answers.findLast((answer) => answer.id === id);

function changesAmount(effects: Effects, fact: Fact): boolean {
  const before = leavesOf(fact.before, fact.scope);
  return [...leavesOf(fact.value, fact.scope)].some(
    ([path, texts]) =>
      before.has(path) &&
      String(before.get(path)) !== String(texts) &&
      isNumber(texts[0]) &&
      !effects.noise.isNoisy(path) &&
      !/version|__v|rev$|id$|^(is|has)/i.test(fieldOf(path)) &&
      // SQLite and MySQL store flags as 0 and 1.
      !(String(before.get(path)) === '0' && texts[0] === '1' && /(ed|ive|read|done|paid|sent)$/i.test(fieldOf(path))),
  );
}

/** The answer contains something that is no longer stored, or a token of its own. */
function handsOut(answer: Answer, others: readonly Answer[], facts: readonly Fact[]): boolean {
  const gone = facts.flatMap((fact) => {
    const erased =
      fact.kind === 'deleted'
        ? fact.value
        : changedFields(fact).map((name) => (fact.value[name] == null ? (fact.before?.[name] ?? null) : null));
    return [...leavesOf(erased, '').values()].flat();
  });
  const isGiven = (text: string): boolean =>
    text.length >= SHORTEST_SECRET && gone.includes(text) && !answer.requests.join().includes(text);
  const isOwnToken = ([path, [text = '']]: [string, string[]]): boolean =>
    /token|secret|session|key|code|url/i.test(fieldOf(path)) && others.some((other) => other !== answer && !textsOf(other).includes(text));
  return textsOf(answer).some(isGiven) || [...leavesOf(expand(answer.body), '')].some(isOwnToken);
}

/** The answer contains a value that was generated for it and is stored nowhere, such as a signed token. */
function hasNewToken({ noise }: Effects, { experiment, outcome }: Trial, answer: Answer): boolean {
  const known = JSON.stringify([outcome.prefixChanges, outcome.changes, answer.requests]);
  const isNew = ({ kind, text }: Piece): string => (kind === 'token' && !known.includes(text) ? '' : text);
  return [...leavesOf(expand(answer.body), `answer ${operationOf(experiment, answer)}.body`)].some(
    ([path, texts]) =>
      !/request|trace|correlation|etag/i.test(fieldOf(path)) && texts.some((text) => noise.mask(text, path, isNew) !== text),
  );
}

/** `order` has the same effects. If it has refused a call that was acknowledged, that is harmless where several calls asked for the same end state. */
export function isHarmlessRepetition(effects: Effects, trial: Trial, order: Trial): boolean {
  const acknowledged = trial.outcome.answers.filter(({ ok }) => ok);
  const surplus = acknowledged.filter(({ id }) => answerOf(order, id)?.ok !== true).map((answer) => operationOf(trial.experiment, answer));
  if (acknowledged.length <= order.outcome.answers.filter(({ ok }) => ok).length) return false;
  const alike = acknowledged.filter((answer) => surplus.includes(operationOf(trial.experiment, answer)));
  const answers = alike.length > 1 ? alike : acknowledged;
  if (answers.every((answer) => REMOVAL.test(operationOf(trial.experiment, answer)) || REMOVAL.test(requestLineOf(answer)))) return true;
  if (new Set(answers.map(({ requests }) => requests.join())).size > 1) return false;
  const facts = effects.factsOf(trial);
  const hasRecord = facts.some(({ kind }) => kind === 'inserted');
  if (!hasRecord && facts.some((fact) => changesAmount(effects, fact))) return false;
  return !answers.some((answer) => handsOut(answer, answers, facts) || hasNewToken(effects, trial, answer));
}

function differsInAmount({ actual: [own], expected: [serial] }: Difference): boolean {
  const amountsOf = (text = ''): boolean => text.split(',').every(isNumber);
  return [...(own?.leaves ?? [])].some(([path, text]) => {
    const other = serial?.leaves.get(path);
    return (
      other !== text &&
      amountsOf(text) &&
      amountsOf(other) &&
      text.split(',').length === other?.split(',').length &&
      !IDENTIFYING_FIELD.test(fieldOf(path))
    );
  });
}

export interface WrongAnswer {
  readonly id: number;
  /** Between the actual answer and that of `order`. */
  readonly difference: Difference;
  readonly order: Trial;
  /** Present if another call got the same value, which should be unique. */
  readonly sharedPath?: string;
}

/** `orders` are all serial runs that were tried. `readers`: the calls that have no effect. */
export class AnswerJudge {
  readonly #effects: Effects;
  readonly #trial: Trial;
  readonly #orders: readonly Trial[];
  readonly #readers: readonly number[];

  constructor(effects: Effects, trial: Trial, orders: readonly Trial[], readers: readonly number[]) {
    this.#effects = effects;
    this.#trial = trial;
    this.#orders = orders;
    this.#readers = readers;
  }

  find(): WrongAnswer | null {
    for (const { id, ok } of this.#trial.outcome.answers) {
      const wrong = ok ? (this.#sharedIdentifier(id) ?? this.#misleading(id)) : null;
      if (wrong !== null) return wrong;
    }
    return null;
  }

  #ordersWith(...ids: readonly number[]): readonly Trial[] {
    return this.#orders.filter((order) => ids.every((id) => answerOf(order, id)?.ok === true));
  }

  #leaves(trial: Trial, id: number): ReadonlyMap<string, string> {
    return new Map([...leavesOf(expand(answerOf(trial, id)?.body ?? null), '')].map(([path, texts]) => [path, texts.sort().join()]));
  }

  /** Two writers got the same ticket, although they get different ones in every serial order. */
  #sharedIdentifier(id: number): WrongAnswer | null {
    const trial = this.#trial;
    if (this.#readers.includes(id)) return null;
    for (const other of trial.outcome.answers.filter((answer) => answer.ok && answer.id !== id && !this.#readers.includes(answer.id))) {
      const orders = this.#ordersWith(id, other.id);
      const isShared = (run: Trial, path: string): boolean => this.#leaves(run, id).get(path) === this.#leaves(run, other.id).get(path);
      const operation = operationOf(trial.experiment, other);
      const sharedPath = [...this.#leaves(trial, id).keys()].find(
        (path) =>
          IDENTIFYING_FIELD.test(path === '' ? operation : fieldOf(path)) &&
          !this.#effects.exclusions.excludes(operation, operation + path) &&
          isShared(trial, path) &&
          !orders.some((order) => isShared(order, path) || !this.#leaves(order, id).has(path)),
      );
      const [order] = orders;
      if (order !== undefined && sharedPath !== undefined)
        return { id, order, sharedPath, difference: this.#effects.differenceOfAnswers(trial, order, id) };
    }
    return null;
  }

  #misleading(id: number): WrongAnswer | null {
    const trial = this.#trial;
    const compared = this.#ordersWith(id).map((order) => ({ id, order, difference: this.#effects.differenceOfAnswers(trial, order, id) }));
    const [first] = compared;
    if (first === undefined || compared.some(({ difference }) => isEmpty(difference))) return null;
    const { calls, schedule } = trial.experiment;
    const isReader = this.#readers.includes(id);
    // All that overlapped this reader was atomic for it, so it has combined amounts that never existed together.
    const isHeld = schedule.kind === 'overlap' && calls[0]?.id === id && !trial.outcome.wasBlocked;
    if (isReader && isHeld && this.#readers.length < calls.length && compared.every(({ difference }) => differsInAmount(difference)))
      return first;
    const actual = first.difference.actual[0]?.leaves ?? new Map<string, string>();
    const constants = [...(first.difference.expected[0]?.leaves ?? [])].filter(([path, text]) =>
      compared.every(({ difference }) => difference.expected[0]?.leaves.get(path) === text && actual.get(path) !== text),
    );
    const isWrong = ([path, text]: [string, string]): boolean =>
      this.#isOfOtherCall(id, path.slice(first.difference.expected[0]?.fact.scope.length), actual.get(path)) ||
      (isReader && compared.length > 1 && (!actual.has(path) || (isNumber(text) && Number(text) !== 0)));
    return constants.some(isWrong) ? first : null;
  }

  /** The value is the one that another call gets in every serial order. */
  #isOfOtherCall(id: number, field: string, text: string | undefined): boolean {
    if (text === undefined || /^(true|false)$/.test(text)) return false;
    return this.#trial.outcome.answers.some((other) => {
      const orders = other.id === id ? [] : this.#ordersWith(id, other.id);
      const gets = (order: Trial): boolean => {
        const [line] = this.#effects.differenceOfAnswers(order, order, other.id).actual;
        return line?.leaves.get(line.fact.scope + field) === text;
      };
      return orders.length > 1 && orders.every(gets);
    });
  }
}
