/** The messages and records of the vote. Askers send first, and voters only answer. */
import { type Schema, schema } from '../../base/core/index.ts';
import {
  type Answer,
  answerSchema,
  type Occasion,
  type Question,
  questionSchema,
  type SignedAnswer,
  type Statement,
  signedAnswersSchema,
  type Verdict,
  verdictSchema,
} from './statement.ts';

export type VoteMessage =
  /** Asker to voters: are you ready? */
  | ({ readonly type: 'ask' } & Occasion)
  | ({ readonly type: 'answer'; readonly says: Answer; readonly signature: Statement['signature'] } & Occasion)
  /** Asker to voters: these are the voters' answers. What follows from them? */
  | ({ readonly type: 'show'; readonly answers: readonly SignedAnswer[] } & Occasion)
  | ({ readonly type: 'vote'; readonly says: Verdict; readonly signature: Statement['signature'] } & Occasion)
  /** Voter to asker: the voter will not answer. `code` is the reason. This message proves nothing. */
  | ({ readonly type: 'refuse'; readonly code: string } & Occasion);

export type VoteRecord =
  | { readonly type: 'answered'; readonly question: Question; readonly says: Answer }
  | { readonly type: 'voted'; readonly question: Question; readonly says: Verdict };

const { int, text, value, struct, union } = schema;
const occasion = { question: questionSchema, nonce: text, expiryUs: int } as const;

/** Who is asked when and by whom stands beside the message wherever it is shown. */
function render(message: VoteMessage): string {
  const { type, question } = message;
  const what = `${type} ${question.id}`;
  switch (message.type) {
    case 'ask':
      return what;
    case 'answer':
    case 'vote':
      return `${what}: ${message.says}`;
    case 'show':
      return `${what}: ${message.answers.map(({ voter, says }) => `${voter} ${says}`).join(', ')}`;
    case 'refuse':
      return `${what}: ${message.code}`;
  }
}

const members: Schema<VoteMessage> = union<VoteMessage>({
  ask: struct({ ...occasion }),
  answer: struct({ ...occasion, says: answerSchema, signature: value }),
  show: struct({ ...occasion, answers: signedAnswersSchema }),
  vote: struct({ ...occasion, says: verdictSchema, signature: value }),
  refuse: struct({ ...occasion, code: text }),
});

export const messageSchema: Schema<VoteMessage> = { ...members, render };

export const recordSchema: Schema<VoteRecord> = union<VoteRecord>({
  answered: struct({ question: questionSchema, says: answerSchema }),
  voted: struct({ question: questionSchema, says: verdictSchema }),
});
