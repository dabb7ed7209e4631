/** A pipeline registers a table and a job, runs the job, and tags the table. */
import { Client, extract } from '../client.ts';

const API = '/api/v1';
const SHOP = `${API}/namespaces/shop`;
const client = new Client();
const table = (...fields: readonly string[]): object => ({
  type: 'DB_TABLE',
  physicalName: 'public.orders',
  sourceName: 'warehouse',
  fields: fields.map((name) => ({ name, type: 'INTEGER' })),
});

await client.send('PUT', SHOP, { json: { ownerName: 'alice' } });
await client.send('PUT', `${API}/sources/warehouse`, { json: { type: 'POSTGRESQL', connectionUrl: 'jdbc:postgresql://db/shop' } });
await client.send('PUT', `${SHOP}/datasets/orders`, { json: table('id') });
await client.send('PUT', `${SHOP}/datasets/orders`, { name: 'addField', json: table('id', 'total') });
await client.send('POST', `${SHOP}/datasets/orders/tags/PII`, { name: 'tagTable', json: {} });
await client.send('PUT', `${SHOP}/jobs/load`, { json: { type: 'BATCH', inputs: [], outputs: [{ namespace: 'shop', name: 'orders' }] } });
const run = extract(await client.send('POST', `${SHOP}/jobs/load/runs`, { json: {} }), /"id":"([\w-]+)"/);
await client.send('POST', `${API}/jobs/runs/${run}/start`, { name: 'startRun', json: {} });
await client.send('POST', `${API}/jobs/runs/${run}/complete`, { name: 'completeRun', json: {} });
await client.send('PUT', SHOP, { name: 'changeOwner', json: { ownerName: 'bob' } });
