/** What a server of a cluster did not know in a failing run: the writes that a read missed, and those that a fail-over lost. */
import type { Explanation } from '../../../verdicts/report/index.ts';
import { oneLine } from '../../wire/index.ts';
import { type AcknowledgedWrite, type Answered, isChange, type StaleRead } from '../databases/replicas/ledger.ts';
import type { Citation } from './cited-operations.ts';
import type { Statement } from './statements.ts';
import type { Actor, Traffic } from './traffic.ts';

type Label = (actor: Actor) => string;

export interface KnowledgeGap {
  readonly kind: 'stale-read' | 'lost-write' | 'old-primary';
  /** The statements that it is about. */
  readonly statements: readonly Statement[];
  /** The server that did not know, and the moment at which that mattered. */
  readonly viewpoint?: Explanation['viewpoint'];
  headline(label: Label): string;
  /** What to say beside statements, which may be more than `statements`. */
  readonly notes: ReadonlyMap<Statement, string>;
}

export interface Events extends Pick<Traffic, 'staleReads' | 'lostWrites' | 'failovers'> {
  /** The beginnings of the faults that the explanation shows. */
  readonly faults: readonly { readonly atUs: number; readonly nodes: readonly string[] }[];
  readonly citation: Citation | null;
}

const MOST_LOST = 4;
const READ_ONLY = /read-only transaction|READONLY/;

const durationInWords = (us: number): string =>
  us < 10_000 ? `${(us / 1000).toFixed(1)} ms` : us < 10_000_000 ? `${Math.round(us / 1000)} ms` : `${Math.round(us / 1e6)} s`;
const nameOf = ({ actor }: Statement, label: Label): string => (actor.request === null ? label(actor) : `request ${label(actor)}`);

/** The statement as its client saw it, if it is not among `taken`. Undefined if `check` sent it. */
function statementOf(
  { server, client, exchange, atUs }: Answered,
  statements: readonly Statement[],
  taken?: ReadonlyMap<Statement, unknown>,
): Statement | undefined {
  return statements.findLast(
    (statement) =>
      statement.atUs <= atUs &&
      statement.exchange.text === exchange.text &&
      statement.connection.peer === server &&
      statement.connection.client.address === client.address &&
      statement.connection.client.port === client.port &&
      taken?.has(statement) !== true,
  );
}

/** The statement that changed something, and not the commit that followed it. */
function changeOf(write: AcknowledgedWrite, statements: readonly Statement[]): Statement | undefined {
  const { exchange } = write.effects.findLast(isChange) ?? write;
  return statementOf({ ...write, exchange }, statements);
}

const relevanceOf = (statement: Statement | undefined, { citation }: Events): number =>
  statement === undefined ? 0 : (citation?.relevanceOf(statement) ?? 0);

function staleReadGap(stale: StaleRead, read: Statement, statements: readonly Statement[], events: Events): KnowledgeGap {
  const { staleReads, failovers, citation } = events;
  const isCited = (statement?: Statement): boolean => citation?.statements.some((each) => each === statement) === true;
  const missed = stale.missed.findLast((each) => isCited(changeOf(each, statements))) ?? (stale.missed.at(-1) as AcknowledgedWrite);
  const write = changeOf(missed, statements);
  // The violation says that its operations have the same key.
  const isCertain = stale.isCertain || (isCited(read) && isCited(write));
  const behind = `${durationInWords(stale.behindUs)} behind`;
  const others = staleReads.filter((other) => other !== stale && other.isCertain).length;
  const more = others === 0 ? '' : ` ${others} other ${others === 1 ? 'read was' : 'reads were'} stale too.`;
  const latest = failovers.findLast(({ from, to, atMs }) => atMs * 1000 <= stale.atUs && [from, to].includes(stale.server));
  const role = latest?.from === stale.server ? 'former primary' : 'replica';
  const notes = new Map([[read, `stale: ${stale.server} was ${behind}`]]);
  if (write !== undefined) notes.set(write, `not yet on ${stale.server} at the read`);
  return {
    kind: 'stale-read',
    statements: write === undefined ? [read] : [write, read],
    viewpoint: { node: stale.server, atUs: stale.atUs },
    headline(label) {
      const which = write === undefined ? oneLine(missed.exchange.text, 80) : `the write of ${nameOf(write, label)}`;
      const doubt = isCertain ? '' : ' The statements do not show whether the rows are the same.';
      const went = `a read of ${nameOf(read, label)} went to the ${role} ${stale.server}, ${behind}`;
      return `${isCertain ? 'The' : 'Possibly a'} stale read: ${went}; ${which} had not reached it.${doubt}${more}`;
    },
    notes,
  };
}

/**
 * If the violation names operations, only a read of their key will do. A certain one comes first, then the one that a fault had put
 * furthest behind, and else the earliest.
 */
