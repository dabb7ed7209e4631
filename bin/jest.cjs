/**
 * The entry point `lightcone/jest`. Jest has its own module system and globals, in which no program can be simulated, so this runs
 * `lightcone simulate` in a child process. It is CommonJS and loads no other file of the package, because Jest cannot require ES modules.
 */
const { spawn } = require('node:child_process');
const { join } = require('node:path');

const COMMAND = join(__dirname, 'lightcone.js');
const VERDICTS = { 1: 'Lightcone found a violation', 3: 'Lightcone could not reach a verdict' };

function usageError(message) {
  return Object.assign(new Error(`checkProgramFile: ${message}`), { code: 'LC_USAGE' });
}

function failureOf(file, exitCode, signal, output) {
  const heading = VERDICTS[exitCode] ? `${VERDICTS[exitCode]} in ${file}` : `Lightcone could not simulate ${file}`;
  const ending = signal === null ? `exit code ${exitCode}` : signal;
  return Object.assign(new Error(`${heading} (${ending}).\n\n${output.trimEnd()}`), { exitCode });
}

function simulate(file, options) {
  // With LIGHTCONE_PARENT the child ends when this process does, for example after a timeout of the test.
  const env = { ...process.env, NO_COLOR: '1', LIGHTCONE_PARENT: String(process.pid) };
  const child = spawn(process.execPath, [COMMAND, 'simulate', file, ...options], { env, stdio: ['ignore', 'pipe', 'pipe'] });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (text) => {
      output += text;
    });
  }
  return new Promise((resolve, reject) => {
    child.on('error', reject);
    child.on('close', (exitCode, signal) => resolve({ exitCode, signal, output }));
  });
}

async function checkProgramFile(file, options = []) {
  if (typeof file !== 'string' || file === '') throw usageError('give the path of the file that exports the program');
  if (!Array.isArray(options) || options.some((word) => typeof word !== 'string'))
    throw usageError("the options are those of `lightcone simulate`, as a list of strings such as ['--seeds', '100']");
  // The command takes a name without a folder for a built-in protocol.
  const path = /[\\/]/.test(file) ? file : `./${file}`;
  const { exitCode, signal, output } = await simulate(path, options);
  if (exitCode !== 0) throw failureOf(file, exitCode, signal, output);
  return output;
}

exports.checkProgramFile = checkProgramFile;
