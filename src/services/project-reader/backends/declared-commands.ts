/** The commands that a project declares in its Procfile, its compose file or its Dockerfile. */
import { posix } from 'node:path';
import { parseJson } from '../../../base/core/index.ts';
import { textOfFile } from '../files.ts';
import type { BuiltService, Compose, ComposeCommand } from '../settings/compose/compose.ts';
import { type CommandLine, readCommandLine } from './command-lines.ts';
import { quoteWord, textIn, withoutComments } from './stacks/stack.ts';

export interface DeclaredCommand extends CommandLine {
  readonly role: 'web' | 'worker' | 'release';
  /** The file that declares it. */
  readonly source: string;
}

const WORKER = /worker|sidekiq|queue|jobs|consumer|celery/i;
const RELEASE = /^(release|migrat|prestart|init|setup)/i;
/** These only start work by the clock, show it, or build the front end. */
const NO_PART = /beat|flower|schedul|cron|clock|test|front|css|^js$|vite|webpack|nginx|proxy|docs|tools|backup|^db$/i;

function roleOf(name: string): DeclaredCommand['role'] | null {
  if (NO_PART.test(name)) return null;
  return RELEASE.test(name) ? 'release' : WORKER.test(name) ? 'worker' : 'web';
}

function readProcfile(folder: string): readonly DeclaredCommand[] {
  return [...textIn(folder, 'Procfile').matchAll(/^([\w-]+):[ \t]*(.+)/gm)].flatMap(([, name = '', line = '']) => {
    const role = roleOf(name);
    return role === null || (role === 'web' && name !== 'web') ? [] : { ...readCommandLine(folder, line), role, source: 'Procfile' };
  });
}

/** The last CMD or ENTRYPOINT of the last stage that has one. */
function instructionOf(dockerfile: string, name: 'CMD' | 'ENTRYPOINT'): ComposeCommand | undefined {
  const text = withoutComments(textOfFile(dockerfile)).replace(/\\\r?\n/g, ' ');
  const value = [...text.matchAll(new RegExp(`^[ \\t]*${name}[ \\t]+(.+)`, 'gim'))].at(-1)?.[1];
  const words = value === undefined ? undefined : parseJson(value);
  return Array.isArray(words) ? words.map(String) : value;
}

const lineOf = (command: ComposeCommand = ''): string => (typeof command === 'string' ? command : command.map(quoteWord).join(' '));

function readContainer(
  folder: string,
  { name, dockerfile, command, entrypoint }: BuiltService,
  source: string,
): readonly DeclaredCommand[] {
  const role = roleOf(name);
  // An entrypoint in the compose file discards the image's command.
  const args = lineOf(command ?? (entrypoint === undefined ? instructionOf(dockerfile, 'CMD') : undefined));
  const whole = readCommandLine(folder, `${lineOf(entrypoint ?? instructionOf(dockerfile, 'ENTRYPOINT'))} ${args}`);
  // The entrypoint may be a script that only the image has.
  const line = whole.main === null ? readCommandLine(folder, args) : whole;
  return role === null ? [] : [{ ...line, role, source: (command ?? entrypoint) === undefined ? dockerfile : source }];
}

/** Those of the Procfile come first. */
export function findDeclaredCommands(folder: string, compose: Compose | null): readonly DeclaredCommand[] {
  const isOwn = ({ context, dockerfile }: BuiltService): boolean =>
    [context, posix.dirname(dockerfile)].some((path) => posix.relative(path, folder) === '');
  const built = compose?.built.filter(isOwn) ?? [];
  const alone = { name: 'web', context: folder, dockerfile: posix.join(folder, 'Dockerfile'), command: undefined, entrypoint: undefined };
  return [
    ...readProcfile(folder),
    ...(built.length > 0 ? built : [alone]).flatMap((service) => readContainer(folder, service, compose?.path ?? '')),
  ];
}
