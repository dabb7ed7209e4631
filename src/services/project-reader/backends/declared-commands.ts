/** The commands that a project declares in its Procfile, its compose file, its Dockerfile, its Makefile or its README. */
import { posix } from 'node:path';
import { parseJson } from '../../../base/core/index.ts';
import { filesIn, textOfFile } from '../files.ts';
import { isWorkerScript } from '../services.ts';
import type { BuiltService, Compose, ComposeCommand } from '../settings/compose/compose.ts';
import { readPackage } from '../workspaces.ts';
import { type CommandLine, isInstalled, readCommandLine } from './command-lines.ts';
import { filesBelow, quoteWord, type Stack, textIn, withoutComments } from './stacks/stack.ts';

export interface DeclaredCommand extends CommandLine {
  readonly role: 'web' | 'worker' | 'release';
  /** The file that declares it. */
  readonly source: string;
}

const WORKER = /worker|sidekiq|queue|jobs|consumer|celery/i;
const RELEASE = /^(release|migrat|prestart|init|setup)/i;
/** These only start work by the clock, show it, or build the front end. */
const NO_PART = /beat|flower|schedul|cron|clock|test|front|css|^js$|vite|webpack|nginx|proxy|docs|tools|backup|^db$/i;
const MENTION = /(?:^[ \t]*(?:\$ |@)?|`)([a-z.][\w ./:=-]+)(?=`|\r?$)/gm;
const SERVES =
  /^\S+ (.* )?(serve|server|web|start|-jar|-S)( |$)|^\.\/\S+( -+c\S*( \S+)?)?$|^(python3?|ruby|node) \S*(app|main|server|run)\.\w+$/;
const NO_MENTION =
  /^(sudo|systemctl|service|brew|git|ssh|pg_ctl\w*|rm|mv|cp|mkdir)\b|\b(test|docs?|down|rollback|revert|redo|info|status|fresh|configure|install|the|to|your?)\b/;

function roleOf(name: string): DeclaredCommand['role'] | null {
  if (NO_PART.test(name)) return null;
  return RELEASE.test(name) ? 'release' : WORKER.test(name) ? 'worker' : 'web';
}

type LineReader = (line: string) => CommandLine;

function readProcfile(folder: string, read: LineReader): readonly DeclaredCommand[] {
  return [...textIn(folder, 'Procfile').matchAll(/^([\w-]+):[ \t]*(.+)/gm)].flatMap(([, name = '', line = '']) => {
    const role = roleOf(name);
    return role === null || (role === 'web' && name !== 'web') ? [] : { ...read(line), role, source: 'Procfile' };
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
  read: LineReader,
  { name, dockerfile, command, entrypoint }: BuiltService,
  source: string,
): readonly DeclaredCommand[] {
  const role = roleOf(name);
  // An entrypoint in the compose file discards the image's command.
  const args = lineOf(command ?? (entrypoint === undefined ? instructionOf(dockerfile, 'CMD') : undefined));
  const whole = read(`${lineOf(entrypoint ?? instructionOf(dockerfile, 'ENTRYPOINT'))} ${args}`);
  // The entrypoint may be a script that only the image has.
  const line = whole.main === null ? read(args) : whole;
  return role === null ? [] : [{ ...line, role, source: (command ?? entrypoint) === undefined ? dockerfile : source }];
}

/** Those of the Procfile come first. */
export function findDeclaredCommands(folder: string, compose: Compose | null, programOf: Stack['programOf']): readonly DeclaredCommand[] {
  const read: LineReader = (line) => readCommandLine(folder, line, programOf);
  const isOwn = ({ context, dockerfile }: BuiltService): boolean =>
    [context, posix.dirname(dockerfile)].some((path) => posix.relative(path, folder) === '');
  const built = compose?.built.filter(isOwn) ?? [];
  const alone = { name: 'web', context: folder, dockerfile: posix.join(folder, 'Dockerfile'), command: undefined, entrypoint: undefined };
  // A service that runs the project's published image has its commands too.
  const name = posix.basename(/^module (\S+?)(\/v\d+)?$/m.exec(textIn(folder, 'go.mod'))?.[1] ?? posix.resolve(folder));
  const published = compose?.pulled.filter(({ image }) => image === name).map((service) => ({ ...alone, ...service })) ?? [];
  const containers = built.length > 0 ? built : [...published, alone];
  return [...readProcfile(folder, read), ...containers.flatMap((service) => readContainer(read, service, compose?.path ?? ''))];
}

/** Finds worker commands that can run on this machine in supervisord files, systemd units and shell scripts. */
export function findDeployedWorkers(folder: string, { programOf, adapt = (command) => command }: Stack): readonly string[] {
  const lines = filesBelow(folder, /\.(conf|ini|service|sh)$/).flatMap((path) => {
    const [name, text] = [posix.parse(path).name, withoutComments(textIn(folder, path)).replace(/\s*\\\r?\n\s*/g, ' ')];
    if (path.endsWith('.sh')) return isWorkerScript(name) ? `sh ${quoteWord(path)}` : [];
    return text.split(/^(?=\[)/m).flatMap((section) => {
      const line = /^(?:command|ExecStart)\s*=\s*(?:\/\S*\/)?(.+)/m.exec(section)?.[1] ?? '';
      const isWorker = roleOf(/^\[program:(.*)\]/.exec(section)?.[1] ?? name) === 'worker' || /queue:work|artisan horizon/.test(line);
      // Only the supervisor can expand `%` placeholders, and `celery multi` leaves daemons behind.
      return isWorker && !/%| (multi|beat|flower)\b/.test(line) ? line : [];
    });
  });
  return lines
    .map((line) => readCommandLine(folder, line, programOf))
    .flatMap(({ main, isKnownServer }) => (main === null || isKnownServer || !isInstalled(folder, adapt(main)) ? [] : adapt(main)));
}

/** Looks for a `build` script in the package.json of the folder or its front end, and then for a `build` target in the Makefile. */
export function findBuildCommand(folder: string): string | undefined {
  const home = ['.', 'frontend', 'web', 'ui', 'client'].find((each) => readPackage(posix.join(folder, each)).scripts?.build !== undefined);
  if (home !== undefined) return home === '.' ? 'npm run build' : `npm run build --prefix ${home}`;
  return /^build:/m.test(textIn(folder, 'Makefile')) ? 'make build' : undefined;
}

/** The lines of the README and the Makefile that seem to start a server or to migrate, with a program that is installed. */
export function findMentionedCommands(folder: string, adapt: (command: string) => string): readonly DeclaredCommand[] {
  return filesIn(folder)
    .filter((name) => /^((readme|install)(\.\w+)?|Makefile)$/i.test(name))
    .flatMap((source) =>
      [...textIn(folder, source).matchAll(MENTION)]
        .map(([, line = '']) => ({ ...readCommandLine(folder, line), role: 'web' as const, source }))
        .filter(({ main }) => main !== null && !NO_MENTION.test(main) && isInstalled(folder, adapt(main)))
        .map((line) => (line.isKnownServer || SERVES.test(line.main ?? '') ? line : { ...line, main: null })),
    );
}
