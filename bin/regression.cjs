/** The entry point `lightcone/regression`, for the tests that `--write-test` writes. Every test runner can load CommonJS. */
const { dirname, resolve } = require('node:path');
const { fileURLToPath } = require('node:url');
const { runCommand } = require('./run-command.cjs');

function usageError(message) {
  return Object.assign(new Error(`expectPass: ${message}`), { code: 'LC_USAGE' });
}

async function expectPass(args, { testFile, cwd } = {}) {
  if (!Array.isArray(args) || !['simulate', 'check'].includes(args[0]))
    throw usageError("give the arguments of `simulate` or `check` as a list, such as ['check', './program.mjs']");
  if (typeof testFile !== 'string' || typeof cwd !== 'string')
    throw usageError("say where the command runs, such as { testFile: import.meta.url, cwd: '..' }");
  const path = testFile.startsWith('file:') ? fileURLToPath(testFile) : testFile;
  return await runCommand(args, { cwd: resolve(dirname(path), cwd) });
}

exports.expectPass = expectPass;
