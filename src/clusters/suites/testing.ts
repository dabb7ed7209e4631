/** For tests that look into the streams of the queue. */
export { openQueue, type Queue, RESULTS, RUNS, subjectsOf } from './queue/queue-streams.ts';
export { orderSubject } from './queue/searches/search-messages.ts';
