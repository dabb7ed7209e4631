/** The entry point of the command's thread. */
import { work } from './worker-io.ts';

await work();
