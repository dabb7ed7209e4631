import fc from 'fast-check';
import { expect, it } from 'vitest';
import { positionInComments, sourceInComments } from './sql-comments.ts';

it.each([
  ["SELECT 1 /*action='create',application='Shop',controller='orders'*/", 'orders#create'],
  ["SELECT 1 /*controller='orders',source_location='app%2Fmodels%2Forder.rb%3A12%3Ain%20%60pay%27'*/", 'app/models/order.rb:12'],
  ['SELECT 1 /*application:Shop,controller:orders,action:create,line:/app/models/order.rb:7:in `pay`*/', '/app/models/order.rb:7'],
  ["/*job='MailJob'*/ SELECT 1", 'MailJob'],
  ["SELECT 1 /*framework='django%%3A4.2',route='orders/%%3Cint%%3Aid%%3E'*/", 'orders/<int:id>'],
  ["SELECT '/*controller:orders*/'", undefined],
  ['SELECT /*+ INDEX(orders) */ 1', undefined],
])('%s comes from %s', (sql, source) => expect(sourceInComments(sql)).toBe(source));

it('any file name comes back as sqlcommenter has encoded it', () => {
  const property = fc.property(fc.stringMatching(/^[\w/.,*'=%é-]{1,40}$/), (file) => {
    const encoded = encodeURIComponent(file).replaceAll("'", '%27').replaceAll('*', '%2A');
    expect(sourceInComments(`SELECT 'a' /*db_driver='pg',file='${encoded}'*/`)).toBe(file);
  });
  fc.assert(property, { seed: 85 });
});

it.each([
  ['/app/order.rb:7:in `pay`', '/shop/app/order.rb'],
  ['/shop/app/order.rb:7', '/shop/app/order.rb'],
  ['../etc/passwd:7', undefined],
])('the comment with the line %s names only a file within the project', (line, path) => {
  expect(positionInComments(`SELECT 1 /*line:${line}*/`, '/shop')).toEqual(path === undefined ? null : { path, line: 7, column: 1 });
});
