/** A worker without `nodes` gets a second instance only if a recording has seen it share a queue. */
import { expect, it } from 'vitest';
import { programIn, writeProject } from './projects.ts';

it.each([
  ['a consumer of a queue', {}, ['jobs'], 2],
  ['a worker in an earlier recording', {}, undefined, 1],
  ['a consumer with `nodes: 1`', { nodes: 1 }, ['jobs'], 1],
  ['a consumer with a scheduler', { command: 'celery -A shop worker -B' }, ['jobs'], 1],
])('%s gets the right number of instances', (_, fields, queueConsumers, count) => {
  const entry = { _lightcone: { queueConsumers }, request: { method: 'POST', url: 'http://localhost/buy' }, response: { status: 200 } };
  const folder = writeProject({ 'program.recording.har': JSON.stringify({ log: { _lightcone: {}, entries: [entry] } }) });
  const services = { web: { command: 'serve' }, jobs: { command: 'work', port: null, ...fields } };
  expect(programIn(folder, { services }).services[1]?.instances).toHaveLength(count);
});
