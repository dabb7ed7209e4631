import { setTimeout as sleep } from 'node:timers/promises';

const RENDER_MS = 1000;

export default async function render({ id }) {
  await sleep(RENDER_MS);
  return `report-${id}.pdf`;
}