function staleReadOf(events: Events, statements: readonly Statement[]): KnowledgeGap | null {
  const candidates = events.staleReads.flatMap((stale) => {
    const read = statementOf(stale, statements);
    const relevance = relevanceOf(read, events);
    if (read === undefined || (events.citation !== null && relevance === 0)) return [];
    const followsFault = events.faults.some(({ atUs, nodes }) => atUs <= stale.atUs && nodes.includes(stale.server));
    return [{ stale, read, relevance, lagUs: followsFault ? stale.behindUs : -1 }];
  });
  const [best] = candidates.sort(
    (a, b) => b.relevance - a.relevance || Number(b.stale.isCertain) - Number(a.stale.isCertain) || b.lagUs - a.lagUs,
  );
  return best === undefined ? null : staleReadGap(best.stale, best.read, statements, events);
}

/** Marks each change of each lost transaction, and its commit. */
function notesOfLost({ lostWrites }: Events, statements: readonly Statement[]): ReadonlyMap<Statement, string> {
  const notes = new Map<Statement, string>();
  for (const { write } of lostWrites)
    for (const exchange of new Set([...write.effects.filter(isChange).map((effect) => effect.exchange), write.exchange])) {
      const statement = statementOf({ ...write, exchange }, statements, notes);
      if (statement !== undefined) notes.set(statement, 'acknowledged, and lost');
    }
  return notes;
}

/** Of the fail-over that lost a write of the violation, or else of the first. */
function lostWritesOf(events: Events, statements: readonly Statement[]): KnowledgeGap | null {
  const ranked = events.lostWrites
    .map((lost) => ({ ...lost, change: changeOf(lost.write, statements) }))
    .map((lost) => ({ ...lost, relevance: relevanceOf(lost.change, events) }))
    .sort((a, b) => b.relevance - a.relevance);
  const failover = ranked[0]?.failover;
  if (failover === undefined) return null;
  const writes = ranked.filter((lost) => lost.failover === failover);
  const { database, from, to, atMs } = failover;
  const noun = database === 'postgres' ? 'commit' : 'write';
  const count = writes.length === 1 ? `1 acknowledged ${noun} was` : `${writes.length} acknowledged ${noun}s were`;
  const late = writes.filter(({ write }) => write.atUs > atMs * 1000).length;
  const which = late < writes.length ? `${late} of them` : late === 1 ? 'it' : 'them';
  const why =
    late === 0 ? `${to} had not received ${writes.length === 1 ? 'it' : 'them'}` : `${from} took ${which} after ${to} was promoted`;
  const central = writes.filter(({ relevance }) => relevance === ranked[0]?.relevance).slice(0, MOST_LOST);
  return {
    kind: 'lost-write',
    statements: central.flatMap(({ change }) => change ?? []),
    viewpoint: { node: to, atUs: atMs * 1000 },
    headline: () =>
      from === to
        ? `The lost write: ${count} lost in a crash of ${from}, before reaching its journal or another member.`
        : `The lost write: ${count} lost in the ${failover.kind === 'switchover' ? 'switchover' : 'failover'} from ${from} to ${to}; ${why}.`,
    notes: notesOfLost(events, statements),
  };
}

function oldPrimaryOf({ failovers }: Events, statements: readonly Statement[]): KnowledgeGap | null {
  for (const refused of statements.filter(({ exchange }) => READ_ONLY.test(exchange.error?.message ?? '')).toReversed()) {
    const failover = failovers.findLast(({ from, atMs }) => from === refused.connection.peer && atMs * 1000 <= refused.doneUs);
    if (failover === undefined) continue;
    const ago = durationInWords(refused.doneUs - failover.atMs * 1000);
    return {
      kind: 'old-primary',
      statements: [refused],
      headline: (label) =>
        `The old primary: a write of ${nameOf(refused, label)} went to ${failover.from}, a read-only replica; ${failover.to} had been the primary for ${ago}.`,
      notes: new Map([[refused, `${failover.from} is no longer the primary`]]),
    };
  }
  return null;
}

const isOfCheck = ({ statements }: KnowledgeGap): boolean => statements.some(({ actor }) => actor.isOfCheck === true);

/**
 * At most one of each kind. `statements` include those that requests of `check` cause. A gap that these meet comes first, and so does
 * one that concerns the operations of the violation.
 */
export function knowledgeGapsOf(events: Events, statements: readonly Statement[]): readonly KnowledgeGap[] {
  const rankOf = (gap: KnowledgeGap): number =>
    Math.max(Number(isOfCheck(gap)), ...gap.statements.map((statement) => relevanceOf(statement, events)));
  return [lostWritesOf, staleReadOf, oldPrimaryOf].flatMap((find) => find(events, statements) ?? []).sort((a, b) => rankOf(b) - rankOf(a));
}
