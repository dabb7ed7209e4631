import fc from 'fast-check';
import { expect, it } from 'vitest';
import { formatConninfo, leadsTo, listsStandby, parseConninfo } from './conninfo.ts';

const value = fc.string({ unit: fc.constantFrom(...'ab \'"\\=@:/?&%,()é\n'), minLength: 1 });

it('a connection string gives back its values, as keywords and as a URI', () => {
  const property = fc.property(value, value, value, (user, password, name) => {
    const values = { user, password, host: '::1', port: '5433', application_name: name };
    const uri = `postgres://${encodeURIComponent(user)}:${encodeURIComponent(password)}@[::1]:5433/?application_name=${encodeURIComponent(name)}`;
    for (const text of [formatConninfo(values), uri]) expect(Object.fromEntries(parseConninfo(text))).toEqual(values);
  });
  fc.assert(property, { seed: 1 });
});

it('a list of hosts leads to the primary only if it asks for a primary', () => {
  const leads = (text: string) => leadsTo(parseConninfo(text), { host: 'b', port: 5432 });
  expect(['host = b', 'host=a,b target_session_attrs=primary'].map(leads)).toEqual([true, true]);
  expect(['host=a,b', 'host=b port=1', 'host=b hostaddr=10.0.0.1', ''].filter(leads)).toEqual([]);
});

it('a standby is listed by its whole name in any case, and not by the count or a keyword', () => {
  fc.assert(
    fc.property(value, (name) => listsStandby(`ANY 1 (x, "${name.replaceAll('"', '""')}")`, name)),
    { seed: 1 },
  );
  expect(['DB2', 'db', '1', 'first', ''].filter((name) => listsStandby('FIRST 1 (db2,*)', name))).toEqual(['DB2']);
});
