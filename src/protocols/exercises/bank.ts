/** The exercise of an event-sourced bank: its operations, and how pictures show it. */
import { LightconeError } from '../../base/core/index.ts';
import { type Action, defineProtocol } from '../../simulator/index.ts';
import type { MessageLook, NodeState } from '../../verdicts/report/index.ts';
import {
  type Answered,
  accountsOf,
  type BankCommand,
  type BankMessage,
  BankNode,
  type BankSolution,
  type Batch,
  historyOf,
  LOG_NODE,
} from './bank-node.ts';
import { BankRules } from './bank-rules.ts';
import { bankStages } from './bank-stages.ts';
import { type Exercise, requireFunctions } from './exercise.ts';

const takes = { key: 'string', value: 'number' } as const;

/** The key is `#3 ann` or `#3 ann to bob`. The playground gives only the account `x`, whose transfers go to `y`. */
const command = (type: BankCommand['type']): Action => ({
  takes,
  request({ key, value: amount }) {
    const [, id = '', account = '', to = 'y'] = /^(?:(#\d+) )?(.*?)(?: to (.*))?$/.exec(String(key)) ?? [];
    return { id, type, amount, ...(type === 'transfer' ? { from: account, to } : { account }) };
  },
  result: String,
});

function describeLog({ batches, solution }: BankNode): NodeState {
  const history = historyOf(batches);
  const balances = accountsOf(batches).map((name) => `${name} ${solution.balance(history, name, Number.MAX_SAFE_INTEGER)}`);
  const entries = batches.map((batch, i) => ({
    id: String(i),
    text: batch.command.id,
    title: JSON.stringify(batch.events),
    epoch: 1,
    settled: true,
  }));
  return {
    role: 'event log',
    belief: 'keeps the event log',
    epoch: 1,
    value: balances.join(', ') || 'no events',
    entries: entries.slice(-6),
  };
}

function describeMessage(message: BankMessage): MessageLook {
  if (message.type === 'read') return { text: 'read the log', epoch: 1 };
  if (message.type === 'append') return { text: `append ${JSON.stringify(message.events)}`, epoch: 2 };
  if (typeof message.value !== 'boolean') return { text: `the log, of length ${message.value.length}`, epoch: 1, answer: true };
  return { text: message.value ? 'appended' : 'not appended: the log has another length', epoch: 2, answer: true };
}

/** Makes an event-sourced bank gradable by `lightcone simulate`. `npx lightcone init exercise bank` writes a starter. */
export function bankExercise<Event>(solution: BankSolution<Event>): Exercise {
  requireFunctions('bankExercise', solution, ['handle', 'balance']);
  if (solution.handle.constructor.name !== 'GeneratorFunction')
    throw new LightconeError('LC_USAGE', 'bankExercise: `handle` must be a generator: write `*handle(command, log)`', {});
  const protocol = defineProtocol<BankMessage, Batch, Answered>({
    name: 'bank-exercise',
    survives: ['partition', 'delay', 'kill', 'restart', 'pause'],
    model: null,
    create: (id) => new BankNode(id, solution),
    invariants: (_reach, world) => new BankRules(world),
    actions: {
      deposit: command('deposit'),
      withdraw: command('withdraw'),
      transfer: command('transfer'),
      balance: { takes, reads: true, request: ({ key, value }) => ({ type: 'balance', account: key, atMs: value }), result: String },
    },
    describe: (node) => (node instanceof BankNode && node.id === LOG_NODE ? describeLog(node) : { role: 'teller' }),
    describeMessage: (message) => describeMessage(message as BankMessage),
  });
  return { ...protocol, stages: bankStages };
}
