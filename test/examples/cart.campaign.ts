import { execFileSync, spawnSync } from 'node:child_process';
import { copyFileSync, mkdtempSync, readFileSync, rmSync, truncateSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { root } from '../../tools/modules.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-cart-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const run = join(root, 'tools', 'run.js');

it('the cart on two devices does what its README shows', () => {
  const page = readFileSync(join(root, 'examples/cart/README.md'), 'utf8');
  const shown = [...page.matchAll(/^\$ node tools\/run\.js examples\/cart\/(\w+\.ts)(.*)\n((?:(?!\$|```).*\n)*)/gm)];
  for (const [, file = '', words = '', told] of shown) {
    const args = words.trim().split(' ');
    const out = execFileSync(process.execPath, [run, join(root, 'examples', 'cart', file), ...args], { cwd: folder, encoding: 'utf8' });
    expect([words, out]).toEqual([words, told]);
  }
  expect(shown).toHaveLength(7);
  expect(spawnSync(process.execPath, [run, join(root, 'examples', 'cart', 'cart.ts'), 'phone', 'ad'], { cwd: folder }).status).toBe(2);
});

it('odd item names keep their totals through a relay, after the phone and the relay are restored from backups', () => {
  const cwd = mkdtempSync(join(folder, 'restore-'));
  const attempt = (...args: readonly string[]) =>
    spawnSync(process.execPath, [run, join(root, 'examples', 'cart', 'cart.ts'), ...args], { cwd, encoding: 'utf8' });
  const cart = (...args: readonly string[]): string => {
    const { status, stdout, stderr } = attempt(...args);
    expect([args, status, stderr]).toEqual([args, 0, '']);
    return stdout;
  };
  const copy = (from: string, to: string): void => {
    for (const device of ['phone', 'relay']) copyFileSync(join(cwd, device + from), join(cwd, device + to));
  };
  cart('phone', 'add', '\ufeffmilk', '2');
  cart('phone', 'add', '__proto__');
  cart('phone', 'sync', 'relay');
  copy('.cart', '.backup');
  cart('phone', 'add', 'Zoë 😀', '3');
  cart('phone', 'sync', 'relay');
  cart('laptop', 'add', 'milk', '7');
  cart('laptop', 'sync', 'relay');
  copy('.backup', '.cart');
  cart('phone', 'add', 'Zoë 😀', '10');
  cart('phone', 'remove', '__proto__');
  cart('phone', 'sync', 'relay');
  const totals = '13 Zoë 😀, 7 milk, 2 \ufeffmilk';
  for (const device of ['laptop', 'phone']) expect(cart(device, 'sync', 'relay')).toBe(`relay: ${totals}\n${device}: ${totals}\n`);
  truncateSync(join(cwd, 'phone.cart'), 100);
  expect(attempt('phone', 'show')).toMatchObject({ status: 2, stderr: expect.stringMatching(/^.*phone\.cart .* is damaged .*\n$/) });
});
