/** A bank in one file. Run: node tools/run.js examples/bank/main.ts open ann */
import { parseArgs } from 'node:util';
import { openEventStore, parseTime } from 'lightcone/events';
import { about, accountsOf, type BankEvent, bank, find, money, Refused } from './bank.ts';
import { commandOf, usage } from './commands.ts';

const more = 'balance ACCOUNT [--at 2026-12-22T12:00] | history ACCOUNT | total        all: --file bank.db';

function moment(at: string | undefined): { readonly until?: Date } {
  if (at === undefined) return {};
  const until = new Date(parseTime(at, 'local'));
  if (Number.isNaN(until.getTime())) throw new Refused(`a moment looks like 2026-12-22T12:00, not ${at}`);
  return { until };
}

async function run(): Promise<void> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { file: { type: 'string', default: 'bank.db' }, at: { type: 'string' } },
  });
  const [verb, ...words] = positionals;
  const [account] = words;
  if (verb === undefined) throw new Refused(`${usage}\n${more}`);
  const store = openEventStore<BankEvent>(values.file);
  try {
    if (verb === 'balance' && account !== undefined) {
      const { state } = await store.state(bank, about([account]), moment(values.at));
      const balance = find(state, account);
      console.log(balance === undefined ? `there was no account ${account}` : money(balance));
    } else if (verb === 'history' && account !== undefined) {
      for await (const { time, type, data } of store.read(about([account])))
        console.log(new Date(time).toISOString(), type, JSON.stringify(data));
    } else if (verb === 'total') {
      const { state } = await store.state(bank, {}, moment(values.at));
      console.log(money(Object.values(state).reduce((sum, balance) => sum + balance, 0)));
    } else {
      const command = commandOf(verb, words);
      const accounts = accountsOf(command);
      await store.handle(bank, command, 'bank', { reads: about(accounts) });
      const { state } = await store.state(bank, about(accounts));
      console.log(accounts.map((name) => `${name} ${money(state[name] ?? 0)}`).join(', '));
    }
  } finally {
    await store.close();
  }
}

run().catch((error: unknown) => {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 1;
});
