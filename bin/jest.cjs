/**
 * The entry point `lightcone/jest`. Jest has its own module system and globals, in which no program can be simulated, so this runs
 * `lightcone simulate` in a child process. It is CommonJS and loads no ES module of the package, because Jest cannot require those.
 */
const { runCommand } = require('./run-command.cjs');

function usageError(message) {
  return Object.assign(new Error(`checkProgramFile: ${message}`), { code: 'LC_USAGE' });
}

async function checkProgramFile(file, options = []) {
  if (typeof file !== 'string' || file === '') throw usageError('give the path of the file that exports the program');
  if (!Array.isArray(options) || options.some((word) => typeof word !== 'string'))
    throw usageError("the options are those of `lightcone simulate`, as a list of strings such as ['--seeds', '100']");
  // The command takes a name without a folder for a built-in protocol.
  const path = /[\\/]/.test(file) ? file : `./${file}`;
  return await runCommand(['simulate', path, ...options], { file });
}

exports.checkProgramFile = checkProgramFile;
