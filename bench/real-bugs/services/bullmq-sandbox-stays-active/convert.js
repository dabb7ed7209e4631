import { setTimeout as sleep } from 'node:timers/promises';

export default async function convert(job) {
  await sleep(job.data.workMs);
  return `video-${job.id}.mp4`;
}
