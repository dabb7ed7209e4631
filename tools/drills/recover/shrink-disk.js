/** Preloaded into `lightcone recover`. It shrinks the file system `disk` once the plan, which checks the free space, is accepted. */
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';

const { writeFileSync } = fs;

fs.writeFileSync = (file, data, options) => {
  writeFileSync(file, data, options);
  if (typeof data === 'string' && data.includes('"type":"plan"'))
    execFileSync('mount', ['-o', `remount,size=${process.env.DISK_KB}k`, 'disk']);
};
syncBuiltinESMExports();
