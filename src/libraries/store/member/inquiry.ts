/**
 * Questions on the peer port, from a machine that is no member yet or cannot find its cluster. A connection carries one question
 * and its answer. The side that accepted a connection may ask, too, in place of its hello: it does not know the caller's address.
 */
import { type Reader, schema } from '../../../base/core/index.ts';
import { clearTimeout, setTimeout } from '../../../base/node/real-time.ts';
import { bareProfile, profileSchema, type StoreProfile } from './ancestry.ts';
import { Connection, type FrameHandler, frameKinds } from './connection.ts';
import type { MemberInfo, MemberTls } from './contract.ts';
import { type Connect, connector } from './peer-port.ts';
import { isSameAddress, memberSchema, parsePeerUrl } from './roster.ts';

/** What all founders of a cluster agree on. */
export interface Founding {
  /** In hexadecimal. */
  readonly clusterId: string;
  /** The founders' tickets, in the order of their peer URLs. */
  readonly tickets: readonly string[];
  readonly peerUrls: readonly string[];
  /** The digest of the backup that the cluster starts from, or empty. */
  readonly backup: string;
  /** The least revision of a restored cluster, in decimal. It follows the clock, so for any other cluster it dates the founding. */
  readonly revision: string;
}

/** The store in the folder of a machine, whether its member runs or not. */
export interface FolderReport {
  /** The address that the machine takes for its own. */
  readonly peerUrl: string;
  readonly store: StoreProfile;
  /** The store for which `store` has stopped. */
  readonly stoppedFor: StoreProfile | null;
}

/** A member that asks also tells of its own store, because the other machine may not know its address. */
interface Introduction {
  /** The address that the member meant to reach. */
  readonly to: string;
  readonly folder: FolderReport;
}

type PlainQuestion =
  /** `confirms`: the asker founds a cluster if every answer is `empty`. */
  | { readonly type: 'status'; readonly confirms: boolean }
  | { readonly type: 'remove'; readonly clusterId: string; readonly id: number }
  | { readonly type: 'add'; readonly clusterId: string; readonly peerUrl: string };

/** These fields, and the `folder` of an answer, come last in their frames, where earlier releases ignore them. */
export type Question = PlainQuestion & {
  /** For `status`. */
  readonly introduction?: Introduction;
  /** For `remove`: a learner is then added here, also if the asker dies. An address without a member looks like a deliberate removal. */
  readonly replacementUrl?: string;
};

export interface EmptyAnswer extends Omit<Founding, 'clusterId' | 'tickets'> {
  readonly type: 'empty';
  /** The address that the machine takes for its own. */
  readonly peerUrl: string;
  /** Random, and durable until the folder has a member. It shows that a founder's folder is still the one that was asked. */
  readonly ticket: string;
}

export interface MemberAnswer {
  readonly type: 'member';
  /** The address that the machine takes for its own. `members` may still have an earlier one. */
  readonly peerUrl: string;
  readonly clusterId: string;
  readonly id: number;
  readonly members: readonly MemberInfo[];
  /** A majority has just confirmed that `members` is current. */
  readonly hasQuorum: boolean;
  readonly founding: Founding | null;
}

/** The reason follows the address of the machine in a sentence. */
export type NoAnswer = { readonly type: 'none'; readonly reason: string };
type PlainAnswer = EmptyAnswer | MemberAnswer | NoAnswer;
export type PeerAnswer = PlainAnswer & {
  readonly folder?: FolderReport;
  /** The store of a machine that has answered under another address. It counts only as a successor. */
  readonly misdirectedTo?: StoreProfile | undefined;
};

const { uint, text, bool, list, struct } = schema;
const planFields = { peerUrls: list(text), backup: text, revision: text };
export const foundingSchema = struct<Founding>({ clusterId: text, tickets: list(text), ...planFields });
const questionSchema = schema.union<PlainQuestion>({
  status: struct({ confirms: bool }),
  remove: struct({ clusterId: text, id: uint }),
  add: struct({ clusterId: text, peerUrl: text }),
});
const answerSchema = schema.union<PlainAnswer>({
  empty: struct({ peerUrl: text, ticket: text, ...planFields }),
  member: struct({
    peerUrl: text,
    clusterId: text,
    id: uint,
    members: list(memberSchema),
    hasQuorum: bool,
    founding: schema.optional(foundingSchema),
  }),
  none: struct({ reason: text }),
});
const reportSchema = struct<FolderReport>({ peerUrl: text, store: profileSchema, stoppedFor: schema.optional(profileSchema) });
const introductionSchema = struct<Introduction>({ to: text, folder: reportSchema });

