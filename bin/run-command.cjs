/** Runs the command in a child process for a test. It is CommonJS, because Jest cannot require ES modules. */
const { spawn } = require('node:child_process');
const { join } = require('node:path');

const COMMAND = join(__dirname, 'lightcone.js');
const VERDICTS = { 1: 'Lightcone found a violation', 3: 'Lightcone could not reach a verdict' };

function failureOf([verb, file], exitCode, signal, output) {
  const heading = VERDICTS[exitCode] ? `${VERDICTS[exitCode]} in ${file}` : `Lightcone could not ${verb} ${file}`;
  const ending = signal === null ? `exit code ${exitCode}` : signal;
  return Object.assign(new Error(`${heading} (${ending}).\n\n${output.trimEnd()}`), { exitCode });
}

/** Resolves with the output of a pass, and rejects for any other end. `file` names the definition in the error. */
function runCommand(args, { cwd, file = args[1] }) {
  // With LIGHTCONE_PARENT the child ends when this process does, for example after a timeout of the test.
  const env = { ...process.env, NO_COLOR: '1', LIGHTCONE_PARENT: String(process.pid) };
  const child = spawn(process.execPath, [COMMAND, ...args], { cwd, env, stdio: ['ignore', 'pipe', 'pipe'] });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (text) => {
      output += text;
    });
  }
  return new Promise((resolve, reject) => {
    child.on('error', reject);
    child.on('close', (exitCode, signal) => {
      if (exitCode === 0) resolve(output);
      else reject(failureOf([args[0], file], exitCode, signal, output));
    });
  });
}

exports.runCommand = runCommand;
