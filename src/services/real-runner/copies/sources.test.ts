import { BSON } from 'bson';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { decodeArchive, encodeArchiveBlock, encodeArchiveHead } from '../../stores/testing.ts';
import { sourceOfUrl } from './url-source.ts';

it('decodeArchive round-trips documents and rejects truncated input', () => {
  const documents = fc.array(fc.string().map((text) => Buffer.from(BSON.serialize({ text }))));
  const property = fc.property(fc.array(documents, { minLength: 1 }), fc.nat(), (lists, cut) => {
    const collections = lists.map((list, i) => ({ db: 'shop', collection: `c${i}`, metadata: '{}', documents: list }));
    const blocks = collections.flatMap((each) => [encodeArchiveBlock(each, each.documents), encodeArchiveBlock(each)]);
    const archive = Buffer.concat([encodeArchiveHead(collections), ...blocks]);
    expect(decodeArchive(archive)).toEqual(collections);
    expect(() => decodeArchive(archive.subarray(0, cut % archive.length))).toThrow('cut off');
    expect(() => decodeArchive(archive.subarray(0, -Number(blocks.at(-1)?.length)))).toThrow('cut off');
  });
  fc.assert(property, { seed: 1 });
});

it('a URL names its server and its database, whatever its password is', async () => {
  const property = fc.asyncProperty(fc.constantFrom('postgresql+psycopg', 'mysql2', 'mongodb'), fc.string(), async (scheme, password) => {
    expect(await sourceOfUrl(`${scheme}://app:${password}@[::1]:99/my%20shop?x=1`)).toMatchObject({
      name: 'my shop',
      place: { host: '::1', port: 99 },
    });
  });
  await fc.assert(property, { seed: 1 });
});

it('the first host is used if the parameters of a URL list several', async () => {
  expect((await sourceOfUrl('postgres:///shop?host=first,second&port=1,2')).place).toEqual({ host: 'first', port: 1 });
});

it('no part of an unencoded password is taken for the host or the database', async () => {
  const passwords = fc.string({ unit: fc.constantFrom('@', '/', '?', ':', '=', ',', '#', 'part', '44'), maxLength: 12 });
  const readUrl = async (password: string): Promise<unknown> => {
    try {
      const { name, place } = await sourceOfUrl(`postgres://app:${password}@127.0.0.1:99/shop`);
      return { name, place };
    } catch (error) {
      return (error as Error).message;
    }
  };
  const source = { name: 'shop', place: { host: '127.0.0.1', port: 99 } };
  const refusal = 'the URL of --from can be read in two ways: write @ as %40 and / as %2F in its password and its parameters';
  const property = fc.asyncProperty(passwords, async (password) => void expect([source, refusal]).toContainEqual(await readUrl(password)));
  await fc.assert(property, { seed: 1, numRuns: 2000 });
  expect(await Promise.all(['a@b/c?d', 'a/b?c=d', 'a@b/c?d=e'].map(readUrl))).toEqual([source, source, refusal]);
});

it('an at sign in one parameter and a path in the next do not make a second host', async () => {
  expect(await sourceOfUrl('postgres://localhost:99/shop?user=ann@corp&sslrootcert=/etc/ca.pem')).toMatchObject({ name: 'shop' });
});

it.each(['', 'app:pw@'])('a parameter may hold an at sign after the login "%s"', async (login) => {
  expect(await sourceOfUrl(`postgres://${login}localhost:99/shop?password=p@ss`)).toMatchObject({ name: 'shop', place: { port: 99 } });
});

it.each([
  ['redis://:hunter2@localhost/0', 'must have the form'],
  ['mysql://app:hunter2@localhost', 'names no database'],
  ['mongodb+srv://app:hunter2@db.invalid/shop', 'mongodump --archive'],
])('%s is refused without its password', async (url, advice) => {
  await expect(sourceOfUrl(url)).rejects.toThrow(new RegExp(`^(?!.*hunter2).*${advice}`));
});