export function readQuestion(body: Reader): Question {
  const question = questionSchema.read(body);
  if (body.at === body.end) return question;
  return question.type === 'remove'
    ? { ...question, replacementUrl: body.text() }
    : { ...question, introduction: introductionSchema.read(body) };
}

function readAnswer(body: Reader): PeerAnswer {
  const answer = answerSchema.read(body);
  return body.at < body.end ? { ...answer, folder: reportSchema.read(body) } : answer;
}

/** The store of the machine that has answered. A member of an earlier release does not tell its ancestry. */
export function profileOf(answer: MemberAnswer): StoreProfile;
export function profileOf(answer: PeerAnswer): StoreProfile | undefined;
export function profileOf(answer: PeerAnswer): StoreProfile | undefined {
  if (answer.folder !== undefined || answer.type !== 'member') return answer.folder?.store;
  const memberUrls = answer.members.map(({ peerUrl }) => peerUrl);
  return { ...bareProfile(answer.clusterId, memberUrls), isServing: answer.hasQuorum };
}

export const STATUS: Question = { type: 'status', confirms: false };
export const noAnswer = (reason: string): NoAnswer => ({ type: 'none', reason });

/** Takes over the frames of `connection`, which the caller ends. It never rejects. */
export function askOn(connection: Connection, question: Question, timeoutMs: number): Promise<PeerAnswer> {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, timeoutMs, noAnswer('does not answer'));
    const { closed } = connection.handler;
    const settle = (answer: PeerAnswer): void => {
      clearTimeout(timer);
      resolve(answer);
    };
    connection.established = true;
    connection.handler = {
      frame: (kind, body) => (kind === frameKinds.answer ? settle(readAnswer(body)) : undefined),
      closed(problem) {
        const cause = (problem as NodeJS.ErrnoException | null)?.code ?? problem?.message;
        settle(noAnswer(cause === undefined ? 'closed the connection' : `cannot be reached (${cause})`));
        closed(problem);
      },
    };
    connection.send(frameKinds.question, (w) => {
      questionSchema.write(w, question);
      if (question.introduction) introductionSchema.write(w, question.introduction);
      if (question.replacementUrl) w.text(question.replacementUrl);
    });
  });
}

const NO_HANDLER: FrameHandler = { frame() {}, closed() {} };

async function askWhoeverAnswers(connect: Connect, peerUrl: string, question: Question, timeoutMs: number): Promise<PeerAnswer> {
  const address = parsePeerUrl(peerUrl);
  if (address === null) return noAnswer('is not a peer URL');
  const connection = new Connection(connect(address), NO_HANDLER);
  const answer = await askOn(connection, question, timeoutMs);
  connection.destroy();
  return answer;
}

/**
 * Only the machine that `peerUrl` names may answer. While DNS is stale, the name can lead to another peer, which would then be
 * counted twice, or to a member of another store.
 */
export async function ask(connect: Connect, peerUrl: string, question: Question, timeoutMs: number): Promise<PeerAnswer> {
  const answer = await askWhoeverAnswers(connect, peerUrl, question, timeoutMs);
  const answeredBy = answer.type === 'none' ? answer.folder?.peerUrl : answer.peerUrl;
  if (answeredBy === undefined || isSameAddress(answeredBy, peerUrl)) return answer;
  const reason = `leads to the machine ${answeredBy} (check DNS, and that all machines write the addresses alike)`;
  return { ...noAnswer(reason), misdirectedTo: answer.folder?.store };
}

/** The status of whatever machine is at `peerUrl` now. */
export async function askPeer(peerUrl: string, tls: MemberTls | undefined, timeoutMs: number): Promise<PeerAnswer> {
  return await askWhoeverAnswers(await connector(tls), peerUrl, STATUS, timeoutMs);
}

export function sendAnswer(connection: Connection, answer: PeerAnswer): void {
  connection.send(frameKinds.answer, (w) => {
    answerSchema.write(w, answer);
    if (answer.folder) reportSchema.write(w, answer.folder);
  });
}
