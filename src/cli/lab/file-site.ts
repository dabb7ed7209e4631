/** The site of `lightcone lab FILE`: the page, with a user's protocol or with a saved run as data. */
import { isProtocol } from '../../simulator/index.ts';
import { excerptOf, type LabFile } from '../../verdicts/report/index.ts';
import { labSite, type Site } from '../../verdicts/report/node/index.ts';
import { usageError } from '../shell/arguments.ts';
import { rerunCommand } from '../shell/rerun.ts';
import { defaultExportOf, isCode } from '../shell/user-module.ts';
import type { Io } from '../shell/verb.ts';
import { bundleProtocol } from './protocol-bundle.ts';
import { openSavedRun } from './saved-run.ts';

const EXCERPT = { records: 60_000, operations: 2000 };

const withFile = (site: Site, file: LabFile): Map<string, Uint8Array> => new Map(site).set('file.json', Buffer.from(JSON.stringify(file)));

async function protocolSite(path: string): Promise<Site> {
  const exported = await defaultExportOf(path);
  if (!isProtocol(exported)) {
    const { isProgram } = await import('../../services/definition/index.ts');
    if (!isProgram(exported)) throw usageError(`${path} needs \`export default defineProtocol({ ... })\``, { path });
    const save = rerunCommand(['simulate', path], { save: 'run.json' });
    throw usageError(`${path} is a service, which cannot run in a browser: save a failure with \`${save}\`, and open that`, { path });
  }
  const site = labSite('lab-file');
  return withFile(site, { kind: 'protocol', path }).set('protocol.js', await bundleProtocol(path, site));
}

/** `module`: the file of the protocol or service that a replay file needs. Only files that the user names run as code. */
export async function fileSite(path: string, module: string | undefined, io: Io): Promise<Site> {
  if (isCode(path)) {
    if (module !== undefined) throw usageError(`--module is for a saved run, not for ${path}: leave it out`, { option: 'module' });
    return protocolSite(path);
  }
  const { verdict, notes, ...run } = await openSavedRun(path, module, io);
  for (const note of notes) io.err(note);
  return withFile(labSite('lab-file'), { kind: 'run', path, verdict, notes, excerpt: excerptOf(run, EXCERPT) });
}
