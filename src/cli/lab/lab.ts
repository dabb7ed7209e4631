/** `lightcone lab` serves the playground or a user's file on this machine, or writes it as a static site. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { exitCodes, LightconeError } from '../../base/core/index.ts';
import { type LabServer, labSite, type Site, serveSite } from '../../verdicts/report/node/index.ts';
import { type Arguments, usageError } from '../shell/arguments.ts';
import { listed } from '../shell/listed.ts';
import { fileError } from '../shell/output-file.ts';
import type { Io, Verb } from '../shell/verb.ts';

/** A fixed port keeps links to runs working from one start to the next. */
const DEFAULT_PORT = 7420;

export const labVerb: Verb = {
  ...listed.lab,
  positionals: [
    { name: 'file', required: false, summary: 'your own protocol, or a saved run: a replay file, a trace or the folder of a run' },
  ],
  options: [
    { name: 'module', kind: 'text', value: 'FILE', summary: 'your protocol or service, if the replay file is a run of it' },
    {
      name: 'port',
      kind: 'integer',
      value: 'N',
      min: 0,
      max: 65_535,
      summary: `the port on 127.0.0.1; default: ${DEFAULT_PORT}, or a free one if that is in use`,
    },
    { name: 'no-open', kind: 'flag', summary: 'only print the address, and start no browser' },
    {
      name: 'out',
      kind: 'text',
      value: 'DIR',
      excludes: ['port', 'no-open'],
      summary: 'write the lab as a static site into a new or empty folder',
    },
  ],
  examples: [
    ['lab', 'opens the playground in your browser'],
    ['lab ./my-protocol.ts', 'plays with your own protocol'],
    ['lab run.json', 'steps through a failure that `simulate --save` wrote'],
    ['lab --out site', 'writes it as files for any web server'],
  ],
  async run(args, io) {
    const folder = args.text('out');
    const [file] = args.positionals;
    if (file === undefined && args.has('module')) throw usageError('--module needs a saved run: lab run.json --module FILE');
    const site = file === undefined ? labSite() : await (await import('./file-site.ts')).fileSite(file, args.text('module'), io);
    if (folder === undefined) await serve(site, args, io);
    else write(site, folder, io);
    return exitCodes.pass;
  },
};

function write(site: Site, folder: string, io: Io): void {
  try {
    if (existsSync(folder) && readdirSync(folder).length > 0)
      throw usageError(`${folder} is not empty: name a new folder for --out, or empty it first`, { path: folder });
    for (const [path, content] of site) {
      mkdirSync(dirname(join(folder, path)), { recursive: true });
      writeFileSync(join(folder, path), content, { flag: 'wx' });
    }
  } catch (error) {
    throw fileError(error, folder);
  }
  io.out(`Wrote the lab to ${folder}. Publish the folder with any web server: browsers do not run it from file://.`);
}

async function listen(site: Site, port: number | undefined): Promise<LabServer> {
  try {
    return await serveSite(site, port ?? DEFAULT_PORT);
  } catch (error) {
    if (port !== undefined || !(error instanceof LightconeError)) throw error;
    return serveSite(site, 0);
  }
}

async function serve(site: Site, args: Arguments, io: Io): Promise<void> {
  const server = await listen(site, args.integer('port'));
  io.out(`The lab is at ${server.url} (Ctrl-C stops it).`);
  if (!args.has('no-open')) openBrowser(server.url, io.environment);
  if (!io.interruption.aborted) await once(io.interruption, 'abort');
  await server.close();
}

/** Only on a desktop. If it fails, the user still has the address. */
function openBrowser(url: string, { CI, SSH_CONNECTION, DISPLAY, WAYLAND_DISPLAY }: Io['environment']): void {
  const { platform } = process;
  const hasDesktop = platform === 'darwin' || platform === 'win32' || Boolean(DISPLAY || WAYLAND_DISPLAY);
  if (!hasDesktop || CI || SSH_CONNECTION) return;
  const opener = platform === 'darwin' ? 'open' : platform === 'win32' ? 'explorer.exe' : 'xdg-open';
  spawn(opener, [url], { stdio: 'ignore', detached: true })
    .on('error', () => {})
    .unref();
}
