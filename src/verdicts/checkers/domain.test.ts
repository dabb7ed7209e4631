import { expect, test } from 'vitest';
import { Domain, memoized } from './domain.ts';
import { viewOf } from './testing.ts';

test('what searches made is forgotten, with all that remembers it; what was there before stays', () => {
  const domain = new Domain(viewOf([{ process: 0, f: 'write', argument: 'a', status: 'ok', call: 0, ret: 1 }]).history);
  const lasting = domain.intern('lasting');
  let made = 0;
  const longer = memoized(domain, (state) => {
    made++;
    return domain.intern(`${domain.value(state)}+`);
  });
  domain.keep();
  const bytes = domain.bytesMade;
  expect([domain.value(longer(lasting, 0)), longer(lasting, 0), made]).toEqual(['lasting+', lasting + 1, 1]);
  const sequence = domain.sequence([1, 2]);
  domain.forget();
  expect([domain.bytesMade, domain.value(lasting), domain.intern('lasting')]).toEqual([bytes, 'lasting', lasting]);
  const other = domain.intern('other');
  expect([domain.value(longer(lasting, 0)), made, domain.value(other)]).toEqual(['lasting+', 2, 'other']);
  expect([domain.sequence([3]), domain.items(sequence)]).toEqual([sequence, [3]]);
});
