/** The error for a service or a setup that failed: the whole reason with its causes, the end of the log, and the next step. */
import { inspect, types } from 'node:util';
import { type ErrorData, LightconeError } from '../../../../base/core/index.ts';
import type { Advice } from '../../runtime/advice.ts';
import { adviceFor } from '../advice.ts';
import { plainLines, shortenLine } from './process-log.ts';

const MOST_ERROR_LINES = 60;
const MOST_CAUSES = 8;
const MOST_FRAMES = 3;
/** The fields in which drivers, ORMs and validators keep what their message leaves out. */
const DETAIL_FIELDS = ['code', 'detail', 'hint', 'sql', 'query'];
const CAUSE_FIELDS = ['cause', 'errors', 'original', 'originalError', 'driverError'];
const OWN_FRAME =
  /^\s+at (?!.*(node_modules\/|node:|\/simulated-runner\/(run|runtime|databases)\/|\/services\/definition\/(sql-files\/|chunk-))).*:\d+:\d+\)?$/;

const isError = (value: unknown): value is Error => value instanceof Error || types.isNativeError(value);

/** Each error once, with the errors that it wraps behind it. */
function chainOf(reason: unknown, chain: unknown[] = []): readonly unknown[] {
  if (chain.includes(reason) || chain.length > MOST_CAUSES) return chain;
  chain.push(reason);
  if (isError(reason)) for (const cause of CAUSE_FIELDS.flatMap((field) => Reflect.get(reason, field) ?? [])) chainOf(cause, chain);
  return chain;
}

function describeOne(reason: unknown, withName: boolean): readonly string[] {
  if (!isError(reason)) return plainLines(typeof reason === 'string' ? reason : inspect(reason, { depth: 4 }));
  const message = String(reason.message).trim();
  const details = DETAIL_FIELDS.flatMap((field) => {
    const value: unknown = Reflect.get(reason, field);
    return typeof value === 'string' && !message.includes(value) ? [`  ${field}: ${value.replace(/\s+/g, ' ')}`] : [];
  });
  const frames = plainLines(String(reason.stack)).filter((line) => OWN_FRAME.test(line) && !message.includes(line));
  const text = message === '' ? reason.name : withName ? `${reason.name}: ${message}` : message;
  return [...plainLines(text), ...details, ...frames.slice(0, MOST_FRAMES).map((frame) => `  ${frame.trim()}`)];
}

/** An error with its causes and the frames of the project's own code. `withName`: its first line begins with its class. */
export function describeError(reason: unknown, withName = true): readonly string[] {
  // These are no errors of the program, so their stacks say nothing.
  if (isError(reason) && (reason.name === 'process.exit' || reason instanceof LightconeError)) return plainLines(reason.message);
  const lines: string[] = [];
  for (const [i, one] of chainOf(reason).entries()) {
    const [first = '', ...rest] = describeOne(one, withName || i > 0);
    const isRepeated = i > 0 && isError(one) && one.message !== '' && lines.join('\n').includes(one.message);
    lines.push(
      ...(isRepeated ? [] : [i === 0 ? first : `Caused by: ${first}`]),
      ...rest.filter((line) => !/^ {2}(at |\w+: )/.test(line) || !lines.includes(line)),
    );
  }
  const left = lines.length - MOST_ERROR_LINES;
  const half = MOST_ERROR_LINES / 2;
  return (left > 0 ? [...lines.slice(0, half), `(${left} more lines)`, ...lines.slice(-half)] : lines).map(shortenLine);
}

export interface FailureReport {
  /** What failed, such as `shop cannot be started`. */
  readonly subject: string;
  /** Why, in lines. */
  readonly reason: readonly string[];
  readonly log: readonly string[];
  /** The next step, unless the reason or the log shows a common mistake. */
  readonly fallback: string;
  /** The next step, where it is known. */
  readonly nextStep?: string | undefined;
  readonly data?: ErrorData;
}

const COMMON_MISTAKES: readonly (readonly [RegExp, string])[] = [
  [/@prisma\/client did not initialize|Cannot find module '[^']*(\.prisma|generated\/prisma)\//, 'run `npx prisma generate`'],
  [/Cannot find (module|package) '/, "install the project's packages, and build the project if it runs from built files"],
  [/Could not locate the bindings file|NODE_MODULE_VERSION/, 'build its native addons for this Node.js with `npm rebuild`'],
  [/relation ".*" does not exist|Table '.*' doesn't exist|no such table/, 'put the migrations that create that table first in `setup`'],
];

function nextStepFor(lines: readonly string[]): Advice | undefined {
  const mistake = COMMON_MISTAKES.find(([pattern]) => pattern.test(lines.join('\n')));
  return adviceFor(lines.join('\n')) ?? (mistake && { text: mistake[1] });
}

const indented = (lines: readonly string[]): readonly string[] => lines.map((line) => `  ${line}`);

/** An error with the code LC_FILE. Its data has the `log`. */
export function failureError({ subject, reason, log, fallback, nextStep, data }: FailureReport): LightconeError {
  const [first = 'it gave no reason', ...rest] = reason;
  const advice = nextStep === undefined ? (nextStepFor(reason) ?? nextStepFor(log)) : { text: nextStep };
  const next = advice?.text ?? fallback;
  const lines = [
    `${subject}: ${first}`,
    ...indented(rest),
    ...(log.length === 0 ? [] : ['The end of its log:', ...indented(log)]),
    ...(first.includes(next) ? [] : [`Next step: ${next}`]),
  ];
  return new LightconeError('LC_FILE', lines.join('\n'), { ...(advice?.setting && { setting: advice.setting }), ...data, log });
}
