/** A service without a database. Each program that uses it meets one of its bugs. */
import assert from 'node:assert/strict';
import { existsSync, writeFileSync } from 'node:fs';
import { serve } from './serve.mjs';

if (process.env.LOCK_FILE !== undefined) {
  const file = `${process.env.DATA_DIR}/${process.env.LOCK_FILE}`;
  if (existsSync(file)) process.exit(1);
  writeFileSync(file, '', { flush: true });
}

let count = 0;
let isBusy = false;

serve({
  add: () => ++count,
  flush() {
    setTimeout(() => {
      throw new Error(`the buffer "orders" of ${count} entries is already closed`);
    }, 10);
  },
  async quote() {
    if (isBusy) throw new Error('busy');
    isBusy = true;
    await fetch('https://rates.example/today', { signal: AbortSignal.timeout(2000) });
    isBusy = false;
  },
  async convert() {
    if (isBusy) process.nextTick(() => assert.fail('two conversions share one buffer'));
    isBusy = true;
    await fetch('https://rates.example/today');
    isBusy = false;
  },
  renew() {
    const [now, next] = [new Date(), new Date()];
    next.setUTCMonth(now.getUTCMonth() + 1);
    if (next.getUTCDate() !== now.getUTCDate()) throw new Error('no such day');
  },
});
