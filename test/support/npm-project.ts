/** A temporary project with packages of the npm registry, and `lightcone simulate` in it. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { root } from '../../tools/modules.ts';
import { command, type Ended } from './installed-package.ts';
import { threadedServers } from './threaded-servers.ts';

export type Strings = { readonly [name: string]: string };

/** Returns its folder, which is removed after the test. */
export function installProject(dependencies: Strings, files: Strings): string {
  const folder = mkdtempSync(join(tmpdir(), 'lightcone-project-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  for (const [name, text] of Object.entries({ ...files, 'package.json': JSON.stringify({ type: 'module', dependencies }) }))
    writeFileSync(join(folder, name), text);
  const { code, out, err } = command('npm', ['install', '--ignore-scripts', '--legacy-peer-deps', '--no-audit', '--no-fund'], folder);
  expect(code, out + err).toBe(0);
  return folder;
}

/** On the real servers, in one thread, and with little shrinking. */
export function simulateIn(folder: string, program: string, ...options: readonly string[]): Ended {
  const [, mongodb] = threadedServers;
  const args = [join(root, 'bin/lightcone.js'), 'simulate', program, '--parallel', '1', '--verbose', ...options];
  return command(process.execPath, args, folder, { ...mongodb.env, LIGHTCONE_ENGINE: 'real', LIGHTCONE_SHRINK_SECONDS: '1' });
}

export function generatePrismaClient(folder: string): void {
  // `generate` would download the engine of migrations, which it does not use, and look for updates.
  const offline = { PRISMA_SCHEMA_ENGINE_BINARY: '/bin/false', CHECKPOINT_DISABLE: '1' };
  const generated = command(process.execPath, ['node_modules/prisma/build/index.js', 'generate'], folder, offline);
  expect(generated.code, generated.out + generated.err).toBe(0);
}
