/** Tells which arguments of a running process may be committed. An argument is private unless a rule here shows it is not a secret. */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { hasSecretName } from '../../definition/index.ts';
import { textOfFile } from '../files.ts';

export interface ProcessContext {
  readonly cwd: string;
  /** The port on which the service listens. */
  readonly port: number;
  isProgram(name: string): boolean;
}

/** A longer word after a single dash may have a value attached, as in `-pPASSWORD`. */
const OPTION_NAME = /^(--([a-z][a-zA-Z.-]*\d?)?|-[A-Z]|-[a-z]{1,3})$/;
/** A small count, a local address, standard output, a JVM memory option, or a log level. */
const USUAL_WORD = /^(\d{0,2}|localhost|127\.0\.0\.1|0\.0\.0\.0|\[?::1?\]?|-|-X[ms][xsn]\d+[kmg]|info|INFO)$/;
const SUBCOMMAND = /^(run|runserver|serve|server|start|dev|exec|celery|worker|rqworker|uvicorn|gunicorn|flask)$/;

/** Searches git's index, so unstaged edits do not count. The text goes through stdin, because other users can see command lines. */
const isInTrackedFiles = (text: string, cwd: string): boolean =>
  !text.includes('\n') && spawnSync('git', ['grep', '--cached', '-qIFw', '-f', '-', '--', ':/'], { cwd, input: text }).status === 0;

/** Such as `shop.main` or `shop.main:app`. */
function isPythonEntry(value: string, cwd: string): boolean {
  const [, module, name = ''] = /^([\w.]+)(?::(\w+))?$/.exec(value) ?? [];
  const source = module === undefined ? '' : textOfFile(resolve(cwd, `${module.replaceAll('.', '/')}.py`));
  return source !== '' && new RegExp(`\\b${name}\\b`).test(source);
}

/** `option` is the name of the option before the value, or empty. A secret option's value is private even if a tracked file has it. */
export function isPublicArgument(value: string, option: string, { cwd, port, isProgram }: ProcessContext): boolean {
  if (hasSecretName(option) && !value.startsWith('--')) return false;
  if (OPTION_NAME.test(value) || SUBCOMMAND.test(value) || USUAL_WORD.test(value.replace(new RegExp(`(^|:)${port}$`), ''))) return true;
  const isFile = existsSync(resolve(cwd, value.replace(/^file:\/\//, '')));
  return isFile || isProgram(value) || isPythonEntry(value, cwd) || isInTrackedFiles(value, cwd);
}
