/** Preloaded into `lightcone recover`. It kills the process once in each step: when the step has acted, and the journal does not say so yet. */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';

const KILLED = 'killed-steps';
const { writeFileSync } = fs;

fs.writeFileSync = (file, data, options) => {
  const step = typeof data === 'string' ? /"type":"done","step":"(.*)"/.exec(data)?.[1] : undefined;
  if (step !== undefined && !fs.readFileSync(KILLED, 'utf8').split('\n').includes(step)) {
    fs.appendFileSync(KILLED, `${step}\n`);
    process.kill(process.pid, 'SIGKILL');
  }
  writeFileSync(file, data, options);
};
syncBuiltinESMExports();
