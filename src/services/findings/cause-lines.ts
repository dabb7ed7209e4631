/** The requests of a finding and its cause as text: the statements that conflict, each with its line of source code. */
import { cutTo, wrap } from '../../verdicts/report/index.ts';
import { isKindOfReplay } from '../faults/index.ts';
import { type BlamedStatement, type DescribedFinding, type FindingRequest, headlineOf } from '../race-search/index.ts';

const INDENT = '  ';
const BELOW_STEP = '       ';
/** A line of code keeps this many characters, even after a long path. */
const SHORTEST_CODE = 48;
/** For these kinds of cause, the three steps need no explanatory sentence. */
const PLAIN_KINDS = ['lost update', 'check-then-act', 'check-then-insert'];

const placeOf = ({ source }: BlamedStatement): string | null => source && `${source.file}:${source.line}`;

/** The lines that a fix would change, as `file:line`. */
export const placesOfCause = ({ cause }: DescribedFinding): readonly string[] => [
  ...new Set((cause?.statements ?? []).flatMap((statement) => (statement.role === 'rival' ? [] : (placeOf(statement) ?? [])))),
];

/** Appends the operation's name to the route, unless the path contains it. The rest of the report refers to that name. */
function describeRequest({ operation, route }: FindingRequest): string {
  if (route === null) return operation;
  return route.toLowerCase().split('/').includes(operation.toLowerCase()) ? route : `${route} (${operation})`;
}

/** Whether the finding's requests run one after the other. */
const isSequence = ({ kind }: DescribedFinding): boolean => kind === 'late' || kind === 'event-order' || isKindOfReplay(kind);

/** Such as `Two requests POST /pay overlap`. Null for a finding of a seed. */
export function describeRequests(finding: DescribedFinding): string | null {
  const all = (finding.requests ?? []).filter(({ isEarlier }) => !isEarlier).map(describeRequest);
  const distinct = [...new Set(all)];
  if (finding.kind === 'redelivery') return all[0] ?? null;
  if (isSequence(finding)) return all.join(', then ') || null;
  if (all.length < 2) return all[0] ?? null;
  return distinct.length === 1 ? `${all.length === 2 ? 'Two' : 'Three'} requests ${all[0]} overlap` : `${distinct.join(' and ')} overlap`;
}

/** The requests and their harm. */
export const describeHarm = (finding: DescribedFinding): string => [describeRequests(finding) ?? [], headlineOf(finding)].flat().join(': ');

/** Names the statement's sender: `first request` or `second request` if an operation races with itself, or else the operation. */
export function describeSender(finding: DescribedFinding, { operation, role, isBackground, job }: BlamedStatement): string {
  const { requests = [], cause } = finding;
  if (finding.kind === 'periodic') return 'periodic job';
  if (finding.kind === 'start') return role === 'rival' ? 'second instance' : 'first instance';
  if (isSequence(finding) && finding.kind !== 'late') return job === undefined ? operation : `job ${job}`;
  const own = requests.filter((request) => request.operation === operation);
  const comesFirst = (role === 'rival') === (cause?.statements[0]?.role === 'rival');
  const isFirstOfJob = comesFirst || cause?.kind === 'job before commit';
  if (job !== undefined && isFirstOfJob && (requests.length < 2 || finding.kind === 'late')) return `job ${job}`;
  if (isBackground && requests.length < 2) return isFirstOfJob ? 'background job' : 'another job';
  const isRepeated = own.length > 1 && cause?.statements.every((other) => other.operation === operation);
  const sender = isRepeated ? `${comesFirst ? 'first' : 'second'} request` : (own[0]?.isEarlier && own[0].route) || operation;
  return isBackground ? `job ${job === undefined ? '' : `${job} `}of ${sender}` : sender;
}

/** With `isCompact`, a step has one line: its code with the statement's verb and table, or else the statement. */
export function stepLines(finding: DescribedFinding, width: number, isCompact = false): readonly string[] {
  const statements = finding.cause?.statements ?? [];
  const senders = statements.map((statement) => describeSender(finding, statement));
  const senderWidth = Math.max(0, ...senders.map(({ length }) => length));
  const textOf = ({ text, excerpt = text }: BlamedStatement): string => excerpt;
  return statements.flatMap((statement, i) => {
    const [place, text] = [placeOf(statement), textOf(statement)];
    const head = `${INDENT}${i + 1}. ${senders[i]?.padEnd(senderWidth)}  ${place === null ? '' : `${place}  `}`;
    const atPlace = statements.slice(0, i).filter((other) => placeOf(other) === place);
    const twin = atPlace.find((other) => textOf(other) === text && other.operation === statement.operation);
    if (twin !== undefined) return `${head}the same statement as step ${statements.indexOf(twin) + 1}`;
    const code = atPlace.length === 0 ? (statement.source?.code?.replace(/ {2,}/g, ' ') ?? null) : null;
    if (code === null && head.length + text.length <= width) return head + text;
    const withHead = (rest: string, end = ''): string =>
      head + cutTo(rest, Math.max(SHORTEST_CODE, width - head.length - end.length)) + end;
    const verb = /^(?:[\w-]+\.)*(\w*)/.exec(text)?.[1];
    if (isCompact) return code === null ? withHead(text) : withHead(code, `  (${verb} ${statement.table ?? 'data'})`);
    return [code === null ? head.trimEnd() : withHead(code), ...wrap(BELOW_STEP, text, BELOW_STEP + INDENT, width)];
  });
}

/** Whether the kind and the steps tell the whole cause. */
export const hasPlainCause = ({ cause }: DescribedFinding): boolean =>
  cause?.statements.length === 3 && PLAIN_KINDS.includes(cause.kind) && !cause.explanation.includes('. ');

/** Empty if the cause is not known. */
export const causeSentence = ({ cause }: DescribedFinding, width: number): readonly string[] =>
  cause === undefined ? [] : wrap(INDENT, `Cause: ${cause.kind}. ${cause.explanation}`, INDENT + INDENT, width);

export const causeLines = (finding: DescribedFinding, width: number): readonly string[] => [
  ...causeSentence(finding, width),
  ...stepLines(finding, width),
];
