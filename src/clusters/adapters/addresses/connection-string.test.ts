import { expect, it } from 'vitest';
import { Random } from '../../../base/core/index.ts';
import { mongodbForm, mysqlForm, serversIn } from './connection-string.ts';

it("an application's MongoDB string names each member, and the database of the user", () => {
  const [a, b] = serversIn(['mongodb://app@db1,[::1]:27018/shop?replicaSet=rs0&w=majority&maxPoolSize=5&tls=true'], mongodbForm, {
    password: 'p',
  });
  expect([a, b]).toMatchObject([
    { node: 'db1:27017', user: 'app', password: 'p', database: 'shop', tls: { verify: 'full' } },
    { node: '[::1]:27018', host: '::1', port: 27_018 },
  ]);
  expect(serversIn(['mongodb://app@db1/shop?authSource=admin'], mongodbForm, {})).toMatchObject([{ database: 'admin' }]);
});

it('ssl-mode means what it means to the MySQL client', () => {
  const verifyOf = (query: string) => serversIn([`mariadb://db/shop?${query}`], mysqlForm, {})[0]?.tls?.verify;
  expect(['', 'ssl-mode=required', 'ssl-mode=VERIFY_IDENTITY'].map(verifyOf)).toEqual([undefined, 'none', 'full']);
});

it.each([
  ['mongodb+srv://u:secret@cluster.example', mongodbForm, 'needs a lookup of SRV records'],
  ['mongodb://u:secret@db?authMechanism=GSSAPI', mongodbForm, 'neither SCRAM nor MONGODB-X509'],
  ['mysql://u@db?secret=1', mysqlForm, 'has a parameter (number 1) that `watch` does not know'],
  ['mysql://u:secret@db?ssl-mode=strict', mysqlForm, 'has an ssl-mode that is none of'],
  ['mysql://u:a?secret@db', mysqlForm, 'is not one of MySQL'],
  ['mysql://db,db:3306', mysqlForm, 'name each server once'],
])('refuses %s without repeating it', (address, form, sentence) => {
  expect(() => serversIn([address], form, {})).toThrow(sentence);
  expect(() => serversIn([address], form, {})).toThrow(/^(?!.*secret)/s);
});

it('any user and password survive percent-encoding', () => {
  for (let seed = 1; seed <= 300; seed++) {
    const random = new Random(seed, 'login');
    const word = () => Array.from({ length: random.between(1, 8) }, () => random.pick([...'a1:/?@,%&=# é😀'])).join('');
    const [user, password] = [word(), word()];
    const address = `mysql://${encodeURIComponent(user)}:${encodeURIComponent(password)}@a,b:1/db?charset=utf8`;
    expect(serversIn([address], mysqlForm, {}), address).toMatchObject([
      { node: 'a:3306', user, password },
      { node: 'b:1', user, password },
    ]);
  }
});
