/** For tests: follows docs/tutorial.md as it is written, in an empty folder and without root. */
import assert from 'node:assert/strict';
import { execFileSync, type SpawnOptions, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { findBinary } from '../../src/clusters/adapters/index.ts';
import { whyNoFence } from '../../src/services/real-runner/index.ts';
import { root } from '../../tools/modules.ts';
import { django } from '../../tools/servers.ts';
import { expectExcerpt } from './excerpt.ts';
import { environment } from './installed-package.ts';
import { hasPostgres } from './own-postgres.ts';

const NOBODY = 65534;

export const tutorial = readFileSync(join(root, 'docs', 'tutorial.md'), 'utf8');

export const canFollowTutorial = (): boolean => hasPostgres && findBinary(django) !== null && whyNoFence() === null;

/** Returns the tutorial with its two tarball installation lines replaced by the installation guide's command to install from git. */
export function tutorialFromGit(): string {
  const guide = readFileSync(join(root, 'docs', 'guides', 'installing.md'), 'utf8');
  const [install] = /^npm install .*git\+file:.*$/m.exec(guide) ?? assert.fail('the installation guide names no git address');
  return tutorial.replace(/^cp .*\.tgz \.\nnpm install .*$/m, install);
}

/** Each `sh` block is a step. A `text` block that follows it is its output. */
function stepsOf(page: string): { readonly script: string; readonly shown: string }[] {
  const blocks = [...page.matchAll(/^```(\w+)\n([\s\S]*?)^```/gm)].map(([, language, text = '']) => ({ language, text }));
  return blocks.flatMap(({ language, text }, i) => {
    const next = blocks[i + 1];
    return language === 'sh' ? [{ script: text, shown: next?.language === 'text' ? next.text : '' }] : [];
  });
}

/**
 * `fillCheckout` puts the package or the repository into the folder that the page calls `/path/to/lightcone`.
 * Returns the options with which further commands run as the reader, in a folder that is removed after the test.
 */
export function followTutorial(page: string, fillCheckout: (folder: string) => void): SpawnOptions & { readonly cwd: string } {
  const home = mkdtempSync(join(tmpdir(), 'lightcone-tutorial-'));
  onTestFinished(() => rmSync(home, { recursive: true, force: true }));
  const [checkout, project] = [join(home, 'checkout'), join(home, 'shop')];
  for (const folder of [checkout, project]) mkdirSync(folder);
  fillCheckout(checkout);
  const isRoot = process.getuid?.() === 0;
  if (isRoot) execFileSync('chown', ['-R', `${NOBODY}:${NOBODY}`, home]);
  const env = {
    ...Object.fromEntries(Object.entries(environment).filter(([name]) => !/^(XDG_|GITHUB_|NODE_COMPILE_CACHE)/.test(name))),
    HOME: home,
    // Debian's Django is installed for Debian's Python.
    PATH: `/usr/bin:${environment.PATH}`,
    npm_config_offline: String(page.includes('\nnpm install --save-dev ./')),
    npm_config_audit: 'false',
    npm_config_update_notifier: 'false',
  };
  const asReader = { cwd: project, env, ...(isRoot && { uid: NOBODY, gid: NOBODY }) };
  for (const { script, shown } of stepsOf(page.replaceAll('/path/to/lightcone', checkout))) {
    const { status, stdout, stderr } = spawnSync('sh', ['-ec', script], { ...asReader, encoding: 'utf8' });
    expect(status, `${script}\n${stdout}\n${stderr}`).toBe(/^VIOLATION/m.test(shown) ? 1 : 0);
    expectExcerpt(stdout, shown);
  }
  return asReader;
}
