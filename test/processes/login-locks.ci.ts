/** A service that serves the requests of one login in turn hides its races from a test with a single login. */
import { describe, expect, it } from 'vitest';
import { findBinary } from '../../src/clusters/adapters/index.ts';
import { whyNoFence } from '../../src/services/real-runner/index.ts';
import { php } from '../../tools/servers.ts';
import { programIn, STOCK, search, writeProject } from './projects.ts';

const PHP_SESSION = `$db->query('SELECT id FROM sessions'); session_save_path(__DIR__); session_start();`;

/** `lock` is the PHP code that comes before a lost update. */
async function searchWith(lock: string, sessionOf = (_id: number) => 'session1234567890') {
  const folder = writeProject({
    'schema.sql': `${STOCK} CREATE TABLE sessions (id int PRIMARY KEY); INSERT INTO sessions VALUES (1);`,
    'index.php': `<?php if ($_SERVER['REQUEST_METHOD'] !== 'POST') exit;
$db = new PDO('pgsql:');
${lock}
$amount = $db->query('SELECT amount FROM stock')->fetchColumn();
$db->exec('UPDATE stock SET amount = ' . ($amount - 1));
if ($db->inTransaction()) $db->commit();`,
  });
  const buy = ({ url, id }: { url: string; id: number }) =>
    fetch(url, { method: 'POST', headers: { cookie: `PHPSESSID=${sessionOf(id)}` } });
  const definition = { command: 'php -S 127.0.0.1:$PORT index.php', databases: ['postgres'], setup: './schema.sql', operations: { buy } };
  const { findings, gaps } = await search(programIn(folder, definition), { keepGoing: false });
  return { names: findings.map(({ name }) => name), gaps };
}

describe.skipIf(whyNoFence() !== null || findBinary(php) === null)('requests of one login (needs PHP and namespaces)', () => {
  it.each([
    ["PHP's session file", PHP_SESSION],
    ['a row of the session table', `$db->beginTransaction(); $db->query('SELECT id FROM sessions FOR UPDATE');`],
    ['a file with another name', `flock($file = fopen(md5($_COOKIE['PHPSESSID']), 'c'), LOCK_EX);`],
  ])('give no pass if they wait for the lock of %s', async (_, lock) => {
    expect(await searchWith(lock)).toEqual({ names: [], gaps: [expect.stringMatching(/^buy never overlapped .* second login/)] });
  });

  it('race with the requests of another login', async () => {
    expect(await searchWith(PHP_SESSION, (id) => `session123456789${id}`)).toEqual({ names: ['race:buy+buy:stock'], gaps: [] });
  });

  it('pass if they wait for a lock on the data', async () => {
    const lock = `session_save_path(__DIR__); session_start(); session_write_close();
$db->beginTransaction(); $db->query('SELECT id FROM stock FOR UPDATE');`;
    expect(await searchWith(lock)).toEqual({ names: [], gaps: [] });
  });
});
