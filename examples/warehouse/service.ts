/**
 * The shop of one region. WAY says how it keeps from selling what is gone:
 * `stale`: it trusts its own copy. `strong`: it asks HOME_SHOP, which has the stock. `reserve`: HOME_SHOP puts an item aside while the
 * customer pays. `escrow`: each shop has items of its own, and asks the other one for half of the rest when they are gone.
 */
import { createServer } from 'node:http';
import { openEventStore } from 'lightcone/events';
import { SoldOut, type StockCommand, type StockEvent, stock } from './stock.ts';

const { PORT, WAY, HOME_SHOP, OTHER, DATA_DIR = '.' } = process.env;
const HOLD_MS = 1000;
const store = openEventStore<StockEvent>(`${DATA_DIR}/stock.db`);

const carryOut = (command: StockCommand, id?: string): Promise<unknown> =>
  store.handle(stock, command, 'stock', id === undefined ? {} : { id });
const left = async (): Promise<number> => (await store.state(stock, { stream: 'stock' })).state.left;
const ask = (shop: string | undefined, path: string): Promise<Response> =>
  fetch(`${shop}${path}`, { method: 'POST', signal: AbortSignal.timeout(500) });

async function look(by: string): Promise<boolean> {
  if (WAY === 'reserve') {
    await carryOut({ do: 'hold', by });
    setTimeout(() => carryOut({ do: 'release', by }), HOLD_MS);
    return true;
  }
  if (WAY === 'escrow' && (await left()) === 0) {
    const more = await ask(OTHER, '/give').catch(() => null);
    if (more?.ok === true) await carryOut({ do: 'add', count: Number(await more.text()) });
  }
  return (await left()) > 0;
}

async function give(): Promise<string> {
  const count = Math.floor((await left()) / 2);
  if (count > 0) await carryOut({ do: 'add', count: -count });
  return String(count);
}

/** Until the other shop has heard it. */
async function tell(by: string): Promise<void> {
  const heard = await ask(OTHER, `/learn/${by}`).catch(() => null);
  if (heard?.ok !== true) setTimeout(tell, 50, by);
}

async function answer(path: string): Promise<string> {
  const [, what, by = ''] = path.split('/');
  if (what === 'add') await carryOut({ do: 'add', count: Number(by) });
  if (what === 'learn') await carryOut({ do: 'learn', by }, by);
  if (what === 'give') return give();
  if (what === 'look' && !(await look(by))) throw new SoldOut();
  if (what === 'buy') await carryOut({ do: 'sell', by });
  if (what === 'buy' && WAY === 'stale') void tell(by);
  return '';
}

createServer(async (request, response) => {
  const path = String(request.url);
  try {
    if (HOME_SHOP === undefined) return response.end(await answer(path));
    const { status } = await ask(HOME_SHOP, path);
    response.statusCode = status;
  } catch (error) {
    response.statusCode = error instanceof SoldOut ? 409 : 503;
  }
  return response.end();
}).listen(Number(PORT));
