/** A teller of examples/bank as a process of its own: endless transfers. It prints the position of each that was acknowledged. */
import { about, type BankEvent, bank, Refused } from '../../examples/bank/bank.ts';
import { openEventStore } from '../../src/libraries/event-store/index.ts';

const [file = '', ...accounts] = process.argv.slice(2);
const store = openEventStore<BankEvent>(file);
const drawn = (): string => accounts[Math.floor(Math.random() * accounts.length)] as string;

for (;;) {
  const [from, to, amount] = [drawn(), drawn(), 1 + Math.floor(Math.random() * 5000)];
  try {
    const [event] = await store.handle(bank, { do: 'transfer', from, to, amount }, 'bank', { reads: about([from, to]) });
    console.log(event?.position);
  } catch (error) {
    if (!(error instanceof Refused)) throw error;
  }
}
